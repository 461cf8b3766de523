/*
 * promote_steps_test.c - every transition of a promotion: in this order, with
 * the lease, once.
 */
#include "core/promote_steps.h"

#include "run_table.h"

#define TABLE &run_promote_table
#define EPOCH 5

static struct run_promote run;
static struct run_seal seal;
static monotime_t now;

static enum promote_step
next(bool may_write)
{
	return run_promote_next(&run, EPOCH, 7, &seal, may_write, now);
}

static void
start(void)
{
	memset(&run, 0, sizeof(run));
	memset(&seal, 0, sizeof(seal));
	seal.sealed_epoch = EPOCH;
	seal.has_position = true;
	now = monotime_from_ms(1000);
	is_int(next(false), PROMOTE_LEASE, "first the lease");
	passed(TABLE, PROMOTE_NONE, PROMOTE_ASKED);
}

/* Up to that step. */
static void
go(enum promote_step step)
{
	start();
	(void)next(true);
	passed(TABLE, PROMOTE_LEASE, PROMOTE_GRANTED);
	if (step == PROMOTE_FILES)
		return;
	(void)run_promote_take_done(&run, true);
	if (step == PROMOTE_LIST)
		return;
	(void)run_promote_take_list(&run, true);
	if (step == PROMOTE_CALL)
		return;
	(void)run_promote_take_done(&run, true);
	if (step == PROMOTE_POLL)
		return;
	(void)run_promote_take_timeline(&run, 7);
}

static void
test_order(void)
{
	start();
	obeys(TABLE, run_promote_take_asked(&run, now), PROMOTE_LEASE,
	    PROMOTE_SENT, PROMOTE_HOLD, 3, "", "asked: it waits");
	is_int(next(false), PROMOTE_HOLD, "no answer yet");
	passed(TABLE, PROMOTE_HOLD, PROMOTE_NOT_YET);
	now = monotime_add_ms(now, PROMOTE_ASK_AGAIN_MS);
	is_int(next(false), PROMOTE_LEASE, "asked once more: a voter may not "
	    "have applied the entry");
	passed(TABLE, PROMOTE_HOLD, PROMOTE_UNHEARD);
	(void)run_promote_take_asked(&run, now);
	is_int(next(true), PROMOTE_FILES, "granted: the files at once");
	passed(TABLE, PROMOTE_HOLD, PROMOTE_GRANTED);
	is_int(run_promote_histories_below(&run), 7, "history files up to "
	    "the timeline of the ledger");
	obeys(TABLE, run_promote_take_done(&run, true), PROMOTE_FILES,
	    PROMOTE_DONE, PROMOTE_LIST, 0, "", "written: the list is looked "
	    "at");
	obeys(TABLE, run_promote_take_list(&run, false), PROMOTE_LIST,
	    PROMOTE_NOT_YET, PROMOTE_LIST, 2, "", "not in force yet");
	obeys(TABLE, run_promote_take_list(&run, true), PROMOTE_LIST,
	    PROMOTE_DONE, PROMOTE_CALL, 0, "", "in force: pg_promote");
	obeys(TABLE, run_promote_take_done(&run, true), PROMOTE_CALL,
	    PROMOTE_DONE, PROMOTE_POLL, 0, "", "called: is it open?");
	obeys(TABLE, run_promote_take_timeline(&run, 0), PROMOTE_POLL,
	    PROMOTE_NOT_YET, PROMOTE_POLL, 2, "", "not open yet");
	obeys(TABLE, run_promote_take_timeline(&run, 7), PROMOTE_POLL,
	    PROMOTE_EXPECTED, PROMOTE_FORK, 0, "", "open on the timeline of "
	    "the ledger");
	is_int(run.opened_epoch, 0, "not said before its begin is known");
	obeys(TABLE, run_promote_take_fork(&run, (lsn_t){ 400 }),
	    PROMOTE_FORK, PROMOTE_DONE, PROMOTE_OPEN, 0, "", "its begin");
	ok(run.opened_epoch == EPOCH && run.opened_timeline == 7 &&
	    run.opened_lsn.value == 400, "read-write is said");
	run_promote_forget(&run);
	ok(run.opened_epoch == EPOCH && run.opened_timeline == 7 &&
	    run.opened_lsn.value == 400 && run.epoch == 0,
	    "what was opened outlives the postmaster");
}

