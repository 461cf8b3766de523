/*
 * forecast_run_test.c - the forecast for a crash and for a lost host: who takes
 * over and how soon, or why nobody does.
 */
#include "cluster.h"
#include "core/tags.h"

static struct forecast crash, host;

static void
forecast_both(void)
{
	forecast_crash(&w.input, &crash, NULL);
	forecast_host_lost(&w.input, &host, NULL);
}

static bool
promotes(const struct forecast *forecast, uint32_t id)
{
	return forecast->outcome == FORECAST_FAILOVER &&
	    forecast->member_id == id;
}

static bool
restarts(uint8_t obstacle)
{
	return crash.outcome == FORECAST_RESTART && crash.member_id == 1 &&
	    crash.obstacle == obstacle && crash.in_ms == MS_UNKNOWN;
}

static bool
is_held_up(const struct forecast *forecast, uint8_t obstacle)
{
	return forecast->outcome == FORECAST_NO_FAILOVER &&
	    forecast->member_id == 0 && forecast->obstacle == obstacle;
}

/* Records a failover after a crash: 20 ms to notice, and 300 ms to act. */
static void
measure_failover(void)
{
	struct record *record = &w.state.reigns[0].record;

	record_init(record, CAUSE_CRASH);
	record->detect_ms = 20;
	record->seal_ms = record->promote_ms = record->commit_ms = 100;
}

static void
test_healthy(void)
{
	uint64_t applied;

	cluster_start(3);
	set_tag(3, TAG_PRIORITY, 5);
	applied = w.state.applied;
	forecast_both();
	ok(promotes(&crash, 3) && promotes(&host, 3),
	    "the best standby takes over in both cases");
	ok(crash.lost_bytes == 0 && host.lost_bytes == 0, "nothing is at risk");
	ok(crash.in_ms == MS_UNKNOWN && host.in_ms == MS_UNKNOWN,
	    "no time is given before one was measured");
	ok(w.state.applied == applied && wanted() == CMD_NONE,
	    "the real state and view are unchanged");
}

static void
test_times(void)
{
	cluster_start(3);
	measure_failover();
	forecast_both();
	is_int(crash.in_ms, 320, "a crash takes the measured time");
	is_int(host.in_ms, 1800, "a lost host must first be detected");
	w.view.detect_ms = 700;
	forecast_both();
	is_int(host.in_ms, 1000, "the adapted detection time counts");
	w.input.self = 1;
	forecast_both();
	is_int(host.in_ms, 1633, "a lost coordinator needs an election");
	set_setting("failover_wait", FAILOVER_WAIT_LEASE);
	forecast_both();
	is_int(host.in_ms, 6300, "the lease of a lost host must expire");
	is_int(crash.in_ms, 320, "a crashed primary releases its lease");
}

static void
test_majority(void)
{
	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	fall_silent(3, 10000);
	forecast_both();
	ok(promotes(&crash, 2), "with a voter off, a crash still fails over");
	ok(is_held_up(&host, OBSTACLE_NO_MAJORITY), "a lost host does not");
	is_text(host.reason,
	    "only 1 of 3 voters would be left, and 2 are needed (would be "
	    "gone: n1; already missing: n3)",
	    "the reason names the missing voters");

	cluster_start(3);
	report_of(3)->space[SPACE_STATE].level = SPACE_STUCK;
	say(3);
	forecast_both();
	ok(is_held_up(&host, OBSTACLE_NO_MAJORITY),
	    "a voter whose state disk hangs does not count");

	cluster_start(2);
	w.input.self = 1;
	forecast_both();
	ok(promotes(&crash, 2) && is_held_up(&host, OBSTACLE_NO_MAJORITY),
	    "two nodes survive only a crash");

	cluster_start(1);
	forecast_both();
	ok(restarts(OBSTACLE_NO_STANDBY) &&
		is_held_up(&host, OBSTACLE_NO_STANDBY),
	    "a single node lacks a standby above all");
}

static void
test_several_lost(void)
{
	struct forecast_fault fault = { .lost_count = 2, .lost = { 1, 4 } };

	cluster_start(5);
	forecast_run(&w.input, &fault, &host, NULL);
	ok(promotes(&host, 2), "five nodes survive the loss of two");
	fault.lost[1] = 3;
	forecast_run(&w.input, &fault, &host, NULL);
	ok(is_held_up(&host, OBSTACLE_UNPROVEN),
	    "... unless the second may have acknowledged a commit alone");
}

