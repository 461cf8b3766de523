/*
 * rehearsal.c - upgrades a copy of the node's database: a sparse one for a dry
 * run, or a whole one that is left running.
 *
 * Nothing of the node's own server is changed.  A marker names the copy's
 * directory for as long as it exists, and no other directory is ever removed.
 */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "postgres/postgres_restored.h"
#include "upgrade_run.h"

#define DRY_RUN_NAME "pgsql_tmp_dry_run"
#define SOCKET_NAME  "rehearsal"

static int
pair_in(struct upgrade_run *run, const char *dir, struct cluster_pair *pair)
{
	return cluster_pair_init(run, pair, dir, PATH_JOIN(dir, "old"),
	    SOCKET_NAME);
}

static int
discard(struct upgrade_run *run, const struct cluster_pair *pair)
{
	if (leftovers_stop(run, pair) != 0 ||
	    restored_discard(&run->pg, MARKER_REHEARSAL, run->errmsg) != 0)
		return -1;
	return entry_remove(PATH_JOIN(run->pg.run_dir, SOCKET_NAME),
	    run->errmsg);
}

int
work_discard(struct upgrade_run *run)
{
	struct cluster_pair pair;
	struct restored copy;
	const int found = restored_find(&run->pg, MARKER_REHEARSAL, &copy,
	    run->errmsg);

	if (found != 1)
		return found;
	if (pair_in(run, copy.dir, &pair) != 0 || discard(run, &pair) != 0)
		return -1;
	finding_print(json_pack("{s:o}", "removed", control_text(copy.dir)));
	return 0;
}

/* ---- before the copy ---- */

/* Removes what an interrupted dry run has left, but not a rehearsed copy. */
static int
clear_earlier(struct upgrade_run *run)
{
	struct restored copy;
	const int found = restored_find(&run->pg, MARKER_REHEARSAL, &copy,
	    run->errmsg);

	if (found != 1 || copy.timeline != REHEARSAL_KEPT)
		return found < 0 ? -1 : work_discard(run);
	finding_obstacle(run, "Remove it with failoverctl upgrade --cancel.",
	    "the copy of an earlier rehearsal is still in %s", copy.dir);
	return -1;
}

static int
claim_directory(struct upgrade_run *run, struct cluster_pair *pair)
{
	const char *data_dir = run->marker.from.data_dir;
	char dir[PATH_BUFFER_SIZE];
	struct restored copy;

	if (run->request.work == UPGRADE_WORK_TRY)
		path_format(dir, "%s/%s", data_dir, DRY_RUN_NAME);
	else if (run->request.directory[0] != '\0')
		path_format(dir, "%s", run->request.directory);
	else
		path_format(dir, "%s.rehearsal", data_dir);
	/* Dot files count, because discarding the copy would remove them. */
	if (path_make(run, dir) != 0 || access(dir, W_OK) != 0 ||
	    directory_count(dir, MATCH_CONTENTS) != 0) {
		finding_obstacle(run,
		    "Name an empty directory that PostgreSQL's operating "
		    "system user can write to, with --data-dir.",
		    "the copy cannot be made in %s, which is not writable or "
		    "not empty",
		    dir);
		return -1;
	}
	if (restored_init(&run->pg, dir, REHEARSAL_DRY_RUN, &copy,
		run->errmsg) != 0 ||
	    restored_mark(&copy, MARKER_REHEARSAL, run->errmsg) != 0 ||
	    pair_in(run, dir, pair) != 0)
		return -1;
	return leftovers_stop(run, pair);
}

/* pg_upgrade links the files of base into a directory next to it. */
static void
check_links(struct upgrade_run *run)
{
	const char *path = PATH_JOIN(run->pg.data_dir, "base");
	struct stat data, base;

	if (stat(run->pg.data_dir, &data) == 0 && stat(path, &base) == 0 &&
	    data.st_dev != base.st_dev)
		finding_obstacle(run,
		    "Move it into the data directory, or use a tablespace.",
		    "%s is on another file system than the data directory, so "
		    "its files cannot be linked",
		    path);
}

/* ---- the copy ---- */

static void
note_row(void *found, const char *database, const PGresult *rows, int row)
{
	(void)database;
	(void)rows;
	(void)row;
	*(bool *)found = true;
}

/*
 * Recovery resets an unlogged sequence from a file that it may not have written
 * yet, and pg_dump then fails.  A second recovery, after a checkpoint, mends that.
 */
static int
reset_sequences(struct upgrade_run *run, const struct cluster_pair *pair,
    PGconn *conn)
{
	bool found = false;

	if (session_each_database(run, conn,
		"SELECT FROM pg_class WHERE relpersistence = 'u' AND relkind = "
		"'S' LIMIT 1",
		note_row, &found) != 0)
		return -1;
	if (!found)
		return 0;
	if (sql_execute(conn, "CHECKPOINT", run->errmsg) != 0 ||
	    server_stop(run, &pair->old, true) != 0)
		return -1;
	return server_start(run, pair, &pair->old, SERVER_ISOLATED);
}

/*
 * While pg_tblspc is read-only, WAL that creates a tablespace cannot link the
 * copy to the node's own files.  A prepared transaction has been reported by
 * then, and would only keep pg_upgrade from finding other obstacles.
 */
