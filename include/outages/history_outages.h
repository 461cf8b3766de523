/*
 * history_outages.h - the outages of the cluster and its availability as JSON.
 */
#ifndef FAILOVERD_HISTORY_OUTAGES_H
#define FAILOVERD_HISTORY_OUTAGES_H

#include <jansson.h>

#include "outages/outage_keeper.h"

/* Describes one outage.  The caller owns the result. */
json_t *history_outage_json(const struct outage_entry *entry, bool ongoing);

/*
 * Adds "outages", with the newest outages limited by most, and "availability"
 * to an object.
 */
void history_add_outages(json_t *data, const struct outage_keeper *keeper,
    size_t most);

#endif
