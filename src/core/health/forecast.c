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

/*
 * The seal after a lost host may have lasted until the old lease expired.  A
 * forecast adds that wait by itself, where it applies.
 */
static uint32_t
act_ms(const struct state *state, const struct record *record)
{
	bool waited = record->cause == CAUSE_SILENCE &&
	    state_waits_for_lease(state);

	return record_add_ms(waited ? 0 : record->seal_ms,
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
		ms = act_ms(state, &state->reigns[i].record);
		if (ms != MS_UNKNOWN)
			insert(sorted, count++, ms);
	}
	return count;
}

void
forecast_measure(const struct state *state, struct forecast_times *times)
{
	uint32_t sorted[LEDGER_MAX], i, count = 0;

	memset(times, 0, sizeof(*times));
	times->failovers = collect(state, is_failover, sorted);
	times->count = times->failovers;
	if (times->count == 0)
		times->count = collect(state, is_switchover, sorted);
	times->act_ms = median(sorted, times->count);
	for (i = 0; i < state->reign_count; i++)
		if (is_failover(&state->reigns[i]) &&
		    state->reigns[i].record.cause == CAUSE_CRASH &&
		    state->reigns[i].record.detect_ms != MS_UNKNOWN)
			insert(sorted, count++,
			    state->reigns[i].record.detect_ms);
	times->notice_ms = median(sorted, count);
}
