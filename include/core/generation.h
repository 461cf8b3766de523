/*
 * generation.h - whether a peer is believed that says that force-quorum has begun
 * another generation.  Pure.
 */
#ifndef FAILOVERD_GENERATION_H
#define FAILOVERD_GENERATION_H

#include "core/state.h"

/* The peer has a certificate from the cluster's CA, and knows the cluster's ID. */
struct generation_claim {
	const char *node;
	const uint8_t *key_hash;
	uint32_t
	    forced_by;	 /* the member on which the command ran; 0 = not said */
	bool is_expired; /* its certificate */
	/* by the index of each member: it is this node, or answers this node */
	bool is_present[MEMBERS_MAX];
};

bool generation_is_believed(const struct state *state,
    const struct generation_claim *claim);
/*
 * Returns true if the side that was forced on own_id stops writing when it meets
 * a side of the same generation.  That is so for exactly one of the two.
 */
bool generation_yields(uint32_t own_id, uint32_t other_id);
/*
 * Returns true if this side stops writing when the named node answers that its
 * side has removed this one.  Only a side that force-quorum has made does so.
 */
bool generation_yields_to_removal(const struct state *state, const char *node,
    int64_t now_us);

/*
 * Returns true if force-quorum on the primary must end its epoch.  A restore follows
 * the newest timeline, which would be that of a failover on the side given up.
 */
bool generation_needs_timeline(const struct state *state, uint32_t survivor_id);

/*
 * The addresses that the other members had at a force-quorum are called for a
 * year, so that those members stop even if they were removed meanwhile.  They are
 * the value of one row, with blanks between them.
 */
void generation_lost_addresses(const struct state *state, int64_t now_us,
    struct section_row *row);
/* Makes the row that goes with the command of a force-quorum. */
void generation_add_lost(const struct state *state, uint32_t survivor_id,
    int64_t now_us, struct section_row *row);
/* Takes an address out of the row.  Returns false if it was not there. */
bool generation_forget_lost(struct section_row *row, const char *address);

#endif
