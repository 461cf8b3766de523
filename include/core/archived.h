/*
 * archived.h - which WAL files the cluster knows to be archived, and which are
 * missing.
 *
 * The "line" is the WAL that leads to the current primary: the history files
 * and, for each segment, the file of the newest timeline that contains part of
 * the segment.  The primary's archiver pushes its own timeline in order.  A
 * file that this archiver will never reach is overdue, and is pushed by the
 * agent of a node that has the file.
 */
#ifndef FAILOVERD_ARCHIVED_H
#define FAILOVERD_ARCHIVED_H

#include <stdint.h>

#include "core/limits.h"
#include "core/wal_file.h"

struct state;

/* Result of testing whether archive_command accepts the same file twice. */
enum archive_trial {
	TRIAL_NOT_YET,
	TRIAL_PASSED,
	TRIAL_REFUSED
};

/*
 * A range of files that were pushed.  An empty range reports only the position
 * that the archiver has reached.
 */
struct archive_note {
	struct wal_range wal;
	/* the WAL files in this range were never archived, and never will be */
	bool lost;
};

/* A node's report on archived files; also the body of CMD_ARCHIVED. */
struct archive_notes {
	uint32_t segment_bytes; /* WAL segment size; 0 = not known */
	uint32_t count;
	struct archive_note list[ARCHIVE_NOTES_MAX];
	/*
	 * whether archive_command accepts the same file twice (enum
	 * archive_trial)
	 */
	uint8_t trial;
};

struct archived_range {
	struct wal_range wal;
	/*
	 * unix time at which the range was declared lost; 0 = the range is
	 * archived
	 */
	int64_t lost_us;
};

/* The archive's part of the replicated state; all 0 without archive_command. */
struct archived {
	uint32_t segment_bytes;
	/*
	 * WAL before this LSN is not tracked; 0 = nothing has been offered to
	 * the archive yet
	 */
	lsn_t from;
	uint32_t count;
	struct archived_range ranges[ARCHIVED_MAX];
	int64_t noted_us;    /* unix time of the last addition */
	uint64_t lost_files; /* total number of files declared lost */
	uint32_t pusher_id;  /* member that pushes overdue files; 0 = none */
	int64_t pusher_us;   /* unix time when pusher_id was set */
	/*
	 * whether the current archive_command accepts the same file twice (enum
	 * archive_trial)
	 */
	uint8_t trial;
};

/* The files that recovery needs and the archive does not have, oldest first. */
struct archive_gaps {
	uint32_t segment_bytes;
	uint32_t count;
	struct archive_gap {
		struct wal_range wal;
		/* start of the range's timeline; 0 for the first timeline */
		lsn_t begin;
		/*
		 * true if `begin` is the exact LSN, false if only its segment
		 * is known
		 */
		bool exact;
	} list[ARCHIVE_GAPS_MAX];
};

/*
 * Returns true if archive_command is set and all members can track the archive.
 */
bool archived_is_kept(const struct state *state);
/* Returns a hash of archive_command, never 0. */
uint64_t archived_command_mark(const struct state *state);
/* Returns a hash of the text, which is never 0. */
uint64_t archived_text_mark(const char *text);
/*
 * Tells whether PostgreSQL ran the cluster's current archive_command for the
 * named file; it runs the previous one until it has reloaded its configuration.
 * mark is archived_text_mark() of the line that it ran, or 0 from the
 * failoverd-archive of an earlier release, which is taken to be current.
 */
bool archived_command_is_current(const struct state *state, const char *run_dir,
    const char *name, uint64_t mark);
/* Returns true if the whole range is already recorded as archived or lost. */
bool archived_knows(const struct archived *archived, struct wal_range wal);
bool archived_is_noted(const struct archive_notes *notes,
    struct wal_range file);
/*
 * Returns the start of the next segment that the primary's archiver will push,
 * or 0 if that is not known.
 */
lsn_t archived_due(const struct state *state);

/*
 * Lists the overdue WAL files, which the primary's archiver will never push.
 * During a promotion this list is empty, as is the list from
 * archived_missing().
 */
void archived_overdue(const struct state *state, struct archive_gaps *lacks);
/*
 * Lists all unarchived files, including those not yet due or not yet written.
 */
void archived_missing(const struct state *state, struct archive_gaps *lacks);
/* Returns the start of the first of those segments, or 0. */
lsn_t archived_complete(const struct state *state);
/* Returns a nonzero hash that identifies a list of unarchived WAL files. */
uint64_t archived_mark(const struct archive_gaps *lacks);
uint64_t archived_file_count(const struct archive_gaps *lacks);

/*
 * Returns true if the file is part of the WAL that leads to the current
 * primary.  Timelines older than the cluster are assumed to be part of it.
 */
bool archived_is_on_line(const struct state *state, struct wal_range file);
/*
 * Returns true if the cluster is responsible for archiving the file, whether or
 * not the file has been archived yet.
 */
bool archived_is_tracked(const struct state *state, struct wal_range file);

#endif
