/*
 * convert.c - the steps of an upgrade up to the primary's pg_upgrade.
 *
 * None of them changes a file of a table, so the old cluster can be used again
 * until the upgrade has been committed.
 */
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "postgres/probe_sql.h"
#include "postgres/tablespaces.h"
#include "upgrade_run.h"

#define SOCKET_NAME "upgrade"
/* This file in WORK_NAME holds the name of the role that pg_upgrade runs as. */
#define SUPERUSER_NAME	"superuser"
#define POLL_US		5000
#define ARCHIVE_POLL_US 100000
/* The archiver's backlog has to shrink within this time. */
#define ARCHIVE_MS 30000
/* Queries may hold up a standby's replay this long while writes pause. */
#define QUERIES_MS 500

/* Counts the files to archive.  One file that is newer than $1 is no backlog. */
#define SQL_BACKLOG                                                            \
	"SELECT CASE WHEN count(*) > 1 OR min(name) = $1 || '.ready' "         \
	"THEN count(*) ELSE 0 END FROM pg_ls_archive_statusdir() "             \
	"WHERE name LIKE '%.ready'"
#define SQL_END_QUERIES                                                        \
	"SELECT count(*) FROM (" PROBE_SQL_END_BLOCKERS ") ended"

int
cluster_pair_of_node(struct upgrade_run *run, struct cluster_pair *pair)
{
	return cluster_pair_init(run, pair,
	    PATH_JOIN(run->pg.data_dir, WORK_NAME), run->pg.data_dir,
	    SOCKET_NAME);
}

int
marker_advance(struct upgrade_run *run, enum upgrade_phase phase)
{
	run->marker.phase = (uint8_t)phase;
	return upgrade_marker_write(run->conf.state_dir, &run->marker,
	    run->errmsg);
}

int
cluster_sync(struct upgrade_run *run, const char *data_dir)
{
	struct walk walk = directory_walk(data_dir, MATCH_TABLESPACES,
	    run->errmsg);

	while (walk_next(&walk))
		walk.result = file_sync(walk.path, true, run->errmsg);
	return walk.result != 0 ? -1 : file_sync(data_dir, true, run->errmsg);
}

/* ---- while clients write ---- */

/*
 * Fails if a tablespace already has a directory of the new version, because
 * undoing the upgrade would remove that directory.
 */
static int
find_other_cluster(struct upgrade_run *run)
{
	struct walk walk = directory_walk(run->pg.data_dir,
	    MATCH_TABLESPACE_DATA(run->marker.to.major), run->errmsg);

	while (walk_next(&walk))
		walk.result = fail(run->errmsg,
		    "the tablespace directory %s belongs to another cluster",
		    walk.path);
	return walk.result;
}

/* The pause lasts until the last WAL is archived, so the archive is tried first. */
static int
drain_archive(struct upgrade_run *run, PGconn *conn)
{
	char file[32], count[24];
	long least = LONG_MAX;
	int64_t shrunk_ms = 0;

	/* The first of the commands is the cluster's archive_command. */
	if (sql_value(conn,
		"SELECT CASE WHEN $1::bool OR " PROBE_SQL_ARCHIVES
		" THEN pg_walfile_name(pg_switch_wal()) ELSE '' END",
		run->request.commands[0] != '\n' ? "t" : "f", file,
		sizeof(file), run->errmsg) != 0)
		return -1;
	if (file[0] == '\0')
		return 0;
	while (sql_value(conn, SQL_BACKLOG, file, count, sizeof(count),
		   run->errmsg) == 0) {
		const long backlog = strtol(count, NULL, 10);

		if (backlog == 0)
			return 0;
		if (backlog < least) {
			least = backlog;
			shrunk_ms = clock_now_ms();
		} else if (clock_now_ms() - shrunk_ms > ARCHIVE_MS)
			return fail(run->errmsg,
			    "archive_command fails, hangs or does not keep up; "
			    "WAL files that wait for it: %ld",
			    backlog);
		(void)usleep(ARCHIVE_POLL_US);
	}
	return -1;
}

/* The dry run may have been hours ago, so its obstacles are looked for again. */
static int
prepare_primary(struct upgrade_run *run, struct cluster_pair *pair,
    PGconn *conn)
{
	if (obstacles_on_node(run, conn) != 0 || run->obstacles > 0 ||
	    cluster_pair_describe(run, pair, conn) != 0 ||
	    collations_note(run, pair, conn) != 0 ||
	    file_write_text(PATH_JOIN(pair->dir, SUPERUSER_NAME),
		pair->superuser, run->errmsg) != 0 ||
	    new_cluster_create(run, pair) != 0 ||
	    drain_archive(run, conn) != 0 ||
	    obstacles_in_old(run, conn, NULL) != 0)
		return -1;
	return run->obstacles > 0 ? -1 : 0;
}

