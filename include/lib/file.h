/*
 * file.h - what writing a file so that it stays takes.  Everything here may
 * block on a disk.
 */
#ifndef FAILOVERD_FILE_H
#define FAILOVERD_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "core/limits.h"

/*
 * What a thread that must not wait for a disk has called before the functions
 * here touch a file.  The agent's loop is such a thread; see loop_disk.h.
 */
struct file_watcher {
	/* 0: the file can be read without a wait.  Else -1 with errmsg. */
	int	(*before_read)(const char *path, char *errmsg);
	void	(*before_write)(const char *path);
};

/* Sets the watcher of the calling thread, or NULL; returns the previous one. */
const struct file_watcher *file_watch(const struct file_watcher *watcher);

/* Calls before_read, for code that reads a file by itself.  0 without one. */
int	file_before_read(const char *path, char *errmsg);

/* At most size - 1 bytes of a file, as a string.  -1 with errmsg. */
int	file_read_text(const char *path, char *text, size_t size, char *errmsg);

enum file_sync {
	FILE_SYNC_ALL,		/* the file, then its name */
	FILE_SYNC_DATA,		/* the same without mode, owner and times */
	FILE_SYNC_NONE		/* for readers now; a crash may leave anything */
};

struct file_writing {
	const void *head;	/* may be NULL, and stands before ... */
	size_t head_len;
	const void *bytes;	/* ... these */
	size_t len;
	mode_t mode;		/* whatever the umask is */
	bool inherit;		/* a file that is there hands on its mode and,
				 * as far as we may set it, its owner */
	bool exclusive;		/* what is there stays, and it is an error */
	bool prepare;		/* stop before it is named: the caller does that,
				 * or removes temporary */
	bool unique;		/* others may write path at the same time: the
				 * temporary name is one that nobody else has */
	const char *temporary;	/* else this one, on the same file system;
				 * NULL: path and ".tmp" */
	enum file_sync sync;
};

/*
 * Writes a file under a temporary name and then names it path, so that path is
 * the whole of it or what it was.  Follows no link at either name.  -1 with
 * errmsg and errno, and no temporary file is left; if only the fsync of the
 * directory failed, the file has its name, but may lose it in a crash.
 */
int	file_write(const char *path, const struct file_writing *how,
	    char *errmsg);
/* The same with mode 0600 and FILE_SYNC_ALL. */
int	file_write_text(const char *path, const char *text, char *errmsg);
/*
 * Removes the temporary file that file_write_text() leaves when its process is
 * killed.  The caller must know that no process is writing the file.  A failure
 * is ignored, because nothing reads the temporary file.
 */
void	file_remove_unfinished(const char *path);

/* All of it; -1 with errno. */
int	file_write_all(int fd, const void *bytes, size_t len);

/*
 * The directory in which path is, without a slash at its end: "/" of "/x",
 * "." of "x".  Cut when it does not fit.
 */
void	file_directory_of(const char *path, char *directory, size_t size);

/*
 * 1: there is something under that name.  0: there is certainly nothing.  -1
 * with errmsg: it could not be found out, and nothing may rest on it.
 */
int	file_exists(const char *path, char *errmsg);

/* Both exist and are the same, or are written alike but for a last slash. */
bool	file_is_same(const char *a, const char *b);

/* fsync of a directory, and of the one in which path is.  -1 with errmsg. */
int	file_sync_directory(const char *directory, char *errmsg);
int	file_sync_parent(const char *path, char *errmsg);

/*
 * Removes everything in a directory, following no link and crossing into no
 * other file system.  No such directory is success.  -1 with errmsg.
 */
int	file_empty_directory(const char *path, char *errmsg);

/*
 * Moves a directory, which then is not at from any more, to a place beside it.
 * One that comes from the image of a container cannot be renamed, only what is
 * in it: that is moved entry by entry.  0 or -1.
 */
int	file_move_directory(const char *from, const char *to, char *errmsg);
/* Only what is in it; to is made if it is not there. */
int	file_move_entries(const char *from, const char *to, char *errmsg);

#endif
