/*
 * refusal.h - a synchronous list that the primary does not take.
 *
 * With a slip in its configuration PostgreSQL refuses every change of any
 * setting, and goes on with the list that it has: commits then wait for
 * standbys that the cluster has given up.  Says when to ask what is the matter,
 * and what is to be done about it.  Pure.
 */
#ifndef FAILOVERD_REFUSAL_H
#define FAILOVERD_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/monotime.h"

/* All 0: nothing is the matter. */
struct refusal {
	uint64_t version;	/* of the list that is not in force ... */
	monotime_t since;	/* ... since then */
	monotime_t asked;
	bool refused;		/* so it was when asked last */
	uint64_t waiter;	/* transaction that waits since ... */
	monotime_t waits;
	monotime_t tried;	/* the way round */
};

/* What the server says when it is asked. */
struct refusal_answer {
	bool refused;		/* it takes nothing of its files */
	bool shown;		/* the list that was written is in force */
	uint64_t waiter;	/* mark of the transaction that has waited
				 * longest for a standby; 0 = none waits */
	bool enough;		/* as many as the new list asks for stream */
};

enum refusal_verdict {
	REFUSAL_WAIT,		/* nothing is to be done */
	REFUSAL_OVER,		/* it takes its files now, but has not read
				 * them since: to be told to */
	REFUSAL_GO_ROUND	/* commits wait for nothing else: have it run
				 * with the configuration of before */
};

/* This version of the list is not in force yet: is the server to be asked? */
bool	refusal_is_due(struct refusal *refusal, uint64_t version,
	    monotime_t now);
enum refusal_verdict refusal_judge(struct refusal *refusal,
	    const struct refusal_answer *answer, monotime_t now);

#endif
