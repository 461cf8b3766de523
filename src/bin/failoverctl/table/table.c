/*
 * table.c - jobs, settings, events and traces as text for a terminal.
 *
 * Pure; the greater tables are in table_*.c, what they share in table_grid.c.
 */
#include "table_internal.h"

#include <string.h>

#include "../text.h"

static const struct column job_columns[] = {
	{ .title = "Job" }, { .title = "Kind" }, { .title = "Node" },
	{ .title = "State" }, { .title = "Step" },
};

static const struct column setting_columns[] = {
	{ .title = "Setting" }, { .title = "Value" }, { .title = "Default" },
	{ .title = "Lowest" }, { .title = "Highest" },
};

static void
print_rejoins(FILE *out, const json_t *rejoins, const struct table_style *style)
{
	const json_t *rejoin;
	size_t i;

	json_array_foreach(rejoins, i, rejoin)
		if (table_text(rejoin, "node") != NULL &&
		    table_text(rejoin, "text") != NULL)
			table_say(out, style, TONE_NONE, 2, "%s is rejoining; %s",
			    table_text(rejoin, "node"),
			    table_text(rejoin, "text"));
}

void
table_jobs(FILE *out, const json_t *data, const struct table_style *style)
{
	static const char *const keys[] = { "id", "kind", "node", "state",
		"step" };
	const json_t *jobs = json_object_get(data, "jobs"), *job;
	const json_t *rejoins = json_object_get(data, "rejoins");
	const size_t columns = sizeof(keys) / sizeof(*keys);
	struct grid grid;
	const char *text;
	char id[TEXT_NUMBER_MAX];
	size_t i, k, line;

	print_rejoins(out, rejoins, style);
	if (json_array_size(jobs) == 0) {
		if (json_array_size(rejoins) == 0)
			fputs("No jobs.\n", out);
		return;
	}
	grid_init(&grid, job_columns, columns, json_array_size(jobs), style);
	json_array_foreach(jobs, i, job)
		for (k = 0; k < columns; k++)
			table_value(job, keys[k], "-", grid.cell[i][k].text,
			    CELL_MAX);
	grid_print(out, &grid);
	json_array_foreach(jobs, i, job) {
		text = table_text(job, "text");
		table_value(job, "id", "?", id, sizeof(id));
		if (text == NULL || text[0] == '\0')
			continue;
		/* What may help stands in a line of its own. */
		line = strcspn(text, "\n");
		table_say(out, style, TONE_NONE, 2, "%s: %.*s", id, (int)line,
		    text);
		if (text[line] != '\0')
			table_say(out, style, TONE_NONE, 2, "%s: HINT: %s", id,
			    text + line + 1);
	}
}

/* A whole command would make its column too wide: it stands below. */
static bool
is_line(const json_t *setting)
{
	return json_object_get(setting, "min") == NULL;
}

static void
print_values(FILE *out, const json_t *settings,
    const struct table_style *style)
{
	static const char *const keys[] = { "name", "value", "default", "min",
		"max" };
	const size_t columns = sizeof(keys) / sizeof(*keys);
	size_t i, k, rows = 0, row = 0;
	const json_t *setting;
	struct grid grid;

	json_array_foreach(settings, i, setting)
		rows += !is_line(setting);
	if (rows == 0)
		return;
	grid_init(&grid, setting_columns, columns, rows, style);
	json_array_foreach(settings, i, setting) {
		for (k = 0; k < columns && !is_line(setting); k++)
			table_value(setting, keys[k], "-",
			    grid.cell[row][k].text, CELL_MAX);
		row += !is_line(setting);
	}
	grid_print(out, &grid);
	fputc('\n', out);
}

void
table_settings(FILE *out, const json_t *settings,
    const struct table_style *style)
{
	const char *help, *value;
	const json_t *setting;
	size_t i;

	print_values(out, settings, style);
	json_array_foreach(settings, i, setting) {
		value = table_text(setting, "value");
		if (is_line(setting) && value != NULL)
			table_say(out, style, TONE_NONE, 4, "%s %s%s",
			    table_text(setting, "name"), value[0] == '\0' ?
			    "is unset" : "= ", value);
	}
	json_array_foreach(settings, i, setting) {
		help = table_text(setting, "help");
		if (help != NULL)
			table_say(out, style, TONE_NONE, 4, "%s: %s",
			    table_text(setting, "name"), help);
	}
}

void
table_event(FILE *out, const json_t *event, const struct table_style *style)
{
	const char *text = table_text(event, "text");
	char stamp[64];

	table_stamp(event, "time", stamp, sizeof(stamp));
	table_say(out, style, TONE_NONE, text_columns(stamp) + 1, "%s %s",
	    stamp,
	    text != NULL ? text : "?");
}

void
table_decision(FILE *out, const json_t *last, const struct table_style *style)
{
	const char *what = table_text(last, "what");
	char stamp[64];

	if (what == NULL)
		return;
	table_stamp(last, "time", stamp, sizeof(stamp));
	fputc('\n', out);
	table_say(out, style, TONE_NONE, 4, "Last decision%s%s: %s",
	    stamp[0] != '?' ? ", " : "", stamp[0] != '?' ? stamp : "", what);
	table_trace(out, json_object_get(last, "trace"), 2, style);
}

void
table_trace(FILE *out, const json_t *trace, size_t indent,
    const struct table_style *style)
{
	const json_t *line;
	size_t i, blanks;
	char text[TABLE_LINE_MAX];

	json_array_foreach(trace, i, line) {
		if (!json_is_string(line))
			continue;
		snprintf(text, sizeof(text), "%s", json_string_value(line));
		text_clean(text);
		/* A trace indents what belongs to the line before. */
		blanks = indent + strspn(text, " ");
		fprintf(out, "%*s", (int)blanks, "");
		text_wrap(out, style->width > 2 * blanks ?
		    style->width - blanks : style->width,
		    blanks > indent + 2 ? blanks + 2 : indent + 4, text);
	}
}
