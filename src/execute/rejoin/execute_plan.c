/*
 * execute_plan.c - the facts for the rejoin planner.
 *
 * Where the own WAL ends, where its timeline began, and what rejoin.c makes
 * of it.  Changes nothing.
 */
#include <string.h>

#include "../execute_internal.h"

/* Of a file that is not there nothing is known: 0. */
static void
history_done(struct work *work)
{
	const struct history_work *history = (struct history_work *)work;
	struct execute *ex = work->ex;

	ex->history.known = true;
	ex->history.timeline = history->timeline;
	ex->history.begin = history->begin;
}

bool
plan_history(struct execute *ex, uint32_t timeline, lsn_t *begin)
{
	struct history_work *history;

	*begin = ex->history.begin;
	if (ex->history.known && ex->history.timeline == timeline)
		return true;
	if (ex->busy != NULL || (history = execute_work_new(ex,
	    TASK_READ_HISTORY, sizeof(*history))) == NULL)
		return false;
	history->timeline = timeline;
	execute_work(&history->work, "timeline history", history_done);
	return false;
}

/* Where the WAL of this node ends, if that can be known now. */
static bool
known_end(const struct execute *ex, uint32_t *timeline, lsn_t *end)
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
	return walend_find(&facts, timeline, end);
}

void
plan_make(struct execute *ex, struct step_facts *f)
{
	const struct server *server = ex->server;
	const struct postgres_control *control = &server->control;

	memset(&ex->end, 0, sizeof(ex->end));
	f->end_known = known_end(ex, &ex->end.timeline, &ex->end.end) &&
	    plan_history(ex, ex->end.timeline, &ex->end.begin);
	ex->end_known = f->end_known;
	ex->end.no_rewind = !server->guarded && server->control_known &&
	    !control->checksums && !control->wal_log_hints;
	memset(&ex->found, 0, sizeof(ex->found));
	f->plan = f->end_known ? rejoin_plan(&ex->local->state, &ex->end,
	    &ex->found) : REJOIN_WAIT;
	if (f->plan != ex->plan || monotime_is_never(ex->plan_since)) {
		ex->plan = f->plan;
		ex->plan_since = ex->local->now;
	}
	f->plan_age_ms = monotime_diff_ms(ex->local->now, ex->plan_since);
	if (f->end_known && f->plan != REJOIN_ATTACH &&
	    (!server->guarded || f->plan_age_ms >= STEP_SETTLED_MS))
		wal_check_rewind(ex->server, &ex->order, &ex->end,
		    server->guarded ? server->looked.replay_lsn : ex->end.end);
	if (!wal_check_has_conflict(server))
		return;
	f->plan = REJOIN_REFUSE;
	/* An earlier run of the agent may have given it an upstream. */
	f->upstream_other = f->upstream_other || !ex->in_force.sync.known;
}

/* What is in the data directory, should nobody else come back. */
static void
fill_copy(const struct execute *ex, struct report_more *more)
{
	const struct server *server = ex->server;

	if (!server->guarded && (!ex->markers_known || !server->control_known))
		return;
	/* What a rewind has begun is come to an end without its source. */
	if (!server->guarded && (ex->clone_half || !server->control.exists ||
	    (ex->rewind_marker && ex->rewind.changed))) {
		more->copy = COPY_BROKEN;
		return;
	}
	/* A copy into a stage has the marker of a rewind. */
	more->copy = !server->guarded && ex->rewind_marker &&
	    ex->last_step == STEP_RECLONE ? COPY_KEPT : COPY_WHOLE;
	if (ex->end_known)
		more->copy_end = (struct position){ rejoin_epoch(
		    &ex->local->state, ex->end.timeline, ex->end.begin),
		    ex->end.end };
}

void
plan_fill_report(const struct execute *ex, struct report *report)
{
	fill_copy(ex, &report->more);
	report->plan = (uint8_t)ex->plan;
	if (ex->last_step == STEP_ASK_CLONE || ex->last_step == STEP_RECLONE ||
	    (ex->relapse.stuck && relapse_is_hopeless(&ex->relapse.count)))
		report->plan = REJOIN_RECLONE;
	else if (wal_check_has_conflict(ex->server))
		report->plan = REJOIN_REFUSE;
	else if (ex->plan == REJOIN_RECLONE)
		report->plan = REJOIN_WAIT;	/* not for long enough yet */
	else if (ex->foreign)
		report->plan = REJOIN_REFUSE;
	damaged_fill_report(ex, report);
	if (ex->end_known) {
		report->end_timeline = ex->end.timeline;
		report->end_lsn = ex->end.end;
		report->end_begin = ex->end.begin;
		report->fork_lsn = ex->found.fork;
	}
	report->cloned = ex->cloned;
	report->divergences = ex->rewind.count;
	report->divergent_bytes = ex->rewind.bytes;
	report->divergent_commits = ex->rewind.counted ?
	    ex->rewind.commits : UINT64_MAX;
}
