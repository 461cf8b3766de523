/*
 * commit_watch_test.c - whether the primary accepts commits, and since when.
 */
#include "core/commit_watch.h"

#include "cluster.h"

#define BEAT_MS 200

static struct commit_watch watch;
static struct report own;
static struct commit_facts facts;

/* Takes a sample one heartbeat later; both standbys have flushed as much. */
static bool
sample(uint64_t flush, uint64_t standbys)
{
	facts.now_ms += BEAT_MS;
	own.flush_lsn = LSN(flush);
	own.walsenders[0].flush = own.walsenders[1].flush = LSN(standbys);
	return commit_watch_turn(&watch, &facts);
}

static void
start(void)
{
	cluster_start(3);
	watch = (struct commit_watch){ 0 };
	own = (struct report){ .pg_state = PG_RUNNING,
		.pg_role = PG_ROLE_PRIMARY,
		.ended_ms = MS_UNKNOWN,
		.walsender_count = 2,
		.walsenders = { { .streaming = true, .sync = SYNC_QUORUM },
		    { .streaming = true, .sync = SYNC_QUORUM } } };
	facts = (struct commit_facts){
		.state = &w.state, .own = &own, .now_ms = 100000 - BEAT_MS
	};
	(void)sample(100, 100);
}

static void
test_no_outage(void)
{
	bool changed = false;

	start();
	ok(watch.accepts, "a primary with standbys accepts commits");
	for (int i = 0; i < 20; i++)
		changed = sample(100, 100) || changed;
	ok(!changed, "an idle database has no outage");
	for (uint64_t i = 1; i < 20; i++)
		changed = sample(1000 * i, 100 + i) || changed;
	ok(!changed, "nor has one whose standbys lag but acknowledge");
	ok(!sample(50000, 119) && !sample(50000, 50000),
	    "a short wait is no outage");
}

static void
test_standbys(void)
{
	start();
	ok(!sample(200, 100) && !sample(200, 100) && sample(200, 100),
	    "commits that keep waiting are an outage");
	ok(watch.cause == OUTAGE_STANDBY && watch.changed.earliest == 100000 &&
		watch.changed.latest == 100200,
	    "which began between the last two samples before the wait");
	ok(!sample(200, 100) && sample(300, 200) &&
		watch.changed.likely == 100900,
	    "it ends when a standby acknowledges again");

	start();
	own.walsender_count = 0;
	(void)(sample(100, 0) || sample(100, 0));
	ok(sample(100, 0), "without a standby an idle database cannot commit");
	w.state.sync.k = 0;
	w.state.sync_version++;
	w.state.sync_settled = false;
	ok(!sample(100, 0), "a setting that is not in effect ends no outage");
	own.sync_version = w.state.sync_version;
	ok(sample(100, 0), "the same setting does once it is in effect");

	facts.wal_waits = true;
	(void)(sample(100, 0) || sample(100, 0));
	ok(sample(100, 0) && watch.cause == OUTAGE_DISK,
	    "WAL that is not flushed is an outage too");
}

static void
test_stop(void)
{
	start();
	own.pg_state = PG_STOPPING;
	own.ended_ms = 30;
	ok(sample(100, 100) && watch.changed.earliest == 100170 &&
		watch.changed.latest == 100170,
	    "the time of an exit is known exactly");
	own.postmaster_died = true;
	(void)sample(100, 100);
	is_int(watch.cause, OUTAGE_CRASH, "its cause may be known only later");
	own.pg_state = PG_RUNNING;
	own.gated = true;
	ok(!sample(200, 200), "the outage lasts while clients are kept out");
	own.gated = false;
	ok(sample(200, 200), "and ends when they are let in");

	start();
	facts.now_ms += 3000;
	own.sample_age_ms = 3000;
	own.pg_state = PG_STOPPING;
	own.ended_ms = 0;
	ok(commit_watch_turn(&watch, &facts) &&
		watch.changed.earliest == 100000 &&
		watch.changed.latest == 103000,
	    "an exit after overdue probes may have come with the last one");
}

static void
test_barriers(void)
{
	start();
	own.more.wraparound = (struct report_wraparound){
		.counter = "transaction IDs", .left = 1
	};
	ok(!sample(100, 100), "a wraparound that is near is no outage");
	own.more.wraparound.left = 0;
	ok(sample(100, 100) && watch.cause == OUTAGE_WRAPAROUND,
	    "its limit is one");

	start();
	own.more.activity.read_only = true;
	ok(sample(100, 100) && watch.cause == OUTAGE_READ_ONLY,
	    "so are read-only sessions");

	start();
	own.more.virtual_ip.address[0] = '1';
	ok(!sample(100, 100), "a virtual IP that never worked is no outage");
	facts.virtual_ip_used = true;
	ok(sample(100, 100) && watch.cause == OUTAGE_VIRTUAL_IP,
	    "a virtual IP that is lost is one");

	start();
	own.more.health.barred = true;
	ok(sample(100, 100) && watch.changed.earliest == 100000 &&
		watch.changed.latest == 100200,
	    "refusals began after the primary began to serve");
}

static void
test_port(void)
{
	uint64_t lsn = 300;

	start();
	facts.unreachable = true;
	ok(sample(200, 200) && watch.cause == OUTAGE_UNREACHABLE,
	    "a port that turns new connections away is an outage");
	ok(!sample(300, 300), "even while the standbys go on streaming");

	start();
	(void)(sample(200, 100) || sample(200, 100) || sample(200, 100));
	facts.unreachable = true;
	ok(!sample(200, 100) && sample(300, 300) && watch.accepts,
	    "a cut ends when the standbys are back, before the next probe");
	while (watch.accepts && lsn++ < 1000)
		(void)sample(lsn, lsn);
	is_int(watch.cause, OUTAGE_UNREACHABLE,
	    "probes that go on failing count again");
}

int
main(void)
{
	test_no_outage();
	test_standbys();
	test_stop();
	test_barriers();
	test_port();
	return done_testing();
}
