/*
 * state_reign.c - reigns and covers as agreed: seal, promotion, what may
 * acknowledge.
 *
 * From a seal on, nothing widens or narrows the cover of an older epoch; a
 * cover goes only when a later one holds all that it was about.
 */
#include "state_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "ledger.h"

void
state_record_begin(struct state *state, const struct command *command,
    uint8_t cause, uint32_t detect_ms)
{
	const struct reign *last = state_reign(state);
	struct record *record = &state->sealing;

	record_init(record, cause);
	record->detect_ms = detect_ms;
	record->from_id = last->primary_id;
	record->begun_us = command->time_us;
	record->event_id = state->last_event_id + 1;
	if (detect_ms != MS_UNKNOWN)
		record->begun_us -= (int64_t)detect_ms * 1000;
	if (last->opened)
		return;
	record->from_id = last->record.from_id;
	record->begun_us = last->record.begun_us;
	record->detect_ms = record_add_ms(detect_ms,
	    record_add_ms(last->record.detect_ms, last->record.seal_ms));
}

bool
state_apply_seal(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct reign *reign = state_reign(state);

	if (state->watch.on)
		return state_ignored(why, "the cluster is only observed "
		    "(monitored but not managed)");
	if (reign == NULL || command->u.seal.epoch !=
	    state_next_epoch(state) ||
	    command->u.seal.epoch <= state->seal)
		return state_ignored(why, "a failover cannot seal epoch %llu, "
		    "because that epoch is not the next one",
		    (unsigned long long)command->u.seal.epoch);
	state->seal = command->u.seal.epoch;
	state->seal_index = index;
	memset(&state->fetch, 0, sizeof(state->fetch));
	state_record_begin(state, command, command->u.seal.cause,
	    command->u.seal.detect_ms);
	memcpy(state->seal_why, command->why, sizeof(state->seal_why));
	memcpy(state->evidence, command->u.seal.trace,
	    sizeof(state->evidence));
	snprintf(state->last_decision, sizeof(state->last_decision), "%s",
	    command->u.seal.trace);
	state->version++;
	return true;
}

/*
 * Both are sealed, and only what both are now: the one has no other upstream,
 * and the other can acknowledge nothing for an older epoch.
 */
bool
state_apply_fetch(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct member *target = state_member(state,
	    command->u.fetch.target_id);
	const struct member *source = state_member(state,
	    command->u.fetch.source_id);

	if (state_phase(state) != REIGN_SEALING ||
	    command->u.fetch.epoch != state->seal)
		return state_ignored(why, "no failover is in progress for "
		    "epoch %llu",
		    (unsigned long long)command->u.fetch.epoch);
	if (target == NULL || source == NULL || target == source ||
	    !target->has_data || !source->has_data)
		return state_ignored(why, "the nodes chosen for fetching WAL "
		    "are no longer valid");
	state->fetch.target_id = target->id;
	state->fetch.source_id = source->id;
	state->fetch.position = command->u.fetch.position;
	state->fetch.index = index;
	state->version++;
	return true;
}

/* After many burnt epochs the two oldest covers become one. */
static void
fold_covers(struct state *state)
{
	cover_fold(&state->covers[1], &state->covers[0]);
	memmove(&state->covers[0], &state->covers[1],
	    (state->cover_count - 1) * sizeof(state->covers[0]));
	state->cover_count--;
}

