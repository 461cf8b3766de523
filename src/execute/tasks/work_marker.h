/*
 * work_marker.h - the files in STATE_DIR/markers, which say across crashes what
 * has been begun with the data directory.  Errors: -1 with errmsg.
 */
#ifndef FAILOVERD_WORK_MARKER_H
#define FAILOVERD_WORK_MARKER_H

#include <stdbool.h>
#include <stddef.h>

#include "postgres/postgres.h"

#define MARKER_CLONE	"clone"		/* the data are a copy of ours */
#define MARKER_REWIND	"rewind"	/* a stage is fetched or put in place */
#define MARKER_ADOPT	"adopted"	/* what an adoption has changed */
#define MARKER_MOVING	"moving"	/* a handover is under way */
#define MARKER_GATE	"gate"		/* the restart gate is closed */
#define MARKER_PORTLESS	"portless"	/* the last start was without TCP */
#define MARKER_ARGS	"copy"		/* the job's, for the next copy */
#define MARKER_RESTORED	"restored"	/* the copy of that timeline is in place */
#define MARKER_UNUSED	"unused"	/* that job set a new cluster aside */

/* Begins MARKER_CLONE of a copy that has come to its end; then comes the
 * incarnation that it was made under. */
#define CLONE_WHOLE	"the copy is whole\nincarnation "

#define MARKER_PATH_MAX	(CONF_PATH_MAX + 64)

void	marker_path(const struct postgres *pg, const char *name,
	    char path[MARKER_PATH_MAX]);
/* 1, 0, or -1: nobody knows. */
int	marker_exists(const struct postgres *pg, const char *name,
	    char *errmsg);
int	marker_read(const struct postgres *pg, const char *name, char *text,
	    size_t size, char *errmsg);
/* Durably, and with its directory. */
int	marker_write(const struct postgres *pg, const char *name,
	    const char *text, char *errmsg);
/* 0 also when there is none. */
int	marker_remove(const struct postgres *pg, const char *name,
	    char *errmsg);

#endif
