/*
 * handover_steps.h - decides whether failoverd manages this node's PostgreSQL,
 * and chooses the next step of adopting it or handing it back.
 *
 * This table is read first; the table of step.h is reached only through
 * HAND_PASS.  Two marker files on the node record its progress, because a
 * restarted agent replays orders that are long obsolete.  Pure.
 */
#ifndef FAILOVERD_HANDOVER_STEPS_H
#define FAILOVERD_HANDOVER_STEPS_H

#include "core/order.h"

enum hand_step {
	/* failoverd manages the server: use the table of step.h */
	HAND_PASS,
	HAND_OBSERVE, /* the server is only observed: change nothing */
	HAND_WAIT,
	HAND_TAKE, /* stop the server and take over its files */
	HAND_KEEP, /* the adoption is complete */
	HAND_STOP, /* stop the guarded server to hand it back */
	/* restore the files and start the server without failoverd */
	HAND_GIVE
};

struct hand_facts {
	struct order order;
	/*
	 * a marker file says that failoverd does not manage the server's files
	 */
	bool watched;
	/*
	 * a marker file says that a handover has stopped the server or is about
	 * to
	 */
	bool moving;
	/*
	 * the agent has caught up with its own copy of the consensus log; see
	 * step.h
	 */
	bool log_applied;
	bool guarded;
	/* the node holds the lease of the order's epoch */
	bool may_write;
	bool failed;  /* the adoption cannot be completed */
	bool at_rest; /* the order has been carried out */
};

/*
 * Returns the next step, and sets *why to a reason for the log and for status.
 */
enum hand_step hand_next(const struct hand_facts *facts, const char **why);

#endif
