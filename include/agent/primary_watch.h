/*
 * primary_watch.h - monitors the primary from this node: how long its agent has
 * been silent, and whether its PostgreSQL port still answers.
 */
#ifndef FAILOVERD_PRIMARY_WATCH_H
#define FAILOVERD_PRIMARY_WATCH_H

#include "execute/lease_client.h"

struct primary_watch {
	struct local *local;
	struct lease_client *lease;
	uint64_t epoch; /* epoch of the monitored primary */
	/* result of the last port probe (enum port_answer) */
	uint8_t port;
	bool asking;
	bool silence_said;
	bool may_answer; /* fence_left_ms() was not 0 in the last turn */
};

/*
 * Called on every heartbeat.  Probes the primary's PostgreSQL port once its
 * agent has been silent for a while.
 */
void primary_watch_beat(struct primary_watch *watch);
/*
 * Called on every main loop iteration.  Returns true once, when the primary has
 * been silent for `detect`; the caller must then send a report immediately.
 */
bool primary_watch_turn(struct primary_watch *watch);

#endif
