/*
 * forecast.c - how long the next failover will take, from those that were.
 *
 * Medians, because one failover at a bad moment says little about the next.
 * Must never make a number out of what nobody measured.
 */
#include "core/forecast.h"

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

static bool
is_crash(const struct reign *reign)
{
	return reign->opened && reign->record.cause == CAUSE_CRASH;
}

/* The lower one of an even number: it was measured, a mean was not. */
static uint32_t
median(const struct state *state, bool (*wanted)(const struct reign *),
    bool of_detection, uint32_t *count)
{
	uint32_t sorted[LEDGER_MAX], at;

	*count = 0;
	for (uint32_t i = 0; i < state->reign_count; i++) {
		const struct record *record = &state->reigns[i].record;
		const uint32_t ms = of_detection ? record->detect_ms :
		    act_ms(state, record);

		if (!wanted(&state->reigns[i]) || ms == MS_UNKNOWN)
			continue;
		for (at = (*count)++; at > 0 && sorted[at - 1] > ms; at--)
			sorted[at] = sorted[at - 1];
		sorted[at] = ms;
	}
	return *count == 0 ? MS_UNKNOWN : sorted[(*count - 1) / 2];
}

void
forecast_measure(const struct state *state, struct forecast_times *times)
{
	uint32_t crashes;

	times->notice_ms = median(state, is_crash, true, &crashes);
	times->act_ms = median(state, is_failover, false, &times->count);
	times->failovers = times->count;
	if (times->count == 0)
		times->act_ms = median(state, is_switchover, false,
		    &times->count);
}
