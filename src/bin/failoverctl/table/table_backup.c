/*
 * table_backup.c - prints the output of `backup list`.
 */
#include <string.h>

#include "../backup_cli.h"
#include "../text.h"
#include "../when.h"
#include "core/backup_outcome.h"
#include "core/texts.h"
#include "table_internal.h"

/* Returns a caveat if restoring the archived period may not work, or NULL. */
static const char *
doubt_about(const json_t *repository)
{
	const json_t *backup;
	size_t i;

	if (json_number_of(json_object_get(repository, "test"), "failures") > 0)
		return ", but a restore may fail";
	json_array_foreach(repository_contents_read(repository).backups, i,
	    backup)
		if (json_flag(backup, "restorable"))
			return json_flag(backup, "damaged") ?
			    ", but a restore may have corrupt pages" :
			    NULL;
	return NULL;
}

static void
print_windows(FILE *out, const json_t *repository,
    const struct table_style *style)
{
	const struct repository_contents contents =
	    repository_contents_read(repository);
	const json_t *windows = contents.windows, *window;
	const char *doubt = doubt_about(repository);
	const char *first = doubt == NULL ? "restorable" : "archived";
	char text[2][WHEN_TEXT_MAX];
	size_t i;

	if (contents.error != NULL)
		table_say(out, style, TONE_ALARM, 2, "%s", contents.error);
	else if (json_array_size(windows) == 0)
		table_say(out, style, TONE_ALARM, 2, "nothing can be restored");
	json_array_foreach(windows, i, window)
		table_say(out, style,
		    i == 0 && doubt == NULL ? TONE_GOOD : TONE_CARE, 2,
		    "%s from %s to %s%s", i > 0 ? "after a gap," : first,
		    when_text(json_number_of(window, "from_us") + 999999,
			text[0]),
		    when_text(json_number_of(window, "to_us"), text[1]),
		    doubt != NULL ? doubt : "");
	if (i > 0 && contents.estimated)
		table_say(out, style, TONE_NONE, 2,
		    "the end time shown is when the last WAL file was "
		    "archived; the last commit may be earlier");
}

static void
print_test(FILE *out, const json_t *repository, const struct table_style *style)
{
	const json_t *test = json_object_get(repository, "test");
	const json_t *running = json_object_get(repository, "running");
	const double time = json_number_value(json_object_get(test, "time"));
	char when[WHEN_TEXT_MAX], took[TEXT_NUMBER_MAX];

	if (json_number_of(test, "failures") > 0)
		table_say(out, style, TONE_ALARM, 2,
		    "the last restore test "
		    "failed: %s",
		    json_text(test, "text"));
	else if (time > 0)
		table_say(out, style, TONE_NONE, 2, "tested %s, %s",
		    when_text((int64_t)(time * 1e6), when),
		    text_duration(took,
			(json_number_of(test, "seconds") + 1) * 1000));
	else
		table_say(out, style, TONE_CARE, 2, "never tested");
	if (strcmp(json_text(running, "what"),
		backup_job_name(BACKUP_JOB_TEST)) == 0)
		table_say(out, style, TONE_NONE, 2,
		    "a restore test is running "
		    "on %s",
		    json_text(running, "node"));
	else if (outcome_had_no_room(json_text(test, "text")))
		table_say(out, style, TONE_CARE, 2, "%s",
		    json_text(test, "text"));
}

static void
print_damage(FILE *out, const json_t *backup, const struct table_style *style)
{
	const json_t *files = json_object_get(backup, "corrupt_files");
	const char *first = json_string_value(json_array_get(files, 0));
	char when[WHEN_TEXT_MAX], node[CELL_MAX], more[64] = "";

	table_value(backup, "node", "an unknown node", node, sizeof(node));
	if (json_array_size(files) > 1)
		snprintf(more, sizeof(more),
		    " and %zu more (--format json lists them)",
		    json_array_size(files) - 1);
	table_say(out, style, TONE_ALARM, 2,
	    "the backup of %s from %s has corrupt pages in %s%s",
	    when_text(json_number_of(backup, "taken_us"), when), node,
	    first != NULL ? first : "an unknown file", more);
}

static void
print_warnings(FILE *out, const json_t *repository,
    const struct table_style *style)
{
	const char *last = outcome_warning(json_text(json_object_get(repository,
							 "backup"),
	    "text"));
	const json_t *one;
	size_t i;

	if (last != NULL)
		table_say(out, style, TONE_CARE, 2,
		    "the last backup succeeded, but %s", last);
	json_array_foreach(repository_contents_read(repository).warnings, i,
	    one)
		if (json_is_string(one))
			table_say(out, style, TONE_CARE, 2,
			    OUTCOME_WARNING "%s", json_string_value(one));
	json_array_foreach(repository_contents_read(repository).backups, i, one)
		if (json_flag(one, "damaged"))
			print_damage(out, one, style);
}

static void
fill_row(struct cell *row, const json_t *backup)
{
	const json_t *epochs = json_object_get(backup, "epochs");
	const size_t count = json_array_size(epochs);
	const char *kind = json_text(backup, "kind");

	when_text(json_number_of(backup, "taken_us"), row[0].text);
	snprintf(row[1].text, CELL_MAX, "%s",
	    strcmp(kind, "incr") == 0	  ? "incremental" :
		strcmp(kind, "diff") == 0 ? "differential" :
					    "full");
	text_bytes(row[2].text, json_number_of(backup, "stored_bytes"));
	text_bytes(row[3].text, json_number_of(backup, "wal_bytes"));
	table_value(backup, "node", "?", row[4].text, CELL_MAX);
	if (count == 1)
		snprintf(row[5].text, CELL_MAX, "%lld",
		    json_integer_value(json_array_get(epochs, 0)));
	else if (count > 1)
		snprintf(row[5].text, CELL_MAX, "%lld-%lld",
		    json_integer_value(json_array_get(epochs, 0)),
		    json_integer_value(json_array_get(epochs, count - 1)));
	if (!json_flag(backup, "restorable"))
		row[6] = (struct cell){ "WAL missing", TONE_ALARM };
	else if (json_flag(backup, "damaged"))
		row[6] = (struct cell){ "damaged", TONE_ALARM };
}

void
table_backups(FILE *out, const json_t *repository,
    const struct table_style *style)
{
	static const struct column columns[] = { { .title = "Taken" },
		{ .title = "Kind" }, { .title = "Size", .right = true },
		{ .title = "WAL", .right = true }, { .title = "Node" },
		{ .title = "Epochs" }, { .title = "" } };
	const json_t *backups = repository_contents_read(repository).backups,
		     *backup;
	const json_t *setup = json_object_get(repository, "setup");
	char kept[48] = "according to its options";
	struct grid grid;
	size_t i;

	if (json_number_of(setup, "keep_days") != 0)
		snprintf(kept, sizeof(kept), "%lld d",
		    json_number_of(setup, "keep_days"));
	table_say(out, style, TONE_BOLD, 2,
	    "%s: full %s, incremental %s, kept %s", json_text(setup, "place"),
	    json_text(setup, "full"), json_text(setup, "incremental"), kept);
	print_windows(out, repository, style);
	print_test(out, repository, style);
	print_warnings(out, repository, style);
	if (json_array_size(backups) == 0)
		return;
	grid_init(&grid, columns, COUNT_OF(columns), json_array_size(backups),
	    style);
	json_array_foreach(backups, i, backup)
		fill_row(grid.cell[i], backup);
	grid_print(out, &grid);
}
