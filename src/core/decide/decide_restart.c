/*
 * decide_restart.c - planned restarts, one node after the other.
 *
 * Takes no standby down whose acknowledgement commits would miss, nor a second
 * one before the first is back.  Where it stands is in the agreed state, so
 * that any coordinator goes on with it.
 */
#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/primary_health.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "core/tags.h"
#include "core/texts.h"
#include "decide_internal.h"

#define RECONNECT_MS	10000

/*
 * PostgreSQL has paused its replay, and would end if it were to go on.  Or it
 * lacks the copy of a logical slot, which it can load only when it starts.
 */
static bool
is_stuck(const struct facts *f, uint32_t member_id)
{
	const struct hearing *hearing = view_of(f->in->view, member_id);

	return hearing != NULL && hearing->report.pg_state == PG_RUNNING &&
	    (hearing->report.replay_paused == REPLAY_NEEDS_RESTART ||
	    hearing->report.more.slots.wants_restart);
}

/* ---- who is next ---- */

static const struct member *
next_standby(const struct facts *f, const struct job *job, uint32_t done)
{
	const struct member *member;
	uint8_t i;

	for (i = 0; i < job->left_count; i++) {
		member = state_member(f->state, job->left[i]);
		if (member != NULL && member->id != done &&
		    member->id != f->reign->primary_id && member->has_data &&
		    member->phase == MEMBER_READY && !member->leaving)
			return member;
	}
	return NULL;
}

/* "stopping", "n2", ", to be started again". */
static bool
go_on(const struct facts *f, struct decision *d, const struct job *job,
    uint8_t step, uint32_t member_id, const char *before, const char *after)
{
	decide_job_step(f, d, job, step, "", "%s%s%s", before,
	    state_name(member_id, f->state), after);
	d->command.u.job_step.member_id = member_id;
	return true;
}

/*
 * Standbys first, then whoever leads: its successor has been restarted by
 * then.  Where a setting is lowered that standbys must not have less of, the
 * primary is the first.  Between two nodes a pause holds it.  done: the one
 * that is back, 0 = nobody.
 */
static bool
next_node(const struct facts *f, struct decision *d, const struct job *job,
    uint32_t done)
{
	uint32_t primary = f->reign->primary_id;
	bool primary_left = id_is_among(primary, job->left, job->left_count) &&
	    primary != done;
	const struct member *standby = next_standby(f, job, done);

	/* One that was named is restarted all the same. */
	if (f->paused && job->name[0] == '\0' && (primary_left ||
	    standby != NULL))
		return false;
	if (primary_left && (job->primary == RESTART_IN_PLACE_FIRST ||
	    (job->primary == RESTART_IN_PLACE && standby == NULL)))
		return go_on(f, d, job, JOB_STEP_PREPARE, primary,
		    "running a checkpoint on ",
		    " before restarting it in place");
	if (standby != NULL)
		return go_on(f, d, job, JOB_STEP_LEAVE, standby->id,
		    "", " is leaving the synchronous standbys for its restart");
	if (job->primary == RESTART_CHECKSUMS && done != 0)
		return decide_job_end(f, d, job, JOB_DONE, "%s now has data "
		    "checksums", job->name);
	if (primary_left && job->primary == RESTART_STUCK)
		return decide_job_end(f, d, job, JOB_DONE, "%s has become the "
		    "primary", job->name);
	if (primary_left && job->primary == RESTART_HAND_OVER)
		return go_on(f, d, job, JOB_STEP_HAND_OVER, primary,
		    "switching over from ", " to restart it");
	if (primary_left)
		return decide_job_end(f, d, job, JOB_FAILED, "%s became the "
		    "primary in the meantime and was not restarted",
		    state_name(primary, f->state));
	if (job->name[0] != '\0' && done != 0 && done != primary &&
	    (job->primary == RESTART_IN_PLACE ||
		job->primary == RESTART_IN_PLACE_FIRST))
		return decide_job_end(f, d, job, JOB_DONE, "%s was restarted, "
		    "but %s has taken over meanwhile; failoverctl history "
		    "says why", job->name, state_name(primary, f->state));
	return decide_job_end(f, d, job, JOB_DONE, job->name[0] != '\0' ?
	    "%s was restarted" : "%severy node was restarted", job->name);
}

