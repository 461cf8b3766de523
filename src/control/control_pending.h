/*
 * control_pending.h - finds out what a restart of PostgreSQL would change on
 * each node.
 */
#ifndef FAILOVERD_CONTROL_PENDING_H
#define FAILOVERD_CONTROL_PENDING_H

#include "postgres/probe.h"

struct request;

/*
 * Asks every data node which settings are waiting for a restart.  Returns true if
 * the command will be run again when they have answered.
 */
bool pending_ask(struct request *r);
/* Runs a query in a session whose pending_restart is up to date. */
void pending_query(struct request *r, const char *sql, const char *parameter,
    uint32_t timeout_ms, probe_result_fn *done);

/*
 * Returns a node's pending settings in the format of pending.h, "" if there are
 * none, or NULL if the node has not answered.  Sets *error to the configuration
 * error that would keep PostgreSQL from starting, or to NULL.  Both strings
 * belong to the request.
 */
const char *pending_of(const struct request *r, const char *node,
    const char **error);

#endif
