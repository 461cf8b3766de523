/*
 * decide_job_test.c - switchovers and clones, step by step.
 */
#include "cluster.h"
#include "core/tags.h"

static const struct job *
job(void)
{
	return &w.state.jobs[w.state.job_count - 1];
}

/* What the agent does for each turn. */
static void
see_step(void)
{
	view_see_steps(&w.view, &w.state, w.now);
}

static void
result_of(uint32_t id, uint8_t result)
{
	report_of(id)->order_index = job()->step_index;
	report_of(id)->order_result = result;
	say(id);
}

static bool
ends(uint8_t status)
{
	return wanted() == CMD_JOB_END &&
	    w.decision.command.u.job_step.status == status;
}

static void
begin_switchover(void)
{
	cluster_start(3);
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 3, false);
	see_step();
}

/* n1 has stopped cleanly at lsn, under its lease. */
static void
stopped(uint64_t lsn)
{
	struct report *r = report_of(1);

	r->pg_state = PG_STOPPED;
	r->pg_role = PG_ROLE_UNKNOWN;
	r->stopped_clean = true;
	r->shutdown_lsn = LSN(lsn);
	r->walsender_count = 0;
	result_of(1, ORDER_DONE);
}

/* It would end as soon as it were read-write. */
static void
test_full_target(void)
{
	begin_switchover();
	report_of(3)->space[SPACE_WAL].total_bytes = 1000;
	report_of(3)->space[SPACE_WAL].free_bytes = 9;
	report_of(3)->wal_needed = 10;
	say(3);
	ok(ends(JOB_FAILED), "a target without room for WAL: given up");
	ok(strstr(w.decision.command.why, "no free space for WAL") != NULL ||
	    strstr(w.decision.command.u.job_step.text, "no free space for WAL")
	    !=
	    NULL, "which it says");
}

/* Poolers hold clients back before the stop, but not for ever. */
static void
test_poolers(void)
{
	begin_switchover();
	result_of(1, ORDER_DONE);
	report_of(2)->has_poolers = report_of(3)->has_poolers = true;
	say(2);
	result_of(3, ORDER_DONE);
	is_int(wanted(), CMD_JOB_STEP, "checkpoints done");
	is_int(w.decision.command.u.job_step.step, JOB_STEP_PAUSE,
	    "poolers first");
	ok(apply(&w.decision.command), "pausing");
	see_step();
	is_int(wanted(), CMD_NONE, "both have yet to say so");
	report_of(2)->paused_step = job()->step_index;
	say(2);
	is_int(wanted(), CMD_NONE, "one has");
	is_trace("switchover: 1 agents have not paused their poolers yet\n",
	    "why it waits");
	report_of(2)->paused_step = job()->step_index;
	say(2);
	report_of(3)->paused_step = job()->step_index - 1;
	say(3);
	is_int(wanted(), CMD_NONE, "what was paused for an earlier step does "
	    "not count");
	report_of(3)->paused_step = job()->step_index;
	say(3);
	is_int(wanted(), CMD_JOB_STEP, "both have");
	is_int(w.decision.command.u.job_step.step, JOB_STEP_STOP, "stop");
	report_of(3)->paused_step = 0;
	say(3);
	pass_ms(4900);
	say_all();
	is_int(wanted(), CMD_NONE, "one does not: wait");
	pass_ms(200);
	say_all();
	is_int(wanted(), CMD_JOB_STEP, "for pause_wait and no longer");
	begin_switchover();
	set_setting("pause_wait", 0);
	result_of(1, ORDER_DONE);
	report_of(2)->has_poolers = true;
	say(2);
	result_of(3, ORDER_DONE);
	is_int(wanted(), CMD_JOB_STEP, "pause_wait 0");
	is_int(w.decision.command.u.job_step.step, JOB_STEP_STOP,
	    "nobody is paused");
}

static bool
schedule(uint32_t member_id, int64_t at_us)
{
	struct command c = command_of(CMD_JOB_START);

	c.based_on = 0;
	c.u.job.kind = JOB_SWITCHOVER;
	c.u.job.step = JOB_STEP_PREPARE;
	c.u.job.member_id = member_id;
	c.u.job.at_us = at_us;
	return apply(&c);
}

