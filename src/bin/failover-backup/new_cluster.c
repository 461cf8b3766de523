/*
 * new_cluster.c - `init --from-repository`: restores the data directory of a
 * new cluster's first node, with the configuration and settings of the lost
 * cluster.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "copy.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "new_cluster.h"
#include "postgres/postgres_isolate.h"

/*
 * This many timeline numbers are skipped, because nodes of the lost cluster may
 * have had timelines that they never archived.
 */
#define TIMELINES_SKIPPED 16
/* This is twice the archive_timeout that the agent sets. */
#define ARCHIVE_QUIET_US (120 * SECOND_US)

/* Chooses the stanza that is named after the cluster, or the only stanza. */
static int
choose_stanza(struct backup_run *run, struct pgbackrest *repo)
{
	json_auto_t *info = pgbackrest_info(repo);
	json_t *one;
	char names[ERRMSG_MAX / 2] = "";
	const char *name;
	size_t i;

	if (info == NULL)
		return -1;
	json_array_foreach(info, i, one) {
		name = json_text(one, "name");
		text_append(names, sizeof(names), "%s%s", i > 0 ? ", " : "",
		    name);
		if (repository_is_stanza(name) &&
		    (json_array_size(info) == 1 ||
			strcmp(name, run->conf.cluster) == 0))
			snprintf(repo->spec.stanza, sizeof(repo->spec.stanza),
			    "%s", name);
	}
	if (repo->spec.stanza[0] != '\0')
		return pgbackrest_configure(repo);
	if (names[0] == '\0')
		return fail(run->errmsg, "there are no backups in %s",
		    repo->spec.place);
	return run_fail_hint(run, "Choose one with --stanza.",
	    "%s contains backups of several databases: %s", repo->spec.place,
	    names);
}

/*
 * Sets a hint for a repository on another host.  The agent there accepts only
 * members of the lost cluster, so a new host needs SSH.
 */
static json_t *
explain_host(struct backup_run *run, const struct repository_location *place)
{
	if (place->kind != LOCATION_HOST || run->hint[0] != '\0')
		return NULL;
	if (access(place->path, R_OK) == 0)
		snprintf(run->hint, sizeof(run->hint),
		    "That directory also exists on this host; try "
		    "--from-repository %s",
		    place->path);
	else
		snprintf(run->hint, sizeof(run->hint),
		    "A new host reaches the repository by SSH. On this host, "
		    "\"ssh %s true\" must work for this user without a prompt. "
		    "Both hosts need the same version of pgBackRest. "
		    "Alternatively, mount or copy the directory; see "
		    "failover-backup(7).",
		    place->host);
	return NULL;
}

static json_t *
make_plan(struct backup_run *run, struct catalog *catalog)
{
	struct pgbackrest *repo = &catalog->repo;
	const json_t *to = run->request.target;
	char version[VERSION_SIZE];

	if (json_number_of(to, "time_us") > clock_wall_us()) {
		run_fail_hint(run,
		    "Omit --to to restore up to the end of the archive.",
		    "the requested time is in the future");
		return NULL;
	}
	if (pgbackrest_version(run, version) != 0 ||
	    pgbackrest_open(run, 0, repo) != 0 ||
	    pgbackrest_check_options(repo) != 0)
		return NULL;
	if ((repo->spec.stanza[0] == '\0' && choose_stanza(run, repo) != 0) ||
	    catalog_read(catalog) != 0)
		return explain_host(run, &repo->place);
	if (catalog->count > 0 &&
	    new_cluster_check_version(run, catalog->major) != 0)
		return NULL;
	if (catalog->count > 0)
		return plan_restore(catalog, to, true);
	fail(run->errmsg, "%s has no backup in stanza \"%s\"", repo->spec.place,
	    repo->spec.stanza);
	return NULL;
}

static int
raise_limit(struct backup_run *run, const char *name, const char *builtin,
    unsigned long needed, json_t *notes)
{
	char value[32];

	postgres_user_value(&run->pg, name, builtin, value, sizeof(value));
	if (postgres_integer(value, "") >= (int64_t)needed)
		return 0;
	snprintf(value, sizeof(value), "%lu", needed);
	json_array_append_new(notes,
	    json_sprintf("%s was raised to %lu in " COPY_AUTO_CONF
			 ", because the restored data require it",
		name, needed));
	return postgres_alter_system(run->pg.data_dir, name, value,
	    run->errmsg);
}

