/*
 * decide_upgrade.c - the steps of a major upgrade, up to the point of no return.
 *
 * Until then, any failure ends the job, and the old primary is restarted.  The
 * version must never change unless every commit is in the archive, on the standby
 * that stays behind, and on as many upgraded standbys as a commit waits for.
 */
#include "database_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/damage.h"
#include "core/lag.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "core/upgrade_phase.h"

/* Preparing includes a checkpoint, which may take this long on a busy server. */
#define PREPARE_MS 1800000
/* The promotion waits this long at most for a node to switch its version. */
#define SWITCH_MS 5000
/* At the stop, a standby may lag by this part of --max-pause, or by a second. */
#define LAG_PARTS    30
#define LAG_LEAST_MS 1000

static bool
give_up(const struct facts *f, struct decision *d, const char *who,
    const char *why)
{
	return decide_job_end(f, d, f->job, JOB_FAILED,
	    "the upgrade was abandoned, and the cluster stays on PostgreSQL "
	    "%u: %s%s%s",
	    f->state->pg_major, who, who[0] != '\0' ? ": " : "", why);
}

/* Returns what a member reports about this job, or NULL if it has not begun. */
static const struct report_upgrade *
report_of(const struct facts *f, uint32_t member_id)
{
	const struct hearing *hearing = view_of(f->in->view, member_id);

	return hearing != NULL &&
		hearing->report.more.upgrade.job_id == f->job->id ?
	    &hearing->report.more.upgrade :
	    NULL;
}

static bool
has_reached(const struct facts *f, uint32_t member_id, enum upgrade_phase phase)
{
	const struct report_upgrade *report = report_of(f, member_id);

	return report != NULL && report->phase >= phase &&
	    report->error[0] == '\0';
}

/* Nothing more comes from a primary that has stopped. */
static bool
lacks_last_wal(const struct facts *f, const struct hearing *hearing)
{
	const struct upgrade_progress *progress = &f->state->upgrade.progress;
	const struct report *report = &hearing->report;

	return progress->job_id == f->job->id &&
	    report->pg_state == PG_RUNNING && !report->receiver_streaming &&
	    report->sample_age_ms < LAG_LEAST_MS &&
	    monotime_diff_ms(f->in->now, hearing->unhealthy_since) >
	    LAG_LEAST_MS &&
	    monotime_diff_ms(f->in->now, hearing->advanced) > LAG_LEAST_MS &&
	    lsn_max(report->receive_lsn, report->replay_lsn).value <
	    progress->end.value;
}

/* Returns why a member cannot go on, or NULL if it can. */
static const char *
failure_of(const struct facts *f, uint32_t member_id)
{
	const struct report_upgrade *report = report_of(f, member_id);
	const struct hearing *hearing = view_of(f->in->view, member_id);

	if (report != NULL && report->error[0] != '\0')
		return report->error;
	if (hearing != NULL &&
	    (damage_is_reported(&hearing->report) ||
		hearing->report.more.copy == COPY_BROKEN))
		return "files are missing from its data directory";
	if (hearing != NULL && lacks_last_wal(f, hearing))
		return "it has not received the primary's last WAL";
	if (hearing == NULL && RULE_OFF("upgrade-never-heard"))
		return NULL;
	if (!decide_is_reporting(f, member_id) &&
	    decide_step_is_late(f, f->job, f->state->settings.detect_ms))
		return "its agent is not reporting";
	return NULL;
}

static struct upgrade_update *
propose(const struct facts *f, struct decision *d, enum upgrade_change change)
{
	struct upgrade_update *update = &d->command.u.upgrade;

	update->change = (uint8_t)change;
	update->progress = f->state->upgrade.progress;
	return update;
}

/* ---- while clients write ---- */

/* Returns why the stopped primary would have to wait for a member, or NULL. */
static const char *
why_not_ready(const struct facts *f, const struct hearing *hearing)
{
	const struct report *report = &hearing->report;
	struct lag lag;

	if (space_find_full(report->space) >= 0 ||
	    !space_takes_wal(&report->space[SPACE_WAL], report->wal_needed))
		return "its disk is full";
	if (hearing == f->primary)
		return NULL;
	if (!report->receiver_streaming)
		return "it is not streaming";
	if (report->replay_paused != REPLAY_GOES_ON)
		return "its replay is paused";
	lag_of(f->state, f->in->view, hearing->member_id, &lag);
	if (lag.replay.ms != MS_UNKNOWN && lag.replay.ms > LAG_LEAST_MS &&
	    lag.replay.ms > f->state->upgrade.plan.max_pause_ms / LAG_PARTS)
		return "its replay is behind, perhaps because of a long query";
	return NULL;
}

