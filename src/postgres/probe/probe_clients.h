/*
 * probe_clients.h - sessions that the agent opens as a client would.
 *
 * For probe*.c.  The agent's other sessions bring settings of their own and stay
 * open, so they do not notice that new clients are refused.
 */
#ifndef FAILOVERD_PROBE_CLIENTS_H
#define FAILOVERD_PROBE_CLIENTS_H

#include "core/login_check.h"
#include "probe_ask.h"
#include "probe_session.h"

struct clients {		/* read only */
	const struct postgres *pg;
	struct session session;
	struct way way;
	unsigned database;	/* of the session under way, counted from 0 */
	struct login_round round;
	monotime_t round_began;
	int64_t loaded_us;	/* the server read its configuration then */
	struct login_check check;
	bool socket_missing;
	char socket_dir[TEXT_MAX_LEN + 1];	/* of that socket */
	char error[TEXT_MAX_LEN + 1];		/* of the last refusal */
};

void	clients_init(struct clients *clients, uv_loop_t *loop,
	    const struct postgres *pg);
/* Begins a round if one is due.  way and sample: of the agent's own session. */
void	clients_turn(struct clients *clients, const struct way *way,
	    const struct sample *sample, monotime_t now);
/* The server has ended.  Whether it let clients in is remembered. */
void	clients_forget(struct clients *clients);

#endif
