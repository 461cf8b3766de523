/*
 * probe_internal.h - the internal state of the probe.
 *
 * probe.c fills this state by querying a server, and the simulator fills it
 * from its model.  probe_results.c provides the accessors.
 */
#ifndef FAILOVERD_PROBE_INTERNAL_H
#define FAILOVERD_PROBE_INTERNAL_H

#include "lib/background.h"
#include "postgres/probe.h"
#include "probe_ask.h"
#include "probe_clients.h"
#include "probe_lane.h"
#include "probe_locks.h"
#include "probe_role_check.h"
#include "probe_session.h"

enum look {
	LOOK_NONE,
	LOOK_UNDER_WAY,
	LOOK_TO_TELL
};

struct probe {
	uv_loop_t *loop;
	const struct postgres *pg;
	probe_done_fn *done;
	void *arg;

	/* 0 if PostgreSQL is known to be stopped */
	pid_t postmaster;
	bool guest, is_read_write;
	bool located;
	struct background locating;
	struct probe_login way;

	struct session session;
	uv_timer_t timer;
	enum look look;
	struct ask ask;
	enum question question; /* the running query, or QUESTIONS */
	/* bit mask of queries prepared in the session */
	unsigned prepared;
	/* the query is being prepared, not run */
	bool is_preparing;
	bool renews; /* the next probe opens a new session */
	/* a login has waited, and the probe has not settled in a database since */
	bool has_stepped_aside;
	/* inside probe_look(), so defer the callback */
	bool in_call;
	monotime_t look_began, session_opened;

	enum probe_layer layer; /* result of the last probe */
	char error[ERRMSG_MAX];
	monotime_t silent_since;
	monotime_t shutdown_seen; /* when this postmaster was seen to stop */

	struct lane lanes[PROBE_LANES];
	struct role_check role_check;
	struct clients clients;
	struct locks locks;
};

#endif
