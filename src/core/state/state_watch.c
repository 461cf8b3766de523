/*
 * state_watch.c - applies the commands about observed members: which node was
 * seen to be primary, and the steps of adopting a member or handing it back.
 *
 *	watched --TAKE--> being adopted --TAKEN--> ready --LEAVE--> leaving
 *	   ^                    | GIVE               | GIVE           | GIVE
 *	   +------GIVEN---- being handed back <------+----------------+
 *
 * The primary is adopted first and handed back last.  A member that is part of
 * a cover must never be handed back.
 */
#include "state_internal.h"

#include <string.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "ledger.h"

const struct outage *
state_open_outage(const struct state *state)
{
	const struct watch *watch = &state->watch;

	return watch->count > 0 &&
		watch->outages[watch->count - 1].to[0] == '\0' ?
	    &watch->outages[watch->count - 1] :
	    NULL;
}

const struct member *
state_handed_over(const struct state *state)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].handover != HANDOVER_NONE)
			return &state->members[i];
	return NULL;
}

uint32_t
state_watched_members(const struct state *state)
{
	uint32_t i, count = 0;

	for (i = 0; i < state->member_count; i++)
		count += state->members[i].phase == MEMBER_WATCHED;
	return count;
}

/*
 * Starts an epoch without a parent, as when a cluster is created.  The new
 * epoch replaces a preceding epoch that was only observed.
 */
static void
begin_epoch(struct state *state, const struct member *primary,
    uint32_t timeline, const struct command *command, uint64_t index)
{
	uint64_t epoch = state_next_epoch(state);
	struct reign *reign;

	if (state_reign(state)->epoch == state->watch.epoch)
		state->reign_count--;
	else
		ledger_fold(state);
	reign = &state->reigns[state->reign_count++];
	*reign = (struct reign){ .epoch = epoch,
		.primary_id = primary->id,
		.primary_incarnation = primary->incarnation,
		.timeline = timeline,
		.opened = true };
	memcpy(reign->name, primary->name, sizeof(reign->name));
	record_init(&reign->record, CAUSE_FOUNDED);
	reign->record.begun_us = command->time_us;
	reign->record.lost_bytes = 0;
	reign->record.event_id = state->last_event_id + 1;
	state->watch.epoch = epoch;
	state->promote_index = state->opened_index = index;
	memset(&state->sync, 0, sizeof(state->sync));
	state->sync_version++;
	state->sync_settled = true;
	state->sync_since_us = command->time_us;
	cover_from_list(&state->covers[0], epoch, primary->id, &state->sync);
	state->cover_count = 1;
}

/* ---- observed outages ---- */

static struct outage *
add_outage(struct state *state, int64_t time_us)
{
	struct watch *watch = &state->watch;
	struct outage *outage;

	if (watch->count == OUTAGES_MAX)
		memmove(&watch->outages[0], &watch->outages[1],
		    --watch->count * sizeof(watch->outages[0]));
	outage = &watch->outages[watch->count++];
	*outage = (struct outage){ .begun_us = time_us,
		.gone_ms = MS_UNKNOWN,
		.detect_ms = MS_UNKNOWN,
		.risk_bytes = BYTES_UNKNOWN };
	memcpy(outage->from, state_reign(state)->name, sizeof(outage->from));
	return outage;
}

static void
miss_primary(struct state *state, const struct command *command)
{
	const struct seen_update *update = &command->u.seen;
	const struct member *would = state_member(state, update->member_id);
	struct outage *outage = add_outage(state, command->time_us);

	outage->cause = update->cause;
	outage->detect_ms = update->detect_ms;
	outage->risk_bytes = update->risk_bytes;
	if (update->detect_ms != MS_UNKNOWN)
		outage->begun_us -= (int64_t)update->detect_ms * 1000;
	if (would != NULL)
		memcpy(outage->would, would->name, sizeof(outage->would));
}

/*
 * Ends the open outage.  Its start and end may come from the clocks of two
 * coordinators, which is acceptable because the duration is only displayed.
 */
static void
end_outage(struct state *state, const struct member *primary, int64_t time_us)
{
	struct outage *outage;
	uint64_t gone_ms;

	if (state_open_outage(state) == NULL)
		return;
	outage = &state->watch.outages[state->watch.count - 1];
	gone_ms = ((uint64_t)time_us - (uint64_t)outage->begun_us) / 1000;
	if (outage->cause != CAUSE_UNKNOWN && gone_ms < MS_UNKNOWN)
		outage->gone_ms = (uint32_t)gone_ms;
	memcpy(outage->to, primary->name, sizeof(outage->to));
}

bool
state_apply_seen(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct seen_update *update = &command->u.seen;
	const struct member *member = state_member(state, update->member_id);
	const struct reign *reign = state_reign(state);

	if (!state->watch.on || state_handed_over(state) != NULL)
		return state_ignored(why, "the cluster is not in observe mode");
	if (update->missed && state_open_outage(state) != NULL)
		return state_ignored(why,
		    "the loss of the primary is already recorded");
	if (!update->missed &&
	    (member == NULL || member->phase != MEMBER_WATCHED))
		return state_ignored(why, "the node is not in observe mode");
	state->version++;
	if (update->missed) {
		miss_primary(state, command);
		return true;
	}
	if (state_open_outage(state) == NULL &&
	    strcmp(member->name, reign->name) != 0)
		(void)add_outage(state, command->time_us);
	end_outage(state, member, command->time_us);
	begin_epoch(state, member, update->timeline, command, index);
	return true;
}

