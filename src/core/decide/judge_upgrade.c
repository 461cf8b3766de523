/*
 * judge_upgrade.c - decides whether the cluster can begin, cancel or finish an
 * upgrade, and which standby stays behind as the way back.
 */
#include "database_internal.h"

#include <string.h>

#include "core/damage.h"
#include "core/durability.h"
#include "core/mutant.h"
#include "core/primary_health.h"

/* ---- the cluster ---- */

bool
upgrade_judge_target(const struct state *state, int64_t major,
    struct database_verdict *verdict)
{
	if (major <= state->pg_major)
		return verdict_refuse(verdict,
		    "For a minor version, install it and run failoverctl "
		    "restart; see failover-upgrade(7).",
		    "the cluster runs PostgreSQL %u, and %lld is not newer",
		    state->pg_major, (long long)major);
	if (major < UPGRADE_TARGET_MIN || major > 999)
		return verdict_refuse(verdict, "Choose PostgreSQL 15 or later.",
		    "the cluster cannot be upgraded to PostgreSQL %lld%s",
		    (long long)major,
		    major > 999 ? "" :
				  ", whose pg_upgrade renames the files of "
				  "tables");
	return true;
}

/* A node is adapted only from the previous version, and not from an earlier one. */
static bool
check_finished(const struct state *state, struct database_verdict *verdict)
{
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->kept ||
		    (state->upgrade.epoch != 0 &&
			state_has_left_behind(state, member)))
			return verdict_refuse(verdict,
			    member->kept ?
				"Run failoverctl upgrade --finish first." :
				SEE_STATUS,
			    "the last upgrade is not finished: %s is still on "
			    "PostgreSQL %u",
			    member->name, state->upgrade.previous.major);
	}
	return true;
}

static bool
check_idle(const struct decide_input *in, struct database_verdict *verdict)
{
	const struct state *state = in->state;

	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING)
			return verdict_refuse(verdict, "Run failoverctl jobs.",
			    "job %u has not ended: %s", state->jobs[i].id,
			    state->jobs[i].text);
	if (state->paused_until_us > in->time_us)
		return verdict_refuse(verdict, "Run failoverctl resume first.",
		    "the cluster is paused");
	return true;
}

static bool
check_health(const struct decide_input *in, struct database_verdict *verdict)
{
	const struct state *state = in->state;
	const struct view *view = in->view;

	if (!primary_is_healthy(state, view, in->now))
		return verdict_refuse(verdict, SEE_STATUS,
		    "the primary is not healthy");
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(view, member->id);

		if (member->phase == MEMBER_WATCHED)
			return verdict_refuse(verdict, "Adopt it first.",
			    "%s is only observed", member->name);
		if (member->maintenance_us != 0)
			continue;
		if (!liveness_is_reporting(state, view, member->id, in->now))
			return verdict_refuse(verdict, SEE_STATUS,
			    "the agent of %s is not reporting", member->name);
		if (member->has_data &&
		    member->id != state_reign(state)->primary_id &&
		    (!hearing->report.receiver_streaming ||
			member->reclone != 0 || member->phase != MEMBER_READY))
			return verdict_refuse(verdict, SEE_STATUS,
			    "%s is not streaming", member->name);
	}
	return true;
}

static bool
may_be_starting(const struct decide_input *in, const struct member *member)
{
	const struct state *state = in->state;
	const enum liveness liveness = liveness_of(state, in->view, member->id,
	    in->now);

	if (liveness != LIVENESS_FRESH)
		return liveness != LIVENESS_SILENT;
	if (member->id == state_reign(state)->primary_id)
		return !primary_is_healthy(state, in->view, in->now);
	if (member->kept)
		return way_back_report(in, member) == NULL;
	return member->has_data &&
	    !view_of(in->view, member->id)->report.receiver_streaming;
}

bool
upgrade_is_early(const struct decide_input *in)
{
	const struct state *state = in->state;

	if (state_phase(state) != REIGN_OPEN ||
	    liveness_of(state, in->view, state_reign(state)->primary_id,
		in->now) == LIVENESS_SILENT)
		return false;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].maintenance_us == 0 &&
		    may_be_starting(in, &state->members[i]))
			return true;
	return false;
}

/* ---- the standby that stays behind ---- */

static bool
is_standby(const struct state *state, const struct member *member)
{
	return upgrade_takes_part(member) &&
	    member->id != state_reign(state)->primary_id;
}

bool
upgrade_can_spare(const struct state *state, const struct member *member)
{
	uint32_t others = 0, listed = 0;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *other = &state->members[i];

		if (other != member && is_standby(state, other)) {
			others++;
			listed += sync_list_names(&state->sync, other->id);
		}
	}
	return others > 0 &&
	    (state->sync.k == 0 || listed >= durability_fewest_standbys(state));
}

/* A rollback promotes that standby, so it must be allowed to be primary. */
static uint32_t
choose_kept(const struct state *state)
{
	const struct member *best = NULL;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (is_standby(state, member) && !member->no_failover &&
		    upgrade_can_spare(state, member) &&
		    (best == NULL || member->priority <= best->priority))
			best = member;
	}
	return best != NULL ? best->id : 0;
}

