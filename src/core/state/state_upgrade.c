/*
 * state_upgrade.c - applies the commands of a major upgrade.
 *
 * The version must never change once the job has ended or its epoch has been
 * sealed, because the old version may then accept writes again.  A member that
 * stays behind counts as a witness, so nothing can promote it or wait for it.
 */
#include "state_replace.h"

#include <stdio.h>

#include "core/mutant.h"

/* pg_upgrade begins again at this timeline, which is never written to. */
#define FIRST_TIMELINE 1

const struct job *
state_open_upgrade(const struct state *state)
{
	const struct job *job = state_running_job(state, JOB_UPGRADE);

	return job != NULL && state_phase(state) == REIGN_OPEN &&
		job->epoch == state_reign(state)->epoch ?
	    job :
	    NULL;
}

const struct member *
state_kept_member(const struct state *state)
{
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].kept)
			return &state->members[i];
	return NULL;
}

bool
state_can_roll_back_to(const struct state *state, const struct member *member)
{
	return member->kept &&
	    (!state->upgrade.went_back || state->level >= LEVEL_RECOVERY);
}

const struct member *
state_last_primary(const struct state *state)
{
	const struct reign *open = state_last_opened(state);

	return open != NULL ? state_member(state, open->primary_id) : NULL;
}

bool
state_is_rolling_back(const struct state *state)
{
	const struct reign *open = state_last_opened(state);

	return open != NULL && open->epoch == state->upgrade.epoch &&
	    open->record.cause == CAUSE_ROLLBACK &&
	    !RULE_OFF("rollback-drops-slots");
}

/* Replacing the database orders the copies without setting reclone_us. */
bool
state_has_left_behind(const struct state *state, const struct member *member)
{
	return member->reclone != 0 &&
	    (member->reclone_us < state->restore.taken_us ||
		member->reclone_us < state->upgrade.taken_us);
}

bool
member_has_postgresql(const struct member *member)
{
	return member->has_data || member->kept;
}

const char *
member_why_no_data(const struct member *member)
{
	return member->kept ?
	    "is stopped on another major version until \"failoverctl upgrade "
	    "--finish\"" :
	    "is a witness and holds no data";
}

bool
upgrade_takes_part(const struct member *member)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    member->apply_delay_ms == 0 && member->maintenance_us == 0 &&
	    member->reclone == 0 && !member->leaving;
}

/* ---- before the point of no return ---- */

static bool
plan(struct state *state, const struct upgrade_plan *wanted, char *why)
{
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING &&
		    state->jobs[i].kind == JOB_UPGRADE)
			return state_ignored(why,
			    "job %u is already an upgrade", state->jobs[i].id);
	if (state_kept_member(state) != NULL)
		return state_ignored(why, "the last upgrade is not finished");
	if (wanted->major <= state->pg_major)
		return state_ignored(why, "the cluster runs PostgreSQL %u",
		    state->pg_major);
	state->upgrade.plan = *wanted;
	return true;
}

static bool
note_progress(struct state *state, const struct command *command, char *why)
{
	const struct upgrade_progress *progress = &command->u.upgrade.progress;
	const struct job *open = state_open_upgrade(state);
	struct job *job;

	if (open == NULL || open->id != progress->job_id ||
	    open->step != JOB_STEP_STOP)
		return state_ignored(why, "the upgrade has ended");
	if (command->u.upgrade.change == UPGRADE_STOPPED &&
	    state->upgrade.progress.job_id == open->id)
		return state_ignored(why, "the primary's stop is known");
	state->upgrade.progress = *progress;
	job = &state->jobs[open - state->jobs];
	snprintf(job->text, sizeof(job->text), "%s", command->why);
	return true;
}

static bool
end_job(struct state *state, const struct command *command, uint8_t status,
    uint64_t index, char *why)
{
	struct command end = { .type = CMD_JOB_END };

	end.u.job_step.id = command->u.upgrade.progress.job_id;
	end.u.job_step.status = status;
	snprintf(end.u.job_step.text, sizeof(end.u.job_step.text), "%s",
	    command->why);
	return state_apply_job_end(state, &end, index, why);
}

