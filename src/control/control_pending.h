/*
 * control_pending.h - what a restart of PostgreSQL would change on each node.
 */
#ifndef FAILOVERD_CONTROL_PENDING_H
#define FAILOVERD_CONTROL_PENDING_H

#include <stdbool.h>

struct request;

/* The command "pending": of this node, for the coordinator. */
void	control_pending(struct request *r);

/*
 * Asks every node with data what its files say.  pending_is_told(): all have
 * answered, or had the time to; to be asked from r->waiting.
 */
void	pending_ask(struct request *r);
bool	pending_is_told(const struct request *r);

/*
 * Settings as in pending.h, "" = none; NULL: that node has not answered.
 * error: what PostgreSQL would not start with, else NULL.  Borrowed.
 */
const char *pending_of(const struct request *r, const char *node,
	    const char **error);

#endif
