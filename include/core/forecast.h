/*
 * forecast.h - how long the next failover will take, from those that were.
 *
 * Pure, and of no influence on any decision: it is shown to an operator.
 */
#ifndef FAILOVERD_FORECAST_H
#define FAILOVERD_FORECAST_H

#include <stdint.h>

#include "core/state.h"

struct forecast_times {
	uint32_t count;		/* reigns measured; 0 = nothing is known */
	uint32_t failovers;	/* of these; 0 = all were switchovers */
	uint32_t act_ms;	/* from the decision to the first commit,
				 * without a wait for the lease: their median */
	uint32_t notice_ms;	/* until the death of a PostgreSQL was acted
				 * upon; MS_UNKNOWN = not measured yet */
};

/*
 * From the reigns that the state remembers: the failovers among them, or,
 * where there was none yet, the switchovers.
 */
void	forecast_measure(const struct state *state,
	    struct forecast_times *times);

#endif
