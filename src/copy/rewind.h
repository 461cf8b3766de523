/*
 * rewind.h - the state that the parts of a rewind share.
 */
#ifndef FAILOVERD_COPY_REWIND_H
#define FAILOVERD_COPY_REWIND_H

#include "control_file.h"
#include "copy.h"
#include "core/rewind_rule.h"

struct rewind {
	struct copy *copy;
	char restore_command[4096]; /* "" if there is no archive */
	struct control_file own, source;
	struct timeline_history history; /* of this node */
	/* This is the last checkpoint before the fork; replay begins there. */
	struct checkpoint_record checkpoint;
	struct rewind_facts facts;
};

/* ---- own_wal.c: reading this node's WAL ---- */

struct own_record {
	lsn_t start, end;
	/* Only XLOG's records and those after the fork are decoded. */
	const struct decoded_record *decoded;
};

/* Returns 0 to go on reading, 1 to stop, or -1 with errmsg. */
typedef int own_record_fn(struct rewind *rewind,
    const struct own_record *record, char *errmsg);

/*
 * Calls visit for every record, from the first one that starts on the page of
 * `from` to the end of the WAL.  Returns 0, or -1 with errmsg.
 */
int own_wal_read(struct rewind *rewind, lsn_t from, own_record_fn *visit,
    char *errmsg);
/*
 * Opens the segment that contains lsn.  A segment that PostgreSQL has removed
 * is restored from the archive.  Returns -1 if there is no such segment.
 */
int own_wal_open(const struct rewind *rewind, lsn_t lsn);
/* Returns true if the segment that contains lsn has been written to. */
bool own_wal_is_begun(const struct rewind *rewind, lsn_t lsn);
/* Stages the restored segments that replay will need. */
int own_wal_keep_restored(const struct rewind *rewind, char *errmsg);

/* ---- changed_pages.c: what the diverged WAL has changed ---- */

/* Chooses the files to compare and the pages to fetch by the files' sizes. */
int changed_pages_by_size(struct rewind *rewind, char *errmsg);
/* Adds the files and pages that a diverged record has changed. */
int changed_pages_by_record(struct rewind *rewind,
    const struct decoded_record *record, char *errmsg);

#endif