/* Only a standby whose replay advances is given more than promote_timeout. */
static bool
await_member(const struct facts *f, struct decision *d,
    const struct hearing *hearing, const char *why)
{
	const int64_t limit_ms = f->state->settings.promote_timeout_ms;
	const char *name = state_name(hearing->member_id, f->state);
	const bool advances = !monotime_is_never(hearing->advanced) &&
	    monotime_diff_ms(f->in->now, hearing->advanced) < limit_ms;
	char text[TEXT_MAX_LEN + 1];

	if (decide_step_is_late(f, f->job, advances ? PREPARE_MS : limit_ms))
		return give_up(f, d, name, why);
	shorten_format(text, sizeof(text),
	    "clients go on writing while the upgrade waits for %s: %s", name,
	    why);
	return strcmp(text, f->job->text) != 0 &&
	    decide_job_step(f, d, f->job, 0, "", "%s", text);
}

static bool
stop_when_ready(const struct facts *f, struct decision *d)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct hearing *hearing = view_of(f->in->view,
		    member->id);
		const char *why = upgrade_takes_part(member) ?
		    why_not_ready(f, hearing) :
		    NULL;

		if (why != NULL && !RULE_OFF("upgrade-ready-first"))
			return await_member(f, d, hearing, why);
	}
	return decide_toward_stop(f, d, f->job);
}

static bool
prepare(const struct facts *f, struct decision *d)
{
	const struct state *state = f->state;
	struct archive_gaps overdue;
	const uint8_t result = decide_step_result(f, f->job,
	    f->reign->primary_id);
	bool prepared = result == ORDER_DONE;

	if (result == ORDER_FAILED)
		return give_up(f, d, f->reign->name,
		    f->primary->report.message);
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!upgrade_takes_part(member))
			continue;
		if (failure_of(f, member->id) != NULL)
			return give_up(f, d, member->name,
			    failure_of(f, member->id));
		prepared = prepared &&
		    has_reached(f, member->id, UPGRADING_PREPARED);
	}
	archived_overdue(state, &overdue);
	if (overdue.count > 0)
		return decide_step_is_late(f, f->job,
			   state->settings.promote_timeout_ms) &&
		    give_up(f, d, "", "WAL is missing from the archive");
	if (!prepared)
		return decide_step_is_late(f, f->job, PREPARE_MS) &&
		    give_up(f, d, "", "the nodes took too long to prepare");
	return stop_when_ready(f, d);
}

/* ---- while the primary is stopped ---- */

static bool
await_stop(const struct facts *f, struct decision *d)
{
	const struct report_upgrade *report = report_of(f,
	    f->reign->primary_id);
	const uint8_t result = decide_step_result(f, f->job,
	    f->reign->primary_id);

	if (result == ORDER_FAILED)
		return give_up(f, d, "", "the primary did not stop cleanly");
	if (result != ORDER_DONE || report == NULL ||
	    !f->primary->report.stopped_clean ||
	    !lsn_is_known(report->checkpoint))
		return false;
	decide_command(f, d, CMD_UPGRADE, "%s has stopped, and runs pg_upgrade",
	    state_name(f->reign->primary_id, f->state));
	propose(f, d, UPGRADE_STOPPED)->progress = (struct upgrade_progress){
		.job_id = f->job->id,
		.checkpoint = report->checkpoint,
		.end = f->primary->report.shutdown_lsn
	};
	return true;
}

static bool
await_conversion(const struct facts *f, struct decision *d)
{
	const struct report_upgrade *report = report_of(f,
	    f->reign->primary_id);
	struct upgrade_progress *progress;

	if (!has_reached(f, f->reign->primary_id, UPGRADING_READY))
		return false;
	decide_command(f, d, CMD_UPGRADE,
	    "pg_upgrade has finished, and the standbys fetch the new catalogs");
	progress = &propose(f, d, UPGRADE_CONVERTED)->progress;
	progress->next = (struct upgrade_database){
		f->state->upgrade.plan.major, report->next_catalog_version,
		report->next_identifier
	};
	progress->next_checkpoint = report->next_checkpoint;
	return true;
}

