/*
 * archiver_stop.c - waits for the archiver while clients can still write.
 *
 * A shutdown waits for the archiver too, but guard_watch.c cuts that short.  The
 * cluster archives the rest later if archive_command is its own.  Otherwise nobody
 * would, so a switchover must not begin while that archiver hangs.
 */
#include <stdio.h>

#include "archive_internal.h"
#include "postgres/probe_sql.h"

#define POLL_MS 50
#define SQL_MS	2000

/* The shutdown will complete a file, so another one tests the archiver now. */
#define SWITCH_SQL                                                             \
	"SELECT pg_walfile_name(pg_switch_wal())"                              \
	" FROM pg_logical_emit_message(false, 'failoverd', '')"                \
	" WHERE " PROBE_SQL_ARCHIVES

/* A shutdown gives up on an archiver that fails. */
#define READY_SQL                                                              \
	"SELECT name FROM (SELECT $1::text AS name) f, pg_stat_get_archiver()" \
	" WHERE (pg_stat_file('pg_wal/archive_status/' || name || '.ready',"   \
	"  true)).size IS NOT NULL"                                            \
	" AND (last_failed_time > greatest(last_archived_time,"                \
	"  now() - interval '2 s')) IS NOT TRUE"

static void
file_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct archive_part *part = ex->archive;

	/* A failed query does not show that the file was archived. */
	if (error != NULL && part->stop.file[0] != '\0') {
		execute_again(ex, POLL_MS);
		return;
	}
	part->stop.is_over = error != NULL || row_count != 1 ||
	    column_count != 1 || rows[0] == NULL;
	if (part->stop.is_over)
		return;
	snprintf(part->stop.file, sizeof(part->stop.file), "%s", rows[0]);
	execute_again(ex, POLL_MS);
}

static bool
awaits_users_archiver(struct execute *ex, bool is_late)
{
	const struct job *job = state_running_job(&ex->local->state,
	    JOB_SWITCHOVER);
	const char *file = ex->archive->stop.file;
	const bool has_file = file[0] != '\0';

	if (job == NULL || job->alone || ex->local->leaving)
		return false;
	if (is_late && has_file)
		execute_result(ex, ORDER_FAILED, "%s",
		    "the primary's archiver hangs or is behind, and "
		    "\"failoverctl switchover --force\" "
		    "may leave a gap in the archive");
	else
		execute_sql(ex, "wait for the archiver", SQL_AWAIT_ARCHIVER,
		    has_file ? READY_SQL : SWITCH_SQL, has_file, &file, SQL_MS,
		    file_read);
	return true;
}

/* A command that is merely slow should not leave half a file in the archive. */
static bool
awaits_command(struct execute *ex)
{
	struct postmaster_look ask = { 0 };

	if (execute_ask_postmaster(ex, TASK_FIND_COMMANDS, &ask) != 0 ||
	    !ask.archiver_waits)
		return false;
	execute_again(ex, POLL_MS);
	return true;
}

bool
archiver_delays_stop(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	struct archive_part *part = ex->archive;
	const bool is_late = monotime_diff_ms(ex->local->now, ex->order_since) >
	    state->settings.promote_timeout_ms /
		(archived_is_kept(state) ? 6 : 3);

	if (part->stop.index != ex->order.index) {
		part->stop.index = ex->order.index;
		part->stop.is_over = state_replacing_job(state) != NULL;
		part->stop.file[0] = '\0';
	}
	if (part->stop.is_over)
		return false;
	if (!archived_is_kept(state))
		return awaits_users_archiver(ex, is_late);
	part->stop.is_over = is_late || !awaits_command(ex);
	return !part->stop.is_over;
}
