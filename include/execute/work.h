/*
 * work.h - arguments and results of the tasks that carry out orders.
 *
 * The execute*.c files make the decisions and never touch the host.  The
 * work*.c files do the I/O and see only the struct that they are given.  The
 * comment above each struct names the task kinds of task.h that use it.
 * Members marked as results are filled in by the task.  The larger tasks are in
 * work_start.h and work_copy.h.
 */
#ifndef FAILOVERD_WORK_H
#define FAILOVERD_WORK_H

#include <stdint.h>
#include <sys/types.h>

#include "core/unmanaged_postgres.h"
#include "lib/task.h"
#include "postgres/checksums.h"
#include "postgres/file_record.h"
#include "postgres/postgres_replay_end.h"
#include "postgres/probe_sql.h"

#define WORK_PASSWORD_MAX 64

/*
 * The run functions of all tasks that begin with a struct work, and of all that
 * begin with a struct work_look.
 */
int work_run(struct task *task);
int work_look(struct task *task);

/* ---- tasks that run in a worker; each is a single allocation ---- */

struct execute;

struct work {
	struct task task;
	struct postgres pg;

	/* Only the main loop may use the remaining members. */
	struct execute *ex;
	void (*done)(struct work *work);
	uint64_t run;	     /* value of ex->run when the task was created */
	bool outlasts_order; /* call done even if the order has changed */
	bool writes_files;   /* the task writes a struct files */
};

/*
 * TASK_READ_HISTORY finds where a timeline starts.  It fails if the timeline
 * has no history file.
 */
struct history_work {
	struct work work;
	uint32_t timeline;
	bool follows_promotion; /* see postgres_rename_partial_wal() */
	/* Result of the task. */
	lsn_t begin;
};

/*
 * TASK_READ_NEEDS reads the minimum settings that a running standby needs in
 * order to replay its WAL.
 */
struct needs_work {
	struct work work;
	/* Result of the task. */
	struct postgres_control control;
};

/* TASK_EXAMINE_STALL finds out why a standby makes no progress. */
struct stall_work {
	struct work work;
	pid_t postmaster;
	struct postgres_stall stall;
};

/* TASK_FIND_REPLAY_END reads from the files how far a standby can replay. */
typedef void replay_end_fn(struct execute *ex, const struct replay_end *found);
struct replay_end_work {
	struct work work;
	replay_end_fn *then; /* Only the main loop may use this. */
	/* Results of the task. */
	struct replay_end found;
	bool is_streaming;
};

/* TASK_SIGNAL_PROMOTION promotes without SQL.  It needs only a struct work. */

/*
 * TASK_GO_BACK restores the previous configuration; see
 * postgres_fall_back_conf().
 */
struct go_back_work {
	struct work work;
	char config_file[CONF_PATH_MAX + 64];
	/* Result of the task. */
	bool needs_restart; /* false if a reload was enough */
};

/* TASK_MAKE_VERIFIER computes a SCRAM verifier and wipes the password. */
struct verifier_work {
	struct work work;
	char password[WORK_PASSWORD_MAX];
	uint64_t password_mark;
	/* Result of the task. */
	/* sets the replication role's password */
	char sql[PROBE_SQL_ROLE_MAX];
};

/*
 * TASK_FIND_STRAY looks for a PostgreSQL without a guard, and TASK_KILL_STRAY
 * kills the process that was found.
 */
struct stray_work {
	struct work work;
	bool is_restart; /* It has begun on the files that the agent left. */
	/* Results of TASK_FIND_STRAY. */
	/* The task sets only at_work and the members after it. */
	struct stray_facts facts;
	/* the postmaster, or else the oldest process */
	struct procfs_entry process;
};

/* TASK_ADD_CHECKSUMS gives the files of the stopped server data checksums. */
struct checksum_work {
	struct work work;
	struct checksum_progress *progress;
};

/* ---- quick checks that world->perform runs in the main loop ---- */

struct work_look {
	struct task task;
	struct postgres *pg;
	const struct conf *conf;
};

/*
 * TASK_LOCATE finds PostgreSQL's files again and updates *pg.  It needs only a
 * struct work_look.
 */

/* TASK_READ_MARKERS reads the marker files of lib/marker.h. */
struct markers_look {
	struct work_look look;
	/* Results of the task. */
	bool clone, rewind, adopt;
	bool clone_half;	     /* the clone is incomplete */
	uint32_t cloned;	     /* incarnation of the completed clone */
	uint32_t restored;	     /* timeline of the last restored copy */
	struct file_verdict started; /* the doubt of the server's last start */
};

/*
 * TASK_READ_GATE reads the two markers of the restart gate.  It fails if either
 * cannot be checked.
 */
struct gate_look {
	struct work_look look;
	/* Results of the task, which are set even if it fails. */
	bool closed; /* also true if the marker is unreadable */
	bool portless;
};

/*
 * TASK_READ_PASSWORD reads the replication password.  TASK_READ_CLONE_ARGS
 * reads the arguments of the job that cloned this node.
 */
struct text_look {
	struct work_look look;
	char *text; /* receives the result */
	size_t size;
};

/*
 * Tasks that inspect the postmaster through /proc or signal it.  Each has a
 * corresponding function in postgres.h.
 */
struct postmaster_look {
	struct work_look look;
	pid_t pid;
	/*
	 * TASK_RELOAD needs only pid.  TASK_END_RECEIVERS returns this count.
	 */
	int receivers; /* walreceivers found, or -1 if unknown */
	/* Arguments and result of TASK_IS_UNSETTLED. */
	bool restoring_counts, replaying_counts;
	bool unsettled;
	/* Argument and result of TASK_HAS_ACTED. */
	monotime_t since;
	bool acted;
	/* TASK_FIND_COMMANDS tells which processes wait for a shell command. */
	bool startup_waits, archiver_waits;
	int readers; /* how many TASK_END_READERS has terminated */
	/* Argument and result of TASK_READ_REPLAYED. */
	uint64_t segment_bytes;
	lsn_t replayed;
};

#endif
