/*
 * postgres_file.h - the files of the local cluster, written whole or not at
 * all.
 *
 * For postgres*.c and their tests.  Everything here may block on a disk.
 */
#ifndef FAILOVERD_POSTGRES_FILE_H
#define FAILOVERD_POSTGRES_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "core/limits.h"

#define POSTGRES_FILE_MAX	(4 * 1024 * 1024)	/* one we read whole */

/* directory/name into path[CONF_PATH_MAX]; -1 with errmsg: does not fit. */
int	postgres_path(char *path, const char *directory, const char *name,
	    char *errmsg);

/*
 * The whole file as text, to be freed by the caller.  0; 1 if there is no
 * such file (text NULL, errmsg says so); -1.
 */
int	postgres_file_read(const char *path, char **text, char *errmsg);

/*
 * Writes path + ".tmp" (or, when given, temporary), fsyncs it, renames it to
 * path, fsyncs the directory.  An existing file keeps its mode and owner;
 * a new one gets mode.
 */
int	postgres_file_write(const char *path, const char *text, mode_t mode,
	    const char *temporary, char *errmsg);

/*
 * The same for whoever reads it now, and not for after a crash of the host:
 * for what is written anew before every start.  Costs no wait for the disk.
 */
int	postgres_file_show(const char *path, const char *text, mode_t mode,
	    char *errmsg);

/* The same for a file that others write as well, each by a temporary name of
 * his own. */
int	postgres_file_share(const char *path, const char *text, mode_t mode,
	    const char *temporary, char *errmsg);

/* Over whatever is at to, with mode 0600; its name is not made durable. */
int	postgres_file_copy(const char *from, const char *to, char *errmsg);

/* Unlinks path and fsyncs its directory.  No such file is success. */
int	postgres_file_remove(const char *path, char *errmsg);

/* Returns the mode that PostgreSQL gives to the files of this data directory. */
mode_t	postgres_file_mode(const char *data_dir);

#endif
