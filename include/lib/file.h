/*
 * file.h - reads files, and writes them so that they survive a crash.
 *
 * Everything here may block on a disk.  errmsg may be NULL, except for
 * file_exists() and file_read_text().
 */
#ifndef FAILOVERD_FILE_H
#define FAILOVERD_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "core/limits.h"
#include "lib/path.h"

/* Writes 'could not WHAT "PATH": %m' to errmsg.  Returns -1, and keeps errno. */
int	file_fail(char *errmsg, const char *what, const char *path);
/* Closes fd unless it is negative, and keeps errno. */
void	file_close(int fd);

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

/*
 * These two also read at most size - 1 bytes as a string, but do not call the
 * watcher.  They return the length, or -1 with errno and an empty text.
 */
ssize_t	file_read_head(const char *path, char *text, size_t size);
ssize_t	file_read_proc(pid_t pid, const char *name, char *text, size_t size);

/* Reads size bytes, or fewer at the end of the file.  -1 with errno. */
ssize_t	file_read_all(int fd, void *bytes, size_t size);

#define FILE_LOAD_MAX	((size_t)4 * 1024 * 1024)
#define FILE_MISSING	1

/*
 * Reads a whole file as a string, which the caller frees.  Returns 0, or else
 * FILE_MISSING or -1 with errmsg and a NULL string.
 */
int	file_load(const char *path, char **text, char *errmsg);
int	file_load_bytes(const char *path, char **bytes, size_t *len,
	    char *errmsg);

/* Compares up to the first zero byte.  A missing file matches a NULL text. */
bool	file_has_text(const char *path, const char *text);

/* Returns the mode that PostgreSQL gives to the files of a data directory. */
mode_t	file_mode_in(const char *data_dir);

/* Returns false with errno and an empty target, also if that does not fit. */
bool	file_read_link(const char *path, char *target, size_t size);

/*
 * Leaves out the space that is reserved for root.  Nothing is free on a disk that
 * has run out of inodes.  total_bytes may be NULL.
 */
int	file_free_space(const char *path, uint64_t *free_bytes,
	    uint64_t *total_bytes, char *errmsg);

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
/* The same, but a file that exists keeps its mode and owner. */
int	file_replace(const char *path, const char *text, mode_t mode,
	    char *errmsg);
/* The same with FILE_SYNC_NONE, for a file that each start writes anew. */
int	file_replace_unsynced(const char *path, const char *text, mode_t mode,
	    char *errmsg);
/*
 * Removes the temporary file that file_write_text() leaves when its process is
 * killed.  The caller must know that no process is writing the file.  A failure
 * is ignored, because nothing reads the temporary file.
 */
void	file_remove_unfinished(const char *path);

/* All of it; -1 with errno. */
int	file_write_all(int fd, const void *bytes, size_t len);
int	file_copy_all(int from_fd, int to_fd);

/* Overwrites the file to, or creates it with mode 0600.  Syncs only its data. */
int	file_copy(const char *from, const char *to, char *errmsg);
/* Durably removes a file, if it exists. */
int	file_remove(const char *path, char *errmsg);
/* Renames without a sync.  Returns 0, or FILE_MISSING or -1 with errmsg. */
int	file_rename_unsynced(const char *from, const char *to, char *errmsg);
/* The same, but it syncs the directory of the new name. */
int	file_rename(const char *from, const char *to, char *errmsg);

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
/* Syncs a file or directory, or else its whole file system. */
int	file_sync(const char *path, bool file_system, char *errmsg);

/*
 * Moves a directory, which then is not at from any more, to a place beside it.
 * One that comes from the image of a container cannot be renamed, only what is
 * in it: that is moved entry by entry.  0 or -1.
 */
int	file_move_directory(const char *from, const char *to, char *errmsg);
/* Moves only its entries, also to another file system, and creates to. */
int	file_move_entries(const char *from, const char *to, char *errmsg);

#endif