static void
set_maintenance(uint32_t id, int64_t until_us)
{
	struct command c = command_of(CMD_MEMBER_MAINTENANCE);

	c.u.maintenance.id = id;
	c.u.maintenance.until_us = until_us;
	apply(&c);
}

static void
test_scheduled(void)
{
	cluster_start(3);
	ok(schedule(3, w.input.time_us + 1000), "ordered for later");
	is_int(job()->step, JOB_STEP_AT, "it waits");
	is_int(wanted(), CMD_NONE, "not before its time");
	ok(start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false),
	    "it stands in nobody's way");
	w.input.time_us += 1000;
	ok(ends(JOB_FAILED), "its time comes while another runs: it fails");
	ok(apply(&w.decision.command), "and is over");
	is_int(w.state.jobs[1].status, JOB_RUNNING, "the other goes on");

	cluster_start(3);
	schedule(3, w.input.time_us);
	ok(carry_out(CMD_JOB_STEP) && job()->step == JOB_STEP_PREPARE,
	    "nobody else: it begins");
	cluster_start(3);
	schedule(3, w.input.time_us);
	is_int(wanted(), CMD_JOB_STEP, "and when another one begins at that "
	    "moment");
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	ok(!apply(&w.decision.command), "it does not");
	is_text(w.why, "job 2 has started in the meantime", "as it says");
	set_maintenance(1, w.input.time_us + 1000000);
	ok(ends(JOB_FAILED) && apply(&w.decision.command), "it is over");
	ok(member_of(1)->maintenance_us != 0, "which calls off nothing that "
	    "the other one is for");

	cluster_start(3);
	ok(schedule(3, w.input.time_us + 1000), "again");
	/* What happened meanwhile is no reason not to. */
	seal(2);
	promote(2, 2, 1, 1, 3);
	opened(2, HERE);
	be_well_all();
	w.input.time_us += 999;
	ok(wanted() != CMD_JOB_STEP, "a microsecond too early");
	w.input.time_us++;
	is_int(wanted(), CMD_JOB_STEP, "in time, in another epoch");
	is_int(w.decision.command.u.job_step.step, JOB_STEP_PREPARE,
	    "it begins");
	ok(apply(&w.decision.command), "agreed");
	is_int((long long)job()->epoch, 2, "as an order of this epoch");

	cluster_start(3);
	ok(schedule(3, w.input.time_us), "once more");
	seal(2);
	promote(2, 3, 1, 1, 2);
	opened(2, HERE);
	be_well_all();
	ok(ends(JOB_DONE), "its target is primary already");

	cluster_start(3);
	ok(schedule(3, w.input.time_us + 1000000), "and one that waits");
	primary_dies();
	is_int(wanted(), CMD_SEAL, "a failover does not wait for it");
	ok(apply(&w.decision.command), "sealed");
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "nor asks it who is next");
	is_int(w.decision.command.u.promote.primary_id, 2, "n2");
}

/* Its PostgreSQL cannot be reached at that time, which nobody knew before. */
static void
test_out_of_reach(void)
{
	int forced;

	for (forced = 0; forced < 2; forced++) {
		struct command c = command_of(CMD_JOB_START);

		cluster_start(3);
		c.based_on = 0;
		c.u.job.kind = JOB_SWITCHOVER;
		c.u.job.step = JOB_STEP_PREPARE;
		c.u.job.member_id = 3;
		c.u.job.at_us = w.input.time_us;
		c.u.job.alone = forced;
		ok(apply(&c), "ordered for this moment");
		report_of(3)->more.clients = CLIENTS_REFUSED;
		snprintf(report_of(3)->more.clients_error,
		    sizeof(report_of(3)->more.clients_error), "no entry");
		say_all();
		if (forced) {
			is_int(wanted(), CMD_JOB_STEP, "by force it begins");
			continue;
		}
		ok(ends(JOB_FAILED), "no client gets into the target");
		is_text(w.decision.command.u.job_step.text, "clients cannot "
		    "reach n3: its PostgreSQL refuses clients: no entry",
		    "in words");
	}
}

