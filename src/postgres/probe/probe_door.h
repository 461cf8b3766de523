/*
 * probe_door.h - whether the agent is let in as its own role.
 *
 * For probe*.c: follows every answered look of one probe.
 */
#ifndef FAILOVERD_PROBE_DOOR_H
#define FAILOVERD_PROBE_DOOR_H

#include "core/monotime.h"
#include "postgres/postgres.h"
#include "postgres/probe.h"
#include "probe_session.h"

struct door {			/* read only */
	const struct postgres *pg;
	uv_loop_t *loop;
	monotime_t asked;
	enum { OWN_UNKNOWN, OWN_WORKS, OWN_REFUSED } own;
};

void	door_init(struct door *door, uv_loop_t *loop,
	    const struct postgres *pg);
/* way: that of the session which has just been answered, or refused. */
void	door_turn(struct door *door, const struct way *way, monotime_t now);
/* The server has ended. */
void	door_forget(struct door *door);

#endif