/* ---- one step each ---- */

/* The others stay as they are, and are named. */
__attribute__((format(printf, 4, 5)))
static bool
give_up(const struct facts *f, struct decision *d, const struct job *job,
    const char *format, ...)
{
	char text[400], others[200] = "";
	uint8_t i;

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	for (i = 0; i < job->left_count; i++)
		if (job->left[i] != job->member_id)
			text_append(others, sizeof(others), "%s%s",
			    others[0] != '\0' ? ", " : "; not restarted: ",
			    state_name(job->left[i], f->state));
	return decide_job_end(f, d, job, JOB_FAILED, "%s%s", text, others);
}

uint32_t
decide_others_there(const struct facts *f, uint32_t member_id)
{
	const struct sync_list *list = &f->state->sync;
	const struct hearing *hearing;
	uint32_t i, count = 0;

	for (i = 0; i < list->count; i++) {
		uint32_t id = list->names[i].member_id;

		hearing = view_of(f->in->view, id);
		count += id != member_id && decide_is_fresh(f, id) &&
		    hearing->report.receiver_streaming;
	}
	return count;
}

/*
 * A failover has restarted it meanwhile, or others are away: nobody waits for
 * this one, and it begins again when it can.
 */
static bool
is_called_off(const struct facts *f, const struct job *job, uint32_t others)
{
	return job->primary == RESTART_STUCK &&
	    decide_is_fresh(f, job->member_id) &&
	    (!is_stuck(f, job->member_id) || (!job->alone &&
	    f->state->settings.durability != DURABILITY_ASYNC &&
	    others < f->state->settings.sync_standbys));
}

/*
 * A standby learns from the WAL that its primary has lowered a setting.  If it
 * were restarted before it has reconnected, it would keep the higher value.
 */
static bool
awaits_lowered_setting(const struct facts *f, const struct job *job)
{
	const struct member *member = state_member(f->state, job->member_id);

	if (job->primary != RESTART_IN_PLACE_FIRST || f->primary == NULL ||
	    member == NULL || tag_wanted_upstream(member) != 0 ||
	    decide_step_is_late(f, job, RECONNECT_MS))
		return false;
	return report_stream_to(&f->primary->report, member->id,
		   ANY_INCARNATION) == NULL;
}

static bool
restart_leave(const struct facts *f, struct decision *d,
    const struct job *job, struct trace *trace)
{
	const struct settings *s = &f->state->settings;
	uint32_t others = decide_others_there(f, job->member_id);

	if (job->member_id == f->reign->primary_id)
		return next_node(f, d, job, 0);
	if (is_called_off(f, job, others))
		return decide_job_end(f, d, job, JOB_DONE, is_stuck(f,
		    job->member_id) ? "%s will be restarted later: too few "
		    "other standbys acknowledge commits"
		    : "%s no longer needs a restart", job->name);
	if (!decide_is_reporting(f, job->member_id))
		return decide_step_is_late(f, job, s->clone_timeout_ms) &&
		    give_up(f, d, job, "the agent of %s is not reporting",
		    state_name(job->member_id, f->state));
	if (s->durability != DURABILITY_ASYNC && !job->alone &&
	    others < s->sync_standbys && !RULE_OFF("restart-keeps-k")) {
		trace_add(trace, "restart of %s: there are %u other "
		    "synchronous standbys, but sync_standbys is %lld -> "
		    "waiting",
		    state_name(job->member_id, f->state), others,
		    (long long)s->sync_standbys);
		return decide_step_is_late(f, job, s->clone_timeout_ms) &&
		    give_up(f, d, job, "%s was not stopped: too few other "
		    "standbys acknowledge commits",
		    state_name(job->member_id, f->state));
	}
	if (!decide_sync_stands(f))
		return decide_step_is_late(f, job, s->clone_timeout_ms) &&
		    give_up(f, d, job, "%s was not stopped: the synchronous "
		    "standbys are still changing",
		    state_name(job->member_id, f->state));
	if (awaits_lowered_setting(f, job))
		return false;
	if (job->primary == RESTART_CHECKSUMS)
		return go_on(f, d, job, JOB_STEP_DOWN, job->member_id, "",
		    " is stopped while it gets data checksums");
	return go_on(f, d, job, JOB_STEP_DOWN, job->member_id, "stopping ",
	    " for its restart");
}

