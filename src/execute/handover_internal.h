/*
 * handover_internal.h - the private state and functions of this folder.
 */
#ifndef FAILOVERD_HANDOVER_INTERNAL_H
#define FAILOVERD_HANDOVER_INTERNAL_H

#include "execute_handover.h"

struct handover_part {
	bool known;   /* the marker files have been read */
	bool watched; /* MARKER_WATCHED exists */
	bool moving;  /* MARKER_MOVING exists */

	/* Progress of the current attempt to adopt PostgreSQL. */
	uint64_t attempt;		/* log index that ordered the attempt */
	char failure[TEXT_MAX_LEN + 1]; /* why the attempt failed, or "" */
	/* when the adoption stopped the server */
	monotime_t stopped;
	monotime_t taken; /* start of the wait for it to serve */
	lsn_t replayed;
	unsigned falls; /* number of exits under the guard */
	bool ran, served;
	uint32_t interrupted_ms; /* downtime caused by the adoption */

	/*
	 * Before PostgreSQL stops, a primary runs a checkpoint and a standby
	 * drops its copies of the primary's slots.  This is the log index of
	 * the order for which that has been started, so that it happens once.
	 */
	uint64_t prepared;
	monotime_t retry_at;

	/* The periodic check of an observed server's postmaster.pid. */
	bool looking;
	monotime_t looked;

	/* The periodic search for a PostgreSQL that runs without a guard. */
	bool stray_looking;
	monotime_t stray_looked;
	uint32_t strays;   /* kills since the agent started */
	int64_t strays_us; /* wall clock time of the last kill */
};

/* ---- execute_watch.c ---- */
/*
 * Switches observed mode on or off and, while it is on, checks whether the
 * postmaster is running.  Must be called in every main loop iteration.
 */
void watch_turn(struct execute *ex, bool watched);

#endif
