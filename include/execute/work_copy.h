/*
 * work_copy.h - the tasks and child processes that clone, adopt or rewind a
 * data directory.
 */
#ifndef FAILOVERD_WORK_COPY_H
#define FAILOVERD_WORK_COPY_H

#include "core/late_commits.h"
#include "execute/backup.h"
#include "execute/work_start.h"
#include "lib/child.h"
#include "postgres/postgres_unarchived.h"
#include "takeover/former_slots.h"

/* TASK_PREPARE_CLONE clears the data directory and writes the clone marker. */
struct clone_work {
	struct work work;
	uint64_t system_identifier;
	/* the cluster's PostgreSQL major version */
	unsigned major;
	char password[WORK_PASSWORD_MAX];
	char copy_program[CONF_PATH_MAX];
	bool send_all; /* do not reuse any local data */
	/* arguments for the reclone of an existing member */
	bool again;
	/* the marker is from a completed clone */
	bool whole;
	bool checks_programs; /* they must be of the cluster's version */
	bool aside;	      /* the old data may be moved away */
	/* This source must answer before the old data is touched; 0 = none. */
	uint32_t source_id;
	char host[ADDRESS_MAX_LEN + 1], port[16];
	struct unarchived_keep keep;
	/* Arguments for a job that clones a new node. */
	uint32_t job_id;
	bool replace; /* existing data may be set aside */
	char args[JOB_ARGS_MAX + 1];
	/* Results of the task. */
	unsigned wrong_major; /* of programs that failed the check, or 0 */
	/* suffix of old data to restore on failure */
	char suffix[64];
	/* much of the data may already be here */
	bool delta;
	/*
	 * Another directory whose data can be reused, or "".  If this is the
	 * data directory itself, the copy goes to a staging area.
	 */
	char like[CONF_PATH_MAX];
};

/*
 * TASK_FINISH_COPY configures the data directory after a clone or rewind, and
 * removes the rewind marker.
 */
struct finish_work {
	struct work work;
	struct files files;
	/* for locating the configuration files again */
	struct conf conf;
	uint64_t system_identifier;
	/* for the marker: the incarnation for which the clone was ordered */
	uint32_t incarnation;
	/* Unless this is NULL, a copy without data checksums gets them. */
	struct checksum_progress *checksums;
	bool cloned;  /* mark the clone as complete */
	bool spoiled; /* result: the copy must be made again */
};

/* TASK_ADOPT takes over an existing standby. */
struct adopt_work {
	struct work work;
	struct files files;
	struct state state;
};

/* TASK_END_CLONE and TASK_END_ADOPTION remove the clone or adoption marker. */
struct end_work {
	struct work work;
	struct former_servers servers; /* used only for an adoption */
	/* if false, the clone or adoption is undone */
	bool keep;
	/* the cluster's PostgreSQL major version */
	unsigned major;
};

/* TASK_PREPARE_REWIND saves the diverged WAL and writes the rewind marker. */
struct rewind_work {
	struct work work;
	uint32_t source_id;
	char host[ADDRESS_MAX_LEN + 1], port[16], number[ORIGIN_LEN + 1];
	/* timeline that the source must be on */
	uint32_t timeline;
	char password[WORK_PASSWORD_MAX];
	char restore_command[SETTING_LINE_MAX + 1];
	bool again; /* the diverged WAL was already saved */
	bool has_just_ended;
	struct file_verdict verdict; /* The task brings it up to date. */
	struct postgres_divergence divergence;
	struct unarchived_keep keep;
	/* Results of the task.  If any is set, no marker was written. */
	bool unasked; /* the source did not answer */
	/* the source is on another timeline */
	bool early;
};

/* TASK_FIND_LATE_COMMITS reads the WAL, and changes nothing. */
struct late_work {
	struct work work;
	struct late_search search;
	struct late_found found;
};

/*
 * TASK_PLACE_STAGE moves a complete staging area into the data directory, or
 * discards an incomplete one.
 */
struct stage_work {
	struct work work;
	/* the main loop sets *stop to interrupt */
	const bool *stop;
	bool whole; /* results of the task */
	/* an incomplete rewind has modified data */
	bool changed;
};

/* TASK_TAKE_RESTORED replaces the data directory with the restored copy. */
struct restored_work {
	struct work work;
	struct restore restore;
	bool gone; /* The copy is lost, and the old data is untouched. */
};

/* ---- child processes ---- */

struct upgrade_request;

enum spawn_kind {
	SPAWN_BASEBACKUP,
	/* failover-copy, which sends only differences. */
	SPAWN_DELTA,
	SPAWN_BACKUP,  /* clone_command */
	SPAWN_RESTORE, /* failover-backup, for a standby */
	SPAWN_VERIFY,
	SPAWN_REWIND,
	SPAWN_UPGRADE, /* failover-upgrade */
	SPAWN_PUSH     /* archive_command, for an overdue file */
};

/*
 * Describes a child process.  The pointers need to stay valid only until the
 * process has started.
 */
struct spawn {
	enum spawn_kind kind;
	const struct postgres *pg;
	/* the version whose programs make or verify a copy; 0 = those of pg */
	unsigned major;
	const char *copy_program;
	uint32_t source_id;
	/* Includes the source's host and port. */
	const struct postgres_copy *copy;
	/* write to a staging area; see stage.h */
	bool staged;
	/* for SPAWN_DELTA; see postgres_delta_child() */
	const char *like;
	bool every_byte;     /* SPAWN_VERIFY reads every byte */
	const char *command; /* for SPAWN_BACKUP and SPAWN_PUSH */
	const struct backup_order *order;
	/* SPAWN_RESTORE takes a backup that leads to this timeline. */
	const char *backup_program;
	uint32_t timeline;
	const char *archive_program; /* for SPAWN_PUSH */
	const char *wal_name;
	bool wal_is_aside;
	/* The next three are for SPAWN_UPGRADE. */
	const char *upgrade_program;
	const struct upgrade_request *upgrade;
	const struct conf *conf;
	uint32_t timeout_ms; /* 0 for no timeout */
	child_line_fn *line;
	child_done_fn *done;
	void *arg;
};

/*
 * Starts the child process on a real host.  Returns the same as child_start().
 */
struct child *work_spawn(uv_loop_t *loop, const struct spawn *spawn,
    char *errmsg);

#endif