static bool
restart_down(const struct facts *f, struct decision *d,
    const struct job *job)
{
	const char *name = state_name(job->member_id, f->state);
	uint8_t result = decide_step_result(f, job, job->member_id);

	/* In a new epoch everybody was asked to run. */
	if (job->member_id == f->reign->primary_id ||
	    job->epoch != f->reign->epoch)
		return next_node(f, d, job, 0);
	if (result == ORDER_DONE)
		return go_on(f, d, job, JOB_STEP_BACK, job->member_id,
		    "starting ", " again");
	return job->primary != RESTART_CHECKSUMS && decide_step_is_late(f, job,
	    f->state->settings.promote_timeout_ms) &&
	    give_up(f, d, job, "%s did not stop in time", name);
}

/* As good as it was: it streams, and commits may wait for it again. */
bool
decide_is_back(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);
	const struct report *report;

	if (!decide_is_fresh(f, member->id))
		return false;
	report = &hearing->report;
	if (member->id == f->reign->primary_id)
		return primary_health_reported(report, f->reign->epoch) ==
		    PRIMARY_HEALTHY;
	/* First it replays what it has, as late as its tag says. */
	if (member->apply_delay_ms != 0)
		return report->pg_state == PG_RUNNING &&
		    report->pg_role == PG_ROLE_STANDBY;
	return report->receiver_streaming &&
	    report->timeline == f->reign->timeline;
}

/* Will it be in the synchronous set again?  Not for its tags or a pause. */
static bool
is_to_acknowledge(const struct facts *f, const struct member *member)
{
	return member->id != f->reign->primary_id &&
	    member->maintenance_us == 0 && decide_may_acknowledge(member) &&
	    sites_prefer_to_list(f->state, member) &&
	    (tag_wanted_upstream(member) == 0 ||
	    member->upstream_id == f->reign->primary_id) &&
	    !view_of(f->in->view, member->id)->report.replay_paused &&
	    f->state->settings.durability != DURABILITY_ASYNC &&
	    f->state->sync.count < SYNC_MAX;
}

/*
 * PostgreSQL did not start with the node's files, and would not start on the
 * next node either.  New settings of the cluster are taken back first.
 */
static bool
end_after_failed_start(const struct facts *f, struct decision *d,
    const struct job *job, const struct report_configuration *found)
{
	const struct configuration_id *agreed = &f->state->configuration;
	const char *name = state_name(job->member_id, f->state);
	struct configuration_id *id = &d->command.u.configuration.id;
	const bool suspected = found->suspect_version != 0;

	if (suspected && found->suspect_version == agreed->version &&
	    !agreed->taken_back) {
		decide_command(f, d, CMD_CONFIGURATION, "the settings that "
		    "needed a restart were reverted, because %s did not start "
		    "with them", name);
		*id = *agreed;
		id->version++;
		id->taken_back = true;
		return true;
	}
	return give_up(f, d, job, "%s did not start with the new settings, %s: "
	    "%s", name, suspected && agreed->taken_back ?
	    "so they were reverted" : "and uses the previous ones",
	    found->start_error);
}

