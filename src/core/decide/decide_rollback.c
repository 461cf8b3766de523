/*
 * decide_rollback.c - judges "upgrade --rollback", and takes the steps of its job.
 *
 * A working primary must never be given up for a node that cannot start.  That
 * node checks its data before the primary stops, and again afterwards.  Nothing
 * that is wrong with the primary or the archive prevents a rollback, because it
 * may be the reason for it.
 */
#include "database_internal.h"

#include "core/mutant.h"
#include "core/primary_health.h"

#define BY_RESTORE                                                             \
	"The way back is failoverctl restore --to a time before the change "   \
	"of version."

/* Anything but the planned way back is only for a cluster that has no other. */
static bool
choose_holder(const struct decide_input *in, struct database_verdict *verdict)
{
	const struct state *state = in->state;
	const struct report_way_back *report;

	verdict->member = way_back_find(in);
	if (verdict->member != NULL && way_back_is_needed(in))
		return true;
	verdict->member = state_kept_member(state);
	if (verdict->member == NULL || verdict->member->leaving)
		return verdict_refuse(verdict, BY_RESTORE,
		    "no node has stayed behind on another version");
	if (!verdict_needs_agent(in, verdict->member, verdict))
		return false;
	if (state->upgrade.went_back)
		return verdict_refuse(verdict,
		    primary_is_healthy(state, in->view, in->now) ?
			"Run failoverctl upgrade --finish." :
			"Run failoverctl status.",
		    "the upgrade has already been rolled back");
	report = way_back_report(in, verdict->member);
	return report == NULL || report->error[0] == '\0' ||
	    RULE_OFF("rollback-node-usable") ||
	    verdict_refuse(verdict,
		"Repair that node. Otherwise, the way back is failoverctl "
		"restore --to a time before the upgrade.",
		"%s cannot start PostgreSQL %u: %s", verdict->member->name,
		state->upgrade.previous.major, report->error);
}

static bool
check(const struct decide_input *in, struct database_verdict *verdict)
{
	return choose_holder(in, verdict) &&
	    verdict_needs_candidate(verdict->member, verdict) &&
	    verdict_needs_no_copy(in->state, verdict);
}

static void
make_entry(const struct decide_input *in, struct database_verdict *verdict,
    const char *remark)
{
	const struct member *member = verdict->member;
	const struct report_way_back *report = way_back_report(in, member);
	struct upgrade_update *update = &verdict->command.u.upgrade;

	(void)verdict_command(in, verdict, CMD_UPGRADE,
	    "the cluster returns to PostgreSQL %u on %s, by order of the "
	    "operator; data loss accepted%s",
	    way_back_major(in, member), member->name, remark);
	update->change = UPGRADE_RETURN;
	update->holder = (struct upgrade_holder){ member->id,
		report->system_identifier, report->timeline, report->lsn };
}

bool
upgrade_judge_rollback(const struct decide_input *in,
    struct database_verdict *verdict)
{
	const struct state *state = in->state;

	if (!check(in, verdict))
		return false;
	if (state_running_job(state, JOB_ROLLBACK) != NULL &&
	    state_phase(state) == REIGN_OPEN)
		return verdict_refuse(verdict, "Run failoverctl jobs.",
		    "a rollback is already in progress");
	if (primary_is_healthy(state, in->view, in->now) &&
	    state_running_job(state, 0) == NULL &&
	    !RULE_OFF("rollback-archives")) {
		(void)verdict_command(in, verdict, CMD_JOB_START,
		    "checking %s for the rollback", verdict->member->name);
		verdict_job(verdict, JOB_ROLLBACK,
		    state_reign(state)->primary_id);
		return true;
	}
	if (way_back_report(in, verdict->member) == NULL)
		return verdict_refuse(verdict, "Try again in a few seconds.",
		    "%s has not checked its data directory yet",
		    verdict->member->name);
	make_entry(in, verdict, "");
	return true;
}

/* ---- the job ---- */

static bool
give_up(const struct facts *f, struct decision *d, const char *why)
{
	return decide_job_end(f, d, f->job, JOB_FAILED,
	    "the rollback was abandoned, and the cluster stays on PostgreSQL "
	    "%u: %s",
	    f->state->pg_major, why);
}

static bool
is_archived(const struct facts *f)
{
	return !archived_is_kept(f->state) ||
	    (f->primary != NULL && f->primary->report.stopped_clean &&
		decide_all_is_archived(f->state,
		    f->primary->report.shutdown_lsn));
}

static bool
awaits_primary(const struct facts *f)
{
	const uint8_t result = decide_step_result(f, f->job,
	    f->reign->primary_id);

	if (result != ORDER_DONE)
		return result != ORDER_FAILED;
	return f->job->step == JOB_STEP_STOP && !is_archived(f) &&
	    f->primary->report.more.archive.error[0] == '\0';
}

bool
decide_rollback(const struct facts *f, struct decision *d, struct trace *trace)
{
	const bool late = decide_step_is_late(f, f->job,
	    f->state->settings.promote_timeout_ms);
	const struct member *kept = state_kept_member(f->state);
	const struct report_way_back *report;
	struct database_verdict verdict;

	if (f->job->epoch != f->reign->epoch)
		return give_up(f, d, "the primary has changed in the meantime");
	/* A new coordinator may not have heard that node yet. */
	if (!check(f->in, &verdict))
		return (kept == NULL ||
			   view_of(f->in->view, kept->id) != NULL ||
			   decide_step_is_late(f, f->job,
			       f->state->settings.detect_ms)) &&
		    give_up(f, d, verdict.text);
	report = way_back_report(f->in, verdict.member);
	if (report == NULL ||
	    (report->applied_index < f->job->step_index &&
		!RULE_OFF("rollback-checks-anew")))
		return late &&
		    give_up(f, d,
			"the kept node did not finish checking its data "
			"directory");
	if (awaits_primary(f) && !late) {
		trace_add(trace,
		    "the rollback waits for %s, for promote_timeout at most",
		    f->job->step == JOB_STEP_STOP ?
			"the primary to stop and archive its last WAL" :
			"the primary");
		return false;
	}
	if (f->job->step != JOB_STEP_STOP)
		return decide_toward_stop(f, d, f->job);
	trace_add(trace, "%s can start the previous version -> rollback",
	    verdict.member->name);
	make_entry(f->in, &verdict,
	    is_archived(f) ? "" : "; the last WAL did not reach the archive");
	d->action = DECIDE_PROPOSE;
	d->command = verdict.command;
	d->command.u.upgrade.progress.job_id = f->job->id;
	return true;
}
