/*
 * execute_upgrade.h - what execute.c uses of this node's part in a major upgrade.
 */
#ifndef FAILOVERD_EXECUTE_UPGRADE_H
#define FAILOVERD_EXECUTE_UPGRADE_H

#include "execute_internal.h"

struct upgrade_part *upgrade_part_new(void);
/* Takes the next step.  Returns true if the coordinator's order must wait. */
bool upgrade_turn(struct execute *ex);
void upgrade_fill_report(const struct execute *ex, struct report *report);
/* Kills the running work, for an agent that exits. */
void upgrade_end(struct execute *ex);

#endif
