/*
 * window_keeper.h - the agent's side of the maintenance window.
 *
 * Every agent looks for what is due on its host, and reports it.  The coordinator
 * carries out what window_rule.h decides, by the requests that an operator makes.
 */
#ifndef FAILOVERD_WINDOW_KEEPER_H
#define FAILOVERD_WINDOW_KEEPER_H

#include <jansson.h>

#include "core/window_rule.h"
#include "lib/agent_parts.h"
#include "lib/background.h"
#include "postgres/postgres.h"

/* One look at the host.  The members up to "pg" say what is looked at. */
struct window_look {
	struct window_keeper *keeper;
	char setting[SETTING_LINE_MAX + 1];
	pid_t postmaster;
	struct postgres pg;

	struct window_times times;
	int64_t hour; /* in which the times were found */
	struct report_window host;
	uint64_t libc_inode; /* has_new_libc is about this installed file */
};

/* It is all zero at first, except for the first two members. */
struct window_keeper {
	const struct control_parts *parts;
	/* Returns true if the cluster is healthy enough for a step. */
	bool (*finds_health)(const struct window_keeper *keeper);
	monotime_t begun;
	struct background looks;
	struct window_look look; /* the last one that succeeded */

	/* What "failoverctl turn" has said counts only for a while. */
	struct report_window asked;
	monotime_t asked_until, reboot_until;

	/* The rest is the coordinator's. */
	bool is_busy, is_checked;
	struct window_step step; /* whose dry run was the last */
	monotime_t due, primary_refused_until, step_due_since;
	char held[ERRMSG_MAX], refusal[ERRMSG_MAX];
};

/* ---- window_keeper.c ---- */
void window_keeper_turn(struct window_keeper *keeper);
void window_keeper_fill_report(const struct window_keeper *keeper,
    struct report *report);
/* The times are all 0 until the host has been looked at with this setting. */
struct window_facts window_keeper_facts(const struct window_keeper *keeper);
/* Returns the arguments of the request for a step; the caller owns them. */
json_t *window_step_args(const struct state *state, struct window_step step);

/* ---- window_look.c ---- */
/* The times are all 0 after an error, and otherwise errmsg is "".  [worker] */
struct window_times window_look_times(const char *setting, int64_t now_s,
    char *errmsg);
/* Fills in a struct window_look that holds the previous result.  [worker] */
background_run_fn window_look_run;

#endif
