/*
 * archive_internal.h - the private state and functions of this folder.
 */
#ifndef FAILOVERD_ARCHIVE_INTERNAL_H
#define FAILOVERD_ARCHIVE_INTERNAL_H

#include "execute/archiver.h"
#include "execute_archive.h"

struct archiver {
	struct report_archive report;
	/* log index that overdue and due reflect */
	uint64_t applied;
	struct archive_gaps overdue;
	uint64_t mark;	   /* hash of the overdue files */
	monotime_t marked; /* when that hash last changed */
	lsn_t due;
	uint64_t restore_epoch; /* epoch of the last known restore */

	struct {
		bool under_way;
		bool tidy; /* no WAL files are set aside */
		monotime_t ended;
		/* first wanted segment in pg_wal, or 0 */
		lsn_t needed;
	} search;

	struct {
		struct child *child;
		struct wal_range file; /* the current or last file */
		/* timeline 0 until a search finds the next file */
		struct wal_range next;
		bool next_is_aside;
		monotime_t not_before;
		/*
		 * The file that the archive keeps rejecting while it accepts
		 * other files, and the number of rejections.
		 */
		struct wal_range refused;
		uint32_t refusals;
		int64_t noted_us;
	} push;

	struct {
		lsn_t at;	  /* LSN the slot was last advanced to */
		monotime_t moved; /* when the slot was last advanced */
		lsn_t given_up;	  /* WAL before this LSN is not kept */
		monotime_t gave_up;
		bool wants_room; /* a checkpoint must free space */
	} slot;
};

/* State of restore_command on a standby, and of lost slots on a primary. */
struct archive_run {
	bool feeds;	       /* restore_command should be in effect */
	lsn_t end;	       /* end of the standby's WAL */
	monotime_t moved;      /* when the standby last made progress */
	monotime_t broken;     /* when the standby was last not streaming */
	monotime_t slots_made; /* when the slots were last created */
	/* Members whose slot was lost and that have not streamed since. */
	uint32_t lost_count;
	uint32_t lost[LOST_SLOTS_MAX];
};

/* What has been done about replication slots since PostgreSQL started. */
struct slots_run {
	uint64_t hash;		 /* hash of the members that were given slots */
	monotime_t retry_at;	 /* when to create and drop slots again */
	monotime_t advanced;	 /* when the slots were last advanced */
	uint64_t switched_epoch; /* last epoch that had a WAL switch */
};

struct archive_part {
	struct { /* the wait ahead of a stop; see archiver_stop.c */
		uint64_t index; /* of the order */
		bool is_over, is_filled;
		bool is_topped_up; /* has begun again after the checkpoint */
		unsigned fills;
		monotime_t filling_since;
		char file[WAL_NAME_MAX];
	} stop;
	struct archiver archiver;
	struct archive_run run;
	struct slots_run slots;
	/* Hash of the last archive_command that was tested by a WAL switch. */
	uint64_t tried_command;
};

/* ---- archiver.c ---- */
/*
 * Records for the coordinator that the WAL was archived or lost.  If the list
 * of notes is full, nothing is recorded and the WAL is pushed again later.
 */
void archiver_note(struct execute *ex, uint32_t segment_bytes,
    struct wal_range wal, bool lost);

/* ---- archiver_push.c ---- */
void archiver_push_turn(struct execute *ex);

/* ---- archiver_slot.c ---- */
/* Returns true if every data node should have the slot ARCHIVE_SLOT. */
bool archiver_has_slot(const struct state *state);

#endif
