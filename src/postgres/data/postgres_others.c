/*
 * postgres_others.c - handles entries in a data directory that do not belong to
 * PostgreSQL.
 *
 * Nothing but an empty lost+found is removed.  The contents of other users'
 * directories must never be read.
 */
#include "postgres/postgres_others.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/log.h"
#include "postgres/tablespaces.h"

/* Removes an unreadable lost+found.  rmdir() ensures that it is empty. */
static void
tidy_one(const char *directory)
{
	const char *path = PATH_JOIN(directory, LOST_FOUND);
	struct stat st;

	if (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode) ||
	    access(path, R_OK | X_OK) == 0)
		return;
	if (rmdir(path) == 0)
		log_info("act",
		    "removed the empty directory \"%s\" to allow cloning; fsck "
		    "will recreate the directory if needed",
		    path);
	else
		log_warning("act",
		    "could not remove directory \"%s\": %s; cloning is blocked "
		    "until you move the directory elsewhere as root",
		    path, strerror(errno));
}

static void
tidy_below(const char *directory, const char *pattern)
{
	struct walk walk = directory_walk(directory, pattern, NULL);

	while (walk_next(&walk))
		tidy_one(walk.path);
}

void
postgres_remove_lost_found(const struct postgres *pg)
{
	tidy_one(pg->data_dir);
	/* pg_wal and other subdirectories may be separate file systems. */
	tidy_below(pg->data_dir, MATCH_VISIBLE);
	tidy_below(pg->data_dir, MATCH_TABLESPACES);
}

/*
 * Recognizes the directories that every server has, which a rewind never
 * removes.
 */
static bool
is_known(const char *name)
{
	return strncmp(name, "pg_", 3) == 0 || strncmp(name, "PG_", 3) == 0 ||
	    strcmp(name, "base") == 0 || strcmp(name, "global") == 0;
}

bool
postgres_is_foreign_dir(const char *name, const struct stat *st, dev_t device)
{
	return S_ISDIR(st->st_mode) && !is_known(name) &&
	    (st->st_uid != geteuid() || st->st_dev != device);
}
