/*
 * history.h - the failovers and switchovers of the cluster as JSON.
 */
#ifndef FAILOVERD_HISTORY_H
#define FAILOVERD_HISTORY_H

#include <jansson.h>

#include "outages/outage_keeper.h"

/*
 * Returns the given epoch in detail.  If epoch is 0, returns a summary of the
 * newest epochs and outages, each limited by most, and the availability.  The
 * caller owns the result.
 */
json_t *control_history_json(const struct outage_keeper *keeper, uint64_t epoch,
    size_t most);

#endif