static void
test_switchover(void)
{
	begin_switchover();
	is_int(wanted(), CMD_NONE, "prepare: checkpoints first");
	is_trace("switchover to n3: the checkpoint on n1 is running, "
	    "and the one on n3 is running\n",
	    "prepare: why it waits");
	report_of(1)->order_result = report_of(3)->order_result = ORDER_DONE;
	report_of(1)->order_index = job()->step_index - 1;
	report_of(3)->order_index = job()->step_index - 1;
	say_all();
	is_int(wanted(), CMD_NONE, "what was done for an older order does not "
	    "count");
	report_of(3)->order_index = 0;
	say(3);
	result_of(1, ORDER_DONE);
	is_int(wanted(), CMD_NONE, "one checkpoint is not two");
	is_trace("switchover to n3: the checkpoint on n1 is done, "
	    "and the one on n3 is running\n",
	    "prepare: which one is missing");
	result_of(3, ORDER_DONE);
	is_int(wanted(), CMD_JOB_STEP, "both: stop");
	is_trace("switchover to n3: the checkpoint on n1 is done, "
	    "and the one on n3 is done\n",
	    "stop: why");
	is_int(w.decision.command.u.job_step.step, JOB_STEP_STOP, "stop");
	is_text(w.decision.command.u.job_step.text,
	    "stopping primary n1", "in words");
	ok(apply(&w.decision.command), "stopping");
	see_step();
	is_int(wanted(), CMD_NONE, "not stopped yet: wait");
	is_trace("", "without a word");
	report_of(1)->pg_state = PG_STOPPING;
	report_of(1)->shutdown_lsn = LSN(HERE);
	say(1);
	is_int(wanted(), CMD_SEAL, "both standbys have its last WAL: its exit "
	    "is not awaited");
	for (uint32_t id = 2; id <= 3; id++) {
		report_of(id)->receive_lsn = LSN(HERE - 1);
		say(id);
		is_int(wanted(), CMD_NONE, "... unless one of them lacks it");
		report_of(id)->receive_lsn = LSN(HERE);
		say(id);
	}
	stopped(HERE + 0x80);
	is_int(wanted(), CMD_NONE, "the target lacks the shutdown "
	    "checkpoint: no seal");
	is_trace("switchover: n1 stopped at 0/3000080, and n3 has "
	    "received WAL up to 0/3000000\n",
	    "why not yet");
	report_of(3)->receive_lsn = LSN(HERE + 0x80);
	say(3);
	is_int(wanted(), CMD_SEAL, "it has it: seal");
	is_trace("switchover: n1 stopped at 0/3000080, and n3 has "
	    "received WAL up to 0/3000080\n",
	    "why now");
	ok(apply(&w.decision.command), "the point of no return");
	new_phase();
	keep_seal(1, 1, HERE + 0x80);
	report_of(1)->pg_state = PG_STOPPED;
	say(1);
	keep_seal(2, 1, HERE + 0x80);
	keep_seal(3, 1, HERE + 0x80);
	report_of(3)->replay_lsn = LSN(HERE);
	say(3);
	is_int(wanted(), CMD_PROMOTE, "promote");
	is_trace("epoch 2 is sealed: switchover: n1 is stopped and n3 has its "
	    "last WAL\n"
	    "voters sealed 3 of 3 -> majority\n"
	    "candidate 1: n3 at epoch 1, 0/3000080, 128 bytes to replay, "
	    "requested\n"
	    "  ranks above the next by rule 6: requested by the operator\n"
	    "candidate 2: n2 at epoch 1, 0/3000080, 0 bytes to replay\n"
	    "  ranks above the next by rule 1: eligible\n"
	    "candidate 3: n1 at epoch 1, 0/3000080, 0 bytes to replay, not "
	    "eligible: PostgreSQL is not running\n"
	    "cover of epoch 1: any 1 of {n2,n3}; sealed {n2,n3}, 2 of 2 needed "
	    "-> met: its stopped primary is sealed\n"
	    "-> promote n3, epoch 2\n", "why n3");
	apply(&w.decision.command);
	new_phase();
	report_of(3)->opened_epoch = 2;
	report_of(3)->opened_timeline = 2;
	report_of(3)->opened_lsn = LSN(HERE + 0x80);
	say(3);
	ok(carry_out(CMD_OPENED), "open");
	be_well_all();
	ok(ends(JOB_DONE), "and done");
	is_text(w.decision.command.u.job_step.text, "n3 is primary",
	    "in words");
	apply(&w.decision.command);
	ok(wanted() != CMD_JOB_END, "once");
}

