/*
 * curves_measure.h - computes the current values for the graphs from the
 * reports that the coordinator has received.
 *
 * Does no I/O and does not affect any decision.
 */
#ifndef FAILOVERD_CURVES_MEASURE_H
#define FAILOVERD_CURVES_MEASURE_H

#include "core/commit_watch.h"
#include "curves.h"

/* State kept between two measurements.  Must be zeroed initially. */
struct curve_meter {
	monotime_t down_since; /* of the primary; "never" while it serves */
	/*
	 * true if all standbys were seen to be caught up before the current lag
	 * began
	 */
	bool was_caught_up;
	/*
	 * time at which a standby began to lag; "never" if no standby is
	 * lagging
	 */
	monotime_t behind_since;
	/* the highest LSN that any standby has flushed in this epoch */
	uint64_t epoch;
	lsn_t acknowledged;
};

/*
 * Stores the current value of each graph series in values, or CURVE_UNKNOWN if
 * a value cannot be determined.
 */
void curves_measure(struct curve_meter *meter, struct commit_wait *commits,
    const struct state *state, const struct view *view, monotime_t now,
    int64_t values[CURVE_COUNT]);

/*
 * Adds the outages recorded in the replicated state to the graph data.  "now"
 * is the current minute.
 */
void curves_note_history(struct curves *curves, const struct state *state,
    int64_t now);

#endif
