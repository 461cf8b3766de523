/*
 * state_member.h - what the cluster agreed about one member.
 *
 * Finding a member in the state is in state.h.
 */
#ifndef FAILOVERD_STATE_MEMBER_H
#define FAILOVERD_STATE_MEMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/* What holds WAL for a member on the others. */
enum member_slot {
	SLOT_KEPT,
	SLOT_DROPPED,		/* it was away for too long */
	SLOT_REMADE		/* it is back and has yet to stream */
};

enum member_phase {
	MEMBER_JOINING = 1,	/* named; its agent is not connected yet */
	MEMBER_CLONING,		/* agent is there; data is being copied */
	MEMBER_READY,		/* has streamed, or needs no data (witness) */
	MEMBER_WATCHED		/* votes; its PostgreSQL is somebody else's */
};

/* Between MEMBER_WATCHED and MEMBER_READY. */
enum handover {
	HANDOVER_NONE,
	HANDOVER_TAKE,		/* watched, and being adopted */
	HANDOVER_LEAVE,		/* ready, until no commit rests on it */
	HANDOVER_GIVE		/* watched, and being given back */
};

struct member {
	uint32_t id;			/* never used twice */
	uint32_t incarnation;		/* of its data directory */
	uint8_t phase;
	bool voter;			/* as the consensus has it */
	bool has_data;			/* false: witness */
	/* tags, see tags.h */
	bool no_failover;
	bool no_sync;
	int32_t priority;
	uint32_t upstream_id;		/* 0 = the primary, whoever that is */
	uint32_t apply_delay_ms;
	/* marks of the coordinator */
	uint8_t direct;			/* enum direct */
	int64_t direct_us;		/* unix time of its last change */
	bool lagging;
	int64_t lagging_us;
	char name[NAME_MAX_LEN + 1];
	char address[ADDRESS_MAX_LEN + 1];	/* agent */
	char pg_address[ADDRESS_MAX_LEN + 1];	/* "" for a witness */
	uint8_t key_hash[32];		/* pinned public key */
	uint64_t ready_index;		/* entry that made it READY */
	bool leaving;			/* to be removed as soon as it neither
					 * votes nor is counted on */
	uint64_t renewed_for;		/* run of its agent (start time) that
					 * got this id for a lost state */
	uint64_t store_generation;	/* its store had come this far when it
				 * was last noted: a lower one is another
				 * disk, or one that went back in time */
	uint32_t reclone;		/* its data directory is to be a copy
					 * made under this incarnation; 0 = it
					 * is what it is */
	uint32_t reclone_tries;		/* since commits waited for it, within
					 * the hour before ... */
	int64_t reclone_us;		/* ... the last one, unix time */
	uint64_t key_ordered;		/* entry that wants a new key of it;
					 * 0 = none is wanted */
	uint8_t next_key[32];		/* accepted as well; 0 = none is */
	uint8_t slot;			/* enum member_slot */
	int64_t away_us;		/* its agent is silent, or its slot
					 * remade, since; 0 = it is there */
	int64_t maintenance_us;		/* somebody works on it until then, unix
					 * time; 0 = nobody does */
	uint8_t handover;		/* enum handover */
	uint64_t handover_index;	/* entry of its last step */
};

/* Why a member with an upstream streams from the primary for now. */
enum direct {
	DIRECT_NOT,		/* it streams from its upstream */
	DIRECT_UPSTREAM,	/* that is not well, or there is a new epoch */
	DIRECT_NEEDED,		/* it has to acknowledge commits */
	DIRECT_FAILED		/* it could not stream from there */
};

#endif
