/*
 * postgres_access.h - reads the user's pg_hba.conf and pg_ident.conf with all
 * referenced files expanded.
 *
 * Both files may take lines and names from other files.  An error in such a
 * file, or a missing one, prevents PostgreSQL from starting, so the last valid
 * rules are saved as a single self-contained text.
 */
#ifndef FAILOVERD_POSTGRES_ACCESS_H
#define FAILOVERD_POSTGRES_ACCESS_H

#include <stdint.h>

#include "postgres/postgres.h"

/*
 * Reads a file and expands its include directives (PostgreSQL 16 and later) and
 * @file references.  A reference that cannot be read is left in place for
 * PostgreSQL to report.  Comments record which file the following lines come
 * from.  Returns the same codes as file_load().  [worker]
 */
int postgres_access_read(const char *path, unsigned major, char **text,
    char *errmsg);

/*
 * Like postgres_access_read(), but expands raw as if it were the content of
 * path.  Text that is already expanded comes out unchanged.  Returns NULL if
 * memory runs out.  [worker]
 */
char *postgres_access_text(const char *path, unsigned major, const char *raw);

/*
 * Returns true if raw, as the file at path, refers to a file that cannot be
 * read, even if only by include_if_exists.  [worker]
 */
bool postgres_access_lacks_file(const char *path, unsigned major,
    const char *raw);

/*
 * Calls found for each readable file that the file at path refers to, directly
 * or indirectly.  text is NULL for the directory of an include_dir.  [worker]
 */
typedef void postgres_access_fn(void *arg, const char *path, const char *text);
void postgres_access_each_file(const char *path, unsigned major,
    postgres_access_fn *found, void *arg);

/*
 * Returns true if somebody has edited the pg_hba.conf or pg_ident.conf that
 * failoverd writes.  The next write of that file saves the edit.  [worker]
 */
bool postgres_access_is_edited(const struct postgres *pg, bool ident);
/*
 * Returns true, once, if a write has undone such an edit.  The copy then has the
 * file's name with the ending ".edited".  [worker]
 */
bool postgres_access_take_edit(const struct postgres *pg, bool ident);

/*
 * This comment is written wherever the lines start to come from another file.
 */
#define ACCESS_FROM "# From line %u of \"%s\":\n"

#endif
