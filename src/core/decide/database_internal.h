/*
 * database_internal.h - what the decisions about restores, upgrades and rollbacks
 * share.
 */
#ifndef FAILOVERD_DATABASE_INTERNAL_H
#define FAILOVERD_DATABASE_INTERNAL_H

#include "core/database_commands.h"
#include "decide_internal.h"

#define SEE_STATUS "Run failoverctl status, and try again when it is healthy."

/* ---- database_commands.c ---- */
/* Returns false. */
bool verdict_refuse(struct database_verdict *verdict, const char *hint,
    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Begins the verdict's command, with the text as its event. */
struct command *verdict_command(const struct decide_input *in,
    struct database_verdict *verdict, uint8_t type, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Makes that command the start of a job that stops the primary. */
void verdict_job(struct database_verdict *verdict, enum job_kind kind,
    uint32_t member_id);
/* The next three return false if they have refused. */
bool verdict_needs_agent(const struct decide_input *in,
    const struct member *member, struct database_verdict *verdict);
bool verdict_needs_candidate(const struct member *member,
    struct database_verdict *verdict);
bool verdict_needs_no_copy(const struct state *state,
    struct database_verdict *verdict);

/* ---- judge_upgrade.c ---- */
/* Checks what may have changed since the upgrade was planned. */
bool upgrade_plan_holds(const struct state *state,
    const struct upgrade_plan *plan, struct database_verdict *verdict);

/* ---- decide_rollback.c ---- */
decide_row_fn decide_rollback;

/* ---- way_back.c ---- */
/* Returns the member's check of its left-behind data, or NULL if there is none. */
const struct report_way_back *way_back_report(const struct decide_input *in,
    const struct member *member);
/* Returns the best member whose left-behind data is known to be usable, or NULL. */
const struct member *way_back_find(const struct decide_input *in);
/* Returns true if the member runs the cluster's version, or may do so soon. */
bool way_back_may_serve(const struct decide_input *in,
    const struct member *member);
/* Returns true if that holds for no member. */
bool way_back_is_needed(const struct decide_input *in);
/* Returns the major version of the member's left-behind data. */
uint32_t way_back_major(const struct decide_input *in,
    const struct member *member);

#endif
