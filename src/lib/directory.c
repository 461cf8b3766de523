/*
 * directory.c - walks, measures, creates and removes directories.
 *
 * No other file opens a directory to read it, except in the guard.  A directory
 * that cannot be read to its end must never pass for an empty or a shorter one.
 */
#include "lib/directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mutant.h"

#define TREE_DEPTH_MAX 64
#define NAMES_AT_ONCE  256

/* ---- walking ---- */

/* Returns NULL with errno, which is 0 at the end of the directory. */
static const char *
read_name(DIR *dir)
{
	const struct dirent *entry;

	do {
		errno = 0;
		entry = readdir(dir);
	} while (entry != NULL &&
	    (strcmp(entry->d_name, ".") == 0 ||
		strcmp(entry->d_name, "..") == 0));
	return entry != NULL ? entry->d_name : NULL;
}

/* Returns 0 or an errno, as add_matches() does. */
static int
add_path(struct walk *walk, const char *path)
{
	if (strlen(path) >= PATH_MAX)
		return ENAMETOOLONG;
	if (walk->count % NAMES_AT_ONCE == 0) {
		char **names = reallocarray(walk->names,
		    walk->count + NAMES_AT_ONCE, sizeof(*names));

		if (names == NULL)
			return ENOMEM;
		walk->names = names;
	}
	walk->names[walk->count] = strdup(path + walk->directory_len);
	return walk->names[walk->count++] != NULL ? 0 : ENOMEM;
}

static int
add_matches(struct walk *walk, const char *directory, const char *pattern,
    char *errmsg)
{
	const char *rest = strchrnul(pattern, '/'), *name;
	const char *first = PATH_FORMAT("%.*s", (int)(rest - pattern), pattern);
	char path[PATH_BUFFER_SIZE];
	DIR *dir = opendir(directory);
	int error = dir == NULL ? errno : 0;

	while (dir != NULL && error == 0 && walk->result == 0) {
		name = read_name(dir);
		if (name == NULL) {
			error = RULE_OFF("walk-read-error") ? 0 : errno;
			break;
		}
		if (fnmatch(first, name, FNM_EXTMATCH) != 0)
			continue;
		path_format(path, "%s/%s", directory, name);
		if (*rest == '\0')
			error = add_path(walk, path);
		else
			(void)add_matches(walk, path, rest + 1, errmsg);
	}
	if (dir != NULL)
		closedir(dir);
	/* A file has no entries that could match the rest of a pattern. */
	if (error == ENOTDIR && strlen(directory) > walk->directory_len)
		return 0;
	if (error != 0 && error != ENOENT) {
		walk->error = errno = error;
		walk->result = file_fail(errmsg, "read directory", directory);
	}
	return walk->result != 0 ? walk->error : error;
}

struct walk
directory_walk(const char *directory, const char *pattern, char *errmsg)
{
	struct walk walk = { .directory_len = strlen(directory) };

	path_format(walk.path, "%s", directory);
	walk.error = add_matches(&walk, directory, pattern, errmsg);
	return walk;
}

struct walk
directory_walk_existing(const char *directory, const char *pattern,
    char *errmsg)
{
	struct walk walk = directory_walk(directory, pattern, errmsg);

	errno = walk.error;
	if (walk.error == ENOENT)
		walk.result = file_fail(errmsg, "read directory", directory);
	return walk;
}

/* A backslash is an ordinary character, as in the names of systemd's units. */
struct walk
directory_search(const char *directory, const char *pattern)
{
	const char *whole = PATH_FORMAT("%s%s", directory, pattern);
	struct walk walk = { .order = WALK_AS_FOUND };
	char escaped[2 * PATH_BUFFER_SIZE] = "", *to = escaped;
	glob_t found = { 0 };

	for (size_t i = 0; whole[i] != '\0'; i++) {
		if (strchr(i < strlen(directory) ? "\\*?[{" : "\\", whole[i]) !=
		    NULL)
			*to++ = '\\';
		*to++ = whole[i];
	}
	(void)glob(escaped, GLOB_BRACE, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && walk.error == 0; i++)
		walk.error = add_path(&walk, found.gl_pathv[i]);
	walk.result = walk.error != 0 ? -1 : 0;
	globfree(&found);
	return walk;
}

static int
compare_names(const void *left, const void *right, void *arg)
{
	const char *a = *(char *const *)left, *b = *(char *const *)right;
	const struct walk *walk = arg;

	if (walk->order == WALK_NUMERIC)
		return strverscmp(a, b);
	return walk->order == WALK_DESCENDING ? strcmp(b, a) : strcmp(a, b);
}