static bool
cancel(struct state *state, const struct command *command, uint64_t index,
    char *why)
{
	const struct job *job = state_job(state,
	    command->u.upgrade.progress.job_id);

	if (job == NULL || job->kind != JOB_UPGRADE ||
	    (job->step != JOB_STEP_AT && state->upgrade.epoch > job->epoch))
		return state_ignored(why,
		    "the upgrade is past the point of no return");
	return end_job(state, command, JOB_FAILED, index, why);
}

/* ---- changing the version ---- */

static void
keep(struct member *member)
{
	if (member == NULL)
		return;
	member->kept = true;
	member->has_data = RULE_OFF("upgrade-kept-apart");
	member->reclone = 0;
}

static void
take_back(struct member *member)
{
	member->kept = false;
	member->has_data = true;
	member->slot = SLOT_KEPT;
	member->away_us = 0;
}

/* Makes next the cluster's database system, and remembers the one before. */
static void
change_version(struct state *state, struct upgrade_database next,
    int64_t time_us)
{
	struct upgrade *upgrade = &state->upgrade;

	upgrade->went_back = upgrade->analyzed = next.major < state->pg_major;
	upgrade->previous = (struct upgrade_database){ state->pg_major,
		upgrade->catalog_version, state->system_identifier };
	upgrade->catalog_version = next.catalog_version;
	upgrade->taken_us = time_us;
	state->pg_major = next.major;
	state->system_identifier = next.system_identifier;
}

void
state_return_to_previous(struct state *state, int64_t time_us)
{
	const struct member *kept = state_kept_member(state);

	if (kept != NULL)
		take_back(state_member_by_id(state, kept->id));
	change_version(state, state->upgrade.previous, time_us);
	/* From that level on, the cluster may return to the newer version. */
	if (state->level < LEVEL_RECOVERY)
		state->upgrade.plan.bin_dir[0] = '\0';
}

static bool
take(struct state *state, const struct command *command, uint64_t index,
    char *why)
{
	const struct upgrade_update *update = &command->u.upgrade;
	const struct job *job = state_open_upgrade(state);
	const struct reign *reign = state_reign(state);
	struct upgrade *upgrade = &state->upgrade;
	const struct replacement replacement = { .cause = CAUSE_UPGRADE,
		.stop_ms = update->stop_ms,
		.holder_id = reign->primary_id,
		.also_held = update->ready,
		.also_held_count = update->ready_count,
		.timeline = FIRST_TIMELINE,
		.archive_from = upgrade->progress.next_checkpoint,
		.backup_job = BACKUP_JOB_FULL };

	if ((job == NULL || job->id != update->progress.job_id) &&
	    !RULE_OFF("upgrade-job-runs"))
		return state_ignored(why, "the upgrade has ended");
	if (upgrade->progress.job_id != update->progress.job_id ||
	    upgrade->progress.next.major <= state->pg_major ||
	    state_member(state, reign->primary_id) == NULL)
		return state_ignored(why, "the primary has not been upgraded");
	upgrade->left_timeline = reign->timeline;
	upgrade->left_begin = reign->begin_moved ? (lsn_t){ 0 } :
						   reign->begin_lsn;
	upgrade->left_end = upgrade->progress.end;
	upgrade->catalog_version = update->catalog_version;
	if (state->least_timeline <= reign->timeline)
		state->least_timeline = reign->timeline + 1;
	change_version(state, upgrade->progress.next, command->time_us);
	keep(state_member_by_id(state, upgrade->plan.keep_id));
	upgrade->epoch = state_replace_database(state, command, index,
	    &replacement);
	return true;
}

/*
 * The last primary stays behind, so that its newer rows can still be read.  If
 * it had not switched yet, it is kept although it has the cluster's version, and
 * a later return to it changes no version.
 */
