/*
 * crash_loop.h - a standby that does not get well.
 *
 * Its PostgreSQL ends by itself again and again, or runs and does not get on
 * though its upstream lets it in.  Counted is what nothing good came after; so
 * many in a row, and the data directory is to blame.  Pure.
 */
#ifndef FAILOVERD_CRASH_LOOP_H
#define FAILOVERD_CRASH_LOOP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lsn.h"
#include "core/monotime.h"

#define RELAPSE_ENDS	5	/* in a row that are no accident any more */
#define RELAPSE_WELL_MS	10000	/* of streaming, after which it is well */
#define RELAPSE_REST_MS	30000	/* before it is tried once more */

/* All 0: nothing has happened. */
struct relapse {
	uint32_t ends;		/* since it was well */
	monotime_t ended;	/* the last of them */
	monotime_t well;	/* streams since then and gets on; never = no */
	lsn_t end;		/* of its WAL ... */
	monotime_t still;	/* ... which lacks some since then */
	monotime_t reached;	/* it was last seen to stream */
};

/* A running standby at one look. */
struct relapse_look {
	bool streams;
	lsn_t end;		/* of its WAL */
	lsn_t there;		/* of its upstream's, when that said so last */
	int64_t limit_ms;	/* setting: it must be streaming within */
};

/* Its PostgreSQL has ended, and nobody had asked for that. */
void	relapse_ended(struct relapse *relapse, monotime_t now);

/*
 * Every look.  True: it is let in, and for limit_ms has got nothing of what
 * there is; only a start may help, and is to be counted as an end.  One that
 * does not reach its upstream is left alone: its readers would lose their sessions for
 * nothing.
 */
bool	relapse_is_stuck(struct relapse *relapse,
	    const struct relapse_look *look, monotime_t now);

/* Has it ended too often for an accident? */
bool	relapse_is_hopeless(const struct relapse *relapse);

/* ... and is it to be left alone for now? */
bool	relapse_rests(const struct relapse *relapse, monotime_t now);

#endif
