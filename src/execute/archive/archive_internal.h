/*
 * archive_internal.h - what a node keeps in mind for the archive.
 */
#ifndef FAILOVERD_ARCHIVE_INTERNAL_H
#define FAILOVERD_ARCHIVE_INTERNAL_H

#include "core/report.h"
#include "execute/archiver.h"
#include "execute/work_archive.h"

struct archiver {
	struct report_archive report;
	uint64_t applied;		/* as of this entry: */
	struct archive_lacks overdue;
	uint64_t mark;			/* of those, ... */
	monotime_t marked;		/* ... since then */
	lsn_t due;
	uint64_t restore_epoch;		/* the last that it has seen */

	struct {
		bool under_way;
		bool tidy;		/* nothing is set aside */
		monotime_t ended;
		lsn_t needed;		/* see struct unarchived_search */
	} search;

	struct {
		struct child *child;
		struct wal_range file;	/* under way, or tried last */
		struct wal_range next;	/* timeline 0 = to be searched for */
		bool next_is_aside;
		monotime_t not_before;
		/* It has failed so often while the archive took others. */
		struct wal_range refused;
		uint32_t refusals;
		int64_t noted_us;
	} push;

	struct {
		lsn_t at;		/* the slot was moved there ... */
		monotime_t moved;	/* ... then */
		lsn_t given_up;		/* nothing before it is kept */
		monotime_t gave_up;
		bool wants_room;	/* a checkpoint is to follow */
	} slot;
};

/* ---- archiver.c ---- */
/* Every turn, whatever the order. */
void	archiver_turn(struct execute *ex);
void	archiver_end(struct execute *ex);
/* For the coordinator; without room it is not, and is pushed once more. */
void	archiver_note(struct execute *ex, uint32_t segment_bytes,
	    struct wal_range wal, bool lost);

/* ---- archiver_push.c ---- */
void	archiver_push_turn(struct execute *ex);
/* For the task that precedes a rewind or a copy, and what came of it. */
void	archiver_fill_keep(const struct execute *ex,
	    struct unarchived_keep *keep);
void	archiver_kept(struct execute *ex, const struct unarchived_keep *keep);

/* ---- archiver_slot.c ---- */
bool	archiver_has_slot(const struct state *state);
/* Of a running server: true when a step has begun. */
bool	archiver_slot_turn(struct execute *ex);
/* The same of a primary: a file for a command that has yet to be tried. */
bool	archiver_trial_turn(struct execute *ex);

#endif
