/*
 * execute_pause.c - why does the replay of this standby stand still?
 *
 * Somebody may have paused it, or PostgreSQL itself did, because its primary
 * has more of a setting than this server was started with: then it would end
 * when it goes on or is promoted, and only a restart helps.  When that may be
 * is the coordinator's to say, or a seal's.
 */
#include <stdio.h>
#include <string.h>

#include "lib/log.h"
#include "standby_internal.h"

#define LOOK_EVERY_MS	5000

bool
pause_needs_restart(const struct execute *ex)
{
	return ex->standby->pause.why[0] != '\0' && ex->server->guarded &&
	    ex->standby->pause.postmaster == ex->server->status.postmaster_pid;
}

const char *
pause_why(const struct execute *ex)
{
	return pause_needs_restart(ex) ? ex->standby->pause.why : "";
}

static void
compared(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct standby_part *part = ex->standby;

	if (error != NULL || row_count != 1 || column_count != 1 ||
	    rows[0] == NULL)
		return;
	part->pause.postmaster = ex->server->status.postmaster_pid;
	snprintf(part->pause.why, sizeof(part->pause.why), "replay is paused "
	    "until PostgreSQL is restarted: %.150s", rows[0]);
	log_warning("act", "%s", part->pause.why);
	local_ask_turn(ex->local, TURN_REPORT);
}

/* What the WAL asks for is in pg_control as soon as replay has come to it. */
static void
needs_read(struct work *work)
{
	const struct postgres_control *control =
	    &((struct needs_work *)work)->control;
	char sql[1024];

	if (work->task.result != 0) {
		log_warning("act", "%s", work->task.errmsg);
		return;
	}
	snprintf(sql, sizeof(sql),
	    "SELECT string_agg(format('%%s is %%s here and %%s on the "
	    "primary', name, current_setting(name), needed), ', ') "
	    "FROM (VALUES ('max_connections', %u), "
	    "('max_worker_processes', %u), ('max_wal_senders', %u), "
	    "('max_prepared_transactions', %u), "
	    "('max_locks_per_transaction', %u)) AS needs (name, needed) "
	    "WHERE current_setting(name)::bigint < needed",
	    control->max_connections, control->max_worker_processes,
	    control->max_wal_senders, control->max_prepared_transactions,
	    control->max_locks_per_transaction);
	execute_sql(work->ex, "check why replay is paused",
	    SQL_SETTINGS_TOO_LOW, sql, 0, NULL,
	    2000, compared);
}

bool
pause_turn(struct execute *ex, const struct report *report)
{
	struct pause_run *run = &ex->standby->pause;
	struct work *work;

	if (!report->replay_paused) {
		memset(run, 0, sizeof(*run));
		return false;
	}
	/* One that somebody has paused may come to such a place later. */
	if (pause_needs_restart(ex) || (!monotime_is_never(run->looked) &&
	    monotime_diff_ms(ex->local->now, run->looked) < LOOK_EVERY_MS))
		return false;
	work = execute_work_new(ex, TASK_READ_NEEDS, sizeof(struct needs_work));
	run->looked = ex->local->now;
	execute_work(work, "read the settings that replay requires",
	    needs_read);
	return true;
}
