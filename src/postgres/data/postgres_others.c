/*
 * postgres_others.c - what lies in a data directory and is not PostgreSQL's.
 *
 * Removes nothing but an empty lost+found.  Must never look into what belongs
 * to others.
 */
#include "postgres/postgres_others.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/log.h"

#define LOST_FOUND	"lost+found"

/* As root alone may read it, and nothing is in it: rmdir() takes no other. */
static void
tidy_one(const char *directory)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st;

	if (postgres_path(path, directory, LOST_FOUND, errmsg) != 0 ||
	    lstat(path, &st) != 0 || !S_ISDIR(st.st_mode) ||
	    access(path, R_OK | X_OK) == 0)
		return;
	if (rmdir(path) == 0)
		log_info("act", "\"%s\" was empty and is removed: no copy of "
		    "these data passes it, and fsck makes another", path);
	else
		log_warning("act", "\"%s\" keeps every copy of these data "
		    "from being made: %s; move it away as root", path,
		    strerror(errno));
}

static void
tidy_below(const char *directory)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct dirent *entry;
	DIR *dir = opendir(directory);

	while (dir != NULL && (entry = readdir(dir)) != NULL)
		if (entry->d_name[0] != '.' && postgres_path(path, directory,
		    entry->d_name, errmsg) == 0)
			tidy_one(path);
	if (dir != NULL)
		closedir(dir);
}

void
postgres_tidy(const struct postgres *pg)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	tidy_one(pg->data_dir);
	/* pg_wal and others may be file systems of their own. */
	tidy_below(pg->data_dir);
	if (postgres_path(path, pg->data_dir, "pg_tblspc", errmsg) == 0)
		tidy_below(path);
}

/* Every server has them, so that a rewind does not take them away. */
static bool
is_known(const char *name)
{
	return strncmp(name, "pg_", 3) == 0 || strncmp(name, "PG_", 3) == 0 ||
	    strcmp(name, "base") == 0 || strcmp(name, "global") == 0;
}

bool
postgres_is_others(const char *name, const struct stat *st, dev_t device)
{
	return S_ISDIR(st->st_mode) && !is_known(name) &&
	    (st->st_uid != geteuid() || st->st_dev != device);
}
