/*
 * decide_restart_test.c - planned restarts, one node after the other.
 */
#include "cluster.h"

static const struct job *
job(void)
{
	uint32_t i;

	for (i = 0; i < w.state.job_count; i++)
		if (w.state.jobs[i].kind == JOB_RESTART)
			return &w.state.jobs[i];
	return NULL;
}

static bool
begin(uint8_t primary, uint32_t a, uint32_t b, uint32_t c)
{
	struct command start = command_of(CMD_JOB_START);
	const uint32_t ids[3] = { a, b, c };
	int i;

	start.based_on = 0;
	start.u.job.kind = JOB_RESTART;
	start.u.job.step = JOB_STEP_NEXT;
	start.u.job.primary = primary;
	for (i = 0; i < 3; i++)
		if (ids[i] != 0)
			start.u.job.left[start.u.job.left_count++] = ids[i];
	return apply(&start);
}

static void
see_step(void)
{
	view_see_steps(&w.view, &w.state, w.now);
}

/* The next step is that one, for that member; it is agreed upon. */
static void
steps(uint8_t step, uint32_t id, const char *name)
{
	uint8_t type = wanted();

	ok(type == CMD_JOB_STEP && w.decision.command.u.job_step.step == step
	    && w.decision.command.u.job_step.member_id == id, "%s", name);
	if (type == CMD_JOB_STEP)
		apply(&w.decision.command);
	see_step();
}

/* The primary takes the list that was decided into force. */
static void
settle(void)
{
	uint32_t primary = state_reign(&w.state)->primary_id;

	carry_out(CMD_SYNC_BEGIN);
	report_of(primary)->sync_version = w.state.sync_version;
	say(primary);
	carry_out(CMD_SYNC_DONE);
}

static void
stops(uint32_t id)
{
	struct report *r = report_of(id);

	r->pg_state = PG_STOPPED;
	r->receiver_streaming = false;
	r->order_index = job()->step_index;
	r->order_result = ORDER_DONE;
	say(id);
}

/* Stopped, started, and in the list again. */
static void
restart(uint32_t id)
{
	steps(JOB_STEP_LEAVE, id, "it leaves the list");
	settle();
	steps(JOB_STEP_DOWN, id, "it stops");
	is_int(wanted(), CMD_NONE, "when it has");
	stops(id);
	steps(JOB_STEP_BACK, id, "it starts");
	is_int(wanted(), CMD_NONE, "when it streams");
	be_well(id);
	say_all();
	is_int(wanted(), CMD_NONE, "for long enough to be counted on");
	pass_ms(5000);
	say_all();
	settle();
}

static void
test_rolling(void)
{
	cluster_start(3);
	ok(!begin(RESTART_HAND_OVER, 0, 0, 0), "nobody: no job");
	ok(begin(RESTART_HAND_OVER, 1, 2, 3), "all three");
	ok(!start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 3, false),
	    "nothing else meanwhile");
	restart(2);
	restart(3);
	is_int(job()->left_count, 2, "the last one is struck off with the "
	    "next step");
	steps(JOB_STEP_HAND_OVER, 1, "then the primary");
	is_int(job()->left_count, 1, "which is left");
	is_int(wanted(), CMD_JOB_START, "by switchover");
	is_int(w.decision.command.u.job.kind, JOB_SWITCHOVER, "an ordinary "
	    "one");
	ok(apply(&w.decision.command), "for which the restart makes room");
	seal(2);
	promote(2, 2, 1, 1, 3);
	opened(2, HERE);
	new_phase();
	be_well_all();
	report_of(1)->receiver_streaming = false;
	say(1);
	ok(carry_out(CMD_JOB_END), "it is done");
	sync_done();
	steps(JOB_STEP_BACK, 1, "the old primary cannot follow unrestarted");
	is_int(wanted(), CMD_NONE, "it has to stream");
	be_well(1);
	say_all();
	is_int(wanted(), CMD_JOB_END, "that is all");
	is_int(w.decision.command.u.job_step.status, JOB_DONE, "done");
	is_text(w.decision.command.u.job_step.text,
	    "every node was restarted", "in words");
}