static bool
restart_back(const struct facts *f, struct decision *d,
    const struct job *job)
{
	const struct member *member = state_member(f->state, job->member_id);
	int64_t limit_ms = f->state->settings.clone_timeout_ms;
	const struct report_configuration *found;

	if (member == NULL)
		return next_node(f, d, job, job->member_id);
	if (!decide_is_back(f, member))
		return decide_step_is_late(f, job, limit_ms) && give_up(f, d,
		    job, "%s did not come back within clone_timeout (%lld ms)",
		    member->name, (long long)limit_ms);
	found = &view_of(f->in->view, member->id)->report.more.configuration;
	/* A mistake in the files of a single node is only warned of. */
	if (found->start_error[0] != '\0' &&
	    (found->suspect_version != 0 || job->name[0] == '\0'))
		return end_after_failed_start(f, d, job, found);
	/* A list that needs more than there are never takes it in. */
	if (((is_to_acknowledge(f, member) &&
		 !sync_list_names(&f->state->sync, member->id)) ||
		!f->state->sync_settled) &&
	    !decide_step_is_late(f, job, limit_ms))
		return false;
	return next_node(f, d, job, member->id);
}

/* The old primary was stopped for it, and follows as soon as it can. */
static bool
restart_hand_over(const struct facts *f, struct decision *d,
    const struct job *job, struct trace *trace)
{
	uint32_t target;

	if (job->member_id != f->reign->primary_id)
		return go_on(f, d, job, JOB_STEP_BACK, job->member_id,
		    "", " is rejoining as a standby");
	if (f->job != NULL || state_running_job(f->state, JOB_CLONE) != NULL)
		return false;
	target = decide_planned_successor(f->in);
	if (target != 0 && decide_sync_stands(f)) {
		trace_add(trace, "all standbys have been restarted -> "
		    "switchover to %s", state_name(target, f->state));
		return decide_begin_switchover(f, d, target,
		    "rolling restart");
	}
	return decide_step_is_late(f, job, f->state->settings.clone_timeout_ms)
	    && give_up(f, d, job, "no standby can take over from %s",
	    state_name(job->member_id, f->state));
}

/* Under its lease: nobody else may lead meanwhile. */
static bool
restart_in_place(const struct facts *f, struct decision *d,
    const struct job *job)
{
	const struct settings *s = &f->state->settings;
	const char *name = state_name(job->member_id, f->state);
	uint8_t result = decide_step_result(f, job, job->member_id);
	bool late = decide_step_is_late(f, job, s->promote_timeout_ms);

	/* Whoever was replaced has ended, and leads or follows as another. */
	if (job->epoch != f->reign->epoch)
		return go_on(f, d, job, JOB_STEP_BACK, job->member_id,
		    "", " stopped in the meantime and is rejoining");
	if (result == ORDER_FAILED || (late && job->step != JOB_STEP_PAUSE))
		return give_up(f, d, job, job->step == JOB_STEP_PREPARE ?
		    "the checkpoint on %s did not finish; nothing was changed" :
		    "%s did not stop cleanly; restarting it", name);
	if (job->step == JOB_STEP_STOP)
		return result == ORDER_DONE &&
		    f->primary->report.stopped_clean && go_on(f, d, job,
		    JOB_STEP_BACK, job->member_id, "starting ", " again");
	if ((job->step == JOB_STEP_PREPARE && result != ORDER_DONE) ||
	    !decide_toward_stop(f, d, job))
		return false;
	d->command.u.job_step.member_id = job->member_id;
	return true;
}

/* ---- the one that nobody has to order ---- */

bool
decide_is_alone(const struct state *state)
{
	uint32_t i, standbys = 0;

	for (i = 0; i < state->member_count; i++)
		standbys += state->members[i].has_data &&
		    state->members[i].phase == MEMBER_READY &&
		    state->members[i].maintenance_us == 0 &&
		    tag_may_acknowledge(&state->members[i]) &&
		    (state->settings.durability != DURABILITY_REQUIRED ||
		    sites_prefer_to_list(state, &state->members[i])) &&
		    state->members[i].id != state_reign(state)->primary_id;
	return state->settings.durability != DURABILITY_ASYNC &&
	    standbys < state->settings.sync_standbys + 1;
}

