/*
 * backup_job.c - takes a backup, and verifies that the archive has all WAL
 * since the last backup.
 */
#include <inttypes.h>
#include <string.h>

#include "core/shorten.h"
#include "corruption.h"
#include "lib/stop_point.h"
#include "manifest.h"
#include "new_cluster.h"
#include "owner.h"

#define MB	 (INT64_C(1024) * 1024)
#define ATTEMPTS 3

static json_t *
ask_server(struct catalog *catalog, const char *node, enum backup_verb verb)
{
	struct pgbackrest *repo = &catalog->repo;
	json_auto_t *repositories = json_pack("[O]", repo->given);
	const struct backup_request request = { .verb = verb,
		.needs_server = true,
		.new_version = catalog_is_of_other_version(catalog),
		.repositories = repositories };

	return verbs_ask(repo->run, node, &request);
}

static json_t *
describe(struct catalog *catalog, bool is_full)
{
	const struct backup *last = &catalog->backups[catalog->count - 1];
	char text[ERRMSG_MAX], warning[OUTCOME_MAX_LEN * 2 / 3];

	/* If the whole text were shortened, status would not see the warning in it. */
	shorten_copy(warning, sizeof(warning),
	    warnings_summary(catalog->repo.run, text));
	if (last->damaged)
		corruption_describe(catalog, last, text);
	else
		shorten_format(text, sizeof(text),
		    "%s from %s, %" PRId64 " MB, %" PRId64 " MB stored%s%s",
		    last->label, last->node, (last->bytes + MB - 1) / MB,
		    (last->stored_bytes + MB - 1) / MB,
		    warning[0] != '\0' ? "; " : "", warning);
	return backup_result_json(&(struct backup_result){
	    .full = { true, is_full }, .text = text });
}

/*
 * A backup with a hazard is followed by an incremental one, which compares all
 * files.  Returns 0, 1 if the last attempt is not known to be sound, or -1.
 */
static int
take_backup(struct catalog *catalog, struct pgbackrest_backup_options *how,
    bool *is_full)
{
	struct backup_run *run = catalog->repo.run;
	char text[ERRMSG_MAX];

	for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
		const struct backup *last;
		json_auto_t *answer = NULL;

		if (pgbackrest_backup(&catalog->repo, how) != 0 ||
		    catalog_read(catalog) != 0)
			return -1;
		if (catalog->count == 0)
			return fail(run->errmsg,
			    "the new backup was not found in the repository");
		last = &catalog->backups[catalog->count - 1];
		*is_full |= strcmp(last->kind, "full") == 0;
		STOP_POINT(run->conf.state_dir, "backup-taken");
		/* A witness cannot fetch WAL. */
		answer = ask_server(catalog,
		    branch_can_measure(run) ? run->conf.node :
					      run->request.source,
		    VERB_HAZARD);
		if (answer == NULL) {
			warnings_add(run,
			    "the backup's WAL could not be checked, so nothing "
			    "expires");
			warnings_add(run, run->errmsg);
			return 1;
		}
		if (json_text(answer, "text")[0] == '\0')
			return 0;
		shorten_format(text, sizeof(text), HAZARD_FORMAT, last->label,
		    json_text(answer, "text"));
		run_progress(run, "%s", text);
		how->full = false;
		how->delta = true;
	}
	warnings_add(run, text);
	return 1;
}

/*
 * pg_control comes from the primary, so a standby's pages must have the checksums
 * that it announces.  An incremental backup verifies pages only as the last one did.
 */
static void
choose_method(struct catalog *catalog, struct pgbackrest_backup_options *how)
{
	const struct backup_facts primary = backup_facts_read(how->primary);
	const struct backup_facts standby = backup_facts_read(how->standby);
	const struct backup *last = catalog->count > 0 ?
	    &catalog->backups[catalog->count - 1] :
	    NULL;

	if (primary.has_checksums.value && standby.has_checksums.present &&
	    !standby.has_checksums.value)
		how->standby = NULL;
	/* An incremental backup would refer to the files that are lost. */
	how->full = how->full ||
	    (last != NULL &&
		(manifest_check(&catalog->repo, last->label) > 0 ||
		    (primary.has_checksums.present &&
			primary.has_checksums.value !=
			    manifest_has_checksums(&catalog->repo,
				last->label))));
	/*
	 * File timestamps cannot be compared between nodes, so a backup from a
	 * different node compares checksums.  A full one may resume another node's.
	 */
	how->delta = how->full || last == NULL || last->damaged ||
	    strcmp(last->node,
		how->standby != NULL ? standby.node : primary.node) != 0;
}

