/*
 * promote_steps.h - how the node that was named becomes primary.
 *
 * Tried once, and only by an agent that sealed this very epoch itself with a
 * position.  The order of things: the lease; the complete synchronous list
 * and the missing history files on disk; a session that shows the list; the
 * guard armed; pg_promote; the new timeline from the WAL, never from
 * pg_control; where that timeline begins.
 */
#ifndef FAILOVERD_PROMOTE_STEPS_H
#define FAILOVERD_PROMOTE_STEPS_H

#include "core/monotime.h"
#include "core/run.h"
#include "core/seal_steps.h"

#define PROMOTE_ASK_AGAIN_MS	3

#define PROMOTE_STEP_LIST(X)						\
	X(PROMOTE_NONE, "not started")					\
	X(PROMOTE_LEASE, "ask for the lease")				\
	X(PROMOTE_HOLD, "wait for the lease")				\
	X(PROMOTE_FILES, "write the standby names and timeline history, then " \
	    "reload")							\
	X(PROMOTE_LIST, "verify synchronous_standby_names in a session") \
	X(PROMOTE_CALL, "arm the guard and call pg_promote")		\
	X(PROMOTE_POLL, "query the new timeline")			\
	X(PROMOTE_FORK, "read where the timeline begins")		\
	X(PROMOTE_OPEN, "read-write")					\
	X(PROMOTE_FAILED, "failed")					\
	X(PROMOTE_KILL, "have the guard kill PostgreSQL")

enum promote_step {
#define X(name, text) name,
	PROMOTE_STEP_LIST(X)
#undef X
	PROMOTE_STEP_COUNT
};

#define PROMOTE_EVENT_LIST(X)						\
	X(PROMOTE_ASKED, "a promotion is requested")			\
	X(PROMOTE_UNSEALED, "this agent did not seal the epoch for the " \
	    "failover")							\
	X(PROMOTE_SENT, "asked")					\
	X(PROMOTE_GRANTED, "the lease is held")				\
	X(PROMOTE_UNHEARD, "the lease request is still unanswered")	\
	X(PROMOTE_LOST, "the lease has expired")			\
	X(PROMOTE_DONE, "done")						\
	X(PROMOTE_ERROR, "error")					\
	X(PROMOTE_NOT_YET, "not yet")					\
	X(PROMOTE_EXPECTED, "the server is on the expected timeline")	\
	X(PROMOTE_UNEXPECTED, "the server is on an unexpected timeline") \
	X(PROMOTE_AHEAD, "the server follows a timeline of which it has no WAL") \
	X(PROMOTE_VETOED, "a hook has refused the promotion")

enum promote_event {
#define X(name, text) name,
	PROMOTE_EVENT_LIST(X)
#undef X
	PROMOTE_EVENT_COUNT
};

struct run_promote {
	/* for the report; outlives the postmaster */
	uint64_t opened_epoch;		/* 0 = none */
	uint32_t opened_timeline;	/* also when it was not expected */
	lsn_t opened_lsn;		/* where it begins */
	bool is_ahead;		/* PROMOTE_AHEAD, until the next start */

	/* the run */
	uint8_t step;			/* enum promote_step */
	uint64_t epoch;
	uint32_t expected;		/* timeline, by the ledger */
	monotime_t begun, asked;
	const char *why;		/* it failed or is killed */
};

extern const struct run_table run_promote_table;

/* The postmaster has ended; what it opened is remembered. */
void	run_promote_forget(struct run_promote *run);

/*
 * The step to be done now.  epoch and expected are the order's; may_write:
 * the lease of that epoch is held.  PROMOTE_FAILED, PROMOTE_KILL: the order
 * has failed, run->why says how.
 */
enum promote_step run_promote_next(struct run_promote *run, uint64_t epoch,
	    uint32_t expected, const struct run_seal *seal, bool may_write,
	    monotime_t now);

/* A before-promote hook has refused: instead of run_promote_next(). */
const struct run_row *run_promote_take_veto(struct run_promote *run,
	    uint64_t epoch, monotime_t now);

/* PROMOTE_LEASE: the request has left. */
const struct run_row *run_promote_take_asked(struct run_promote *run,
	    monotime_t now);

/*
 * PROMOTE_FILES: a history file is written for every timeline between the
 * server's own and this one, both excluded, so that PostgreSQL chooses the
 * expected one.  0 = for none.
 */
uint32_t run_promote_histories_below(const struct run_promote *run);

/* PROMOTE_FILES, PROMOTE_CALL */
const struct run_row *run_promote_take_done(struct run_promote *run, bool ok);
/* PROMOTE_FILES: PostgreSQL follows a later timeline than the one of its WAL. */
const struct run_row *run_promote_take_ahead(struct run_promote *run);
/* PROMOTE_LIST: a session shows the list that was written. */
const struct run_row *run_promote_take_list(struct run_promote *run,
	    bool shows);
/* PROMOTE_POLL: the timeline that is being written; 0 = not open yet. */
const struct run_row *run_promote_take_timeline(struct run_promote *run,
	    uint32_t timeline);
/* PROMOTE_FORK: begin of the timeline; 0 = it could not be read. */
const struct run_row *run_promote_take_fork(struct run_promote *run,
	    lsn_t begin);

#endif
