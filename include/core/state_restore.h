/*
 * state_restore.h - what the cluster agreed about a copy of the database as it
 * once was, and about going on from it.
 *
 * The copy has a timeline that no failover takes; that number is its name.  To
 * go on from it is an epoch of its own, which only its node can prove to hold,
 * and a seal for the next one: from there on it is an ordinary promotion.
 */
#ifndef FAILOVERD_STATE_RESTORE_H
#define FAILOVERD_STATE_RESTORE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"

/* The args of the switchover that stops the primary for it. */
#define RESTORE_JOB	"restore"

enum restore_step {
	RESTORE_NONE,
	RESTORE_MAKING,
	RESTORE_READY,		/* people may look */
	RESTORE_TAKEN		/* it is carried through */
};

struct restore {
	uint8_t step;
	bool failed;		/* the last one, now that there is none */
	uint32_t member_id;
	uint32_t timeline;
	uint32_t parent;	/* READY: the timeline that it has left ... */
	lsn_t fork;		/* ... there */
	uint32_t closed_for;	/* job for which its server has been stopped */
	/* TAKEN: */
	uint64_t epoch;
	int64_t taken_us;	/* unix time */
	uint32_t left_timeline;	/* of the database that is given up ... */
	lsn_t left_end;		/* ... whose commits are archived up to there; 0
				 * = nobody knows, and its primary may live */
	char plan[PLAN_MAX_LEN + 1];	/* JSON, for failover-backup */
	char text[TEXT_MAX_LEN + 1];	/* where it stands */
};

enum restore_change {
	RESTORE_BEGIN = 1,	/* timeline: the newest in the repository */
	RESTORE_SAY,
	RESTORE_MADE,
	RESTORE_FAIL,
	RESTORE_CLOSE,
	RESTORE_CANCEL,
	RESTORE_TAKE,		/* rests on a version */
	RESTORE_END
};

/* CMD_RESTORE */
struct restore_news {
	uint8_t change;		/* enum restore_change */
	uint32_t stop_ms;	/* TAKE: what stopping the primary took */
	uint64_t lost_bytes;	/* TAKE */
	struct restore restore;	/* those fields that change */
};

struct job;
struct state;

/* The running switchover if it is for a restore; else NULL. */
const struct job *state_restore_job(const struct state *state);

#endif
