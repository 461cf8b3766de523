/*
 * state_rollback.h - stores that went back in time: those of others are
 * refused, the own is given up.  Keeps local->stores.
 */
#ifndef FAILOVERD_STATE_ROLLBACK_H
#define FAILOVERD_STATE_ROLLBACK_H

#include "membership/links.h"

struct standing_callbacks {
	/* What this node would stream from; 0 = not known. */
	lsn_t (*own_wal)(void *arg);
	/* The state was given up: so is all that rests on it. */
	void (*forget)(void *arg);
};

/* Zeroed but for the first four. */
struct standing {
	struct local *local;
	struct links *links;
	const struct standing_callbacks *callbacks;
	void *arg;

	uint64_t store_told, store_sworn;	/* to all, to the voters */
	monotime_t store_told_at;
	lsn_t wal_told;
};

/* False, with the refusal, when this peer's store was further once. */
bool	standing_judge(const struct local *local,
	    const struct peer_hello *hello, struct peer_refusal *refusal);
/* The run of the agent that was heard last as that member; 0 = none. */
uint64_t standing_start(const struct local *local, uint32_t member_id);
void	standing_heard(struct local *local, uint32_t member_id,
	    uint64_t agent_start, uint64_t generation);
/* A FRAME_STORE; link may be NULL. */
void	standing_frame(struct local *local, const struct agent_link *link,
	    const uint8_t *data, size_t len);
/* Before anything is said to anybody that may rest on a write. */
void	standing_speak(struct standing *standing);
/*
 * Tells the others how far our store and our WAL are; gives up a store that
 * went back.
 */
void	standing_turn(struct standing *standing);

#endif