/* The checkpoint and the flush leave little to write while clients wait. */
int
work_prepare(struct upgrade_run *run)
{
	struct cluster_pair pair;
	PGconn *conn;
	int result = -1;

	if (paths_plan(run) != 0 || run->obstacles > 0 ||
	    find_other_cluster(run) != 0 ||
	    marker_advance(run, UPGRADING_PREPARING) != 0 ||
	    cluster_pair_of_node(run, &pair) != 0 ||
	    leftovers_stop(run, &pair) != 0 ||
	    entry_remove(PATH_JOIN(run->pg.data_dir, WORK_NAME), run->errmsg) !=
		0 ||
	    path_make(run, pair.dir) != 0 || settings_read(run, pair.dir) != 0)
		return -1;
	settings_check_files(run);
	if (run->obstacles > 0 || paths_clear(run) != 0)
		return -1;
	conn = postgres_connect(&run->pg, SESSION_MAINTENANCE, run->errmsg);
	if (conn != NULL && physical_slots_note(run, conn) == 0 &&
	    (run->request.is_primary ? prepare_primary(run, &pair, conn) :
				       fetch_try_address(run)) == 0)
		result = sql_execute(conn, "CHECKPOINT", run->errmsg);
	PQfinish(conn);
	if (result != 0 || cluster_sync(run, run->pg.data_dir) != 0)
		return -1;
	STOP_POINT(run->conf.state_dir, "upgrade-preparing");
	return marker_advance(run, UPGRADING_PREPARED);
}

/* ---- while the primary is stopped ---- */

/* The queries that are ended here would end with the standby in a moment. */
static int
await_replay(struct upgrade_run *run, PGconn *conn, const char *checkpoint)
{
	const int64_t begun_ms = clock_now_ms();
	char state[8], ended[24] = "0";

	while (sql_value(conn,
		   "SELECT CASE WHEN pg_last_wal_replay_lsn() > $1::pg_lsn "
		   "THEN 'done' "
		   "WHEN pg_is_wal_replay_paused() THEN 'paused' END",
		   checkpoint, state, sizeof(state), run->errmsg) == 0) {
		if (state[0] == 'd')
			return 0;
		if (state[0] == 'p')
			return fail(run->errmsg, "its replay is paused");
		if (clock_now_ms() - begun_ms > QUERIES_MS &&
		    sql_value(conn, SQL_END_QUERIES, NULL, ended, sizeof(ended),
			run->errmsg) != 0)
			break;
		if (ended[0] != '0')
			finding_remark(
			    "terminated the sessions that held up replay: %s",
			    ended);
		(void)usleep(POLL_US);
	}
	return -1;
}

/*
 * The standby's files equal the primary's only if its last restartpoint is the
 * primary's shutdown checkpoint.  The agent ends this wait if it takes too long.
 */
int
work_settle(struct upgrade_run *run)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char checkpoint[LSN_TEXT_MAX], own[LSN_TEXT_MAX];
	struct postgres_control control;
	bool settled;

	lsn_format(run->request.checkpoint, checkpoint);
	settled = await_replay(run, conn, checkpoint) == 0 &&
	    sql_execute(conn, "CHECKPOINT", run->errmsg) == 0;
	PQfinish(conn);
	if (!settled ||
	    postgres_read_control(&run->pg, &control, run->errmsg) != 0)
		return -1;
	if (control.checkpoint_lsn.value != run->request.checkpoint.value)
		return fail(run->errmsg,
		    "its last restartpoint is at %s, and not at the primary's "
		    "shutdown checkpoint at %s",
		    lsn_format(control.checkpoint_lsn, own), checkpoint);
	return marker_advance(run, UPGRADING_SETTLED);
}

static int
run_timed(struct upgrade_run *run, const struct cluster_pair *pair)
{
	const int64_t begun_ms = clock_now_ms();

	if (pg_upgrade_run(run, pair) != 0)
		return -1;
	finding_remark("pg_upgrade took %" PRId64 " ms",
	    clock_now_ms() - begun_ms);
	STOP_POINT(run->conf.state_dir, "upgrade-converting");
	return 0;
}

/* The new cluster is left running as a standby, for the standbys to read. */
int
work_convert(struct upgrade_run *run)
{
	struct cluster_pair pair;

	if (cluster_pair_of_node(run, &pair) != 0 ||
	    postgres_check_stopped(&run->pg, run->errmsg) != 0 ||
	    leftovers_stop(run, &pair) != 0 ||
	    file_read_text(PATH_JOIN(pair.dir, SUPERUSER_NAME), pair.superuser,
		sizeof(pair.superuser), run->errmsg) != 0 ||
	    file_replace_unsynced(PATH_JOIN(pair.dir, STOPPED_NAME), "", 0600,
		run->errmsg) != 0 ||
	    marker_advance(run, UPGRADING_CONVERTING) != 0 ||
	    settings_read(run, pair.dir) != 0 || run->obstacles > 0 ||
	    run_timed(run, &pair) != 0 || collations_restore(run, &pair) != 0 ||
	    file_list_write(run, &pair) != 0 ||
	    postgres_set_standby(&pair.new, true, run->errmsg) != 0 ||
	    file_replace_unsynced(PATH_JOIN(pair.new.data_dir,
				      "postgresql.auto.conf"),
		"", 0600, run->errmsg) != 0 ||
	    cluster_sync(run, pair.new.data_dir) != 0 ||
	    server_start(run, &pair, &pair.new, SERVER_FOR_STANDBYS) != 0)
		return -1;
	return marker_advance(run, UPGRADING_READY);
}
