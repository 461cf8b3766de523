/*
 * versions.h - which release of failoverd the connected agents run.
 *
 * Agents of VERSION_OLDEST and later work together as far as an upgrade needs it.
 * Older ones are refused.  A hello does not name the release, so each agent is
 * asked once its link is up.
 */
#ifndef FAILOVERD_VERSIONS_H
#define FAILOVERD_VERSIONS_H

#include "consensus/node_asker.h"
#include "membership/links.h"

/* Asks the agents of new links, and drops those that are too old. */
void versions_turn(struct links *links, const struct node_asker *asker);
/* Returns false, with the refusal, if the peer is known to be too old. */
bool versions_judge(const struct links *links, const struct peer_hello *hello,
    struct peer_refusal *refusal);
/* Returns the link to an agent of another release than this one, or NULL. */
const struct agent_link *versions_find_other(const struct local *local);

#endif
