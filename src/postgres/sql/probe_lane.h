/*
 * probe_lane.h - what probe.c and probe_command.c share: one queue of
 * commands and the session they run on.
 */
#ifndef FAILOVERD_PROBE_LANE_H
#define FAILOVERD_PROBE_LANE_H

#include "postgres/probe.h"
#include "probe_session.h"

struct command;

struct lane {
	struct probe *probe;
	struct session session;
	uv_timer_t timer;		/* deadline, or the next turn */
	struct command *head, *tail;	/* queued */
	struct command *running;
	bool timeout_is_set;		/* SET has been answered for it */
	bool failed;			/* the last command did */
	uint32_t server_timeout_ms;	/* in force in the session; 0 = other */
	const struct session_kind *kind;
};

void	lane_init(struct lane *lane, struct probe *probe, uv_loop_t *loop,
	    enum probe_lane which);
/* Runs what can be run now; the server's socket may have become known. */
void	lane_kick(struct lane *lane);
/* Opens its session, if there is none, before any command needs it. */
void	lane_open_ahead(struct lane *lane);
/* Closes a session that nothing runs on: somebody wants its database. */
void	lane_leave(struct lane *lane);
/* Every command's callback gets error; the session is closed. */
void	lane_fail_all(struct lane *lane, const char *error);

/* Of probe.c, for lanes. */
/* True, and the session's opening has begun; false: the socket is not known
 * yet and is being looked for, lane_kick() follows. */
bool	probe_open_session(struct probe *probe, struct session *session,
	    const struct session_kind *kind);
void	probe_note_answer(struct probe *probe);

#endif
