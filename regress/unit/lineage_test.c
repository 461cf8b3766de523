/*
 * lineage_test.c - tests which WAL files recovery reads, and how far it gets
 * with a given archive.
 */
#include "postgres/lineage.h"

#include "tap.h"

#define SEGMENT	   0x1000000U
#define AT(number) ((lsn_t){ (uint64_t)(number)*SEGMENT })

/*
 * Timeline 2 was abandoned.  Timelines 3 and 5 start inside segments 5 and 9.
 */
static const char history[] =
    "1\t0/5000098\tno recovery target specified\n\n"
    "# failoverd: restored, in the place of timeline 2 0/8000028 "
    "1700000000000001\n"
    "3\t0/9000100\tbefore 2026-01-01\n";
static struct lineage lineage;

static uint64_t
reach(struct wal_range *ranges, size_t count, uint64_t from)
{
	const struct archived_segments stock = { SEGMENT, count, ranges };

	return lineage_reach(&lineage, &stock, AT(from)).value / SEGMENT;
}

static void
test_history(void)
{
	char text[LINEAGE_MARK_MAX];

	lineage_read(history, 5, &lineage);
	is_int(lineage.count, 3, "three timelines");
	ok(lineage.turn.left == 2 && lineage.turn.at_us == 1700000000000001,
	    "and a restore");
	ok(strstr(history, lineage_mark(&lineage.turn, text)) != NULL,
	    "as it is written");
	ok(lineage_has(&lineage, 1, (lsn_t){ 0x5000098 }), "up to a fork");
	ok(!lineage_has(&lineage, 1, (lsn_t){ 0x5000099 }), "not beyond it");
	ok(!lineage_has(&lineage, 2, AT(5)), "nothing of one that was left");
	is_int(lineage_file(&lineage, AT(4), SEGMENT).timeline, 1,
	    "before a fork");
	is_int(lineage_file(&lineage, AT(5), SEGMENT).timeline, 3,
	    "the file of a fork is the later timeline's");
}

static void
test_reach(void)
{
	struct wal_range all[] = { { 1, AT(2), AT(8) }, { 2, AT(7), AT(20) },
		{ 3, AT(5), AT(9) }, { 5, AT(9), AT(12) } };
	const struct archived_segments stock = { SEGMENT, 4, all };

	lineage_read(history, 5, &lineage);
	is_int(reach(all, 4, 2), 12, "across two forks");
	is_int(reach(all, 4, 1), 1, "not from before the archive");
	is_int(lineage_end(&lineage, &stock).value, AT(12).value, "its end");
	all[2].from = AT(6);
	is_int(reach(all, 4, 2), 5, "a file from beyond a fork fills no gap");
	is_int(reach(all, 4, 6), 12, "behind the gap it goes on");
	lineage_read("", 1, &lineage);
	is_int(reach(all, 4, 2), 8, "the first timeline has no history");
}

int
main(void)
{
	test_history();
	test_reach();
	return done_testing();
}
