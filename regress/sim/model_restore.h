/*
 * model_restore.h - a restored copy beside a node's data, as failover-backup would
 * leave it.
 */
#ifndef FAILOVERD_MODEL_RESTORE_H
#define FAILOVERD_MODEL_RESTORE_H

#include "model.h"

/* Of the primary's WAL up to that record, and promoted to that timeline. */
void	model_restore_make(const struct node *node, uint32_t record,
	    uint32_t timeline);
/* Where its WAL ends. */
uint32_t model_restore_tip(const struct node *node);
/* TASK_TAKE_RESTORED */
int	model_restore_take(struct node *node, const struct restored_work *work,
	    char *errmsg);

#endif