bool
state_apply_promote(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct reign *last = state_reign(state);
	struct reign *reign;
	struct member *member = state_member_by_id(state,
	    command->u.promote.primary_id);
	uint32_t i;

	if (last == NULL || command->u.promote.epoch != state->seal ||
	    command->u.promote.epoch <= last->epoch)
		return state_ignored(why, "no failover is in progress for "
		    "epoch %llu",
		    (unsigned long long)command->u.promote.epoch);
	/* Whatever was decided: never somebody who is not there. */
	if (member == NULL || !member->has_data || member->incarnation !=
	    command->u.promote.primary_incarnation)
		return state_ignored(why, "the node to promote has changed in "
		    "the meantime");
	/* Covers that were judged, or overridden, hinder no later epoch. */
	if (command->u.promote.lossy)
		state->cover_count = 0;
	if (state->cover_count == COVERS_MAX)
		fold_covers(state);
	/*
	 * From here on whoever reaches that position holds what all of them
	 * are about, even if this promotion comes to nothing.
	 */
	for (i = 0; i < state->cover_count; i++)
		if (!RULE_OFF("promotion-proves-cover"))
			cover_proven_by(&state->covers[i],
			    command->u.promote.position);
	/* It is needed after all, and so are its data. */
	member->leaving = false;
	if (!RULE_OFF("leader-uncopied"))
		member->reclone = 0;
	ledger_fold(state);
	reign = &state->reigns[state->reign_count++];
	memset(reign, 0, sizeof(*reign));
	reign->epoch = command->u.promote.epoch;
	reign->primary_id = command->u.promote.primary_id;
	reign->primary_incarnation = command->u.promote.primary_incarnation;
	reign->timeline = command->u.promote.timeline;
	reign->parent = command->u.promote.position.epoch;
	reign->begin_lsn = command->u.promote.position.lsn;
	reign->lossy = command->u.promote.lossy;
	memcpy(reign->name, member->name, sizeof(reign->name));
	reign->record = state->sealing;
	reign->record.seal_ms = command->u.promote.seal_ms;
	reign->record.lost_bytes = command->u.promote.lost_bytes;
	if ((state->sync.k == 0) != (command->u.promote.sync.k == 0))
		state->sync_since_us = command->time_us;
	state->sync = command->u.promote.sync;
	state->sync_version++;
	state->sync_settled = true;
	cover_from_list(&state->covers[state->cover_count++], reign->epoch,
	    reign->primary_id, &state->sync);
	/* No lease of before can be out any more: a majority has said so. */
	if (state_waits_for_lease(state))
		state->lease_longest_ms = state->settings.lease_ms;
	state->promote_index = index;
	state_follow_directly(state, command);
	memset(&state->fetch, 0, sizeof(state->fetch));
	snprintf(state->last_decision, sizeof(state->last_decision), "%s",
	    command->u.promote.trace);
	state->version++;
	return true;
}

/* A phase has ended; founding and restore are neither failover nor switchover. */
static void
count_phase(struct state *state, const struct record *record,
    enum record_phase phase)
{
	if (record->cause != CAUSE_FOUNDED &&
	    !cause_replaces_database(record->cause))
		tally_add(&state->tallies[record->cause == CAUSE_SWITCHOVER]
		    [phase], phase_ms(record, phase));
}

bool
state_apply_opened(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct reign *reign;
	uint32_t i;

	if (state->reign_count == 0 || state_phase(state) != REIGN_PROMOTING)
		return state_ignored(why, "no promotion is in progress");
	reign = &state->reigns[state->reign_count - 1];
	if (reign->epoch != command->u.opened.epoch)
		return state_ignored(why, "epoch %llu is not the newest epoch "
		    "of the cluster",
		    (unsigned long long)command->u.opened.epoch);
	reign->opened = true;
	reign->timeline = command->u.opened.timeline;
	reign->begin_lsn = command->u.opened.begin_lsn;
	reign->record.promote_ms = command->u.opened.promote_ms;
	/* Not before: a promotion that is burnt belongs to the next one. */
	count_phase(state, &reign->record, PHASE_DETECT);
	count_phase(state, &reign->record, PHASE_SEAL);
	count_phase(state, &reign->record, PHASE_PROMOTE);
	state->opened_index = index;
	for (i = 0; i + 1 < state->cover_count; i++)
		cover_proven_by(&state->covers[i], (struct position){
		    state->covers[i].epoch, reign->begin_lsn });
	state->version++;
	return true;
}

static struct cover *
newest_cover(struct state *state, uint64_t epoch)
{
	if (state->cover_count == 0 ||
	    state->covers[state->cover_count - 1].epoch != epoch)
		return NULL;
	return &state->covers[state->cover_count - 1];
}

