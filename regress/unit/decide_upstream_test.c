/*
 * decide_upstream_test.c - who streams from whom, and who lags: what the
 * coordinator marks, and when.
 */
#include "cluster.h"
#include "core/lag.h"
#include "core/tags.h"

static uint32_t
upstream_of(uint32_t id)
{
	return tag_upstream_of(&w.state, state_member(&w.state, id));
}

/* The primary sees only those that stream from it. */
static void
go_on(int64_t ms)
{
	struct report *primary = report_of(1);
	uint32_t i;

	primary->sync_version = w.state.sync_version;
	for (i = 0; i < primary->walsender_count; i++)
		primary->walsenders[i].streaming =
		    upstream_of(primary->walsenders[i].member_id) == 1;
	pass_ms(ms);
	say_all();
}

/* Whatever is wanted, until nothing is. */
static void
settle(void)
{
	int i;

	for (i = 0; i < 10 && wanted() != CMD_NONE; i++) {
		apply(&w.decision.command);
		go_on(1);
	}
}

static bool
is_marked(uint8_t mark, uint8_t value)
{
	return wanted() == CMD_MEMBER_MARK && w.decision.command.u.mark.mark ==
	    mark && w.decision.command.u.mark.value == value;
}

/* n3 streams from n2, which is in the set alone. */
static void
cascade(uint32_t nodes)
{
	cluster_start(nodes);
	go_on(1);
	set_tag(3, TAG_UPSTREAM, 2);
	go_on(6000);
	settle();
}

static void
test_there(void)
{
	cluster_start(3);
	go_on(1);
	set_tag(3, TAG_UPSTREAM, 2);
	go_on(4000);
	is_int(wanted(), CMD_NONE, "the upstream is well for less than "
	    "sync_join: wait");
	go_on(2000);
	is_int(wanted(), CMD_SYNC_BEGIN, "first it leaves the set");
	is_int(w.decision.command.u.sync_begin.list.count, 1, "n2 stays");
	apply(&w.decision.command);
	is_int(wanted(), CMD_NONE, "not while that is not in force");
	go_on(1);
	is_int(wanted(), CMD_SYNC_DONE, "it is");
	apply(&w.decision.command);
	ok(is_marked(MARK_DIRECT, DIRECT_NOT), "then it may go");
	is_text(w.decision.command.why, "n3 now streams from its upstream n2",
	    "with an event");
	apply(&w.decision.command);
	is_int(upstream_of(3), 2, "to its upstream");
	go_on(1);
	is_int(wanted(), CMD_NONE, "and that is all");

	cluster_start(3);
	set_setting("sync_standbys", 2);
	set_tag(3, TAG_UPSTREAM, 2);
	go_on(6000);
	settle();
	is_int(w.state.sync.count, 2, "commits need both");
	is_int(upstream_of(3), 1, "it stays with the primary");
}

static void
test_back(void)
{
	cascade(3);
	is_int(upstream_of(3), 2, "n3 streams from n2");
	report_of(2)->receiver_streaming = false;
	go_on(1);
	go_on(1990);
	is_int(wanted(), CMD_NONE, "n2 does not stream for less than "
	    "sync_leave");
	go_on(10);
	settle();
	is_int(upstream_of(3), 1, "for longer: from the primary");

	cascade(4);
	report_of(2)->leaving = true;
	go_on(1);
	settle();
	is_int(upstream_of(3), 1, "n2 is leaving: at once");

	cascade(4);
	report_of(3)->receiver_streaming = false;
	go_on(1);
	go_on(59000);
	settle();
	is_int(upstream_of(3), 2, "n3 itself does not stream yet");
	go_on(2000);
	ok(is_marked(MARK_DIRECT, DIRECT_FAILED), "not within clone_timeout");
	settle();
	report_of(3)->receiver_streaming = true;
	go_on(1);
	go_on(20000);
	settle();
	is_int(upstream_of(3), 1, "it is not sent there again soon");
	w.input.time_us += INT64_C(1700000000000000) + 600000000;
	go_on(1);
	settle();
	is_int(upstream_of(3), 2, "but after ten minutes");

	cascade(3);
	set_tag(2, TAG_NO_SYNC, 1);
	settle();
	is_int(upstream_of(3), 1, "nobody else acknowledges: it is needed");
}

