/*
 * new_standby.c - restores the data directory of a standby from the first
 * repository.
 *
 * It must never start PostgreSQL.  The agent checks the result like any other
 * copy, and restore_command fetches the WAL that was written since the backup.
 */
#include <sys/stat.h>

#include "catalog.h"
#include "copy.h"
#include "lib/clock.h"
#include "lib/file.h"

#define KEY_POLLS   150
#define KEY_POLL_MS 100

/*
 * A new node's agent writes the repository's file once another member has sent
 * it the key.  It writes the files that run_init() reads before that one.
 */
static int
open_repository(struct backup_run *run, const char *dir,
    struct pgbackrest *repo)
{
	const char *path = PATH_JOIN(dir, "repository1.conf");
	struct stat st;

	for (int polls = 0; stat(path, &st) != 0 || st.st_size == 0; polls++) {
		if (polls == KEY_POLLS)
			return fail(run->errmsg,
			    "the repository's key has not arrived");
		clock_pause_ms(KEY_POLL_MS);
	}
	return run_init(run, dir) == 0 ? pgbackrest_open_first(run, repo) : -1;
}

/*
 * Has the primary archive its current WAL file, which shows that the archive is
 * up to date, and reads that file's name.
 */
static int
mark_primary(struct backup_run *run, char name[WAL_NAME_MAX])
{
	const struct backup_request request = { .verb = VERB_MARK };
	const char *primary = run_primary(run);
	json_auto_t *reply = primary != NULL ?
	    verbs_ask(run, primary, &request) :
	    NULL;

	if (reply == NULL)
		return -1;
	snprintf(name, WAL_NAME_MAX, "%s", backup_result_read(reply).wal_file);
	return 0;
}

static int
read_branch(struct timeline_branch *branch, uint32_t timeline)
{
	struct catalog *catalog = branch->catalog;

	if (catalog_read(catalog) != 0)
		return -1;
	if (!catalog->exists || !catalog->is_own ||
	    catalog_is_of_other_version(catalog))
		return fail(catalog->repo.run->errmsg,
		    "the repository has no backup of this database and "
		    "version");
	return branch_read(branch, timeline) == 1 ? 0 : -1;
}

/*
 * The agent reads the backup's own WAL in pg_wal, to find out whether replay
 * would get it wrong; see replay_check.h.
 */
static int
fetch_wal(const struct timeline_branch *branch, const struct backup *backup)
{
	struct catalog *catalog = branch->catalog;
	struct backup_run *run = catalog->repo.run;
	const uint32_t bytes = catalog->segments.segment_bytes;
	char name[WAL_NAME_MAX], path[PATH_BUFFER_SIZE];

	for (lsn_t at = backup->start; at.value < backup->stop.value;
	     at.value += bytes) {
		int result;

		/* The agent ends a restore that says nothing for long. */
		copy_report_to_clone(run, backup->bytes, backup->bytes);
		wal_name(lineage_file(&branch->lineage, at, bytes), bytes,
		    name);
		path_format(path, "%s/pg_wal/%s", run->conf.data_dir, name);
		result = pgbackrest_get(&catalog->repo, name, path);
		if (result == 1)
			return fail(run->errmsg,
			    "WAL file %s has left the archive", name);
		if (result != 0 || file_sync(path, false, run->errmsg) != 0)
			return -1;
	}
	return file_sync_directory(PATH_JOIN(run->conf.data_dir, "pg_wal"),
	    run->errmsg);
}

static int
restore_files(struct catalog *catalog, const struct backup *backup)
{
	struct backup_run *run = catalog->repo.run;
	struct restored_copy copy = { .run = run };
	json_auto_t *plan = restore_plan_json(&(struct restore_plan){
	    .label = backup->label, .bytes = backup->bytes });

	snprintf(copy.place.pg.data_dir, sizeof(copy.place.pg.data_dir), "%s",
	    run->conf.data_dir);
	run_progress(run, "restoring backup %s", backup->label);
	return copy_restore_files(&copy, &catalog->repo, plan, NULL);
}

int
standby_restore(struct backup_run *run, const char *dir, uint32_t timeline)
{
	static struct catalog catalog;
	static struct timeline_branch branch = { .catalog = &catalog };
	struct wal_range marked = { 0 };
	const struct backup *found;
	struct backup backup;
	char name[WAL_NAME_MAX];

	run->is_clone = true;
	if (open_repository(run, dir, &catalog.repo) != 0 ||
	    mark_primary(run, name) != 0 || read_branch(&branch, timeline) != 0)
		return -1;
	(void)wal_parse_name(name, catalog.segments.segment_bytes, &marked);
	found = branch_backup_for_standby(&branch, marked.to);
	if (found == NULL)
		return fail(run->errmsg,
		    "no undamaged backup on the primary's timeline history has "
		    "all later WAL in the archive");
	backup = *found;
	if (restore_files(&catalog, &backup) != 0 ||
	    fetch_wal(&branch, &backup) != 0 ||
	    read_branch(&branch, timeline) != 0)
		return -1;
	/* The restore may have taken hours, and nothing holds back expiry. */
	if (catalog_find(&catalog, backup.label) == NULL ||
	    branch_reach(&branch, &backup).value <
		lineage_end(&branch.lineage, &catalog.segments).value)
		return fail(run->errmsg,
		    "backup %s or its WAL expired during the restore",
		    backup.label);
	return 0;
}
