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

	/*
	 * write count of the state file that was last announced to all peers,
	 * and to the voters
	 */
	uint64_t store_told, store_sworn;
	monotime_t store_told_at;
	lsn_t wal_told;
};

/*
 * Returns false and fills in refusal if the peer's state file has a lower write
 * count than was seen before, which means that the file was rolled back.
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
/* Remembers the time of the last frame on a link that has ended. */
void standing_link_ended(struct local *local, const struct agent_link *link);
/* Returns when this agent last received a frame from the member, or never. */
monotime_t standing_last_frame(const struct local *local, uint32_t member_id);
/* Drops the links and other state that belong to this node's old member ID. */
void standing_start_anew(struct standing *standing);
/* Discards this node's state, after which it waits for a new member ID. */
void standing_discard(struct standing *standing);
/*
 * Handles a FRAME_STORE, in which a peer announces its WAL position and the
 * write count (generation) of its state file.  link may be NULL.
 */
void standing_frame(struct local *local, const struct agent_link *link,
    const uint8_t *data, size_t len);
/*
 * Announces the new write count of this node's state file to the voters.  Call
 * this function before sending any message that may depend on a write to that
 * file.
 */
void standing_speak(struct standing *standing);
/*
 * Announces this node's WAL position and the write count of its state file to
 * the peers.  Discards the state if the file was found to be rolled back.
 */
void standing_turn(struct standing *standing);

#endif
