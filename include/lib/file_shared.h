/*
 * file_shared.h - files that a person or a tool may be saving at any moment.
 *
 * Few editors save in one step: they empty the file and write it, or rename it
 * away and create it again.  What is read meanwhile is not the file, and what
 * is put in its place drops the save.  Everything here may block on a disk.
 */
#ifndef FAILOVERD_FILE_SHARED_H
#define FAILOVERD_FILE_SHARED_H

#include <stdbool.h>
#include <sys/types.h>

/* A result beside 0 and -1, with errmsg: nothing was changed; try again. */
#define FILE_BEING_SAVED	(-2)

/* A file is being saved for so long after it was written to ... */
#define FILE_QUIET_MS		100
/* ... or after it was emptied or removed. */
#define FILE_GAP_MS		500
/* Patience that outlasts one write, and patience that outlasts both. */
#define FILE_BRIEFLY_MS		(FILE_QUIET_MS + 50)
#define FILE_PATIENTLY_MS	(FILE_GAP_MS + 50)

/*
 * Whether any process has it open for writing.  The kernel tells only the
 * file's owner, and not on every file system: false then.
 */
bool	file_has_writer(const char *path);

/* Waits up to patience_ms until nobody is saving it.  0 or FILE_BEING_SAVED. */
int	file_await_saved(const char *path, unsigned patience_ms, char *errmsg);

/*
 * 0: nobody is saving it and it says text, or is missing where text is NULL.
 * Else FILE_BEING_SAVED.
 */
int	file_check_saved(const char *path, const char *text, char *errmsg);

/*
 * Replaces the file with text if it passes file_check_saved() with was, durably
 * and in one step.  Mode and owner stay; a new file gets mode.  0, -1 or
 * FILE_BEING_SAVED.
 */
int	file_replace_saved(const char *path, const char *was, const char *text,
	    mode_t mode, char *errmsg);

/*
 * For a loop around reading and replacing: true, after a short pause that is
 * taken from *patience_ms, if result is FILE_BEING_SAVED and patience is left.
 */
bool	file_try_again(int result, unsigned *patience_ms);

#endif