/* Nobody goes whose acknowledgement commits would miss. */
static void
test_keeps_k(void)
{
	cluster_start(3);
	begin(RESTART_HAND_OVER, 2, 3, 0);
	fall_silent(3, 2001);
	decides();
	settle();
	steps(JOB_STEP_LEAVE, 2, "n2 is the first");
	fall_silent(3, 60000);
	carry_out(CMD_MEMBER_AWAY);
	is_int(wanted(), CMD_NONE, "but n3 is away: it has to wait");
	is_trace("restart of n2: there are 0 other synchronous standbys, "
	    "but sync_standbys is 1 -> "
	    "waiting\n", "and why");
	is_int(w.state.sync.k, 1, "as long as it is there commits are on two "
	    "nodes");
	fall_silent(3, 1);
	is_int(wanted(), CMD_JOB_END, "not for ever");
	be_well(3);
	say_all();
	pass_ms(5000);
	say_all();
	settle();
	settle();
	carry_out(CMD_MEMBER_AWAY);
	steps(JOB_STEP_DOWN, 2, "n3 is back");

	cluster_start(2);
	begin(RESTART_HAND_OVER, 2, 0, 0);
	w.state.jobs[0].alone = true;
	steps(JOB_STEP_LEAVE, 2, "of two nodes: it was said so before");
	steps(JOB_STEP_DOWN, 2, "it stays in the list, and commits wait");
	is_int(w.state.sync.k, 1, "so none is on one node only");

	cluster_start(3);
	ok(!decide_is_alone(&w.state), "a second standby can stand in");
	w.state.members[2].no_sync = true;
	ok(decide_is_alone(&w.state), "... but not with no_sync");
}

static void
test_fails(void)
{
	cluster_start(3);
	begin(RESTART_HAND_OVER, 1, 2, 3);
	steps(JOB_STEP_LEAVE, 2, "n2");
	settle();
	steps(JOB_STEP_DOWN, 2, "stops");
	stops(2);
	steps(JOB_STEP_BACK, 2, "starts");
	pass_ms(60001);
	say_all();
	is_int(wanted(), CMD_JOB_END, "it does not come back: no other goes");
	is_text(w.decision.command.u.job_step.text, "n2 did not come back "
	    "within clone_timeout (60000 ms); not restarted: n1, n3",
	    "who is left");

	cluster_start(3);
	begin(RESTART_HAND_OVER, 1, 0, 0);
	steps(JOB_STEP_HAND_OVER, 1, "the primary alone");
	carry_out(CMD_JOB_START);
	{
		struct command c = command_of(CMD_JOB_END);

		c.based_on = 0;
		c.u.job_step.id = w.state.jobs[1].id;
		c.u.job_step.status = JOB_FAILED;
		apply(&c);
	}
	is_int(job()->status, JOB_FAILED, "its switchover comes to nothing, "
	    "and so does the restart");

	cluster_start(3);
	begin(RESTART_NONE, 2, 0, 0);
	seal(2);
	promote(2, 2, 1, 1, 3);
	opened(2, HERE);
	sync_done();
	new_phase();
	be_well_all();
	is_int(wanted(), CMD_JOB_END, "who leads by now is left alone");
	is_int(w.decision.command.u.job_step.status, JOB_FAILED, "unless that "
	    "was agreed to");
}

