/*
 * execute_promote.c - carrying out the steps of a promotion, bringing the
 * facts.
 *
 * promote_steps.c says what is to be done and judges what came of it.
 */
#include <stdlib.h>
#include <string.h>

#include "execute_start.h"
#include "execute/hooks.h"
#include "execute/logical_watch.h"
#include "lib/log.h"
#include "postgres/probe_sql.h"
#include "standby_internal.h"

/* Carried out, or over: a failure keeps the words of what failed. */
static void
judged(struct execute *ex, const struct run_row *row, const char *error)
{
	/* The failure may end this order before its next step. */
	if (row->next == PROMOTE_KILL)
		guarded_kill(ex->server, row->why);
	if (row->next == PROMOTE_FAILED || row->next == PROMOTE_KILL)
		execute_result(ex, ORDER_FAILED, "%s%s%s", row->why,
		    error != NULL ? ": " : "", error != NULL ? error : "");
	execute_again(ex, row->wait_ms);
}

static void
files_done(struct work *work)
{
	struct execute *ex = work->ex;
	struct promotion_work *promotion = (struct promotion_work *)work;
	struct run_promote *run = &ex->server->promote;
	bool ok = work->task.result == 0;

	if (ok)
		start_wrote(ex, &promotion->files);
	judged(ex, promotion->is_ahead ? run_promote_take_ahead(run) :
	    run_promote_take_done(run, ok),
	    ok ? NULL : work->task.errmsg);
}

static void
write_files(struct execute *ex)
{
	struct promotion_work *promotion = execute_work_new(ex,
	    TASK_PREPARE_PROMOTION, sizeof(*promotion));
	struct ssn ssn = ssn_of_promotion(&ex->order.sync);
	struct report report;

	start_fill(&promotion->work, &promotion->files, 0, &ssn);
	/* It stands empty since the seal; only the list is another. */
	promotion->files.need_not_last = true;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	promotion->timeline = report.timeline;
	promotion->expected = run_promote_histories_below(&ex->server->promote);
	promotion->replayed = report.replay_lsn;
	promotion->epoch = ex->order.epoch;
	promotion->wal_end = logical_watch_wal_end(ex->server);
	execute_work(&promotion->work, "write the configuration for promotion",
	    files_done);
}

static void
list_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	bool shows = error == NULL && row_count == 1 && column_count == 1 &&
	    rows[0] != NULL && strcmp(rows[0], ex->in_force.sync_text) == 0;

	(void)locked_note_error(ex, error);
	judged(ex, run_promote_take_list(&ex->server->promote, shows),
	    NULL);
}

static void
called(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (!locked_note_error(ex, error))
		judged(ex, run_promote_take_done(&ex->server->promote,
		    error == NULL), error);
}

static void
signalled(struct work *work)
{
	called(work->ex, work->task.result == 0 ? NULL : work->task.errmsg, 0,
	    0, NULL);
}

/*
 * A server that was started alone has had no other list than the one at which all
 * commits wait, and the new one.
 */
static void
read_list(struct execute *ex)
{
	if (locked_needs_files(ex) && ex->in_force.started_alone)
		judged(ex, run_promote_take_list(&ex->server->promote, true),
		    NULL);
	else
		execute_sql(ex, "check synchronous_standby_names for promotion",
		    SQL_SHOW_LIST,
		    "SHOW synchronous_standby_names", 0, NULL, 1000, list_read);
}

/* From here on it may be read-write: the guard must know first. */
static void
call_promote(struct execute *ex)
{
	struct server *server = ex->server;

	server->armed = true;
	server->armed_epoch = ex->order.epoch;
	fence_check(ex->lease);
	if (!locked_needs_files(ex))
		execute_sql(ex, "promote PostgreSQL", SQL_PROMOTE,
		    PROBE_SQL_PROMOTE, 0, NULL, 5000, called);
	else
		execute_work(execute_work_new(ex, TASK_SIGNAL_PROMOTION,
		    sizeof(struct work)), "promote PostgreSQL", signalled);
}

static void
timeline_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct run_promote *run = &ex->server->promote;
	const struct run_row *row;
	uint32_t timeline = 0;

	if (error == NULL && row_count == 1 && column_count == 3 &&
	    rows[0] != NULL && rows[0][0] == 't' && rows[1] != NULL)
		timeline = (uint32_t)strtoul(rows[1], NULL, 16);
	row = run_promote_take_timeline(run, timeline);
	judged(ex, row, NULL);
	if (row->next == PROMOTE_KILL)
		log_error("promote", "promoted to timeline %u, but expected "
		    "timeline %u",
		    timeline, run->expected);
}

