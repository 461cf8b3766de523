/*
 * peer_reachability.h - probes whether this node can reach PostgreSQL on the
 * other nodes.
 */
#ifndef FAILOVERD_PEER_REACHABILITY_H
#define FAILOVERD_PEER_REACHABILITY_H

#include "agent/primary_watch.h"
#include "consensus/coordinator.h"
#include "core/reach.h"

struct peer_reachability {
	struct local *local;
	const struct coordinator *coordinator;
	const struct primary_watch *primary;
	struct reach_log *log;
	monotime_t probed;
	uint32_t asked_id; /* member being probed, or 0 */
};

/*
 * Called on every heartbeat.  Probes the next node's PostgreSQL port if a probe
 * is due; see reach.h.
 */
void peer_reachability_beat(struct peer_reachability *watch);

#endif
