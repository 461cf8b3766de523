/*
 * copy.h - restores a backup into a directory, and recovers it with a separate
 * server that only this operating system user can reach.
 */
#ifndef FAILOVER_BACKUP_COPY_H
#define FAILOVER_BACKUP_COPY_H

#include "pgbackrest.h"
#include "postgres/postgres_restored.h"

#define COPY_AUTO_CONF "postgresql.auto.conf"
#define COPY_LOG       "postgresql.log"

struct replay_progress {
	lsn_t from, to; /* range of WAL to replay; 0 = unknown */
	uint64_t segment_bytes;
	monotime_t reported_at;
	int64_t pause_ms;
};

struct restored_copy {
	struct backup_run *run;
	/* A timeline of 0 lets PostgreSQL choose the new timeline. */
	struct restored place;
	const char *port;
	bool beside;	 /* the node also has its own database */
	bool is_test;	 /* only the planned backup may be used */
	bool keeps_wal;	 /* keep WAL for archiving after --accept */
	bool blocked;	 /* recovery stopped at CREATE TABLESPACE */
	json_t *covered; /* locations of new tablespaces, or NULL */
	/* The backup's settings; set only during copy_recover(). */
	json_t *settings;
	struct replay_progress replay;
	int64_t reached_us; /* time of the last replayed commit, or 0 */
	/* Remarks for the user, with "; " between them. */
	char notes[ERRMSG_MAX];
};

/* ---- copy_directory.c ---- */
/*
 * Chooses the directory of a copy: the given one, or else one next to the data
 * directory, or in state_dir if that is not writable.
 */
int copy_choose_directory(struct backup_run *run, const char *given,
    const char *suffix, char dir[CONF_PATH_MAX]);
/*
 * Checks that the directory is empty, is not used by the node's database, and
 * has enough free space for a database of the given size.
 */
int copy_check_directory(struct backup_run *run, const char *dir,
    int64_t bytes);
int copy_check_space(struct backup_run *run, const char *dir, int64_t bytes);

/* ---- copy.c ---- */
/* Adds a remark to copy->notes, and sends it as a line of progress. */
void copy_note(struct restored_copy *copy, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/*
 * Restores the plan's backup and replays WAL up to its target.  The server is
 * left running.
 */
int copy_restore(struct restored_copy *copy, struct pgbackrest *repo,
    json_t *plan);
/*
 * Creates the directory of a copy and records it under the given marker.  Any
 * copy that the marker already names is removed first.
 */
int copy_create(struct restored_copy *copy, const char *marker, const char *dir,
    int64_t bytes);

/* ---- copy_fetch.c ---- */
/*
 * Restores the files of the plan's backup.  If another backup has to be used,
 * changes the plan, and *repo too if that backup is in the second repository.
 */
int copy_fetch(struct restored_copy *copy, struct pgbackrest *repo,
    json_t *plan);

/* ---- copy_tablespaces.c ---- */
/*
 * Finds the tablespaces that the WAL creates, and stores them in copy->covered.
 */
int copy_find_tablespaces(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan);
/*
 * Fails if another database has its directory in a tablespace location that a new
 * cluster needs.  An empty one that was made since since_us is the restore's own.
 */
int copy_check_location(struct backup_run *run, unsigned major,
    const char *location, int64_t since_us);
/*
 * Clears copy->covered, and removes the mount points that were created for it.
 */
void copy_forget_tablespaces(struct restored_copy *copy);
/*
 * Mounts a directory of the copy over each new tablespace location.  Runs in
 * the child process before it executes postgres.  Returns -1 and sets errno on
 * failure.
 */
int copy_cover_tablespaces(const void *arg);
/*
 * Points the links in pg_tblspc to the copy's own directories.  The copy's
 * server must be stopped.
 */
int copy_redirect_links(struct restored_copy *copy);
/*
 * Removes the links that recovery had to leave while pg_tblspc was read-only.  The
 * copy's server must be running.
 */
void copy_unlink_dropped(struct restored_copy *copy);

/* ---- copy_server.c ---- */
/* Starts recovery, and returns when the server has been promoted. */
int copy_recover(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan);
int copy_start(struct restored_copy *copy);
int copy_stop(struct restored_copy *copy);

/* ---- copy_settings.c ---- */
/* Saves this node's settings in SAVED_DIRECTORY before a backup. */
int copy_settings_save(struct backup_run *run);
/* Sets copy->settings from the restored files; control is their pg_control. */
void copy_settings_read(struct restored_copy *copy,
    const struct postgres_control *control);
/*
 * These three functions adjust the settings, and return true if recovery should
 * be tried again.
 */
bool copy_settings_raise(struct restored_copy *copy,
    const struct postgres_control *control);
bool copy_settings_allow_more_origins(struct restored_copy *copy);
bool copy_settings_drop_library(struct restored_copy *copy,
    const char *library);
/* Writes postgresql.conf and pg_hba.conf beside the copy's data directory. */
int copy_settings_write(struct restored_copy *copy, const char *restore_command,
    const json_t *plan);

/* ---- copy_log.c ---- */
/*
 * Returns the start LSN of the last WAL file that recovery fetched, or 0 if
 * unknown.
 */
lsn_t copy_log_position(const struct restored_copy *copy,
    uint64_t segment_bytes);
int64_t copy_log_last_commit_us(const struct restored_copy *copy);
/*
 * Completes errmsg and sets copy->blocked after the server has exited.
 * Returns -1.
 */
int copy_log_explain_exit(struct restored_copy *copy);
/*
 * Tries to fix the cause of the server's exit, usually a setting.  Returns true
 * if it did.
 */
bool copy_log_fix_cause(struct restored_copy *copy);

/* ---- copy_progress.c ---- */
/* Runs pgbackrest_restore() and reports its progress. */
int copy_restore_files(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan, const char *tablespaces);
/* Prints progress as pg_basebackup does, which is what the agent reads. */
void copy_report_to_clone(struct backup_run *run, int64_t bytes,
    int64_t total_bytes);
/* Reports how much WAL a copy has replayed, if a progress line is due. */
void copy_report_replay(void *arg);

/* ---- copy_session.c ---- */
/*
 * Connects to the copy as AGENT_ROLE, creating the role if the backup is older
 * than the cluster.  If database is "", any database will do.
 */
PGconn *copy_open_session(struct restored_copy *copy, const char *database,
    enum postgres_session kind);
/*
 * Disables the copy's subscriptions, and adds remarks to copy->notes about that
 * and anything else that could surprise the user.
 */
int copy_inspect(struct restored_copy *copy);

/* ---- copy_verify.c ---- */
/*
 * Reads all data and fails if any are damaged.  Sets *how to the name of the
 * tool used.
 */
int copy_check_data(struct restored_copy *copy, const char **how);
/*
 * Logs in as a new role that can only read that database's tables.  SET ROLE would
 * not do, because any function can undo it.  Call copy_check_data() first.
 */
PGconn *copy_open_reader(struct restored_copy *copy, const char *database);

#endif