static void
fork_read(struct work *work)
{
	const struct history_work *history = (struct history_work *)work;
	struct execute *ex = work->ex;
	struct run_promote *run = &ex->server->promote;
	const struct run_row *row;
	char text[LSN_TEXT_MAX];

	row = run_promote_take_fork(run, work->task.result == 0 ?
	    history->begin : (lsn_t){ 0 });
	judged(ex, row, work->task.result == 0 ? NULL : work->task.errmsg);
	if (row->next != PROMOTE_OPEN)
		return;
	run_sync_opened(&ex->in_force.sync, ex->order.sync_version,
	    &ex->order.sync);
	log_info("promote", "PostgreSQL is read-write in epoch %llu on "
	    "timeline %u from %s, %lld ms after the order to promote",
	    (unsigned long long)run->opened_epoch,
	    run->opened_timeline, lsn_format(run->opened_lsn, text),
	    (long long)monotime_diff_ms(ex->local->now, ex->order_since));
	execute_result(ex, ORDER_DONE, "%s", "");
	/* The sample of a standby is no news of a primary. */
	server_look(ex->server);
	local_ask_turn(ex->local, TURN_REPORT);
}

static void
find_fork(struct execute *ex)
{
	struct history_work *history = execute_work_new(ex, TASK_READ_HISTORY,
	    sizeof(*history));

	history->timeline = ex->server->promote.opened_timeline;
	history->follows_promotion = true;
	execute_work(&history->work, "read the new timeline's history",
	    fork_read);
}

static void
take_step(struct execute *ex, enum promote_step step)
{
	struct run_promote *run = &ex->server->promote;

	switch (step) {
	case PROMOTE_LEASE:
		fence_renew(ex->lease);
		judged(ex, run_promote_take_asked(run, ex->local->now), NULL);
		break;
	case PROMOTE_HOLD:
		execute_again(ex, PROMOTE_ASK_AGAIN_MS);
		break;
	case PROMOTE_FILES:
		write_files(ex);
		break;
	case PROMOTE_LIST:
		read_list(ex);
		break;
	case PROMOTE_CALL:
		call_promote(ex);
		break;
	case PROMOTE_POLL:
		execute_sql(ex, "wait for the promotion to finish", SQL_IS_OPEN,
		    PROBE_SQL_IS_OPEN, 0, NULL, 1000, timeline_read);
		break;
	case PROMOTE_FORK:
		find_fork(ex);
		break;
	case PROMOTE_FAILED:
		execute_result(ex, ORDER_FAILED, "%s", run->why);
		break;
	case PROMOTE_KILL:
		guarded_kill(ex->server, run->why);
		execute_result(ex, ORDER_FAILED, "%s", run->why);
		break;
	default:
		break;
	}
}

/* Before anything of it is begun; a refusal is kept beyond this order. */
static bool
hooks_allow(struct execute *ex)
{
	const char *why;

	switch (hooks_ask(ex->server->hooks, ex->order.epoch)) {
	case HOOK_ASKING:
		return false;
	case HOOK_VETO:
		why = hooks_veto(ex->server->hooks);
		judged(ex, run_promote_take_veto(&ex->server->promote,
		    ex->order.epoch, ex->local->now), why);
		return false;
	default:
		return true;
	}
}

bool
promote_is_agreed(struct execute *ex)
{
	const char *why;

	switch (hooks_ask_ahead(ex->server->hooks, ex->order.index, &why)) {
	case HOOK_ASKING:
		return false;
	case HOOK_VETO:
		execute_result(ex, ORDER_FAILED, "%s", why);
		return false;
	default:
		return true;
	}
}

void
promote_turn(struct execute *ex)
{
	enum promote_step step;

	if (!hooks_allow(ex))
		return;
	step = run_promote_next(&ex->server->promote, ex->order.epoch,
	    ex->order.timeline, &ex->server->seal,
	    fence_may_write(ex->lease, ex->order.epoch), ex->local->now);
	execute_say_step(ex, &run_promote_table, step, ex->order_since);
	take_step(ex, step);
}
