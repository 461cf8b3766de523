/*
 * crash_loop.c - a standby that does not get well: an accident, or its data?
 */
#include "core/crash_loop.h"

#include "core/mutant.h"

void
relapse_ended(struct relapse *relapse, monotime_t now)
{
	if (relapse->ends < UINT32_MAX)
		relapse->ends++;
	relapse->ended = now;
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
