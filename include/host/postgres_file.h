/*
 * postgres_file.h - the files of the local cluster, written whole or not at
 * all, and PostgreSQL's configuration syntax.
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

/* The comment that ends each include line of ours begins with this. */
#define POSTGRES_OWN_MARK	"# failoverd: "
/* Ends the line by which postgresql.conf includes an owned.conf. */
#define POSTGRES_INCLUDE_MARK	"# failoverd: keep this the last line"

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

/* text in single quotes as postgresql.conf wants it.  -1: does not fit, or
 * has a control character. */
int	postgres_quote_setting(const char *text, char *quoted, size_t size);

/*
 * One line of postgresql.conf into name and value (unquoted).  False if it
 * sets nothing (blank, comment) or cannot be understood.
 */
bool	postgres_parse_setting(const char *line, char *name, size_t name_size,
	    char *value, size_t value_size);

/*
 * What file, with everything it includes, sets name to; the last one counts,
 * as for PostgreSQL.  skip (NULL or a path) is not followed, nor are then lines
 * with the mark: a copy has that of the node it came from.  False: not set.
 */
bool	postgres_find_setting(const char *file, const char *name,
	    const char *skip, char *value, size_t size);
/* Reads the files in the same way, and calls visit for each setting in turn. */
void	postgres_each_setting(const char *file, const char *skip,
	    void (*visit)(void *arg, const char *name, const char *value),
	    void *arg);
/* Calls needed for the path in each of the user's include and include_dir lines. */
void	postgres_each_include(const char *file, const char *skip,
	    void (*needed)(void *arg, const char *path, bool is_directory),
	    void *arg);
/* Calls visit for each of the files, after those that the file includes. */
void	postgres_each_file(const char *file,
	    void (*visit)(void *arg, const char *file), void *arg);

/* Returns the mode that PostgreSQL gives to the files of this data directory. */
mode_t	postgres_file_mode(const char *data_dir);

#endif
