/*
 * generations.h - takes an agent from one generation of the cluster to a later one.
 * Maintains local->generations.
 *
 * A member that hears of a later generation stops for good.  With sites it then
 * asks for a member ID of that generation, as if it had lost its state.  It keeps
 * that state until it has stored the new one, so that force-quorum can be run on it
 * if the later generation is lost.
 */
#ifndef FAILOVERD_GENERATIONS_H
#define FAILOVERD_GENERATIONS_H

#include "membership/state_rollback.h"

void generations_note(const struct local *local, struct other_side *side,
    const char *node);
/* The callback "generation" of peer.h.  Its arg is the struct links. */
void generations_hear(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN]);
/*
 * A side with a majority does not stop for a node that it has removed.  The first
 * function is the callback that tells that node, which then calls the second.
 */
bool generations_has_removed(void *arg, const struct peer_hello *hello,
    struct peer_refusal *refusal);
void generations_yield_to(struct local *local, const char *node);
/* Sets the old state aside, in memory only, before a member ID is taken. */
void generations_leave(struct local *local);
/* Goes on with what is stored, as after a restart of the agent.  Blocks. */
void generations_reopen(struct local *local);
/*
 * Must be called in every main loop iteration; is_stopped is about PostgreSQL.
 * Returns true if this node's identity has changed since the last call.
 */
bool generations_turn(struct standing *standing, bool is_stopped);

#endif
