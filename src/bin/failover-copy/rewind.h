/*
 * rewind.h - the state that the parts of a rewind share.
 */
#ifndef FAILOVERD_COPY_REWIND_H
#define FAILOVERD_COPY_REWIND_H

#include "copy.h"
#include "core/rewind_rule.h"
#include "postgres/control_file.h"
#include "postgres/replay_check.h"

struct rewind {
	struct copy *copy;
	char restore_command[4096]; /* "" if there is no archive */
	struct control_file own, source;
	struct timeline_history history; /* of this node */
	/* This is the last checkpoint before the fork; replay begins there. */
	struct checkpoint_record checkpoint;
	struct rewind_facts facts;
	struct replay_check replay;
};

/* ---- own_wal.c: reading this node's WAL ---- */

/* Returns a reader that lacks only its visit function.  Its arg is rewind. */
struct wal_reader own_wal_reader(struct rewind *rewind);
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
/* Notes the facts that a record of the source's WAL since the fork shows. */
void changed_pages_check_source(struct rewind *rewind,
    const struct decoded_record *record);

#endif
