/*
 * restore_plan.c - chooses the repository, the node and the directory for a
 * restore, and lists the logical slots that accepting it would remove.
 */
#include <string.h>

#include "catalog.h"
#include "copy.h"
#include "lib/clock.h"
#include "new_cluster.h"

/* ---- choosing the node ---- */

json_t *
verb_room(struct backup_run *run)
{
	char dir[CONF_PATH_MAX];

	if (copy_choose_directory(run, run->request.dir, ".restore", dir) !=
		0 ||
	    copy_check_directory(run, dir, run->request.bytes) != 0)
		return NULL;
	return restore_location_json(&(struct restore_location){
	    .node = run->conf.node, .dir = dir, .socket = run->dir });
}

static bool
try_node(struct backup_run *run, const char *node, json_t *plan)
{
	json_t *room = verbs_ask(run, node,
	    &(struct backup_request){ .verb = VERB_ROOM,
		.dir = run->request.dir[0] != '\0' ? run->request.dir : "",
		.bytes = restore_plan_read(plan).bytes });

	return room != NULL && json_object_update_new(plan, room) == 0;
}

/*
 * Prefers the node where the command was run, and otherwise a standby with
 * enough space.
 */
static int
choose_node(struct backup_run *run, json_t *plan)
{
	const char *node = run->request.on_node;
	char errmsg[ERRMSG_MAX], hint[ERRMSG_MAX];
	json_t *member;

	if (node[0] != '\0' && !run_has_data(run, node))
		return run_fail_hint(run,
		    "Run \"failoverctl status\" to see the node names.",
		    "%s is not a data node of this cluster", node);
	if (try_node(run, node[0] != '\0' ? node : run->conf.node, plan))
		return 0;
	if (node[0] != '\0' || run->request.dir[0] != '\0')
		return -1;
	memcpy(errmsg, run->errmsg, sizeof(errmsg));
	memcpy(hint, run->hint, sizeof(hint));
	json_object_foreach(json_object_get(run->cluster, "members"), node,
	    member)
		if (run_has_data(run, node) &&
		    strcmp(node, json_text(run->cluster, "primary")) != 0 &&
		    try_node(run, node, plan))
			return 0;
	return run_fail_hint(run, hint, "%s", errmsg);
}

/* ---- choosing the repository ---- */

void
archive_current_wal(struct backup_run *run)
{
	const char *primary = run_primary(run);
	json_auto_t *done = NULL;

	if (primary != NULL) {
		run_progress(run, "asking %s to archive its newest WAL",
		    primary);
		done = verbs_ask(run, primary,
		    &(struct backup_request){ .verb = VERB_MARK });
	}
	if (done == NULL)
		run_progress(run, "the newest commits may be missing: %s",
		    run->errmsg);
}

static json_t *
plan_in(struct catalog *catalog, const json_t *to)
{
	const bool other = catalog_is_of_other_version(catalog);
	json_t *plan = plan_restore(catalog, to,
	    other || !branch_can_measure(catalog->repo.run));

	if (plan != NULL && catalog->repo.database != 0)
		MESSAGE_SET(restore_plan, plan, database, catalog->database);
	if (plan != NULL && other) {
		MESSAGE_SET(restore_plan, plan, major, catalog->major);
		MESSAGE_SET(restore_plan, plan, system_identifier,
		    (json_int_t)catalog->system_identifier);
	}
	return plan;
}

/* Returns true if the target is a time or a label from before the catalog. */
static bool
may_be_earlier(const struct catalog *catalog, const json_t *to)
{
	const int64_t time_us = json_number_of(to, "time_us");

	return json_object_get(to, "label") != NULL ||
	    (time_us != 0 &&
		(catalog->count == 0 ||
		    time_us < catalog->backups[0].ready_us));
}

/* Plans a restore, from before a change of the major version if need be. */
static json_t *
plan_any_version(struct catalog *catalog, const json_t *to)
{
	struct backup_run *run = catalog->repo.run;
	json_t *plan = plan_in(catalog, to);

	while (plan == NULL && may_be_earlier(catalog, to) &&
	    catalog_read_previous(catalog) == 1) {
		const int64_t later_us = run->nearest_us;

		plan = plan_in(catalog, to);
		if (plan != NULL || may_be_earlier(catalog, to))
			continue;
		run_fail_hint(run, "Run \"failoverctl backup list\".",
		    "the requested time is in a gap: it is after the last "
		    "archived WAL of PostgreSQL %u, and before the first "
		    "backup "
		    "of the next version",
		    catalog->major);
		run->nearest_us = later_us != 0 ? later_us : run->nearest_us;
	}
	return plan;
}

/*
 * Plans a restore from one repository.  The primary is asked to archive its
 * current WAL file only if the archive does not yet cover the target.
 */
static json_t *
plan_from(struct backup_run *run, size_t number, bool *marked)
{
	static struct catalog catalog;
	const json_t *to = run->request.target;
	const int64_t time_us = json_number_of(to, "time_us");
	json_t *plan = NULL;

	if (catalog_open(run, number, &catalog) != 0)
		return NULL;
	if (time_us != 0 || *marked)
		plan = plan_any_version(&catalog, to);
	if (plan != NULL || *marked || catalog.repo.database != 0 ||
	    time_us > clock_wall_us() ||
	    (time_us != 0 && run->nearest_us > time_us))
		return plan;
	*marked = true;
	archive_current_wal(run);
	return catalog_read(&catalog) == 0 ? plan_any_version(&catalog, to) :
					     NULL;
}

/*
 * Called when *plan stops at a WAL file that is missing from the first
 * repository.  Replaces *plan and returns true if the second repository reaches
 * a later commit.
 */
static bool
second_goes_further(struct backup_run *run, json_t **plan)
{
	bool marked = true;
	json_t *other = plan_from(run, 1, &marked);

	run->hint[0] = '\0';
	if (restore_plan_read(other).at_us <= restore_plan_read(*plan).at_us) {
		json_decref(other);
		return false;
	}
	run_progress(run,
	    "WAL file %s is missing from the first repository; using the "
	    "second repository, which may lag behind the primary",
	    restore_plan_read(*plan).missing_wal);
	json_decref(*plan);
	*plan = other;
	return true;
}

json_t *
verb_plan(struct backup_run *run)
{
	const size_t count = json_array_size(run->request.repositories);
	static struct backup_run first;
	bool marked = false;
	size_t number = 0;
	json_t *plan = plan_from(run, 0, &marked);

	if (count > 1 && restore_plan_read(plan).missing_wal[0] != '\0' &&
	    second_goes_further(run, &plan))
		number = 1;
	if (plan == NULL && count > 1) {
		first = *run;
		run_progress(run, "%s; trying the second repository",
		    first.errmsg);
		plan = plan_from(run, ++number, &marked);
		if (plan == NULL &&
		    (first.hint[0] != '\0' || run->hint[0] == '\0')) {
			run_fail_hint(run, first.hint, "%s", first.errmsg);
			run->nearest_us = first.nearest_us;
		}
	}
	if (plan == NULL)
		return NULL;
	MESSAGE_SET(restore_plan, plan, number, (json_int_t)number);
	if (restore_plan_read(plan).damaged)
		run_progress(run,
		    "only a damaged backup can be restored to this point; run "
		    "\"failoverctl backup list\" to see which files are "
		    "corrupt");
	if (choose_node(run, plan) == 0)
		return plan;
	run->nearest_us = 0;
	json_decref(plan);
	return NULL;
}
