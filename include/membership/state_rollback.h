/*
 * state_rollback.h - detects Raft stores that were rolled back to an earlier
 * state, for example from a snapshot.  A peer with such a store is refused, and
 * this node discards its own store in that case.  Maintains local->stores.
 */
#ifndef FAILOVERD_STATE_ROLLBACK_H
#define FAILOVERD_STATE_ROLLBACK_H

#include "membership/links.h"

struct standing_callbacks {
	/*
	 * Returns the WAL position that this node would stream from, or 0 if
	 * the position is unknown.
	 */
	lsn_t (*own_wal)(void *arg);
	/*
	 * Called after the state was discarded, to drop everything derived from
	 * it.
	 */
	void (*forget)(void *arg);
};

/* The caller sets the first four members and zeroes the rest. */
struct standing {
	struct local *local;
	struct links *links;
	const struct standing_callbacks *callbacks;
	void *arg;

	/* store generation last announced to all peers, and to the voters */
	uint64_t store_told, store_sworn;
	monotime_t store_told_at;
	lsn_t wal_told;
};

/*
 * Returns false and fills in refusal if the peer's store is older than a
 * generation that was seen before.
 */
bool standing_judge(const struct local *local, const struct peer_hello *hello,
    struct peer_refusal *refusal);
/*
 * Returns the start time that identifies the last agent process seen for this
 * member, or 0 if none was seen.
 */
uint64_t standing_start(const struct local *local, uint32_t member_id);
void standing_heard(struct local *local, uint32_t member_id,
    uint64_t agent_start, uint64_t generation);
/*
 * Handles a FRAME_STORE, in which a peer announces its store generation and WAL
 * position.  link may be NULL.
 */
void standing_frame(struct local *local, const struct agent_link *link,
    const uint8_t *data, size_t len);
/*
 * Announces a new store generation to the voters.  Call this function before
 * sending any message that may depend on a write to the store.
 */
void standing_speak(struct standing *standing);
/*
 * Announces this node's store generation and WAL position to the peers.
 * Discards the store if it was found to be rolled back.
 */
void standing_turn(struct standing *standing);

#endif
