/*
 * link_ping.h - does the agent at the other end of an open link still answer?
 *
 * A connection to a host that is lost stays open until TCP gives up, and two
 * agents of which neither is the coordinator may have nothing to tell each
 * other.  So an agent that misses the coordinator pings its quiet links.
 */
#ifndef FAILOVERD_LINK_PING_H
#define FAILOVERD_LINK_PING_H

#include "consensus/local.h"

/* To be called with every beat. */
void	link_ping_beat(struct local *local);
/* A frame of any type has come on the link. */
void	link_ping_heard(const struct local *local, struct agent_link *link);
/* A FRAME_PING has come on the link; a question is answered at once. */
void	link_ping_frame(struct local *local, struct agent_link *link,
	    const uint8_t *data, size_t len);

/* Pings every link now, whether or not there is a coordinator. */
void	link_ping_all(struct local *local);
/* Is there a link that has neither answered its ping nor counts as silent? */
bool	link_ping_is_pending(const struct local *local);
/*
 * Is there a link to that node which is not silent?  A link is silent once a
 * ping has gone unanswered for `detect` or `election`, whichever is longer.
 * Older agents answer no pings, so their links count as long as they are open.
 */
bool	link_ping_reaches(const struct local *local, const char *node);

#endif
