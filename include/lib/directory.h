/*
 * directory.h - walks, measures, creates, removes and moves directories.
 *
 * All functions may block on a disk, and return -1 with errmsg on failure.  An
 * entry is a file, a symbolic link, or a directory with all its contents.
 * Patterns are those of fnmatch(3) with FNM_EXTMATCH; "*" matches dot files too.
 */
#ifndef FAILOVERD_DIRECTORY_H
#define FAILOVERD_DIRECTORY_H

#include "lib/file.h"

/* This directory belongs to the file system, and usually to root. */
#define LOST_FOUND     "lost+found"
#define MATCH_CONTENTS "!(" LOST_FOUND ")"
#define MATCH_VISIBLE  "!(.*|" LOST_FOUND ")"
#define MATCH_NUMBER   "+([0-9])"

enum walk_order {
	WALK_ASCENDING,
	WALK_DESCENDING,
	WALK_NUMERIC,
	WALK_AS_FOUND
};

/*
 *	struct walk walk = directory_walk(directory, "*.conf", errmsg);
 *
 *	while (walk_next(&walk))
 *		walk.result = read_file(walk.path, errmsg);
 *	return walk.result;
 *
 * walk_next() frees the walk when it returns false.  To leave the loop early,
 * set result; path and name then keep their values.
 */
struct walk {
	int result; /* the walk ends when this is not 0 */
	int error; /* the errno of the listing; ENOENT if it found no directory */
	enum walk_order order; /* may be set before the first walk_next() */
	const char *name;      /* the last part of path */
	char path[PATH_BUFFER_SIZE];

	char **names;
	size_t count, next, directory_len;
};

/*
 * Lists the entries that match, so the loop may change the directory.  A pattern
 * with slashes descends, also through links.  A missing directory is empty.  If
 * a directory cannot be read to its end, no entry is visited and result is -1.
 * errmsg may be NULL.
 */
struct walk directory_walk(const char *directory, const char *pattern,
    char *errmsg);
/* The same, but a missing directory is an error. */
struct walk directory_walk_existing(const char *directory, const char *pattern,
    char *errmsg);
/*
 * Searches other programs' files, and skips what it cannot read.  The pattern is
 * a shell's, and follows the directory without an added slash.  The alternatives
 * in its braces are visited in their order.
 */
struct walk directory_search(const char *directory, const char *pattern);
bool walk_next(struct walk *walk);

/* Counts the entries of a walk.  Returns -1 with errno if that is unknown. */
int directory_count(const char *directory, const char *pattern);

/* Creates a directory unless it exists.  The umask applies to the mode. */
int directory_make(const char *path, mode_t mode, char *errmsg);
int directory_make_unsynced(const char *path, mode_t mode, char *errmsg);
/* Also creates the missing parents, and ignores the umask. */
int directory_make_all(const char *path, mode_t mode, char *errmsg);

bool entry_exists(const char *directory, const char *name);

struct entry_size {
	uint64_t bytes, allocated_bytes;
};

/* Follows no link, and leaves out whatever it cannot read. */
struct entry_size entry_measure(const char *path);

/*
 * Removes an entry, if it exists.  Follows no link, and fails at a mount point
 * without removing anything below it.  The removal of a directory is synced, and
 * that of a file is not.  errmsg may be NULL.
 */
int entry_remove(const char *path, char *errmsg);
/* Removes the entries of a walk in that way, and syncs the directory. */
int directory_clear(const char *directory, const char *pattern, char *errmsg);

/* The temporary name of an entry while it is being copied or removed. */
#define ENTRY_MOVING "failoverd.moving"

/* Copies with modes and times, and syncs nothing.  The paths are absolute. */
int entry_copy(const char *from, const char *to, char *errmsg);
/*
 * Moves an entry, replacing any entry of the same name in "to".  Between file
 * systems the entry is copied.  After an interruption, an entry that has its
 * real name in either directory is complete, so the move can be repeated.
 */
int entry_move(const char *from, const char *to, const char *name,
    char *errmsg);

#endif