/* The operator can lift such a tag, so commits need not wait for a restart. */
static bool
has_tagged_other(const struct facts *f, const struct member *stuck)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (stuck != NULL && tag_may_acknowledge(stuck) &&
		    member->has_data && member->id != f->reign->primary_id &&
		    !tag_may_acknowledge(member))
			return true;
	}
	return false;
}

static const struct member *
find_stuck(const struct facts *f)
{
	uint32_t i;

	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (member->has_data && member->phase == MEMBER_READY &&
		    !member->leaving && member->maintenance_us == 0 &&
		    member->id != f->reign->primary_id &&
		    is_stuck(f, member->id) && decide_is_fresh(f, member->id))
			return member;
	}
	return NULL;
}

/*
 * One after the other, by a job like any: only when it can go at once, since
 * nothing else that is ordered could begin while it waits.
 */
bool
decide_stuck(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct settings *s = &f->state->settings;
	const struct member *member = find_stuck(f);
	bool alone = decide_is_alone(f->state) && !has_tagged_other(f, member);

	if (member == NULL || f->paused || f->restart != NULL || f->job != NULL)
		return false;
	if (!decide_sync_stands(f) || (s->durability != DURABILITY_ASYNC &&
	    !alone &&
	    decide_others_there(f, member->id) < s->sync_standbys)) {
		trace_add(trace, "%s needs a restart -> "
		    "waiting for other standbys to acknowledge commits",
		    member->name);
		return false;
	}
	decide_command(f, d, CMD_JOB_START, "restarting %s: %s", member->name,
	    view_of(f->in->view, member->id)->report.more.slots.wants_restart ?
	    "it loads a copy of a logical slot (" SETTING_COPY_SLOTS ")" :
	    "a setting is higher on the primary, and replay cannot continue "
	    "without a restart");
	d->command.based_on = 0;
	d->command.u.job.kind = JOB_RESTART;
	d->command.u.job.step = JOB_STEP_NEXT;
	d->command.u.job.primary = RESTART_STUCK;
	d->command.u.job.alone = alone;
	d->command.u.job.left[d->command.u.job.left_count++] = member->id;
	memcpy(d->command.u.job.name, member->name,
	    sizeof(d->command.u.job.name));
	snprintf(d->command.u.job.text, sizeof(d->command.u.job.text),
	    "%s will be restarted", member->name);
	return true;
}

/* ---- the table ---- */

bool
decide_restart(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct job *job = f->restart;
	const char *why;

	if (job == NULL)
		return false;
	if (job->primary == RESTART_CHECKSUMS && job->step != JOB_STEP_BACK &&
	    (why = decide_why_checksums_stop(f, job)) != NULL)
		return decide_job_end(f, d, job, JOB_FAILED, "%s did not get "
		    "data checksums: %s", job->name, why);
	if (job->member_id != 0 &&
	    state_member(f->state, job->member_id) == NULL)
		return next_node(f, d, job, job->member_id);
	switch (job->step) {
	case JOB_STEP_NEXT:
		return next_node(f, d, job, 0);
	case JOB_STEP_LEAVE:
		return restart_leave(f, d, job, trace);
	case JOB_STEP_DOWN:
		return restart_down(f, d, job);
	case JOB_STEP_BACK:
		return restart_back(f, d, job);
	case JOB_STEP_HAND_OVER:
		return restart_hand_over(f, d, job, trace);
	case JOB_STEP_PREPARE:
	case JOB_STEP_PAUSE:
	case JOB_STEP_STOP:
		return restart_in_place(f, d, job);
	default:
		return false;
	}
}
