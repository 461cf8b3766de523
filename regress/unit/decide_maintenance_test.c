/*
 * decide_maintenance_test.c - planned work: maintenance, and what it does to the
 * synchronous set and to candidates.
 */
#include "cluster.h"

static bool
maintain(uint32_t id, int64_t until_us)
{
	struct command c = command_of(CMD_MEMBER_MAINTENANCE);

	c.based_on = 0;
	c.u.maintenance.id = id;
	c.u.maintenance.until_us = until_us;
	return apply(&c);
}

#define LATER	(w.input.time_us + 1000000)

/* The new list is written and in force. */
static void
settle(void)
{
	apply(&w.decision.command);
	report_of(1)->sync_version = w.state.sync_version;
	say(1);
	carry_out(CMD_SYNC_DONE);
}

static void
test_standby(void)
{
	cluster_start(3);
	ok(!maintain(9, LATER), "nobody has that id");
	ok(!maintain(3, 0), "what has not begun cannot end");
	ok(maintain(3, LATER), "n3 is to be worked on");
	is_int(wanted(), CMD_SYNC_BEGIN, "it leaves the set");
	is_trace("synchronous standbys: any 1 of n2 -> change\n", "at once");
	settle();
	is_int(decides(), DECIDE_NOTHING, "then all waits for its time");
	fall_silent(3, 60000);
	carry_out(CMD_MEMBER_AWAY);
	is_int(wanted(), CMD_NONE, "it may be away");
	say(3);
	primary_dies();
	is_int(wanted(), CMD_SEAL, "a failover goes to the other one");
	ok(strstr(w.trace.text, "n3 at epoch 1, 0/3000000, 0 bytes to replay, "
	    "not eligible: in maintenance") != NULL, "and why");
	cluster_start(3);
	maintain(3, LATER);
	w.input.time_us += 999999;
	ok(wanted() != CMD_MEMBER_MAINTENANCE, "a microsecond is left");
	w.input.time_us++;
	settle();
	is_int(wanted(), CMD_MEMBER_MAINTENANCE, "its time is up");
	maintain(3, LATER);
	ok(!apply(&w.decision.command), "but it was given more meanwhile");
	ok(maintain(3, 0), "ended by hand");
	pass_ms(5000);
	say_all();
	is_int(wanted(), CMD_SYNC_BEGIN, "it joins again");
}

/* What it would cost to do without it. */
static void
test_last_standby(void)
{
	cluster_start(2);
	maintain(2, LATER);
	is_int(wanted(), CMD_SYNC_BEGIN, "preferred: commits go on alone");
	is_int(w.decision.command.u.sync_begin.list.k, 0, "for nobody knows "
	    "how long it takes");
	cluster_start(2);
	set_setting("durability", DURABILITY_REQUIRED);
	maintain(2, LATER);
	is_int(decides(), DECIDE_NOTHING, "required: it stays as long as it "
	    "is there");
	cluster_start(3);
	set_setting("sync_standbys", 2);
	set_setting("durability", DURABILITY_REQUIRED);
	is_int(wanted(), CMD_SYNC_BEGIN, "two of two");
	settle();
	maintain(3, LATER);
	is_int(decides(), DECIDE_NOTHING, "... are needed");
}

static void
begin_on_primary(void)
{
	cluster_start(3);
	maintain(1, LATER);
}

static void
test_primary(void)
{
	begin_on_primary();
	is_int(wanted(), CMD_JOB_START, "a primary hands over first");
	is_trace("n1 is entering maintenance -> switchover to n2\n", "to whom");
	is_int(w.decision.command.u.job.kind, JOB_SWITCHOVER, "by switchover");
	ok(apply(&w.decision.command), "begun");
	is_int(wanted(), CMD_NONE, "once");
	primary_dies();
	is_int(wanted(), CMD_SEAL, "it dies meanwhile");
	ok(strstr(w.trace.text, "in maintenance") == NULL, "as long as nobody "
	    "else leads it may lead again");

	begin_on_primary();
	maintain(2, LATER);
	report_of(3)->receive_lsn = LSN(HERE - 8);
	say(3);
	decides();
	settle();
	is_int(wanted(), CMD_JOB_START, "the best may be worked on, too");
	is_int(w.decision.command.u.job.member_id, 3, "then the other one");
	member_of(3)->no_failover = true;
	is_int(wanted(), CMD_MEMBER_MAINTENANCE, "nobody can take over: it is "
	    "called off");
	w.input.leader_since = w.now;
	ok(wanted() != CMD_MEMBER_MAINTENANCE, "not by a coordinator that has "
	    "heard nobody yet");
}

/* It must not be tried again and again, nor hours later. */
static void
test_primary_stays(void)
{
	struct command c;

	begin_on_primary();
	carry_out(CMD_JOB_START);
	c = command_of(CMD_JOB_END);
	c.based_on = 0;
	c.u.job_step.id = w.state.jobs[0].id;
	c.u.job_step.status = JOB_FAILED;
	ok(apply(&c), "the switchover comes to nothing");
	is_int(member_of(1)->maintenance_us, 0, "so does the maintenance");
	is_int(decides(), DECIDE_NOTHING, "and that is all");
}

int
main(void)
{
	test_standby();
	test_last_standby();
	test_primary();
	test_primary_stays();
	return done_testing();
}