/* Before the seal every failure ends with the old primary where it was. */
static void
test_switchover_fails(void)
{
	begin_switchover();
	result_of(3, ORDER_FAILED);
	ok(ends(JOB_FAILED), "prepare: a checkpoint failed: given up");
	is_text(w.decision.command.u.job_step.text, "switchover to n3 "
	    "abandoned: the preparatory checkpoints did not finish; the "
	    "primary was not changed",
	    "in words");
	snprintf(report_of(3)->message, sizeof(report_of(3)->message),
	    "before-promote: \"10-no\" refused the promotion: at noon");
	result_of(3, ORDER_FAILED);
	ok(ends(JOB_FAILED), "prepare: the target refuses: given up");
	is_text(w.decision.command.u.job_step.text, "switchover to n3 "
	    "abandoned: before-promote: \"10-no\" refused the promotion: at "
	    "noon; the primary was not changed", "in its words");
	begin_switchover();
	pass_ms(30000);
	say_all();
	ok(!ends(JOB_FAILED), "prepare: within promote_timeout");
	pass_ms(1);
	say_all();
	ok(ends(JOB_FAILED), "prepare: too late: given up");
	memset(w.view.steps, 0, sizeof(w.view.steps));
	ok(!ends(JOB_FAILED), "but not before the step itself was seen");

	begin_switchover();
	remove_member(3);
	ok(ends(JOB_FAILED), "the target was removed: given up");

	begin_switchover();
	set_tag(3, TAG_NO_FAILOVER, 1);
	ok(ends(JOB_FAILED), "the target may not lead any more: given up");
	is_text(w.decision.command.u.job_step.text, "n3 is tagged "
	    "no_failover", "in words");

	begin_switchover();
	result_of(1, ORDER_DONE);
	result_of(3, ORDER_DONE);
	carry_out(CMD_JOB_STEP);
	see_step();
	result_of(1, ORDER_FAILED);
	ok(ends(JOB_FAILED), "stop: not clean: given up");
	report_of(1)->order_result = ORDER_DONE;
	say(1);
	is_int(wanted(), CMD_NONE, "stop: done, but pg_control does not say "
	    "shut down: no seal");
	stopped(HERE + 0x80);
	pass_ms(30001);
	say_all();
	ok(ends(JOB_FAILED), "stop: the target never got the last WAL: given "
	    "up");
	ok(apply(&w.decision.command), "ended");
	is_int(state_phase(&w.state), REIGN_OPEN, "the epoch is still open");
	is_int(w.state.seal, 0, "and nothing was sealed");

}

/* ---- a target that takes no WAL any more ---- */

static void
begin_stop(void)
{
	begin_switchover();
	result_of(1, ORDER_DONE);
	result_of(3, ORDER_DONE);
	carry_out(CMD_JOB_STEP);
	see_step();
	is_int(job()->step, JOB_STEP_STOP, "n1 is to stop");
}

static bool
gives_up_for(const char *words)
{
	return ends(JOB_FAILED) &&
	    strstr(w.decision.command.u.job_step.text, words) != NULL;
}

static void
test_shutdowns(void)
{
	begin_switchover();
	report_of(3)->leaving = true;
	say(3);
	ok(gives_up_for("its agent is shutting down; the primary was not changed"),
	    "a target that begins to shut down ends the switchover at once");

	begin_switchover();
	report_of(1)->leaving = true;
	say(1);
	ok(!ends(JOB_FAILED), "a primary that shuts down alone hands over");
	report_of(2)->leaving = true;
	say(2);
	ok(gives_up_for("no majority"),
	    "but not if the target would be left without a majority");
	is_int(decide_successor(&w.input), 0, "and it has no other successor");
}

