/*
 * promote_steps.c - the table of a promotion.
 *
 * Never goes on without the lease once the list is written, never tries a
 * second time, never keeps a primary on a timeline that the ledger did not
 * name.
 */
#include "core/promote_steps.h"

#include <string.h>

#include "core/mutant.h"

static const char *
step_text(unsigned step)
{
	static const char *const names[] = {
#define X(name, text) text,
		PROMOTE_STEP_LIST(X)
#undef X
	};

	return step < PROMOTE_STEP_COUNT ? names[step] : "unknown";
}

static const char *
event_text(unsigned event)
{
	static const char *const names[] = {
#define X(name, text) text,
		PROMOTE_EVENT_LIST(X)
#undef X
	};

	return event < PROMOTE_EVENT_COUNT ? names[event] : "unknown";
}

#define RAN_OUT "the lease expired during the promotion"

static const struct run_row rows[] = {
	{ PROMOTE_NONE, PROMOTE_UNSEALED, PROMOTE_FAILED, 0,
	    "this agent did not seal the epoch itself" },
	{ PROMOTE_NONE, PROMOTE_ASKED, PROMOTE_LEASE, 0, "" },

	/* Voters that have not applied the entry yet refuse. */
	{ PROMOTE_LEASE, PROMOTE_GRANTED, PROMOTE_FILES, 0, "" },
	{ PROMOTE_LEASE, PROMOTE_SENT, PROMOTE_HOLD, 3, "" },
	{ PROMOTE_HOLD, PROMOTE_GRANTED, PROMOTE_FILES, 0, "" },
	{ PROMOTE_HOLD, PROMOTE_UNHEARD, PROMOTE_LEASE, 0, "" },
	{ PROMOTE_HOLD, PROMOTE_NOT_YET, PROMOTE_HOLD, 3, "" },

	{ PROMOTE_FILES, PROMOTE_DONE, PROMOTE_LIST, 0, "" },
	{ PROMOTE_FILES, PROMOTE_ERROR, PROMOTE_FAILED, 0,
	    "could not write the files for the promotion" },
	/* Only a restart makes PostgreSQL give up a timeline that it follows. */
	{ PROMOTE_FILES, PROMOTE_AHEAD, PROMOTE_KILL, 0,
	    "the server has to restart before it can be promoted" },

	{ PROMOTE_LIST, PROMOTE_DONE, PROMOTE_CALL, 0, "" },
	{ PROMOTE_LIST, PROMOTE_NOT_YET, PROMOTE_LIST, 2, "" },
	{ PROMOTE_LIST, PROMOTE_LOST, PROMOTE_KILL, 0, RAN_OUT },

	{ PROMOTE_CALL, PROMOTE_DONE, PROMOTE_POLL, 0, "" },
	{ PROMOTE_CALL, PROMOTE_ERROR, PROMOTE_FAILED, 0,
	    "pg_promote failed" },
	{ PROMOTE_CALL, PROMOTE_LOST, PROMOTE_KILL, 0, RAN_OUT },

	{ PROMOTE_POLL, PROMOTE_NOT_YET, PROMOTE_POLL, 2, "" },
	{ PROMOTE_POLL, PROMOTE_EXPECTED, PROMOTE_FORK, 0, "" },
	{ PROMOTE_POLL, PROMOTE_UNEXPECTED, PROMOTE_KILL, 0,
	    "the server was promoted to an unexpected timeline" },
	{ PROMOTE_POLL, PROMOTE_LOST, PROMOTE_KILL, 0, RAN_OUT },

	{ PROMOTE_FORK, PROMOTE_DONE, PROMOTE_OPEN, 0, "" },
	{ PROMOTE_FORK, PROMOTE_ERROR, PROMOTE_FAILED, 0,
	    "could not read where the new timeline begins" },
	{ PROMOTE_FORK, PROMOTE_LOST, PROMOTE_KILL, 0, RAN_OUT },

	{ PROMOTE_NONE, PROMOTE_VETOED, PROMOTE_FAILED, 0,
	    "a before-promote hook refused the promotion" },
};

const struct run_table run_promote_table = {
	"promote", rows, sizeof(rows) / sizeof(rows[0]), PROMOTE_STEP_COUNT,
	PROMOTE_EVENT_COUNT, step_text, event_text
};

/* The one place where the step changes. */
static const struct run_row *
advance(struct run_promote *run, enum promote_event event)
{
	const struct run_row *row = run_find(&run_promote_table, run->step,
	    event);

	run->step = row->next;
	if (run->step == PROMOTE_FAILED || run->step == PROMOTE_KILL)
		run->why = row->why;
	return row;
}

