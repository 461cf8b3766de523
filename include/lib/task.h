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

#include "core/limits.h"

enum task_kind {
	/* consensus */
	TASK_LOAD_STORE,	/* struct store_load_task */
	TASK_SAVE_STORE,	/* struct store_save_task */
	TASK_GIVE_UP_STORE,	/* the same, without identity and body */

	/* the server and its guard */
	TASK_READ_CONTROL,	/* see server_tasks.h */
	TASK_KEEP_KILL_TIME,
	TASK_RECALL_KILL_TIME,
	TASK_LOAD_WAL_MEMORY,
	TASK_SAVE_WAL_MEMORY,
	TASK_READ_WAL_TAIL,
	TASK_KILL_ALL,
	TASK_WATCH_STOP,
	TASK_READ_ACTIVITY,

	/* orders: work_start.h */
	TASK_START,
	TASK_REWRITE,
	TASK_PREPARE_PROMOTION,
	TASK_TRY_HBA,
	TASK_KEEP_HBA,
	TASK_RESTORE_HBA,
	/* ... work_copy.h */
	TASK_PREPARE_CLONE,
	TASK_FINISH_COPY,
	TASK_END_CLONE,
	TASK_ADOPT,
	TASK_END_ADOPTION,
	TASK_PREPARE_REWIND,
	TASK_PLACE_STAGE,
	TASK_TAKE_RESTORED,
	/* ... work_handover.h */
	TASK_FIND_POSTMASTER,
	TASK_TAKE,
	TASK_KEEP_TAKEN,
	TASK_GIVE_BACK,
	TASK_READ_HANDOVER,
	/* ... work_archive.h */
	TASK_FIND_UNARCHIVED,
	TASK_GIVE_UP_WAL,
	/* ... work.h */
	TASK_READ_HISTORY,
	TASK_READ_NEEDS,
	TASK_GO_BACK,
	TASK_MAKE_VERIFIER,
	TASK_FIND_STRAY,
	TASK_KILL_STRAY,
	/* ... and its looks */
	TASK_LOCATE,
	TASK_READ_MARKERS,
	TASK_READ_GATE,
	TASK_READ_PASSWORD,
	TASK_READ_CLONE_ARGS,
	TASK_RELOAD,
	TASK_END_RECEIVERS,
	TASK_IS_UNSETTLED,
	TASK_HAS_ACTED,
	TASK_READ_REPLAYED,
};

struct task {
	enum task_kind kind;
	int (*run)(struct task *task);	/* 0, or -1 with errmsg */
	void (*done)(struct task *task);
	int result;			/* of run */
	char errmsg[ERRMSG_MAX];
	void *handle;			/* the world's, while it is under way */
};

#endif
