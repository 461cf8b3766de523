/*
 * absence.c - finds nodes and majorities that were lost and came back.
 *
 * A new coordinator learns from the recorded events which nodes were already
 * missing, so the beginnings of those texts must stay as they are.
 */
#include "core/absence.h"

#include <stdio.h>
#include <string.h>

#include "core/liveness.h"

/* The row of a member that never returns does not stay for ever. */
#define REMEMBERED_US (INT64_C(90) * 86400 * 1000000)

/* A node or a majority that is missing for less than this is not recorded. */
static int64_t
absence_least_ms(const struct settings *settings)
{
	const int64_t detect_ms = 2 * settings->detect_ms;
	const int64_t election_ms = 3 * settings->election_ms;

	return detect_ms > election_ms ? detect_ms : election_ms;
}

static void
describe(const struct member *member, const struct hearing *hearing,
    bool absent, int64_t silent_ms, char text[TEXT_MAX_LEN + 1])
{
	const size_t size = TEXT_MAX_LEN + 1;

	if (!absent)
		(void)snprintf(text, size, "%s is reachable again",
		    member->name);
	else if (hearing != NULL && hearing->report.leaving)
		(void)snprintf(text, size,
		    "%s is unreachable: its agent was stopped", member->name);
	else
		(void)snprintf(text, size,
		    "%s is unreachable: its agent has not reported for %s%lld "
		    "s",
		    member->name, hearing == NULL ? "at least " : "",
		    (long long)(silent_ms / 1000));
}

bool
absence_next_event(struct node_absences *known, const struct state *state,
    const struct view *view, monotime_t now, struct command *command)
{
	struct section_row *row = &command->u.row;
	char key[12] = "";

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(view, member->id);
		const int64_t silent_ms = monotime_diff_ms(now,
		    hearing != NULL ? hearing->at : view->since);
		const bool absent = silent_ms >=
		    absence_least_ms(&state->settings);
		const bool is_known = known->member_ids[i] == member->id;

		if (member->phase < MEMBER_READY || member->leaving ||
		    (is_known && absent == known->absent[i]) ||
		    (!absent &&
			liveness_of(state, view, member->id, now) !=
			    LIVENESS_FRESH))
			continue;
		known->member_ids[i] = member->id;
		known->absent[i] = absent;
		snprintf(key, sizeof(key), "%u", member->id);
		if (section_find(&state->sections, SECTION_ABSENCES, key,
			row) == absent)
			continue;
		command->type = CMD_SECTION;
		*row = (struct section_row){ .tag = SECTION_ABSENCES,
			.until_us = absent ? command->time_us + REMEMBERED_US :
					     0 };
		memcpy(row->key, key, sizeof(key));
		describe(member, hearing, absent, silent_ms, command->why);
		return true;
	}
	return false;
}

bool
majority_watch_hear(struct majority_watch *watch,
    const struct settings *settings, int64_t heard_ms, struct majority_gap *gap)
{
	const struct majority_watch before = *watch;

	if (before.heard_ms != 0 && heard_ms <= before.heard_ms)
		return false;
	*watch = (struct majority_watch){ .heard_ms = heard_ms };
	if (before.heard_ms == 0 || !(before.lacked || before.restarted) ||
	    heard_ms - before.heard_ms < absence_least_ms(settings))
		return false;
	*gap = (struct majority_gap){ before.heard_ms, heard_ms,
		before.restarted };
	return true;
}
