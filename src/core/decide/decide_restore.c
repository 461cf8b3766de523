/*
 * decide_restore.c - the steps from "restore --accept" to the seal, and the end
 * of a restore.
 *
 * The current database must never be abandoned before the archive has all of
 * its commits.  Until then, any failure ends with the primary being restarted.
 */
#include "database_internal.h"

#include <stdio.h>

#include "core/mutant.h"
#include "core/primary_health.h"
#include "core/shorten.h"

static bool
check_holder(const struct state *state, struct database_verdict *verdict)
{
	const char *name = state_name(state->restore.member_id, state);

	verdict->member = state_member(state, state->restore.member_id);
	if (state->restore.step == RESTORE_TAKEN)
		return verdict_refuse(verdict, "Run failoverctl status.",
		    "the restored copy has already been accepted");
	if (state->restore.step != RESTORE_READY)
		return verdict_refuse(verdict, "",
		    "%s has not finished restoring the backup", name);
	if (verdict->member == NULL || verdict->member->leaving)
		return verdict_refuse(verdict, "",
		    "%s has the restored copy, but is being removed", name);
	return verdict_needs_candidate(verdict->member, verdict);
}

/* No other node could lead the restored database if that agent exited. */
static bool
check_staying(const struct decide_input *in, struct database_verdict *verdict)
{
	const struct hearing *hearing = view_of(in->view, verdict->member->id);

	return hearing == NULL || !hearing->report.leaving ||
	    RULE_OFF("restore-holder-runs") ||
	    verdict_refuse(verdict, "",
		"%s has the restored copy, but its agent is shutting down",
		verdict->member->name);
}

bool
restore_judge_accept(const struct decide_input *in, bool accept_data_loss,
    struct database_verdict *verdict)
{
	const struct state *state = in->state;

	if (!check_holder(state, verdict) || !check_staying(in, verdict))
		return false;
	if (liveness_of(state, in->view, verdict->member->id, in->now) !=
	    LIVENESS_FRESH)
		return verdict_refuse(verdict, "",
		    "%s has the restored copy, but is not reporting",
		    verdict->member->name);
	if (accept_data_loss) {
		(void)verdict_command(in, verdict, CMD_RESTORE,
		    "the restored copy replaces the database at the operator's "
		    "request; data loss accepted");
		verdict->command.u.restore = (struct restore_update){
			.change = RESTORE_TAKE,
			.stop_ms = MS_UNKNOWN,
			.lost_bytes = BYTES_UNKNOWN,
			.restore.timeline = state->restore.timeline
		};
		return true;
	}
	if (!primary_is_healthy(state, in->view, in->now))
		return verdict_refuse(verdict,
		    "Add --accept-data-loss to continue without those commits.",
		    "the primary is not healthy, so its last commits cannot be "
		    "archived before the database is replaced");
	(void)verdict_command(in, verdict, CMD_JOB_START,
	    "accepting the restored copy on %s", verdict->member->name);
	verdict_job(verdict, JOB_RESTORE, verdict->member->id);
	return true;
}

/* ---- the job ---- */

static struct restore_update *
propose(const struct facts *f, struct decision *d, enum restore_change change,
    const char *text)
{
	struct restore_update *update = &d->command.u.restore;

	decide_command(f, d, CMD_RESTORE, "%s", text);
	update->change = (uint8_t)change;
	update->restore.timeline = f->state->restore.timeline;
	shorten_copy(update->restore.text, sizeof(update->restore.text), text);
	return update;
}

static bool
give_up(const struct facts *f, struct decision *d, const char *why)
{
	return decide_job_end(f, d, f->job, JOB_FAILED,
	    "the copy was not accepted, and the database is unchanged: %s",
	    why);
}

static bool
is_late(const struct facts *f)
{
	return decide_step_is_late(f, f->job,
	    f->state->settings.promote_timeout_ms);
}

static bool
prepare(const struct facts *f, struct decision *d)
{
	const uint8_t result = decide_step_result(f, f->job,
	    f->reign->primary_id);
	const bool closed = f->state->restore.closed_for == f->job->id;
	struct archive_gaps overdue;

	archived_overdue(f->state, &overdue);
	if (result == ORDER_DONE && closed && overdue.count == 0)
		return decide_toward_stop(f, d, f->job);
	if (result != ORDER_FAILED && !is_late(f))
		return false;
	if (!closed)
		return give_up(f, d, "the copy's server did not stop");
	return give_up(f, d,
	    overdue.count > 0 ? "WAL is missing from the archive" :
				"the checkpoint on the primary did not finish");
}