/* n1 and n2 have reported to a new coordinator, and n1 is shutting down. */
static void
test_shutdown_after_election(void)
{
	cluster_start(3);
	view_reset(&w.view, w.now);
	report_of(1)->leaving = true;
	say(2);
	primary_dies();
	ok(wanted() != CMD_SEAL,
	    "a primary that shuts down is not replaced while n3 may be gone");
	say(3);
	is_int(wanted(), CMD_SEAL, "but it is once n3 has reported");
}

/* Nothing is stopped for one that does not answer at that very moment. */
static void
test_target_must_answer(void)
{
	begin_switchover();
	result_of(1, ORDER_DONE);
	result_of(3, ORDER_DONE);
	fall_silent(3, 600);
	is_int(wanted(), CMD_NONE, "its agent was heard a moment ago: wait");
	say(3);
	is_int(wanted(), CMD_JOB_STEP, "it is heard: stop");
	report_of(3)->receiver_streaming = false;
	say(3);
	is_int(wanted(), CMD_NONE, "it does not stream: wait");
	pass_ms(4999);
	say_all();
	ok(!ends(JOB_FAILED), "clients write on");
	pass_ms(1);
	say_all();
	ok(gives_up_for("it is not streaming; the primary was not changed"),
	    "no longer than `hang`");

	begin_switchover();
	report_of(3)->pg_state = PG_STOPPED;
	report_of(3)->receiver_streaming = false;
	say(3);
	pass_ms(5000);
	say_all();
	ok(gives_up_for("its PostgreSQL does not answer; the primary was not changed"),
	    "its PostgreSQL has stopped: given up");

	begin_switchover();
	snprintf(report_of(1)->message, sizeof(report_of(1)->message),
	    "n3 has not confirmed");
	result_of(1, ORDER_FAILED);
	ok(gives_up_for("n3 has not confirmed; the primary was not changed"),
	    "the primary gets no answer from it: in its words");

	begin_stop();
	snprintf(report_of(1)->message, sizeof(report_of(1)->message),
	    "n3 has not confirmed");
	result_of(1, ORDER_FAILED);
	ok(gives_up_for("n3 has not confirmed; the primary was not changed"),
	    "nor when it is to stop: it runs on");
}

/* Poolers are paused, so nobody waits for it for long. */
static void
test_target_gone_in_pause(void)
{
	begin_switchover();
	result_of(1, ORDER_DONE);
	report_of(2)->has_poolers = true;
	say(2);
	result_of(3, ORDER_DONE);
	carry_out(CMD_JOB_STEP);
	see_step();
	is_int(job()->step, JOB_STEP_PAUSE, "poolers are being paused");
	report_of(2)->paused_step = job()->step_index;
	report_of(3)->receiver_streaming = false;
	say_all();
	is_int(wanted(), CMD_NONE, "they are, but the target does not stream");
	pass_ms(1500);
	say_all();
	ok(gives_up_for("it is not streaming; the primary was not changed"),
	    "given up, and clients go on");
}

static void
test_target_stops_late(void)
{
	begin_stop();
	stopped(HERE + 0x80);
	report_of(1)->guard_present = false;
	report_of(3)->leaving = true;
	say_all();
	is_int(wanted(), CMD_NONE, "the target shuts down: n2 may yet report "
	    "the last WAL");
	report_of(2)->receive_lsn = LSN(HERE + 0x80);
	say(2);
	is_int(wanted(), CMD_JOB_STEP, "  when it does,");
	is_int(w.decision.command.u.job_step.member_id, 2, "  it takes over");
}

