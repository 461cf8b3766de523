/*
 * model_handover.h - simulates a PostgreSQL without a guard, and the tasks of
 * work_handover.h.
 */
#ifndef FAILOVERD_MODEL_HANDOVER_H
#define FAILOVERD_MODEL_HANDOVER_H

#include "model.h"

/* Returns the pid of a postmaster that runs without a guard, or 0. */
pid_t model_plain_postmaster(const struct node *node);
/* Starts PostgreSQL without failoverd, as an administrator would. */
void model_start_plain(struct node *node);
/*
 * Starts stopping PostgreSQL for TASK_TAKE.  This continues if the agent dies.
 */
void model_take_begins(struct node *node);
int model_handover_task(struct node *node, struct task *task);

#endif