/* ---- adopting and handing back ---- */

/*
 * Returns true if failoverd manages a standby.  A standby that is being cloned
 * counts, because it would lose its source.
 */
static bool
has_managed_standby(const struct state *state, const struct member *primary)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (&state->members[i] != primary &&
		    state->members[i].has_data &&
		    state->members[i].phase != MEMBER_WATCHED)
			return true;
	return false;
}

static const char *
cannot_give(const struct state *state, const struct member *member, bool leads)
{
	if (member->handover == HANDOVER_TAKE)
		return NULL;
	if (member->phase != MEMBER_READY || state_phase(state) != REIGN_OPEN)
		return "is not a standby or primary managed by failoverd";
	if (leads)
		return has_managed_standby(state, member) &&
			!RULE_OFF("given-last") ?
		    "still has standbys managed by failoverd" :
		    NULL;
	if (member->handover != HANDOVER_LEAVE ||
	    (state_covers(state, member->id, member->incarnation) &&
		!RULE_OFF("given-uncovered")))
		return "is still needed for acknowledged commits";
	return NULL;
}

const char *
state_cannot_hand_over(const struct state *state, const struct member *member,
    unsigned change)
{
	const struct member *moving = state_handed_over(state);
	bool leads = member->id == state_reign(state)->primary_id;

	if (!member->has_data || (moving != NULL && moving != member))
		return "has no data, or another node is being adopted or "
		       "handed back";
	switch (change) {
	case CHANGE_TAKE:
		if (member->phase != MEMBER_WATCHED || moving != NULL ||
		    member->leaving)
			return "is not in observe mode";
		return (state->watch.on ? leads || RULE_OFF("taken-first") :
					  state_phase(state) == REIGN_OPEN) ?
		    NULL :
		    "cannot be adopted without a primary managed by failoverd";
	case CHANGE_TAKEN:
		return member->handover == HANDOVER_TAKE &&
			leads == state->watch.on ?
		    NULL :
		    "is not being adopted";
	case CHANGE_LEAVE:
		return member->phase == MEMBER_READY && !leads ?
		    NULL :
		    "is not a standby managed by failoverd";
	case CHANGE_STAY:
		return member->handover == HANDOVER_LEAVE ?
		    NULL :
		    "is not waiting to be handed back";
	case CHANGE_GIVE:
		return cannot_give(state, member, leads);
	default:
		return member->handover == HANDOVER_GIVE ?
		    NULL :
		    "is not being handed back";
	}
}

static void
change_member(struct state *state, struct member *member,
    const struct command *command, uint64_t index)
{
	const struct reign *reign = state_reign(state);
	bool leads = member->id == reign->primary_id;

	member->handover = HANDOVER_NONE;
	member->handover_index = index;
	switch (command->u.handover.change) {
	case CHANGE_TAKE:
		member->handover = HANDOVER_TAKE;
		/*
		 * Another tool may have rewound or replaced the data directory.
		 */
		member->incarnation = state->next_incarnation++;
		member->slot = SLOT_KEPT;
		if (!leads)
			return;
		end_outage(state, member, command->time_us);
		begin_epoch(state, member, command->u.handover.timeline,
		    command, index);
		/*
		 * The cluster has no record of the WAL files that were archived
		 * while it was in observed mode.
		 */
		memset(&state->archived, 0, sizeof(state->archived));
		return;
	case CHANGE_TAKEN:
		member->phase = MEMBER_READY;
		member->ready_index = index;
		state->watch.on = false;
		state->watch.epoch = 0;
		return;
	case CHANGE_LEAVE:
		member->handover = HANDOVER_LEAVE;
		return;
	case CHANGE_GIVE:
		member->handover = HANDOVER_GIVE;
		member->phase = MEMBER_WATCHED;
		member->reclone = 0;
		member->maintenance_us = member->away_us = 0;
		member->lagging = false;
		state->watch.on = state->watch.on || leads;
		return;
	case CHANGE_GIVEN:
		if (leads)
			begin_epoch(state, member, reign->timeline, command,
			    index);
		return;
	default:
		return;
	}
}

bool
state_apply_handover(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct handover_update *update = &command->u.handover;
	struct member *member = state_member_by_id(state, update->member_id);
	struct watch *watch = &state->watch;
	const char *cannot;

	if (member == NULL || state->level < LEVEL_WATCH ||
	    state->reign_count == 0)
		return state_ignored(why,
		    "no member with id %u can be adopted or handed back",
		    update->member_id);
	cannot = state_cannot_hand_over(state, member, update->change);
	if (cannot != NULL)
		return state_ignored(why, "%s %s", member->name, cannot);
	/* Keep the reason for a failed adoption until the next handover. */
	if (update->change != CHANGE_GIVEN || !watch->failed) {
		watch->failed = update->change == CHANGE_STAY ||
		    (update->change == CHANGE_GIVE &&
			member->handover == HANDOVER_TAKE);
		shorten_copy(watch->outcome, sizeof(watch->outcome),
		    command->why);
	}
	state_end_checksum_job(state, index);
	change_member(state, member, command, index);
	state->version++;
	return true;
}