static void
test_another_goes_on(void)
{
	begin_stop();
	stopped(HERE + 0x80);
	report_of(1)->guard_present = false;
	report_of(2)->receive_lsn = LSN(HERE + 0x80);
	say_all();
	is_int(wanted(), CMD_NONE, "n3 lacks the last WAL: wait for its word");
	pass_ms(1001);
	say_all();
	is_int(wanted(), CMD_JOB_STEP, "it has had time to say it has it");
	is_int(w.decision.command.u.job_step.member_id, 2, "n2 has it");
	is_text(w.decision.command.why, "n2 takes over from n1 instead of n3: "
	    "it has not received the last WAL", "in the events");
	ok(apply(&w.decision.command), "agreed");
	is_int(job()->step, JOB_STEP_STOP, "n1 stays stopped for it");
	is_int(wanted(), CMD_SEAL, "and is sealed");
	ok(apply(&w.decision.command), "at once");
	new_phase();
	keep_seal(1, 1, HERE + 0x80);
	report_of(1)->pg_state = PG_STOPPED;
	say(1);
	keep_seal(2, 1, HERE + 0x80);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "promote");
	is_int(w.decision.command.u.promote.primary_id, 2, "n2");

	begin_stop();
	stopped(HERE + 0x80);
	report_of(1)->guard_present = false;
	report_of(2)->receive_lsn = LSN(HERE + 0x80);
	set_tag(2, TAG_NO_FAILOVER, 1);
	say_all();
	pass_ms(1001);
	say_all();
	ok(gives_up_for("switchover to n3 abandoned: it has not received the "
	    "last WAL; restarting n1"), "one that may not lead does "
	    "not");

	begin_stop();
	stopped(HERE + 0x80);
	report_of(1)->guard_present = false;
	say(1);
	fall_silent(3, 1001);
	ok(gives_up_for("its agent is not reporting; restarting n1"),
	    "nobody has the last WAL: the old primary goes on");
}

/* Who was asked for by name and is not primary: that is no success. */
static void
test_asked_for(void)
{
	struct command c = command_of(CMD_JOB_START);
	int named;

	for (named = 0; named < 2; named++) {
		cluster_start(3);
		c.based_on = 0;
		c.u.job.kind = JOB_SWITCHOVER;
		c.u.job.step = JOB_STEP_STOP;
		c.u.job.member_id = 2;
		snprintf(c.u.job.name, sizeof(c.u.job.name), "%s",
		    named ? "n3" : "");
		snprintf(c.u.job.text, sizeof(c.u.job.text), "why");
		ok(apply(&c), "n2 takes over instead of n3");
		seal(2);
		promote(2, 2, 1, 1, 3);
		opened(2, HERE);
		be_well_all();
		ok(ends(named ? JOB_FAILED : JOB_DONE), named ?
		    "n3 was named" : "nobody was");
		is_text(w.decision.command.u.job_step.text, named ?
		    "n2 is primary instead of n3: why" : "n2 is primary",
		    "in words");
	}
}

static void
test_starved_by_stop(void)
{
	begin_switchover();
	report_of(1)->more.activity = (struct report_activity){
		.connections = 500, .max_connections = 600
	};
	result_of(1, ORDER_DONE);
	result_of(3, ORDER_DONE);
	ok(carry_out(CMD_JOB_STEP), "a primary with 500 sessions is to stop");
	see_step();
	report_of(1)->more.activity = (struct report_activity){ 0 };
	say(1);
	primary_vanishes(3000, PORT_SILENT);
	ok(wanted() != CMD_SEAL, "its silence is no failure at first");
	primary_vanishes(1500, PORT_SILENT);
	is_int(wanted(), CMD_SEAL, "... but when they have had time to exit");
}

static void
test_switchover_crash(void)
{
	begin_switchover();
	pause_until(w.input.time_us + 1);
	primary_dies();
	is_int(wanted(), CMD_SEAL, "the primary dies meanwhile: failover, "
	    "also under pause");
	apply(&w.decision.command);
	new_phase();
	keep_seal(2, 1, HERE + 1);
	keep_seal(3, 1, HERE);
	pass_ms(2000);
	say(2);
	say(3);
	ok(carry_out(CMD_PROMOTE), "to whoever holds most");
	new_phase();
	report_of(2)->opened_epoch = report_of(2)->opened_timeline = 2;
	report_of(2)->opened_lsn = LSN(HERE + 1);
	say(2);
	carry_out(CMD_OPENED);
	be_well_all();
	ok(ends(JOB_FAILED), "the job says so");
	is_text(w.decision.command.u.job_step.text,
	    "n2 became primary instead of n3", "in words");
}

