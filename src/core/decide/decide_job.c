/*
 * decide_job.c - the next step of a switchover or a clone.
 *
 * A switchover before its seal ends, on any failure, with the old primary
 * restarted in place; from the seal on it is an ordinary promotion.
 */
#include <stdio.h>
#include <string.h>

#include "core/corruption.h"
#include "core/damage.h"
#include "decide_maintenance.h"
#include "core/forecast_change.h"
#include "core/mutant.h"
#include "core/reach.h"
#include "core/shorten.h"
#include "decide_internal.h"

/* The target may have ended queries or resumed its replay, each with an event. */
#define PRIMARY_STAYS	"; the primary was not changed"

#define TARGET_IS_LEAVING	"its agent is shutting down"

bool
decide_job_step(const struct facts *f, struct decision *d,
    const struct job *job, uint8_t step, const char *event,
    const char *format, ...)
{
	decide_command(f, d, CMD_JOB_STEP, "%s", event);
	d->command.based_on = 0;
	d->command.u.job_step.id = job->id;
	d->command.u.job_step.step = step;
	SHORTEN_ARGUMENTS(d->command.u.job_step.text,
	    sizeof(d->command.u.job_step.text), format);
	return true;
}

bool
decide_job_end(const struct facts *f, struct decision *d,
    const struct job *job, uint8_t status, const char *format, ...)
{
	char text[JOB_TEXT_MAX + 1];
	size_t line;

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	line = strcspn(text, "\n");
	decide_command(f, d, CMD_JOB_END, "job %u: %.*s", job->id,
	    (int)line, text);
	d->command.based_on = 0;
	d->command.u.job_step.id = job->id;
	d->command.u.job_step.status = status;
	memcpy(d->command.u.job_step.text, text, sizeof(text));
	return true;
}

uint8_t
decide_step_result(const struct facts *f, const struct job *job,
    uint32_t member_id)
{
	const struct hearing *hearing = view_of(f->in->view, member_id);

	if (hearing == NULL || hearing->report.order_index != job->step_index)
		return ORDER_IDLE;
	return hearing->report.order_result;
}

bool
decide_step_is_late(const struct facts *f, const struct job *job,
    int64_t limit_ms)
{
	monotime_t since = view_step_since(f->in->view, job);

	return !monotime_is_never(since) &&
	    monotime_diff_ms(f->in->now, since) > limit_ms;
}

static uint32_t
decide_poolers_left(const struct facts *f, const struct job *job)
{
	uint32_t i, left = 0;

	for (i = 0; i < f->state->member_count; i++) {
		uint32_t id = f->state->members[i].id;
		const struct hearing *hearing = view_of(f->in->view, id);

		left += decide_is_reporting(f, id) &&
		    hearing->report.has_poolers &&
		    hearing->report.paused_step != job->step_index;
	}
	return left;
}

bool
decide_toward_stop(const struct facts *f, struct decision *d,
    const struct job *job)
{
	const int64_t wait_ms = f->state->settings.pause_wait_ms;
	const bool waits = job_has_step(job, JOB_STEP_PAUSE) && wait_ms > 0 &&
	    decide_poolers_left(f, job) > 0;

	if (waits && job->step != JOB_STEP_PAUSE)
		return decide_job_step(f, d, job, JOB_STEP_PAUSE, "",
		    "pausing the connection poolers");
	if (waits && !decide_step_is_late(f, job, wait_ms))
		return false;
	return decide_job_step(f, d, job, JOB_STEP_STOP, "",
	    job->kind == JOB_RESTORE ?
		"stopping %s and archiving its last WAL" :
		"stopping primary %s",
	    state_name(f->reign->primary_id, f->state));
}

/* ---- the target of a switchover ---- */

