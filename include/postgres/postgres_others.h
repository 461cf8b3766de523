/*
 * postgres_others.h - what lies in a data directory and is not PostgreSQL's:
 * lost+found of a file system, snapshots of its storage, files of root.
 */
#ifndef FAILOVERD_POSTGRES_OTHERS_H
#define FAILOVERD_POSTGRES_OTHERS_H

#include <stdbool.h>
#include <sys/stat.h>

#include "core/limits.h"
#include "postgres/postgres.h"

/*
 * Removes every lost+found in the data directory, its WAL and its tablespaces
 * that is empty and that only root may read: pg_basebackup, pg_rewind and
 * initdb end at it, here and on every node that copies from here.  fsck makes
 * it anew when it needs one.  What cannot be removed stays.  [worker]
 */
void	postgres_tidy(const struct postgres *pg);

/*
 * Would a rewind end at that directory, or do harm to what is in it?  It takes
 * away what its source does not have.  device: of the directory it is in.
 */
bool	postgres_is_others(const char *name, const struct stat *st,
	    dev_t device);

/* Would postgres_remove_data() begin its work?  0, or -1 with errmsg. */
int	postgres_check_removable(const struct postgres *pg, char *errmsg);
/* The path that postgres_set_aside() gives the data directory. */
int	postgres_beside(const struct postgres *pg, const char *suffix,
	    char aside[CONF_PATH_MAX], char *errmsg);

#endif
