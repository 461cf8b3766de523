/*
 * subscription_watch.h - makes the subscriptions of this cluster synchronous,
 * and disables them after the rollback of an upgrade.
 *
 * They would connect as soon as the kept standby is promoted.  So it gets
 * MARKER_SUBSCRIPTIONS, with which PostgreSQL starts without their workers and with
 * the setting SUBSCRIPTIONS_HELD.  The marker goes once they are disabled.
 */
#ifndef FAILOVERD_SUBSCRIPTION_WATCH_H
#define FAILOVERD_SUBSCRIPTION_WATCH_H

#include "execute/server.h"

/* Initialize this by zeroing it and setting server, which must outlive it. */
struct subscription_watch {
	struct server *server;
	bool is_asking;
	struct background changes;
	monotime_t due, retry_at;
	int64_t retry_ms;
	/* This is a hash of the subscriptions that were last tried. */
	uint64_t tried;
};

void subscription_watch_turn(struct subscription_watch *watch);

#endif
