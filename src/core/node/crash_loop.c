/*
 * crash_loop.c - a standby that does not get well: an accident, or its data?
 */
#include "core/crash_loop.h"

#include "core/mutant.h"

/* A moment without new WAL is no standstill. */
#define STILL_MS	2000

void
relapse_ended(struct relapse *relapse, monotime_t now)
{
	if (relapse->ends < UINT32_MAX)
		relapse->ends++;
	relapse->ended = now;
	relapse->well = relapse->still = relapse->reached = monotime_never();
}

static void
note_health(struct relapse *relapse, bool streams, monotime_t now)
{
	if (!streams || monotime_diff_ms(now, relapse->still) > STILL_MS)
		relapse->well = monotime_never();
	else if (monotime_is_never(relapse->well))
		relapse->well = now;
	else if (monotime_diff_ms(now, relapse->well) >= RELAPSE_WELL_MS)
		relapse->ends = 0;
}

bool
relapse_is_stuck(struct relapse *relapse, const struct relapse_look *look,
    monotime_t now)
{
	if (look->streams)
		relapse->reached = now;
	if (monotime_is_never(relapse->still) ||
	    look->end.value != relapse->end.value ||
	    look->end.value >= look->there.value)
		relapse->still = now;
	relapse->end = look->end;
	note_health(relapse, look->streams, now);
	return monotime_diff_ms(now, relapse->still) >= look->limit_ms &&
	    !monotime_is_never(relapse->reached) &&
	    monotime_diff_ms(now, relapse->reached) <= look->limit_ms / 4;
}

bool
relapse_is_hopeless(const struct relapse *relapse)
{
	return relapse->ends >= RELAPSE_ENDS && !RULE_OFF("ends-counted");
}

bool
relapse_rests(const struct relapse *relapse, monotime_t now)
{
	return relapse_is_hopeless(relapse) &&
	    monotime_diff_ms(now, relapse->ended) < RELAPSE_REST_MS;
}