/* What keeps it from taking over at this very moment; NULL: nothing does. */
static const char *
target_flaw(const struct facts *f, const struct job *job)
{
	const struct hearing *there = view_of(f->in->view, job->member_id);

	if (!decide_is_fresh(f, job->member_id))
		return "its agent is not reporting";
	if (there->report.leaving)
		return TARGET_IS_LEAVING;
	if (there->report.pg_state != PG_RUNNING ||
	    there->report.sample_age_ms > f->state->settings.detect_ms)
		return "its PostgreSQL does not answer";
	if (damage_is_reported(&there->report))
		return damage_in_short(&there->report);
	/* Nobody streams from a primary that is down. */
	if (!there->report.receiver_streaming && job->step != JOB_STEP_STOP)
		return "it is not streaming";
	return NULL;
}

/* It has been no standby for so long. */
static bool
target_is_down(const struct facts *f, const struct job *job, int64_t limit_ms)
{
	const struct hearing *there = view_of(f->in->view, job->member_id);

	return there != NULL && !monotime_is_never(there->unhealthy_since) &&
	    monotime_diff_ms(f->in->now, there->unhealthy_since) >= limit_ms;
}

/* Nothing is heard of it, as far as this step goes for so long. */
static bool
target_is_lost(const struct facts *f, const struct job *job, int64_t limit_ms)
{
	enum liveness liveness = liveness_of(f->state, f->in->view,
	    job->member_id, f->in->now);

	return (liveness == LIVENESS_SILENT || liveness == LIVENESS_UNKNOWN) &&
	    decide_step_is_late(f, job, limit_ms);
}

/*
 * A transaction that does not end in time will be cut off by the stop.  The
 * target may have gone meanwhile, and clients wait already.
 */
static bool
switchover_pause(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct settings *settings = &f->state->settings;
	uint32_t left = decide_poolers_left(f, f->job);
	const char *flaw = target_flaw(f, f->job);

	trace_add(trace, "switchover: %u agents have not paused their poolers "
	    "yet", left);
	if (flaw != NULL)
		return (target_is_down(f, f->job, settings->detect_ms) ||
		    target_is_lost(f, f->job, settings->detect_ms)) &&
		    decide_job_end(f, d, f->job, JOB_FAILED, "switchover to %s "
		    "abandoned: %s" PRIMARY_STAYS,
		    state_name(f->job->member_id, f->state), flaw);
	return decide_toward_stop(f, d, f->job);
}

/* Clients would have no primary, while another standby could be theirs. */
static bool
is_out_of_reach(const struct facts *f, const struct job *job)
{
	uint32_t other = decide_successor(f->in);

	if (!job->alone && reach_refuses_unlike_primary(f->state, f->in->view,
	    job->member_id))
		return true;
	return !job->alone && other != 0 && !reach_is_settled(f->state,
	    f->in->view, job->member_id, f->in->now) &&
	    reach_is_settled(f->state, f->in->view, other, f->in->now);
}

/* Nodes may have failed since the forecast accepted the schedule. */
static bool
begin_scheduled(const struct facts *f, struct decision *d,
    const struct job *job)
{
	const char *target = state_name(job->member_id, f->state);
	struct consequence consequence;

	decide_job_step(f, d, job, JOB_STEP_PREPARE, "",
	    "running checkpoints on %s and %s", state_name(f->reign->primary_id,
	    f->state), target);
	/* A forecast cannot run inside another. */
	if (job->alone || f->in->scratch == NULL ||
	    f->state == &f->in->scratch->state)
		return true;
	forecast_change(f->in, &(struct change){ .command = &d->command },
	    &consequence);
	return consequence.harm == HARM_NONE || decide_job_end(f, d, job,
	    JOB_FAILED, "switchover to %s abandoned: %s", target,
	    consequence.text);
}

/*
 * Its time has come: with checkpoints, in whatever epoch it is now.  The wall
 * clock decides nothing but when that is.
 */
