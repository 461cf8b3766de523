/*
 * archiver_stop.c - does a shutdown's work for the archive while clients can still
 * write.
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

/*
 * With archive_mode, a shutdown pads the current WAL file, and clients wait until
 * a standby has all of it.  So the file is filled beforehand, in pieces that hold up
 * no commit for long.  A megabyte is left for what clients write until the end of the
 * checkpoint.  After that ($1), three times as much is left as they have used of it.
 *
 * Consumers of this database would get the messages.  The result is 't' after a
 * piece, and 'f' while a standby is behind.
 */
static const char fill_sql[] =
    "SELECT CASE WHEN is_behind THEN false"
    "  ELSE pg_logical_emit_message(true, 'failoverd',"
    "   repeat(' ', least(excess, 4000000)::int)) IS NOT NULL"
    "  END, set_config('synchronous_commit', 'local', true)"
    " FROM pg_size_bytes(current_setting('wal_segment_size')) size,"
    " LATERAL (SELECT size - (pg_current_wal_insert_lsn() - '0/0') % size"
    "  AS room, EXISTS (SELECT FROM pg_stat_get_wal_senders()"
    "   WHERE sync_priority > 0"
    "   AND pg_current_wal_flush_lsn() - flush_lsn > 500000)"
    "  AS is_behind OFFSET 0) w,"
    " LATERAL (SELECT CASE WHEN NOT $1::bool THEN room - 1000000"
    "  WHEN room > 1000000 THEN 0"
    "  ELSE room - greatest(3 * (1000000 - room), 128000) END AS excess) e"
    " WHERE current_setting('archive_mode') <> 'off' AND size <= 2 ^ 24"
    " AND (excess > 100000 OR is_behind) AND NOT EXISTS (SELECT"
    "  FROM pg_get_replication_slots(),"
    "   pg_stat_get_activity(pg_backend_pid()) WHERE datoid = datid)";

#define FILLS_MAX    4
#define FILL_MS	     5000
#define FILL_POLL_MS 10

static void
filled(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct archive_part *part = ex->archive;

	/* Clients have begun the next file if one piece more is needed. */
	part->stop.is_filled = error != NULL || row_count != 1 ||
	    column_count != 2 || rows[0] == NULL ||
	    (rows[0][0] == 't' && ++part->stop.fills > FILLS_MAX);
	if (!part->stop.is_filled)
		execute_again(ex, FILL_POLL_MS);
}

static bool
fills_wal_file(struct execute *ex)
{
	struct archive_part *part = ex->archive;
	const bool is_checkpointed = execute_checkpoint_is_made(ex);
	const char *param = is_checkpointed ? "true" : "false";

	if (monotime_is_never(part->stop.filling_since))
		part->stop.filling_since = ex->local->now;
	/* Only a file that was filled shows how much clients have written since. */
	if (is_checkpointed && part->stop.fills > 0 &&
	    !part->stop.is_topped_up) {
		part->stop.is_topped_up = true;
		part->stop.is_filled = false;
		part->stop.fills = 0;
	}
	if (part->stop.is_filled ||
	    monotime_diff_ms(ex->local->now, part->stop.filling_since) >
		FILL_MS)
		return false;
	execute_sql(ex, "fill the WAL file", SQL_FILL_WAL, fill_sql, 1, &param,
	    SQL_MS, filled);
	return true;
}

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
		/* A node that leaves has no time for this. */
		part->stop.is_filled = part->stop.is_over || ex->local->leaving;
		part->stop.is_topped_up = false;
		part->stop.fills = 0;
		part->stop.filling_since = monotime_never();
	}
	if (part->stop.is_over)
		return fills_wal_file(ex);
	if (!archived_is_kept(state))
		return awaits_users_archiver(ex, is_late);
	part->stop.is_over = is_late || !awaits_command(ex);
	return !part->stop.is_over || fills_wal_file(ex);
}
