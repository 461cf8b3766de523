/*
 * pgbackrest.h - pgBackRest, on one repository.  Nothing else knows its options or
 * what it prints.
 */
#ifndef FAILOVER_BACKUP_ENGINE_H
#define FAILOVER_BACKUP_ENGINE_H

#include "backup_run.h"
#include "core/repository.h"

#define PGBACKREST		"pgbackrest"
#define VERSION_SIZE	32

struct pgbackrest {
	struct backup_run *run;
	struct repository_spec spec;
	struct place place;
	const json_t *given;		/* in the order */
	char config[PATH_SIZE];		/* "--config=FILE" */
};

/* Of the order's repositories. */
int	pgbackrest_open(struct backup_run *run, size_t number, struct pgbackrest *repo);
/* The same again, after spec.stanza was changed. */
int	pgbackrest_configure(struct pgbackrest *repo);

/* "2.45", of this host. */
int	pgbackrest_version(struct backup_run *run, char version[VERSION_SIZE]);
/* NULL if that will do for that PostgreSQL; else the first that does. */
const char *pgbackrest_required_version(const char *version, unsigned major);
/* Contacts neither the repository nor PostgreSQL.  -1 with errmsg and hint. */
int	pgbackrest_check_options(struct pgbackrest *repo);

/* What `info` says of the stanza, or without one of all: an array. */
json_t	*pgbackrest_info(struct pgbackrest *repo);
/* The names below a directory of the stanza's archive, one a line. */
char	*pgbackrest_list(struct pgbackrest *repo, const char *directory);
char	*pgbackrest_read(struct pgbackrest *repo, const char *directory,
	    const char *name);
/* The files of a backup that have corrupt pages: an array of paths. */
json_t	*pgbackrest_corrupt_files(struct pgbackrest *repo, const char *label);

int	pgbackrest_create(struct pgbackrest *repo);
int	pgbackrest_push(struct pgbackrest *repo, const char *path);
/* 1: the archive does not have it. */
int	pgbackrest_get(struct pgbackrest *repo, const char *name, const char *path);
/* The same as a restore_command; an error is no end of the WAL. */
int	pgbackrest_restore_command(struct pgbackrest *repo, const char *data_dir,
	    char *command, size_t size);

struct pgbackrest_backup_options {
	bool full, delta;
	/* as verb_facts() has them; standby NULL = the primary is copied */
	const json_t *primary, *standby;
};
/* Changes the time zone of this process.  Lets no backup expire. */
int	pgbackrest_backup(struct pgbackrest *repo, const struct pgbackrest_backup_options *how);
/* Deletes the backups and the WAL that the retention does not keep. */
int	pgbackrest_expire(struct pgbackrest *repo);
/*
 * If tablespaces is NULL, each tablespace goes to its former path.  Returns 1,
 * with errmsg, if a file of the backup is missing or damaged in the repository.
 */
int	pgbackrest_restore(struct pgbackrest *repo, const char *label,
	    const char *data_dir, const char *tablespaces);

#endif
