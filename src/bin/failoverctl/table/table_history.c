/*
 * table_history.c - failovers and switchovers: a line each, or all of one.
 *
 * Pure.  "?" is what nobody measured, "-" what does not apply.
 */
#include "table_internal.h"

#include <inttypes.h>
#include <string.h>

#include "../text.h"
#include "core/texts.h"
#include "lib/json_text.h"

/* The names are cut first. */
static const struct column history_columns[] = {
	{ .title = "Began" }, { .title = "From -> to", .shrink_to = 10,
	    .cut = 1 },
	{ .title = "Epoch", .right = true }, { .title = "Cause" },
	{ .title = "Outage", .right = true },
	{ .title = "Detect", .right = true },
	{ .title = "Seal", .right = true },
	{ .title = "Promote", .right = true },
	{ .title = "Commit", .right = true },
};

/* Milliseconds as they are; long ones in words. */
static void
fill_ms(struct cell *cell, const json_t *object, const char *key, bool applies)
{
	char text[TEXT_NUMBER_MAX];
	int64_t ms;

	if (!applies)
		snprintf(cell->text, sizeof(cell->text), "-");
	else if (!table_number(object, key, &ms))
		snprintf(cell->text, sizeof(cell->text), "?");
	else if (ms < 100000)
		snprintf(cell->text, sizeof(cell->text), "%" PRId64, ms);
	else
		snprintf(cell->text, sizeof(cell->text), "%s",
		    text_duration(text, ms));
}

static bool
is_founding(const json_t *item)
{
	return strcmp(json_text(item, "cause"), "founded") == 0;
}

static const char *const keys[] = { "detect_ms", "seal_ms", "promote_ms",
	"first_commit_ms" };

/* Returns the sum of the phases of an outage that were measured. */
static int64_t
measured_ms(const json_t *item)
{
	int64_t sum = 0, ms;

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (table_number(json_object_get(item, "phases"), keys[i], &ms))
			sum += ms;
	return sum;
}

