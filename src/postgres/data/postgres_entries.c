/*
 * postgres_entries.c - lists, moves and removes the entries of a directory.
 *
 * An original must never be removed before its copy is flushed to disk.
 */
#include "postgres/postgres_entries.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/child.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"

static int
is_entry(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 &&
	    strcmp(entry->d_name, "..") != 0;
}

int
entry_each(const char *directory, entry_fn *visit, void *arg, char *errmsg)
{
	struct dirent **entries = NULL;
	const int count = scandir(directory, &entries, is_entry, NULL);
	int i, result = 0;

	if (count < 0)
		return errno == ENOENT ?
		    0 :
		    fail(errmsg, "could not read \"%s\": %s", directory,
			strerror(errno));
	for (i = 0; i < count; i++) {
		if (result == 0)
			result = visit(directory, entries[i]->d_name, arg,
			    errmsg);
		free(entries[i]);
	}
	free(entries);
	return result;
}

bool
entry_exists(const char *directory, const char *name)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st;

	return postgres_path(path, directory, name, errmsg) == 0 &&
	    lstat(path, &st) == 0;
}

static int
add_bytes(const char *directory, const char *name, void *arg, char *errmsg)
{
	char path[CONF_PATH_MAX];
	uint64_t *bytes = arg;
	struct stat st;

	if (postgres_path(path, directory, name, errmsg) != 0 ||
	    lstat(path, &st) != 0)
		return 0;
	*bytes += (uint64_t)st.st_size;
	if (S_ISDIR(st.st_mode))
		(void)entry_each(path, add_bytes, bytes, errmsg);
	return 0;
}

uint64_t
entry_bytes(const char *directory, const char *name)
{
	char ignored[ERRMSG_MAX];
	uint64_t bytes = 0;

	(void)add_bytes(directory, name, &bytes, ignored);
	return bytes;
}

int
entry_remove(const char *directory, const char *name, char *errmsg)
{
	char path[CONF_PATH_MAX];

	if (postgres_path(path, directory, name, errmsg) != 0)
		return -1;
	if (unlink(path) == 0 || errno == ENOENT)
		return 0;
	if (errno == EISDIR) {
		if (file_empty_directory(path, errmsg) != 0)
			return -1;
		if (rmdir(path) == 0)
			return file_sync_directory(directory, errmsg);
	}
	return fail(errmsg, "could not remove \"%s\": %s", path,
	    strerror(errno));
}

static int
run(const char *const *argv, char *errmsg)
{
	static const char *const env[] = { "LC_ALL=C", NULL };

	return child_run(argv, env, NULL, 0, NULL, 0, errmsg) == 0 ? 0 : -1;
}

/* Renames an entry.  On failure, errno is left as rename() set it. */
static int
rename_entry(const char *from, const char *name, const char *to,
    const char *new_name, char *errmsg)
{
	char source[CONF_PATH_MAX], target[CONF_PATH_MAX];

	errno = 0;
	if (postgres_path(source, from, name, errmsg) != 0 ||
	    postgres_path(target, to, new_name, errmsg) != 0)
		return -1;
	return rename(source, target) == 0 ?
	    0 :
	    fail(errmsg, "could not move \"%s\" to \"%s\": %s", source, target,
		strerror(errno));
}

int
entry_copy(const char *from, const char *to, const char *name, char *errmsg)
{
	char source[CONF_PATH_MAX], half[CONF_PATH_MAX];
	const char *const copy[] = { "/bin/cp", "-a", "--", source, half,
		NULL };
	const char *const flush[] = { "/bin/sync", "-f", "--", to, NULL };
	struct stat st;

	if (postgres_path(source, from, name, errmsg) != 0 ||
	    postgres_path(half, to, ENTRY_MOVING, errmsg) != 0 ||
	    entry_remove(to, ENTRY_MOVING, errmsg) != 0 ||
	    run(copy, errmsg) != 0)
		return -1;
	/*
	 * PostgreSQL accepts a group-readable key only if root owns it.  The
	 * copy belongs to the PostgreSQL user, so remove the group's
	 * permissions.
	 */
	if (lstat(source, &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_uid != geteuid())
		(void)chmod(half, st.st_mode & 0700);
	if (run(flush, errmsg) != 0 ||
	    rename_entry(to, ENTRY_MOVING, to, name, errmsg) != 0)
		return -1;
	return file_sync_directory(to, errmsg);
}

/*
 * Removes an entry after renaming it, so that an interruption cannot leave a
 * partial entry under the real name.
 */
static int
discard(const char *directory, const char *name, char *errmsg)
{
	if (entry_remove(directory, ENTRY_MOVING, errmsg) != 0 ||
	    rename_entry(directory, name, directory, ENTRY_MOVING, errmsg) !=
		0 ||
	    file_sync_directory(directory, errmsg) != 0)
		return -1;
	return entry_remove(directory, ENTRY_MOVING, errmsg);
}

int
entry_move(const char *from, const char *to, const char *name, char *errmsg)
{
	if (entry_exists(to, name) && discard(to, name, errmsg) != 0)
		return -1;
	if (rename_entry(from, name, to, name, errmsg) == 0)
		return 0;
	if (errno != EXDEV || entry_copy(from, to, name, errmsg) != 0)
		return -1;
	return discard(from, name, errmsg);
}
