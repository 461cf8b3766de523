/*
 * file_move.c - moves directories and their entries.
 *
 * An original must never be removed before its copy is flushed to disk.
 */
#include "lib/file.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"

int
entry_copy(const char *from, const char *to, char *errmsg)
{
	const char *const argv[] = { "/bin/cp", "-a", "--", from, to, NULL };

	return child_run(argv, NULL, NULL, 0, NULL, 0, errmsg) == 0 ? 0 : -1;
}

/* The copy gets its name only when it is complete and flushed to disk. */
static int
copy_durably(const char *source, const char *to, const char *name, char *errmsg)
{
	const char *half = PATH_JOIN(to, ENTRY_MOVING);
	struct stat st;

	if (entry_remove(half, errmsg) != 0 ||
	    entry_copy(source, half, errmsg) != 0)
		return -1;
	/*
	 * PostgreSQL accepts a group-readable key only if root owns it.  The
	 * copy belongs to the PostgreSQL user, so remove the group's
	 * permissions.
	 */
	if (lstat(source, &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_uid != geteuid())
		(void)chmod(half, st.st_mode & 0700);
	if (file_sync(to, true, errmsg) != 0)
		return -1;
	return file_rename(half, PATH_JOIN(to, name), errmsg);
}

/*
 * Removes an entry after renaming it, so that an interruption cannot leave a
 * partial entry under the real name.
 */
static int
discard(const char *directory, const char *name, char *errmsg)
{
	const char *half = PATH_JOIN(directory, ENTRY_MOVING);

	if (entry_remove(half, errmsg) != 0 ||
	    file_rename(PATH_JOIN(directory, name), half, errmsg) != 0)
		return -1;
	return entry_remove(half, errmsg);
}

int
entry_move(const char *from, const char *to, const char *name, char *errmsg)
{
	const char *source = PATH_JOIN(from, name);

	if (entry_exists(to, name) && discard(to, name, errmsg) != 0)
		return -1;
	if (file_rename_unsynced(source, PATH_JOIN(to, name), errmsg) == 0)
		return 0;
	if (errno != EXDEV || copy_durably(source, to, name, errmsg) != 0)
		return -1;
	return discard(from, name, errmsg);
}

/*
 * Moves the entries of a directory one by one.  An interrupted move can be
 * resumed, because entries that were already moved stay in the target.
 */
static int
move_entries(const char *from, const char *to, bool may_copy, char *errmsg)
{
	struct walk walk;
	struct stat st;

	if (stat(from, &st) != 0)
		return file_fail(errmsg, "move", from);
	if (directory_make_unsynced(to, st.st_mode & 07777, errmsg) != 0)
		return -1;
	/* An interrupted entry_move() may have left a part of an entry. */
	if (may_copy &&
	    entry_remove(PATH_JOIN(from, ENTRY_MOVING), errmsg) != 0)
		return -1;
	walk = directory_walk(from, "*", errmsg);
	while (walk_next(&walk)) {
		const char *target = PATH_JOIN(to, walk.name);

		if (file_rename_unsynced(walk.path, target, errmsg) == 0)
			continue;
		if (errno != EXDEV || lstat(walk.path, &st) != 0 ||
		    (!S_ISDIR(st.st_mode) && !may_copy))
			walk.result = -1;
		else if (!S_ISDIR(st.st_mode))
			walk.result = entry_move(from, to, walk.name, errmsg);
		else {
			walk.result = move_entries(walk.path, target, may_copy,
			    errmsg);
			if (walk.result == 0)
				(void)rmdir(walk.path);
		}
	}
	return walk.result;
}

int
file_move_entries(const char *from, const char *to, char *errmsg)
{
	return move_entries(from, to, true, errmsg);
}

/* Returns whether path is on the same file system as its parent directory. */
static bool
is_on_parent_device(const char *path)
{
	struct stat st, above;

	return stat(path, &st) == 0 &&
	    stat(PATH_JOIN(path, ".."), &above) == 0 &&
	    st.st_dev == above.st_dev;
}

int
file_move_directory(const char *from, const char *to, char *errmsg)
{
	const char *moving = PATH_FORMAT("%s.moving", to);

	if (file_rename_unsynced(from, to, errmsg) == 0)
		return 0;
	if (errno == EBUSY || (errno == EXDEV && !is_on_parent_device(from)))
		return fail(errmsg,
		    "\"%s\" is a mount point and cannot be renamed; move "
		    "its contents elsewhere",
		    from);
	if (errno != EXDEV || move_entries(from, moving, false, errmsg) != 0 ||
	    file_rename_unsynced(moving, to, errmsg) != 0)
		return -1;
	/*
	 * Remove the emptied directory.  On an overlay file system, a newly
	 * created directory is not part of the image, and can be renamed.
	 */
	(void)rmdir(from);
	return 0;
}