static void
test_obstacles(void)
{
	cluster_start(3);
	pause_until(w.input.time_us + 1);
	forecast_both();
	ok(is_held_up(&crash, OBSTACLE_PAUSED) &&
		is_held_up(&host, OBSTACLE_PAUSED),
	    "a pause stops both");

	cluster_start(3);
	set_setting("on_crash", ON_CRASH_RESTART);
	forecast_both();
	ok(restarts(OBSTACLE_ON_CRASH) && promotes(&host, 2),
	    "on_crash = restart applies only to a crash");

	cluster_start(3);
	set_tag(2, TAG_NO_FAILOVER, 1);
	set_tag(3, TAG_NO_FAILOVER, 1);
	forecast_both();
	ok(restarts(OBSTACLE_NO_CANDIDATE), "no candidate: a restart");
	is_text(host.reason,
	    "no standby can be promoted (n2: tagged no_failover; n3: tagged "
	    "no_failover)",
	    "the reason names each standby");

	cluster_start(3);
	sync_begin(0, 0, 0);
	sync_done();
	forecast_both();
	ok(restarts(OBSTACLE_UNPROVEN) && is_held_up(&host, OBSTACLE_UNPROVEN),
	    "without a synchronous standby, the primary's WAL is needed");
	set_setting("on_crash", ON_CRASH_FAILOVER);
	forecast_both();
	ok(promotes(&crash, 2) && crash.needs_recovery,
	    "a standby can fetch that WAL after the crash recovery");
}

static void
write_on_primary(uint64_t bytes)
{
	report_of(1)->flush_lsn = LSN(HERE + bytes);
	for (uint32_t id = 1; id <= 3; id++)
		report_of(id)->primary_heard = (struct position){ 1,
			LSN(HERE + bytes) };
	say_all();
}

static void
test_async(void)
{
	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	write_on_primary(5000);
	forecast_both();
	ok(promotes(&host, 2) && host.lost_bytes == 5000,
	    "async: the lag is at risk");
	write_on_primary(5000000);
	forecast_both();
	ok(is_held_up(&host, OBSTACLE_LAG) && restarts(OBSTACLE_LAG),
	    "async: a standby that is too far behind is not promoted");
	report_of(1)->walsenders[1].flush = LSN(HERE + 5000000);
	say(1);
	forecast_both();
	ok(promotes(&host, 3) && host.lost_bytes == 0,
	    "a standby's older report is not mistaken for lag");
}

static void
test_commits_wait(void)
{
	cluster_make(3, true);
	set_setting("durability", DURABILITY_REQUIRED);
	measure_failover();
	forecast_both();
	ok(promotes(&host, 2) && host.commits_wait && host.in_ms == MS_UNKNOWN,
	    "required: commits wait after the loss of one of two data nodes");
	ok(promotes(&crash, 2) && !crash.commits_wait,
	    "a crashed primary comes back to acknowledge them");
}

static void
test_new_coordinator(void)
{
	cluster_start(3);
	view_reset(&w.view, w.now);
	say(1);
	say(2);
	forecast_both();
	ok(host.incomplete, "a new coordinator knows that reports are due");
	fall_silent(3, w.state.settings.detect_ms);
	forecast_both();
	ok(!host.incomplete && is_held_up(&host, OBSTACLE_NO_MAJORITY),
	    "after `detect`, a node without a report counts as down");
}

/* The real promotion goes to the forecast's node, whoever answers first. */
static void
test_slower_answer(void)
{
	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	set_tag(3, TAG_PRIORITY, 5);
	write_on_primary(0);
	for (uint32_t id = 1; id <= 3; id++)
		report_of(id)->clear = true;
	primary_dies();
	ok(carry_out(CMD_SEAL), "async: a crash is followed by a seal");
	new_phase();
	keep_seal(2, 1, HERE);
	report_of(3)->promise = w.state.seal;
	say(3);
	is_int(wanted(), CMD_NONE, "a standby of higher priority is awaited");
	pass_ms(301);
	say_all();
	ok(wanted() == CMD_PROMOTE &&
		w.decision.command.u.promote.primary_id == 2,
	    "... but only for a moment");
}