bool
decide_scheduled(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct job *job = f->scheduled;
	const struct job *running = state_running_job(f->state, 0);
	const struct hearing *there;
	char problem[TEXT_MAX_LEN + 1];

	if (job == NULL || f->in->time_us < job->at_us)
		return false;
	trace_add(trace, "job %u is due", job->id);
	if (job->kind == JOB_UPGRADE && running == NULL) {
		decide_job_step(f, d, job, JOB_STEP_PREPARE, "",
		    "preparing the upgrade on every node");
		d->command.u.job_step.member_id = f->reign->primary_id;
		return true;
	}
	if (state_member(f->state, job->member_id) == NULL)
		return decide_job_end(f, d, job, JOB_FAILED,
		    "the target is no longer a member");
	if (job->kind != JOB_UPGRADE && job->member_id == f->reign->primary_id)
		return decide_job_end(f, d, job, JOB_DONE, "%s is already the "
		    "primary", state_name(job->member_id, f->state));
	if (running != NULL)
		return decide_job_end(f, d, job, JOB_FAILED, "job %u was "
		    "running at the scheduled time", running->id);
	if (is_out_of_reach(f, job))
		return decide_job_end(f, d, job, JOB_FAILED, "clients cannot "
		    "reach %s: %s", state_name(job->member_id, f->state),
		    reach_problem(f->state, f->in->view, job->member_id,
		    f->in->now, problem));
	there = view_of(f->in->view, job->member_id);
	if (!job->alone && there != NULL && collation_bars_promotion(f->state,
	    job->member_id, &there->report))
		return decide_job_end(f, d, job, JOB_FAILED, "switchover to %s "
		    "abandoned: " COLLATION_DIFFERS, state_name(job->member_id,
		    f->state));
	return begin_scheduled(f, d, job);
}

/*
 * A hook at the target may have refused it, or the primary has had no answer of
 * it; the primary serves on.
 */
static const char *
why_not_prepared(const struct facts *f, const struct job *job)
{
	const uint32_t ids[] = { job->member_id, f->reign->primary_id };
	const struct hearing *hearing;
	size_t i;

	for (i = 0; i < 2; i++) {
		hearing = view_of(f->in->view, ids[i]);
		if (decide_step_result(f, job, ids[i]) == ORDER_FAILED &&
		    hearing->report.message[0] != '\0')
			return hearing->report.message;
	}
	return target_flaw(f, job) != NULL ? target_flaw(f, job) :
	    "the preparatory checkpoints did not finish";
}

static bool
switchover_prepare(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct job *job = f->job;
	const char *target = state_name(job->member_id, f->state);
	const struct hearing *there = view_of(f->in->view, job->member_id);
	uint8_t at_primary = decide_step_result(f, job, f->reign->primary_id);
	uint8_t at_target = decide_step_result(f, job, job->member_id);
	int64_t hang_ms = f->state->settings.hang_ms;
	bool ready = at_primary == ORDER_DONE && at_target == ORDER_DONE &&
	    target_flaw(f, job) == NULL;

	trace_add(trace, "switchover to %s: the checkpoint on %s is %s, and "
	    "the one on %s is %s",
	    target, state_name(f->reign->primary_id, f->state),
	    at_primary == ORDER_DONE ? "done" : "running", target,
	    at_target == ORDER_DONE ? "done" : "running");
	if (there != NULL && !space_takes_wal(&there->report.space[SPACE_WAL],
	    there->report.wal_needed))
		return decide_job_end(f, d, job, JOB_FAILED, "switchover to %s "
		    "abandoned: its disk has no free space for WAL"
		    PRIMARY_STAYS, target);
	if (ready)
		return decide_toward_stop(f, d, job);
	if (at_primary == ORDER_FAILED || at_target == ORDER_FAILED ||
	    /* A host may stand still for a while, and clients write on. */
	    target_is_lost(f, job, hang_ms) ||
	    target_is_down(f, job, hang_ms) ||
	    decide_step_is_late(f, job, f->state->settings.promote_timeout_ms))
		return decide_job_end(f, d, job, JOB_FAILED, "switchover to %s "
		    "abandoned: %s" PRIMARY_STAYS, target,
		    why_not_prepared(f, job));
	return false;
}

/* ---- while the primary is down for it ---- */

/*
 * Whoever is there has said by then what it got last, also on a busy host:
 * nothing more comes from a primary that has stopped, and nobody writes.
 */
