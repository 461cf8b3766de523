/*
 * primary_watch.h - how the primary looks from this node: how long its agent
 * has been silent, and whether its PostgreSQL still answers.
 */
#ifndef FAILOVERD_PRIMARY_WATCH_H
#define FAILOVERD_PRIMARY_WATCH_H

#include "execute/lease_client.h"

struct primary_watch {
	struct local *local;
	struct lease_client *lease;
	uint64_t epoch;		/* whose primary is watched */
	uint8_t port;		/* enum port_answer: its last answer */
	bool asking;
	bool silence_said;
};

/* Every beat: tries its port once it has been silent for a while. */
void	primary_watch_beat(struct primary_watch *watch);
/*
 * Every turn.  True at the moment at which it has been silent for `detect`:
 * that is to be reported at once.
 */
bool	primary_watch_turn(struct primary_watch *watch);

#endif
