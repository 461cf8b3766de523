/*
 * decide_level.c - what keeps programs and disks of different ages apart.
 *
 * An upgrade can be taken back until the cluster's level rises.  So a level
 * rises only when a command first needs it (request_awaits_level()), unless it
 * is listed here, and only when every member has said that it understands it.
 * A member that has not been heard understands nothing new.  And it is noted
 * now and then how far the store of each member has come.
 */
#include "decide_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"

/*
 * Every entry is itself a write at every member, so the note comes rarely;
 * and it stays behind what was heard, so that no greeting that was long on
 * its way looks like a store that has gone back.
 */
#define STORE_SLACK	256u

/* 0 = not known. */
static uint32_t
level_understood(const struct state *state, const struct view *view)
{
	const struct hearing *hearing;
	uint32_t i, level = state->member_count > 0 ? UINT32_MAX : 0;

	for (i = 0; i < state->member_count; i++) {
		hearing = view_of(view, state->members[i].id);
		if (hearing == NULL && !RULE_OFF("level-of-all"))
			return 0;
		if (hearing != NULL && hearing->report.level < level)
			level = hearing->report.level;
	}
	return level;
}

bool
decide_level_is_understood(const struct state *state, const struct view *view,
    uint32_t level)
{
	return level_understood(state, view) >= level;
}

bool
decide_setting_is_understood(const struct state *state, const struct view *view,
    const struct setting_row *row)
{
	const struct hearing *first = view_of(view, state->members[0].id);

	if (row->storage != SETTING_REQUIRED)
		return true;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct hearing *other = view_of(view, state->members[i].id);

		if (first == NULL || other == NULL || strcmp(
		    first->report.agent_version, other->report.agent_version) != 0)
			return false;
	}
	return true;
}

static bool
has_archive_command(const struct settings *settings)
{
	return settings->archive_command[0] != '\0';
}

/* The only levels that rise by themselves, in ascending order, and when. */
static const struct {
	uint32_t level;
	bool (*is_needed)(const struct settings *settings);
} automatic_levels[] = {
	{ LEVEL_ARCHIVE, has_archive_command },
};

/* The highest of those that is needed and understood; 0 = none. */
static uint32_t
automatic_level(uint32_t understood, const struct settings *settings)
{
	uint32_t level = 0;
	size_t i;

	if (RULE_OFF("level-on-first-use"))
		return understood;
	for (i = 0; i < sizeof(automatic_levels) / sizeof(automatic_levels[0]);
	    i++)
		if (automatic_levels[i].level <= understood &&
		    automatic_levels[i].is_needed(settings))
			level = automatic_levels[i].level;
	return level;
}

void
decide_level_command(uint32_t level, struct command *command)
{
	command->type = CMD_LEVEL;
	command->u.level = level;
	snprintf(command->why, sizeof(command->why),
	    "the cluster is now at format level %u: older versions of "
	    "failoverd can no longer take part",
	    level);
}

bool
decide_next_level(const struct state *state, const struct view *view,
    const struct settings *settings, struct command *command)
{
	uint32_t level = automatic_level(level_understood(state, view),
	    settings);

	if (level <= state->level)
		return false;
	decide_level_command(level, command);
	return true;
}

bool
decide_level(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	struct command rise;

	if (!decide_next_level(state, f->in->view, &state->settings, &rise))
		return false;
	trace_add(trace, "all %u members support format level %u -> raised "
	    "from %u", state->member_count, rise.u.level, state->level);
	decide_command(f, d, CMD_LEVEL, "%s", rise.why);
	d->command.u.level = rise.u.level;
	return true;
}

bool
decide_store(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	const struct hearing *hearing;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		hearing = view_of(f->in->view, member->id);
		if (RULE_OFF("store-noted") || hearing == NULL ||
		    hearing->report.store_generation <
		    member->store_generation + 2 * STORE_SLACK)
			continue;
		decide_command(f, d, CMD_MEMBER_STORE, "%s", "");
		d->command.u.member_store.id = member->id;
		d->command.u.member_store.generation =
		    hearing->report.store_generation - STORE_SLACK;
		trace_add(trace, "%s has saved version %llu of its state files "
		    "-> recorded",
		    member->name, (unsigned long long)
		    hearing->report.store_generation);
		return true;
	}
	return false;
}

bool
decide_raise_level(const struct facts *f, struct decision *d, uint32_t level)
{
	if (!decide_level_is_understood(f->state, f->in->view, level))
		return false;
	decide_command(f, d, CMD_LEVEL, "%s", "");
	decide_level_command(level, &d->command);
	return true;
}
