/*
 * state_replace.c - adds the epoch of a database that replaces the cluster's.
 *
 * No cover may remain that would allow a node with the previous database to be
 * promoted automatically.
 */
#include "state_replace.h"

#include <string.h>

#include "core/mutant.h"
#include "ledger.h"

static bool
holds(const struct replacement *replacement, uint32_t member_id)
{
	return member_id == replacement->holder_id ||
	    id_is_among(member_id, replacement->also_held,
		replacement->also_held_count);
}

/*
 * Gives every data node a new incarnation, so that its old WAL no longer
 * counts.
 */
static void
renew_members(struct state *state, const struct replacement *replacement)
{
	for (uint32_t i = 0; i < state->member_count; i++) {
		struct member *member = &state->members[i];

		if (!member->has_data || member->phase != MEMBER_READY)
			continue;
		member->incarnation = state->next_incarnation++;
		member->reclone = holds(replacement, member->id) ||
			RULE_OFF("restore-others-copied") ?
		    0 :
		    member->incarnation;
	}
}

static uint64_t
add_reign(struct state *state, const struct replacement *replacement)
{
	const struct member *holder = state_member(state,
	    replacement->holder_id);
	const uint64_t epoch = state->seal >= state_next_epoch(state) ?
	    state->seal + 1 :
	    state_next_epoch(state);
	struct reign *reign;

	ledger_fold(state);
	reign = &state->reigns[state->reign_count++];
	*reign = (struct reign){ .epoch = epoch,
		.primary_id = holder->id,
		.primary_incarnation = holder->incarnation,
		.timeline = replacement->timeline,
		.parent = replacement->parent,
		.begin_lsn = replacement->begin,
		.opened = true,
		.lossy = replacement->lossy,
		.record = state->sealing };
	memcpy(reign->name, holder->name, sizeof(reign->name));
	reign->record.lost_bytes = replacement->lost_bytes;
	return epoch;
}

/*
 * The cover is that of a list in which every standby has acknowledged, so any
 * one holder is enough for a promotion.
 */
static void
cover_holders(struct state *state, const struct replacement *replacement,
    uint64_t epoch)
{
	struct sync_list list = { 0 };

	for (uint32_t i = 0; i < state->member_count && list.k < SYNC_MAX;
	     i++) {
		const struct member *member = &state->members[i];

		if (member->id == replacement->holder_id ||
		    !holds(replacement, member->id))
			continue;
		list.names[list.count].member_id = member->id;
		list.names[list.count].incarnation = member->incarnation;
		list.k = ++list.count;
	}
	state->cover_count = RULE_OFF("restore-covered") ? 0 : 1;
	cover_from_list(&state->covers[0], epoch, replacement->holder_id,
	    &list);
}

static void
seal(struct state *state, const struct command *command, uint64_t index)
{
	memset(&state->sync, 0, sizeof(state->sync));
	state->sync_version++;
	state->sync_settled = true;
	state->sync_since_us = command->time_us;
	state->promote_index = state->opened_index = state->seal_index = index;
	state->seal = state_next_epoch(state);
	memset(&state->fetch, 0, sizeof(state->fetch));
	memcpy(state->seal_why, command->why, sizeof(state->seal_why));
	state->evidence[0] = state->last_decision[0] = '\0';
}

/* Restarts the tracking of archived WAL where the other database begins. */
static void
restart_archive(struct state *state, const struct replacement *replacement)
{
	struct archived *archived = &state->archived;

	archived->count = archived->pusher_id = 0;
	memset(archived->ranges, 0, sizeof(archived->ranges));
	if (lsn_is_known(archived->from))
		archived->from = wal_segment_begin(replacement->archive_from,
		    archived->segment_bytes);
	for (uint32_t i = 0; repository_is_set(state, i); i++)
		state->repositories[i].wanted |= 1U << replacement->backup_job;
}

uint64_t
state_replace_database(struct state *state, const struct command *command,
    uint64_t index, const struct replacement *replacement)
{
	uint64_t epoch;

	state_record_begin(state, command, replacement->cause,
	    replacement->stop_ms);
	renew_members(state, replacement);
	epoch = add_reign(state, replacement);
	cover_holders(state, replacement, epoch);
	seal(state, command, index);
	restart_archive(state, replacement);
	state->version++;
	return epoch;
}
