/*
 * control_upgrade.h - what the requests about major upgrades share.
 */
#ifndef FAILOVERD_CONTROL_UPGRADE_H
#define FAILOVERD_CONTROL_UPGRADE_H

#include "../control_internal.h"

/* ---- control_upgrade.c ---- */
void control_upgrade(struct request *r);

/* ---- upgrade_plan.c ---- */
/*
 * Checks what the replicated state and the reports say against the request, and
 * chooses the standby that stays behind.  Returns false if it has refused r.
 */
bool upgrade_make_plan(struct request *r, struct upgrade_plan *plan);
/* Lists the nodes that are upgraded, kept or copied.  The caller frees it. */
json_t *upgrade_describe_plan(const struct request *r,
    const struct upgrade_plan *plan);

/* ---- upgrade_round.c ---- */
/*
 * Asks all data nodes to do the work, or only the node in the request's argument
 * "on".  Adds their findings to data, answers r with it, and frees it.
 */
void upgrade_round(struct request *r, const char *work, json_t *data);

/* ---- upgrade_work.c ---- */
/* Runs this node's dry run or rehearsal, or removes its copy. */
void control_upgrade_work(struct request *r);

#endif