static void
test_in_place(void)
{
	cluster_start(3);
	begin(RESTART_IN_PLACE_FIRST, 1, 2, 3);
	steps(JOB_STEP_PREPARE, 1, "in place: a checkpoint first");
	is_int(wanted(), CMD_NONE, "until it is over");
	report_of(1)->order_index = job()->step_index;
	report_of(1)->order_result = ORDER_DONE;
	say(1);
	steps(JOB_STEP_STOP, 1, "then it stops");
	stops(1);
	report_of(1)->walsender_count = 0;
	say(1);
	pass_ms(4000);
	report_of(2)->receiver_streaming = false;
	report_of(3)->receiver_streaming = false;
	say_all();
	is_int(wanted(), CMD_NONE, "its standbys are not judged meanwhile, nor "
	    "is it replaced");
	report_of(1)->stopped_clean = true;
	say(1);
	steps(JOB_STEP_BACK, 1, "and starts");
	is_int(wanted(), CMD_NONE, "they have a moment to find it again");
	be_well_all();
	steps(JOB_STEP_LEAVE, 2, "the others follow");
	is_int(job()->left_count, 2, "two are left");

	cluster_start(3);
	begin(RESTART_IN_PLACE, 1, 0, 0);
	steps(JOB_STEP_PREPARE, 1, "alone");
	primary_dies();
	is_int(wanted(), CMD_SEAL, "it dies meanwhile: a failover");
}

static void
test_paused(void)
{
	cluster_start(3);
	begin(RESTART_HAND_OVER, 1, 2, 3);
	restart(2);
	w.state.paused_until_us = w.input.time_us + 1000000;
	is_int(wanted(), CMD_NONE, "a pause holds it between two nodes");
	w.state.paused_until_us = 0;
	steps(JOB_STEP_LEAVE, 3, "then it goes on");
}

static void
get_stuck(uint32_t id)
{
	report_of(id)->replay_paused = REPLAY_NEEDS_RESTART;
	say(id);
}

/* Their primary has more of a setting, and nobody has ordered anything. */
static void
test_stuck(void)
{
	cluster_start(3);
	report_of(2)->replay_paused = REPLAY_PAUSED;
	say(2);
	settle();
	is_int(wanted(), CMD_NONE, "what somebody has paused is his");

	cluster_start(3);
	get_stuck(2);
	get_stuck(3);
	w.state.paused_until_us = w.input.time_us + 1000000;
	is_int(wanted(), CMD_NONE, "a paused cluster: nothing by itself");
	w.state.paused_until_us = 0;
	is_int(wanted(), CMD_JOB_START, "one is restarted");
	ok(w.decision.command.u.job.left_count == 1 &&
	    w.decision.command.u.job.left[0] == 2 &&
	    !w.decision.command.u.job.alone &&
	    w.decision.command.u.job.primary == RESTART_STUCK, "n2 alone");
	ok(apply(&w.decision.command), "agreed");
	see_step();
	steps(JOB_STEP_LEAVE, 2, "one step after the other");
	steps(JOB_STEP_DOWN, 2, "n3 acknowledges meanwhile");
	is_int(wanted(), CMD_NONE, "n3 is not touched");

	cluster_start(3);
	get_stuck(2);
	settle();
	carry_out(CMD_JOB_START);
	see_step();
	steps(JOB_STEP_LEAVE, 2, "once more");
	fall_silent(3, 1600);
	is_int(wanted(), CMD_JOB_END, "n3 is lost: the job waits for nobody");
	is_text(w.decision.command.u.job_step.text, "n2 will be restarted "
	    "later: too few other standbys acknowledge commits", "in words");
	be_well_all();
	is_int(wanted(), CMD_JOB_END, "or it has been restarted by a seal");
	is_text(w.decision.command.u.job_step.text, "n2 no longer needs a restart",
	    "which is as good");

	cluster_start(3);
	get_stuck(2);
	settle();
	fall_silent(3, 1600);
	is_int(wanted(), CMD_NONE, "the other is away: no job stands in the "
	    "way of others");
	is_trace("n2 needs a restart -> waiting for other "
	    "standbys to acknowledge commits\n", "and why");

	cluster_start(3);
	w.state.members[2].no_sync = true;
	settle();
	get_stuck(2);
	is_int(wanted(), CMD_NONE, "nor does it go ahead if the other is no_sync");

	cluster_start(2);
	get_stuck(2);
	is_int(wanted(), CMD_JOB_START, "of two nodes the only one");
	ok(w.decision.command.u.job.alone, "commits wait for a moment");

	cluster_start(3);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	get_stuck(2);
	settle();
	is_int(wanted(), CMD_JOB_START, "while a new node is cloned, too");
	ok(apply(&w.decision.command), "  which does not stand in its way");
}

