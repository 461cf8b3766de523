/*
 * peer_reachability.h - probes whether this node can reach PostgreSQL on the
 * other nodes.
 */
#ifndef FAILOVERD_SIGHT_H
#define FAILOVERD_SIGHT_H

#include "consensus/coordinator.h"
#include "core/reach.h"
#include "primary_watch.h"

struct sights {
	struct local *local;
	const struct coordinator *coordinator;
	const struct primary_watch *primary;
	struct reach_log *log;
	monotime_t looked;
	uint32_t asked_id;		/* member being probed, or 0 */
};

/*
 * Called on every heartbeat.  Probes the next node's PostgreSQL port if a probe
 * is due; see reach.h.
 */
void	sight_beat(struct sights *watch);

#endif
