/*
 * work.h - the tasks of orders: their arguments and results, and the small ones.
 *
 * The execute*.c files decide and never touch the host; the work*.c files touch
 * it and know nothing but the struct that they are given.  Above each struct
 * stand the kinds of task.h that use it; what follows "found" is filled by the
 * task.  The larger ones are in work_start.h and work_copy.h.
 */
#ifndef FAILOVERD_WORK_H
#define FAILOVERD_WORK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "core/unmanaged_postgres.h"
#include "lib/task.h"
#include "postgres/postgres.h"
#include "postgres/probe_sql.h"

#define WORK_PASSWORD_MAX	64

/* The run of every task that begins with a struct work, and of every look. */
int	work_run(struct task *task);
int	work_look(struct task *task);

/* ---- beside the loop; each is one block that free() releases ---- */

struct execute;

struct work {
	struct task task;
	struct postgres pg;

	/* for the loop alone */
	struct execute *ex;
	void (*done)(struct work *work);
	uint64_t run;		/* of the order that it was begun under */
	bool outlasts_order;	/* done is called under any other, too */
	bool writes_files;	/* of work_start.h */
};

/* TASK_READ_HISTORY: fails where the timeline has no history file. */
struct history_work {
	struct work work;
	uint32_t timeline;
	/* found */
	lsn_t begin;
};

/* TASK_READ_NEEDS: what the WAL of a running standby asks of its settings. */
struct needs_work {
	struct work work;
	/* found */
	struct postgres_control control;
};

/* TASK_GO_BACK: to the configuration of before, see postgres_go_back(). */
struct go_back_work {
	struct work work;
	char config_file[CONF_PATH_MAX + 64];
	/* found */
	bool needs_restart;	/* else it has been reloaded */
};

/* TASK_MAKE_VERIFIER: the password is wiped. */
struct verifier_work {
	struct work work;
	char password[WORK_PASSWORD_MAX];
	uint64_t password_mark;
	/* found */
	char sql[PROBE_SQL_ROLE_MAX];	/* gives it to the replication role */
};

/* TASK_FIND_STRAY, and TASK_KILL_STRAY of the process that was found. */
struct stray_work {
	struct work work;
	/* found */
	struct stray_facts facts;	/* from at_work on */
	struct procfs_entry process;	/* the postmaster, or the oldest */
};

/* ---- looks: in the loop, by world->perform ---- */

struct work_look {
	struct task task;
	struct postgres *pg;
	const struct conf *conf;
};

/* TASK_LOCATE has no more than that: it fills *pg anew. */

/* TASK_READ_MARKERS: see work_marker.h. */
struct markers_look {
	struct work_look look;
	/* found */
	bool clone, rewind, adopt;
	bool clone_half;	/* that copy has not come to its end ... */
	uint32_t cloned;	/* ... or it has, under this incarnation */
	uint32_t restored;	/* timeline of the restored copy taken last */
};

/* TASK_READ_GATE: fails when either marker cannot be looked for. */
struct gate_look {
	struct work_look look;
	/* found, also when it fails */
	bool closed;		/* or may be */
	bool portless;
};

/* TASK_READ_PASSWORD; TASK_READ_CLONE_ARGS: of the job that made this copy. */
struct text_look {
	struct work_look look;
	char *text;		/* found */
	size_t size;
};

/* By /proc and signals; postgres.h has a function for each. */
struct postmaster_look {
	struct work_look look;
	pid_t pid;
	/* TASK_RELOAD needs no more; TASK_END_RECEIVERS finds: */
	int receivers;		/* -1 = not known */
	/* TASK_IS_UNSETTLED */
	bool restoring_counts, replaying_counts;
	bool unsettled;		/* found */
	/* TASK_HAS_ACTED */
	monotime_t since;
	bool acted;		/* found */
	/* TASK_READ_REPLAYED */
	uint64_t segment_bytes;
	lsn_t replayed;		/* found */
};

#endif
