/*
 * server_tasks.h - the tasks of guard_watch.c and hang_probe.c, see task.h.
 */
#ifndef FAILOVERD_SERVER_TASKS_H
#define FAILOVERD_SERVER_TASKS_H

#include "execute/server.h"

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

/*
 * TASK_SAVE_WAL_MEMORY writes text to path.  TASK_LOAD_WAL_MEMORY reads it, and
 * leaves it empty if there is no such file.
 */
struct wal_memory_work {
	struct task task;
	struct server *server;
	char path[CONF_PATH_MAX + 64], text[WAL_MEMORY_TEXT_MAX];
};

/* TASK_READ_WAL_TAIL: the last record in pg_wal, and a standby's, if wanted. */
struct wal_tail_work {
	struct task task;
	struct server *server;
	struct postgres pg;
	uint64_t system_identifier;
	uint32_t member_id;		/* it is read for; 0 = for a start */
	uint64_t check;			/* number of that start's check */
	bool as_primary;		/* as a read-write start would see it, */
	uint32_t timeline;		/* on this timeline, */
	lsn_t begin;			/* which began here */
	struct wal_tail wanted;		/* timeline 0 = nothing is looked for */
	struct wal_chain chain;		/* in which it is looked for */
	struct wal_tail tail, found;	/* the results */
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
