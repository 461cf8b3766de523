/*
 * state_dropped.c - the members that force-quorum has dropped.
 *
 * Without this list, two sides that have dropped each other would never meet.
 */
#include "state_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "state_codec.h"

const struct dropped *
state_dropped_named(const struct state *state, const char *name)
{
	for (uint32_t i = 0; i < state->dropped_count; i++)
		if (strcmp(state->dropped[i].name, name) == 0)
			return &state->dropped[i];
	return NULL;
}

bool
state_forget_dropped(struct state *state, uint32_t id)
{
	const uint32_t count = state->dropped_count;

	state->dropped_count = 0;
	for (uint32_t i = 0; i < count; i++)
		if (state->dropped[i].id != id)
			state->dropped[state->dropped_count++] =
			    state->dropped[i];
	return state->dropped_count < count;
}

static void
remember(struct state *state, const struct member *member)
{
	struct dropped *dropped;

	if (state->dropped_count == DROPPED_MAX)
		state_forget_dropped(state, state->dropped[0].id);
	dropped = &state->dropped[state->dropped_count++];
	dropped->id = member->id;
	memcpy(dropped->name, member->name, sizeof(dropped->name));
	memcpy(dropped->address, member->address, sizeof(dropped->address));
	memcpy(dropped->keys[0], member->key_hash, sizeof(dropped->keys[0]));
	memcpy(dropped->keys[1], member->next_key, sizeof(dropped->keys[1]));
}

/* The voters are added last, so that a full list keeps them. */
void
state_remember_dropped(struct state *state, uint32_t survivor_id)
{
	if (state->level < LEVEL_RECOVERY || RULE_OFF("dropped-remembered"))
		return;
	for (int votes = 0; votes <= 1; votes++)
		for (uint32_t i = 0; i < state->member_count; i++)
			if (state->members[i].id != survivor_id &&
			    state->members[i].voter == votes)
				remember(state, &state->members[i]);
}

/* A host whose name was given to another one may still run. */
void
state_replace_dropped(struct state *state, const struct member *added)
{
	for (uint32_t i = state->dropped_count; i > 0; i--) {
		struct dropped *dropped = &state->dropped[i - 1];

		if (strcmp(dropped->address, added->address) == 0)
			state_forget_dropped(state, dropped->id);
		else if (strcmp(dropped->name, added->name) == 0)
			snprintf(dropped->name, sizeof(dropped->name),
			    "old-%.*s", NAME_MAX_LEN - 4, added->name);
	}
}

void
format_dropped(struct codec *codec, struct state *state)
{
	const uint32_t count = codec_count(codec, &state->dropped_count, 1,
	    DROPPED_MAX);

	for (uint32_t i = 0; i < count; i++) {
		struct dropped *dropped = &state->dropped[i];

		codec_u32(codec, &dropped->id);
		codec_string(codec, dropped->name, sizeof(dropped->name));
		codec_string(codec, dropped->address, sizeof(dropped->address));
		codec_bytes(codec, dropped->keys, sizeof(dropped->keys));
	}
}
