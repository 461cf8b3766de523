/*
 * table_internal.h - what the table*.c share: grids, tones, values of JSON.
 */
#ifndef FAILOVERCTL_TABLE_INTERNAL_H
#define FAILOVERCTL_TABLE_INTERNAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "core/limits.h"
#include "table.h"

#define GRID_COLUMNS	10
#define CELL_MAX	(ADDRESS_MAX_LEN + 25)	/* "[host]:port" */
#define TABLE_LINE_MAX	4096

enum tone { TONE_NONE, TONE_BOLD, TONE_GOOD, TONE_CARE, TONE_ALARM };

struct cell {
	char text[CELL_MAX];
	enum tone tone;
};

struct column {
	const char *title;
	size_t shrink_to;	/* may be cut down to this ... */
	unsigned cut;		/* ... as the 1st, 2nd; 0 = never */
	bool right;
	size_t width;
};

struct grid {
	const struct table_style *style;
	size_t columns, rows;
	struct column column[GRID_COLUMNS];
	struct cell (*cell)[GRID_COLUMNS];
};

/* Empty cells, to be filled by the caller. */
void	grid_init(struct grid *grid, const struct column *columns,
	    size_t count, size_t rows, const struct table_style *style);

/* With its titles, as narrow as the style asks; frees the cells. */
void	grid_print(FILE *out, struct grid *grid);

/* The text of a key, NULL if it is no text. */
const char *table_text(const json_t *object, const char *key);

/* Text or number of a key, made safe to print; unknown if it is neither. */
void	table_value(const json_t *object, const char *key,
	    const char *unknown, char *out, size_t size);

/* A number of a key; false if it is not known. */
bool	table_number(const json_t *object, const char *key, int64_t *out);

/* The value of a key as local time; "?" when there is none. */
void	table_stamp(const json_t *object, const char *key, char *out,
	    size_t size);

/* A line of prose, wrapped, in one tone. */
void	table_say(FILE *out, const struct table_style *style,
	    enum tone tone, size_t indent, const char *format, ...)
	    __attribute__((format(printf, 5, 6)));

/* These print the table of the nodes of a status, and a line for each. */
void	table_nodes(FILE *out, const json_t *nodes,
	    const struct table_style *style);
void	table_details(FILE *out, const json_t *nodes,
	    const struct table_style *style);

/* Prints the table "If it is lost", unless the status has no sites. */
void	table_sites(FILE *out, const json_t *sites,
	    const struct table_style *style);

#endif
