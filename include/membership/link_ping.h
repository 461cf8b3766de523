/*
 * link_ping.h - checks whether the agent at the other end of an open link still
 * responds.
 *
 * A connection to a dead host stays open until TCP times out, and two agents
 * may exchange no messages if neither is the coordinator.  Therefore an agent
 * that has lost contact with the coordinator pings its idle links.  It also pings
 * a link between the primary and a voter that has become idle.
 */
#ifndef FAILOVERD_LINK_PING_H
#define FAILOVERD_LINK_PING_H

#include "consensus/local.h"

/* Returns the open link to a member, or NULL. */
const struct agent_link *link_of_member(const struct local *local,
    uint32_t member_id);

/* Sends the pings that are due.  Called on every heartbeat. */
void link_ping_beat(struct local *local);
/* Records that a frame of any type has arrived on the link. */
void link_ping_received(const struct local *local, struct agent_link *link);
/* Handles a FRAME_PING.  A ping request is answered immediately. */
void link_ping_frame(struct local *local, struct agent_link *link,
    const uint8_t *data, size_t len);

/* Pings every link now, whether or not there is a coordinator. */
void link_ping_all(struct local *local);
/*
 * Returns whether any link has an unanswered ping that has not timed out yet.
 */
bool link_ping_is_pending(const struct local *local);
/*
 * Returns whether there is a link to the node and the link is not silent.  A
 * link is silent once a ping has gone unanswered for `detect` or `election`,
 * whichever is longer.
 */
bool link_ping_reaches(const struct local *local, const char *node);

#endif
