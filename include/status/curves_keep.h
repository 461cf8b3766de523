/*
 * curves_keep.h - an agent's copy of the last day's graph data (curves.h).
 *
 * The data is kept in memory only.  The coordinator measures it, the other
 * agents fetch it from the coordinator, and a new coordinator fetches it from
 * them.  The data therefore survives as long as any agent keeps running.
 */
#ifndef FAILOVERD_CURVES_KEEP_H
#define FAILOVERD_CURVES_KEEP_H

#include <jansson.h>

#include "consensus/coordinator.h"
#include "consensus/node_asker.h"

struct curve_keeper;
struct outage_keeper;

/* Creates a store for graph data.  The arguments must outlive the store. */
struct curve_keeper *curve_keeper_new(struct coordinator *coordinator,
    const struct node_asker *asker, const struct outage_keeper *outages);
void curve_keeper_beat(struct curve_keeper *keeper);

/*
 * Returns the graph data up to the present, in the format of curves_json().  If
 * minutes is 0, returns the whole day.
 */
json_t *curve_keeper_json(struct curve_keeper *keeper, int64_t minutes);
/*
 * Reports how long commits have been blocked.  now_ms receives the current
 * duration, which only the coordinator knows.  peak_ms receives the maximum
 * over this minute and the previous minute.  A negative value means unknown.
 */
void curve_keeper_no_commit(struct curve_keeper *keeper, int64_t *now_ms,
    int64_t *peak_ms);

#endif
