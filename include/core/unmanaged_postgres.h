/*
 * unmanaged_postgres.h - a PostgreSQL at work in our data directory that this agent has
 * under no guard.
 *
 * Somebody started it by hand, or it outlived guard and agent.  Nobody would
 * end it with its lease, so what it acknowledges may be lost, and another node
 * may be primary beside it.
 */
#ifndef FAILOVERD_UNMANAGED_POSTGRES_H
#define FAILOVERD_UNMANAGED_POSTGRES_H

#include <stdbool.h>
#include <stdint.h>

struct stray_facts {
	uint8_t order;		/* enum order_kind of this node */
	bool guarded;		/* this agent has a guard, which answers */
	bool busy;		/* a step of ours is under way: it may have
				 * started what is seen */
	bool at_work;		/* a process of PostgreSQL is, in our data */
	bool guard_answers;	/* ... there is a guard all the same */
	bool guard_absent;	/* ... there is certainly none */
};

enum stray {
	STRAY_LEAVE,
	STRAY_ATTACH,		/* take over from the guard that answers */
	STRAY_KILL		/* every process of it */
};

/* Is it this agent's business to look at all?  By order, guarded and busy. */
bool	stray_is_ours(const struct stray_facts *facts);
enum stray stray_judge(const struct stray_facts *facts);

#endif
