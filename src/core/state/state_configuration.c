/*
 * state_configuration.c - applies a change of the cluster-wide PostgreSQL
 * configuration.
 *
 * A change must never overwrite another change that its author has not seen,
 * and must never refer to a text that is stored on only a minority of the
 * voters.
 */
#include "core/state_configuration.h"

#include <string.h>

#include "core/mutant.h"
#include "state_codec.h"
#include "state_internal.h"

bool
configuration_id_equals(const struct configuration_id *a,
    const struct configuration_id *b)
{
	return a->version == b->version && a->taken_back == b->taken_back &&
	    memcmp(a->digest, b->digest, sizeof(a->digest)) == 0;
}

static bool
is_stored_by_majority(const struct state *state,
    const struct configuration_change *change)
{
	uint32_t i, voters = 0, holders = 0;

	for (i = 0; i < state->member_count; i++) {
		if (!state->members[i].voter)
			continue;
		voters++;
		holders += id_is_among(state->members[i].id, change->holders,
		    change->holder_count);
	}
	return holders > voters / 2 || RULE_OFF("configuration-stored");
}

bool
state_apply_configuration(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct configuration_change *change = &command->u.configuration;
	struct configuration_id *agreed = &state->configuration;
	uint32_t i;

	(void)index;
	if (change->id.version != agreed->version + 1 &&
	    !RULE_OFF("configuration-in-turn"))
		return state_ignored(why,
		    "the configuration was changed by someone else at the same "
		    "time");
	if (!change->id.taken_back && !is_stored_by_majority(state, change))
		return state_ignored(why,
		    "the configuration is not stored on a majority of the "
		    "voters");
	if (change->id.taken_back &&
	    (agreed->version == 0 || agreed->taken_back ||
		memcmp(agreed->digest, change->id.digest,
		    sizeof(agreed->digest)) != 0))
		return state_ignored(why,
		    "there is no configuration change to "
		    "revert");
	*agreed = change->id;
	for (i = 0; i < change->event_count; i++)
		state_add_event(state, command->time_us, change->events[i]);
	return true;
}

void
format_configuration_id(struct codec *codec, struct configuration_id *id)
{
	codec_u64(codec, &id->version);
	codec_bytes(codec, id->digest, sizeof(id->digest));
	codec_bool(codec, &id->taken_back);
}

void
format_configuration_change(struct codec *codec,
    struct configuration_change *change)
{
	uint32_t i, count;

	format_configuration_id(codec, &change->id);
	count = codec_count(codec, &change->holder_count, 1, MEMBERS_MAX);
	for (i = 0; i < count; i++)
		codec_u32(codec, &change->holders[i]);
	count = codec_count(codec, &change->event_count, 1,
	    CONFIGURATION_EVENTS_MAX);
	for (i = 0; i < count; i++)
		codec_string(codec, change->events[i],
		    sizeof(change->events[i]));
}
