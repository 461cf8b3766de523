/*
 * slot_copy_rule.h - decides whether a standby's copy of a logical replication
 * slot may be offered to the consumer after a promotion.
 *
 * A copy skips no change if three things hold.
 * 1. It has not been advanced beyond what the consumer has confirmed.
 * 2. The standby has the WAL from the copy's restart_lsn on, and the files of
 *    pg_logical that belong to that WAL.
 * 3. The standby never replays the removal of a catalog row that the copy needs.
 *
 * Before version 16, PostgreSQL does not check the third.  The proof has two
 * parts.  Up to any moment, the primary has kept all rows from the catalog_xmin
 * that the original slot has at that moment.  Afterwards, the standby's feedback
 * keeps them, for as long as its physical slot has a catalog_xmin that is not
 * newer than the copy's.  So when the feedback begins, the copy must first reach
 * the original's catalog_xmin, and it must do so again after any interruption.
 */
#ifndef FAILOVERD_SLOT_COPY_RULE_H
#define FAILOVERD_SLOT_COPY_RULE_H

#include <stdint.h>

#include "core/lsn.h"

/*
 * Feedback that was seen is relied on for this long.  An agent keeps the feedback
 * of an absent standby for twice as long; see XMIN_AWAY_MS.
 */
#define SLOT_FEEDBACK_MS 15000

/* A row of pg_replication_slots. */
struct slot_position {
	uint64_t
	    identity; /* hash of database, plugin and two_phase; 0 = none */
	lsn_t restart, confirmed;
	uint32_t catalog_xmin;
};

struct slot_feedback {
	uint64_t route; /* hash of the epoch and the standby's upstreams */
	uint32_t
	    catalog_xmin; /* the newest along that route; 0 = one has none */
	int64_t seen_ms;
};

/* What is known of one copy.  It begins as all zeros. */
struct slot_proof {
	uint64_t route;
	int64_t seen_ms;
	uint32_t needed_xmin;
	bool was_behind; /* The copy has been seen at or behind the original. */
	bool has_wal;	 /* The caller has verified the second condition. */
};

enum slot_verdict {
	SLOT_COPY_USABLE,
	SLOT_COPY_NEEDS_FEEDBACK,
	SLOT_COPY_NEEDS_ADVANCE,
	SLOT_COPY_USELESS
};

/* The facts must have been read in the order of the parameters. */
enum slot_verdict slot_copy_judge(struct slot_proof *proof,
    const struct slot_feedback *feedback, const struct slot_position *original,
    const struct slot_position *copy);
/*
 * The catalog_xmin of a physical slot only moves forward, unless the standby stops
 * its feedback.  Returns true if only that can make the copy usable, because the
 * feedback for other copies has passed a slot that stands still.
 */
bool slot_copy_is_overtaken(uint32_t feedback_xmin,
    const struct slot_position *original, const struct slot_position *copy);
/* Returns the position to which the copy may be advanced. */
lsn_t slot_copy_target(const struct slot_position *original,
    const struct slot_position *copy, lsn_t replayed);

/*
 * This file in a slot's directory holds its struct slot_mark.  PostgreSQL removes
 * it with the slot, and neither a backup nor a rewind copies it.
 */
#define SLOT_MARK_FILE "failoverd"

/* The verdict as it is stored beside the slot.  The letters are a format. */
enum slot_mark_kind {
	SLOT_UNMARKED =
	    0, /* The slot is the user's, or PostgreSQL copies it. */
	SLOT_MARK_ORIGINAL = 'o', /* The node had it as the primary. */
	SLOT_MARK_NEW = 'n',	  /* Replay has not reached the copy yet. */
	SLOT_MARK_UNPROVEN = 'u',
	SLOT_MARK_PROVEN = 'p'
};

struct slot_mark {
	enum slot_mark_kind kind;
	uint64_t epoch;
	int64_t time_ms; /* when the verdict was last confirmed */
};

/* The end of a node's WAL. */
struct slot_wal_end {
	uint64_t epoch;	 /* 0 if it is not in the cluster's history */
	bool is_own;	 /* This node wrote it as the primary. */
	int64_t time_ms; /* when it arrived */
	/* The primary removed no catalog row after this time; 0 = not known. */
	int64_t stopped_ms;
};

/* Returns false if the slot must be dropped before the node is promoted. */
bool slot_may_be_offered(const struct slot_mark *mark,
    const struct slot_wal_end *end);

/* Older minor versions move catalog_xmin too far when a slot is advanced. */
bool slot_version_can_copy(uint32_t server_version);

#endif
