/*
 * probe_internal.h - the probe from within.
 *
 * probe.c fills it by asking a server, the simulator from its model;
 * probe_seen.c answers from it.
 */
#ifndef FAILOVERD_PROBE_INTERNAL_H
#define FAILOVERD_PROBE_INTERNAL_H

#include "postgres/probe.h"
#include "probe_ask.h"
#include "probe_clients.h"
#include "probe_door.h"
#include "probe_lane.h"
#include "probe_session.h"

enum look { LOOK_NONE, LOOK_UNDER_WAY, LOOK_TO_TELL };

struct probe {
	uv_loop_t *loop;
	const struct postgres *pg;
	probe_done_fn *done;
	void *arg;
	unsigned handles;
	bool freed;

	pid_t postmaster;		/* 0 = known not to run */
	bool guest;
	bool located, locating;
	struct way way;

	struct session session;
	uv_timer_t timer;
	enum look look;
	struct ask ask;
	enum question question;		/* under way; QUESTIONS: none */
	unsigned prepared;		/* in this session, a bit for each */
	bool is_preparing;		/* it, else asking it */
	bool renews;			/* the session, for the next look */
	bool in_call;			/* of probe_look(): tell later */
	monotime_t look_began, session_opened;

	enum probe_layer layer;		/* of the last look */
	char error[ERRMSG_MAX];
	monotime_t silent_since;

	struct lane lanes[PROBE_LANES];
	struct door door;
	struct clients clients;
};

#endif
