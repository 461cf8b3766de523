/*
 * probe_door.h - whether clients are let in, and we as ourselves.
 *
 * For probe*.c: follows every answered look of one probe.
 */
#ifndef FAILOVERD_PROBE_DOOR_H
#define FAILOVERD_PROBE_DOOR_H

#include "monotime.h"
#include "postgres.h"
#include "probe.h"
#include "probe_session.h"

struct door {			/* read only */
	const struct postgres *pg;
	struct session session;		/* as a client's */
	struct way way;
	monotime_t asked;
	int64_t loaded_us;
	unsigned refusals;		/* in a row */
	enum client_answer answer;
	char error[TEXT_MAX_LEN + 1];
	enum { OWN_UNKNOWN, OWN_WORKS, OWN_REFUSED } own;
};

void	door_init(struct door *door, uv_loop_t *loop,
	    const struct postgres *pg);
/* way: that of the session which has just been answered, or refused.
 * loaded_us: when the server has read its configuration last, if known. */
void	door_turn(struct door *door, const struct way *way,
	    int64_t loaded_us, monotime_t now);
/* The server has ended.  What it was like for clients is remembered. */
void	door_forget(struct door *door);

#endif
