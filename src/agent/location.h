/*
 * location.h - finds PostgreSQL's files at the start of the agent, also while
 * the data disk hangs.
 *
 * An agent leaves a copy of its struct postgres in the run directory.  If the
 * data disk does not answer when the agent is restarted, the new agent goes on
 * with that copy, so that the node keeps its vote.
 */
#ifndef FAILOVERD_LOCATION_H
#define FAILOVERD_LOCATION_H

#include "execute/server.h"

/*
 * Fills server->pg, before the loop runs.  Returns 0, or 1 if the data disk does
 * not answer and the copy was used, or -1 with errmsg.
 */
int	location_find(struct server *server, char *errmsg);

/* After location_find() has returned 1: blocks until the data disk answers. */
void	location_await(void);

/* Every beat: has a worker update the copy if server->pg has changed. */
void	location_beat(const struct server *server);

#endif
