/*
 * switch.c - switches a stopped node to another version of PostgreSQL.
 *
 * A node that has the new catalogs puts them in place.  Any other node is only
 * adapted, so that a delta copy can reuse its tables.  The old cluster loses its
 * pg_control first, so it can never be started again.  Every step can be
 * repeated after a crash.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "postgres/data_rule.h"
#include "postgres/stage.h"
#include "postgres/tablespaces.h"
#include "upgrade_run.h"

/* The new cluster gets this name in WORK_NAME once the old one is out of the way. */
#define INCOMING_NAME "incoming"

static int
disable_old_cluster(struct upgrade_run *run)
{
	const char *control = PATH_JOIN(run->pg.data_dir, "global/pg_control");

	return file_rename(control,
		   PATH_JOIN(run->pg.data_dir, "global/pg_control.old"),
		   run->errmsg) < 0 ?
	    -1 :
	    0;
}

/* ---- a node with the new catalogs ---- */

/* pg_wal stays, because it may be a symbolic link or a mount point. */
static int
move_database(const char *from, const char *to, char *errmsg)
{
	static const struct data_rule rule;
	struct walk walk = directory_walk(from, "!(pg_wal)", errmsg);

	while (walk_next(&walk))
		if (data_rule_is_database(&rule, walk.name))
			walk.result = entry_move(from, to, walk.name, errmsg);
	return walk.result;
}

static int
move_wal(const char *from, const char *to, char *errmsg)
{
	struct walk walk = directory_walk(from, MATCH_CONTENTS, errmsg);

	while (walk_next(&walk))
		if (strcmp(walk.name, WORK_NAME) != 0)
			walk.result = entry_move(from, to, walk.name, errmsg);
	return walk.result;
}

/* Moves a cluster's entries and its WAL, and makes that durable. */
static int
move_cluster(struct upgrade_run *run, const char *from, const char *from_wal,
    const char *to, const char *to_wal)
{
	const char *const directories[] = { to, to_wal, from, from_wal };

	if (path_make(run, to) != 0 || path_make(run, to_wal) != 0 ||
	    move_database(from, to, run->errmsg) != 0 ||
	    move_wal(from_wal, to_wal, run->errmsg) != 0)
		return -1;
	for (size_t i = 0; i < COUNT_OF(directories); i++)
		if (file_sync_directory(directories[i], run->errmsg) != 0)
			return -1;
	return 0;
}

static int
install_new_cluster(struct upgrade_run *run, const struct cluster_pair *pair)
{
	const char *incoming = PATH_JOIN(pair->dir, INCOMING_NAME);
	const char *data_dir = run->pg.data_dir;
	const char *wal = PATH_JOIN(data_dir, "pg_wal");

	if (access(incoming, F_OK) != 0) {
		if (disable_old_cluster(run) != 0 ||
		    move_cluster(run, data_dir, wal,
			PATH_JOIN(pair->dir, "old"),
			PATH_JOIN(wal, WORK_NAME)) != 0)
			return -1;
		STOP_POINT(run->conf.state_dir, "upgrade-switching");
		if (file_rename(pair->new.data_dir, incoming, run->errmsg) != 0)
			return -1;
	}
	return move_cluster(run, incoming, PATH_JOIN(incoming, "pg_wal"),
	    data_dir, wal);
}

/* ---- a node that needs a copy ---- */

static int
rename_in_tablespaces(struct upgrade_run *run)
{
	struct walk walk = directory_walk(run->pg.data_dir, MATCH_TABLESPACES,
	    run->errmsg);
	char from[32], to[32];

	file_list_version_name(&run->marker.from, from);
	file_list_version_name(&run->marker.to, to);
	while (walk_next(&walk))
		if (file_rename(PATH_JOIN(walk.path, from),
			PATH_JOIN(walk.path, to), run->errmsg) < 0)
			walk.result = -1;
	return walk.result;
}

/* The old WAL and slots would be taken for those of the new cluster. */
static int
adapt_old_cluster(struct upgrade_run *run)
{
	const char *data_dir = run->pg.data_dir;
	char version[16];

	snprintf(version, sizeof(version), "%" PRIu32 "\n",
	    run->marker.to.major);
	if (disable_old_cluster(run) != 0 ||
	    entry_remove(PATH_JOIN(data_dir, STAGE_NAME), run->errmsg) != 0 ||
	    rename_in_tablespaces(run) != 0 ||
	    directory_clear(PATH_JOIN(data_dir, "pg_wal"), MATCH_CONTENTS,
		run->errmsg) != 0 ||
	    directory_clear(PATH_JOIN(data_dir, "pg_replslot"), "*",
		run->errmsg) != 0)
		return -1;
	/* A directory that has lost its data gets a full copy. */
	if (run->pg.major == 0)
		return 0;
	return file_write_text(PATH_JOIN(data_dir, "PG_VERSION"), version,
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