#define LAST_WORD_MS	1000

static bool
last_word_is_over(const struct facts *f)
{
	monotime_t since = f->primary->idle_since;
	/* A new coordinator's election has taken longer than that already. */
	const int64_t limit_ms = view_of(f->in->view, f->job->member_id) == NULL ?
	    STANDBY_WAIT_MS : LAST_WORD_MS;

	return !monotime_is_never(since) && monotime_diff_ms(f->in->now,
	    since) > limit_ms && !RULE_OFF("target-lost");
}

/* Another standby may be about to report that it has the primary's last WAL. */
static bool
awaits_heir(const struct facts *f, lsn_t end)
{
	return decide_heir(f->in, end) == 0 &&
	    decide_heir(f->in, (lsn_t){ 0 }) != 0 && !RULE_OFF("heir-awaited");
}

/* The target has fallen silent: another one, or the old primary. */
static bool
go_on_without_it(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct job *job = f->job;
	const char *old = state_name(f->reign->primary_id, f->state);
	const char *target = state_name(job->member_id, f->state);
	const char *flaw = target_flaw(f, job);
	uint32_t other = decide_heir(f->in, f->primary->report.shutdown_lsn);
	char why[TEXT_MAX_LEN + 1], event[TEXT_MAX_LEN + 1];

	if (flaw == NULL)
		flaw = "it has not received the last WAL";
	trace_add(trace, "-> no longer waiting for %s: %s", target, flaw);
	if (other == 0)
		return decide_job_end(f, d, job, JOB_FAILED, "switchover to %s "
		    "abandoned: %s; restarting %s", target, flaw, old);
	snprintf(why, sizeof(why), "after %s had stopped, %s could not take "
	    "over: %s", old,
	    target, flaw);
	snprintf(event, sizeof(event), "%s takes over from %s instead of %s: "
	    "%s", state_name(other, f->state), old, target, flaw);
	decide_job_step(f, d, job, 0, event, "%s", why);
	d->command.u.job_step.member_id = other;
	return true;
}

static bool
seal_for_target(const struct facts *f, struct decision *d,
    const struct trace *trace)
{
	decide_command(f, d, CMD_SEAL, "switchover: %s is stopped and %s has "
	    "its last WAL", state_name(f->reign->primary_id, f->state),
	    state_name(f->job->member_id, f->state));
	d->command.u.seal.epoch = state_next_epoch(f->state);
	d->command.u.seal.cause = CAUSE_SWITCHOVER;
	d->command.u.seal.detect_ms = decide_stopping_ms(f);
	decide_copy_trace(d->command.u.seal.trace,
	    sizeof(d->command.u.seal.trace), trace);
	return true;
}

/* Its agent has asked the target before: it may run on as if nothing were. */
static bool
stop_failed(const struct facts *f, struct decision *d)
{
	const struct report *old = &f->primary->report;
	const char *target = state_name(f->job->member_id, f->state);

	if (old->pg_state == PG_RUNNING)
		return decide_job_end(f, d, f->job, JOB_FAILED, "switchover to "
		    "%s abandoned: %s" PRIMARY_STAYS, target,
		    old->message);
	return decide_job_end(f, d, f->job, JOB_FAILED, "switchover to %s "
	    "abandoned: %s did not stop cleanly; restarting it", target,
	    state_name(f->reign->primary_id, f->state));
}

/*
 * The agent kills a primary that is still stopping after promote_timeout, and a
 * failover follows.  The job stays, to name the target and report the outcome.
 */
static int64_t
stop_limit_ms(const struct facts *f)
{
	const struct settings *settings = &f->state->settings;

	return settings->promote_timeout_ms + (f->primary != NULL &&
	    f->primary->report.pg_state == PG_STOPPING ? settings->hang_ms : 0);
}

/*
 * After the shutdown checkpoint, PostgreSQL takes a second for every few gigabytes
 * of buffers to exit.  The next primary need not wait for that if it has the
 * checkpoint, and so have enough standbys to acknowledge its commits.
 */