static struct lag lag;

static enum lag_verdict
judge(uint32_t id)
{
	lag_of(&w.state, &w.view, id, &lag);
	return lag_judge(&w.state, state_member(&w.state, id), &lag);
}

static void
test_lag(void)
{
	struct walsender *ws;

	cluster_start(3);
	go_on(100000);
	is_int(judge(2), LAG_SMALL, "idle is not lagging");
	is_int(lag.replay.ms, 0, "however long");
	ws = &report_of(1)->walsenders[0];
	ws->write = ws->flush = LSN(HERE);
	ws->replay_lag_ms = 20000;
	is_int(judge(2), LAG_SMALL, "nor is what was measured before that");
	report_of(1)->flush_lsn = LSN(HERE + 100000000);
	ws->replay_lag_ms = 500;
	go_on(200);
	is_int(judge(2), LAG_BETWEEN, "a burst is none yet");
	is_int(lag.replay.bytes, 100000000, "but its bytes are known");
	go_on(1000);
	is_int(judge(2), LAG_GREAT, "a second later it is");
	is_int(lag.replay.ms, 1200, "the time since replay went on");
	ok(is_marked(MARK_LAGGING, 1), "and an event");
	is_text(w.decision.command.why, "n2 is lagging: 97657 kB, 1.2 s behind "
	    "the primary", "  in numbers");
	w.input.time_us = 1700000000000000;
	w.decision.command.time_us = w.input.time_us;
	apply(&w.decision.command);
	go_on(1);
	ws->flush = ws->write = ws->replay = LSN(HERE + 100000000);
	report_of(1)->walsenders[1] = *ws;
	report_of(1)->walsenders[1].member_id = 3;
	report_of(1)->walsenders[1].incarnation = 3;
	go_on(1);
	is_int(wanted(), CMD_NONE, "not one after the other");
	w.input.time_us += 10000000;
	ok(is_marked(MARK_LAGGING, 0), "over, and said once");
	apply(&w.decision.command);
	is_int(wanted(), CMD_NONE, "then nothing more");

	cluster_start(3);
	set_setting("lag_warn", 0);
	set_setting("lag_warn_time", 0);
	report_of(1)->flush_lsn = LSN(HERE + 100000000);
	go_on(1);
	go_on(100000);
	is_int(judge(2), LAG_SMALL, "0: never");
	set_setting("lag_warn_time", 30000);
	is_int(judge(2), LAG_GREAT, "by time alone");
	report_of(1)->walsenders[0].flush = report_of(1)->flush_lsn;
	say(1);
	set_tag(2, TAG_APPLY_DELAY, 3600000);
	is_int(judge(2), LAG_SMALL, "one that is delayed has what it needs");

	/* What it had replayed before it led says nothing. */
	cluster_start(3);
	go_on(1);
	report_of(3)->pg_role = PG_ROLE_PRIMARY;
	report_of(1)->flush_lsn = LSN(HERE + 70);
	say(3);
	go_on(100000);
	report_of(3)->pg_role = PG_ROLE_STANDBY;
	say(3);
	is_int(judge(3), LAG_SMALL, "an old primary that has just begun to "
	    "follow does not lag");

	/* n3 streams from n2: the primary does not see it. */
	cluster_start(3);
	report_of(1)->walsender_count = 1;
	report_of(1)->flush_lsn = LSN(HERE + 70);
	report_of(3)->upstream_id = 2;
	report_of(2)->walsender_count = 1;
	report_of(2)->walsenders[0].member_id = 3;
	report_of(2)->walsenders[0].streaming = true;
	report_of(2)->walsenders[0].flush_lag_ms = 17;
	say_all();
	judge(3);
	ok(lag.known, "what streams from a standby has a lag too");
	is_int(lag.flush.bytes, 70, "from its own report");
	is_int(lag.flush.ms, 17, "and as its upstream measured it");
}

int
main(void)
{
	test_there();
	test_back();
	test_lag();
	return done_testing();
}
