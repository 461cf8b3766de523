/*
 * archived.h - what the cluster knows its archive to have, and so what it
 * lacks.
 *
 * The line is the WAL that leads to the present primary: of each segment the
 * file of the newest timeline that has a part of it, and the history files.
 * The primary's archiver pushes its own timeline in order.  What it will not
 * come to any more is overdue, and is pushed by the agent of a node that has
 * it.
 */
#ifndef FAILOVERD_ARCHIVED_H
#define FAILOVERD_ARCHIVED_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/wal_file.h"

struct state;

/* What came of pushing one file twice. */
enum archive_trial { TRIAL_NOT_YET, TRIAL_PASSED, TRIAL_REFUSED };

/*
 * Files that were pushed.  Without any: the archiver has got as far as there.
 */
struct archive_note {
	struct wal_range wal;
	bool lost;		/* they never will be */
};

/* What a node has to tell, and the command that makes it known. */
struct archive_notes {
	uint32_t segment_bytes;	/* 0 = not known */
	uint32_t count;
	struct archive_note list[ARCHIVE_NOTES_MAX];
	uint8_t trial;		/* enum archive_trial */
};

struct archived_range {
	struct wal_range wal;
	int64_t lost_us;	/* given up then, unix time; 0 = it is there */
};

/* A part of the agreed state; all 0 while there is no archive_command. */
struct archived {
	uint32_t segment_bytes;
	lsn_t from;		/* nothing before it is asked for; 0 = nothing
				 * has been offered to the archive yet */
	uint32_t count;
	struct archived_range ranges[ARCHIVED_MAX];
	int64_t noted_us;	/* unix time of the last addition */
	uint64_t lost_files;	/* in all */
	uint32_t pusher_id;	/* is to push what is overdue; 0 = nobody */
	int64_t pusher_us;	/* since */
	uint8_t trial;		/* enum archive_trial, of the present command */
};

/* Files of the line that the archive lacks, oldest first. */
struct archive_lacks {
	uint32_t segment_bytes;
	uint32_t count;
	struct archive_lack {
		struct wal_range wal;
		lsn_t begin;	/* of that timeline; 0 = it is the first */
		bool exact;	/* else only the segment of begin is certain */
	} list[ARCHIVE_LACKS_MAX];
};

/* Is there a command, and do all members know what to do about it? */
bool	archived_is_kept(const struct state *state);
/* The same for the same archive_command, and never 0. */
uint64_t archived_command_mark(const struct state *state);
/* Would that note add nothing? */
bool	archived_knows(const struct archived *archived, struct wal_range wal);
bool	archived_is_noted(const struct archive_notes *notes,
	    struct wal_range file);
/* The next segment for the primary's archiver; 0 = not known. */
lsn_t	archived_due(const struct state *state);

/* Both find nothing while a promotion is under way. */
void	archived_overdue(const struct state *state,
	    struct archive_lacks *lacks);
/* With what is not due yet, written or not. */
void	archived_lacking(const struct state *state,
	    struct archive_lacks *lacks);
/* The same for the same files, and never 0. */
uint64_t archived_mark(const struct archive_lacks *lacks);
uint64_t archived_file_count(const struct archive_lacks *lacks);

/* Of one file.  Timelines from before the cluster are taken to be. */
bool	archived_is_on_line(const struct state *state, struct wal_range file);
/* Is it among those that somebody answers for, archived or not? */
bool	archived_is_tracked(const struct state *state, struct wal_range file);

#endif
