/*
 * generation.c - judges the claim of a peer that force-quorum was run.
 *
 * The forced side may have changed all its keys and hosts since, so an unknown key
 * has to count.  A member that was removed must never stop the cluster, and neither
 * may any unknown key while all nodes that could have been forced are present.
 */
#include "core/generation.h"

#include <string.h>

#include "core/mutant.h"

static bool
is_dropped_key(const struct state *state, const uint8_t *key_hash)
{
	for (uint32_t i = 0; i < state->dropped_count; i++)
		for (unsigned k = 0; k < 2; k++)
			if (memcmp(state->dropped[i].keys[k], key_hash,
				sizeof(state->dropped[i].keys[k])) == 0)
				return true;
	return false;
}

static bool
could_have_been_forced(const struct state *state,
    const struct generation_claim *claim)
{
	/* A member that joined the other side later has an unknown ID. */
	const bool is_new = claim->forced_by >= state->next_member_id ||
	    state->generation > 1;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if ((member->has_data || member->kept) &&
		    !claim->is_present[i] &&
		    (is_new || member->id == claim->forced_by))
			return true;
	}
	return state->dropped_count > 0;
}

bool
generation_is_believed(const struct state *state,
    const struct generation_claim *claim)
{
	const struct member *member = state_member_named(state, claim->node);

	if ((member != NULL && state_key_is_known(member, claim->key_hash)) ||
	    is_dropped_key(state, claim->key_hash))
		return true;
	return claim->forced_by != 0 && !claim->is_expired &&
	    !state_key_is_revoked(state, claim->key_hash) &&
	    could_have_been_forced(state, claim) &&
	    !RULE_OFF("new-keys-believed");
}

bool
generation_yields(uint32_t own_id, uint32_t other_id)
{
	return own_id < other_id && !RULE_OFF("rival-yields");
}
