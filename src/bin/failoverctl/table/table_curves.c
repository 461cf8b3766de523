/*
 * table_curves.c - draws the graphs of the last 24 hours in a terminal.
 *
 * Each column shows the maximum of the minutes that it covers, and any value
 * above zero is drawn visibly above zero.  A blank column means that there is
 * no data.
 */
#include "table_internal.h"

#include "../text.h"
#include "lib/clock.h"
#include "lib/json_text.h"

#define COLUMNS_MAX 144
#define LEVELS	    8

static const struct {
	const char *key, *title;
	char *(*words)(char out[TEXT_NUMBER_MAX], int64_t value);
} curves[] = {
	{ "lag_bytes", "Lag in bytes", text_bytes },
	{ "lag_ms", "Lag in time", text_duration },
	{ "no_commit_ms", "Time without a commit", text_duration },
	{ "unacknowledged_bytes", "WAL not acknowledged", text_bytes },
};

/*
 * Returns the maximum of count values starting at index first, and stores its
 * index in *at.  Returns -1 if none of the values is known.
 */
static int64_t
highest(const json_t *values, size_t first, size_t count, size_t *at)
{
	const json_t *value;
	int64_t top = -1;
	size_t i;

	for (i = first; i < first + count; i++) {
		value = json_array_get(values, i);
		if (json_is_integer(value) &&
		    json_integer_value(value) >= top) {
			top = json_integer_value(value);
			*at = i;
		}
	}
	return top;
}

static void
draw(FILE *out, const json_t *values, size_t step, int64_t top, bool utf8)
{
	static const char *const signs[2][LEVELS] = {
		{ "_", ".", ":", "-", "=", "+", "*", "#" },
		{ "_", "\u2582", "\u2583", "\u2584", "\u2585", "\u2586",
		    "\u2587", "\u2588" },
	};
	int64_t value;
	size_t i, at;

	fputs("  |", out);
	for (i = 0; i < json_array_size(values); i += step) {
		int level = 0;

		value = highest(values, i, step, &at);
		if (value > 0)
			level = 1 +
			    (int)((LEVELS - 2) * ((double)value / (double)top));
		fputs(value < 0 ? " " : signs[utf8][level], out);
	}
	fputs("|\n", out);
}

static const char *
minute_text(const json_t *all, size_t number, char text[64])
{
	return clock_local_text(text, 64, "%Y-%m-%d %H:%M",
	    json_number_of(all, "from") + 60 * (int64_t)number);
}

void
table_curves(FILE *out, const json_t *all, const struct table_style *style)
{
	size_t count = json_array_size(json_object_get(all, curves[0].key));
	size_t columns = style->width > 24 ? style->width - 4 : 20, step, i,
	       at = 0;
	char time[64], number[TEXT_NUMBER_MAX];
	const json_t *values;
	int64_t top;

	if (count == 0)
		return;
	columns = columns < COLUMNS_MAX ? columns : COLUMNS_MAX;
	step = (count + columns - 1) / columns;
	table_say(out, style, TONE_BOLD, 2,
	    "Since %s, %zu min per column:", minute_text(all, 0, time), step);
	for (i = 0; i < sizeof(curves) / sizeof(curves[0]); i++) {
		values = json_object_get(all, curves[i].key);
		top = highest(values, 0, count, &at);
		table_say(out, style, TONE_NONE, 2, "%s, highest %s%s%s",
		    curves[i].title,
		    top < 0 ? "?" : curves[i].words(number, top),
		    top > 0 ? " at " : "",
		    top > 0 ? minute_text(all, at, time) : "");
		draw(out, values, step, top, style->utf8);
	}
}
