/*
 * path_watch.h - gathers the evidence that paths.h judges.
 */
#ifndef FAILOVERD_PATH_WATCH_H
#define FAILOVERD_PATH_WATCH_H

#include "consensus/coordinator.h"
#include "execute/server.h"
#include "lib/tcp_table.h"

/* TASK_READ_SOCKETS finds the hosts that do not acknowledge what a port sends. */
struct socket_work {
	struct task task;
	struct path_watch *watch;
	unsigned port;
	struct tcp_peer
	    peers[MEMBERS_MAX]; /* in the order of struct path_log */
};

struct path_watch {
	struct server *server;
	struct coordinator *coordinator;
	bool is_reading, is_probing, is_asking;
	monotime_t read, asked;
	monotime_t ran;	 /* when PostgreSQL was last seen not to be held */
	uint32_t probed; /* the entry of the path_log that is being probed */
	uint32_t standby_id, turn; /* of the coordinator's probes */
};

void path_watch_turn(struct path_watch *watch, bool beat);

#endif