static void
go_on_from(struct state *state, const struct command *command, uint64_t index,
    const struct upgrade_holder *holder, lsn_t begin)
{
	const struct member *last = state_last_primary(state);
	const struct replacement replacement = { .cause = CAUSE_ROLLBACK,
		.stop_ms = MS_UNKNOWN,
		.lossy = true,
		.lost_bytes = BYTES_UNKNOWN,
		.holder_id = holder->member_id,
		.timeline = holder->timeline,
		.begin = begin,
		.archive_from = holder->lsn,
		.backup_job = BACKUP_JOB_FULL };

	if (holder->system_identifier ==
	    state->upgrade.previous.system_identifier) {
		state_return_to_previous(state, command->time_us);
		if (last != NULL && last->id != holder->member_id)
			keep(state_member_by_id(state, last->id));
	} else
		take_back(state_member_by_id(state, holder->member_id));
	state->upgrade.epoch = state_replace_database(state, command, index,
	    &replacement);
}

static bool
roll_back(struct state *state, const struct command *command, uint64_t index,
    char *why)
{
	const struct member *kept = state_kept_member(state);
	const struct upgrade *upgrade = &state->upgrade;

	if (kept == NULL || kept->leaving || upgrade->went_back)
		return state_ignored(why, "no node has the previous version");
	go_on_from(state, command, index,
	    &(struct upgrade_holder){ kept->id,
		upgrade->previous.system_identifier, upgrade->left_timeline,
		upgrade->left_end },
	    upgrade->left_begin);
	return true;
}

/* The entry ends the job that has stopped the primary, and is void without it. */
static bool
return_to(struct state *state, const struct command *command, uint64_t index,
    char *why)
{
	const struct upgrade_holder *holder = &command->u.upgrade.holder;
	struct member *member = state_member_by_id(state, holder->member_id);

	if (state->level < LEVEL_RECOVERY || state->upgrade.epoch == 0 ||
	    member == NULL || !member_has_postgresql(member) ||
	    member->phase != MEMBER_READY)
		return state_ignored(why, "no node has the previous version");
	if (command->u.upgrade.progress.job_id != 0 &&
	    !end_job(state, command, JOB_DONE, index, why))
		return false;
	member->leaving = false;
	go_on_from(state, command, index, holder, (lsn_t){ 0 });
	return true;
}

static bool
finish(struct state *state, char *why)
{
	const struct member *kept = state_kept_member(state);
	struct member *member;

	if (kept == NULL)
		return state_ignored(why, "no node has the previous version");
	if (state_phase(state) != REIGN_OPEN)
		return state_ignored(why, "there is no primary at the moment");
	member = state_member_by_id(state, kept->id);
	take_back(member);
	member->reclone = member->incarnation = state->next_incarnation++;
	state->version++;
	return true;
}

bool
state_apply_upgrade(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct upgrade_update *update = &command->u.upgrade;

	if (state->level < LEVEL_UPGRADE || state->reign_count == 0 ||
	    state->watch.on)
		return state_ignored(why, "the cluster cannot be upgraded yet");
	if (update->change >= UPGRADE_TAKE &&
	    command->based_on != state->version)
		return state_ignored(why,
		    "the cluster has changed in the meantime");
	switch (update->change) {
	case UPGRADE_PLAN:
		return plan(state, &update->plan, why);
	case UPGRADE_CANCEL:
		return cancel(state, command, index, why);
	case UPGRADE_TAKE:
		return take(state, command, index, why);
	case UPGRADE_ANALYZED:
		state->upgrade.analyzed = true;
		return true;
	case UPGRADE_FINISH:
		return finish(state, why);
	case UPGRADE_ROLL_BACK:
		return roll_back(state, command, index, why);
	case UPGRADE_RETURN:
		return return_to(state, command, index, why);
	case UPGRADE_RESTORED:
		state->upgrade.restored_timeline = state->restore.timeline;
		return true;
	default:
		return note_progress(state, command, why);
	}
}
