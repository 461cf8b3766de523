/*
 * generation.c - judges the claim of a peer that force-quorum was run.
 *
 * The forced side may have changed all its keys and hosts since, so an unknown key
 * has to count.  The claim of a member that was removed must never stop the cluster,
 * nor that of an unknown key while all nodes that could have been forced are present.
 */
#include "core/generation.h"

#include <string.h>

#include "core/mutant.h"
#include "core/texts.h"

#define LOST_KEY       "addresses"
#define LOST_CALLED_US (INT64_C(365) * 24 * 3600 * 1000000)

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

bool
generation_yields_to_removal(const struct state *state, const char *node,
    int64_t now_us)
{
	const struct member *member = state_member_named(state, node);
	struct section_row lost;

	generation_lost_addresses(state, now_us, &lost);
	return state->dropped_count > 0 ||
	    (member != NULL && member->given_up) ||
	    (lost.value[0] != '\0' && !RULE_OFF("forced-side-yields"));
}

bool
generation_needs_timeline(const struct state *state, uint32_t survivor_id)
{
	return repository_is_set(state, 0) &&
	    state_phase(state) == REIGN_OPEN &&
	    state_reign(state)->primary_id == survivor_id &&
	    state_replacing_job(state) == NULL && !RULE_OFF("forced-timeline");
}

void
generation_lost_addresses(const struct state *state, int64_t now_us,
    struct section_row *row)
{
	(void)section_find(&state->sections, SECTION_LOST_ADDRESSES, LOST_KEY,
	    row);
	if (row->until_us <= now_us || RULE_OFF("removed-is-called"))
		*row = (struct section_row){ SECTION_LOST_ADDRESSES,
			.key = LOST_KEY };
}

bool
generation_forget_lost(struct section_row *row, const char *address)
{
	for (char *at = row->value, *next; *at != '\0'; at = next) {
		const size_t len = strcspn(at, " ");

		next = at + len + (at[len] == ' ');
		if (len == strlen(address) && memcmp(at, address, len) == 0) {
			memmove(at, next, strlen(next) + 1);
			return true;
		}
	}
	return false;
}

/* A full row gives up its oldest addresses. */
void
generation_add_lost(const struct state *state, uint32_t survivor_id,
    int64_t now_us, struct section_row *row)
{
	generation_lost_addresses(state, now_us, row);
	row->until_us = now_us + LOST_CALLED_US;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const char *address = state->members[i].address, *second;

		(void)generation_forget_lost(row, address);
		if (state->members[i].id == survivor_id)
			continue;
		while (strlen(row->value) + strlen(address) >=
			SECTION_VALUE_MAX &&
		    (second = strchr(row->value, ' ')) != NULL)
			memmove(row->value, second + 1, strlen(second));
		text_append(row->value, sizeof(row->value), "%s ", address);
	}
}
