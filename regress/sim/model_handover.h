/*
 * model_handover.h - a PostgreSQL without a guard, and the tasks of work_handover.h.
 */
#ifndef FAILOVERD_MODEL_HANDOVER_H
#define FAILOVERD_MODEL_HANDOVER_H

#include "model.h"

/* Of a server that runs without a guard; else 0. */
pid_t	model_plain_postmaster(const struct node *node);
/* As its owner would. */
void	model_start_plain(struct node *node);
/* The stop of TASK_TAKE begins with the task, and goes on if the agent dies. */
void	model_take_begins(struct node *node);
int	model_handover_task(struct node *node, struct task *task);

#endif
