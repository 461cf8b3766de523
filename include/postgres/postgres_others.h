/*
 * postgres_others.h - handles entries in a data directory that do not belong to
 * PostgreSQL, such as lost+found, storage snapshots and files owned by root.
 */
#ifndef FAILOVERD_POSTGRES_OTHERS_H
#define FAILOVERD_POSTGRES_OTHERS_H

#include <sys/stat.h>

#include "core/limits.h"
#include "postgres/postgres.h"

/*
 * Removes every empty lost+found that only root can read from the data
 * directory, pg_wal and the tablespaces.  Such a directory makes pg_basebackup,
 * pg_rewind and initdb fail, here and on every node that copies from here.
 * fsck recreates it when needed.  A directory that cannot be removed is left
 * alone.  [worker]
 */
void postgres_remove_lost_found(const struct postgres *pg);

/*
 * Returns true for a directory that would make a rewind fail, or whose contents
 * a rewind would destroy; a rewind removes whatever its source does not have.
 * device is the device of the parent directory.
 */
bool postgres_is_foreign_dir(const char *name, const struct stat *st,
    dev_t device);

/*
 * Runs the safety checks of postgres_remove_data().  Returns 0, or -1 with
 * errmsg.
 */
int postgres_check_removable(const struct postgres *pg, char *errmsg);
/* Computes the path to which postgres_set_aside() moves the data directory. */
int postgres_aside_path(const struct postgres *pg, const char *suffix,
    char aside[CONF_PATH_MAX], char *errmsg);

#endif
