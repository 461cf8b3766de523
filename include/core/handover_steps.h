/*
 * handover_steps.h - whose is the PostgreSQL of this node, and what is the next
 * step of making it ours or of giving it back?
 *
 * Read before the table of step.h, which is reached by HAND_PASS alone.  Two
 * markers on the node's own disk say where it stands, because a restarted agent
 * goes through orders that are long over.  Pure.
 */
#ifndef FAILOVERD_HANDOVER_STEPS_H
#define FAILOVERD_HANDOVER_STEPS_H

#include <stdbool.h>

#include "core/order.h"

enum hand_step {
	HAND_PASS,	/* it is ours: the order's own table */
	HAND_LOOK,	/* it is not: touch nothing */
	HAND_WAIT,
	HAND_TAKE,	/* stop it, and make its files ours */
	HAND_KEEP,	/* the adoption is over */
	HAND_STOP,	/* under its guard, to be given back */
	HAND_GIVE	/* its files as they were, and a plain start */
};

struct hand_facts {
	struct order order;
	bool watched;		/* marker: its files are not ours */
	bool moving;		/* marker: a handover has stopped it, or will */
	bool log_applied;	/* as in step.h */
	bool guarded;
	bool may_write;		/* holds the lease of the order's epoch */
	bool failed;		/* this adoption cannot come to its end */
	bool at_rest;		/* the order is carried out */
};

/* *why is for log and status. */
enum hand_step hand_next(const struct hand_facts *facts, const char **why);

#endif
