/*
 * plan_fallback.c - chooses another backup for a plan whose backup is
 * unreadable.
 *
 * The point to which the plan restores must never change.
 */
#include <string.h>

#include "catalog.h"
#include "core/mutant.h"

const struct backup *
catalog_find(const struct catalog *catalog, const char *label)
{
	for (size_t i = 0; i < catalog->count; i++)
		if (strcmp(catalog->backups[i].label, label) == 0)
			return &catalog->backups[i];
	return NULL;
}

static bool
leads_to_target(const struct timeline_branch *branch,
    const struct backup *backup, lsn_t target)
{
	return branch_can_use(branch, backup) &&
	    backup->stop.value <= target.value &&
	    (branch_reach(branch, backup).value > target.value ||
		RULE_OFF("fallback-has-wal"));
}

bool
plan_change_backup(json_t *plan, const struct backup *from,
    const struct timeline_branch *branch, const struct backup *to)
{
	char text[LSN_TEXT_MAX];
	lsn_t target;

	/*
	 * If the plan has no LSN, the target is the end of the original backup.
	 */
	if (lsn_parse(restore_plan_read(plan).value, &target) != 0)
		target = from->stop;
	if (!leads_to_target(branch, to, target))
		return false;
	/* With the new backup, "immediate" would stop at an earlier point. */
	if (strcmp(restore_plan_read(plan).kind, "immediate") == 0 &&
	    !RULE_OFF("fallback-same-point")) {
		MESSAGE_SET(restore_plan, plan, kind, "before");
		MESSAGE_SET(restore_plan, plan, value,
		    lsn_format(target, text));
	}
	MESSAGE_SET(restore_plan, plan, label, to->label);
	MESSAGE_SET(restore_plan, plan, taken_us, to->ready_us);
	MESSAGE_SET(restore_plan, plan, target_timeline,
	    to->timeline == branch->timeline ? 0 : branch->timeline);
	MESSAGE_SET(restore_plan, plan, bytes, to->bytes);
	MESSAGE_SET(restore_plan, plan, damaged, to->damaged);
	return true;
}

/*
 * The incremental backups of one full backup share most of their files, and
 * each attempt can take hours.  So only one of them is tried, and then the full
 * backup.  An incremental backup's label is the full backup's label, an
 * underscore and a time.
 */
static bool
is_worth_trying(const struct backup *backup, const struct backup *failed)
{
	return strcmp(backup->label, failed->label) < 0 &&
	    strncmp(backup->label, failed->label,
		strcspn(failed->label, "_") + 1) != 0;
}

bool
plan_fall_back(json_t *plan, const struct backup *failed,
    const struct timeline_branch *branch, bool same_repository)
{
	for (size_t i = branch->catalog->count; i-- > 0;) {
		const struct backup *backup = &branch->catalog->backups[i];

		if ((!same_repository || is_worth_trying(backup, failed)) &&
		    plan_change_backup(plan, failed, branch, backup))
			return true;
	}
	return false;
}
