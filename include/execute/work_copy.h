/*
 * work_copy.h - the tasks and the children that fill or mend a data directory:
 * clone, adoption, rewind.
 */
#ifndef FAILOVERD_WORK_COPY_H
#define FAILOVERD_WORK_COPY_H

#include "execute/backup.h"
#include "execute/work_start.h"
#include "postgres/child.h"
#include "postgres/postgres_unarchived.h"
#include "takeover/former_slots.h"

/* TASK_PREPARE_CLONE: makes room, and writes the marker. */
struct clone_work {
	struct work work;
	uint64_t system_identifier;
	unsigned major;			/* of the cluster */
	char password[WORK_PASSWORD_MAX];
	char copy_program[CONF_PATH_MAX];
	bool send_all;			/* nothing that is here is to be used */
	/* a member's own copy */
	bool again;
	bool whole;			/* the marker is of one that has ended */
	bool aside;			/* the old data need not stay in place */
	struct unarchived_keep keep;
	/* a job's */
	uint32_t job_id;
	bool replace;			/* old data may be set aside */
	char args[JOB_ARGS_MAX + 1];
	/* found */
	char suffix[64];		/* of what was set aside and comes back */
	bool delta;			/* much of it may be here already ... */
	char like[CONF_PATH_MAX];	/* ... or there; the data directory
					 * itself: the copy goes into a stage */
};

/* TASK_FINISH_COPY: of a clone or a rewind; the rewind's marker goes. */
struct finish_work {
	struct work work;
	struct files files;
	struct conf conf;		/* to find the host's files again */
	uint64_t system_identifier;
	bool cloned;			/* the clone's marker is to say so */
};

/* TASK_ADOPT */
struct adopt_work {
	struct work work;
	struct files files;
	struct state state;
};

/* TASK_END_CLONE, TASK_END_ADOPTION: the marker goes. */
struct end_work {
	struct work work;
	struct former_servers servers;	/* of an adoption */
	bool keep;			/* else all is as it was before */
	unsigned major;			/* of the cluster */
};

/* TASK_PREPARE_REWIND: keeps the WAL, and writes the marker. */
struct rewind_work {
	struct work work;
	uint32_t source_id;
	char host[ADDRESS_MAX_LEN + 1], port[16];
	uint32_t timeline;		/* that the source is to be on */
	char password[WORK_PASSWORD_MAX];
	char restore_command[SETTING_LINE_MAX + 1];
	bool again;			/* this WAL has been kept before */
	struct postgres_divergence divergence;
	struct unarchived_keep keep;
	/* found; with any of these nothing was marked */
	bool unasked;			/* the source did not answer */
	bool early;			/* its pg_control is not there yet */
	char foreign[CONF_PATH_MAX];	/* a directory that no rewind passes */
};

/* TASK_PLACE_STAGE: puts in place what was fetched whole, or forgets it. */
struct stage_work {
	struct work work;
	const bool *stop;		/* the loop sets it to break that off */
	/* found */
	bool whole;
	bool changed;			/* it was not, and data were written */
};

/* TASK_TAKE_RESTORED: that copy takes the place of the data directory. */
struct restored_work {
	struct work work;
	struct restore restore;
};

/* ---- children ---- */

enum spawn_kind {
	SPAWN_BASEBACKUP,
	SPAWN_DELTA,		/* failover-copy: only what differs */
	SPAWN_BACKUP,		/* clone_command */
	SPAWN_VERIFY,
	SPAWN_REWIND,
	SPAWN_PUSH		/* archive_command, for an overdue file */
};

/* All that it points to is needed only while it is being started. */
struct spawn {
	enum spawn_kind kind;
	const struct postgres *pg;
	const char *copy_program;
	uint32_t source_id;
	const struct postgres_copy *copy;	/* names host and port */
	bool staged;			/* into a stage, see stage.h */
	const char *like;		/* delta: see postgres_delta_child() */
	bool every_byte;		/* verify */
	bool restores;			/* rewind: WAL from the archive */
	const char *command;		/* backup, push */
	const struct backup_order *order;
	const char *archive_program;	/* push */
	const char *wal_name;
	bool wal_is_aside;
	uint32_t timeout_ms;		/* 0 = none */
	child_line_fn *line;
	child_done_fn *done;
	void *arg;
};

/* On a real host; as child_start(). */
struct child *work_spawn(uv_loop_t *loop, const struct spawn *spawn,
	    char *errmsg);

#endif
