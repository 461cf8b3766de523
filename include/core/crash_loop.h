/*
 * crash_loop.h - a standby that does not get well.
 *
 * Its PostgreSQL ends by itself again and again.  Counted is what nothing good came
 * after; so many in a row, and the data directory is to blame.  Pure.
 */
#ifndef FAILOVERD_CRASH_LOOP_H
#define FAILOVERD_CRASH_LOOP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/monotime.h"

#define RELAPSE_ENDS	5	/* in a row that are no accident any more */
#define RELAPSE_WELL_MS	10000	/* of streaming, after which it is well */
#define RELAPSE_REST_MS	30000	/* before it is tried once more */

/* All 0: nothing has happened. */
struct relapse {
	uint32_t ends;		/* since it was well */
	monotime_t ended;	/* the last of them */
};

/* Its PostgreSQL has ended, and nobody had asked for that. */
void	relapse_ended(struct relapse *relapse, monotime_t now);

/* Has it ended too often for an accident? */
bool	relapse_is_hopeless(const struct relapse *relapse);

/* ... and is it to be left alone for now? */
bool	relapse_rests(const struct relapse *relapse, monotime_t now);

#endif