static int
recover(struct upgrade_run *run, const struct cluster_pair *pair,
    json_t *collations)
{
	const char *path = PATH_JOIN(pair->old.data_dir, "pg_tblspc");
	PGconn *conn = NULL;
	int result;

	if (chmod(path, 0500) != 0)
		return file_fail(run->errmsg, "protect directory", path);
	if (server_start(run, pair, &pair->old, SERVER_ISOLATED) == 0)
		conn = session_to_copy(run, pair, &pair->old);
	(void)chmod(path, 0700);
	result = conn != NULL ? obstacles_in_old(run, conn, collations) : -1;
	if (result == 0)
		result = reset_sequences(run, pair, conn);
	PQfinish(conn);
	if (result != 0 || server_stop(run, &pair->old, false) != 0)
		return -1;
	return directory_clear(PATH_JOIN(pair->old.data_dir, "pg_twophase"),
	    "*", run->errmsg);
}

/* Tries the node's libraries, certificates and rules on the new version. */
static int
try_configuration(struct upgrade_run *run, const struct cluster_pair *pair)
{
	char remedy[ERRMSG_MAX];

	if (server_start(run, pair, &pair->new, SERVER_USERS_FILES) == 0)
		return server_stop(run, &pair->new, false);
	snprintf(remedy, sizeof(remedy),
	    "Install the library for PostgreSQL %u, or correct the setting or "
	    "rule, whichever this names.",
	    pair->new.major);
	finding_obstacle(run, remedy, "%s", run->errmsg);
	if (server_start(run, pair, &pair->new, SERVER_ISOLATED) == 0)
		return server_stop(run, &pair->new, false);
	json_object_del(run->settings, "shared_preload_libraries");
	return 0;
}

static int
inspect_result(struct upgrade_run *run, const struct cluster_pair *pair,
    json_t *collations)
{
	PGconn *conn = server_start(run, pair, &pair->new, SERVER_ISOLATED) ==
		0 ?
	    session_to_copy(run, pair, &pair->new) :
	    NULL;
	const int result = conn != NULL ?
	    obstacles_in_new(run, conn, collations) :
	    -1;

	PQfinish(conn);
	return result;
}

static int
upgrade_copy(struct upgrade_run *run, struct cluster_pair *pair,
    int64_t *upgrade_ms)
{
	json_auto_t *collations = json_object();
	int64_t begun_ms;

	if (recover(run, pair, collations) != 0 ||
	    file_write_text(PATH_JOIN(pair->dir, STOPPED_NAME), "",
		run->errmsg) != 0 ||
	    new_cluster_create(run, pair) != 0 ||
	    try_configuration(run, pair) != 0)
		return -1;
	begun_ms = clock_now_ms();
	if (pg_upgrade_run(run, pair) != 0) {
		failure_report(run, pair);
		return 0;
	}
	if (collations_restore(run, pair) != 0)
		return -1;
	*upgrade_ms = clock_now_ms() - begun_ms;
	if (file_list_write(run, pair) != 0)
		return -1;
	return inspect_result(run, pair, collations);
}

static int
rehearse(struct upgrade_run *run, struct cluster_pair *pair,
    int64_t *upgrade_ms)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	const bool copied = conn != NULL &&
	    settings_read(run, pair->dir) == 0 &&
	    obstacles_on_node(run, conn) == 0 &&
	    cluster_pair_describe(run, pair, conn) == 0 &&
	    collations_note(run, pair, conn) == 0 &&
	    base_copy_take(run, conn, pair,
		run->request.work == UPGRADE_WORK_TRY) == 0;

	PQfinish(conn);
	if (!copied)
		return -1;
	settings_check_files(run);
	check_links(run);
	return upgrade_copy(run, pair, upgrade_ms);
}

/* The old cluster's files are only further links to those of the new one. */
static int
keep_running(struct upgrade_run *run, const struct cluster_pair *pair)
{
	struct restored copy;

	if (entry_remove(PATH_JOIN(pair->dir, "old"), run->errmsg) != 0 ||
	    restored_init(&run->pg, pair->dir, REHEARSAL_KEPT, &copy,
		run->errmsg) != 0)
		return -1;
	return restored_mark(&copy, MARKER_REHEARSAL, run->errmsg);
}

static void
print_result(const struct upgrade_run *run, const struct cluster_pair *pair,
    int64_t upgrade_ms)
{
	char from[32], to[32], ignored[ERRMSG_MAX];

	(void)postgres_program_version(run->marker.from.bin_dir, from, ignored);
	(void)postgres_program_version(run->marker.to.bin_dir, to, ignored);
	finding_print(json_pack("{s:s,s:s,s:I,s:o,s:o,s:o}", "from", from, "to",
	    to, "upgrade_ms", (json_int_t)upgrade_ms, "directory",
	    control_text(pair->dir), "socket", control_text(pair->socket_dir),
	    "superuser", control_text(pair->superuser)));
}

/* Every failure is reported as an obstacle, so the result is always 0. */
int
work_try(struct upgrade_run *run)
{
	static const char again[] = "Remove that cause, and try again.";
	struct cluster_pair pair = { 0 };
	int64_t upgrade_ms = 0;
	unsigned before = 0;
	int result = clear_earlier(run) != 0 || paths_plan(run) != 0 ?
	    -1 :
	    claim_directory(run, &pair);

	if (result == 0) {
		before = run->obstacles;
		result = rehearse(run, &pair, &upgrade_ms);
	}
	if (result != 0 && run->obstacles == before)
		finding_obstacle(run, again, "%s", run->errmsg);
	if (pair.dir[0] == '\0')
		return 0;
	if ((run->obstacles == 0 && run->request.work == UPGRADE_WORK_REHEARSE ?
		    keep_running(run, &pair) :
		    discard(run, &pair)) != 0)
		finding_obstacle(run, again, "%s", run->errmsg);
	print_result(run, &pair, upgrade_ms);
	return 0;
}
