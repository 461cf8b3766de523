/*
 * bootstrap_backup.h - the data directory of a new cluster, out of a backup.
 */
#ifndef FAILOVERD_BOOTSTRAP_BACKUP_H
#define FAILOVERD_BOOTSTRAP_BACKUP_H

#include <jansson.h>

#include "core/settings.h"
#include "lib/conf.h"
#include "postgres/postgres.h"

/* How far it is recovered: "end" of the archive, "immediate" (the end of the
 * backup), else a time as PostgreSQL reads it. */
#define RECOVER_MAX	63
/* -1 with errmsg: it can be none of these. */
int	found_backup_check(const char *until, const struct settings *settings,
	    char *errmsg);

/*
 * Has clone_command fill the empty directory, recovers it on a new timeline
 * and shuts it down; *pg is located again.  What is there after a failure is
 * the caller's to remove.  notes is as in postgres_isolate.h.  [worker]
 */
int	found_backup(struct postgres *pg, const struct conf *conf,
	    const struct settings *settings, const char *until, json_t *notes,
	    char *errmsg);

#endif
