/*
 * table_outages.c - the outages in `history`, and the availability at its end.
 */
#include "table_internal.h"

#include <stdlib.h>

#include "../text.h"
#include "lib/json_text.h"

#define LENGTH_MAX   64
#define STAMP_WIDTH  19
#define LENGTH_WIDTH 12
#define TEXT_WIDTH   20 /* at least */

/* Writes "0.23 s", "47.1 s" or "12 min 5 s". */
static const char *
length_text(int64_t ms, char text[TEXT_NUMBER_MAX])
{
	if (ms >= 100000)
		return text_span(text, (ms + 500) / 1000);
	(void)snprintf(text, TEXT_NUMBER_MAX, "%.*f s", ms < 10000 ? 2 : 1,
	    (double)ms / 1000);
	return text;
}

/* Writes the length of an outage, or its bounds if they differ noticeably. */
static const char *
bounds_text(const json_t *outage, char text[LENGTH_MAX])
{
	char one[TEXT_NUMBER_MAX];
	int64_t ms = 0, least = 0, most;

	(void)table_number(outage, "outage_ms", &ms);
	(void)table_number(outage, "least_ms", &least);
	if (!table_number(outage, "most_ms", &most))
		(void)snprintf(text, LENGTH_MAX, "over %s",
		    length_text(least, one));
	else if (least == most || most - least < ms / 50)
		(void)snprintf(text, LENGTH_MAX, "%s", length_text(ms, one));
	else if (least == 0)
		(void)snprintf(text, LENGTH_MAX, "up to %s",
		    length_text(most, one));
	else
		(void)snprintf(text, LENGTH_MAX, "%lld to %lld s",
		    (long long)(least / 1000),
		    (long long)((most + 999) / 1000));
	return text;
}

/* Prints a row whose last column is wrapped within its own width. */
static void
print_row(FILE *out, const char *stamp, const char *length, const char *text,
    const struct table_style *style)
{
	const size_t indent = STAMP_WIDTH + LENGTH_WIDTH + 3;
	const size_t width = style->width > indent + TEXT_WIDTH ?
	    style->width - indent :
	    TEXT_WIDTH;
	char *lines = NULL;
	size_t size;
	FILE *wrapped = open_memstream(&lines, &size);

	if (wrapped == NULL)
		return;
	text_wrap(wrapped, width, 0, text);
	if (fclose(wrapped) == 0) {
		(void)fprintf(out, "%-*s %*s  ", STAMP_WIDTH, stamp,
		    LENGTH_WIDTH, length);
		for (size_t i = 0; i < size; i++) {
			(void)fputc(lines[i], out);
			if (lines[i] == '\n' && i + 1 < size)
				(void)fprintf(out, "%*s", (int)indent, "");
		}
	}
	free(lines);
}

static void
print_outage(FILE *out, const json_t *outage, const struct table_style *style)
{
	char stamp[64], length[LENGTH_MAX], why[TEXT_MAX_LEN + 1];
	char from[NAME_MAX_LEN + 1], text[2 * TEXT_MAX_LEN];
	const char *note = "";
	int64_t least = 0;

	table_stamp(outage, "time", stamp, sizeof(stamp));
	table_value(outage, "why", "?", why, sizeof(why));
	table_value(outage, "from", "?", from, sizeof(from));
	(void)table_number(outage, "least_ms", &least);
	if (json_flag(outage, "ongoing"))
		note = least != 0 ? "; the outage goes on" :
				    "; this node knows of no commit since then";
	(void)snprintf(text, sizeof(text), "%s: %s%s", from, why, note);
	print_row(out, stamp, bounds_text(outage, length), text, style);
}

static void
print_availability(FILE *out, const json_t *availability,
    const struct table_style *style)
{
	const json_t *longest = json_object_get(availability, "longest");
	const double percent = json_number_value(json_object_get(availability,
	    "percent"));
	char since[64], began[64], total[TEXT_NUMBER_MAX], length[LENGTH_MAX];
	int64_t count = 0, ms = 0;

	table_stamp(availability, "since", since, sizeof(since));
	(void)table_number(availability, "outages", &count);
	(void)table_number(availability, "outage_ms", &ms);
	if (count == 0) {
		table_say(out, style, TONE_BOLD, 2,
		    "Availability since %.16s: 100%%, with no outage.", since);
		return;
	}
	/* Rounding down keeps a short outage from showing as 100%. */
	table_say(out, style, TONE_BOLD, 2,
	    "Availability since %.16s: %.4f%%, with %lld outage%s of %s in "
	    "all.",
	    since, (double)(int64_t)(percent * 10000) / 10000, (long long)count,
	    count == 1 ? "" : "s", length_text(ms, total));
	table_stamp(longest, "time", began, sizeof(began));
	table_say(out, style, TONE_NONE, 2,
	    "The longest outage began on %s and lasted %s.", began,
	    bounds_text(longest, length));
}

void
table_outages(FILE *out, const json_t *data, const struct table_style *style)
{
	const json_t *outages = json_object_get(data, "outages");
	const json_t *availability = json_object_get(data, "availability");
	const json_t *outage;
	size_t i;

	if (json_array_size(outages) > 0) {
		(void)fputc('\n', out);
		if (json_array_size(json_object_get(data, "history")) > 1)
			table_say(out, style, TONE_NONE, 0,
			    "Above are the coordinator's phases in ms. Below "
			    "is "
			    "how long no primary took commits. Clients need "
			    "further time to notice and reconnect.");
		print_row(out, "Outage began", "Length", "Primary and cause",
		    style);
	}
	json_array_foreach(outages, i, outage)
		print_outage(out, outage, style);
	if (json_is_object(availability)) {
		(void)fputc('\n', out);
		print_availability(out, availability, style);
	}
}
