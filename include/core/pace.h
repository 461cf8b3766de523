/*
 * pace.h - how long is this agent to wait for somebody who is silent?
 *
 * Remembers the longest gaps between signs of life of the last minutes, of the
 * primary as this agent hears it, and of its own turns: where they are short a
 * longer one means something.  What the operator has set is never touched; only
 * where `detect` or `hang` are what they are by themselves, is less waited for,
 * and never more.  Pure.
 */
#ifndef FAILOVERD_PACE_H
#define FAILOVERD_PACE_H

#include <stdint.h>

#include "core/monotime.h"
#include "core/settings.h"

#define PACE_MINUTES	10	/* that a gap is remembered */
#define PACE_LEARN_MS	10000	/* nothing is concluded from less */

struct pace {			/* all zero: nothing is known */
	monotime_t since;	/* the first gap */
	uint64_t whom;		/* the last sign was of, and came ... */
	monotime_t heard;
	monotime_t minute;	/* began */
	int64_t longest_ms[PACE_MINUTES];	/* the present one first */
};

/* Somebody was silent for so long, and is there. */
void	pace_note(struct pace *pace, int64_t gap_ms, monotime_t now);
/*
 * A sign of life that comes with every beat.  whom: any number that changes
 * whenever a gap is nobody's fault, as with another primary.
 */
void	pace_hear(struct pace *pace, uint64_t whom, monotime_t now);

/* Silence after which a primary is suspected. */
int64_t	pace_detect_ms(const struct pace *pace,
	    const struct settings *settings, monotime_t now);
/* No answer at all from a living PostgreSQL before it is fenced. */
int64_t	pace_hang_ms(const struct pace *pace,
	    const struct settings *settings, monotime_t now);

#endif
