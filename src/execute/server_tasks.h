/*
 * server_tasks.h - the tasks of guard_watch.c and hang_probe.c, see task.h.
 */
#ifndef FAILOVERD_SERVER_TASKS_H
#define FAILOVERD_SERVER_TASKS_H

#include "server.h"

/* TASK_READ_CONTROL: pg_control of a stopped server. */
struct control_work {
	struct task task;
	struct server *server;
	struct postgres pg;
	uint32_t of;			/* control_changes when it began */
	struct postgres_control control;	/* the result */
};

/* TASK_KEEP_KILL_TIME writes text to path, TASK_RECALL_KILL_TIME reads it. */
struct kill_time_work {
	struct task task;
	struct server *server;
	char path[CONF_PATH_MAX + 64], text[32];
};

/* TASK_KILL_ALL: what a guard that died has left. */
struct kill_work {
	struct task task;
	struct server *server;
};

/* TASK_WATCH_STOP: how far is a fast stop?  Ends who holds it up. */
struct stop_work {
	struct task task;
	struct server *server;
	struct postgres pg;
	pid_t postmaster;
	bool end_holders;		/* before its checkpoint */
	bool end;			/* all walsenders, after it */
	bool checkpointed;		/* results */
	int holders, ended;
};

/* TASK_READ_ACTIVITY: a number that changes whenever the process has run. */
struct activity_work {
	struct task task;
	pid_t pid;
	uint64_t activity;
};

#endif