/*
 * Raises the limits that the restored data exceed; they may have been raised
 * after the backup saved the settings.
 */
static int
raise_limits(struct backup_run *run, json_t *notes)
{
	struct postgres_control control;

	if (postgres_read_control(&run->pg, &control, run->errmsg) != 0 ||
	    raise_limit(run, "max_prepared_transactions", "0",
		control.max_prepared_transactions, notes) != 0)
		return -1;
	return raise_limit(run,
	    run->pg.major >= 18 ? "max_active_replication_origins" :
				  "max_replication_slots",
	    "10", restored_count_origins(&run->pg), notes);
}

/* Returns the backup's cluster.json, or NULL. */
static json_t *
read_saved_cluster(const struct backup_run *run)
{
	return json_load_file(PATH_JOIN(run->conf.data_dir,
				  SAVED_DIRECTORY "/cluster.json"),
	    0, NULL);
}

/* A firewall may hide the original's agents, but not what they archive. */
static bool
is_archive_in_use(const struct catalog *before)
{
	static struct catalog now;
	char name[WAL_NAME_MAX];

	now.repo = before->repo;
	now.repo.database = 0;
	if (catalog_read(&now) != 0 ||
	    (now.database == before->database &&
		wal_is_before(catalog_last_file(before),
		    catalog_last_file(&now))))
		return true;
	wal_name(catalog_last_file(&now), now.segments.segment_bytes, name);
	return pgbackrest_written_us(&now.repo, now.directory, name) >
	    clock_wall_us() - ARCHIVE_QUIET_US;
}

/* Returns false if the new cluster takes the place of a lost one. */
static bool
has_original(const struct catalog *catalog, json_t *notes)
{
	const struct backup_run *run = catalog->repo.run;
	json_auto_t *saved = read_saved_cluster(run);
	const bool found = run->request.staging ||
	    former_running_node(run, saved) != NULL;

	if (found || !is_archive_in_use(catalog))
		return found;
	json_array_append_new(notes,
	    json_string("The archive was still being written to, so the old "
			"cluster may be running, and this one counts as a "
			"copy."));
	return true;
}

static int
isolate(struct restored_copy *copy, bool is_copy, json_t *notes)
{
	struct backup_run *run = copy->run;
	PGconn *conn = copy_open_session(copy, "", SESSION_MAINTENANCE);
	const bool done = isolate_subscriptions(conn, run->request.staging,
			      notes, run->errmsg) == 0 &&
	    (!is_copy || isolate_databases(conn, notes, run->errmsg) == 0);

	PQfinish(conn);
	return done ? 0 : -1;
}

static int
mark_staging(struct backup_run *run)
{
	const char *path = PATH_JOIN(run->conf.data_dir, STAGING_FILE);

	if (!run->request.staging)
		return file_remove(path, run->errmsg);
	return file_write_text(path,
	    "This is a staging copy, which \"failoverctl init --staging\" may "
	    "replace.\n",
	    run->errmsg);
}

/*
 * The restore is recorded in the timeline history, which lets the new cluster
 * keep using the same repository.
 */
static int
restore(struct backup_run *run, struct catalog *catalog, json_t *plan,
    json_t *result)
{
	const struct lineage_restore turn = { clock_wall_us(), catalog->newest,
		{ 0 } };
	struct restored_copy copy = { .run = run, .port = RESTORED_PORT };
	json_t *notes = restore_summary_read(result).notes;
	bool is_copy;

	copy.place.timeline = catalog->newest + TIMELINES_SKIPPED;
	copy.place.pg = run->pg;
	if (run_scratch(run, ".", copy.place.dir) != 0)
		return -1;
	if (copy_restore(&copy, &catalog->repo, plan) != 0) {
		if (copy.blocked && run->hint[0] == '\0')
			fail(run->hint,
			    "A tablespace was created after the backup. Create "
			    "an empty directory for the tablespace, owned by "
			    "this user, and run the same command again.");
		return -1;
	}
	is_copy = has_original(catalog, notes);
	if (isolate(&copy, is_copy, notes) != 0 || copy_stop(&copy) != 0 ||
	    restored_note_history(&copy.place, &turn, run->errmsg) != 0 ||
	    mark_staging(run) != 0)
		return -1;
	MESSAGE_SET(restore_summary, result, label,
	    restore_plan_read(plan).label);
	MESSAGE_SET(restore_summary, result, taken_us,
	    restore_plan_read(plan).taken_us);
	/* PostgreSQL does not log a commit that is itself the recovery target. */
	if (restore_plan_read(plan).commit_us.value != 0)
		copy.reached_us = restore_plan_read(plan).commit_us.value;
	if (copy.reached_us != 0)
		MESSAGE_SET(restore_summary, result, last_commit_us,
		    copy.reached_us);
	if (saved_install(run, &copy.place.pg, notes) != 0 ||
	    (is_copy && isolate_workers(&run->pg, notes, run->errmsg) != 0))
		return -1;
	return raise_limits(run, notes);
}