/*
 * The segment with the shutdown checkpoint is not needed, because a server that
 * archives switches segments before that checkpoint.
 */
bool
decide_all_is_archived(const struct state *state, lsn_t end)
{
	struct archive_gaps overdue;

	archived_overdue(state, &overdue);
	return RULE_OFF("restore-old-archived") ||
	    (overdue.count == 0 && lsn_is_known(archived_due(state)) &&
		archived_due(state).value >=
		    wal_segment_begin(end, state->archived.segment_bytes)
			.value);
}

static bool
stop(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct restore *restore = &f->state->restore;
	const uint8_t result = decide_step_result(f, f->job,
	    f->reign->primary_id);
	struct restore_update *update;
	lsn_t end;

	if (result == ORDER_FAILED)
		return give_up(f, d, "the primary did not stop cleanly");
	if (result != ORDER_DONE || !f->primary->report.stopped_clean)
		return is_late(f) && give_up(f, d, "the primary did not stop");
	end = f->primary->report.shutdown_lsn;
	if (!decide_all_is_archived(f->state, end))
		return (is_late(f) ||
			   f->primary->report.more.archive.error[0] != '\0') &&
		    give_up(f, d,
			"the primary's last WAL did not reach the archive");
	/* A new coordinator may not have heard that node yet. */
	if (!decide_is_reporting(f, restore->member_id) &&
	    !RULE_OFF("restore-node-heard"))
		return (view_of(f->in->view, restore->member_id) != NULL ||
			   decide_step_is_late(f, f->job, STANDBY_WAIT_MS)) &&
		    give_up(f, d, "the node with the copy is not reporting");
	trace_add(trace,
	    "the primary has stopped and all its commits are archived -> the "
	    "copy replaces the database");
	update = propose(f, d, RESTORE_TAKE,
	    "switching the cluster to the restored copy, by order of the "
	    "operator");
	update->restore.left_end = end;
	update->stop_ms = decide_stopping_ms(f);
	update->lost_bytes = end.value > restore->fork.value ?
	    end.value - restore->fork.value :
	    BYTES_UNKNOWN;
	return true;
}

static bool
end_restore(const struct facts *f, struct decision *d)
{
	const struct restore *restore = &f->state->restore;
	const struct reign *reign = f->reign;
	const char *primary = state_name(reign->primary_id, f->state);
	char text[TEXT_MAX_LEN + 1];
	bool taken;

	while (reign != NULL && reign->epoch > restore->epoch)
		reign = reign->parent < reign->epoch ?
		    state_reign_of(f->state, reign->parent) :
		    NULL;
	taken = reign != NULL && reign->epoch == restore->epoch;
	snprintf(text, sizeof(text),
	    taken ? "%s is primary, with the restored database" :
		    "%s is primary, with the previous database: the copy was "
		    "abandoned",
	    primary);
	if (state_running_job(f->state, JOB_RESTORE) != NULL)
		return decide_job_end(f, d, f->job,
		    taken ? JOB_DONE : JOB_FAILED, "%s", text);
	propose(f, d, RESTORE_END, text)->restore.failed = !taken;
	return true;
}

bool
decide_restore(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct restore *restore = &f->state->restore;
	struct database_verdict verdict;

	if (restore->step == RESTORE_TAKEN)
		return end_restore(f, d);
	if (restore->step != RESTORE_NONE &&
	    state_member(f->state, restore->member_id) == NULL) {
		propose(f, d, RESTORE_FAIL,
		    "the node with the restored copy is no longer a member");
		return true;
	}
	if (state_running_job(f->state, JOB_RESTORE) == NULL)
		return false;
	if (restore->step != RESTORE_READY ||
	    restore->member_id != f->job->member_id)
		return give_up(f, d, "the copy has been removed");
	if (f->job->epoch != f->reign->epoch)
		return give_up(f, d, "a failover occurred in the meantime");
	if ((!check_holder(f->state, &verdict) ||
		!check_staying(f->in, &verdict)) &&
	    !RULE_OFF("restore-holder-stays"))
		return give_up(f, d, verdict.text);
	if (f->job->step == JOB_STEP_PREPARE)
		return prepare(f, d);
	if (f->job->step == JOB_STEP_STOP)
		return stop(f, d, trace);
	return decide_toward_stop(f, d, f->job);
}
