/*
 * list.c - finds the backups and the restorable periods of each repository, for
 * `backup list`.
 */

#include "new_cluster.h"

/*
 * Windows arrive newest first.  A window that reaches the start of the next
 * later one is merged with it.
 */
static void
add_window(json_t *windows, const struct recovery_window *window)
{
	json_t *later = json_array_get(windows, 0);

	if (later != NULL && json_number_of(later, "from_us") <= window->to_us)
		json_object_set_new(later, "from_us",
		    json_integer(window->from_us));
	else
		json_array_insert_new(windows, 0,
		    json_pack("{s:I,s:I}", "from_us",
			(json_int_t)window->from_us, "to_us",
			(json_int_t)window->to_us));
}

/*
 * Returns the epochs whose WAL lies between a backup and the next backup, or
 * the present.  A backup from before the cluster was created has none.
 */
static json_t *
epochs_json(const struct backup_run *run, const struct backup *backup,
    bool is_last)
{
	json_t *epochs = json_array(), *reign;
	json_int_t timeline;
	size_t i;

	json_array_foreach(json_object_get(run->cluster, "ledger"), i, reign) {
		if (json_number_of(reign, "epoch") == 1 &&
		    json_number_of(reign, "time_us") > backup->ready_us)
			break;
		timeline = json_number_of(reign, "timeline");
		if (timeline >= backup->timeline &&
		    (is_last || timeline <= backup[1].timeline))
			json_array_append(epochs,
			    json_object_get(reign, "epoch"));
	}
	return epochs;
}

static int64_t
wal_bytes(const struct catalog *catalog, const struct backup *backup,
    bool is_last)
{
	const struct wal_range first = { backup->timeline, backup->start,
		{ 0 } };
	const struct wal_range next = { backup[!is_last].timeline,
		backup[!is_last].start, { 0 } };
	struct wal_range range;
	int64_t bytes = 0;
	size_t i;

	for (i = 0; i < catalog->segments.count; i++) {
		range = catalog->segments.ranges[i];
		if (wal_is_history(range) || range.timeline < first.timeline ||
		    (!is_last && range.timeline > next.timeline))
			continue;
		if (range.timeline == first.timeline)
			range.from = lsn_max(range.from, first.from);
		if (!is_last && range.timeline == next.timeline &&
		    range.to.value > next.from.value)
			range.to = next.from;
		if (range.to.value > range.from.value)
			bytes += (int64_t)(range.to.value - range.from.value);
	}
	return bytes;
}

static json_t *
backups_json(struct catalog *catalog)
{
	json_t *list = json_array();

	for (size_t i = 0; i < catalog->count; i++) {
		const struct backup *backup = &catalog->backups[i];
		const bool is_last = i + 1 == catalog->count;

		json_array_append_new(list,
		    json_pack("{s:s,s:s,s:I,s:I,s:I,s:I,s:s,s:o,s:b,s:b,s:o*}",
			"label", backup->label, "kind", backup->kind,
			"taken_us", (json_int_t)backup->ready_us, "bytes",
			(json_int_t)backup->bytes, "stored_bytes",
			(json_int_t)backup->stored_bytes, "wal_bytes",
			(json_int_t)wal_bytes(catalog, backup, is_last), "node",
			backup->node, "epochs",
			epochs_json(catalog->repo.run, backup, is_last),
			"restorable", 0, "damaged", backup->damaged,
			"corrupt_files",
			backup->damaged ?
			    pgbackrest_corrupt_files(&catalog->repo,
				backup->label) :
			    NULL));
	}
	return list;
}

static int
find_windows(struct catalog *catalog, json_t *backups, json_t *windows)
{
	static struct timeline_branch branch;
	struct recovery_window window;
	size_t i;
	int more;

	for (more = branch_current(catalog, &branch); more == 1;
	     more = branch_previous(&branch)) {
		for (i = 0; i < catalog->count; i++)
			if (branch_can_use(&branch, &catalog->backups[i]))
				json_object_set_new(json_array_get(backups, i),
				    "restorable", json_true());
		window.first = NULL;
		while (branch_next_window(&branch, &window)) {
			if (branch_measure_or_estimate(&branch, &window) != 0)
				return -1;
			if (window.to_us != 0)
				add_window(windows, &window);
		}
	}
	return more;
}

/* Adds the backups and windows of the catalog's database and of earlier ones. */
static int
add_databases(struct catalog *catalog, struct repository_contents *contents)
{
	int more = 1;

	for (; more == 1; more = catalog_read_previous(catalog)) {
		json_auto_t *backups = backups_json(catalog);
		json_t *backup;
		size_t i;

		if (find_windows(catalog, backups, contents->windows) != 0)
			return -1;
		json_array_foreach(backups, i, backup) {
			json_object_set_new(backup, "major",
			    json_integer(catalog->major));
			json_array_insert(contents->backups, i, backup);
		}
	}
	return more;
}

static json_t *
repository_json(struct backup_run *run, size_t number)
{
	static struct catalog catalog;

	run->warnings[0] = '\0';
	if (catalog_open(run, number, &catalog) == 0) {
		json_auto_t *backups = json_array();
		json_auto_t *windows = json_array();
		json_auto_t *warnings = warnings_json(run);
		struct repository_contents contents = { .backups = backups,
			.windows = windows,
			.warnings = warnings,
			.estimated = !branch_can_measure(run) };

		if (add_databases(&catalog, &contents) == 0)
			return repository_contents_json(&contents);
	}
	return MESSAGE_JSON_OF(repository_contents, .error = run->errmsg);
}

json_t *
verb_list(struct backup_run *run)
{
	json_auto_t *list = json_array();

	for (size_t i = 0; i < json_array_size(run->request.repositories); i++)
		json_array_append_new(list, repository_json(run, i));
	return repository_list_json(&(struct repository_list){ list });
}
