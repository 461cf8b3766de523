/*
 * table_grid.c - a grid of cells and a line of prose on a terminal.
 *
 * Owns widths, what is cut first when the terminal is narrow, and colours.
 * Knows nothing of what is shown; never prints an unknown value as a number.
 */
#include "table_internal.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "../text.h"
#include "lib/allocate.h"
#include "lib/clock.h"

static const char *
tone_begin(const struct table_style *style, enum tone tone)
{
	static const char *const code[] = {
		[TONE_NONE] = "", [TONE_BOLD] = "\033[1m",
		[TONE_GOOD] = "\033[32m", [TONE_CARE] = "\033[33m",
		[TONE_ALARM] = "\033[1;31m",
	};

	return style->color ? code[tone] : "";
}

static const char *
tone_end(const struct table_style *style, enum tone tone)
{
	return style->color && tone != TONE_NONE ? "\033[0m" : "";
}

const char *
table_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

void
table_value(const json_t *object, const char *key, const char *unknown,
    char *out, size_t size)
{
	const json_t *value = json_object_get(object, key);

	if (json_is_string(value))
		snprintf(out, size, "%s", json_string_value(value));
	else if (json_is_integer(value))
		snprintf(out, size, "%" JSON_INTEGER_FORMAT,
		    json_integer_value(value));
	else
		snprintf(out, size, "%s", unknown);
	text_clean(out);
}

bool
table_number(const json_t *object, const char *key, int64_t *out)
{
	const json_t *value = json_object_get(object, key);

	*out = 0;
	if (!json_is_number(value))
		return false;
	*out = (int64_t)json_number_value(value);
	return *out >= 0;
}

void
table_stamp(const json_t *object, const char *key, char *out, size_t size)
{
	const json_t *when = json_object_get(object, key);
	int64_t value;

	if (!json_is_number(when)) {
		table_value(object, key, "?", out, size);
		return;
	}
	value = (int64_t)json_number_value(when);
	/* Seconds since 1970, in milli- or microseconds as well. */
	while (value > 100000000000)
		value /= 1000;
	if (*clock_local_text(out, size, "%Y-%m-%d %H:%M:%S", value) == '\0')
		snprintf(out, size, "?");
}

void
table_say(FILE *out, const struct table_style *style, enum tone tone,
    size_t indent, const char *format, ...)
{
	char line[TABLE_LINE_MAX];
	va_list ap;

	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	text_clean(line);
	fputs(tone_begin(style, tone), out);
	text_wrap(out, style->width, indent, line);
	fputs(tone_end(style, tone), out);
}

void
grid_init(struct grid *grid, const struct column *columns, size_t count,
    size_t rows, const struct table_style *style)
{
	memset(grid, 0, sizeof(*grid));
	grid->style = style;
	grid->columns = count;
	grid->rows = rows;
	memcpy(grid->column, columns, count * sizeof(*columns));
	grid->cell = allocate((rows > 0 ? rows : 1) * sizeof(*grid->cell));
}

static size_t
grid_total(const struct grid *grid, size_t gap)
{
	size_t i, total = gap * (grid->columns - 1);

	for (i = 0; i < grid->columns; i++)
		total += grid->column[i].width;
	return total;
}

/* The one to be cut as that number; NULL: no more. */
static struct column *
cut_column(struct grid *grid, unsigned cut)
{
	size_t i;

	for (i = 0; i < grid->columns; i++)
		if (grid->column[i].cut == cut)
			return &grid->column[i];
	return NULL;
}

/* Natural widths, then whatever must shrink; returns the gap. */
static size_t
grid_fit(struct grid *grid)
{
	size_t gap = 2, i, r, columns, total, excess, spare;
	unsigned cut;

	for (i = 0; i < grid->columns; i++) {
		grid->column[i].width = strlen(grid->column[i].title);
		for (r = 0; r < grid->rows; r++) {
			columns = text_columns(grid->cell[r][i].text);
			if (columns > grid->column[i].width)
				grid->column[i].width = columns;
		}
	}
	if (grid_total(grid, gap) > grid->style->width)
		gap = 1;
	for (cut = 1; cut <= grid->columns; cut++) {
		struct column *column = cut_column(grid, cut);

		if (column == NULL)
			break;
		total = grid_total(grid, gap);
		if (total <= grid->style->width)
			break;
		if (column->width <= column->shrink_to)
			continue;
		excess = total - grid->style->width;
		spare = column->width - column->shrink_to;
		column->width -= excess < spare ? excess : spare;
	}
	return gap;
}

static void
grid_print_cell(FILE *out, const struct grid *grid, size_t i,
    const char *text, enum tone tone, size_t gap)
{
	const struct column *column = &grid->column[i];
	char fitted[CELL_MAX];
	size_t pad;

	text_shorten(fitted, sizeof(fitted), text, column->width,
	    grid->style->utf8 ? "\xe2\x80\xa6" : "..");
	pad = column->width - text_columns(fitted);
	if (i > 0)
		fprintf(out, "%*s", (int)gap, "");
	if (column->right)
		fprintf(out, "%*s", (int)pad, "");
	fprintf(out, "%s%s%s", tone_begin(grid->style, tone), fitted,
	    tone_end(grid->style, tone));
	if (!column->right && i + 1 < grid->columns)
		fprintf(out, "%*s", (int)pad, "");
}

void
grid_print(FILE *out, struct grid *grid)
{
	size_t gap = grid_fit(grid), r, i;

	for (i = 0; i < grid->columns; i++)
		grid_print_cell(out, grid, i, grid->column[i].title,
		    TONE_BOLD, gap);
	fputc('\n', out);
	for (r = 0; r < grid->rows; r++) {
		for (i = 0; i < grid->columns; i++)
			grid_print_cell(out, grid, i,
			    grid->cell[r][i].text, grid->cell[r][i].tone,
			    gap);
		fputc('\n', out);
	}
	free(grid->cell);
	grid->cell = NULL;
}
