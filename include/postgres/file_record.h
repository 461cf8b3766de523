/*
 * file_record.h - tells whether a stopped server's files are those that the agent
 * left; doubt.h says what follows if they are not.
 *
 * MARKER_FILES has the record.  While the server runs, the agent stamps one
 * directory on each file system with the time whenever pg_control has changed, so
 * a disk from before the last checkpoint has an older stamp.  The guard keeps
 * the present time in MARKER_ALIVE, so a later change to a file is somebody
 * else's.  Once the agent has examined the stopped server, the record also has a
 * digest of the files, which depends on no clock.
 *
 * Times cannot show a write that a disk has lost, so a power cut leaves
 * MARKER_UNPROVED, as do a move of all files and changed files that are accepted.
 * The nodes then compare their pages; see page_record.h.
 *
 * Files without a record are trusted.  All functions block, and return -1 with
 * errmsg on failure.  [worker]
 */
#ifndef FAILOVERD_FILE_RECORD_H
#define FAILOVERD_FILE_RECORD_H

#include "core/doubt.h"
#include "postgres/postgres.h"

/* For this time after the end of a server, only pg_control is examined. */
#define JUST_ENDED_MS 2000

struct file_verdict {
	/* A disk or a permission is missing, and may come back. */
	bool is_unreadable;
	struct report_doubt doubt;
	char reason[TEXT_MAX_LEN + 1]; /* for either */
};

/* For the last two, the caller has just seen the end, or examined the files. */
enum file_scrutiny {
	FILES_EXAMINE,
	FILES_ONLY_RECORD, /* for a later examination */
	FILES_SKIP	   /* A failover may be waiting. */
};

/* Returns false, and has no verdict, if some server is running. */
bool file_record_examine(const struct postgres *pg, enum file_scrutiny scrutiny,
    struct file_verdict *verdict);
/*
 * Must precede every change that a start makes.  The verdict's doubt, if any,
 * then stays until the record is forgotten.
 */
int file_record_begin(const struct postgres *pg,
    const struct file_verdict *verdict, char *errmsg);
/* Reads the doubt with which the server was started, if there is one. */
int file_record_read_doubt(const struct postgres *pg,
    struct file_verdict *verdict, char *errmsg);
/* Must be called every few seconds while the server runs. */
int file_record_stamp(const struct postgres *pg, char *errmsg);
/* Trusts files that somebody else may have changed, until they are compared. */
int file_record_accept(const char *state_dir, char *errmsg);
/* Must be called before failoverd itself replaces or converts the files. */
int file_record_forget(const char *state_dir, char *errmsg);

#endif
