/*
 * state_member.h - the replicated state of one member.
 *
 * The functions that look up a member are in state.h.
 */
#ifndef FAILOVERD_STATE_MEMBER_H
#define FAILOVERD_STATE_MEMBER_H

#include <stdint.h>

#include "core/limits.h"

/*
 * State of the replication slots that keep WAL for a member on the other nodes.
 */
enum member_slot {
	SLOT_KEPT,
	SLOT_DROPPED, /* the member was absent for too long */
	/* the member is back but is not streaming yet */
	SLOT_REMADE
};

enum member_phase {
	MEMBER_JOINING = 1, /* added, but its agent has not connected yet */
	MEMBER_CLONING,	    /* agent connected; data is being copied */
	MEMBER_READY,	    /* has streamed, or needs no data (witness) */
	/*
	 * observed: the member votes, but failoverd does not manage its
	 * PostgreSQL
	 */
	MEMBER_WATCHED
};

/* Progress of a member's transition between MEMBER_WATCHED and MEMBER_READY. */
enum handover {
	HANDOVER_NONE,
	HANDOVER_TAKE, /* the member is observed and being adopted */
	/* the member is to be handed back as soon as no commit depends on it */
	HANDOVER_LEAVE,
	/* the member is observed again and being handed back */
	HANDOVER_GIVE
};

struct member {
	uint32_t id; /* member id; never reused */
	/* incarnation of the member's data directory */
	uint32_t incarnation;
	uint8_t phase;
	/* the member votes in the current consensus configuration */
	bool voter;
	bool has_data; /* false for a witness */
	/* tags set by the operator, see tags.h */
	bool no_failover;
	bool no_sync;
	int32_t priority;
	/* member to stream from; 0 = the current primary */
	uint32_t upstream_id;
	uint32_t apply_delay_ms;
	/* status flags set by the coordinator */
	/* why the member bypasses its upstream, if it does (enum direct) */
	uint8_t direct;
	/* unix time when `direct` last changed */
	int64_t direct_us;
	bool lagging;
	int64_t lagging_us;
	char name[NAME_MAX_LEN + 1];
	char address[ADDRESS_MAX_LEN + 1]; /* address of the agent */
	/* address of PostgreSQL; "" for a witness */
	char pg_address[ADDRESS_MAX_LEN + 1];
	uint8_t key_hash[32]; /* hash of the pinned public key */
	/* index of the log entry that made the member ready */
	uint64_t ready_index;
	/*
	 * the member will be removed as soon as it neither votes nor is part of
	 * a cover
	 */
	bool leaving;
	/*
	 * start time of the agent process that was given this id after losing
	 * its state
	 */
	uint64_t renewed_for;
	/*
	 * last recorded write counter of the member's state files; a lower
	 * counter means that the disk was replaced or reverted
	 */
	uint64_t store_generation;
	/*
	 * incarnation under which the data directory is to be cloned again; 0 =
	 * no clone is requested
	 */
	uint32_t reclone;
	/*
	 * number of re-clones in the hour before reclone_us, counted since the
	 * member was last synchronous
	 */
	uint32_t reclone_tries;
	int64_t reclone_us; /* unix time of the last re-clone */
	/*
	 * index of the log entry that ordered a new key; 0 = no new key is
	 * ordered
	 */
	uint64_t key_ordered;
	/* hash of a new key that is also accepted; all 0 = none */
	uint8_t next_key[32];
	uint8_t slot; /* enum member_slot */
	/*
	 * unix time when the agent stopped reporting or the slot was recreated;
	 * 0 = the member is present
	 */
	int64_t away_us;
	/* unix time at which maintenance ends; 0 = not in maintenance */
	int64_t maintenance_us;
	uint8_t handover; /* enum handover */
	/* log index of the last handover step */
	uint64_t handover_index;
	char site[NAME_MAX_LEN + 1]; /* "" = the member has no site */
	/*
	 * standby of the same site that the coordinator chose as upstream, or 0;
	 * always 0 while upstream_id is set
	 */
	uint32_t site_upstream_id;
	/* force-quorum went on without the member, which is not back yet */
	bool given_up;
	/* the operator lets a rewind discard the member's late commits */
	bool discards_commits;
	/*
	 * The member stays stopped on the version that the cluster has left, and
	 * has_data is false meanwhile.
	 */
	bool kept;
	/* unix time when it came with the join secret; 0 = it came otherwise */
	int64_t admitted_us;
	/*
	 * The member came with data but without state, and has not replayed the
	 * primary's WAL since.  The data may be a restored copy with commits of its own.
	 */
	bool unverified;
};

/* Why a member with an upstream streams from the primary for now. */
enum direct {
	DIRECT_NOT, /* the member streams from its upstream */
	/* the upstream is unhealthy, or a new epoch has started */
	DIRECT_UPSTREAM,
	DIRECT_NEEDED, /* the member must acknowledge commits */
	DIRECT_FAILED  /* streaming from the upstream failed */
};

#endif
