/*
 * postgres_access.h - who the user lets in, in one piece.
 *
 * pg_hba.conf and pg_ident.conf may take lines and names from other files.  A
 * slip in one of these, or one that is gone, keeps PostgreSQL from starting,
 * so what was found to be right is kept with all that belongs to it.
 */
#ifndef FAILOVERD_POSTGRES_ACCESS_H
#define FAILOVERD_POSTGRES_ACCESS_H

#include <stdint.h>

#include "postgres/postgres.h"

/*
 * The file with the content of what it includes (16 and later) and of its
 * @files in their places; what cannot be read stays as it is, for PostgreSQL
 * to name.  Comments say where the lines that follow come from.  Returns as
 * postgres_file_read().  [worker]
 */
int	postgres_access_read(const char *path, unsigned major, char **text,
	    char *errmsg);

/* The same of text that stood in the file at path; what was made by this comes
 * out as it is.  NULL: out of memory.  [worker] */
char	*postgres_access_text(const char *path, unsigned major,
	    const char *raw);

/*
 * Returns true if raw, as the file at path, refers to a file that cannot be
 * read, even if only by include_if_exists.  [worker]
 */
bool	postgres_access_lacks_file(const char *path, unsigned major,
	    const char *raw);

/*
 * Calls found for each file that can be read and that the file at path refers
 * to, directly or not.  text is NULL for the directory of an include_dir.
 * [worker]
 */
typedef void postgres_access_fn(void *arg, const char *path, const char *text);
void	postgres_access_each_file(const char *path, unsigned major,
	    postgres_access_fn *found, void *arg);

/* Another number whenever the user has changed anything of it; 0 = there is
 * nothing.  [worker] */
uint64_t postgres_access_stamp(const struct postgres *pg);

/* Before lines of another file than those above it. */
#define ACCESS_FROM	"# From line %u of \"%s\":\n"

#endif