static int
describe_lost_cluster(const struct catalog *catalog, json_t *result)
{
	json_auto_t *saved = read_saved_cluster(catalog->repo.run);
	json_auto_t *witnesses = json_object();
	json_auto_t *repositories = NULL;
	json_t *member;
	const char *name;

	json_object_foreach(json_object_get(saved, "members"), name, member)
		if (!json_flag(member, "data"))
			json_object_set(witnesses, name,
			    json_object_get(member, "address"));
	repositories = former_backups_write(catalog, saved,
	    restore_summary_read(result).taken_us);
	MESSAGE_SET(restore_summary, result, witnesses, witnesses);
	MESSAGE_SET(restore_summary, result, settings,
	    json_object_get(saved, "settings"));
	MESSAGE_SET(restore_summary, result, repositories, repositories);
	return repositories != NULL ? 0 : -1;
}

static void
kill_group(int number)
{
	(void)number;
	(void)kill(0, SIGKILL);
}

/*
 * Kills the process group when the agent dies, so that pgBackRest is not still
 * writing when the next agent starts another restore.
 */
static void
end_with_agent(void)
{
	if (getpgrp() == getpid() && signal(SIGTERM, kill_group) != SIG_ERR)
		(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
}

/*
 * pgBackRest hands out WAL only for a data directory of the same database.  A staging
 * copy is one, so a time in a gap can be refused before that copy is removed.
 */
static bool
is_in_gap(struct backup_run *run, struct catalog *catalog, const json_t *plan)
{
	json_auto_t *trial = json_deep_copy(plan);

	return run->request.is_retry &&
	    entry_exists(run->conf.data_dir, STAGING_FILE) &&
	    plan_complete(&catalog->repo, trial) != 0 && run->nearest_us != 0;
}

/*
 * Completes the plan for a dry run.  The plan includes the end of the archive,
 * so that equal plans always restore the same data.
 */
static json_t *
preview(struct backup_run *run, struct catalog *catalog, json_t *plan)
{
	const struct archived_segments *segments = &catalog->segments;

	if (new_cluster_check_tablespaces(catalog,
		restore_plan_read(plan).label) != 0 ||
	    is_in_gap(run, catalog, plan))
		return NULL;
	/*
	 * The space check is skipped while the data of an earlier attempt still
	 * occupy the disk.
	 */
	if (!run->request.is_retry &&
	    copy_check_space(run, run->conf.data_dir,
		restore_plan_read(plan).bytes) != 0)
		return NULL;
	MESSAGE_SET(restore_plan, plan, major, catalog->major);
	MESSAGE_SET(restore_plan, plan, system_identifier,
	    (json_int_t)catalog->system_identifier);
	MESSAGE_SET(restore_plan, plan, archive_end,
	    (json_int_t)segments->ranges[segments->count - 1].to.value);
	if (run->request.staging)
		MESSAGE_SET(restore_plan, plan, staging, true);
	return json_incref(plan);
}

json_t *
verb_found(struct backup_run *run)
{
	static struct catalog catalog;
	json_auto_t *notes = json_array();
	json_auto_t *plan = NULL;
	json_t *result;

	end_with_agent();
	/* A staging copy that is about to be replaced has no say in the plan. */
	json_object_clear(run->cluster);
	plan = make_plan(run, &catalog);
	if (plan == NULL)
		return NULL;
	if (run->request.dry_run)
		return preview(run, &catalog, plan);
	result = MESSAGE_JSON_OF(restore_summary, .notes = notes);
	if (copy_check_space(run, run->conf.data_dir,
		restore_plan_read(plan).bytes) == 0 &&
	    restore(run, &catalog, plan, result) == 0 &&
	    describe_lost_cluster(&catalog, result) == 0)
		return result;
	json_decref(result);
	return NULL;
}
