/*
 * engine.h - pgBackRest, on one repository.  Nothing else knows its options or
 * what it prints.
 */
#ifndef FAILOVER_BACKUP_ENGINE_H
#define FAILOVER_BACKUP_ENGINE_H

#include "backup_run.h"
#include "core/repository.h"

#define ENGINE		"pgbackrest"
#define VERSION_SIZE	32

struct engine {
	struct run *run;
	struct repository_spec spec;
	struct place place;
	const json_t *given;		/* in the order */
	char config[PATH_SIZE];		/* "--config=FILE" */
};

/* Of the order's repositories. */
int	engine_open(struct run *run, size_t number, struct engine *engine);
/* The same again, after spec.stanza was changed. */
int	engine_configure(struct engine *engine);

/* "2.45", of this host. */
int	engine_version(struct run *run, char version[VERSION_SIZE]);
/* NULL if that will do for that PostgreSQL; else the first that does. */
const char *engine_needed(const char *version, unsigned major);
/* Contacts neither the repository nor PostgreSQL.  -1 with errmsg and hint. */
int	option_check(struct engine *engine);

/* What `info` says of the stanza, or without one of all: an array. */
json_t	*engine_info(struct engine *engine);
/* The names below a directory of the stanza's archive, one a line. */
char	*engine_list(struct engine *engine, const char *directory);
char	*engine_read(struct engine *engine, const char *directory,
	    const char *name);
/* The files of a backup that have corrupt pages: an array of paths. */
json_t	*engine_corrupt_files(struct engine *engine, const char *label);

int	engine_create(struct engine *engine);
int	engine_push(struct engine *engine, const char *path);
/* 1: the archive does not have it. */
int	engine_get(struct engine *engine, const char *name, const char *path);
/* The same as a restore_command; an error is no end of the WAL. */
int	engine_restore_command(struct engine *engine, const char *data_dir,
	    char *command, size_t size);

struct engine_backup {
	bool full, delta;
	/* as verb_facts() has them; standby NULL = the primary is copied */
	const json_t *primary, *standby;
};
/* Changes the time zone of this process.  Lets no backup expire. */
int	engine_backup(struct engine *engine, const struct engine_backup *how);
/* Deletes the backups and the WAL that the retention does not keep. */
int	engine_expire(struct engine *engine);
/*
 * If tablespaces is NULL, each tablespace goes to its former path.  Returns 1,
 * with errmsg, if a file of the backup is missing or damaged in the repository.
 */
int	engine_restore(struct engine *engine, const char *label,
	    const char *data_dir, const char *tablespaces);

#endif