void
run_promote_forget(struct run_promote *run)
{
	struct run_promote kept = { 0 };

	kept.opened_epoch = run->opened_epoch;
	kept.opened_timeline = run->opened_timeline;
	kept.opened_lsn = run->opened_lsn;
	kept.is_ahead = run->is_ahead;
	*run = kept;
}

/*
 * After a restart of the agent nobody knows how far it got, and one that
 * opened before has no position.  An LSN without an epoch is on a timeline that
 * the epoch history lacks; see is_last_choice() in decide_rule.c.
 */
static bool
is_sealed_here(const struct run_seal *seal, uint64_t epoch)
{
	return (seal->sealed_epoch == epoch && (seal->has_position ||
	    (seal->position.epoch == 0 && lsn_is_known(seal->position.lsn)))) ||
	    RULE_OFF("promoted-once");
}

static void
begin(struct run_promote *run, uint64_t epoch, monotime_t now)
{
	run_promote_forget(run);
	run->epoch = epoch;
	run->begun = now;
}

const struct run_row *
run_promote_take_veto(struct run_promote *run, uint64_t epoch,
    monotime_t now)
{
	if (run->epoch != epoch)
		begin(run, epoch, now);
	return run->step == PROMOTE_NONE ? advance(run, PROMOTE_VETOED) :
	    &run_over;
}

enum promote_step
run_promote_next(struct run_promote *run, uint64_t epoch, uint32_t expected,
    const struct run_seal *seal, bool may_write, monotime_t now)
{
	if (run->epoch != epoch) {
		begin(run, epoch, now);
		run->expected = expected;
		(void)advance(run, is_sealed_here(seal, epoch) ?
		    PROMOTE_ASKED : PROMOTE_UNSEALED);
	}
	if (run->step == PROMOTE_LEASE && may_write)
		(void)advance(run, PROMOTE_GRANTED);
	else if (run->step == PROMOTE_HOLD)
		(void)advance(run, may_write ? PROMOTE_GRANTED :
		    monotime_diff_ms(now, run->asked) >=
		    PROMOTE_ASK_AGAIN_MS ? PROMOTE_UNHEARD :
		    PROMOTE_NOT_YET);
	else if (run->step >= PROMOTE_LIST && run->step <= PROMOTE_FORK &&
	    !may_write)
		(void)advance(run, PROMOTE_LOST);
	return run->step;
}

const struct run_row *
run_promote_take_asked(struct run_promote *run, monotime_t now)
{
	if (run->step != PROMOTE_LEASE)
		return &run_over;
	run->asked = now;
	return advance(run, PROMOTE_SENT);
}

uint32_t
run_promote_histories_below(const struct run_promote *run)
{
	return RULE_OFF("histories-planted") ? 0 : run->expected;
}

const struct run_row *
run_promote_take_done(struct run_promote *run, bool ok)
{
	if (run->step != PROMOTE_FILES && run->step != PROMOTE_CALL)
		return &run_over;
	return advance(run, ok ? PROMOTE_DONE : PROMOTE_ERROR);
}

const struct run_row *
run_promote_take_ahead(struct run_promote *run)
{
	if (run->step != PROMOTE_FILES)
		return &run_over;
	run->is_ahead = !RULE_OFF("history-without-wal");
	return advance(run, PROMOTE_AHEAD);
}

const struct run_row *
run_promote_take_list(struct run_promote *run, bool shows)
{
	if (run->step != PROMOTE_LIST)
		return &run_over;
	return advance(run, shows ? PROMOTE_DONE : PROMOTE_NOT_YET);
}

/* What it opened on is told in any case: that timeline is used now. */
const struct run_row *
run_promote_take_timeline(struct run_promote *run, uint32_t timeline)
{
	if (run->step != PROMOTE_POLL)
		return &run_over;
	if (timeline == 0)
		return advance(run, PROMOTE_NOT_YET);
	run->opened_timeline = timeline;
	return advance(run, timeline == run->expected ||
	    RULE_OFF("timeline-expected") ? PROMOTE_EXPECTED :
	    PROMOTE_UNEXPECTED);
}

const struct run_row *
run_promote_take_fork(struct run_promote *run, lsn_t begin)
{
	if (run->step != PROMOTE_FORK)
		return &run_over;
	if (!lsn_is_known(begin))
		return advance(run, PROMOTE_ERROR);
	run->opened_lsn = begin;
	run->opened_epoch = run->epoch;
	return advance(run, PROMOTE_DONE);
}
