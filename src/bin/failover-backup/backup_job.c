/*
 * backup_job.c - takes a backup, and verifies that the archive has all WAL
 * since the last backup.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "corruption.h"

#define MB (INT64_C(1024) * 1024)

static json_t *
ask_server(struct catalog *catalog, const char *node, enum backup_verb verb)
{
	struct pgbackrest *repo = &catalog->repo;
	const struct backup_request request = { .verb = verb,
		.needs_server = true,
		.new_version = catalog_is_of_other_version(catalog),
		.repositories = json_pack("[O]", repo->given) };
	json_t *facts = verbs_ask(repo->run, node, &request);

	json_decref(request.repositories);
	return facts;
}

static json_t *
describe(struct catalog *catalog)
{
	const struct backup *last = &catalog->backups[catalog->count - 1];
	char text[ERRMSG_MAX], warning[ERRMSG_MAX];

	warnings_summary(catalog->repo.run, warning);
	if (last->damaged)
		corruption_describe(catalog, last, text);
	else
		shorten_format(text, sizeof(text),
		    "%s from %s, %" PRId64 " MB, %" PRId64 " MB stored%s%s",
		    last->label, last->node, (last->bytes + MB - 1) / MB,
		    (last->stored_bytes + MB - 1) / MB,
		    warning[0] != '\0' ? "; " : "", warning);
	return backup_result_json(&(struct backup_result){
	    .full = { true, strcmp(last->kind, "full") == 0 }, .text = text });
}

json_t *
verb_backup(struct backup_run *run)
{
	static struct catalog catalog;
	const char *source = run->request.source;
	const char *primary = run_primary(run);
	struct pgbackrest_backup_options how = { run->request.full, false, NULL,
		NULL };
	struct pgbackrest *repo = &catalog.repo;
	static json_t *servers[2];
	const struct backup *last;

	if (primary == NULL ||
	    catalog_open(run, (size_t)run->request.number, &catalog) != 0)
		return NULL;
	/*
	 * File timestamps cannot be compared between nodes, so a backup from a
	 * different node compares checksums.
	 */
	last = catalog.count > 0 ? &catalog.backups[catalog.count - 1] : NULL;
	how.delta = last != NULL &&
	    (last->damaged || strcmp(last->node, source) != 0);
	how.primary = servers[0] = ask_server(&catalog, primary, VERB_PREPARE);
	if (how.primary == NULL)
		return NULL;
	if (strcmp(source, primary) != 0 &&
	    (how.standby = servers[1] = ask_server(&catalog, source,
		 VERB_FACTS)) == NULL)
		return NULL;
	if (pgbackrest_backup(repo, &how) != 0 || catalog_read(&catalog) != 0)
		return NULL;
	if (catalog.count == 0) {
		fail(run->errmsg,
		    "the new backup was not found in the repository");
		return NULL;
	}
	/*
	 * A failed expiry is only a warning: repeating the backup would not
	 * help.
	 */
	if (corruption_allows_expiry(&catalog) &&
	    pgbackrest_expire(repo) != 0) {
		run_prefix_error(run, "could not delete expired backups");
		warnings_add(run, run->errmsg);
	}
	return describe(&catalog);
}

/* ---- verification ---- */

json_t *
verb_walk(struct backup_run *run)
{
	static struct catalog catalog;
	static struct timeline_branch branch;
	struct recovery_window window = { 0 };
	char name[WAL_NAME_MAX], text[ERRMSG_MAX];
	int found;

	if (catalog_open(run, (size_t)run->request.number, &catalog) != 0 ||
	    (found = branch_current(&catalog, &branch)) < 0)
		return NULL;
	if (found == 0 || !branch_next_window(&branch, &window))
		return backup_result_json(&(struct backup_result){
		    .needs_backup = { true, true },
		    .text = "no backup can be restored; taking a new backup" });
	if (!branch_ends_in_gap(&branch, &window, name))
		return corruption_survey(&catalog, run->request.known_damage);
	snprintf(text, sizeof(text),
	    "WAL file %s is missing; taking a new backup", name);
	return backup_result_json(&(struct backup_result){
	    .needs_backup = { true, true }, .text = text });
}
