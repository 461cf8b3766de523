/*
 * verify.c - checks what a rollback, its end or a restore relies on.
 *
 * No row and no setting is changed here.
 */
#include <unistd.h>

#include "configuration/configuration_node.h"
#include "configuration/configuration_store.h"
#include "core/shorten.h"
#include "core/wal_file.h"
#include "lib/directory.h"
#include "lib/json_text.h"
#include "postgres/data_files.h"
#include "postgres/postgres_restored.h"
#include "postgres/tablespaces.h"
#include "upgrade_run.h"

#define SOCKET_NAME "verify"

int
replacement_check(struct upgrade_run *run)
{
	char host[ADDRESS_MAX_LEN + 1], port[16];
	struct restored copy;

	if (run->request.restored_timeline != 0)
		return restored_find_whole(&run->pg,
			   run->request.restored_timeline, &copy,
			   run->errmsg) == 1 ?
		    0 :
		    -1;
	if (!run->request.is_primary &&
	    conf_split_address(run->request.source, "5432", host, sizeof(host),
		port, sizeof(port), run->errmsg) == 0 &&
	    sql_ping(host, port, REPLICATION_ROLE, "10"))
		return 0;
	return fail(run->errmsg,
	    "this node needs a copy, but the primary does not answer; its data "
	    "directory is not touched");
}

/* ---- the data that is left behind ---- */

static int
find_tablespaces(const char *data_dir, const char *version, char *errmsg)
{
	struct walk walk = directory_walk(data_dir, MATCH_TABLESPACES, errmsg);

	while (walk_next(&walk))
		if (!entry_exists(walk.path, version))
			walk.result = fail(errmsg,
			    "the files of tablespace \"%s\" are missing",
			    walk.path);
	return walk.result;
}

static int
check_files(struct upgrade_run *run, const struct postgres_control *control)
{
	static const struct data_catalog no_catalog;
	const struct postgres *pg = &run->pg;
	const struct upgrade_side side = { .major = pg->major,
		.catalog_version = control->catalog_version };
	const struct wal_range last = { control->timeline,
		control->checkpoint_lsn,
		{ control->checkpoint_lsn.value + 1 } };
	char name[WAL_NAME_MAX], version[32];
	struct damage_finding finding;

	data_files_check(pg, &no_catalog, &finding);
	if (finding.kind != DAMAGE_NONE)
		return fail(run->errmsg, "%s", finding.text);
	if (access(pg->config_file, R_OK) != 0)
		return file_fail(run->errmsg, "read", pg->config_file);
	if (!control->backup_label &&
	    !entry_exists(PATH_JOIN(pg->data_dir, "pg_wal"),
		wal_name(last, (uint32_t)control->segment_bytes, name)))
		return fail(run->errmsg,
		    "WAL file %s, which has its last checkpoint, is missing",
		    name);
	(void)file_list_version_name(&side, version);
	return find_tablespaces(pg->data_dir, version, run->errmsg);
}

/* Whoever starts this server by hand must not get a second primary. */
static int
check_data(struct upgrade_run *run, struct postgres_control *control)
{
	const struct postgres *pg = &run->pg;
	char version[32];

	if (postgres_read_control(pg, control, run->errmsg) != 0)
		return -1;
	if (!control->exists || pg->major == 0)
		return fail(run->errmsg, "there is no database in \"%s\"",
		    pg->data_dir);
	if (control->system_identifier != run->request.previous_identifier &&
	    control->system_identifier != run->request.system_identifier)
		return fail(run->errmsg,
		    "the data directory belongs to another database system");
	if (postgres_set_standby(pg, true, run->errmsg) != 0)
		return -1;
	if (postgres_program_version(pg->bin_dir, version, run->errmsg) !=
	    pg->major)
		return fail(run->errmsg,
		    "program \"%s/postgres\" does not run, or is of another "
		    "version",
		    pg->bin_dir);
	return check_files(run, control);
}

int
work_keep(struct upgrade_run *run)
{
	struct postgres_control control;

	if (check_data(run, &control) != 0)
		return -1;
	finding_print(json_pack("{s:I,s:I,s:I}", "system",
	    (json_int_t)control.system_identifier, "timeline",
	    (json_int_t)(control.min_recovery_timeline > control.timeline ?
		    control.min_recovery_timeline :
		    control.timeline),
	    "lsn",
	    (json_int_t)lsn_max(control.checkpoint_lsn,
		control.min_recovery_lsn)
		.value));
	return 0;
}

/* ---- before a command ---- */

/* A stopped node gets the cluster's newer settings only when it starts. */
static void
try_cluster_settings(struct upgrade_run *run)
{
	char why[ERRMSG_MAX];
	json_t *document, *result, *one;
	size_t i;

	if (run->request.configuration.version == 0)
		return;
	document = configuration_store_load(run->pg.state_dir,
	    &run->request.configuration, why);
	json_object_del(document, RULES_FILE(false));
	json_object_del(document, RULES_FILE(true));
	result = document == NULL ?
	    json_pack("{s:[o]}", "objections", control_text(why)) :
	    configuration_node_check(&run->pg, run->conf.node, document);
	json_array_foreach(json_object_get(result, "objections"), i, one)
		finding_obstacle(run,
		    "Change the setting with failoverctl config set, or remove "
		    "it with failoverctl config unset.",
		    "PostgreSQL %u rejects the cluster's configuration: %s",
		    run->pg.major, json_string_value(one));
	json_decref(result);
	json_decref(document);
}

/* After a crash, the start could take too long for a trial. */
static int
try_start(struct upgrade_run *run, const struct cluster_pair *pair)
{
	struct postgres_control control;
	char why[ERRMSG_MAX];

	if (check_data(run, &control) != 0 ||
	    postgres_check_stopped(&run->pg, run->errmsg) != 0)
		return -1;
	try_cluster_settings(run);
	if (!control.shut_down)
		return 0;
	if (server_start(run, pair, &pair->old, SERVER_KEPT) == 0)
		return server_stop(run, &pair->old, false);
	shorten_copy(why, sizeof(why), run->errmsg);
	(void)server_stop(run, &pair->old, false);
	return fail(run->errmsg, "%s", why);
}

int
work_verify(struct upgrade_run *run)
{
	const bool restores = run->request.restored_timeline != 0;
	struct cluster_pair pair;
	const char *dir = PATH_JOIN(run->pg.run_dir, SOCKET_NAME);

	if ((restores && replacement_check(run) != 0) ||
	    cluster_pair_init(run, &pair, dir, run->pg.data_dir, SOCKET_NAME) !=
		0)
		return -1;
	if (run->request.is_way_back)
		return try_start(run, &pair);
	if (run->pg.major == run->request.major)
		return 0;
	if (paths_plan(run) != 0 || settings_read(run, dir) != 0)
		return -1;
	settings_check_files(run);
	return 0;
}
