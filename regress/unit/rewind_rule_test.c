/*
 * rewind_rule_test.c - when a rewind may rely on the node's WAL, where two
 * timelines fork, and which WAL files a rewound node keeps.
 */
#include "core/rewind_rule.h"

#include <stdlib.h>
#include <string.h>

#include "core/timeline_history.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define SEGMENT 0x1000000U
#define LSN(n)	((lsn_t){ (n) })

static const struct rewind_facts usual = { .hints_logged = true,
	.full_page_writes = true,
	.fork_between_records = true,
	.fork = { 500 },
	.wal_end = { 600 },
	.flushed_to = { 400 },
	.redo = { 300 },
	.source_redo = { 300 } };

static const struct timeline_history first = { 1, "" };
static const struct timeline_history second = { 2, "1\t0/2000100\tfailover\n" };
static const struct timeline_history third = { 3,
	"# a comment\n1\t0/2000100\tfailover\n\n  2\t1/4000000\tfailover" };

/* Checks the obstacle, and resets the facts for the next check. */
static void
is_obstacle(struct rewind_facts *facts, const char *words)
{
	const char *why = rewind_rule_obstacle(facts);

	if (words == NULL)
		ok(why == NULL, "the WAL is enough");
	else
		ok(why != NULL && strstr(why, words) != NULL, "%s", words);
	*facts = usual;
}

static void
test_obstacles(void)
{
	struct rewind_facts f = usual;

	is_obstacle(&f, NULL);
	f.flushed_to = LSN(601);
	is_obstacle(&f, "missing or damaged");
	f.wal_after_end = true;
	is_obstacle(&f, "missing or damaged");
	f.fork_between_records = false;
	is_obstacle(&f, "inside a WAL record");
	f.fork_between_records = false;
	f.wal_end = LSN(450);
	is_obstacle(&f, NULL);
	f.inconsistent = true;
	is_obstacle(&f, "has not finished replaying");
	f.hints_logged = false;
	is_obstacle(&f, "wal_log_hints");
	f.loses_checksums = true;
	is_obstacle(&f, "only this node");
	f.full_page_writes = false;
	is_obstacle(&f, "full_page_writes");
	f.unknown_record = true;
	is_obstacle(&f, "unknown kind");
	f.ends_old_transaction = true;
	is_obstacle(&f, NULL);
	f.ends_old_transaction = f.was_standby = true;
	is_obstacle(&f, "older than the last common checkpoint");
	f.file_name_reused = true;
	is_obstacle(&f, "leftover file");
	f.commit_timestamps_differ = true;
	is_obstacle(&f, "track_commit_timestamp");
	f.replay_hazard = "a database was moved";
	is_obstacle(&f, "was moved");
	f.source_redo = LSN(299);
	is_obstacle(&f, "has not completed a checkpoint");
}

static long long
fork_of(const struct timeline_history *a, const struct timeline_history *b)
{
	lsn_t fork;

	return timeline_history_fork(a, b, &fork) ? (long long)fork.value : -1;
}

static void
test_forks(void)
{
	const struct timeline_history beside = { 4,
		"1\t0/2000100\tfailover\n" };
	const struct timeline_history later = { 2, "1\t0/2000200\tby hand\n" };

	is_int(fork_of(&first, &second), 0x2000100, "a child");
	is_int(fork_of(&first, &third), 0x2000100, "a grandchild");
	is_int(fork_of(&second, &third), 0x104000000, "a fork beyond 4 GB");
	is_int(fork_of(&third, &second), 0x104000000, "the other way round");
	is_int(fork_of(&third, &beside), 0x2000100, "an abandoned timeline");
	is_int(fork_of(&later, &third), 0x2000100,
	    "the same timeline number with another start");
	is_int(fork_of(&second, &second), -1, "one timeline has no fork");
}

static bool
keeps(uint32_t timeline, uint64_t number, uint64_t common_end)
{
	return timeline_history_keeps(&third,
	    (struct wal_range){
		timeline, { number * SEGMENT }, { (number + 1) * SEGMENT } },
	    LSN(common_end));
}

static void
test_files(void)
{
	is_int(timeline_history_at(&third, LSN(0x20000ff)), 1, "before a fork");
	is_int(timeline_history_at(&third, LSN(0x2000100)), 2, "at the fork");
	is_int(timeline_history_file(&third, LSN(0x2000000), SEGMENT).timeline,
	    2, "the segment of a fork is read from the new timeline");
	is_int(timeline_history_file(&third, LSN(0x103ffffff), SEGMENT)
		   .timeline,
	    2, "unless the fork is at its end");
	ok(keeps(1, 1, 0x2000100), "a segment before the fork is kept");
	ok(!keeps(1, 2, 0x2000100), "the segment of the fork is not");
	ok(!keeps(2, 5, 0x5000100),
	    "nor is one that goes beyond the common WAL");
	ok(keeps(2, 4, 0x5000000), "one that ends at the fork is kept");
	ok(!keeps(4, 3, 0x5000000), "one of an abandoned timeline is not");
}

/* A restore along timeline 2 stopped before that timeline had begun. */
static void
test_restored(void)
{
	const struct timeline_history restored = { 3,
		"1\t0/2000100\tfailover\n2\t0/1800000\tbefore a time\n" };

	is_int(timeline_history_at(&restored, LSN(0x17fffff)), 1,
	    "before the restore's target");
	is_int(timeline_history_at(&restored, LSN(0x1800000)), 3,
	    "the restore overrides the later end of timeline 1");
	is_int(fork_of(&first, &restored), 0x1800000,
	    "timeline 1 is left at the target");
	is_int(fork_of(&restored, &first), 0x1800000, "from either side");
	is_int(fork_of(&second, &restored), 0x1800000, "and so is timeline 2");
}

static void
test_lines(void)
{
	const char *text = "4\n0/10\r\n\r\n # 1 0/1\n 2 a/00000B\r\n3\t0/";
	uint32_t timeline = 0;
	lsn_t end = { 0 };

	ok(timeline_history_next(&text, &timeline, &end) &&
		!timeline_history_next(&text, &timeline, &end) &&
		timeline == 2 && end.value == 0xA0000000B,
	    "only a line with a timeline and a whole LSN counts");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_obstacles();
	test_forks();
	test_files();
	test_restored();
	test_lines();
	return done_testing();
}
