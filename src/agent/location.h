/*
 * location.h - locates PostgreSQL's files when the agent starts, even if the
 * data disk is hung.
 *
 * The agent caches its struct postgres in the run directory.  If the data disk
 * does not respond when the agent restarts, the new agent continues with the
 * cached copy, so that the node can still vote.
 */
#ifndef FAILOVERD_LOCATION_H
#define FAILOVERD_LOCATION_H

#include "execute/server.h"

/*
 * Fills server->pg.  Must be called before the loop runs.  Returns 0 on
 * success, 1 if the data disk did not respond and the cached copy was used, or
 * -1 with errmsg set.
 */
int location_find(struct server *server, char *errmsg);

/*
 * Blocks until the data disk responds.  Call only after location_find() has
 * returned 1.
 */
void location_await(void);

/*
 * Called on every heartbeat.  Starts a worker to update the cache file if
 * server->pg has changed.
 */
void location_beat(const struct server *server);

#endif
