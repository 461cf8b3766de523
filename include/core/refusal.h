/*
 * refusal.h - handles a primary that does not apply a new
 * synchronous_standby_names.
 *
 * If its configuration files contain an error, PostgreSQL ignores every changed
 * setting and keeps its old list.  Commits then wait for standbys that the
 * cluster has already dropped.  This module decides when to ask the server
 * about such an error, and what to do about it.  Pure.
 */
#ifndef FAILOVERD_REFUSAL_H
#define FAILOVERD_REFUSAL_H

#include <stdint.h>

#include "core/monotime.h"

/* State of the check; all 0 while there is no problem. */
struct refusal {
	/* version of synchronous_standby_names that is not yet in effect */
	uint64_t version;
	/* time since which that setting has been waiting to take effect */
	monotime_t since;
	monotime_t asked;
	/* at the last check, the server rejected its configuration */
	bool refused;
	/*
	 * the transaction that has been waiting for a standby since the time in
	 * `waits`
	 */
	uint64_t waiter;
	monotime_t waits;
	/* when the server was last restarted with its previous configuration */
	monotime_t tried;
};

/* The result of asking the server about its configuration. */
struct refusal_answer {
	bool refused; /* the server rejects its configuration files */
	/* the newly written synchronous_standby_names is in effect */
	bool shown;
	/*
	 * identifies the transaction that has waited longest for a standby; 0 =
	 * none is waiting
	 */
	uint64_t waiter;
	/*
	 * enough standbys stream to satisfy the new synchronous_standby_names
	 */
	bool enough;
};

enum refusal_verdict {
	REFUSAL_WAIT, /* nothing is to be done */
	/*
	 * the configuration files are valid again, and the server needs a
	 * reload
	 */
	REFUSAL_OVER,
	/*
	 * only the rejected configuration blocks commits, so run the server
	 * with its previous configuration
	 */
	REFUSAL_WORK_AROUND
};

/*
 * Called while the given version of synchronous_standby_names is not in effect.
 * Returns true if it is time to ask the server why.
 */
bool refusal_is_due(struct refusal *refusal, uint64_t version, monotime_t now);
enum refusal_verdict refusal_judge(struct refusal *refusal,
    const struct refusal_answer *answer, monotime_t now);

#endif
