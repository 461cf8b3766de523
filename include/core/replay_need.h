/*
 * replay_need.h - decides whether writes depend on the replay of a standby.
 *
 * PostgreSQL starts a walreceiver, changes its timeline or is promoted only when
 * it has replayed all the WAL that it has.  Queries and a pause can put that off
 * for ever.  They are the user's, so they are ended only if writes depend on it.
 */
#ifndef FAILOVERD_REPLAY_NEED_H
#define FAILOVERD_REPLAY_NEED_H

#include "core/report.h"
#include "core/state.h"

enum replay_need {
	REPLAY_UNNEEDED,
	/* Commits wait, but may yet go on without this standby. */
	REPLAY_AWAITED,
	/* Commits wait for ever, because too few standbys are left. */
	REPLAY_REQUIRED,
	/* This standby is to be the next primary. */
	REPLAY_TO_LEAD
};

/* The report needs only what a probe of the standby fills in. */
enum replay_need replay_judge_need(const struct state *state,
    const struct order *order, const struct report *report);

#endif
