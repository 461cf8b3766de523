/*
 * state_job.c - jobs as agreed, one at a time but for clones, and the
 * survivor's generation, which ends them all.
 */
#include "state_internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/sites.h"

static void
end_job(struct job *job, uint8_t status, uint64_t index, const char *text)
{
	job->status = status;
	job->step = JOB_STEP_END;
	job->step_index = index;
	job->args[0] = '\0';
	memset(job->text, 0, sizeof(job->text));
	shorten_copy(job->text, sizeof(job->text), text);
}

void
state_end_checksum_job(struct state *state, uint64_t index)
{
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING &&
		    state->jobs[i].primary == RESTART_CHECKSUMS)
			end_job(&state->jobs[i], JOB_FAILED, index,
			    "adding data checksums has given way to other work");
}

void
state_end_clone(struct state *state, uint32_t member_id, uint64_t index,
    const char *text)
{
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].kind == JOB_CLONE &&
		    state->jobs[i].status == JOB_RUNNING &&
		    state->jobs[i].member_id == member_id)
			end_job(&state->jobs[i], JOB_FAILED, index, text);
}

/*
 * Room for a new one, NULL = every job is running.  The oldest that ended
 * makes room; but the last switchover that ended stays, because the primary's
 * order hangs on it and must never become older.
 */
static struct job *
state_free_job(struct state *state)
{
	uint32_t i, keep = JOBS_MAX;

	if (state->job_count < JOBS_MAX)
		return &state->jobs[state->job_count++];
	for (i = 0; i < JOBS_MAX; i++)
		if (job_switches(&state->jobs[i]) &&
		    state->jobs[i].status != JOB_RUNNING &&
		    (keep == JOBS_MAX ||
			state->jobs[i].step_index >
			    state->jobs[keep].step_index))
			keep = i;
	for (i = 0; i < JOBS_MAX; i++)
		if (state->jobs[i].status != JOB_RUNNING && i != keep)
			break;
	if (i == JOBS_MAX)
		return NULL;
	memmove(&state->jobs[i], &state->jobs[i + 1],
	    (JOBS_MAX - 1 - i) * sizeof(state->jobs[0]));
	return &state->jobs[JOBS_MAX - 1];
}

/*
 * A switchover that cannot come to its end must not stand in the way of the
 * failover that is then needed.
 */
static bool
gives_way(const struct state *state, const struct job *other,
    const struct job *job)
{
	if (other->status != JOB_RUNNING || other->step == JOB_STEP_AT ||
	    other->primary == RESTART_CHECKSUMS)
		return true;
	if (job->kind == JOB_CLONE && other->kind == JOB_CLONE)
		return strcmp(job->name, other->name) != 0;
	/* Replay that stands still does not wait for hours of copying. */
	if (other->kind == JOB_CLONE && job->kind == JOB_RESTART &&
	    job->primary == RESTART_STUCK)
		return true;
	/* A restart waits for the switchover that it has asked for. */
	if (other->kind == JOB_RESTART && job_switches(job))
		return other->step == JOB_STEP_HAND_OVER;
	if (job->kind != JOB_FAILOVER)
		return false;
	return other->kind == JOB_CLONE || other->kind == JOB_RESTART ||
	    (job_switches(other) &&
		(job->accept_data_loss || state_phase(state) == REIGN_SEALING));
}

static int64_t
clones_running(const struct state *state)
{
	int64_t count = 0;
	uint32_t i;

	for (i = 0; i < state->job_count; i++)
		count += state->jobs[i].kind == JOB_CLONE &&
		    state->jobs[i].status == JOB_RUNNING;
	return count;
}

/* A machine with the join secret is a member before its clone begins. */
static bool
is_first_clone(const struct state *state, const struct job *job)
{
	const struct member *member = state_member(state, job->member_id);

	return job->kind == JOB_CLONE && member != NULL &&
	    member->admitted_us != 0 && member->phase < MEMBER_READY;
}