bool
upgrade_has_backup(const struct state *state)
{
	return repository_is_set(state, 0) &&
	    state->repositories[0].backup.good_us != 0;
}

static bool
check_kept(const struct state *state, const struct member *member,
    const char *name, struct database_verdict *verdict)
{
	if (member == NULL || !is_standby(state, member) || member->no_failover)
		return verdict_refuse(verdict,
		    "Name a standby that may become primary, or use --keep "
		    "none.",
		    "\"%.64s\" cannot stay behind as the way back", name);
	if (durability_in_force(state) == DURABILITY_REQUIRED &&
	    !upgrade_can_spare(state, member))
		return verdict_refuse(verdict,
		    "Add a standby, or use --keep none.",
		    "commits would wait for %s if it stayed behind, because "
		    "durability is required",
		    name);
	return true;
}

static bool
plan_way_back(const struct state *state, const char *name,
    struct upgrade_plan *plan, struct database_verdict *verdict)
{
	const struct member *member = state_member_named(state, name);

	if (name[0] == '\0') {
		plan->keep_id = choose_kept(state);
		return plan->keep_id != 0 || upgrade_has_backup(state) ||
		    verdict_refuse(verdict,
			"Add a standby, run failoverctl backup setup, name a "
			"standby with --keep, or add --keep none.",
			"there would be no way back: no standby can stay on "
			"the old version, and there is no backup");
	}
	plan->keep_id = member != NULL ? member->id : 0;
	return (member == NULL && strcmp(name, "none") == 0) ||
	    check_kept(state, member, name, verdict);
}

/* ---- the commands ---- */

bool
upgrade_plan_holds(const struct state *state, const struct upgrade_plan *plan,
    struct database_verdict *verdict)
{
	return upgrade_judge_target(state, plan->major, verdict) &&
	    check_finished(state, verdict) &&
	    verdict_needs_no_copy(state, verdict) &&
	    (plan->keep_id == 0 ||
		check_kept(state, state_member(state, plan->keep_id),
		    state_name(plan->keep_id, state), verdict));
}

bool
upgrade_judge_start(const struct decide_input *in,
    const struct upgrade_plan *plan, const char *keep,
    struct database_verdict *verdict)
{
	struct upgrade_update *update = &verdict->command.u.upgrade;

	(void)verdict_command(in, verdict, CMD_UPGRADE, "%s", "");
	update->change = UPGRADE_PLAN;
	update->plan = *plan;
	return upgrade_plan_holds(in->state, plan, verdict) &&
	    check_idle(in, verdict) && check_health(in, verdict) &&
	    plan_way_back(in->state, keep, &update->plan, verdict);
}

void
upgrade_make_job(const struct decide_input *in, int64_t at_us,
    struct database_verdict *verdict)
{
	(void)verdict_command(in, verdict, CMD_JOB_START,
	    "the upgrade from PostgreSQL %u to %u %s", in->state->pg_major,
	    in->state->upgrade.plan.major,
	    at_us != 0 ? "is scheduled" : "is being prepared on every node");
	verdict_job(verdict, JOB_UPGRADE, state_reign(in->state)->primary_id);
	verdict->command.u.job.at_us = at_us;
}

bool
upgrade_judge_cancel(const struct decide_input *in,
    struct database_verdict *verdict)
{
	for (uint32_t i = 0; i < in->state->job_count; i++) {
		const struct job *job = &in->state->jobs[i];

		if (job->status != JOB_RUNNING || job->kind != JOB_UPGRADE)
			continue;
		(void)verdict_command(in, verdict, CMD_UPGRADE,
		    "the upgrade was cancelled by the operator, and the "
		    "cluster stays on PostgreSQL %u",
		    in->state->pg_major);
		verdict->command.u.upgrade.change = UPGRADE_CANCEL;
		verdict->command.u.upgrade.progress.job_id = job->id;
		return true;
	}
	return verdict_refuse(verdict, "", "there is no upgrade to cancel");
}

bool
upgrade_judge_finish(const struct decide_input *in,
    struct database_verdict *verdict)
{
	const struct state *state = in->state;
	const struct member *kept = state_kept_member(state);

	verdict->member = kept;
	if (kept == NULL)
		return verdict_refuse(verdict, "There is nothing to finish.",
		    "no node has stayed behind on another version");
	if (!verdict_needs_agent(in, kept, verdict))
		return false;
	if ((!primary_is_healthy(state, in->view, in->now) ||
		damage_is_reported(&view_of(in->view,
		    state_reign(state)->primary_id)
					->report)) &&
	    !RULE_OFF("finish-needs-primary"))
		return verdict_refuse(verdict, SEE_STATUS,
		    "the primary is not healthy, so %s may have the last "
		    "usable data",
		    kept->name);
	(void)verdict_command(in, verdict, CMD_UPGRADE,
	    "%s is copied to PostgreSQL %u, by order of the operator",
	    kept->name, state->pg_major);
	verdict->command.u.upgrade.change = UPGRADE_FINISH;
	return true;
}
