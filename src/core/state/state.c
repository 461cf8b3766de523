/*
 * state.c - what the cluster agreed on.
 *
 * The one writer of struct state is state_apply(), a table of functions, one
 * a command.  Deterministic: the same entries give the same state on every
 * member.  A decision taken upon a version that is over has no effect.
 */
#include "state_internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "state_invariants.h"

void
state_init(struct state *state)
{
	memset(state, 0, sizeof(*state));
	settings_init(&state->settings);
	state->level = 1;
	state->lease_longest_ms = state->settings.lease_ms;
	state->next_member_id = 1;
	state->next_incarnation = 1;
	state->next_job_id = 1;
}

bool
state_ignored(char *why, const char *format, ...)
{
	SHORTEN_ARGUMENTS(why, TEXT_MAX_LEN + 1, format);
	return false;
}

struct member *
state_member_by_id(struct state *state, uint32_t id)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].id == id)
			return &state->members[i];
	return NULL;
}

void
state_add_event(struct state *state, int64_t time_us, const char *text)
{
	struct event *event;
	uint32_t slot;

	if (text[0] == '\0')
		return;
	if (state->event_count < EVENTS_MAX) {
		slot = (state->event_first + state->event_count) % EVENTS_MAX;
		state->event_count++;
	} else {
		slot = state->event_first;
		state->event_first = (state->event_first + 1) % EVENTS_MAX;
	}
	event = &state->events[slot];
	event->id = ++state->last_event_id;
	event->time_us = time_us;
	shorten_copy(event->text, sizeof(event->text), text);
}

bool
state_apply_bootstrap(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	char errmsg[ERRMSG_MAX];
	struct reign *reign;
	struct member *first;

	if (state->reign_count > 0)
		return state_ignored(why, "the cluster already exists");
	if (settings_check(&command->u.bootstrap.settings, errmsg) != 0)
		return state_ignored(why, "%s", errmsg);
	memcpy(state->cluster_id, command->u.bootstrap.cluster_id,
	    sizeof(state->cluster_id));
	memcpy(state->cluster, command->u.bootstrap.cluster,
	    sizeof(state->cluster));
	state->generation = 1;
	state->system_identifier = command->u.bootstrap.system_identifier;
	state->pg_major = command->u.bootstrap.pg_major;
	state->settings = command->u.bootstrap.settings;
	state->sections.len = command->u.bootstrap.rows_len;
	memcpy(state->sections.bytes, command->u.bootstrap.rows,
	    state->sections.len);
	state_read_keyed_settings(state);
	state->lease_longest_ms = state->settings.lease_ms;
	first = &state->members[0];
	*first = command->u.bootstrap.first;
	first->id = state->next_member_id++;
	first->incarnation = state->next_incarnation++;
	if (first->phase == MEMBER_WATCHED) {
		state->watch.on = true;
		state->watch.epoch = 1;
	} else
		first->phase = MEMBER_READY;
	if (command_level(command) > state->level)
		state->level = command_level(command);
	first->ready_index = index;
	first->voter = true;
	state->member_count = 1;
	reign = &state->reigns[0];
	reign->epoch = 1;
	reign->primary_id = first->id;
	reign->primary_incarnation = first->incarnation;
	reign->timeline = command->u.bootstrap.timeline;
	reign->opened = true;
	memcpy(reign->name, first->name, sizeof(reign->name));
	record_init(&reign->record, CAUSE_FOUNDED);
	reign->record.begun_us = command->time_us;
	reign->record.lost_bytes = 0;
	reign->record.event_id = state->last_event_id + 1;
	state->reign_count = 1;
	state->promote_index = state->opened_index = index;
	state->sync_version = 1;
	state->sync_settled = true;
	state->sync_since_us = command->time_us;
	cover_from_list(&state->covers[0], 1, first->id, &state->sync);
	state->cover_count = 1;
	state->version++;
	return true;
}

bool
state_awaits_level(const struct state *state)
{
	return state->level < LEVEL_NEWEST;
}

bool
state_apply_level(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	(void)index;
	if (command->u.level <= state->level)
		return state_ignored(why, "the cluster is already at format "
		    "level %u",
		    state->level);
	state->level = command->u.level;
	return true;
}

/* A snapshot of a lower level would lose the change. */
static bool
has_level(const struct state *state, uint32_t level, char *why)
{
	return state->level >= level || state_ignored(why,
	    "the cluster is not at format level %u", level);
}

/* A number, or a line of text. */
static int
change_setting(struct settings *settings, const struct command *command,
    char *errmsg)
{
	const char *name = command->u.setting.name;
	const struct setting_row *row = setting_named(name);

	if (row == NULL || setting_is_keyed(row)) {
		snprintf(errmsg, ERRMSG_MAX, "there is no setting \"%s\"", name);
		return -1;
	}
	if (setting_is_line(row))
		return settings_set_line(settings, name,
		    command->u.setting.line, errmsg);
	return settings_set(settings, name, command->u.setting.value, errmsg);
}

