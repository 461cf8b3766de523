/*
 * decide_slot.c - for how long the others keep WAL for a member that is away.
 *
 * Its slots go when it has been away for `slot_ttl`, or before they fill the
 * disk of the primary, and come back with it.  Never those of a member that
 * answers.
 */
#include "decide_internal.h"

#include <stdio.h>

#include "core/shorten.h"

#define NOTED_MS	60000	/* a shorter absence is not worth an entry */

__attribute__((format(printf, 6, 7)))
static bool
want(const struct facts *f, struct decision *d, const struct member *member,
    uint8_t slot, int64_t away_us, const char *format, ...)
{
	char event[TEXT_MAX_LEN + 1];

	SHORTEN_ARGUMENTS(event, sizeof(event), format);
	decide_command(f, d, CMD_MEMBER_AWAY, "%s", event);
	d->command.based_on = 0;
	d->command.u.away.id = member->id;
	d->command.u.away.slot = slot;
	d->command.u.away.away_us = away_us;
	return true;
}

/* A slot that was made again has nothing of what it held before. */
static bool
came_back(const struct facts *f, struct decision *d,
    const struct member *member, const struct report *report,
    struct trace *trace)
{
	if (member->slot == SLOT_DROPPED) {
		trace_add(trace, "%s is back -> recreate its replication slots",
		    member->name);
		return want(f, d, member, SLOT_REMADE, f->in->time_us,
		    "%s is back: WAL is kept for it again", member->name);
	}
	if (member->away_us == 0 || (member->slot == SLOT_REMADE &&
	    !report->receiver_streaming))
		return false;
	trace_add(trace, "%s is reporting again -> its return is recorded",
	    member->name);
	return want(f, d, member, SLOT_KEPT, 0, "%s", "");
}

static bool
is_away(const struct facts *f, struct decision *d,
    const struct member *member, int64_t silent_ms, struct trace *trace)
{
	const struct settings *settings = &f->state->settings;
	int64_t away_ms = (f->in->time_us - member->away_us) / 1000;

	if (member->slot == SLOT_DROPPED)
		return false;
	if (member->away_us == 0 || member->slot == SLOT_REMADE) {
		if (silent_ms < (settings->slot_ttl_ms < NOTED_MS ?
		    settings->slot_ttl_ms : NOTED_MS))
			return false;
		trace_add(trace, "%s is absent -> the start of its absence is "
		    "recorded", member->name);
		return want(f, d, member, SLOT_KEPT, f->in->time_us -
		    silent_ms * 1000, "%s", "");
	}
	if (away_ms >= settings->slot_ttl_ms) {
		trace_add(trace, "%s has been absent for `slot_ttl` -> its "
		    "slots are dropped", member->name);
		return want(f, d, member, SLOT_DROPPED, member->away_us,
		    "%s has been absent for %lld %s (slot_ttl): WAL is no "
		    "longer kept for it", member->name, (long long)(away_ms /
		    (away_ms < 7200000 ? 1000 : 3600000)), away_ms < 7200000 ?
		    "s" : "h");
	}
	if (f->primary == NULL ||
	    f->primary->report.space[SPACE_WAL].level != SPACE_OUT)
		return false;
	trace_add(trace, "%s is absent, and the primary's WAL disk is nearly "
	    "full -> its slots are dropped", member->name);
	return want(f, d, member, SLOT_DROPPED, member->away_us,
	    "%s is absent, and the WAL disk on %s is nearly full: WAL is no "
	    "longer kept for %s", member->name, state_name(f->reign->primary_id,
	    f->state), member->name);
}

bool
decide_slots(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	const struct hearing *hearing;
	enum liveness liveness;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->leaving || member->id == f->reign->primary_id)
			continue;
		hearing = view_of(f->in->view, member->id);
		liveness = liveness_of(state, f->in->view, member->id,
		    f->in->now);
		if (liveness == LIVENESS_FRESH ?
		    came_back(f, d, member, &hearing->report, trace) :
		    liveness != LIVENESS_LATE && is_away(f, d, member,
		    monotime_diff_ms(f->in->now, hearing != NULL ?
		    hearing->at : f->in->view->since), trace))
			return true;
	}
	return false;
}
