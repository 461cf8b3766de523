/*
 * candidate.h - who becomes primary: a total order with numbered rules.
 *
 * Two different nodes never compare equal.  The numbers are the same in
 * failover-rules(7), in the trace and in the test.
 */
#ifndef FAILOVERD_CANDIDATE_H
#define FAILOVERD_CANDIDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lsn.h"

/*
 * Once enough synchronous standbys have stopped receiving WAL, the node with the
 * greatest position (rule 5) has every acknowledged commit.
 */
#define CANDIDATE_RULE_LIST(X)						\
	X(1, "eligible: a running standby with a known WAL position and free " \
	    "space for WAL, whose last order has not failed; not tagged " \
	    "no_failover; unless requested, without apply_delay and "	\
	    "without a collation version that would damage indexes")	\
	X(2, "clients can reach it, as far as is known")		\
	X(3, "no corrupt pages and the last primary's collation "	\
	    "versions, as far as is known, or requested")		\
	X(4, "in the last primary's site and with most of its logical "	\
	    "slots, or requested: only where standbys differ in that, "	\
	    "and at most 16 MB behind")					\
	X(5, "greatest position: epoch, then LSN")			\
	X(6, "requested by the operator")				\
	X(7, "least WAL still to replay")				\
	X(8, "higher priority")						\
	X(9, "configured like the last primary, as far as is known")	\
	X(10, "not streaming from the upstream of its site")		\
	X(11, "lower member id: the node that joined first")

struct candidate {
	uint32_t member_id;
	bool eligible;
	const char *why_not;	/* when not eligible */
	bool reached;		/* by clients, see reach.h; or it is named */
	bool corrupt;		/* see corruption.h; and it is not named */
	bool local;		/* rule 4 holds */
	struct position position;
	bool named;
	uint64_t backlog_bytes;
	int32_t priority;
	bool differs;		/* from the primary's configuration */
	bool cascaded;		/* the coordinator has given it an upstream */
};

/* < 0 when a ranks before b; *rule is the number that decided. */
int	candidate_compare(const struct candidate *a,
	    const struct candidate *b, int *rule);

/* The text of rule `number`; NULL = there is none. */
const char *candidate_rule(int number);

/* Sorts best first. */
void	candidate_rank(struct candidate *candidates, uint32_t count);

#endif
