/*
 * state_restore.c - applies the commands that create, discard or accept a
 * restored copy.
 *
 * A timeline must never be assigned twice.
 */
#include "state_replace.h"

#include <string.h>

#include "core/mutant.h"

static bool
begin(struct state *state, const struct restore *wanted, char *why)
{
	const struct member *member = state_member(state, wanted->member_id);
	struct restore *restore = &state->restore;
	uint32_t i, newest = wanted->timeline;

	if (restore->step != RESTORE_NONE)
		return state_ignored(why,
		    "there is already a restored copy on %s",
		    state_name(restore->member_id, state));
	if (member == NULL || !member->has_data ||
	    member->phase != MEMBER_READY)
		return state_ignored(why,
		    "the chosen node is not a cluster member, or is a witness");
	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].timeline > newest)
			newest = state->reigns[i].timeline;
	memset(restore, 0, sizeof(*restore));
	restore->step = RESTORE_MAKING;
	restore->member_id = member->id;
	restore->timeline = newest + 1 > state->least_timeline ?
	    newest + 1 :
	    state->least_timeline;
	memcpy(restore->plan, wanted->plan, sizeof(restore->plan));
	if (!RULE_OFF("restore-timeline-kept"))
		state->least_timeline = restore->timeline + 1;
	state->version++;
	return true;
}

/* ---- accepting the copy ---- */

/* A copy of the previous version continues none of the recorded epochs. */
static void
replace_by_copy(struct state *state, const struct command *command,
    uint64_t index)
{
	struct restore *restore = &state->restore;
	const bool goes_back = state->upgrade.restored_timeline ==
	    restore->timeline;
	const struct replacement replacement = { .cause = CAUSE_RESTORE,
		.stop_ms = command->u.restore.stop_ms,
		.lossy = true,
		.lost_bytes = command->u.restore.lost_bytes,
		.holder_id = restore->member_id,
		.timeline = restore->timeline,
		.parent = goes_back ?
		    0 :
		    state_epoch_of_timeline(state, restore->parent),
		.begin = restore->fork,
		.archive_from = restore->fork,
		.backup_job = goes_back ? BACKUP_JOB_FULL :
					  BACKUP_JOB_INCREMENTAL };

	if (goes_back)
		state_return_to_previous(state, command->time_us);
	restore->epoch = state_replace_database(state, command, index,
	    &replacement);
	if (goes_back)
		state->upgrade.epoch = restore->epoch;
}

static bool
take(struct state *state, const struct command *command, uint64_t index,
    char *why)
{
	const struct restore_update *update = &command->u.restore;
	struct restore *restore = &state->restore;
	const struct member *member = state_member(state, restore->member_id);
	uint32_t i;

	if (command->based_on != state->version)
		return state_ignored(why,
		    "the cluster has changed in the meantime");
	if (member == NULL || member->leaving)
		return state_ignored(why,
		    "the node with the restored copy is not a member");
	/*
	 * If the job that stopped the primary has ended, the primary may have
	 * been restarted.
	 */
	if (lsn_is_known(update->restore.left_end) &&
	    state_running_job(state, JOB_RESTORE) == NULL &&
	    !RULE_OFF("restore-job-runs"))
		return state_ignored(why, "the restore job has ended");
	restore->step = RESTORE_TAKEN;
	restore->taken_us = command->time_us;
	restore->left_end = update->restore.left_end;
	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].opened)
			restore->left_timeline = state->reigns[i].timeline;
	replace_by_copy(state, command, index);
	return true;
}

/* ---- the command ---- */

static bool
fits_step(const struct restore *restore, unsigned change)
{
	switch (change) {
	case RESTORE_PROGRESS:
	case RESTORE_MADE:
		return restore->step == RESTORE_MAKING;
	case RESTORE_FAIL:
	case RESTORE_CANCEL:
		return restore->step == RESTORE_MAKING ||
		    restore->step == RESTORE_READY;
	case RESTORE_CLOSE:
	case RESTORE_TAKE:
		return restore->step == RESTORE_READY;
	default:
		return change == RESTORE_END && restore->step == RESTORE_TAKEN;
	}
}

bool
state_apply_restore(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const unsigned change = command->u.restore.change;
	const struct restore *update = &command->u.restore.restore;
	struct restore *restore = &state->restore;

	if (state->level < LEVEL_BACKUP || state->reign_count == 0)
		return state_ignored(why, "there is no backup repository");
	if (change == RESTORE_BEGIN)
		return begin(state, update, why);
	if (update->timeline != restore->timeline ||
	    !fits_step(restore, change))
		return state_ignored(why,
		    restore->step == RESTORE_TAKEN ?
			"the restored copy has already been accepted" :
			"the restored copy of the database no longer exists");
	if (change == RESTORE_TAKE)
		return take(state, command, index, why);
	if (change == RESTORE_CLOSE) {
		restore->closed_for = update->closed_for;
		return true;
	}
	if (change == RESTORE_MADE) {
		if (!lsn_is_known(update->fork))
			return state_ignored(why,
			    "the start of the restored copy's timeline is not "
			    "known");
		restore->step = RESTORE_READY;
		restore->parent = update->parent;
		restore->fork = update->fork;
	} else if (change != RESTORE_PROGRESS) {
		restore->step = RESTORE_NONE;
		restore->failed = change != RESTORE_END || update->failed;
	}
	memcpy(restore->text, update->text, sizeof(restore->text));
	return true;
}