/* NULL, or why this job can have no end. */
static const char *
cannot_start(const struct state *state, const struct job *job)
{
	const struct member *member = state_member(state, job->member_id);

	if (job->kind == JOB_CLONE && state_member_named(state, job->name) !=
	    NULL && !is_first_clone(state, job))
		return "the node is already a member";
	if (job->kind == JOB_CLONE && clones_running(state) >=
	    state->settings.clones)
		return "the setting \"clones\" allows no more new nodes at "
		    "once; wait for one to finish, or raise the setting";
	if (state->watch.on && job->kind != JOB_CLONE)
		return "the cluster is only observed (monitored but not "
		    "managed)";
	if (!job_switches(job) && job->kind != JOB_RESTART)
		return NULL;
	if (state_phase(state) != REIGN_OPEN)
		return "there is no primary at the moment";
	if (job->kind == JOB_RESTART)
		return job->left_count > 0 ? NULL : "there is no node to "
		    "restart";
	if (job->member_id != 0 && (member == NULL || !member->has_data ||
	    member->phase != MEMBER_READY))
		return "the target is not a member, or is a witness";
	return NULL;
}

bool
state_may_start_job(const struct state *state, const struct job *job)
{
	uint32_t running = 0;

	for (uint32_t i = 0; i < state->job_count; i++) {
		if (!gives_way(state, &state->jobs[i], job))
			return false;
		running += state->jobs[i].status == JOB_RUNNING;
	}
	return running + 1 < JOBS_MAX && cannot_start(state, job) == NULL;
}

bool
state_apply_job_start(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct reign *reign = state_reign(state);
	const char *hindrance = cannot_start(state, &command->u.job);
	struct job *other, *job;
	uint32_t i;

	/* One at a time; only clones and a failover do not wait. */
	for (i = 0; i < state->job_count; i++) {
		other = &state->jobs[i];
		/* The same order again, with the loss accepted: of now. */
		if (other->status == JOB_RUNNING &&
		    other->kind == JOB_FAILOVER &&
		    (!other->accept_data_loss ||
		    other->step_index < state->promote_index) &&
		    command->u.job.kind == JOB_FAILOVER &&
		    command->u.job.accept_data_loss) {
			other->accept_data_loss = true;
			other->member_id = command->u.job.member_id;
			other->step_index = index;
			return true;
		}
		if (!gives_way(state, other, &command->u.job))
			return state_ignored(why, "job %u is running: %s",
			    other->id, other->text);
	}
	if (hindrance != NULL)
		return state_ignored(why, "%s%s%s", command->u.job.name,
		    command->u.job.name[0] != '\0' ? ": " : "", hindrance);
	state_end_checksum_job(state, index);
	for (i = 0; i < state->job_count; i++) {
		other = &state->jobs[i];
		if (other->status != JOB_RUNNING || !job_switches(other) ||
		    other->step == JOB_STEP_AT)
			continue;
		end_job(other, JOB_FAILED, index,
		    "cancelled because a failover was ordered");
	}
	job = state_free_job(state);
	if (job == NULL)
		return state_ignored(why, "%d jobs are running, which is the "
		    "maximum", JOBS_MAX);
	*job = command->u.job;
	job->id = state->next_job_id++;
	if (is_first_clone(state, job))
		state_count_clone(state_member_by_id(state, job->member_id),
		    command->time_us);
	if (job_switches(job) && job->at_us != 0)
		job->step = JOB_STEP_AT;
	job->status = JOB_RUNNING;
	job->epoch = reign != NULL ? reign->epoch : 0;
	/* The promotion under way is what it was ordered for, if it opens. */
	if (job->kind == JOB_FAILOVER && state_phase(state) == REIGN_PROMOTING)
		job->epoch--;
	job->step_index = index;
	return true;
}

static struct job *
running_job_by_id(struct state *state, uint32_t id)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++)
		if (state->jobs[i].id == id &&
		    state->jobs[i].status == JOB_RUNNING)
			return &state->jobs[i];
	return NULL;
}

