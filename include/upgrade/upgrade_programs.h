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
 * Finds a version's programs.  It tries the recorded directory, then the node's
 * own bin_dir with the other version number, and then the directories of
 * packages.  [worker]
 */
bool upgrade_find_programs(const struct postgres *pg, unsigned major,
    char bin_dir[CONF_PATH_MAX]);

#endif
