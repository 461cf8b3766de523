/*
 * pgbackrest.h - runs pgBackRest on one repository.  Knowledge of pgBackRest's
 * options and output belongs in this module.
 */
#ifndef FAILOVER_BACKUP_ENGINE_H
#define FAILOVER_BACKUP_ENGINE_H

#include "backup_run.h"
#include "core/repository.h"

#define PGBACKREST   "pgbackrest"
#define VERSION_SIZE 32
/* A directory of segments has this much of their names. */
#define DIRECTORY_NAME_LEN 16

struct pgbackrest {
	struct backup_run *run;
	struct repository_spec spec;
	struct repository_location place;
	/* the repository's entry in the request */
	const json_t *given;
	char config[PATH_BUFFER_SIZE]; /* "--config=FILE" */
	/*
	 * The ID of the stanza's database that is read; 0 = the newest.  Each
	 * change of the major version adds a database.
	 */
	json_int_t database;
	/* WAL is fetched for this data directory; NULL = the node's own. */
	const char *data_dir;
};

/* Opens the request's repository with the given index. */
int pgbackrest_open(struct backup_run *run, size_t number,
    struct pgbackrest *repo);
/* Opens the first repository without a request, by the agent's file for it. */
int pgbackrest_open_first(struct backup_run *run, struct pgbackrest *repo);
/* Writes the configuration file again, after spec.stanza has changed. */
int pgbackrest_configure(struct pgbackrest *repo);

/* Gets the version of pgBackRest on this host, such as "2.45". */
int pgbackrest_version(struct backup_run *run, char version[VERSION_SIZE]);
/*
 * Checks that the installed pgBackRest accepts the repository's options,
 * without contacting the repository or PostgreSQL.  Returns -1 and sets errmsg
 * and hint if it does not.
 */
int pgbackrest_check_options(struct pgbackrest *repo);

/*
 * Returns the array that `info` prints for the stanza, or for all stanzas if
 * none is set.
 */
json_t *pgbackrest_info(struct pgbackrest *repo);
/* Returns the names in a directory of the archive, one per line. */
char *pgbackrest_list(struct pgbackrest *repo, const char *directory,
    bool recurse);
/* Returns when a WAL or history file was archived, 0 if it is missing, or -1. */
int64_t pgbackrest_written_us(struct pgbackrest *repo, const char *directory,
    const char *name);
char *pgbackrest_read(struct pgbackrest *repo, const char *directory,
    const char *name);
/* Reads a file below the directory of the stanza's backups. */
char *pgbackrest_read_backup(struct pgbackrest *repo, const char *path);
/* Returns the stored files of a backup as {path: {"size", "time"}}. */
json_t *pgbackrest_list_backup(struct pgbackrest *repo, const char *label);
/* Returns an array of the paths in a backup that have corrupt pages. */
json_t *pgbackrest_corrupt_files(struct pgbackrest *repo, const char *label);

int pgbackrest_create(struct pgbackrest *repo);
/* Adds the node's database to the stanza, after a change of the major version. */
int pgbackrest_upgrade(struct pgbackrest *repo);
int pgbackrest_push(struct pgbackrest *repo, const char *path);
/*
 * Returns true if the archive's copy of a segment is known to have other contents.
 * The archive must have that segment.
 */
bool pgbackrest_differs(struct pgbackrest *repo, const char *path);
/* Fetches a WAL file.  Returns 1 if the archive does not have the file. */
int pgbackrest_get(struct pgbackrest *repo, const char *name, const char *path);
/*
 * Builds a restore_command with which PostgreSQL does not mistake an error for
 * the end of the WAL.
 */
int pgbackrest_restore_command(struct pgbackrest *repo, const char *data_dir,
    char *command, size_t size);

struct pgbackrest_backup_options {
	bool full, delta;
	/*
	 * The backup_facts of the two nodes.  If standby is NULL, the backup is
	 * taken from the primary.
	 */
	const json_t *primary, *standby;
};
/*
 * Takes a backup without expiring old ones.  Changes this process's time zone.
 */
int pgbackrest_backup(struct pgbackrest *repo,
    const struct pgbackrest_backup_options *how);
/* Deletes the backups and the WAL that the retention policy does not keep. */
int pgbackrest_expire(struct pgbackrest *repo);
/*
 * Restores a backup.  If tablespaces is NULL, each tablespace goes to its
 * original path.  Returns 1 and sets errmsg if a file of the backup is missing
 * or damaged in the repository.
 */
int pgbackrest_restore(struct pgbackrest *repo, const char *label,
    const char *data_dir, const char *tablespaces);

#endif
