/*
 * upgrade_programs.h - finds the programs of a version other than the node's.
 */
#ifndef FAILOVERD_UPGRADE_PROGRAMS_H
#define FAILOVERD_UPGRADE_PROGRAMS_H

#include "postgres/postgres.h"

/*
 * Stores path with another version number in those components that name a
 * PostgreSQL version.  Returns false if there is no such component.
 */
bool upgrade_renumber_path(const char *path, unsigned from, unsigned to,
    char result[CONF_PATH_MAX]);

/* Records where a version's programs are, for a rollback or an old backup. */
int upgrade_remember_programs(const struct postgres *pg, unsigned major,
    const char *bin_dir, char *errmsg);

/*
 * Looks where they were recorded, then where the node's own are but for the
 * version number, and then where packages install them.  [worker]
 */
bool upgrade_find_programs(const struct postgres *pg, unsigned major,
    char bin_dir[CONF_PATH_MAX]);

#endif
