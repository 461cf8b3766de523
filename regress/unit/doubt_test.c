/*
 * doubt_test.c - when a node whose files were changed may start, and when its WAL
 * may be overwritten.
 */
#include "core/doubt.h"

#include "cluster.h"

static const struct report_doubt touched = { .kind = DOUBT_TOUCHED },
				 reset = { .kind = DOUBT_RUN },
				 written = { DOUBT_RUN, 0, { 4000 } };

static bool
starts(const struct report_doubt *doubt, uint8_t kind, int64_t age_ms,
    bool conflicts)
{
	return doubt_allows_start(doubt, &w.state,
	    &(struct order){ .kind = kind }, age_ms, conflicts, false);
}

static void
test_start(void)
{
	ok(!starts(&touched, ORDER_PRIMARY, 9000, false),
	    "a node in doubt does not start as the primary");
	ok(!starts(&touched, ORDER_FOLLOW, 9000, false),
	    "... nor as a standby");
	ok(!starts(&touched, ORDER_SEAL, DOUBT_START_MS - 1, false),
	    "... nor for a quick failover");
	ok(starts(&touched, ORDER_SEAL, DOUBT_START_MS, false),
	    "a slow failover may need its WAL");
	ok(!starts(&reset, ORDER_SEAL, 9000, false),
	    "... but not that of pg_resetwal");
	ok(starts(&touched, ORDER_FOLLOW, 0, true) &&
		starts(&written, ORDER_FOLLOW, 0, true),
	    "commits that the primary lacks can be read");
	ok(!starts(&reset, ORDER_FOLLOW, 0, true),
	    "a run without commits leaves nothing to read");
	ok(doubt_allows_start(&reset, &w.state,
	       &(struct order){ .kind = ORDER_FOLLOW }, 0, false, true),
	    "late commits can always be read");
}

/* The node's WAL ends at 5000 in the only epoch. */
static enum doubted_wal
judge(const struct report_doubt *doubt, bool is_confirmed, uint64_t flush)
{
	return doubt_judge_wal(doubt, &w.state,
	    &(struct rejoin_wal){ .timeline = 1, .end = LSN(5000) },
	    is_confirmed, (struct position){ flush != 0, LSN(flush) });
}

static void
test_wal(void)
{
	is_int(judge(&written, true, 9000), DOUBTED_WAL_EXPENDABLE,
	    "WAL that the primary has may be overwritten");
	is_int(judge(&touched, false, 0), DOUBTED_WAL_UNKNOWN,
	    "a stopped primary's answer says nothing");
	is_int(judge(&touched, false, 4999), DOUBTED_WAL_UNKNOWN,
	    "... nor does that of a primary with less WAL");
	is_int(judge(&touched, false, 9000), DOUBTED_WAL_EXPENDABLE,
	    "the primary may have recycled the segment");
	is_int(judge(&written, false, 9000), DOUBTED_WAL_KEPT,
	    "... which confirms no commits that were made by hand");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	cluster_start(3);
	test_start();
	test_wal();
	return done_testing();
}
