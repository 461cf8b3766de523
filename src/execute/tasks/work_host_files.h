/*
 * work_host_files.h - preserves the host's own files during a new clone.
 *
 * A staged copy or rewind is given the rule that selects these files, and
 * leaves them in place.  Any other copy needs the whole data directory, so the
 * files are kept elsewhere until it is complete.  Every function can be
 * repeated after a crash, and returns -1 with errmsg on failure.
 */
#ifndef FAILOVERD_WORK_HOST_FILES_H
#define FAILOVERD_WORK_HOST_FILES_H

#include "postgres/postgres.h"

int host_files_write_rule(const struct postgres *pg, char *errmsg);

/*
 * Records that the data directory contains the host's files, without moving
 * them.  suffix is the suffix with which the directory is about to be set
 * aside, or NULL.
 */
int host_files_note(const struct postgres *pg, const char *suffix,
    char *errmsg);
/*
 * Moves the recorded files to their temporary directory.  They are moved out of
 * the data directory itself only if is_marked is true, meaning that
 * MARKER_CLONE prevents it from being started.
 */
int host_files_take(const struct postgres *pg, bool is_marked, char *errmsg);
/*
 * Moves the host's files back, replacing those that came with the copy.
 * Returns 1, or 0 if there were no files to move back.
 */
int host_files_return(const struct postgres *pg, char *errmsg);
/* Removes the record, unless files are still in the temporary directory. */
int host_files_forget(const struct postgres *pg, char *errmsg);

#endif
