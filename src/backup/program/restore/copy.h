/*
 * copy.h - a backup is restored into a directory, and recovered by a server of its
 * own that nobody but this user can reach.
 */
#ifndef FAILOVER_BACKUP_COPY_H
#define FAILOVER_BACKUP_COPY_H

#include "../pgbackrest.h"
#include "postgres/postgres_restored.h"

#define COPY_AUTO_CONF	"postgresql.auto.conf"
#define COPY_LOG	"postgresql.log"

struct replay_progress {
	lsn_t from, to;		/* 0 = not known */
	uint64_t segment_bytes;
	monotime_t reported_at;
	int64_t pause_ms;
};

struct restored_copy {
	struct backup_run *run;
	struct restored place;	/* timeline 0: whichever PostgreSQL takes */
	const char *port;
	bool beside;		/* the node has a database of its own */
	bool is_test;		/* only the planned backup may be used */
	bool keeps_wal;		/* for the archive, should it be accepted */
	bool blocked;		/* recovery has come to a new tablespace */
	json_t *covered;	/* the locations of all those, or NULL */
	json_t *settings;	/* from the backup; only during copy_recover() */
	struct replay_progress replay;
	int64_t reached_us;	/* the last replayed commit; 0 = there was none */
	char notes[ERRMSG_MAX];	/* for the user; each begins with "; " */
};

/* ---- copy_directory.c ---- */
/* The one that is given; else beside the data directory, or in state_dir. */
int	copy_choose_directory(struct backup_run *run, const char *given,
	    const char *suffix, char dir[CONF_PATH_MAX]);
/* Is it empty, of no other use, and has room for a database of that size? */
int	copy_check_directory(struct backup_run *run, const char *dir, int64_t bytes);
int	copy_check_space(struct backup_run *run, const char *dir, int64_t bytes);

/* ---- copy.c ---- */
/* Returns path.  copy_choose_directory() ensures that it is long enough. */
const char *copy_path(char path[PATH_SIZE], const char *directory,
	    const char *name);
/* Adds to copy->notes. */
void	copy_note(struct restored_copy *copy, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* Both steps of a plan; the server is left running. */
int	copy_restore(struct restored_copy *copy, struct pgbackrest *repo, json_t *plan);
/* In dir, under that marker, in the place of what that names now. */
int	copy_create(struct restored_copy *copy, const char *marker, const char *dir,
	    int64_t bytes);

/* ---- copy_fetch.c ---- */
/*
 * Restores the files of the plan's backup.  If another backup has to be used,
 * changes the plan, and *engine too if that backup is in the second repository.
 */
int	copy_fetch(struct restored_copy *copy, struct pgbackrest *repo, json_t *plan);

/* ---- copy_tablespaces.c ---- */
/* Sets copy->covered. */
int	copy_find_tablespaces(struct restored_copy *copy, struct pgbackrest *repo,
	    const json_t *plan);
/* Clears it, and removes the empty directories that were made for it. */
void	copy_forget_tablespaces(struct restored_copy *copy);
/* In the process that is to be its server; -1 with errno. */
int	copy_cover_tablespaces(const void *arg);
/* When that server has stopped. */
int	copy_redirect_links(struct restored_copy *copy);

/* ---- copy_server.c ---- */
/* Returns when it has been promoted. */
int	copy_recover(struct restored_copy *copy, struct pgbackrest *repo, const json_t *plan);
int	copy_start(struct restored_copy *copy);
bool	copy_server_is_ready(const struct postgres *pg, pid_t pid);
int	copy_stop(struct restored_copy *copy);

/* ---- copy_settings.c ---- */
/* Before a backup: gathers this node's settings in SAVED_DIRECTORY. */
int	copy_settings_save(struct backup_run *run);
/* Sets copy->settings from the restored files, which control describes. */
void	copy_settings_read(struct restored_copy *copy,
	    const struct postgres_control *control);
/* These three return true if recovery is worth another attempt. */
bool	copy_settings_raise(struct restored_copy *copy,
	    const struct postgres_control *control);
bool	copy_settings_allow_more_origins(struct restored_copy *copy);
bool	copy_settings_drop_library(struct restored_copy *copy, const char *library);
/* Writes postgresql.conf and pg_hba.conf beside the copy's data directory. */
int	copy_settings_write(struct restored_copy *copy, const char *restore_command,
	    const json_t *plan);

/* ---- copy_log.c ---- */
/* Where the WAL file begins that was fetched last; 0 if that is not known. */
lsn_t	copy_log_position(const struct restored_copy *copy, uint64_t segment_bytes);
int64_t	copy_log_last_commit_us(const struct restored_copy *copy);
/* Sets errmsg and copy->blocked.  Returns -1. */
int	copy_log_explain_exit(struct restored_copy *copy);
/* True if what has ended the server, a setting above all, has been put right. */
bool	copy_log_fix_cause(struct restored_copy *copy);

/* ---- copy_progress.c ---- */
/* engine_restore(), with lines of progress. */
int	copy_restore_files(struct restored_copy *copy, struct pgbackrest *repo,
	    const json_t *plan, const char *tablespaces);
/* Says how much WAL has been replayed, if such a line is due. */
void	copy_report_replay(struct restored_copy *copy);

/* ---- copy_session.c ---- */
/*
 * Connects as AGENT_ROLE, which is created if the backup is older than the
 * cluster.  database "" means any.
 */
PGconn	*copy_open_session(struct restored_copy *copy, const char *database);
/* Adds to copy->notes what would surprise a user of the copy. */
int	copy_inspect(struct restored_copy *copy);

/* ---- copy_verify.c ---- */
/* Fails if the data are damaged.  *how is the tool that has read them. */
int	copy_check_data(struct restored_copy *copy, const char **how);

#endif
