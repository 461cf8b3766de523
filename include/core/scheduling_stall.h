/*
 * scheduling_stall.h - does this host keep time?
 *
 * A coordinator whose turn comes far too late sees a world that is older than
 * it thinks: what it has heard is old through its own fault.  It goes on
 * looking and decides nothing for two heartbeats, in which everybody reports
 * anew; and one to which that happens
 * again and again would never decide, so it hands over.  Pure.
 */
#ifndef FAILOVERD_SCHEDULING_STALL_H
#define FAILOVERD_SCHEDULING_STALL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/monotime.h"
#include "core/settings.h"

#define LATE_BEATS	10	/* beats that are looked at ... */
#define LATE_OFTEN	3	/* ... and so many late ones are too many */

struct late {			/* all zero: no turn yet */
	monotime_t turn;	/* the last one */
	monotime_t beat;	/* began */
	monotime_t until;	/* nothing is decided before */
	bool now_late;		/* the beat under way has had a late turn */
	uint32_t beats;		/* one bit a beat, the newest lowest: late */
};

/*
 * To be called every turn, coordinator or not, with the settings in force.
 * Turns are several a beat: a gap of two heartbeats, or half of `detect` if
 * that is longer, is far too late.
 */
void	late_turn(struct late *late, const struct settings *settings,
	    monotime_t now);
/* Is the period after a late turn not over yet? */
bool	late_is_holding(const struct late *late, monotime_t now);
/* Was it late on LATE_OFTEN of the last LATE_BEATS beats? */
bool	late_is_often(const struct late *late);

#endif
