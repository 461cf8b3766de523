/*
 * execute_plan.c - the facts for the rejoin planner.
 *
 * Where the own WAL ends, where its timeline began, and what rejoin.c makes
 * of it.  Changes nothing.
 */
#include <string.h>

#include "core/mutant.h"
#include "rejoin_internal.h"

/* Where the WAL of this node ends, if that can be known now. */
static bool
known_end(const struct execute *ex, struct rejoin_wal *wal, uint32_t *age_ms)
{
	const struct server *server = ex->server;
	const struct postgres_control *control = &server->control;
	struct walend_facts facts = { .running = server->guarded };
	struct report report;

	memset(&report, 0, sizeof(report));
	if (server->guarded)
		probe_fill_report(ex->server->probe, ex->local->now, &report);
	facts.control_known = server->control_known;
	facts.shut_down = control->shut_down;
	facts.checkpoint_timeline = control->timeline;
	facts.min_recovery_timeline = control->min_recovery_timeline;
	facts.shutdown_end = control->shutdown_end_lsn;
	facts.min_recovery = control->min_recovery_lsn;
	facts.answered = report.probe == PROBE_OK;
	facts.has_parked = server->seal.has_parked;
	facts.timeline = report.timeline;
	facts.receive = report.receive_lsn;
	facts.replay = report.replay_lsn;
	if (server->guarded && probe_is_from_files(server->probe))
		facts.answered = facts.has_parked = true;
	*age_ms = report.sample_age_ms;
	return walend_find(&facts, &wal->timeline, &wal->end);
}

/*
 * A crashed primary whose WAL on disk goes beyond the fork is rewound without
 * crash recovery, whose work the rewind would undo.  For any other plan only
 * recovery proves how far the WAL can be replayed.
 */
static bool
diverged_at_crash(struct execute *ex, struct rejoin_wal *wal)
{
	const struct postgres_control *control = &ex->server->control;
	const struct walend_timelines timelines = {
	    .checkpoint = control->timeline,
	    .min_recovery = control->min_recovery_timeline };
	struct rejoin_wal crashed = { .timeline = walend_timeline(&timelines),
	    .end = control->crash_end_lsn, .no_rewind = wal->no_rewind };

	if (ex->server->guarded || !ex->server->control_known ||
	    ex->order.kind != ORDER_FOLLOW || !lsn_is_known(crashed.end) ||
	    !execute_timeline_begin(ex, crashed.timeline, &crashed.begin) ||
	    !rejoin_skips_recovery(&ex->local->state, &crashed))
		return false;
	*wal = crashed;
	return true;
}

/* A node in doubt is mended by a rewind that compares all files. */
static bool
is_to_be_compared(const struct execute *ex)
{
	const struct checked_wal *checked = &ex->rejoin->checked;

	return doubt_holds(ex) && !ex->server->guarded &&
	    ((checked->run == ex->run &&
	    checked->doubt_id == ex->server->files.doubt.id) ||
	    RULE_OFF("doubted-wal-checked"));
}

static void
plan_comparison(struct execute *ex, struct step_facts *f)
{
	struct rejoin_part *part = ex->rejoin;

	/* Without any WAL, the node has nothing to keep. */
	if (part->checked.end.timeline != 0) {
		part->end = part->checked.end;
		f->plan = rejoin_plan(&ex->local->state, &part->end,
		    &part->found);
	}
	part->end_known = f->end_known = true;
	if (f->plan != REJOIN_ATTACH && part->checked.end.timeline != 0)
		return;
	f->plan = REJOIN_REWIND;
	part->found = (struct rejoin_found){
	    .why = "its files must be compared with the primary's" };
}