json_t *
verb_backup(struct backup_run *run)
{
	static struct catalog catalog;
	const char *source = run->request.source;
	const char *primary = run_primary(run), *ended;
	struct pgbackrest_backup_options how = { run->request.full, false, NULL,
		NULL };
	struct pgbackrest *repo = &catalog.repo;
	static json_t *servers[2];
	bool is_full = false;
	int result;

	if (primary == NULL || catalog_open_own(run, &catalog) != 0)
		return NULL;
	how.primary = servers[0] = ask_server(&catalog, primary, VERB_PREPARE);
	if (how.primary == NULL)
		return NULL;
	if (strcmp(source, primary) != 0 &&
	    (how.standby = servers[1] = ask_server(&catalog, source,
		 VERB_FACTS)) == NULL)
		return NULL;
	choose_method(&catalog, &how);
	ended = backup_facts_read(how.primary).ended;
	if (ended[0] != '\0')
		warnings_add(run, ended);
	result = take_backup(&catalog, &how, &is_full);
	/* That role may have taken the lock again. */
	if (result < 0 && ended[0] != '\0')
		run_prefix_error(run, ended);
	if (result < 0)
		return NULL;
	/*
	 * A failed expiry is only a warning: repeating the backup would not
	 * help.  The stanza may have been taken over during the backup.  A
	 * backup that was not found may come back, and then needs its WAL.
	 */
	if (result == 0 && !run->request.replaces_lost &&
	    corruption_allows_expiry(&catalog) &&
	    (owner_check(repo) != 0 || pgbackrest_expire(repo) != 0)) {
		run_prefix_error(run, "could not delete expired backups");
		warnings_add(run, run->errmsg);
	}
	return describe(&catalog, is_full);
}

/* ---- verification ---- */

/* Returns 0 if the last backup can be restored, or with errmsg 1 or -1. */
static int
check_last_backup(struct catalog *catalog)
{
	static struct timeline_branch branch;
	struct backup_run *run = catalog->repo.run;
	const uint32_t bytes = catalog->segments.segment_bytes;
	const char *label = run->request.label;
	struct recovery_window window = { 0 };
	const int found = branch_current(catalog, &branch);
	char name[WAL_NAME_MAX];
	lsn_t archived = { 0 };

	if (found < 0)
		return -1;
	if (!catalog_is_of_other_version(catalog))
		(void)lsn_parse(run->request.to_lsn, &archived);
	if (found == 0 || !branch_next_window(&branch, &window))
		fail(run->errmsg, "no backup can be restored");
	else if (label[0] != '\0' && catalog_find(catalog, label) == NULL)
		fail(run->errmsg, "backup %s is gone", label);
	else if (branch_has_lost_wal(&branch, &window, archived))
		fail(run->errmsg, "WAL file %s is missing",
		    wal_name(lineage_file(&branch.lineage, window.reach, bytes),
			bytes, name));
	else
		return manifest_check(&catalog->repo,
		    catalog->backups[catalog->count - 1].label);
	return 1;
}

json_t *
verb_walk(struct backup_run *run)
{
	static struct catalog catalog;
	int result;

	if (catalog_open_own(run, &catalog) != 0 ||
	    (result = check_last_backup(&catalog)) < 0)
		return NULL;
	if (result == 0)
		return corruption_survey(&catalog, run->request.known_damage);
	return backup_result_json(&(struct backup_result){
	    .needs_backup = { true, true },
	    .text = PATH_FORMAT("%s; taking a new backup", run->errmsg) });
}