static bool
may_seal_before_exit(const struct facts *f)
{
	const struct sync_list *list = &f->state->sync;
	uint32_t others = 0;
	bool target_has_it = false;

	if (f->primary_liveness != LIVENESS_FRESH ||
	    f->primary->report.pg_state != PG_STOPPING ||
	    !lsn_is_known(f->primary->report.shutdown_lsn))
		return false;
	for (uint8_t i = 0; i < list->count; i++) {
		const uint32_t id = list->names[i].member_id;
		const struct hearing *there = view_of(f->in->view, id);

		if (!decide_is_fresh(f, id) || there->report.leaving ||
		    there->report.receive_lsn.value <
		    f->primary->report.shutdown_lsn.value)
			continue;
		if (id == f->job->member_id)
			target_has_it = true;
		else
			others++;
	}
	return target_has_it && (others >= list->k || RULE_OFF("exit-awaited"));
}

static bool
switchover_stop(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct job *job = f->job;
	const char *old = state_name(f->reign->primary_id, f->state);
	const char *target = state_name(job->member_id, f->state);
	const struct hearing *there = view_of(f->in->view, job->member_id);
	uint8_t result = decide_step_result(f, job, f->reign->primary_id);
	char need[LSN_TEXT_MAX], has[LSN_TEXT_MAX];
	lsn_t received = { 0 }, end;
	bool is_leaving;

	if (result == ORDER_FAILED)
		return stop_failed(f, d);
	if (may_seal_before_exit(f)) {
		trace_add(trace, "switchover: %s is exiting, and the standbys "
		    "have its last WAL", old);
		return seal_for_target(f, d, trace);
	}
	if (result == ORDER_DONE && f->primary->report.stopped_clean) {
		end = f->primary->report.shutdown_lsn;
		if (there != NULL)
			received = lsn_max(there->report.receive_lsn,
			    there->report.replay_lsn);
		trace_add(trace, "switchover: %s stopped at %s, and %s has "
		    "received WAL up to %s",
		    old, lsn_format(end, need), target,
		    lsn_format(received, has));
		is_leaving = there != NULL && there->report.leaving;
		if (!is_leaving && received.value >= end.value)
			return seal_for_target(f, d, trace);
		if (last_word_is_over(f) ||
		    (is_leaving && !awaits_heir(f, end)))
			return go_on_without_it(f, d, trace);
	}
	if (decide_step_is_late(f, job, stop_limit_ms(f)))
		return decide_job_end(f, d, job, JOB_FAILED, "switchover to %s "
		    "abandoned: %s did not stop in time; restarting it",
		    target, old);
	return false;
}

/* Of another epoch than the one that it was begun in. */
static bool
switchover_over(const struct facts *f, struct decision *d)
{
	const struct job *job = f->job;
	const char *primary = state_name(f->reign->primary_id, f->state);

	if (job->member_id != 0 && job->member_id != f->reign->primary_id)
		return decide_job_end(f, d, job, JOB_FAILED,
		    "%s became primary instead of %s", primary,
		    state_name(job->member_id, f->state));
	/* Another one than was ordered has taken its place. */
	if (job->name[0] != '\0' && strcmp(job->name, primary) != 0)
		return decide_job_end(f, d, job, JOB_FAILED, "%s is primary "
		    "instead of %s: %s", primary, job->name, job->text);
	return decide_job_end(f, d, job, JOB_DONE, "%s is primary", primary);
}

/* Returns why a shutdown makes the switchover pointless, or NULL. */
static const char *
shutdown_in_the_way(const struct facts *f, const struct job *job)
{
	const struct hearing *there = view_of(f->in->view, job->member_id);

	if (there != NULL && there->report.leaving)
		return TARGET_IS_LEAVING;
	return decide_majority_is_leaving(f->in) ? MAJORITY_IS_LEAVING : NULL;
}

