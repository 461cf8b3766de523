/*
 * switch.c - switches a stopped node to another version of PostgreSQL.
 *
 * A node that has the new catalogs puts them in place.  Any other node is only
 * adapted, so that a delta copy can reuse its tables.  The old cluster loses its
 * pg_control first, so it can never be started again.  Every step can be
 * repeated after a crash.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "postgres/data_rule.h"
#include "postgres/postgres_entries.h"
#include "postgres/stage.h"
#include "upgrade_run.h"

/* The new cluster gets this name in WORK_NAME once the old one is out of the way. */
#define INCOMING_NAME "incoming"

static int
disable_old_cluster(struct upgrade_run *run)
{
	char control[LONG_PATH_MAX], renamed[LONG_PATH_MAX];

	path_join(control, run->pg.data_dir, "global/pg_control");
	path_join(renamed, run->pg.data_dir, "global/pg_control.old");
	if (rename(control, renamed) == 0)
		return file_sync_parent(control, run->errmsg);
	return errno == ENOENT ? 0 : path_error(run, "rename", control);
}

/* ---- a node with the new catalogs ---- */

/* pg_wal stays, because it may be a symbolic link or a mount point. */
static int
move_database_entry(const char *directory, const char *name, void *to,
    char *errmsg)
{
	static const struct data_rule rule;

	return data_rule_is_database(&rule, name) &&
		strcmp(name, "pg_wal") != 0 ?
	    entry_move(directory, to, name, errmsg) :
	    0;
}

static int
move_wal_entry(const char *directory, const char *name, void *to, char *errmsg)
{
	return strcmp(name, WORK_NAME) == 0 || strcmp(name, "lost+found") == 0 ?
	    0 :
	    entry_move(directory, to, name, errmsg);
}

/* Moves a cluster's entries and its WAL, and makes that durable. */
static int
move_cluster(struct upgrade_run *run, const char *from, const char *from_wal,
    char *to, char *to_wal)
{
	const char *const directories[] = { to, to_wal, from, from_wal };

	if (path_make(run, to) != 0 || path_make(run, to_wal) != 0 ||
	    entry_each(from, move_database_entry, to, run->errmsg) != 0 ||
	    entry_each(from_wal, move_wal_entry, to_wal, run->errmsg) != 0)
		return -1;
	for (size_t i = 0; i < sizeof(directories) / sizeof(directories[0]);
	     i++)
		if (file_sync_directory(directories[i], run->errmsg) != 0)
			return -1;
	return 0;
}

static int
install_new_cluster(struct upgrade_run *run, const struct cluster_pair *pair)
{
	char wal[LONG_PATH_MAX], aside[LONG_PATH_MAX], other_wal[LONG_PATH_MAX];
	char *data_dir = run->pg.data_dir, incoming[LONG_PATH_MAX];

	path_join(wal, data_dir, "pg_wal");
	path_join(incoming, pair->dir, INCOMING_NAME);
	if (access(incoming, F_OK) != 0) {
		path_join(aside, pair->dir, "old");
		path_join(other_wal, wal, WORK_NAME);
		if (disable_old_cluster(run) != 0 ||
		    move_cluster(run, data_dir, wal, aside, other_wal) != 0)
			return -1;
		STOP_POINT(run->conf.state_dir, "upgrade-switching");
		if (rename(pair->new.data_dir, incoming) != 0)
			return path_error(run, "rename", pair->new.data_dir);
		if (file_sync_directory(pair->dir, run->errmsg) != 0)
			return -1;
	}
	path_join(other_wal, incoming, "pg_wal");
	return move_cluster(run, incoming, other_wal, data_dir, wal);
}

/* ---- a node that needs a copy ---- */

static int
rename_in_tablespace(const char *directory, const char *name, void *arg,
    char *errmsg)
{
	struct upgrade_run *run = arg;
	char link[LONG_PATH_MAX], from[LONG_PATH_MAX], to[LONG_PATH_MAX];
	char version[32];

	path_join(link, directory, name);
	path_join(from, link,
	    file_list_version_name(&run->marker.from, version));
	path_join(to, link, file_list_version_name(&run->marker.to, version));
	if (rename(from, to) == 0)
		return file_sync_directory(link, errmsg);
	return errno == ENOENT ? 0 : path_error(run, "rename", from);
}

static int
remove_wal_entry(const char *directory, const char *name, void *arg,
    char *errmsg)
{
	(void)arg;
	return strcmp(name, "lost+found") == 0 ?
	    0 :
	    entry_remove(directory, name, errmsg);
}

