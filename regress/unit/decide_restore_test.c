/*
 * decide_restore_test.c - the steps of switching a cluster to a restored copy.
 */
#include "archive_cluster.h"

#define FORK (AT(2) + 0x28)
#define END  (AT(5) + 0x98)

static bool
say_of_copy(enum restore_change change, struct restore news)
{
	struct command c = command_of(CMD_RESTORE);

	if (change != RESTORE_BEGIN)
		news.timeline = w.state.restore.timeline;
	c.u.restore = (struct restore_update){ .change = (uint8_t)change,
		.restore = news };
	return apply(&c);
}

/* Restores a copy on n3.  The archive has segments 1 to 3. */
static void
make_copy(void)
{
	archive_start();
	note(segments(1, 1, 4), false);
	say_of_copy(RESTORE_BEGIN,
	    (struct restore){ .member_id = 3, .timeline = 6 });
	say_of_copy(RESTORE_MADE,
	    (struct restore){ .parent = 1, .fork = { FORK } });
	say_all();
}

static const struct job *
job(void)
{
	return &w.state.jobs[w.state.job_count - 1];
}

static void
primary_has_done_it(void)
{
	view_see_steps(&w.view, &w.state, w.now);
	report_of(1)->order_index = job()->step_index;
	report_of(1)->order_result = ORDER_DONE;
	say_all();
}

static void
order_accept(void)
{
	struct command c = command_of(CMD_JOB_START);

	c.u.job = (struct job){
		.kind = JOB_RESTORE, .step = JOB_STEP_PREPARE, .member_id = 3
	};
	apply(&c);
	primary_has_done_it();
}

static void
stop_primary(void)
{
	struct report *primary = report_of(1);

	make_copy();
	order_accept();
	say_of_copy(RESTORE_CLOSE, (struct restore){ .closed_for = job()->id });
	carry_out(CMD_JOB_STEP);
	primary->pg_state = PG_STOPPED;
	primary->pg_role = PG_ROLE_UNKNOWN;
	primary->stopped_clean = true;
	primary->shutdown_lsn = LSN(END);
	primary->walsender_count = 0;
	primary_has_done_it();
}

static void
test_copy(void)
{
	make_copy();
	is_int(w.state.restore.timeline, 7,
	    "a timeline beyond the repository's");
	ok(w.state.least_timeline > 7, "which no failover will take");
	ok(!say_of_copy(RESTORE_BEGIN, (struct restore){ .member_id = 2 }),
	    "no second copy beside it");
	ok(say_of_copy(RESTORE_CANCEL, (struct restore){ 0 }) &&
		!say_of_copy(RESTORE_TAKE, (struct restore){ 0 }),
	    "one that is removed cannot be accepted");
	say_of_copy(RESTORE_BEGIN, (struct restore){ .member_id = 2 });
	is_int(w.state.restore.timeline, 8, "the next has another timeline");
	ok(!say_of_copy(RESTORE_TAKE, (struct restore){ 0 }),
	    "nor can one that is not whole");
}

static void
test_stopping(void)
{
	struct command take;

	make_copy();
	order_accept();
	is_int(wanted(), CMD_NONE,
	    "the primary serves while the copy's server runs");
	stop_primary();
	is_int(job()->step, JOB_STEP_STOP, "then it is stopped");
	is_int(wanted(), CMD_NONE, "its last WAL is waited for");
	strcpy(report_of(1)->more.archive.error, "no such bucket");
	say(1);
	ok(wanted() == CMD_JOB_END &&
		w.decision.command.u.job_step.status == JOB_FAILED,
	    "if that is not archived, all stays as it was");

	stop_primary();
	note(segments(1, 4, 5), false);
	fall_silent(3, 4000);
	is_int(wanted(), CMD_JOB_END,
	    "so it does if the copy's node is silent");
	view_reset(&w.view, w.now);
	view_see_steps(&w.view, &w.state, w.now);
	fall_silent(3, 4000);
	is_int(wanted(), CMD_JOB_END,
	    "or if a new coordinator has never heard that node");

	stop_primary();
	note(segments(1, 4, 5), false);
	is_int(wanted(), CMD_RESTORE, "else the copy is taken");
	take = w.decision.command;
	w.state.jobs[w.state.job_count - 1].status = JOB_FAILED;
	ok(!apply(&take),
	    "but not when the primary may have been started again");
}

static void
renew_reports(void)
{
	uint32_t id;

	for (id = 1; id <= 3; id++)
		report_of(id)->incarnation = member_of(id)->incarnation;
	new_phase();
}

static void
test_taken(void)
{
	struct order order;

	stop_primary();
	note(segments(1, 4, 5), false);
	carry_out(CMD_RESTORE);
	state_order(&w.state, 3, &order);
	ok(order.kind == ORDER_SEAL && order.restore == 7,
	    "n3 puts it in place");
	ok(member_of(1)->reclone != 0 && member_of(2)->reclone != 0 &&
		member_of(3)->reclone == 0,
	    "the others are copied from it");
	ok(w.state.cover_count == 1 && state_cover(&w.state)->primary_id == 3 &&
		state_cover(&w.state)->k == 0,
	    "only n3 can prove to have it");
	renew_reports();
	keep_seal(1, 1, END);
	keep_seal(2, 1, END);
	ok(wanted() != CMD_PROMOTE,
	    "nobody is promoted with the data of before");
	keep_seal(3, w.state.restore.epoch, FORK + 120);
	ok(wanted() == CMD_PROMOTE &&
		w.decision.command.u.promote.primary_id == 3 &&
		w.decision.command.u.promote.timeline > 7,
	    "n3 is, on a new timeline");
}

/*
 * With --accept-data-loss, the copy is accepted without stopping the primary.
 */
static void
test_beside_primary(void)
{
	make_copy();
	say_of_copy(RESTORE_TAKE, (struct restore){ 0 });
	renew_reports();
	keep_seal(2, 1, END);
	keep_seal(3, w.state.restore.epoch, FORK + 120);
	ok(wanted() != CMD_PROMOTE,
	    "the lease of the old primary is waited for");
	report_of(2)->clear = report_of(3)->clear = true;
	fall_silent(1, 6000);
	is_int(wanted(), CMD_PROMOTE, "until it has run out");
}

static void
test_holder(void)
{
	stop_primary();
	note(segments(1, 4, 5), false);
	w.state.members[2].leaving = true;
	ok(carry_out(CMD_JOB_END) && w.state.restore.epoch == 0,
	    "the primary is restarted if the copy's node is being removed");
	make_copy();
	say_of_copy(RESTORE_TAKE, (struct restore){ 0 });
	ok(state_has_left_behind(&w.state, member_of(2)) &&
		!state_has_left_behind(&w.state, member_of(3)),
	    "the other nodes keep their data until it is copied");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_copy();
	test_stopping();
	test_holder();
	test_taken();
	test_beside_primary();
	return done_testing();
}
