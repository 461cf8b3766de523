/*
 * file_shared.h - safe access to files that a user or another program may be
 * saving at any moment.
 *
 * Few editors save atomically: they truncate the file and write it, or rename
 * it and create a new file.  A reader may then see incomplete contents, and
 * replacing the file at that moment would lose the user's changes.  All
 * functions may block on disk I/O.
 */
#ifndef FAILOVERD_FILE_SHARED_H
#define FAILOVERD_FILE_SHARED_H

#include <sys/types.h>

/*
 * Return value, besides 0 and -1, for a file that another program is saving.
 * errmsg is set and nothing was changed; the caller should retry.
 */
#define FILE_BEING_SAVED (-2)

/* A file counts as being saved for this long after the last write. */
#define FILE_QUIET_MS 100
/*
 * A file counts as being saved for this long after it was emptied or removed.
 */
#define FILE_GAP_MS 500
/*
 * Timeouts that are just long enough to wait out FILE_QUIET_MS and FILE_GAP_MS,
 * respectively.
 */
#define FILE_BRIEFLY_MS	  (FILE_QUIET_MS + 50)
#define FILE_PATIENTLY_MS (FILE_GAP_MS + 50)

/*
 * Returns whether any process has the file open for writing.  The kernel
 * reveals this only to the owner of the file, and not on every file system;
 * otherwise the result is false.
 */
bool file_has_writer(const char *path);

/*
 * Waits up to patience_ms until the file is no longer being saved.  Returns 0
 * or FILE_BEING_SAVED.
 */
int file_await_saved(const char *path, unsigned patience_ms, char *errmsg);

/*
 * Returns 0 if the file is not being saved and its contents equal text, or if
 * text is NULL and the file does not exist.  Otherwise returns
 * FILE_BEING_SAVED.
 */
int file_check_saved(const char *path, const char *text, char *errmsg);

/*
 * Atomically and durably replaces the contents of the file with text, provided
 * that file_check_saved() confirms the previous contents, was.  An existing
 * file keeps its mode and owner; a new file gets mode.  Returns 0, -1 or
 * FILE_BEING_SAVED.
 */
int file_replace_saved(const char *path, const char *was, const char *text,
    mode_t mode, char *errmsg);

/*
 * Decides whether a loop that reads and replaces a file should retry.  If
 * result is FILE_BEING_SAVED and *patience_ms is not used up, sleeps briefly,
 * subtracts the pause from *patience_ms and returns true.
 */
bool file_try_again(int result, unsigned *patience_ms);

#endif
