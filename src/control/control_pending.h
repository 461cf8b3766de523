/*
 * control_pending.h - finds out what a restart of PostgreSQL would change on
 * each node.
 */
#ifndef FAILOVERD_CONTROL_PENDING_H
#define FAILOVERD_CONTROL_PENDING_H

#include <stdbool.h>

struct request;

/*
 * The command "pending": tells the coordinator which settings of this node are
 * waiting for a restart.
 */
void control_pending(struct request *r);

/*
 * pending_ask() asks every data node which settings are waiting for a restart.
 * pending_is_done() returns true once all nodes have answered or timed out;
 * call it from r->waiting.
 */
void pending_ask(struct request *r);
bool pending_is_done(const struct request *r);

/*
 * Returns a node's pending settings in the format of pending.h, "" if there are
 * none, or NULL if the node has not answered.  Sets *error to the configuration
 * error that would keep PostgreSQL from starting, or to NULL.  Both strings
 * belong to the request.
 */
const char *pending_of(const struct request *r, const char *node,
    const char **error);

#endif
