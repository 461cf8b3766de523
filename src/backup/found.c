/*
 * found.c - `init --from-repository`: the data directory of a new cluster's first
 * node, with the configuration and the settings of the one that is lost.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "catalog.h"
#include "clock.h"
#include "copy.h"

/* Nodes of the old cluster may have had timelines that they never archived. */
#define TIMELINES_LEFT_OUT	16

/* The one that has the cluster's name, or the only one. */
static int
choose_stanza(struct run *run, struct engine *engine)
{
	json_t *info = engine_info(engine), *one;
	char names[ERRMSG_MAX / 2] = "";
	const char *name;
	size_t i;

	if (info == NULL)
		return -1;
	json_array_foreach(info, i, one) {
		name = json_text(one, "name");
		snprintf(names + strlen(names), sizeof(names) - strlen(names),
		    "%s%s", i > 0 ? ", " : "", name);
		if (repository_is_stanza(name) && (json_array_size(info) == 1 ||
		    strcmp(name, run->conf.cluster) == 0))
			snprintf(engine->spec.stanza, sizeof(engine->spec.stanza),
			    "%s", name);
	}
	json_decref(info);
	if (engine->spec.stanza[0] != '\0')
		return engine_configure(engine);
	if (names[0] == '\0')
		return fail(run->errmsg, "there are no backups in %s",
		    engine->spec.place);
	return run_refuse(run, "Name one with --stanza.", "%s has the backups of "
	    "several databases: %s", engine->spec.place, names);
}

/* The agent there lets nobody in but the members of the cluster that is lost. */
static json_t *
explain_host(struct run *run, const struct place *place)
{
	if (place->kind != PLACE_HOST || run->hint[0] != '\0')
		return NULL;
	if (access(place->path, R_OK) == 0)
		snprintf(run->hint, sizeof(run->hint), "This host has that "
		    "directory, too: --from-repository %s", place->path);
	else
		snprintf(run->hint, sizeof(run->hint), "A new host gets there by "
		    "SSH: \"ssh %s true\" must work for this user, without a "
		    "question. Or mount the directory.", place->host);
	return NULL;
}

static json_t *
make_plan(struct run *run, struct catalog *catalog)
{
	struct engine *engine = &catalog->engine;
	const json_t *to = json_object_get(run->order, "to");
	char version[VERSION_SIZE];

	if (json_number_of(to, "time_us") > clock_wall_us()) {
		run_refuse(run, "Leave --to out to get all that there is.",
		    "that time is in the future");
		return NULL;
	}
	if (engine_version(run, version) != 0 || engine_open(run, 0, engine) != 0)
		return NULL;
	if ((engine->spec.stanza[0] == '\0' && choose_stanza(run, engine) != 0) ||
	    catalog_read(catalog) != 0)
		return explain_host(run, &engine->place);
	if (catalog->count > 0)
		return plan_make(catalog, to, true);
	fail(run->errmsg, "%s has no backup in stanza \"%s\"", engine->spec.place,
	    engine->spec.stanza);
	return NULL;
}

/* With that turn in its history it may go on in the same repository. */
static int
restore(struct run *run, struct catalog *catalog, const json_t *plan)
{
	const struct lineage_turn turn = { clock_wall_us(), catalog->newest, { 0 } };
	struct copy copy = { .run = run, .port = RESTORED_PORT };

	copy.place.timeline = catalog->newest + TIMELINES_LEFT_OUT;
	copy.place.pg = run->pg;
	if (run_scratch(run, ".", copy.place.dir) != 0 ||
	    copy_restore(&copy, &catalog->engine, plan) != 0 ||
	    copy_stop(&copy) != 0 ||
	    restored_note_turn(&copy.place, &turn, run->errmsg) != 0)
		return -1;
	return saved_install(run, &copy.place.pg);
}

/* The new cluster archives nowhere until it is told to. */
static json_t *
saved_settings(const struct run *run)
{
	char path[PATH_SIZE];
	json_t *saved, *settings;

	snprintf(path, sizeof(path), "%s/" SAVED_DIRECTORY "/cluster.json",
	    run->conf.data_dir);
	saved = json_load_file(path, 0, NULL);
	settings = json_incref(json_object_get(saved, "settings"));
	json_decref(saved);
	return settings;
}

json_t *
verb_found(struct run *run)
{
	static struct catalog catalog;
	json_t *plan = make_plan(run, &catalog);

	if (plan == NULL)
		return NULL;
	if (copy_check_room(run, run->conf.data_dir, json_number_of(plan,
	    "bytes")) != 0 || (!json_is_true(json_object_get(run->order,
	    "dry_run")) && restore(run, &catalog, plan) != 0)) {
		json_decref(plan);
		return NULL;
	}
	json_object_set_new(plan, "settings", saved_settings(run));
	return plan;
}
