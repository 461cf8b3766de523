/*
 * file_move.c - moves a directory with all its contents.
 *
 * This code must never copy data or move files to another file system.
 */
#include "lib/file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"

/*
 * Moves the entries of a directory one by one.  An interrupted move can be
 * resumed, because entries that were already moved stay in the target.
 */
int
file_move_entries(const char *from, const char *to, char *errmsg)
{
	char old[PATH_MAX], new[PATH_MAX];
	struct dirent *entry;
	struct stat st;
	int rc = 0;
	DIR *dir;

	if (stat(from, &st) != 0 ||
	    (mkdir(to, st.st_mode & 07777) != 0 && errno != EEXIST) ||
	    (dir = opendir(from)) == NULL)
		return fail(errmsg,
		    "could not move \"%.200s\" to \"%.200s\": %s", from, to,
		    strerror(errno));
	while (rc == 0 && (entry = readdir(dir)) != NULL) {
		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		if (snprintf(old, sizeof(old), "%s/%s", from, entry->d_name) >=
			(int)sizeof(old) ||
		    snprintf(new, sizeof(new), "%s/%s", to, entry->d_name) >=
			(int)sizeof(new))
			rc = fail(errmsg, "a path in \"%.300s\" is too long",
			    from);
		else if (rename(old, new) == 0)
			continue;
		else if (errno != EXDEV)
			rc = fail(errmsg,
			    "could not rename \"%.200s\" to \"%.200s\": %s",
			    old, new, strerror(errno));
		else if (file_move_entries(old, new, errmsg) != 0)
			rc = -1;
		else
			(void)rmdir(old);
	}
	closedir(dir);
	return rc;
}

/* Returns whether path is on the same file system as its parent directory. */
static bool
is_on_parent_device(const char *path)
{
	char parent[PATH_MAX];
	struct stat st, above;

	snprintf(parent, sizeof(parent), "%s/..", path);
	return stat(path, &st) == 0 && stat(parent, &above) == 0 &&
	    st.st_dev == above.st_dev;
}

int
file_move_directory(const char *from, const char *to, char *errmsg)
{
	char moving[PATH_MAX];

	if (rename(from, to) == 0)
		return 0;
	if (errno == EBUSY || (errno == EXDEV && !is_on_parent_device(from)))
		return fail(errmsg,
		    "\"%.300s\" is a mount point and cannot be renamed; move "
		    "its contents elsewhere",
		    from);
	if (errno != EXDEV)
		return fail(errmsg,
		    "could not rename directory \"%.200s\" to \"%.200s\": %s",
		    from, to, strerror(errno));
	snprintf(moving, sizeof(moving), "%s.moving", to);
	if (file_move_entries(from, moving, errmsg) != 0)
		return -1;
	if (rename(moving, to) != 0)
		return fail(errmsg,
		    "could not rename directory \"%.200s\" to \"%.200s\": %s",
		    moving, to, strerror(errno));
	/*
	 * Remove the emptied directory.  On an overlay file system, a newly
	 * created directory is not part of the image, and can be renamed.
	 */
	(void)rmdir(from);
	return 0;
}
