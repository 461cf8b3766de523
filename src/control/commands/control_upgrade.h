/*
 * control_upgrade.h - what the requests about major upgrades share.
 */
#ifndef FAILOVERD_CONTROL_UPGRADE_H
#define FAILOVERD_CONTROL_UPGRADE_H

#include "../control_internal.h"
#include "core/database_commands.h"

/* ---- upgrade_plan.c ---- */
/* Gives the entry UPGRADE_PLAN.  Returns false if it has refused r. */
bool upgrade_make_plan(struct request *r, struct database_verdict *verdict);
/* Lists the nodes that are upgraded, kept or copied.  The caller frees it. */
json_t *upgrade_describe_plan(const struct request *r,
    const struct upgrade_plan *plan);

/* ---- upgrade_round.c ---- */
/*
 * Asks all data nodes to do the work, or only the node in the request's argument
 * "on".  Adds their findings to data, answers r with it, and frees it.
 */
void upgrade_round(struct request *r, const char *work, json_t *data);
/*
 * Has the nodes verify that they could run the major version, with holder as the
 * primary or, if the version stays, only that member.  Returns true if r has to
 * wait; it is then refused, or run again.  Nothing is verified without a
 * healthy primary, since there is no service to protect then.
 */
bool upgrade_awaits_trial(struct request *r, uint32_t major,
    const struct member *holder);

#endif
