/*
 * corruption.c - handles backups in which pgBackRest found corrupt pages.
 *
 * The last intact backup must never expire, and replacement backups must not be
 * requested endlessly.
 */
#include "corruption.h"

#include <stdio.h>
#include <string.h>

#include "core/backup_outcome.h"
#include "core/mutant.h"
#include "lib/clock.h"

#define DAY_US	  (86400 * SECOND_US)
#define FILES_MAX 200 /* files per backup that the nodes verify */

static const char *
first_file(const json_t *files)
{
	const char *name = json_string_value(json_array_get(files, 0));

	return name != NULL ? name : "an unknown file";
}

void
corruption_describe(struct catalog *catalog, const struct backup *backup,
    char text[ERRMSG_MAX])
{
	json_auto_t *files = pgbackrest_corrupt_files(&catalog->repo,
	    backup->label);
	const size_t count = json_array_size(files);
	char more[48] = "";

	if (count > 1)
		snprintf(more, sizeof(more), " and %zu more file%s", count - 1,
		    count > 2 ? "s" : "");
	snprintf(text, ERRMSG_MAX, OUTCOME_CORRUPT "%s: %s%s, in backup %s",
	    backup->node[0] != '\0' ? backup->node : "an unknown node",
	    first_file(files), more, backup->label);
}

static bool
newest_is_damaged(const struct catalog *catalog)
{
	return catalog->count > 0 &&
	    catalog->backups[catalog->count - 1].damaged;
}

bool
corruption_allows_expiry(const struct catalog *catalog)
{
	if (!newest_is_damaged(catalog) || RULE_OFF("backup-keeps-sound"))
		return true;
	for (size_t i = 0; i < catalog->count; i++)
		if (!catalog->backups[i].damaged)
			return false;
	return true;
}

/*
 * Allows at most one damaged backup per node per day, whatever the nodes report
 * about their pages.
 */
static bool
may_try_again(const struct catalog *catalog, size_t nodes)
{
	const int64_t since_us = clock_wall_us() - DAY_US;
	size_t i = catalog->count;

	while (i > 0 && catalog->backups[i - 1].damaged &&
	    catalog->backups[i - 1].ready_us > since_us)
		i--;
	return newest_is_damaged(catalog) && catalog->count - i < nodes;
}

/*
 * Returns an object whose keys are the corrupt files in each node's last
 * damaged backup, or NULL on failure.
 */
static json_t *
suspect_files(struct catalog *catalog)
{
	json_t *all = json_object(), *nodes = json_object(), *files;
	size_t i = catalog->count, k;

	while (all != NULL && i-- > 0) {
		const struct backup *backup = &catalog->backups[i];

		if (!backup->damaged ||
		    json_object_get(nodes, backup->node) != NULL)
			continue;
		json_object_set_new(nodes, backup->node, json_true());
		files = pgbackrest_corrupt_files(&catalog->repo, backup->label);
		for (k = 0; k < json_array_size(files) && k < FILES_MAX; k++)
			json_object_set_new(all,
			    json_string_value(json_array_get(files, k)),
			    json_true());
		if (files == NULL) {
			json_decref(all);
			all = NULL;
		}
		json_decref(files);
	}
	json_decref(nodes);
	return all;
}

struct page_survey {
	size_t nodes, sound;
	json_t *corrupt; /* has a key for each node */
	char file[CONF_PATH_MAX];
};

/*
 * Has one node verify the files.  A node that does not answer keeps its
 * previous status.
 */
static void
survey_node(struct backup_run *run, const char *node, json_t *files,
    bool was_corrupt, struct page_survey *survey)
{
	json_auto_t *answer = verbs_ask(run, node,
	    &(struct backup_request){ .verb = VERB_PAGES, .files = files });
	const char *file = page_check_read(answer).corrupt_file;

	survey->nodes++;
	if (answer != NULL ? file[0] != '\0' : was_corrupt)
		json_object_set_new(survey->corrupt, node, json_true());
	else if (answer != NULL)
		survey->sound++;
	if (file[0] != '\0')
		snprintf(survey->file, sizeof(survey->file), "%s", file);
}

json_t *
corruption_survey(struct catalog *catalog, const char *known)
{
	struct backup_run *run = catalog->repo.run;
	const bool damaged = newest_is_damaged(catalog);
	const char *source = damaged ?
	    catalog->backups[catalog->count - 1].node :
	    "",
		   *node;
	json_auto_t *corrupt = json_object();
	struct page_survey survey = { .corrupt = corrupt };
	char text[2 * ERRMSG_MAX + CONF_PATH_MAX];
	char names[ERRMSG_MAX], known_file[256];
	json_t *files, *member;
	bool again;

	if (!damaged && !outcome_is_corrupt(known))
		return json_object();
	files = suspect_files(catalog);
	if (files == NULL)
		return NULL;
	/* The damaged backup may have expired while the node still has the page. */
	if (outcome_corrupt_file(known, known_file))
		json_object_set_new(files, known_file, json_true());
	if (json_object_size(files) > 0)
		snprintf(survey.file, sizeof(survey.file), "%s",
		    json_object_iter_key(json_object_iter(files)));
	json_object_foreach(json_object_get(run->cluster, "members"), node,
	    member)
		if (run_has_data(run, node))
			survey_node(run, node, files,
			    strcmp(node, source) == 0 ||
				json_flag(run->request.known_nodes, node),
			    &survey);
	json_decref(files);
	again = survey.sound > 0 && may_try_again(catalog, survey.nodes);
	if (json_object_size(survey.corrupt) == 0)
		snprintf(text, sizeof(text), "%s",
		    again ? "the last backup is damaged; taking a new backup" :
			    "");
	else
		snprintf(text, sizeof(text), OUTCOME_CORRUPT "%s: %s%s",
		    json_join(survey.corrupt, ", ", names, sizeof(names)),
		    survey.file,
		    again ? "; taking a backup from another node" :
			survey.sound == 0 ?
			    "; no node is known to have an intact copy" :
			    "");
	return backup_result_json(&(struct backup_result){
	    .needs_backup = { true, again },
	    .corrupt_nodes = survey.corrupt,
	    .text = text });
}
