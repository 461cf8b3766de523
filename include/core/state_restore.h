/*
 * state_restore.h - replicated state of a restored copy of the database, and of
 * switching the cluster to that copy.
 *
 * The copy gets a timeline number that no failover will use, and is identified
 * by that number.  Accepting the copy adds an epoch whose WAL only the copy's
 * node has, and seals it.  That node is then promoted as in an ordinary
 * failover.
 */
#ifndef FAILOVERD_STATE_RESTORE_H
#define FAILOVERD_STATE_RESTORE_H

#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"

enum restore_step {
	RESTORE_NONE,
	RESTORE_MAKING,
	RESTORE_READY, /* the copy is open for inspection */
	/* the copy is accepted; this cannot be undone */
	RESTORE_TAKEN
};

struct restore {
	uint8_t step;
	/* the last restore failed; meaningful only in the state RESTORE_NONE */
	bool failed;
	uint32_t member_id;
	uint32_t timeline;
	/* timeline from which the copy branched; set from RESTORE_READY on */
	uint32_t parent;
	lsn_t fork; /* LSN at which the copy branched */
	/* id of the job for which the copy's server was stopped */
	uint32_t closed_for;
	/* The members from epoch to left_end are set from RESTORE_TAKEN on. */
	uint64_t epoch;
	int64_t taken_us;	/* unix time when the copy was accepted */
	uint32_t left_timeline; /* timeline of the previous database */
	/*
	 * the previous database's commits are archived up to this LSN; 0 =
	 * unknown, and its primary may still be running
	 */
	lsn_t left_end;
	char plan[PLAN_MAX_LEN + 1]; /* JSON, for failover-backup */
	char text[TEXT_MAX_LEN + 1]; /* progress message */
};

enum restore_change {
	/* the command's timeline is the newest one in the repository */
	RESTORE_BEGIN = 1,
	RESTORE_PROGRESS,
	RESTORE_MADE,
	RESTORE_FAIL,
	RESTORE_CLOSE,
	RESTORE_CANCEL,
	/*
	 * accept the copy; ignored if the cluster state has changed since the
	 * decision
	 */
	RESTORE_TAKE,
	RESTORE_END
};

/* Body of CMD_RESTORE. */
struct restore_update {
	uint8_t change; /* enum restore_change */
	/* RESTORE_TAKE: time taken to stop the primary */
	uint32_t stop_ms;
	uint64_t lost_bytes;	/* RESTORE_TAKE: amount of WAL discarded */
	struct restore restore; /* only the fields that change are set */
};

#endif