bool
state_apply_sync_begin(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct reign *reign = state_reign(state);
	struct cover *cover, wide;

	(void)index;
	/* From the seal on, the cover of every older epoch is frozen. */
	if (reign == NULL || (state->seal > reign->epoch &&
	    !RULE_OFF("cover-frozen")) ||
	    command->u.sync_begin.epoch != reign->epoch)
		return state_ignored(why, "the synchronous standbys recorded "
		    "for epoch %llu can no longer be changed",
		    (unsigned long long)command->u.sync_begin.epoch);
	cover = newest_cover(state, reign->epoch);
	if (cover == NULL)
		return state_ignored(why, "no synchronous standbys are "
		    "recorded for epoch %llu",
		    (unsigned long long)reign->epoch);
	wide = *cover;
	if (RULE_OFF("cover-is-union"))
		cover_from_list(&wide, reign->epoch, reign->primary_id,
		    &command->u.sync_begin.list);
	else
		cover_widen(&wide, &command->u.sync_begin.list);
	/* Nobody knows who has acknowledged: only the primary has it all. */
	if (command->u.sync_begin.lost)
		wide.k = 0;
	*cover = wide;
	if ((state->sync.k == 0) != (command->u.sync_begin.list.k == 0))
		state->sync_since_us = command->time_us;
	state->sync = command->u.sync_begin.list;
	state->sync_version++;
	state->sync_settled = false;
	state->version++;
	return true;
}

/* Commits wait for these again: what their copies were for is over. */
static void
forget_reclones(struct state *state)
{
	struct member *member;
	uint8_t i;

	for (i = 0; i < state->sync.count; i++) {
		member = state_member_by_id(state,
		    state->sync.names[i].member_id);
		if (member != NULL && member->reclone == 0 &&
		    member->incarnation == state->sync.names[i].incarnation)
			member->reclone_tries = 0;
	}
}

bool
state_apply_sync_done(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct reign *reign = state_reign(state);
	struct cover *cover;

	(void)index;
	if (reign == NULL || state->seal > reign->epoch ||
	    command->u.sync_done.epoch != reign->epoch)
		return state_ignored(why, "the synchronous standbys recorded "
		    "for epoch %llu can no longer be changed",
		    (unsigned long long)command->u.sync_done.epoch);
	if (command->u.sync_done.version != state->sync_version &&
	    !RULE_OFF("list-version"))
		return state_ignored(why, "the synchronous standbys have "
		    "changed again");
	cover = newest_cover(state, reign->epoch);
	if (cover == NULL)
		return state_ignored(why, "no synchronous standbys are "
		    "recorded for epoch %llu",
		    (unsigned long long)reign->epoch);
	/*
	 * A list that can acknowledge nothing has been caught up with by
	 * nobody: what was acknowledged before it stays where it was.
	 */
	if (state->sync.k <= state->sync.count || RULE_OFF("dummy-cover"))
		cover_from_list(cover, reign->epoch, reign->primary_id,
		    &state->sync);
	state->sync_settled = true;
	forget_reclones(state);
	state->version++;
	return true;
}

bool
state_apply_cover_drop(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct reign *reign;
	uint32_t i, kept = 0;

	(void)index;
	if (state->reign_count == 0)
		return state_ignored(why, "there is no cluster yet");
	reign = &state->reigns[state->reign_count - 1];
	if (state->seal > reign->epoch ||
	    command->u.cover_drop.epoch >= reign->epoch)
		return state_ignored(why, "the records of earlier synchronous "
		    "standbys cannot be dropped yet");
	for (i = 0; i < state->cover_count; i++)
		if (state->covers[i].epoch > command->u.cover_drop.epoch)
			state->covers[kept++] = state->covers[i];
	state->cover_count = kept;
	if (reign->record.commit_ms == MS_UNKNOWN) {
		reign->record.commit_ms = command->u.cover_drop.commit_ms;
		count_phase(state, &reign->record, PHASE_FIRST_COMMIT);
		count_phase(state, &reign->record, PHASE_OUTAGE);
	}
	state->version++;
	return true;
}

/* A note for people: it changes nothing that is decided upon. */
bool
state_apply_followed(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct reign *reign;

	(void)index;
	if (state_phase(state) != REIGN_OPEN)
		return state_ignored(why, "there is no primary at the moment");
	reign = &state->reigns[state->reign_count - 1];
	if (reign->epoch != command->u.followed.epoch ||
	    reign->record.followers_ms != MS_UNKNOWN)
		return state_ignored(why, "epoch %llu has ended, or the time "
		    "that its standbys took to reconnect is already recorded",
		    (unsigned long long)command->u.followed.epoch);
	reign->record.followers_ms = command->u.followed.followers_ms;
	count_phase(state, &reign->record, PHASE_FOLLOWERS);
	return true;
}
