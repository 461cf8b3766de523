/*
 * execute_doubt.c - keeps a node whose files were changed from starting, until it
 * has been compared with the primary or the cluster accepts them; see doubt.h.
 */
#include "core/doubt.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "lib/path.h"
#include "start_internal.h"

#define AGAIN_MS 1000

bool
doubt_holds(const struct execute *ex)
{
	const struct server *server = ex->server;

	/* Data of another system is not touched at all. */
	return server->files.doubt.kind != DOUBT_NONE &&
	    (server->guarded ||
		server->control.system_identifier ==
		    ex->local->state.system_identifier);
}

bool
doubt_stays_down(struct execute *ex)
{
	if (!doubt_holds(ex) ||
	    doubt_allows_start(&ex->server->files.doubt, &ex->local->state,
		&ex->order, monotime_diff_ms(ex->local->now, ex->order_since),
		wal_check_has_conflict(ex->server),
		ex->late.late == LATE_COMMITS_HELD))
		return false;
	execute_result(ex, ORDER_RUNNING, "not starting PostgreSQL: %.200s",
	    ex->server->files.reason);
	return true;
}

/* Between two attempts, somebody is likely to be at work on the files. */
bool
doubt_is_ruled_out(const struct execute *ex)
{
	const struct server *server = ex->server;
	const bool is_first_start = monotime_is_never(server->gone_at) &&
	    monotime_is_never(ex->start->start_failed);

	return guarded_has_just_ended(server) ||
	    (is_first_start && server->has_examined && !doubt_holds(ex) &&
		monotime_diff_ms(ex->local->now, server->control_read) <
		    AGAIN_MS);
}

static void
accepted(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->task.result != 0) {
		execute_result(ex, ORDER_RUNNING, "%s", work->task.errmsg);
		ex->start->accept_at = monotime_add_ms(ex->local->now,
		    AGAIN_MS);
		return;
	}
	server_note_cut_short(ex->server,
	    PATH_FORMAT("goes on, although %s", ex->server->files.reason));
	ex->server->files = (struct file_verdict){ 0 };
	ex->markers_known = false;
	guarded_forget_control(ex->server);
}

/* Whoever promotes a node has accepted its files. */
static void
accept_if_ordered(struct execute *ex)
{
	const struct report_doubt *doubt = &ex->server->files.doubt;
	struct work *work;

	if (doubt->kind == DOUBT_NONE ||
	    monotime_before(ex->local->now, ex->start->accept_at) ||
	    ((ex->order.kind != ORDER_PROMOTE || !ex->server->guarded) &&
		!doubt_is_accepted(&ex->local->state, doubt)))
		return;
	work = execute_work_new(ex, TASK_ACCEPT_FILES, sizeof(*work));
	work->outlasts_order = true;
	execute_work(work, "accept the changed files", accepted);
}

/*
 * Somebody may work on the data while the node waits, or bring a disk back.  A
 * start examines the files itself, so this only keeps the report true.
 */
static bool
is_examination_due(const struct execute *ex)
{
	const struct server *server = ex->server;
	const bool may_change = server->control_known &&
	    server->control.exists &&
	    (ex->order.kind == ORDER_PRIMARY || doubt_holds(ex) ||
		!server->has_examined);

	return !server->guarded && !server->watched.on &&
	    (may_change || server->files.is_unreadable) &&
	    !guarded_has_just_ended(server) &&
	    monotime_diff_ms(ex->local->now, server->control_read) >=
	    AGAIN_MS + 4 * server->control_read_ms &&
	    !RULE_OFF("stopped-is-read-again");
}

void
doubt_turn(struct execute *ex)
{
	if (ex->busy != NULL)
		return;
	accept_if_ordered(ex);
	if (ex->busy == NULL && is_examination_due(ex))
		guarded_read_control(ex->server);
}

void
doubt_fill_report(const struct execute *ex, struct report *report)
{
	struct report_health *health = &report->more.health;

	if (!doubt_holds(ex))
		return;
	report->more.doubt = ex->server->files.doubt;
	/* Everything that avoids a node with missing files avoids this one too. */
	health->damage = DAMAGE_INACCESSIBLE;
	shorten_copy(health->damage_text, sizeof(health->damage_text),
	    ex->server->files.reason);
}