bool
state_apply_setting(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct settings settings = state->settings;
	char errmsg[ERRMSG_MAX];
	bool archives_alike;

	(void)index;
	if (change_setting(&settings, command, errmsg) != 0 ||
	    settings_check(&settings, errmsg) != 0)
		return state_ignored(why, "%s", errmsg);
	/* Only a row of the sections marks a value as given. */
	settings.tls.is_given = state->settings.tls.is_given;
	if (settings.sync_site > state->settings.sync_site &&
	    sites_check_remote(state, settings.sync_standbys, errmsg) != 0)
		return state_ignored(why, "%s", errmsg);
	if (!has_level(state, settings_level(&settings), why))
		return false;
	archives_alike = strcmp(settings.archive_command,
	    state->settings.archive_command) == 0;
	if (repository_is_set(state, 0) && (!archives_alike ||
	    strcmp(settings.restore_command,
	    state->settings.restore_command) != 0))
		return state_ignored(why, "%s is set by the backup repository; "
		    "run \"failoverctl backup off\" first",
		    command->u.setting.name);
	state->settings = settings;
	if (!archives_alike)
		state_archive_command_changed(state);
	/*
	 * A longer lease may be out until it is known that none is: voters
	 * that restart keep silent for that one, not for the present one.
	 */
	if (settings.lease_ms > state->lease_longest_ms)
		state->lease_longest_ms = settings.lease_ms;
	state->version++;
	return true;
}

bool
state_apply_pause(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	(void)index;
	(void)why;
	state->paused_until_us = command->u.paused_until_us;
	return true;
}

bool
state_apply_event(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	(void)state;
	(void)command;
	(void)index;
	(void)why;
	return true;		/* the text is the whole effect */
}

/* ---- the table ---- */

static const struct {
	apply_fn *apply;
	bool is_decision;	/* rests on a version */
} commands[CMD_COUNT] = {
#define X(name, apply, is_decision, text)				\
	[name] = { state_apply_##apply, is_decision },
	COMMAND_LIST(X)
#undef X
};

static bool
too_old(char *why, bool *unknown, uint64_t index, uint32_t needed,
    uint32_t known)
{
	*unknown = !RULE_OFF("unknown-stops");
	if (needed > known)
		return state_ignored(why, "log entry %llu needs a failoverd of "
		    "format level %u, but this one supports levels up to %u",
		    (unsigned long long)index, needed, known);
	return state_ignored(why, "Raft log entry %llu needs a newer "
	    "failoverd, or is damaged", (unsigned long long)index);
}

static bool
apply_command(struct state *state, const struct raft_entry *entry,
    uint64_t index, uint32_t known, char *why, bool *unknown)
{
	struct command command;
	struct reader reader;

	reader_init(&reader, entry->data, entry->len);
	if (command_decode_at(&command, known, &reader) != 0)
		return too_old(why, unknown, index,
		    entry->len > 0 ? entry->data[0] : 0, known);
	/* From here on all is written at a level that we cannot read. */
	if (command.type == CMD_LEVEL && command.u.level > known)
		return too_old(why, unknown, index, command.u.level, known);
	if (command.type == CMD_BOOTSTRAP)
		*unknown = !section_rows_are_usable(command.u.bootstrap.rows,
		    command.u.bootstrap.rows_len, why);
	else if (command.type >= CMD_CONFIGURATION &&
	    !has_level(state, command_level(&command), why))
		return false;
	else if (command.type == CMD_SECTION)
		*unknown = !section_row_is_usable(&command.u.row, why);
	if (*unknown)
		return false;
	if (commands[command.type].is_decision &&
	    command.based_on != state->version && !RULE_OFF("version-checked"))
		return state_ignored(why, "the decision was based on an "
		    "outdated cluster state (version %llu, now %llu)",
		    (unsigned long long)command.based_on,
		    (unsigned long long)state->version);
	if (!commands[command.type].apply(state, &command, index, why))
		return false;
	state_add_event(state, command.time_us, command.why);
	return true;
}

static bool
apply_config(struct state *state, const struct raft_entry *entry,
    uint64_t index, char *why)
{
	struct raft_config config;
	struct reader reader;
	uint32_t i;

	reader_init(&reader, entry->data, entry->len);
	if (raft_config_decode(&config, &reader) != 0)
		return state_ignored(why, "the member list in Raft log entry "
		    "%llu is damaged",
		    (unsigned long long)index);
	for (i = 0; i < state->member_count; i++)
		state->members[i].voter = raft_is_voter(&config,
		    state->members[i].id);
	state->voters_index = index;
	return true;
}

bool
state_apply(struct state *state, const struct raft_entry *entry,
    uint64_t index, char why[TEXT_MAX_LEN + 1], bool *unknown)
{
	return state_apply_at(state, entry, index, LEVEL_NEWEST, why,
	    unknown);
}

bool
state_apply_at(struct state *state, const struct raft_entry *entry,
    uint64_t index, uint32_t known, char why[TEXT_MAX_LEN + 1],
    bool *unknown)
{
	struct state_counters before = { 0 };
	bool effect = false;

	if (CHECKS_INVARIANTS)
		before = state_counters_of(state);
	why[0] = '\0';
	*unknown = false;
	assert(index == state->applied + 1);
	if (entry->type == RAFT_ENTRY_COMMAND)
		effect = apply_command(state, entry, index, known, why,
		    unknown);
	else if (entry->type == RAFT_ENTRY_CONFIG)
		effect = apply_config(state, entry, index, why);
	if (!*unknown)
		state->applied = index;
	if (CHECKS_INVARIANTS)
		state_assert_invariants(state, &before);
	return effect;
}
