/*
 * forecast.c - how long the next failover will take, from those that were.
 *
 * Medians, because one failover at a bad moment says little about the next.
 * Must never make a number out of what nobody measured.
 */
#include "core/forecast.h"

#include <string.h>

static bool
is_failover(const struct reign *reign)
{
	switch (reign->record.cause) {
	case CAUSE_CRASH:
	case CAUSE_HANG:
	case CAUSE_STOPPED:
	case CAUSE_SILENCE:
	case CAUSE_OPERATOR:
		return reign->opened;
	default:
		return false;
	}
}

static bool
is_switchover(const struct reign *reign)
{
	return reign->opened && reign->record.cause == CAUSE_SWITCHOVER;
}

static uint32_t
act_ms(const struct record *record)
{
	return record_add_ms(record->seal_ms,
	    record_add_ms(record->promote_ms, record->commit_ms));
}

static void
insert(uint32_t *sorted, uint32_t count, uint32_t value)
{
	uint32_t i;

	for (i = count; i > 0 && sorted[i - 1] > value; i--)
		sorted[i] = sorted[i - 1];
	sorted[i] = value;
}

/* The lower one of an even number: it was measured, a mean was not. */
static uint32_t
median(const uint32_t *sorted, uint32_t count)
{
	return count == 0 ? MS_UNKNOWN : sorted[(count - 1) / 2];
}

static uint32_t
collect(const struct state *state, bool (*wanted)(const struct reign *),
    uint32_t *sorted)
{
	uint32_t i, ms, count = 0;

	for (i = 0; i < state->reign_count; i++) {
		if (!wanted(&state->reigns[i]))
			continue;
		ms = act_ms(&state->reigns[i].record);
		if (ms != MS_UNKNOWN)
			insert(sorted, count++, ms);
	}
	return count;
}

void
forecast_make(const struct state *state, struct forecast *forecast)
{
	uint32_t sorted[LEDGER_MAX], i, count = 0;

	memset(forecast, 0, sizeof(*forecast));
	forecast->failovers = collect(state, is_failover, sorted);
	forecast->count = forecast->failovers;
	if (forecast->count == 0)
		forecast->count = collect(state, is_switchover, sorted);
	forecast->act_ms = median(sorted, forecast->count);
	for (i = 0; i < state->reign_count; i++)
		if (is_failover(&state->reigns[i]) &&
		    state->reigns[i].record.cause == CAUSE_CRASH &&
		    state->reigns[i].record.detect_ms != MS_UNKNOWN)
			insert(sorted, count++,
			    state->reigns[i].record.detect_ms);
	forecast->notice_ms = median(sorted, count);
}
