/*
 * copy_fetch.c - fills a copy's directory from the planned backup, or from
 * another backup if the planned one is damaged or would be replayed wrongly.
 *
 * A restore test must never pass by using another backup.
 */
#include "catalog.h"
#include "copy.h"
#include "core/shorten.h"

static bool
open_branch(struct backup_run *run, size_t number, const json_t *plan,
    struct timeline_branch *branch)
{
	const struct restore_plan planned = restore_plan_read(plan);
	struct catalog *catalog = branch->catalog;

	return (number == (size_t)planned.number ?
		       catalog_read(catalog) :
		       catalog_open(run, number, catalog)) == 0 &&
	    branch_read(branch, (uint32_t)planned.timeline) == 1;
}

/*
 * Changes the plan to another backup: an older one if possible, or else one in
 * the second repository.
 */
static bool
choose_another(struct catalog *catalog, json_t *plan)
{
	const size_t number = (size_t)restore_plan_read(plan).number;
	struct backup_run *run = catalog->repo.run;
	const struct backup *found;
	static struct timeline_branch branch;
	struct backup failed;

	branch.catalog = catalog;
	if (!open_branch(run, number, plan, &branch) ||
	    (found = catalog_find(catalog, restore_plan_read(plan).label)) ==
		NULL)
		return false;
	failed = *found;
	if (plan_fall_back(plan, &failed, &branch, true))
		return true;
	if (!open_branch(run, number + 1, plan, &branch) ||
	    !plan_fall_back(plan, &failed, &branch, false))
		return false;
	MESSAGE_SET(restore_plan, plan, number, (json_int_t)number + 1);
	return true;
}

/*
 * The major version is passed in, because it is needed to find the tablespaces
 * and PG_VERSION may not have been restored yet.
 */
static int
remove_attempt(struct restored_copy *copy, unsigned major)
{
	struct postgres restored = copy->place.pg;

	restored.major = major;
	return postgres_remove_data(&restored, copy->run->errmsg);
}

static int
fall_back(struct restored_copy *copy, struct pgbackrest *repo, json_t *plan)
{
	static struct catalog catalog;
	struct backup_run *run = copy->run;
	char why[ERRMSG_MAX];

	/*
	 * The advice comes last, because a long message is shortened in the
	 * middle.
	 */
	shorten_format(why, sizeof(why),
	    "backup %s is damaged in the repository: %s%s",
	    restore_plan_read(plan).label, run->errmsg,
	    copy->is_test ? "; replace it with \"failoverctl backup full\"" :
			    "");
	catalog.repo = *repo;
	if (copy->is_test || !choose_another(&catalog, plan))
		return run_fail_hint(run, "", "%s", why);
	run_progress(run, "%s", why);
	*repo = catalog.repo;
	return remove_attempt(copy, catalog.major);
}

static int
fetch_readable(struct restored_copy *copy, struct pgbackrest *repo,
    json_t *plan)
{
	const char *tablespaces = PATH_JOIN(copy->place.dir, "tablespaces");
	char planned[LABEL_SIZE];
	const json_int_t number = restore_plan_read(plan).number;
	struct backup_run *run = copy->run;
	int result, attempts = 0;

	shorten_copy(planned, sizeof(planned), restore_plan_read(plan).label);
	do {
		attempts++;
		run_progress(run, "restoring backup %s, %lld MB",
		    restore_plan_read(plan).label,
		    restore_plan_read(plan).bytes / 1024 / 1024);
		result = copy_restore_files(copy, repo, plan,
		    copy->beside ? tablespaces : NULL);
	} while (result == 1 && fall_back(copy, repo, plan) == 0);
	if (result != 0)
		return -1;
	if (attempts > 1)
		copy_note(copy,
		    "backup %s is damaged in the repository, so the same point "
		    "is restored from backup %s%s",
		    planned, restore_plan_read(plan).label,
		    restore_plan_read(plan).number != number ?
			" of the second repository" :
			"");
	return 0;
}

/* Changes the plan to an older backup without a hazard, or returns false. */
static bool
choose_safe(const struct timeline_branch *branch, const struct backup *backup,
    json_t *plan)
{
	while (plan_fall_back(plan, backup, branch, true)) {
		backup = catalog_find(branch->catalog,
		    restore_plan_read(plan).label);
		if (backup_hazard(branch, backup) == NULL)
			return true;
	}
	return false;
}

/* Without a better backup, the planned one is used: most of it is right. */
static int
avoid_hazard(struct restored_copy *copy, struct pgbackrest *repo, json_t *plan,
    const struct timeline_branch *branch, const struct backup *backup)
{
	const unsigned major = branch->catalog->major;
	json_auto_t *other = json_deep_copy(plan);
	int result = 0;

	if (choose_safe(branch, backup, other)) {
		if (remove_attempt(copy, major) == 0 &&
		    fetch_readable(copy, repo, other) == 0) {
			copy_note(copy, "so backup %s is used",
			    restore_plan_read(other).label);
			return json_object_update(plan, other);
		}
		*repo = branch->catalog->repo;
		result = remove_attempt(copy, major) == 0 ?
		    fetch_readable(copy, repo, plan) :
		    -1;
	}
	copy_note(copy, "no other backup can be used, so check the data");
	return result;
}

/* The files come first, because pgBackRest needs a pg_control to fetch WAL. */
int
copy_fetch(struct restored_copy *copy, struct pgbackrest *repo, json_t *plan)
{
	static struct catalog catalog;
	static struct timeline_branch branch = { .catalog = &catalog };
	const struct backup *backup;
	const char *hazard;

	if (fetch_readable(copy, repo, plan) != 0)
		return -1;
	catalog.repo = *repo;
	if (!open_branch(copy->run, (size_t)restore_plan_read(plan).number,
		plan, &branch))
		return -1;
	backup = catalog_find(&catalog, restore_plan_read(plan).label);
	if (backup == NULL || (hazard = backup_hazard(&branch, backup)) == NULL)
		return 0;
	if (copy->is_test)
		return fail(copy->run->errmsg,
		    HAZARD_FORMAT "; run \"failoverctl backup\"", backup->label,
		    hazard);
	copy_note(copy, HAZARD_FORMAT, backup->label, hazard);
	return avoid_hazard(copy, repo, plan, &branch, backup);
}