static void
test_successor(void)
{
	cluster_start(3);
	report_of(2)->receive_lsn = LSN(HERE + 8);
	say(2);
	is_int(decide_successor(&w.input), 2, "who has received most");
	get_stuck(2);
	is_int(decide_successor(&w.input), 3, "but not one that is paused");
	get_stuck(3);
	is_int(decide_successor(&w.input), 2, "unless both are");
}

static void
comes_back_with_previous_settings(uint64_t suspect_version)
{
	struct report_configuration *found = &report_of(2)->more.configuration;

	cluster_start(3);
	w.state.level = LEVEL_CONFIGURATION;
	w.state.configuration.version = 7;
	begin(RESTART_HAND_OVER, 1, 2, 3);
	steps(JOB_STEP_LEAVE, 2, "n2 leaves the list");
	settle();
	steps(JOB_STEP_DOWN, 2, "n2 stops");
	stops(2);
	steps(JOB_STEP_BACK, 2, "n2 starts");
	be_well(2);
	snprintf(found->start_error, sizeof(found->start_error), "no memory");
	found->suspect_version = suspect_version;
	say_all();
}

static void
test_failed_start(void)
{
	comes_back_with_previous_settings(7);
	ok(carry_out(CMD_CONFIGURATION) && w.state.configuration.taken_back &&
	    w.state.configuration.version == 8, "new settings are taken back");
	ok(carry_out(CMD_JOB_END) && job()->status == JOB_FAILED &&
	    strstr(job()->text, "no memory") != NULL,
	    "the restart ends with PostgreSQL's reason");

	comes_back_with_previous_settings(0);
	ok(carry_out(CMD_JOB_END) && !w.state.configuration.taken_back,
	    "a mistake in the node's own files takes nothing back");
	comes_back_with_previous_settings(6);
	ok(carry_out(CMD_JOB_END) && !w.state.configuration.taken_back,
	    "a version that the node has not tried is not taken back");
}

static void
test_lowered(void)
{
	uint32_t walsenders;

	cluster_start(3);
	begin(RESTART_IN_PLACE_FIRST, 2, 3, 0);
	steps(JOB_STEP_LEAVE, 2, "n2 is next after the primary");
	settle();
	walsenders = report_of(1)->walsender_count;
	report_of(1)->walsender_count = 0;
	say(1);
	ok(wanted() != CMD_JOB_STEP, "n2 is not stopped before it reconnects");
	report_of(1)->walsender_count = walsenders;
	say(1);
	steps(JOB_STEP_DOWN, 2, "n2 is stopped once it streams");
}

/* The restart would otherwise be ordered of a node that may be down. */
static void
test_never_heard(void)
{
	cluster_start(3);
	begin(RESTART_HAND_OVER, 2, 0, 0);
	steps(JOB_STEP_LEAVE, 2, "n2 is next");
	settle();
	view_reset(&w.view, w.now);
	see_step();
	fall_silent(2, 100);
	ok(wanted() != CMD_JOB_STEP,
	    "a new coordinator does not stop a node that it has never heard");
	say_all();
	steps(JOB_STEP_DOWN, 2, "the node is stopped once it reports");
}

int
main(void)
{
	test_stuck();
	test_successor();
	test_rolling();
	test_paused();
	test_keeps_k();
	test_never_heard();
	test_fails();
	test_failed_start();
	test_lowered();
	test_in_place();
	return done_testing();
}
