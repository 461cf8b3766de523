/*
 * backup_hazard.c - finds a backup over which its own WAL is replayed wrongly.
 *
 * replay_check.h has the rule.  pgBackRest does not apply it.
 */
#include "postgres/replay_check.h"
#include "wal_scan.h"

static bool
note_record(void *check, const struct decoded_record *record)
{
	/* The archive's own reader decodes every record already. */
	static struct wal_reader unused;

	replay_check_note(check, &unused, record);
	return true;
}

/* Returns -1 if some of the WAL could not be read. */
static int
find_hazard(const struct timeline_branch *branch, const struct backup *backup,
    const char **hazard)
{
	struct backup_run *run = branch->catalog->repo.run;
	const struct wal_span span = { branch, backup->start, backup->stop,
		branch_reach(branch, backup) };
	struct replay_check check = { 0 };
	const int result = wal_archive_read(&span, note_record, &check);

	wal_archive_release();
	*hazard = check.hazard;
	if (result == 0 && span.reach.value < span.to.value)
		return fail(run->errmsg, "the archive lacks some of it");
	return result;
}

const char *
backup_hazard(const struct timeline_branch *branch, const struct backup *backup)
{
	struct backup_run *run = branch->catalog->repo.run;
	const char *hazard;

	if (find_hazard(branch, backup, &hazard) != 0)
		run_progress(run, "could not check the WAL of backup %s: %s",
		    backup->label, run->errmsg);
	return hazard;
}

json_t *
verb_hazard(struct backup_run *run)
{
	static struct catalog catalog;
	static struct timeline_branch branch;
	const char *hazard = NULL;
	int found;

	if (catalog_open(run, 0, &catalog) != 0)
		return NULL;
	found = catalog.count > 0 ? branch_current(&catalog, &branch) : 0;
	if (found == 0)
		fail(run->errmsg, "the archive has none for it");
	if (found != 1 ||
	    (find_hazard(&branch, &catalog.backups[catalog.count - 1],
		 &hazard) != 0 &&
		hazard == NULL))
		return NULL;
	return backup_result_json(&(struct backup_result){ .text = hazard });
}
