/*
 * task.h - work that may block, as it is handed to the world.
 *
 * A task is the first member of a struct that holds its arguments and results.
 * kind says what it does and which struct that is; run does it on a real host,
 * and touches nothing but that struct.  The simulator does the same to its
 * model.  What follows from the result is decided by done, in the loop.
 */
#ifndef FAILOVERD_TASK_H
#define FAILOVERD_TASK_H

#include "limits.h"

enum task_kind {
	/* consensus */

	/* the server and its guard */
	TASK_READ_CONTROL,	/* see server_tasks.h */
	TASK_KEEP_KILL_TIME,
	TASK_RECALL_KILL_TIME,
	TASK_KILL_ALL,
	TASK_WATCH_STOP,
	TASK_READ_ACTIVITY,

	/* orders */
};

struct task {
	enum task_kind kind;
	int (*run)(struct task *task);	/* 0, or -1 with errmsg */
	void (*done)(struct task *task);
	int result;			/* of run */
	char errmsg[ERRMSG_MAX];
};

#endif
