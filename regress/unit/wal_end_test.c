/*
 * wal_end_test.c - where a node's WAL ends, and when that is not known.
 *
 * As `obj/mutants/wal_end_test` it is what notices a rule that is switched off.
 */
#include "core/wal_end.h"

#include <stdlib.h>

#include "core/wal_file.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define LSN(n) ((lsn_t){ (n) })

static void
ends(const struct walend_facts *f, uint32_t want, uint64_t want_end,
    const char *name)
{
	uint32_t timeline = 0;
	lsn_t end = { 0 };
	bool known = walend_find(f, &timeline, &end);

	if (!ok(known == (want != 0) && timeline == want &&
	    end.value == want_end, "%s", name))
		printf("# got %s, timeline %u, %llu\n", known ? "known" :
		    "unknown", timeline, (unsigned long long)end.value);
}

static void
test_timeline(void)
{
	struct walend_timelines t = { 2, 1, 1, 1 };

	is_int(walend_timeline(&t), 2, "what was received");
	t.checkpoint = 3;
	is_int(walend_timeline(&t), 3, "pg_control is further");
	t.min_recovery = 4;
	is_int(walend_timeline(&t), 4, "replay is further");
	t.files = 5;
	is_int(walend_timeline(&t), 5, "the WAL files are further: the agent "
	    "has forgotten what was received");
	is_int(wal_name_timeline("000000050000000000000003"), 5,
	    "a WAL file");
	is_int(wal_name_timeline("0000001F0000000A000000FF"), 31,
	    "in hexadecimal");
	is_int(wal_name_timeline("00000005.history"), 0, "a history "
	    "file is none");
	is_int(wal_name_timeline("000000050000000000000003.partial"),
	    0, "nor is a part of one");
	is_int(wal_name_timeline("00000005000000000000000"), 0,
	    "one digit short");
	is_int(wal_name_timeline(""), 0, "no name");
}

static void
test_stopped(void)
{
	struct walend_facts f = { 0 };

	ends(&f, 0, 0, "stopped, pg_control not read");
	f.control_known = true;
	f.checkpoint_timeline = 3;
	f.min_recovery = LSN(500);
	ends(&f, 0, 0, "after a crash");
	f.shut_down = true;
	ends(&f, 3, 500, "a standby, shut down");
	f.min_recovery_timeline = 4;
	ends(&f, 4, 500, "that had replayed into another timeline");
	f.min_recovery_timeline = 0;
	f.min_recovery = LSN(0);
	f.shutdown_end = LSN(700);
	ends(&f, 3, 700, "a primary, shut down");
}

static void
test_running(void)
{
	struct walend_facts f = { .running = true, .answered = true,
		.has_parked = true, .timeline = 3, .receive = LSN(900),
		.replay = LSN(800) };

	ends(&f, 3, 900, "a standby that has received more than replayed");
	f.receive = LSN(0);
	ends(&f, 3, 800, "that has received nothing");
	f.has_parked = false;
	ends(&f, 0, 0, "that has not been at the end of what lies there");
	f.has_parked = true;
	f.timeline = 0;
	ends(&f, 0, 0, "of no timeline");
	f.timeline = 3;
	f.answered = false;
	f.control_known = f.shut_down = true;
	f.checkpoint_timeline = 2;
	f.min_recovery = LSN(100);
	ends(&f, 0, 0, "that does not answer: what pg_control said before "
	    "its start is no news");
}

static lsn_t
begin_of(const char *name, uint64_t segment_bytes)
{
	struct wal_range file;

	wal_parse_name(name, segment_bytes, &file);
	return file.from;
}

static void
test_names(void)
{
	is_int(begin_of("000000050000000200000003",
	    16 << 20).value, 0x203000000, "where a WAL file begins");
	is_int(begin_of("0000000500000002000000FF",
	    1 << 20).value, 0x20ff00000, "  of short ones");
	is_int(begin_of("00000005.history", 16 << 20).value, 0,
	    "a history is none");
}

/* Bytes of files of 1000, of which the new timeline's begins at 500. */
static void
test_first_file(void)
{
	is_int(walend_first_file(501, 900, 500), WALEND_KEEP,
	    "WAL of the new timeline stays, whatever else there is");
	is_int(walend_first_file(500, 0, 500), WALEND_KEEP,
	    "up to where it begins it is whole");
	is_int(walend_first_file(499, 499, 500), WALEND_DROP,
	    "less, and the timeline before has as much");
	is_int(walend_first_file(0, 0, 500), WALEND_DROP, "or nothing");
	is_int(walend_first_file(499, 498, 500), WALEND_REPLACE,
	    "less, but more than the timeline before: nothing is lost");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_timeline();
	test_stopped();
	test_running();
	test_names();
	test_first_file();
	return done_testing();
}
