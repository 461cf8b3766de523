/*
 * copy_fetch.c - fills a copy's directory from the planned backup, or from another
 * backup if the planned one is damaged in the repository.
 *
 * Must never let a restore test pass with another backup.
 */
#include "../catalog.h"
#include "copy.h"
#include "core/shorten.h"
#include "host/postgres_file.h"

static bool
open_era(struct run *run, size_t number, const json_t *plan, struct era *era)
{
	const struct restore_plan planned = restore_plan_read(plan);
	struct catalog *catalog = era->catalog;

	return (number == (size_t)planned.number ?
	    catalog_read(catalog) : catalog_open(run, number, catalog)) == 0 &&
	    era_read(era, (uint32_t)planned.timeline) == 1;
}

/* Looks among the older backups first, and then in the second repository. */
static bool
choose_another(struct catalog *catalog, json_t *plan)
{
	const size_t number = (size_t)restore_plan_read(plan).number;
	struct run *run = catalog->engine.run;
	const struct backup *found;
	static struct era era;
	struct backup failed;

	era.catalog = catalog;
	if (!open_era(run, number, plan, &era) ||
	    (found = catalog_find(catalog, restore_plan_read(plan).label)) == NULL)
		return false;
	failed = *found;
	if (plan_fall_back(plan, &failed, &era, true))
		return true;
	if (!open_era(run, number + 1, plan, &era) ||
	    !plan_fall_back(plan, &failed, &era, false))
		return false;
	MESSAGE_SET(restore_plan, plan, number, (json_int_t)number + 1);
	return true;
}

/* Tablespaces are found by the version, and PG_VERSION may not be there yet. */
static int
remove_attempt(struct copy *copy, unsigned major)
{
	struct postgres restored = copy->place.pg;

	restored.major = major;
	return postgres_remove_data(&restored, copy->run->errmsg);
}

static int
fall_back(struct copy *copy, struct engine *engine, json_t *plan)
{
	static struct catalog catalog;
	struct run *run = copy->run;
	char why[ERRMSG_MAX];

	/* The remedy comes last, because a long message loses its middle. */
	shorten_format(why, sizeof(why), "backup %s is damaged in the repository"
	    ": %s%s", restore_plan_read(plan).label, run->errmsg, copy->is_test ?
	    "; replace it with failoverctl backup full" : "");
	catalog.engine = *engine;
	if (copy->is_test || !choose_another(&catalog, plan))
		return run_refuse(run, "", "%s", why);
	run_say(run, "%s", why);
	*engine = catalog.engine;
	return remove_attempt(copy, catalog.major);
}

int
copy_fetch(struct copy *copy, struct engine *engine, json_t *plan)
{
	char tablespaces[CONF_PATH_MAX], planned[LABEL_SIZE];
	const json_int_t number = restore_plan_read(plan).number;
	struct run *run = copy->run;
	int result, attempts = 0;

	if (postgres_path(tablespaces, copy->place.dir, "tablespaces",
	    run->errmsg) != 0)
		return -1;
	shorten_copy(planned, sizeof(planned), restore_plan_read(plan).label);
	do {
		attempts++;
		run_say(run, "restoring backup %s, %lld MB", restore_plan_read(plan).label, restore_plan_read(plan).bytes / 1024 / 1024);
		result = copy_restore_files(copy, engine, plan,
		    copy->beside ? tablespaces : NULL);
	} while (result == 1 && fall_back(copy, engine, plan) == 0);
	if (result != 0)
		return -1;
	if (attempts > 1)
		copy_note(copy, "backup %s is damaged in the repository, so the "
		    "same point is restored from backup %s%s", planned,
		    restore_plan_read(plan).label, restore_plan_read(plan).number !=
		    number ? " of the second repository" : "");
	return 0;
}