/* It has been restarted, or is none of ours any more. */
static void
strike_off(struct job *job, uint32_t member_id)
{
	uint8_t i, kept = 0;

	for (i = 0; i < job->left_count; i++)
		if (job->left[i] != member_id)
			job->left[kept++] = job->left[i];
	memset(&job->left[kept], 0, (job->left_count - kept) *
	    sizeof(job->left[0]));
	job->left_count = kept;
}

bool
state_apply_job_step(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct job *job = running_job_by_id(state, command->u.job_step.id);
	const struct job *other;
	struct member *member;

	if (job == NULL)
		return state_ignored(why, "job %u is not running",
		    command->u.job_step.id);
	other = state_running_job(state, 0);
	if (job->step == JOB_STEP_AT && other != NULL)
		return state_ignored(why, "job %u has started in the meantime",
		    other->id);
	member = state_member_by_id(state, job->member_id);
	if (job->kind == JOB_CLONE && command->u.job_step.step != 0) {
		if (job->step == JOB_STEP_UNDO)
			return state_ignored(why, "job %u is being rolled back",
			    job->id);
		if (command->u.job_step.step == JOB_STEP_UNDO &&
		    member != NULL && member->phase >= MEMBER_READY)
			return state_ignored(why, "%s is already a full member",
			    member->name);
	}
	if (command->u.job_step.step != 0) {
		/* Whoever waited for its time begins in the reign of then. */
		if (job->step == JOB_STEP_AT || job->kind == JOB_RESTART)
			job->epoch = state_reign(state)->epoch;
		if (job->kind == JOB_RESTART && job->step == JOB_STEP_BACK)
			strike_off(job, job->member_id);
		job->step = command->u.job_step.step;
		job->step_index = index;
		if (job->kind == JOB_CLONE && job->step == JOB_STEP_COPY &&
		    member != NULL)
			member->phase = MEMBER_CLONING;
	}
	if (command->u.job_step.member_id != 0)
		job->member_id = command->u.job_step.member_id;
	memcpy(job->text, command->u.job_step.text, sizeof(job->text));
	return true;
}

/*
 * A switchover came to nothing, and the primary goes on as one: nobody may
 * work on it, and a restart that had asked for this ends.
 */
static void
call_work_off(struct state *state, const struct job *failed, uint64_t index)
{
	struct member *member = state_member_by_id(state,
	    state_reign(state)->primary_id);
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		struct job *job = &state->jobs[i];

		if (job->kind != JOB_RESTART || job->status != JOB_RUNNING ||
		    job->step != JOB_STEP_HAND_OVER)
			continue;
		end_job(job, JOB_FAILED, index, failed->text);
	}
	if (member != NULL && member->maintenance_us != 0) {
		member->maintenance_us = 0;
		state->version++;
	}
}

bool
state_apply_job_end(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct job *job = running_job_by_id(state, command->u.job_step.id);
	bool begun;

	if (job == NULL)
		return state_ignored(why, "job %u is not running",
		    command->u.job_step.id);
	begun = job->step != JOB_STEP_AT;
	end_job(job, command->u.job_step.status, index,
	    command->u.job_step.text);
	/* What others wait for is not the one that waits for its own time. */
	if (job_switches(job) && job->status == JOB_FAILED && begun)
		call_work_off(state, job, index);
	return true;
}

/* ---- a new generation ---- */

/* Whatever it was about, the members it counted upon are gone. */
static void
end_all_jobs(struct state *state, uint64_t index)
{
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		struct job *job = &state->jobs[i];

		if (job->status == JOB_RUNNING)
			end_job(job, JOB_FAILED, index,
			    "cancelled: the cluster has a new generation after "
			    "force-quorum");
	}
}

/*
 * The old primary is gone, or was never confirmed: its epoch is sealed, and
 * a failover to the survivor stands as ordered, with the loss accepted.
 */