bool
decide_switchover(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct job *job = f->job;
	const struct member *target;

	if (job == NULL || job_replaces_database(job))
		return false;
	if (job->epoch != f->reign->epoch)
		return switchover_over(f, d);
	if (job->kind != JOB_SWITCHOVER)
		return false;
	target = state_member(f->state, job->member_id);
	if (target == NULL || target->leaving)
		return decide_job_end(f, d, job, JOB_FAILED,
		    "the target is no longer a member");
	/* After the seal the old primary would take its place. */
	if (target->maintenance_us != 0 || target->no_failover)
		return decide_job_end(f, d, job, JOB_FAILED, "%s is %s",
		    target->name, target->no_failover ?
		    "tagged no_failover" : "in maintenance");
	if (job->step < JOB_STEP_STOP && shutdown_in_the_way(f, job) != NULL)
		return decide_job_end(f, d, job, JOB_FAILED, "switchover to %s "
		    "abandoned: %s" PRIMARY_STAYS, target->name,
		    shutdown_in_the_way(f, job));
	if (job->step == JOB_STEP_PREPARE)
		return switchover_prepare(f, d, trace);
	if (job->step == JOB_STEP_PAUSE)
		return switchover_pause(f, d, trace);
	if (job->step == JOB_STEP_STOP)
		return switchover_stop(f, d, trace);
	return false;
}

#define CLONE_SILENCES	5	/* a host may have to boot */

/* A host that is down for good would be waited for for ever. */
static bool
is_gone(const struct facts *f, const struct job *job)
{
	const struct hearing *hearing = view_of(f->in->view, job->member_id);
	monotime_t last = hearing != NULL ? hearing->at :
	    view_step_since(f->in->view, job);

	return !monotime_is_never(last) && monotime_diff_ms(f->in->now,
	    last) > CLONE_SILENCES * f->state->settings.clone_timeout_ms;
}

static bool
clone_copy(const struct facts *f, struct decision *d, const struct job *job)
{
	const struct hearing *hearing = view_of(f->in->view, job->member_id);

	if (is_gone(f, job))
		return decide_job_step(f, d, job, JOB_STEP_UNDO, "",
		    "no report from %s for %lld s while it was being cloned",
		    job->name, (long long)(CLONE_SILENCES *
		    f->state->settings.clone_timeout_ms / 1000));
	switch (decide_step_result(f, job, job->member_id)) {
	case ORDER_DONE:
		return decide_job_step(f, d, job, JOB_STEP_STREAM, "",
		    "%s: copied, starting to stream", job->name);
	case ORDER_FAILED:
		return decide_job_step(f, d, job, JOB_STEP_UNDO, "", "%s",
		    hearing->report.message);
	default:
		return false;
	}
}

static bool
clone_ready(const struct facts *f, struct decision *d, const struct job *job,
    const char *what)
{
	decide_command(f, d, CMD_MEMBER_PHASE, "%s %s", job->name, what);
	d->command.based_on = 0;
	d->command.u.phase.id = job->member_id;
	d->command.u.phase.phase = MEMBER_READY;
	return true;
}

/* A copy from a backup may have days of WAL to take from the archive. */
static bool
is_getting_on(const struct facts *f, const struct hearing *hearing)
{
	return hearing != NULL && lsn_is_known(hearing->end) &&
	    monotime_diff_ms(f->in->now, hearing->end_since) <
	    f->state->settings.clone_timeout_ms;
}

static bool
clone_stream(const struct facts *f, struct decision *d,
    const struct job *job, struct trace *trace)
{
	const struct hearing *hearing = view_of(f->in->view, job->member_id);

	if (hearing != NULL && hearing->report.receiver_streaming &&
	    hearing->report.timeline == f->reign->timeline) {
		trace_add(trace, "clone: %s is streaming on timeline %u",
		    job->name,
		    f->reign->timeline);
		return clone_ready(f, d, job, "is a streaming standby");
	}
	if (decide_step_is_late(f, job, f->state->settings.clone_timeout_ms) &&
	    !is_getting_on(f, hearing))
		return decide_job_step(f, d, job, JOB_STEP_UNDO, "",
		    "%s did not start streaming within clone_timeout (%lld "
		    "ms)%s%s",
		    job->name,
		    (long long)f->state->settings.clone_timeout_ms,
		    hearing != NULL && hearing->report.message[0] ? ": " : "",
		    hearing != NULL ? hearing->report.message : "");
	return false;
}

