/*
 * run.c - looking rows up.
 */
#include "core/run.h"

#include <assert.h>
#include <stddef.h>

#include "core/promote_steps.h"
#include "core/seal_steps.h"
#include "core/sync_steps.h"

const struct run_row run_over = { 0, 0, 0, 0, "" };

const struct run_row *
run_find(const struct run_table *table, unsigned step, unsigned event)
{
	uint32_t i;

	for (i = 0; i < table->row_count; i++)
		if (table->rows[i].step == step &&
		    table->rows[i].event == event)
			break;
	assert(i < table->row_count);
	return &table->rows[i];
}

const struct run_table *
run_table(uint32_t number)
{
	static const struct run_table *const tables[] = {
		&run_seal_table, &run_promote_table, &run_sync_table
	};

	return number < sizeof(tables) / sizeof(tables[0]) ? tables[number] :
	    NULL;
}