void
plan_make(struct execute *ex, struct step_facts *f)
{
	struct rejoin_part *part = ex->rejoin;
	const struct server *server = ex->server;
	const struct postgres_control *control = &server->control;
	uint32_t sample_age_ms;

	memset(&part->end, 0, sizeof(part->end));
	part->end.no_rewind = !server->guarded && server->control_known &&
	    !control->checksums && !control->wal_log_hints && !doubt_holds(ex);
	f->end_known = known_end(ex, &part->end, &sample_age_ms) ?
	    execute_timeline_begin(ex, part->end.timeline, &part->end.begin) :
	    diverged_at_crash(ex, &part->end);
	part->end_known = f->end_known;
	memset(&part->found, 0, sizeof(part->found));
	f->plan = f->end_known ? rejoin_plan(&ex->local->state, &part->end,
	    &part->found) : REJOIN_WAIT;
	if (is_to_be_compared(ex))
		plan_comparison(ex, f);
	if (f->end_known || !server->guarded)
		part->was_attached = f->plan == REJOIN_ATTACH;
	if (f->plan != part->plan || monotime_is_never(part->plan_since)) {
		part->plan = f->plan;
		part->plan_since = ex->local->now;
	}
	f->plan_age_ms = monotime_diff_ms(ex->local->now, part->plan_since);
	/* Only a later answer of PostgreSQL confirms a plan; waiting does not. */
	if (f->end_known)
		f->plan_age_ms -= sample_age_ms;
	if (f->end_known && f->plan != REJOIN_ATTACH &&
	    (!server->guarded || f->plan_age_ms >= STEP_SETTLED_MS))
		wal_check_rewind(ex->server, &ex->order, &part->end,
		    server->guarded ? server->looked.replay_lsn :
		    part->end.end);
	if (!wal_check_has_conflict(server))
		return;
	f->plan = REJOIN_REFUSE;
	part->had_conflict = true;
	/* An earlier run of the agent may have given it an upstream. */
	f->upstream_other = f->upstream_other || !ex->in_force.sync.known;
	/* A restart also lets the superuser through the restart gate. */
	f->upstream_other |= ex->in_force.gated && !ex->in_force.rescues;
}

lsn_t
plan_shared_end(const struct execute *ex)
{
	const struct rejoin_part *part = ex->rejoin;
	struct rejoin_found found = { 0 };

	if (!part->end_known || part->foreign || part->had_conflict ||
	    ex->server->files.doubt.kind == DOUBT_RUN)
		return (lsn_t){ 0 };
	return rejoin_plan(&ex->local->state, &part->end, &found) ==
	    REJOIN_ATTACH ? part->end.end : found.fork;
}

/* What is in the data directory, should nobody else come back. */
static void
fill_copy(const struct execute *ex, enum step step, struct report_more *more)
{
	const struct rejoin_part *part = ex->rejoin;
	const struct server *server = ex->server;

	if (!server->guarded && (!ex->markers_known || !server->control_known))
		return;
	/* What a rewind has begun is come to an end without its source. */
	if (!server->guarded &&
	    (part->markers.clone_half || !server->control.exists ||
	    (part->markers.rewind && part->rewind.changed))) {
		more->copy = COPY_BROKEN;
		return;
	}
	/* A copy into a stage has the marker of a rewind. */
	more->copy = !server->guarded && part->markers.rewind &&
	    step == STEP_RECLONE ? COPY_KEPT : COPY_WHOLE;
	if (part->end_known)
		more->copy_end = (struct position){ rejoin_epoch(
		    &ex->local->state, part->end.timeline, part->end.begin),
		    part->end.end };
}

/* "attach" and "re-clone" permit a clone; see late_commits_allow_clone(). */
static enum rejoin
reported_plan(const struct execute *ex, enum step step)
{
	const struct rejoin_part *part = ex->rejoin;

	if (ex->late.late == LATE_COMMITS_HELD)
		return REJOIN_REFUSE;
	if (step == STEP_RECLONE || (part->may_ask_clone &&
	    (step == STEP_ASK_CLONE || remedy_needs_clone(ex) ||
	    (damaged_needs_clone(ex) && !part->foreign))))
		return REJOIN_RECLONE;
	if (wal_check_has_conflict(ex->server) || part->foreign)
		return REJOIN_REFUSE;
	if (part->plan == REJOIN_RECLONE || ex->local->wal_memory.in_doubt)
		return REJOIN_WAIT;
	/* A slow restore_command hides the end of the WAL indefinitely. */
	if (step == STEP_FOLLOW && part->was_attached &&
	    state_epoch_of_timeline(&ex->local->state,
	    ex->server->looked.timeline) != 0)
		return REJOIN_ATTACH;
	return part->plan;
}

void
plan_fill_report(const struct execute *ex, enum step step,
    struct report *report)
{
	const struct rejoin_part *part = ex->rejoin;

	fill_copy(ex, step, &report->more);
	report->plan = (uint8_t)reported_plan(ex, step);
	report->more.site.late = ex->late.late;
	report->more.site.late_commits = ex->late.late_commits;
	damaged_fill_report(ex, report);
	if (part->end_known) {
		report->end_timeline = part->end.timeline;
		report->end_lsn = part->end.end;
		report->end_begin = part->end.begin;
		report->fork_lsn = part->found.fork;
	}
	report->cloned = part->markers.cloned;
	report->progress_bytes = part->clone.done_bytes;
	report->total_bytes = part->clone.total_bytes;
	report->more.counted.divergences_us = part->rewind.diverged_us;
	report->divergences = part->rewind.count;
	report->divergent_bytes = part->rewind.bytes;
	report->divergent_commits = part->rewind.counted ?
	    part->rewind.commits : UINT64_MAX;
}