static void
test_once(void)
{
	memset(&run, 0, sizeof(run));
	memset(&seal, 0, sizeof(seal));
	is_int(next(true), PROMOTE_FAILED, "an agent that has not sealed");
	passed(TABLE, PROMOTE_NONE, PROMOTE_UNSEALED);
	ok(strstr(run.why, "did not seal") != NULL, "says why: %s", run.why);
	memset(&run, 0, sizeof(run));
	seal.sealed_epoch = EPOCH;
	is_int(next(true), PROMOTE_FAILED, "sealed, but without a position: "
	    "it may have been promoted before");
	memset(&run, 0, sizeof(run));
	seal.sealed_epoch = EPOCH - 1;
	seal.has_position = true;
	is_int(next(true), PROMOTE_FAILED, "sealed for another epoch");
	go(PROMOTE_POLL);
	run_promote_forget(&run);
	run_seal_forget(&seal);
	is_int(next(true), PROMOTE_FAILED, "PostgreSQL ended during the "
	    "promotion: no second try");
	is_int(next(true), PROMOTE_FAILED, "and it stays so");
}

static void
test_lease_lost(void)
{
	static const enum promote_step steps[] = { PROMOTE_LIST,
		PROMOTE_CALL, PROMOTE_POLL, PROMOTE_FORK };
	size_t i;

	go(PROMOTE_FILES);
	is_int(next(false), PROMOTE_FILES, "the lease is lost while the "
	    "files are written: nothing is open yet");
	for (i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		go(steps[i]);
		is_int(run.step, steps[i], "the lease is lost at:");
		is_int(next(false), PROMOTE_KILL,
		    run_promote_table.step_name(steps[i]));
		passed(TABLE, steps[i], PROMOTE_LOST);
		ok(strstr(run.why, "lease") != NULL, "says why: %s", run.why);
		is_int(next(true), PROMOTE_KILL, "and it does not come back");
	}
}

static void
test_failures(void)
{
	go(PROMOTE_FILES);
	obeys(TABLE, run_promote_take_done(&run, false), PROMOTE_FILES,
	    PROMOTE_ERROR, PROMOTE_FAILED, 0, "files", "files that cannot be "
	    "written");
	go(PROMOTE_FILES);
	obeys(TABLE, run_promote_take_ahead(&run), PROMOTE_FILES,
	    PROMOTE_AHEAD, PROMOTE_KILL, 0, "restart", "a history without WAL");
	run_promote_forget(&run);
	ok(run.is_ahead, "the next start removes it");
	go(PROMOTE_CALL);
	obeys(TABLE, run_promote_take_done(&run, false), PROMOTE_CALL,
	    PROMOTE_ERROR, PROMOTE_FAILED, 0, "pg_promote", "a call that "
	    "fails");
	go(PROMOTE_POLL);
	obeys(TABLE, run_promote_take_timeline(&run, 8), PROMOTE_POLL,
	    PROMOTE_UNEXPECTED, PROMOTE_KILL, 0, "unexpected timeline",
	    "another timeline is not kept");
	ok(run.opened_timeline == 8 && run.opened_epoch == 0,
	    "but it is used, and that is said");
	go(PROMOTE_FORK);
	obeys(TABLE, run_promote_take_fork(&run, (lsn_t){ 0 }),
	    PROMOTE_FORK, PROMOTE_ERROR, PROMOTE_FAILED, 0, "timeline begins",
	    "no history file of its own");
}

static void
test_over(void)
{
	start();
	ok(run_promote_take_done(&run, true) == &run_over &&
	    run_promote_take_list(&run, true) == &run_over &&
	    run_promote_take_timeline(&run, 7) == &run_over &&
	    run_promote_take_fork(&run, (lsn_t){ 1 }) == &run_over &&
	    run.step == PROMOTE_LEASE, "answers to steps that are over");
	go(PROMOTE_FILES);
	ok(run_promote_take_asked(&run, now) == &run_over, "and to the first");
}

static void
test_veto(void)
{
	const struct run_row *row;

	memset(&run, 0, sizeof(run));
	row = run_promote_take_veto(&run, EPOCH, now);
	obeys(TABLE, row, PROMOTE_NONE, PROMOTE_VETOED, PROMOTE_FAILED, 0,
	    "a before-promote hook refused the promotion",
	    "a hook has refused it");
	is_text(run.why, "a before-promote hook refused the promotion",
	    "it says so");
	is_int(next(true), PROMOTE_FAILED, "and it stays so in this epoch");
	ok(run_promote_take_veto(&run, EPOCH, now) == &run_over,
	    "it is refused once");
}

int
main(void)
{
	test_order();
	test_once();
	test_lease_lost();
	test_failures();
	test_over();
	test_veto();
	test_table(TABLE);
	return done_testing();
}
