/*
 * marker.h - the marker files in STATE_DIR/markers.
 *
 * They record, across crashes, which operations have been started.  Their names
 * and contents are part of a release.  The functions block, and return -1 with
 * errmsg on failure; a marker that cannot be read never counts as absent.
 */
#ifndef FAILOVERD_MARKER_H
#define FAILOVERD_MARKER_H

#include "lib/file.h"

#define MARKER_ADOPT  "adopted" /* the server's state before an adoption */
#define MARKER_ARGS   "copy"	/* the clone job's arguments, for a reclone */
#define MARKER_CLONE  "clone"	/* the data is a copy that failoverd made */
#define MARKER_GATE   "gate"	/* the restart gate is closed */
#define MARKER_MOVING "moving"	/* an adoption or hand-back is in progress */
#define MARKER_REWIND "rewind"	/* a stage is being filled or installed */
#define MARKER_UNUSED "unused"	/* the job that set an unused cluster aside */

#define MARKER_ADOPTING "adopting" /* init has begun to adopt a server */
#define MARKER_ATTEMPT	"conf"	   /* the configuration of the last start */
#define MARKER_FORMING	"forming"  /* see forming_rule.h */
#define MARKER_PORTLESS "portless" /* the last start was without TCP */
#define MARKER_RESTORED "restored" /* the timeline of an installed restore */
#define MARKER_WATCHED	"observed" /* the server is another manager's */

#define MARKER_DATA_RULE   "data-rule"	      /* see data_rule.h */
#define MARKER_DISKS	   "tablespace-disks" /* see tablespace_disks.h */
#define MARKER_HOST_FILES  "host-files"	      /* see work_host_files.c */
#define MARKER_PAGES	   "pages"	      /* see page_record.h */
#define MARKER_PROVISION   "provision"	      /* the files that a job created */
#define MARKER_TABLESPACES "tablespaces"      /* see tablespaces.h */
#define MARKER_UPGRADE	   "upgrade"	      /* see upgrade_marker.h */

/* These are described in file_record.h. */
#define MARKER_ALIVE	"server-alive"
#define MARKER_DOUBT	"files-changed"
#define MARKER_FILES	"files"
#define MARKER_UNPROVED "files-unproved"

/* These hold names of logical slots; see logical_slots.h. */
#define MARKER_SLOT_NAMES  "logical-slots" /* those of the primary */
#define MARKER_SLOTS_LOST  "logical-slots-lost"
#define MARKER_SLOTS_AHEAD "logical-slots-ahead"

/* This one is described in subscription_watch.h. */
#define MARKER_SUBSCRIPTIONS "subscriptions-held"

/* Each of these names a temporary copy; see postgres_restored.h. */
#define MARKER_REHEARSAL    "rehearsal"
#define MARKER_RESTORE_COPY "restore"
#define MARKER_RESTORE_TEST "restore-test"

/*
 * MARKER_CLONE starts with this text once the copy is complete.  The text is
 * followed by the incarnation for which the copy was made.
 */
#define CLONE_WHOLE "the copy is whole\nincarnation "

#define MARKERS "markers"
#define MARKER_PATH(state_dir, name)                                           \
	PATH_FORMAT("%s/" MARKERS "/%s", state_dir, name)

/* Returns 1 if the marker exists, or 0. */
int marker_exists(const char *state_dir, const char *name, char *errmsg);
/* Returns 0, or FILE_MISSING with errmsg and an empty text. */
int marker_read(const char *state_dir, const char *name, char *text,
    size_t size, char *errmsg);
/* Writes the marker durably, and creates its directory if necessary. */
int marker_write(const char *state_dir, const char *name, const char *text,
    char *errmsg);
/* Removes the marker durably, if it exists, and any unfinished version of it. */
int marker_remove(const char *state_dir, const char *name, char *errmsg);

#endif
