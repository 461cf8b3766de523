/*
 * work_marker.h - the marker files in STATE_DIR/markers.
 *
 * They record, across crashes, which operations on the data directory have been
 * started.  The functions return -1 with errmsg on failure.
 */
#ifndef FAILOVERD_WORK_MARKER_H
#define FAILOVERD_WORK_MARKER_H

#include <stdbool.h>
#include <stddef.h>

#include "postgres/postgres.h"

/* The data is a copy that failoverd made. */
#define MARKER_CLONE "clone"
/* A staging area is being filled or installed. */
#define MARKER_REWIND "rewind"
/* The server's state before an adoption. */
#define MARKER_ADOPT "adopted"
/* An adoption or hand-back is in progress. */
#define MARKER_MOVING	"moving"
#define MARKER_GATE	"gate"	   /* the restart gate is closed */
#define MARKER_PORTLESS "portless" /* the last start was without TCP */
/* The clone job's arguments, for a reclone. */
#define MARKER_ARGS "copy"
/* Timeline of the installed restored copy. */
#define MARKER_RESTORED "restored"
/* ID of the job that set an unused cluster aside. */
#define MARKER_UNUSED "unused"

/*
 * MARKER_CLONE starts with this text once the copy is complete.  The text is
 * followed by the incarnation for which the copy was made.
 */
#define CLONE_WHOLE "the copy is whole\nincarnation "

#define MARKER_PATH_MAX (CONF_PATH_MAX + 64)

void marker_path(const struct postgres *pg, const char *name,
    char path[MARKER_PATH_MAX]);
/* Returns 1 if the marker exists, 0 if it does not, or -1 on error. */
int marker_exists(const struct postgres *pg, const char *name, char *errmsg);
int marker_read(const struct postgres *pg, const char *name, char *text,
    size_t size, char *errmsg);
/* Writes the marker durably, and creates the markers directory if necessary. */
int marker_write(const struct postgres *pg, const char *name, const char *text,
    char *errmsg);
/* Removes the marker.  A missing marker is not an error. */
int marker_remove(const struct postgres *pg, const char *name, char *errmsg);

#endif
