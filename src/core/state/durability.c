/*
 * durability.c - derives from the settings and the members how many standbys a
 * commit waits for.
 *
 * A node that is merely down or in maintenance must always count, or the cluster
 * would ask for less just when a copy is missing.
 */
#include "core/durability.h"

#include "core/mutant.h"
#include "core/tags.h"

/*
 * A node that is being added has no data yet, and nobody waits for one that
 * leaves or was given up.  Nor may a new name stop all commits by bringing data
 * that cannot stream.
 */
static bool
holds_data(const struct member *member)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    (!member->unverified || member->ready_index != 0) &&
	    !member->leaving &&
	    (!member->given_up || RULE_OFF("given-up-not-required"));
}

bool
durability_has_second_copy(const struct state *state)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		count += holds_data(&state->members[i]);
	return count >= 2;
}

bool
durability_is_auto(const struct settings *settings)
{
	return settings->durability == DURABILITY_PREFERRED &&
	    !settings->durability_is_given;
}

enum durability
durability_in_force(const struct state *state)
{
	const struct reign *reign = state_reign(state);
	uint32_t standbys = 0;

	if (!durability_is_auto(&state->settings) || reign == NULL ||
	    RULE_OFF("three-nodes-require"))
		return (enum durability)state->settings.durability;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		standbys += holds_data(member) && tag_may_acknowledge(member) &&
		    member->handover != HANDOVER_LEAVE &&
		    member->id != reign->primary_id;
	}
	return standbys >= 2 ? DURABILITY_REQUIRED : DURABILITY_PREFERRED;
}

uint8_t
durability_fewest_standbys(const struct state *state)
{
	return durability_is_auto(&state->settings) ?
	    1 :
	    (uint8_t)state->settings.sync_standbys;
}

/* With n standbys, a commit survives the loss of any n nodes. */
static uint32_t
standbys_wanted(const struct state *state)
{
	uint32_t voters = 0;

	if (state->settings.sync_standbys > 1 ||
	    state->settings.sync_standbys_is_given ||
	    RULE_OFF("standbys-follow-voters"))
		return (uint32_t)state->settings.sync_standbys;
	for (uint32_t i = 0; i < state->member_count; i++)
		voters += state->members[i].voter;
	return voters > 0 ? voters - quorum_majority(voters) : 0;
}

uint8_t
durability_standbys_awaited(const struct state *state, uint32_t listed)
{
	const uint32_t wanted = standbys_wanted(state);
	const uint32_t k = wanted < listed ? wanted : listed;
	const uint8_t fewest = durability_fewest_standbys(state);

	return k > fewest ? (uint8_t)k : fewest;
}

bool
durability_lets_primary_go_alone(const struct state *state)
{
	const struct cover *cover = state_cover(state);

	/* After a major upgrade there is no list, but the standbys have the data. */
	return durability_in_force(state) != DURABILITY_REQUIRED ||
	    (durability_is_auto(&state->settings) && state->sync.k == 0 &&
		(cover == NULL || cover->k == 0));
}
