/*
 * model_restore.h - simulates the restored copy that failover-backup leaves
 * beside a node's data directory.
 */
#ifndef FAILOVERD_MODEL_RESTORE_H
#define FAILOVERD_MODEL_RESTORE_H

#include "model.h"

/*
 * Restores the primary's WAL up to the record, and promotes it to the timeline.
 */
void model_restore_make(const struct node *node, uint32_t record,
    uint32_t timeline);
/* Returns the last WAL record of the restored copy. */
uint32_t model_restore_tip(const struct node *node);
/* Carries out TASK_TAKE_RESTORED. */
int model_restore_take(struct node *node, struct restored_work *work,
    char *errmsg);

#endif
