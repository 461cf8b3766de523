/*
 * table_sites.c - the table "If it is lost" of `status`.
 *
 * The last column is a sentence.  It is continued on further rows, and never cut.
 */
#include "table_internal.h"

#include <string.h>

#include "../text.h"
#include "lib/json_text.h"

#define NODES_WIDTH	   24
#define SENTENCE_WIDTH_MIN 24

enum {
	COL_SITE,
	COL_NODES,
	COL_VOTES,
	COL_LOST,
	COLUMN_COUNT
};

static const struct column columns[] = {
	[COL_SITE] = { .title = "Site" },
	[COL_NODES] = { .title = "Nodes" },
	[COL_VOTES] = { .title = "Votes", .right = true },
	[COL_LOST] = { .title = "If it is lost" },
};

/* Moves the words that fit into the cell, which may be NULL; returns the rest. */
static const char *
take_words(const char *text, size_t width, struct cell *cell)
{
	size_t len = strcspn(text, " ");

	while (text[len] != '\0' &&
	    len + 1 + strcspn(text + len + 1, " ") <= width)
		len += 1 + strcspn(text + len + 1, " ");
	if (cell != NULL) {
		snprintf(cell->text, sizeof(cell->text), "%.*s", (int)len,
		    text);
		text_clean(cell->text);
	}
	return text + len + (text[len] != '\0');
}

/* Returns the number of rows.  Only counts them if rows is NULL. */
static size_t
fill_site(struct cell (*rows)[GRID_COLUMNS], const json_t *site, size_t width)
{
	const json_t *forecast = json_object_get(site, "if_lost");
	const char *sentence = json_text(forecast, "text");
	char joined[TABLE_LINE_MAX];
	const char *nodes = json_join(json_object_get(site, "nodes"), " ",
	    joined, TABLE_LINE_MAX);
	size_t count = 0;

	if (rows != NULL) {
		table_value(site, "name", "?", rows[0][COL_SITE].text,
		    CELL_MAX);
		table_value(site, "votes", "?", rows[0][COL_VOTES].text,
		    CELL_MAX);
	}
	do {
		nodes = take_words(nodes, NODES_WIDTH,
		    rows != NULL ? &rows[count][COL_NODES] : NULL);
		sentence = take_words(sentence, width,
		    rows != NULL ? &rows[count][COL_LOST] : NULL);
		count++;
	} while (nodes[0] != '\0' || sentence[0] != '\0');
	return count;
}

static size_t
at_least(size_t least, size_t value)
{
	return value > least ? value : least;
}

/* Returns the width that the other columns and the gaps leave. */
static size_t
sentence_width(const json_t *sites, size_t total)
{
	size_t name = strlen("Site"), nodes = strlen("Nodes"), used;
	char joined[TABLE_LINE_MAX];

	for (size_t i = 0; i < json_array_size(sites); i++) {
		const json_t *site = json_array_get(sites, i);

		name = at_least(name, strlen(json_text(site, "name")));
		nodes = at_least(nodes,
		    strnlen(json_join(json_object_get(site, "nodes"), " ",
				joined, TABLE_LINE_MAX),
			NODES_WIDTH));
	}
	used = name + nodes + strlen("Votes") + (size_t)2 * COL_LOST;
	total = at_least(used + SENTENCE_WIDTH_MIN, total) - used;
	return total < CELL_MAX ? total : CELL_MAX - 1;
}

void
table_sites(FILE *out, const json_t *sites, const struct table_style *style)
{
	const size_t width = sentence_width(sites, style->width);
	struct grid grid;
	size_t rows = 0;

	for (size_t i = 0; i < json_array_size(sites); i++)
		rows += fill_site(NULL, json_array_get(sites, i), width);
	if (rows == 0)
		return;
	grid_init(&grid, columns, COLUMN_COUNT, rows, style);
	rows = 0;
	for (size_t i = 0; i < json_array_size(sites); i++)
		rows += fill_site(grid.cell + rows, json_array_get(sites, i),
		    width);
	fputc('\n', out);
	grid_print(out, &grid);
}