/* So that the first status says what its server is. */
static bool
has_looked(const struct facts *f, const struct job *job)
{
	const struct hearing *hearing = view_of(f->in->view, job->member_id);

	return (hearing != NULL && hearing->report.probe == PROBE_OK) ||
	    decide_step_is_late(f, job, f->state->settings.hang_ms);
}

/* The agent is there; what it needs to take anybody's place goes first. */
static bool
clone_join(const struct facts *f, struct decision *d, const struct job *job,
    const struct member *member, struct trace *trace)
{
	const struct hearing *hearing = view_of(f->in->view, job->member_id);

	if (decide_is_fresh(f, job->member_id) &&
	    !hearing->report.secrets_missing) {
		if (!member->has_data) {
			trace_add(trace, "clone: the agent of witness %s is "
			    "reporting", job->name);
			return clone_ready(f, d, job, "is a witness");
		}
		if (job->observes) {
			clone_ready(f, d, job, "is observed");
			d->command.u.phase.phase = MEMBER_WATCHED;
			return true;
		}
		if (f->phase == REIGN_OPEN)
			return decide_job_step(f, d, job, JOB_STEP_COPY, "",
			    "%s: agent connected, copying", job->name);
	}
	if (decide_step_is_late(f, job, f->state->settings.clone_timeout_ms))
		return decide_job_step(f, d, job, JOB_STEP_UNDO, "",
		    "the agent of %s did not connect to the cluster",
		    job->name);
	return false;
}

static bool
clone_next(const struct facts *f, struct decision *d, const struct job *job,
    struct trace *trace)
{
	const struct member *member;

	if (job->member_id == 0)
		return false;	/* the worker has not named it yet */
	member = state_member(f->state, job->member_id);
	if (member == NULL)
		return decide_job_end(f, d, job, JOB_FAILED, "%s", job->text);
	if (member->phase == MEMBER_WATCHED)
		return has_looked(f, job) && decide_job_end(f, d, job, JOB_DONE,
		    "%s is observed; its PostgreSQL was not changed and is "
		    "only monitored",
		    job->name);
	if (member->phase == MEMBER_READY)
		return decide_job_end(f, d, job, JOB_DONE, member->has_data ?
		    "%s is a streaming standby" : "%s is a witness",
		    job->name);
	switch (job->step) {
	case JOB_STEP_JOIN:
		return clone_join(f, d, job, member, trace);
	case JOB_STEP_COPY:
		return clone_copy(f, d, job);
	case JOB_STEP_STREAM:
		return f->phase == REIGN_OPEN &&
		    clone_stream(f, d, job, trace);
	default:
		return false;
	}
}

/* A machine that joined by itself stays, and decide_first_clone() tries again. */
static bool
keep_admitted(const struct facts *f, struct decision *d, const struct job *job)
{
	const struct member *member = state_member(f->state, job->member_id);

	if (member == NULL || member->admitted_us == 0 ||
	    d->command.type != CMD_JOB_STEP ||
	    d->command.u.job_step.step != JOB_STEP_UNDO)
		return true;
	return decide_job_end(f, d, job, JOB_FAILED, "%s",
	    d->command.u.job_step.text);
}

/* Each is at a step of its own. */
bool
decide_clone(const struct facts *f, struct decision *d, struct trace *trace)
{
	uint32_t i;

	for (i = 0; i < f->state->job_count; i++)
		if (f->state->jobs[i].kind == JOB_CLONE &&
		    f->state->jobs[i].status == JOB_RUNNING &&
		    clone_next(f, d, &f->state->jobs[i], trace))
			return keep_admitted(f, d, &f->state->jobs[i]);
	return false;
}