static void
test_failover_job(void)
{
	cluster_start(3);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 0, false);
	seal(2);
	promote(2, 2, 1, 3, 0);
	opened(2, HERE);
	be_well_all();
	ok(ends(JOB_DONE), "a failover to the best ends with whoever it was");
	cluster_start(3);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 3, false);
	seal(2);
	promote(2, 2, 1, 3, 0);
	opened(2, HERE);
	be_well_all();
	ok(ends(JOB_FAILED), "one to a node ends with that node only");
	cluster_start(3);
	seal(2);
	promote(2, 2, 1, 3, 0);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 0, false);
	opened(2, HERE);
	be_well_all();
	ok(ends(JOB_DONE), "one that was ordered during a promotion deposes "
	    "nobody once that is open");
}

/* ---- clones ---- */

static uint32_t
begin_clone_of(bool has_data)
{
	struct command c;
	uint32_t id;

	cluster_start(3);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	id = add_member("n9", has_data);
	c = command_of(CMD_JOB_STEP);
	c.based_on = 0;
	c.u.job_step.id = job()->id;
	c.u.job_step.step = JOB_STEP_JOIN;
	c.u.job_step.member_id = id;
	apply(&c);
	set_voters(3);
	see_step();
	return id;
}

static uint32_t
begin_clone(void)
{
	return begin_clone_of(true);
}

static bool
steps_to(uint8_t step)
{
	return wanted() == CMD_JOB_STEP &&
	    w.decision.command.u.job_step.step == step;
}

static void
test_clone(void)
{
	uint32_t id = begin_clone();

	ok(wanted() == CMD_NONE, "its agent is not there yet: wait");
	be_well(id);
	report_of(id)->pg_state = PG_ABSENT;
	report_of(id)->receiver_streaming = false;
	report_of(id)->secrets_missing = true;
	say(id);
	is_int(wanted(), CMD_NONE, "it has no password to copy with: wait");
	report_of(id)->secrets_missing = false;
	say(id);
	ok(steps_to(JOB_STEP_COPY), "it is there: copy");
	apply(&w.decision.command);
	see_step();
	is_int(wanted(), CMD_NONE, "copying: wait");
	result_of(id, ORDER_DONE);
	ok(steps_to(JOB_STEP_STREAM), "copied: stream");
	apply(&w.decision.command);
	see_step();
	is_int(wanted(), CMD_NONE, "not streaming yet: wait");
	report_of(id)->receiver_streaming = true;
	report_of(id)->timeline = 9;
	say(id);
	is_int(wanted(), CMD_NONE, "on another timeline: wait");
	report_of(id)->timeline = 1;
	say(id);
	is_int(wanted(), CMD_MEMBER_PHASE, "streams: a member");
	is_trace("clone: n9 is streaming on timeline 1\n", "why");
	is_int(w.decision.command.u.phase.phase, MEMBER_READY, "ready");
	apply(&w.decision.command);
	ok(ends(JOB_DONE), "done");
}

static void
test_clone_fails(void)
{
	uint32_t id = begin_clone(), i;

	pass_ms(60001);
	say_all();
	ok(steps_to(JOB_STEP_UNDO), "its agent never came: undo");
	id = begin_clone();
	be_well(id);
	say(id);
	carry_out(CMD_JOB_STEP);
	see_step();
	snprintf(report_of(id)->message, sizeof(report_of(id)->message),
	    "disk full");
	pass_ms(5 * 60000);
	for (i = 1; i <= 3; i++)
		say(i);
	ok(wanted() == CMD_NONE, "its host boots: wait");
	pass_ms(1);
	for (i = 1; i <= 3; i++)
		say(i);
	ok(steps_to(JOB_STEP_UNDO) && strstr(
	    w.decision.command.u.job_step.text, "no report from n9 for 300 s")
	    != NULL, "it is down for good: undo");
	result_of(id, ORDER_FAILED);
	ok(steps_to(JOB_STEP_UNDO), "the copy failed: undo");
	is_text(w.decision.command.u.job_step.text, "disk full",
	    "with the agent's words");
	result_of(id, ORDER_DONE);
	carry_out(CMD_JOB_STEP);
	see_step();
	report_of(id)->receiver_streaming = false;
	pass_ms(60001);
	say_all();
	ok(steps_to(JOB_STEP_UNDO), "it never streams: undo");
	is_text(w.decision.command.u.job_step.text, "n9 did not start "
	    "streaming within clone_timeout (60000 ms): disk full", "in words");
	remove_member(id);
	ok(ends(JOB_FAILED), "undone: failed");
	id = begin_clone();
	be_well(id);
	say(id);
	seal(2);
	ok(!steps_to(JOB_STEP_COPY), "under a seal nothing is copied");
}