static void
fill_history(struct cell row[GRID_COLUMNS], const json_t *item)
{
	const json_t *phases = json_object_get(item, "phases");
	char from[NAME_MAX_LEN + 1], to[NAME_MAX_LEN + 1], stamp[64];
	bool founding = is_founding(item);
	bool opened = json_flag(item, "opened");
	size_t i;

	table_stamp(item, "time", stamp, sizeof(stamp));
	/* To the minute: the seconds are with the epoch. */
	snprintf(row[0].text, CELL_MAX, "%.16s", stamp);
	table_value(item, "from", "-", from, sizeof(from));
	table_value(item, "to", "-", to, sizeof(to));
	snprintf(row[1].text, CELL_MAX, "%s -> %s", from, to);
	table_value(item, "epoch", "?", row[2].text, CELL_MAX);
	table_value(item, "cause", "?", row[3].text, CELL_MAX);
	fill_ms(&row[4], item, "outage_ms", opened && !founding);
	if (!opened)
		row[4].tone = TONE_ALARM;
	for (i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		fill_ms(&row[5 + i], phases, keys[i], !founding &&
		    (opened || i < 2));
}

/* What may be gone; NULL if nothing is. */
static const char *
loss_of(const json_t *item, char *text, size_t size)
{
	char bytes[TEXT_NUMBER_MAX];
	int64_t lost;

	if (table_text(item, "loss") != NULL) {
		table_value(item, "loss", "?", text, size);
		return text;
	}
	if (!json_flag(item, "opened"))
		return NULL;
	if (!table_number(item, "lost_bytes", &lost)) {
		snprintf(text, size, "an unknown number of commits may be "
		    "lost");
		return text;
	}
	if (lost == 0)
		return NULL;
	snprintf(text, size, "at least %s of WAL may be lost",
	    text_bytes(bytes, lost));
	return text;
}

void
table_history(FILE *out, const json_t *history,
    const struct table_style *style)
{
	struct grid grid;
	const json_t *item;
	char epoch[TEXT_NUMBER_MAX], text[TEXT_MAX_LEN + 1];
	size_t i;

	grid_init(&grid, history_columns, COUNT_OF(history_columns),
	    json_array_size(history), style);
	json_array_foreach(history, i, item)
		fill_history(grid.cell[i], item);
	grid_print(out, &grid);
	json_array_foreach(history, i, item) {
		table_value(item, "epoch", "?", epoch, sizeof(epoch));
		if (loss_of(item, text, sizeof(text)) != NULL)
			table_say(out, style, TONE_ALARM, 2, "%s: %s%s", epoch,
			    text,
			    json_flag(item, "lossy") &&
				    table_text(item, "loss") == NULL ?
				", as accepted by the operator" :
				"");
		if (!json_flag(item, "opened"))
			table_say(out, style, TONE_CARE, 2, "%s: never became "
			    "read-write", epoch);
	}
}

static void
print_phases(FILE *out, const json_t *item)
{
	static const struct { const char *key, *name, *words; } rows[] = {
		{ "detect_ms", "detect", "from the last sign of life to the "
		    "decision" },
		{ "seal_ms", "seal", "until the next primary was chosen" },
		{ "promote_ms", "promote", "until the new primary was "
		    "read-write" },
		{ "first_commit_ms", "commit", "until enough standbys followed "
		    "it for a commit" },
		{ "followers_ms", "follow", "from read-write until all other "
		    "nodes were streaming" },
	};
	const json_t *phases = json_object_get(item, "phases");
	char number[TEXT_NUMBER_MAX];
	bool ordered = strcmp(json_text(item, "cause"), "switchover") == 0;
	size_t i;

	for (i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		table_value(phases, rows[i].key, "?", number, sizeof(number));
		fprintf(out, "  %-8s %6s ms  %s\n",
		    i == 0 && ordered ? "stop" : rows[i].name, number,
		    i == 0 && ordered ? "from the shutdown request until the "
		    "old primary had stopped" : rows[i].words);
	}
}

static void
print_lines(FILE *out, const json_t *item, const char *key,
    const char *title, const struct table_style *style)
{
	const json_t *lines = json_object_get(item, key);

	if (json_array_size(lines) == 0)
		return;
	fprintf(out, "%s:\n", title);
	table_trace(out, lines, 2, style);
}

void
table_epoch(FILE *out, const json_t *item, const struct table_style *style)
{
	const json_t *events = json_object_get(item, "events"), *event;
	char epoch[TEXT_NUMBER_MAX], from[NAME_MAX_LEN + 1];
	char text[TEXT_MAX_LEN + 1];
	char to[NAME_MAX_LEN + 1], why[128], stamp[64], number[32], lsn[32];
	const char *loss = loss_of(item, text, sizeof(text));
	bool opened = json_flag(item, "opened");
	size_t i;

	table_value(item, "epoch", "?", epoch, sizeof(epoch));
	table_value(item, "from", "no node", from, sizeof(from));
	table_value(item, "to", "no node", to, sizeof(to));
	table_value(item, "why", "?", why, sizeof(why));
	table_stamp(item, "time", stamp, sizeof(stamp));
	table_say(out, style, TONE_BOLD, 2, "Epoch %s: from %s to %s, %s",
	    epoch,
	    from, to, stamp);
	table_say(out, style, TONE_NONE, 2, "Cause: %s", why);
	if (!is_founding(item)) {
		table_value(item, "outage_ms", "?", number, sizeof(number));
		if (opened && json_is_number(json_object_get(item, "outage_ms")))
			table_say(out, style, TONE_NONE, 2, "Outage: %s ms, the "
			    "sum of the coordinator's phases", number);
		else if (opened)
			table_say(out, style, TONE_NONE, 2, "Outage: at least %"
			    PRId64 " ms; the coordinator did not measure every "
			    "phase", measured_ms(item));
		else
			table_say(out, style, TONE_ALARM, 2, "Outage: the new "
			    "primary never became read-write");
		print_phases(out, item);
		if (opened)
			table_say(out, style,
			    loss != NULL ? TONE_ALARM : TONE_NONE,
			    2, "Loss: %s", loss != NULL ? loss : "none");
	}
	table_value(item, "timeline", "?", number, sizeof(number));
	table_value(item, "lsn", "?", lsn, sizeof(lsn));
	table_say(out, style, TONE_NONE, 2, "Timeline: %s%s%s", number,
	    strcmp(lsn, "?") != 0 ? " from " : "", strcmp(lsn, "?") != 0 ?
	    lsn : "");
	print_lines(out, item, "evidence", "Evidence", style);
	print_lines(out, item, "decision", "Decision", style);
	if (json_array_size(events) > 0)
		fputs("Events:\n", out);
	json_array_foreach(events, i, event)
		table_event(out, event, style);
}