/* What the standbys other than the kept one have achieved. */
struct standby_progress {
	uint32_t ready[MEMBERS_MAX];
	uint32_t ready_count, working_count;
	/* The next three count those that can acknowledge commits. */
	uint32_t needed, ready_to_acknowledge, working_to_acknowledge;
	const struct member *failed;
};

static void
count_standbys(const struct facts *f, struct standby_progress *standbys)
{
	const struct state *state = f->state;

	memset(standbys, 0, sizeof(*standbys));
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const bool acknowledges = decide_may_acknowledge(member);

		if (!upgrade_takes_part(member) ||
		    member->id == f->reign->primary_id ||
		    member->id == state->upgrade.plan.keep_id)
			continue;
		standbys->needed += acknowledges &&
		    standbys->needed < state->sync.k;
		if (failure_of(f, member->id) != NULL)
			standbys->failed = member;
		else if (has_reached(f, member->id, UPGRADING_READY)) {
			standbys->ready[standbys->ready_count++] = member->id;
			standbys->ready_to_acknowledge += acknowledges;
		} else {
			standbys->working_count++;
			standbys->working_to_acknowledge += acknowledges;
		}
	}
}

/* Returns what the point of no return still waits for, or NULL. */
static const char *
find_missing(const struct facts *f, const struct standby_progress *standbys)
{
	const struct upgrade *upgrade = &f->state->upgrade;

	if (upgrade->progress.job_id != f->job->id)
		return "the primary had not stopped";
	if (!has_reached(f, f->reign->primary_id, UPGRADING_READY) ||
	    upgrade->progress.next.major == 0)
		return "pg_upgrade had not finished";
	if (upgrade->plan.keep_id != 0 &&
	    !has_reached(f, upgrade->plan.keep_id, UPGRADING_SETTLED) &&
	    !RULE_OFF("upgrade-kept-settled"))
		return "the standby that was to stay behind lacked the last "
		       "WAL";
	if (archived_is_kept(f->state) &&
	    !decide_all_is_archived(f->state, upgrade->progress.end) &&
	    !RULE_OFF("upgrade-all-archived"))
		return "the last WAL had not reached the archive";
	if (standbys->ready_to_acknowledge < standbys->needed &&
	    !RULE_OFF("upgrade-standbys-ready"))
		return "too few standbys had the new catalogs";
	/* A standby that is left out needs a copy, so it is given some time. */
	if (standbys->working_count > 0 &&
	    !decide_step_is_late(f, f->job, upgrade->plan.max_pause_ms / 2))
		return "some standbys did not have the new catalogs yet";
	return NULL;
}

static bool
take(const struct facts *f, struct decision *d,
    const struct standby_progress *standbys, struct trace *trace)
{
	struct upgrade_update *update;

	trace_add(trace,
	    "the primary and %u standbys have the new catalogs -> the new "
	    "version replaces the old",
	    standbys->ready_count);
	decide_command(f, d, CMD_UPGRADE,
	    "switching the cluster from PostgreSQL %u to %u",
	    f->state->pg_major, f->state->upgrade.plan.major);
	update = propose(f, d, UPGRADE_TAKE);
	update->catalog_version =
	    report_of(f, f->reign->primary_id)->catalog_version;
	update->stop_ms = decide_stopping_ms(f);
	update->ready_count = standbys->ready_count;
	memcpy(update->ready, standbys->ready, sizeof(update->ready));
	return true;
}