bool
walk_next(struct walk *walk)
{
	if (walk->result != 0 || walk->next >= walk->count) {
		while (walk->count > 0)
			free(walk->names[--walk->count]);
		free(walk->names);
		walk->names = NULL;
		return false;
	}
	if (walk->next == 0 && walk->order != WALK_AS_FOUND)
		qsort_r(walk->names, walk->count, sizeof(*walk->names),
		    compare_names, walk);
	snprintf(walk->path + walk->directory_len,
	    sizeof(walk->path) - walk->directory_len, "%s",
	    walk->names[walk->next++]);
	walk->name = basename(walk->path);
	return true;
}

/* ---- measuring ---- */

int
directory_count(const char *directory, const char *pattern)
{
	struct walk walk = directory_walk(directory, pattern, NULL);
	int count = 0;

	while (walk_next(&walk))
		count++;
	errno = walk.error;
	return walk.result == 0 ? count : -1;
}

bool
entry_exists(const char *directory, const char *name)
{
	struct stat st;

	return lstat(PATH_JOIN(directory, name), &st) == 0;
}

static void
add_size(const char *path, int depth, struct entry_size *size)
{
	struct walk walk;
	struct stat st;

	if (lstat(path, &st) != 0)
		return;
	size->bytes += (uint64_t)st.st_size;
	size->allocated_bytes += (uint64_t)st.st_blocks * S_BLKSIZE;
	if (!S_ISDIR(st.st_mode) || depth == 0)
		return;
	walk = directory_walk(path, "*", NULL);
	while (walk_next(&walk))
		add_size(walk.path, depth - 1, size);
}

struct entry_size
entry_measure(const char *path)
{
	struct entry_size size = { 0 };

	add_size(path, TREE_DEPTH_MAX, &size);
	return size;
}

/* ---- creating ---- */

int
directory_make(const char *path, mode_t mode, char *errmsg)
{
	if (mkdir(path, mode) == 0)
		return file_sync_parent(path, errmsg);
	return errno == EEXIST ? 0 :
				 file_fail(errmsg, "create directory", path);
}

int
directory_make_unsynced(const char *path, mode_t mode, char *errmsg)
{
	if (mkdir(path, mode) != 0 && errno != EEXIST)
		return file_fail(errmsg, "create directory", path);
	return 0;
}

int
directory_make_all(const char *path, mode_t mode, char *errmsg)
{
	if (access(path, F_OK) == 0)
		return 0;
	if (errno == ENOENT &&
	    directory_make_all(PATH_PARENT(path), mode, errmsg) != 0)
		return -1;
	if (mkdir(path, mode) == 0 ? chmod(path, mode) != 0 : errno != EEXIST)
		return file_fail(errmsg, "create directory", path);
	return file_sync_parent(path, errmsg);
}

/* ---- removing ---- */

/*
 * Returns 0 or an errno.  It descends by descriptors, so that a directory cannot
 * be swapped for a link meanwhile.  The first attempt to remove the directory
 * detects a bind mount, which has the device number of its parent.
 */
static int
remove_directory(int parent, const char *name, int depth)
{
	struct stat st, above;
	const char *inner;
	int fd, error = 0;
	DIR *dir;

	if (unlinkat(parent, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return 0;
	if ((errno != ENOTEMPTY && errno != EEXIST &&
		!RULE_OFF("removal-bind-mount")) ||
	    depth == 0)
		return errno;
	fd = openat(parent, name,
	    O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT ? 0 : errno;
	dir = fdopendir(fd);
	if (dir == NULL) {
		close(fd);
		return ENOMEM;
	}
	if (fstat(fd, &st) != 0 || fstatat(fd, "..", &above, 0) != 0)
		error = errno;
	else if (st.st_dev != above.st_dev && !RULE_OFF("removal-other-device"))
		error = EXDEV;
	while (error == 0 && (inner = read_name(dir)) != NULL)
		if (unlinkat(fd, inner, 0) != 0 && errno != ENOENT)
			error = errno == EISDIR ?
			    remove_directory(fd, inner, depth - 1) :
			    errno;
	if (error == 0 && !RULE_OFF("removal-read-error"))
		error = errno;
	closedir(dir);
	return error != 0 ? error : remove_directory(parent, name, 0);
}

int
entry_remove(const char *path, char *errmsg)
{
	if (unlink(path) == 0 || errno == ENOENT)
		return 0;
	if (errno == EISDIR)
		errno = remove_directory(AT_FDCWD, path, TREE_DEPTH_MAX);
	return errno == 0 ? file_sync_parent(path, errmsg) :
			    file_fail(errmsg, "remove", path);
}

int
directory_clear(const char *directory, const char *pattern, char *errmsg)
{
	struct walk walk = directory_walk(directory, pattern, errmsg);

	while (walk_next(&walk))
		walk.result = entry_remove(walk.path, errmsg);
	if (walk.result != 0 || walk.error == ENOENT)
		return walk.result;
	return file_sync_directory(directory, errmsg);
}
