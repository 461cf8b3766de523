/*
 * archive_gate_test.c - which files PostgreSQL's archiver pushes, and when a
 * node stops keeping unarchived WAL.
 */
#include "core/archive_gate.h"

#include "archive_cluster.h"

#define GB (UINT64_C(1) << 30U)

static enum archive_verdict
verdict(const char *name, struct archive_ask ask)
{
	ask.kind = wal_parse_name(name, SEGMENT, &ask.file);
	return archive_judge(&w.state, &ask);
}

static void
test_verdicts(void)
{
	static const struct {
		const char *name;
		enum archive_verdict verdict;
		const char *what;
	} cases[] = {
		{ "000000030000000000000009", ARCHIVE_PUSH, "its next file" },
		{ "00000003.history", ARCHIVE_PUSH, "its own history" },
		{ "000000030000000000000008", ARCHIVE_PASS, "one it has" },
		{ "000000030000000000000009.00000028.backup", ARCHIVE_PUSH,
		    "the label of a backup" },
		{ "000000010000000000000008.partial", ARCHIVE_PASS, "partial" },
		{ "000000010000000000000008", ARCHIVE_PASS, "past a fork" },
		{ "000000020000000000000007", ARCHIVE_PASS, "of a dead end" },
		{ "00000002.history", ARCHIVE_PASS, "the history of that" },
		{ "00000004.history", ARCHIVE_PASS, "one that was planted" },
		{ "000000010000000000000006", ARCHIVE_PASS, "an overdue one" },
		{ "000000010000000000000002", ARCHIVE_PUSH,
		    "one that nobody answers for" },
	};
	const struct archive_ask leads = { .leads = true };
	const char *next = cases[0].name;
	size_t i;

	archive_start();
	note(segments(1, 3, 5), false);
	fork_from(1, AT(7) + 10);
	fork_from(1, AT(8) + 10);
	note(segments(3, 8, 9), false);
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		is_int(verdict(cases[i].name, leads), cases[i].verdict,
		    cases[i].what);
	is_int(verdict(next,
		   (struct archive_ask){ .leads = true, .pushed = true }),
	    ARCHIVE_PASS, "one that it has just pushed");
	is_int(verdict(next, (struct archive_ask){ .leads = false }),
	    ARCHIVE_WAIT, "nothing without a lease");
	is_int(verdict(next, (struct archive_ask){ .follows = true }),
	    ARCHIVE_PASS, "a standby leaves it to the primary");
	seal(4);
	is_int(verdict(next, leads), ARCHIVE_WAIT, "nothing under a seal");
}

/* Returns how many of the kept gigabytes of WAL the node releases. */
static uint64_t
let_go(uint64_t kept, uint64_t free_bytes, uint8_t level, uint64_t rate)
{
	const struct space space = { free_bytes, 1000 * GB, rate, level };

	return (archive_keep_from(&space, LSN(GB), LSN(GB + kept * GB), SEGMENT)
		       .value -
		   GB) /
	    GB;
}

static void
test_room(void)
{
	const struct space unknown = { 0 }, full = { 1, GB, 0, SPACE_OUT };

	is_int(let_go(800, 21 * GB, SPACE_ENOUGH, GB), 0,
	    "nothing while there is room");
	is_int(let_go(60, 19 * GB, SPACE_LOW, 0), 30,
	    "half, when it is what fills the disk");
	is_int(let_go(40, 19 * GB, SPACE_LOW, 0), 0, "not before");
	is_int(let_go(40, 19 * GB, SPACE_LOW, GB / 10), 20,
	    "unless that is full in minutes");
	is_int(let_go(2, GB - 1, SPACE_OUT, 0), 1, "or nearly full");
	is_int(let_go(10, 19 * GB, SPACE_LOW, GB), 0,
	    "not for what others write");
	is_int(archive_keep_from(&unknown, LSN(GB), LSN(99 * GB), SEGMENT)
		   .value,
	    GB, "not on a disk that nobody has measured");
	is_int(archive_keep_from(&full, LSN(AT(5)), LSN(AT(8)), SEGMENT).value,
	    AT(5), "never the last few");
}

int
main(void)
{
	test_verdicts();
	test_room();
	return done_testing();
}