static void
seal_for_survivor(struct state *state, const struct command *command,
    uint64_t index)
{
	const struct reign *reign = state_reign(state);
	struct job *job = state_free_job(state);

	state->seal = state_next_epoch(state);
	state->seal_index = index;
	memset(&state->fetch, 0, sizeof(state->fetch));
	state_record_begin(state, command, CAUSE_FORCED, MS_UNKNOWN);
	memcpy(state->seal_why, command->why, sizeof(state->seal_why));
	snprintf(state->evidence, sizeof(state->evidence), "force-quorum\n");
	snprintf(state->last_decision, sizeof(state->last_decision),
	    "force-quorum\n-> seal epoch %llu\n",
	    (unsigned long long)state->seal);
	/* The previous version is promoted only by a rollback. */
	if (state_member(state, command->u.generation.survivor_id)->kept &&
	    !RULE_OFF("upgrade-force-keeps"))
		return;
	assert(job != NULL);	/* none is running */
	memset(job, 0, sizeof(*job));
	job->id = state->next_job_id++;
	job->kind = JOB_FAILOVER;
	job->status = JOB_RUNNING;
	job->step = JOB_STEP_SEAL;
	job->member_id = command->u.generation.survivor_id;
	job->epoch = reign->epoch;
	job->accept_data_loss = true;
	job->step_index = index;
	snprintf(job->text, sizeof(job->text), "promotion by force-quorum");
}

/* What the others agreed on last, and opened, nobody here has heard. */
static void
leave_out(struct state *state)
{
	uint64_t epoch = state_reign(state)->epoch;
	uint32_t i, timeline = 0;

	if (state->seal > epoch)
		epoch = state->seal;
	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].timeline > timeline)
			timeline = state->reigns[i].timeline;
	if (state->restore.timeline > timeline)
		timeline = state->restore.timeline;
	if (RULE_OFF("forced-step"))
		return;
	state->least_epoch = epoch + FORCED_STEP;
	state->least_timeline = timeline + FORCED_STEP;
}

static void
drop_others(struct state *state, const struct member *found)
{
	const struct member survivor = *found;
	uint32_t i;

	state_remember_dropped(state, found->id);
	for (i = 0; i < state->member_count; i++)
		if (&state->members[i] != found)
			state_revoke_keys(state, &state->members[i]);
	memset(state->members, 0, sizeof(state->members));
	state->members[0] = survivor;
	state->member_count = 1;
}

bool
state_apply_generation(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct reign *reign = state_reign(state);
	struct member *found = state_member_by_id(state,
	    command->u.generation.survivor_id);
	bool stays_primary;

	if (reign == NULL || command->u.generation.generation !=
	    state->generation + 1)
		return state_ignored(why, "the cluster is at generation %llu",
		    (unsigned long long)state->generation);
	if (found == NULL)
		return state_ignored(why, "this node is no longer a member");
	if (!found->has_data && !state_can_roll_back_to(state, found))
		return state_ignored(why, "%s %s", found->name,
		    member_why_no_data(found));
	if (found->phase != MEMBER_READY)
		return state_ignored(why, "%s is %s", found->name,
		    found->phase == MEMBER_WATCHED ? "only observed (monitored "
		    "but not managed)" :
		    "still being cloned");
	if (command->type == CMD_SITE_GENERATION && !sites_in_effect(state))
		return state_ignored(why, "not every member has a site");
	stays_primary = state_phase(state) == REIGN_OPEN &&
	    reign->primary_id == found->id &&
	    reign->primary_incarnation == found->incarnation;
	found->voter = true;
	found->leaving = false;
	found->handover = HANDOVER_NONE;
	found->maintenance_us = 0;
	/* There is nobody else to become primary, or to stream from. */
	found->no_failover = false;
	found->upstream_id = found->site_upstream_id = 0;
	found->direct = DIRECT_NOT;
	state->generation = command->u.generation.generation;
	state->version++;
	end_all_jobs(state, index);
	leave_out(state);
	if (command->type == CMD_SITE_GENERATION)
		state_keep_members(state, command);
	else
		drop_others(state, found);
	/* A newer entry: what it gave up it may begin again. */
	if (stays_primary)
		state->opened_index = index;
	else
		seal_for_survivor(state, command, index);
	return true;
}