static void
cut(uint32_t a, uint32_t b, int64_t for_ms)
{
	report_of(a)->more.links = (struct report_links){ 1, { b } };
	report_of(b)->more.links = (struct report_links){ 1, { a } };
	say_all();
	pass_ms(for_ms);
	say_all();
	forecast_both();
}

static void
test_links(void)
{
	struct forecast_fault fault = { .lost_count = 1, .lost = { 2 } };
	struct forecast_commits commits;

	cluster_make(3, true);
	cut(1, 3, 10000);
	ok(promotes(&host, 2), "a failover needs no link of the primary");
	forecast_others_lost(&w.input, &fault, &commits);
	ok(!commits.has_majority, "its lease does, once the standby is lost");

	cluster_make(3, true);
	w.input.self = 1;
	cut(2, 3, 2000);
	ok(promotes(&host, 2), "agents get some time to connect");
	cut(2, 3, 8000);
	ok(promotes(&crash, 2) && is_held_up(&host, OBSTACLE_NO_MAJORITY),
	    "a standby without a link to the witness cannot be elected");
	ok(strstr(host.reason, "(would be gone: n1; behind a cut link: n3)") !=
		NULL,
	    "the reason names the link");

	cluster_start(5);
	w.input.self = 1;
	cut(2, 3, 10000);
	ok(promotes(&host, 2), "five voters can do without one link");

	cluster_start(3);
	measure_failover();
	report_of(3)->more.reach_count = 1;
	report_of(3)->more.reaches[0] = (struct peer_reach){ 2, REACH_NOT };
	set_tag(3, TAG_NO_FAILOVER, 1);
	pass_ms(40000);
	say_all();
	forecast_both();
	ok(host.commits_wait, "three data nodes do not commit with one copy");
	prefer_standbys();
	forecast_both();
	is_int(host.in_ms, 1800 + w.state.settings.sync_leave_ms,
	    "commits wait for a standby that cannot reach the next primary");
	set_setting("durability", DURABILITY_REQUIRED);
	forecast_both();
	ok(host.commits_wait, "... without end if durability is required");
}

static void
test_backlog(void)
{
	const uint64_t mb = UINT64_C(1) << 20;

	cluster_make(3, true);
	measure_failover();
	report_of(2)->receive_lsn = LSN(HERE + 126 * mb);
	report_of(1)->walsenders[0].flush = LSN(HERE + 126 * mb);
	write_on_primary(126 * mb);
	forecast_both();
	ok(promotes(&host, 2) && host.in_ms == MS_UNKNOWN &&
		host.backlog_bytes == 126 * mb,
	    "a backlog has no time before the speed of replay is known");
	for (int i = 0; i < 2; i++) {
		pass_ms(1000);
		report_of(2)->replay_lsn.value += 8 * mb;
		say_all();
	}
	forecast_both();
	is_int(crash.in_ms, 13750 + 320, "110 MB at 8 MB/s take 13.75 s");
	is_int(host.in_ms, 13750 + 300, "replay goes on during the detection");
	report_of(2)->replay_paused = REPLAY_PAUSED;
	say_all();
	forecast_both();
	ok(host.in_ms == MS_UNKNOWN, "paused replay has no speed");

	cluster_start(3);
	measure_failover();
	w.state.settings.durability = DURABILITY_REQUIRED;
	report_of(2)->receive_lsn = report_of(2)->replay_lsn =
	    report_of(3)->receive_lsn = LSN(HERE + 126 * mb);
	write_on_primary(126 * mb);
	for (int i = 0; i < 2; i++) {
		pass_ms(1000);
		report_of(3)->replay_lsn.value += 8 * mb;
		say_all();
	}
	forecast_both();
	is_int(host.in_ms, 13750 + 300,
	    "commits wait for the backlog of the other standby");
}

int
main(void)
{
	test_healthy();
	test_times();
	test_majority();
	test_several_lost();
	test_obstacles();
	test_async();
	test_commits_wait();
	test_new_coordinator();
	test_slower_answer();
	test_links();
	test_backlog();
	return done_testing();
}
