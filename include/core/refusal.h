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

#include <stdbool.h>
#include <stdint.h>

#include "core/monotime.h"

/* State of the check; all 0 while there is no problem. */
struct refusal {
	/* version of the list that is not yet in effect */
	uint64_t version;
	monotime_t since; /* time since which the list has been pending */
	monotime_t asked;
	/* at the last check, the server rejected its configuration */
	bool refused;
	/* the transaction that has been waiting for a standby since `waits` */
	uint64_t waiter;
	monotime_t waits;
	monotime_t tried; /* time of the last workaround */
};

/* The result of asking the server about its configuration. */
struct refusal_answer {
	bool refused; /* the server rejects its configuration files */
	bool shown;   /* the newly written list is in effect */
	/*
	 * identifies the transaction that has waited longest for a standby; 0 =
	 * none is waiting
	 */
	uint64_t waiter;
	/* enough standbys stream to satisfy the new list */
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
 * Called while the given version of the list is not in effect.  Returns true if
 * it is time to ask the server why.
 */
bool refusal_is_due(struct refusal *refusal, uint64_t version, monotime_t now);
enum refusal_verdict refusal_judge(struct refusal *refusal,
    const struct refusal_answer *answer, monotime_t now);

#endif
