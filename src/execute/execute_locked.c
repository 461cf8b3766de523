/*
 * execute_locked.c - reads the position of a standby that a replayed lock closes.
 *
 * Only the primary's WAL or a promotion releases such a lock on a system catalog, and
 * until then no SQL can be run.  The files then stand in for the probe's sample, so
 * that the standby can be sealed and promoted.
 */
#include "standby_internal.h"

#define READ_EVERY_MS 1000
/* Reading much WAL again and again may take a tenth of the time. */
#define READ_PAUSES 10

bool
locked_needs_files(const struct execute *ex)
{
	return ex->server->seal.has_met_lock ||
	    probe_is_from_files(ex->server->probe);
}

bool
locked_note_error(struct execute *ex, const char *error)
{
	const bool is_lock = probe_error_is(error, PROBE_LOCK_NOT_AVAILABLE);

	ex->server->seal.has_met_lock |= is_lock;
	return is_lock;
}

static void
files_read(struct work *work)
{
	const struct replay_end_work *read = (struct replay_end_work *)work;
	struct execute *ex = work->ex;
	const monotime_t now = ex->local->now;

	ex->standby->files_due = monotime_add_ms(now,
	    READ_EVERY_MS +
		READ_PAUSES * monotime_diff_ms(now, ex->busy_since));
	if (!guarded_is_running(ex->server))
		return;
	if (work->task.result != 0) {
		execute_result(ex, ORDER_RUNNING,
		    "a replayed lock on a system catalog keeps the agent out, "
		    "and the WAL position is unknown: %s",
		    work->task.errmsg);
		execute_again(ex, READ_EVERY_MS);
		return;
	}
	probe_take_files(ex->server->probe, &read->found, read->is_streaming,
	    ex->busy_since);
	probe_fill_report(ex->server->probe, now, &ex->server->looked);
	local_ask_turn(ex->local, TURN_REPORT);
	if (read->then != NULL)
		read->then(ex, &read->found);
}

void
locked_read_files(struct execute *ex, replay_end_fn *then)
{
	struct replay_end_work *read = execute_work_new(ex,
	    TASK_FIND_REPLAY_END, sizeof(*read));

	read->then = then;
	execute_work(&read->work, "read the WAL position from the files",
	    files_read);
}

void
locked_turn(struct execute *ex)
{
	const struct server *server = ex->server;

	if (ex->busy != NULL || !guarded_is_running(server) || server->armed ||
	    server->was_answering || !probe_is_locked_out(server->probe))
		return;
	/* A seal reads the files itself. */
	if (probe_is_from_files(server->probe) &&
	    ex->order.kind != ORDER_FOLLOW)
		return;
	if (!monotime_before(ex->local->now, ex->standby->files_due))
		locked_read_files(ex, NULL);
}