/* The coordinator may change right after the entry of the new member. */
static void
test_clone_signed(void)
{
	struct command c;
	uint32_t id;

	cluster_start(3);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	id = add_member("n9", true);
	is_int(job()->member_id, id, "the member is the job's at once");
	cluster_start(3);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	c = command_of(CMD_JOB_STEP);
	c.based_on = 0;
	c.u.job_step.id = job()->id;
	c.u.job_step.step = JOB_STEP_UNDO;
	apply(&c);
	id = add_member("n9", true);
	is_int(job()->member_id, id, "also of one that is being undone");
	remove_member(id);
	ok(ends(JOB_FAILED), "... so that both go");
}

/* One waits for its agent, the other goes on. */
static void
test_two_clones(void)
{
	struct command c = command_of(CMD_JOB_START);
	uint32_t second;

	begin_clone();
	c.based_on = 0;
	c.u.job.kind = JOB_CLONE;
	c.u.job.step = JOB_STEP_SSH;
	snprintf(c.u.job.name, sizeof(c.u.job.name), "n8");
	ok(apply(&c), "another clone beside it");
	second = add_member("n8", true);
	c = command_of(CMD_JOB_STEP);
	c.based_on = 0;
	c.u.job_step.id = job()->id;
	c.u.job_step.step = JOB_STEP_JOIN;
	c.u.job_step.member_id = second;
	apply(&c);
	pass_ms(40000);
	set_voters(3);
	see_step();
	say_all();
	is_int(wanted(), CMD_NONE, "neither agent is there: wait");
	be_well(second);
	report_of(second)->pg_state = PG_ABSENT;
	report_of(second)->receiver_streaming = false;
	say(second);
	ok(steps_to(JOB_STEP_COPY) &&
	    w.decision.command.u.job_step.id == job()->id,
	    "the second is there: it copies");
	apply(&w.decision.command);
	see_step();
	pass_ms(20001);
	say_all();
	ok(steps_to(JOB_STEP_UNDO) &&
	    w.decision.command.u.job_step.id == job()->id - 1,
	    "the first never came: undone, by its own time");
}

/* A witness has nothing to copy; what it needs to coordinate, it needs. */
static void
test_witness(void)
{
	uint32_t id = begin_clone_of(false);

	is_int(wanted(), CMD_NONE, "its agent is not there yet: wait");
	be_well(id);
	report_of(id)->pg_state = PG_ABSENT;
	report_of(id)->receiver_streaming = false;
	report_of(id)->secrets_missing = true;
	say(id);
	is_int(wanted(), CMD_NONE, "without the cluster's secrets: wait");
	report_of(id)->secrets_missing = false;
	say(id);
	is_int(wanted(), CMD_MEMBER_PHASE, "a witness has nothing to copy");
	is_int(w.decision.command.u.phase.phase, MEMBER_READY, "ready");
	is_text(w.decision.command.why, "n9 is a witness", "in words");
	apply(&w.decision.command);
	ok(ends(JOB_DONE), "done");
	is_text(w.decision.command.u.job_step.text, "n9 is a witness",
	    "in words");

	id = begin_clone_of(false);
	pass_ms(60001);
	say_all();
	ok(steps_to(JOB_STEP_UNDO), "its agent never came: undo");
	is_text(w.decision.command.u.job_step.text, "the agent of n9 did not "
	    "connect to the cluster", "in words");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_switchover();
	test_full_target();
	test_poolers();
	test_scheduled();
	test_switchover_fails();
	test_shutdowns();
	test_shutdown_after_election();
	test_target_must_answer();
	test_target_gone_in_pause();
	test_target_stops_late();
	test_starved_by_stop();
	test_another_goes_on();
	test_asked_for();
	test_out_of_reach();
	test_switchover_crash();
	test_failover_job();
	test_clone();
	test_clone_fails();
	test_clone_signed();
	test_two_clones();
	test_witness();
	return done_testing();
}