/* The old WAL and slots would be taken for those of the new cluster. */
static int
adapt_old_cluster(struct upgrade_run *run)
{
	const char *data_dir = run->pg.data_dir;
	char path[LONG_PATH_MAX], version[16];

	snprintf(version, sizeof(version), "%" PRIu32 "\n",
	    run->marker.to.major);
	if (disable_old_cluster(run) != 0 ||
	    entry_remove(data_dir, STAGE_NAME, run->errmsg) != 0 ||
	    entry_each(path_join(path, data_dir, "pg_tblspc"),
		rename_in_tablespace, run, run->errmsg) != 0 ||
	    entry_each(path_join(path, data_dir, "pg_wal"), remove_wal_entry,
		NULL, run->errmsg) != 0 ||
	    file_empty_directory(path_join(path, data_dir, "pg_replslot"),
		run->errmsg) != 0)
		return -1;
	/* A directory that has lost its data gets a full copy. */
	if (run->pg.major == 0)
		return 0;
	return file_write_text(path_join(path, data_dir, "PG_VERSION"), version,
	    run->errmsg);
}

/* ---- both kinds of node ---- */

static int
switch_data(struct upgrade_run *run)
{
	struct cluster_pair pair;

	if (cluster_pair_of_node(run, &pair) != 0 ||
	    postgres_check_stopped(&run->pg, run->errmsg) != 0 ||
	    server_stop(run, &pair.new, false) != 0)
		return -1;
	/* A node that has lost the new cluster has to be copied after all. */
	if (!run->marker.needs_copy && access(pair.new.data_dir, F_OK) != 0 &&
	    !entry_exists(pair.dir, INCOMING_NAME)) {
		if (replacement_check(run) != 0)
			return -1;
		run->marker.needs_copy = true;
	}
	if (marker_advance(run, UPGRADING_DATA) != 0)
		return -1;
	if (run->marker.needs_copy)
		return paths_clear(run) != 0 ? -1 : adapt_old_cluster(run);
	return install_new_cluster(run, &pair);
}

/*
 * A value that the other version rejects becomes a comment too.  The command
 * refuses such a value beforehand, unless it could not ask this node.
 */
static int
switch_settings(struct upgrade_run *run)
{
	struct cluster_pair pair;

	if (cluster_pair_of_node(run, &pair) != 0 ||
	    settings_read(run, pair.socket_dir) != 0)
		return -1;
	settings_check_files(run);
	return settings_convert(run);
}

/* This keeps a package's unit for the new paths from starting the server. */
static int
take_over_new_paths(struct upgrade_run *run)
{
	char changes[2048];

	upgrade_side_apply(&run->marker.to, &run->conf);
	if (postgres_locate(&run->pg, &run->conf, run->errmsg) != 0)
		return -1;
	if (run->marker.needs_copy &&
	    (run->pg.major == 0 || access(run->pg.config_file, F_OK) != 0))
		return 0;
	return postgres_take_over(&run->pg, false, changes, sizeof(changes),
	    run->errmsg);
}

int
work_switch(struct upgrade_run *run)
{
	if (run->marker.phase <= UPGRADING_DATA &&
	    (switch_data(run) != 0 ||
		marker_advance(run, UPGRADING_SETTINGS) != 0))
		return -1;
	if (run->marker.phase == UPGRADING_SETTINGS &&
	    (switch_settings(run) != 0 ||
		marker_advance(run, UPGRADING_PATHS) != 0))
		return -1;
	if (upgrade_remember_programs(&run->pg, run->marker.from.major,
		run->marker.from.bin_dir, run->errmsg) != 0 ||
	    paths_move(run) != 0 || take_over_new_paths(run) != 0)
		return -1;
	return marker_advance(run, UPGRADING_SWITCHED);
}

int
work_adapt(struct upgrade_run *run)
{
	struct upgrade_marker *marker = &run->marker;

	if (paths_plan(run) != 0 || run->obstacles > 0)
		return -1;
	if (marker->from.major == marker->to.major && run->pg.major == 0)
		return 0;
	if (marker->from.system_identifier != 0 &&
	    marker->from.system_identifier != run->request.previous_identifier)
		return fail(run->errmsg,
		    "the data directory belongs to another database system; it "
		    "is not touched");
	if (replacement_check(run) != 0)
		return -1;
	marker->needs_copy = true;
	marker->to.system_identifier = run->request.system_identifier;
	marker->to.catalog_version = run->request.catalog_version;
	return work_switch(run);
}
