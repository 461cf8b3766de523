/*
 * absence.c - finds nodes and majorities that were lost and came back.
 *
 * A new coordinator learns from the recorded events which nodes were already
 * missing, so the beginnings of those texts must stay as they are.
 */
#include "core/absence.h"

#include <stdio.h>

#include "core/liveness.h"
#include "core/released_text.h"

/* A node or a majority that is missing for less than this is not recorded. */
static int64_t
absence_least_ms(const struct settings *settings)
{
	const int64_t detect_ms = 2 * settings->detect_ms;
	const int64_t election_ms = 3 * settings->election_ms;

	return detect_ms > election_ms ? detect_ms : election_ms;
}

/*
 * Returns true if the member's last event says that it is unreachable.  Returns
 * the fallback if the member has no such event among those that are kept.
 */
static bool
is_recorded_absent(const struct state *state, const struct member *member,
    bool fallback)
{
	for (uint32_t i = state->event_count; i > 0; i--) {
		const char *text = state_event(state, i - 1)->text;

		if (released_event_is(text, member->name, WORDS_UNREACHABLE))
			return true;
		if (released_event_is(text, member->name, WORDS_REACHABLE))
			return false;
	}
	return fallback;
}

static void
describe(const struct member *member, const struct hearing *hearing,
    bool absent, int64_t silent_ms, char text[TEXT_MAX_LEN + 1])
{
	const size_t size = TEXT_MAX_LEN + 1;

	if (!absent)
		(void)snprintf(text, size, "%s" WORDS_REACHABLE, member->name);
	else if (hearing != NULL && hearing->report.leaving)
		(void)snprintf(text, size,
		    "%s" WORDS_UNREACHABLE "its agent was stopped",
		    member->name);
	else
		(void)snprintf(text, size,
		    "%s" WORDS_UNREACHABLE
		    "its agent has not reported for %s%lld s",
		    member->name, hearing == NULL ? "at least " : "",
		    (long long)(silent_ms / 1000));
}

bool
absence_next_event(struct node_absences *known, const struct state *state,
    const struct view *view, monotime_t now, char text[TEXT_MAX_LEN + 1])
{
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(view, member->id);
		const int64_t silent_ms = monotime_diff_ms(now,
		    hearing != NULL ? hearing->at : view->since);
		const bool absent = silent_ms >=
		    absence_least_ms(&state->settings);
		const bool is_known = known->member_ids[i] == member->id;
		const bool was_absent = is_known && known->absent[i];

		if (member->phase < MEMBER_READY || member->leaving ||
		    (is_known && absent == was_absent) ||
		    (!absent &&
			liveness_of(state, view, member->id, now) !=
			    LIVENESS_FRESH))
			continue;
		known->member_ids[i] = member->id;
		known->absent[i] = absent;
		if (is_recorded_absent(state, member, was_absent) == absent)
			continue;
		describe(member, hearing, absent, silent_ms, text);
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