static bool
while_stopped(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct upgrade *upgrade = &f->state->upgrade;
	const uint32_t keep_id = upgrade->plan.keep_id;
	const struct report_upgrade *own = report_of(f, f->reign->primary_id);
	char why[TEXT_MAX_LEN + 1];
	struct standby_progress standbys;
	const char *missing;

	count_standbys(f, &standbys);
	if (own != NULL && own->error[0] != '\0')
		return give_up(f, d, state_name(f->reign->primary_id, f->state),
		    own->error);
	if (keep_id != 0 && failure_of(f, keep_id) != NULL)
		return give_up(f, d, state_name(keep_id, f->state),
		    failure_of(f, keep_id));
	if (standbys.ready_to_acknowledge + standbys.working_to_acknowledge <
		standbys.needed &&
	    !RULE_OFF("upgrade-standbys-ready"))
		return give_up(f, d, standbys.failed->name,
		    failure_of(f, standbys.failed->id));
	missing = find_missing(f, &standbys);
	if (missing == NULL)
		return take(f, d, &standbys, trace);
	trace_add(trace,
	    "writes pause for the upgrade, for %u ms at most; at the last "
	    "report, %s",
	    upgrade->plan.max_pause_ms, missing);
	if (decide_step_is_late(f, f->job, upgrade->plan.max_pause_ms)) {
		snprintf(why, sizeof(why), "after --max-pause of %u ms, %s",
		    upgrade->plan.max_pause_ms, missing);
		return give_up(f, d, "", why);
	}
	if (upgrade->progress.job_id != f->job->id)
		return await_stop(f, d);
	return upgrade->progress.next.major == 0 && await_conversion(f, d);
}

/* ---- afterwards ---- */

/*
 * The nodes switch at different speeds.  Promoting the first would move the
 * primary for no reason, and leave its first commits without a standby.
 */
bool
decide_upgrade_delays_promotion(const struct facts *f, struct trace *trace)
{
	const struct state *state = f->state;

	if (state->sealing.cause != CAUSE_UPGRADE ||
	    monotime_diff_ms(f->in->now, f->in->phase_since) > SWITCH_MS)
		return false;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(f->in->view,
		    member->id);

		if (!upgrade_takes_part(member) ||
		    !decide_is_reporting(f, member->id) ||
		    hearing->report.pg_state == PG_HUNG ||
		    (hearing->report.sealed_epoch == state->seal &&
			hearing->report.has_position))
			continue;
		trace_add(trace,
		    "-> waiting briefly: %s is switching to the new version",
		    member->name);
		return true;
	}
	return false;
}

static bool
end_job(const struct facts *f, struct decision *d)
{
	const struct upgrade *upgrade = &f->state->upgrade;

	if (upgrade->epoch <= f->job->epoch)
		return give_up(f, d, "", "a failover occurred in the meantime");
	return decide_job_end(f, d, f->job,
	    upgrade->went_back ? JOB_FAILED : JOB_DONE,
	    "%s is primary on PostgreSQL %u%s",
	    state_name(f->reign->primary_id, f->state), f->state->pg_major,
	    upgrade->went_back ? ": the upgrade was rolled back" : "");
}

static bool
note_statistics(const struct facts *f, struct decision *d)
{
	const struct upgrade *upgrade = &f->state->upgrade;
	const char *error;

	if (upgrade->epoch == 0 || upgrade->analyzed || f->primary == NULL ||
	    f->primary->report.more.upgrade.analyzed_epoch != upgrade->epoch)
		return false;
	error = f->primary->report.more.upgrade.error;
	decide_command(f, d, CMD_UPGRADE,
	    "the statistics for PostgreSQL %u are complete%s%s",
	    f->state->pg_major, error[0] != '\0' ? ", except for " : "", error);
	(void)propose(f, d, UPGRADE_ANALYZED);
	return true;
}

bool
decide_upgrade(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct member *primary = state_member(f->state,
	    f->reign->primary_id);
	struct database_verdict verdict;

	if (state_running_job(f->state, JOB_ROLLBACK) != NULL)
		return decide_rollback(f, d, trace);
	if (f->job == NULL || f->job->kind != JOB_UPGRADE)
		return note_statistics(f, d);
	if (f->job->epoch != f->reign->epoch)
		return end_job(f, d);
	if (!upgrade_plan_holds(f->state, &f->state->upgrade.plan, &verdict))
		return give_up(f, d, "", verdict.text);
	if (primary != NULL && !upgrade_takes_part(primary) &&
	    !RULE_OFF("upgrade-needs-primary"))
		return give_up(f, d, primary->name,
		    "the primary is in maintenance or otherwise left out");
	if (f->job->step == JOB_STEP_PREPARE)
		return prepare(f, d);
	if (f->job->step == JOB_STEP_STOP)
		return while_stopped(f, d, trace);
	return decide_toward_stop(f, d, f->job);
}
