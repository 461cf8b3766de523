/*
 * run_table.h - for the tests of the machines: every row is reached, and the
 * table can be read.
 */
#ifndef FAILOVERD_RUN_TABLE_H
#define FAILOVERD_RUN_TABLE_H

#include "core/run.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define ROWS_MAX 64
static bool reached[ROWS_MAX];

/* The machine obeyed this row: what follows, after which wait, and why. */
static inline void
obeys(const struct run_table *table, const struct run_row *row, unsigned step,
    unsigned event, unsigned next, unsigned wait_ms, const char *why,
    const char *name)
{
	if (!ok(row->step == step && row->event == event &&
	    row->next == next && row->wait_ms == wait_ms &&
	    strstr(row->why, why) != NULL, "%s", name))
		printf("# got %s, %s -> %s after %u ms: \"%s\"\n",
		    table->step_name(row->step),
		    table->event_name(row->event),
		    table->step_name(row->next), row->wait_ms, row->why);
	if (row >= table->rows && row < table->rows + table->row_count)
		reached[row - table->rows] = true;
}

/* The linker sends the machine's calls of run_find() here; see tests.mk. */
static const struct run_row *looked_up[ROWS_MAX];
const struct run_row *__real_run_find(const struct run_table *, unsigned,
	    unsigned);
const struct run_row *__wrap_run_find(const struct run_table *, unsigned,
	    unsigned);

const struct run_row *
__wrap_run_find(const struct run_table *table, unsigned step, unsigned event)
{
	const struct run_row *row = __real_run_find(table, step, event);

	looked_up[row - table->rows] = row;
	return row;
}

/*
 * For what happens within next(), which does not return its row: the machine
 * must have looked the row up since this was last asked about it.
 */
static inline void
passed(const struct run_table *table, unsigned step, unsigned event)
{
	const size_t row = (size_t)(__real_run_find(table, step, event) -
	    table->rows);

	if (ok(looked_up[row] == &table->rows[row],
	    "%s: \"%s\", %s happened", table->name,
	    table->step_name(step), table->event_name(event)))
		reached[row] = true;
	looked_up[row] = NULL;
}

static inline void
test_table(const struct run_table *table)
{
	uint32_t i, j;
	unsigned k;

	ok(table->row_count <= ROWS_MAX, "%s: %u rows", table->name,
	    table->row_count);
	for (i = 0; i < table->row_count; i++) {
		const struct run_row *row = &table->rows[i];

		ok(reached[i], "%s: \"%s\", %s was passed", table->name,
		    table->step_name(row->step),
		    table->event_name(row->event));
		for (j = 0; j < i; j++)
			if (table->rows[j].step == row->step &&
			    table->rows[j].event == row->event)
				break;
		ok(j == i, "%s: row %u is the only one of its pair",
		    table->name, i);
	}
	for (k = 0; k < table->step_count; k++)
		ok(table->step_name(k)[0] != '\0', "step %u has a name", k);
	for (k = 0; k < table->event_count; k++) {
		for (i = 0; i < table->row_count; i++)
			if (table->rows[i].event == k)
				break;
		ok(i < table->row_count, "%s: \"%s\" happens somewhere",
		    table->name, table->event_name(k));
	}
	ok(strcmp(table->step_name(table->step_count), "unknown") == 0,
	    "a step that is none has no name");
	ok(strcmp(table->event_name(table->event_count), "unknown") == 0,
	    "an event that is none has no name");
}

#endif
