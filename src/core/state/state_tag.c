/*
 * state_tag.c - tags and marks of members as agreed.
 *
 * A tag is the operator's, a mark is the coordinator's.  Never agrees to an
 * upstream that would lead a node back to itself.
 */
#include "state_internal.h"

#include <stdio.h>

#include "core/tags.h"

/* What was decided with another answer in mind is over. */
bool
state_apply_member_tag(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.tag.id);
	char errmsg[ERRMSG_MAX];

	(void)index;
	if (tag_check(state, command->u.tag.id, command->u.tag.tag,
	    command->u.tag.value, errmsg) != 0)
		return state_ignored(why, "%s", errmsg);
	tag_set(member, command->u.tag.tag, command->u.tag.value);
	/* First it has to leave the synchronous set. */
	if (command->u.tag.tag == TAG_UPSTREAM) {
		state_clear_site_upstreams(state, member->id);
		member->direct = member->upstream_id != 0 ? DIRECT_UPSTREAM :
		    DIRECT_NOT;
		member->direct_us = command->time_us;
	}
	state->version++;
	return true;
}

static bool
mark_direct(struct member *member, const struct command *command, char *why)
{
	if (command->u.mark.value > DIRECT_FAILED ||
	    tag_wanted_upstream(member) == 0 ||
	    member->direct == command->u.mark.value)
		return state_ignored(why, "the upstream that %s streams from "
		    "does not need to change", member->name);
	member->direct = command->u.mark.value;
	member->direct_us = command->time_us;
	return true;
}

static bool
mark_lagging(struct member *member, const struct command *command, char *why)
{
	if (command->u.mark.value > 1 ||
	    member->lagging == (command->u.mark.value != 0))
		return state_ignored(why, "the lag of %s is already recorded",
		    member->name);
	member->lagging = command->u.mark.value != 0;
	member->lagging_us = command->time_us;
	return true;
}

bool
state_apply_member_mark(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = state_member_by_id(state,
	    command->u.mark.id);

	(void)index;
	if (member == NULL)
		return state_ignored(why, "no member has id %u",
		    command->u.mark.id);
	switch (command->u.mark.mark) {
	case MARK_DIRECT:
		return mark_direct(member, command, why);
	case MARK_LAGGING:
		return mark_lagging(member, command, why);
	default:
		return state_ignored(why, "unrecognized member status flag %u",
		    command->u.mark.mark);
	}
}

void
state_replace_upstream(struct state *state, uint32_t old_id, uint32_t new_id)
{
	uint32_t i;

	state_clear_site_upstreams(state, old_id);
	if (new_id != 0)
		state_clear_site_upstreams(state, new_id);
	for (i = 0; i < state->member_count; i++) {
		struct member *member = &state->members[i];

		if (member->upstream_id != old_id || old_id == 0)
			continue;
		member->upstream_id = new_id;
		if (new_id == 0)
			member->direct = DIRECT_NOT;
	}
}

void
state_follow_directly(struct state *state, const struct command *command)
{
	uint32_t i, primary_id = command->u.promote.primary_id;
	char text[EVENT_TEXT_MAX + 1];

	state_clear_site_upstreams(state, 0);
	for (i = 0; i < state->member_count; i++) {
		struct member *member = &state->members[i];

		if (member->upstream_id == 0 || member->direct != DIRECT_NOT)
			continue;
		member->direct = DIRECT_UPSTREAM;
		member->direct_us = command->time_us;
		if (member->id == primary_id ||
		    member->upstream_id == primary_id)
			continue;
		snprintf(text, sizeof(text), "%s streams directly from the new "
		    "primary until its upstream %s is streaming again",
		    member->name,
		    state_name(member->upstream_id, state));
		state_add_event(state, command->time_us, text);
	}
}
