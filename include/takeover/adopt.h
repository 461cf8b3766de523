/*
 * adopt.h - a PostgreSQL that is there already is taken over, and given back as
 * it was when that comes to nothing.
 *
 * Everything here is for a libuv worker, or for the time before the loop.
 */
#ifndef FAILOVERD_ADOPT_H
#define FAILOVERD_ADOPT_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/raftio.h"
#include "postgres/postgres.h"

struct adopt_cost {
	long sessions;			/* of clients, which are ended */
	int64_t checkpoint_ms;		/* what a stop has to write */
	int64_t expected_ms;		/* from the stop to the start */
};

/*
 * Writes what is dirty by a checkpoint, measures a second one, and counts the
 * sessions of a running server.  -1 with errmsg.
 */
int	adopt_measure(const struct postgres *pg, struct adopt_cost *cost,
	    char *errmsg);

/*
 * The one interruption: notes how the server runs, then stops it fast.  From
 * here to adopt_keep() its adoption is under way, on disk as well, so that an
 * agent that dies knows it when it starts again.  *stopped stays as it is when
 * none ran.
 */
int	adopt_stop(const struct postgres *pg, monotime_t *stopped,
	    char *errmsg);
bool	adopt_is_under_way(const struct postgres *pg);
/* It serves its clients under its guard. */
int	adopt_keep(const struct postgres *pg, char *errmsg);
/*
 * The way back: its files, then the server as it ran, by whoever ran it.  No
 * guard may hold it any more.  said (ERRMSG_MAX): a sentence on how it is now,
 * "" if nothing was under way.  -1: it does not run, and said has the command
 * that starts it.
 */
int	adopt_undo(const struct postgres *pg, char *said);

#endif
