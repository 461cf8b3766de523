/*
 * pace.h - adapts the failure detection timeouts to the delays actually seen.
 *
 * The agent remembers the longest recent gaps between the primary's heartbeats
 * and between its own main loop iterations.  Where gaps are normally short, a
 * failure can be suspected sooner.  A value that the operator has set is never
 * changed.  `detect` and `hang` are adapted only while they have their default
 * values, and are only ever shortened.  Pure.
 */
#ifndef FAILOVERD_PACE_H
#define FAILOVERD_PACE_H

#include <stdint.h>

#include "core/monotime.h"
#include "core/settings.h"

#define PACE_MINUTES 10 /* how long a gap is remembered */
/* minimum time of measuring before a timeout is adapted */
#define PACE_LEARN_MS 10000

struct pace {		  /* all zero: nothing is known */
	monotime_t since; /* time when the first gap was recorded */
	uint64_t whom;	  /* sender of the last heartbeat */
	monotime_t heard;
	monotime_t minute; /* start of the current minute */
	/* longest gap in each minute, the current minute first */
	int64_t longest_ms[PACE_MINUTES];
};

/* Records that gap_ms passed between two heartbeats or main loop iterations. */
void pace_note(struct pace *pace, int64_t gap_ms, monotime_t now);
/*
 * Records a heartbeat.  whom identifies the sender; when it changes, as with a
 * new primary, the gap before the heartbeat is not counted.
 */
void pace_heartbeat(struct pace *pace, uint64_t whom, monotime_t now);

/* Returns how long a primary may be silent before it is suspected. */
int64_t pace_detect_ms(const struct pace *pace, const struct settings *settings,
    monotime_t now);
/*
 * Returns how long a running PostgreSQL may fail to answer before it is fenced.
 */
int64_t pace_hang_ms(const struct pace *pace, const struct settings *settings,
    monotime_t now);

#endif
