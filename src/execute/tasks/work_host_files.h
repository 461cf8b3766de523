/*
 * work_host_files.h - the host's files survive a new copy of the database.
 *
 * A staged copy or rewind is given the rule and leaves them where they are.
 * Any other copy owns the whole data directory, so they wait elsewhere until it
 * is complete.  Every step may be repeated after a crash; -1 with errmsg.
 */
#ifndef FAILOVERD_WORK_HOST_FILES_H
#define FAILOVERD_WORK_HOST_FILES_H

#include <stdbool.h>

#include "postgres/postgres.h"

#define MARKER_DATA_RULE	"data-rule"	/* for failover-copy -k */
#define MARKER_HOST_FILES	"host-files"	/* where they are now */

int	host_files_write_rule(const struct postgres *pg, char *errmsg);

/*
 * Records that the data directory has the host's files, and moves nothing.
 * suffix: the directory is about to be set aside with it, or NULL.
 */
int	host_files_note(const struct postgres *pg, const char *suffix,
	    char *errmsg);
/*
 * Moves the recorded files to where they wait.  They leave the data directory
 * itself only with is_marked: MARKER_CLONE keeps it from being started.
 */
int	host_files_take(const struct postgres *pg, bool is_marked, char *errmsg);
/* They replace those that the copy has brought.  1, or 0: none were waiting. */
int	host_files_return(const struct postgres *pg, char *errmsg);
/* Removes the record, unless files are still waiting. */
int	host_files_forget(const struct postgres *pg, char *errmsg);

#endif
