/*
 * probe_role_check.h - tracks whether the agent can log in as its own role.
 *
 * This header is private to the probe, which calls it after every answer from
 * the server.
 */
#ifndef FAILOVERD_PROBE_ROLE_CHECK_H
#define FAILOVERD_PROBE_ROLE_CHECK_H

#include "core/monotime.h"
#include "postgres/postgres.h"
#include "postgres/probe.h"
#include "probe_session.h"

struct role_check { /* read-only for other files */
	const struct postgres *pg;
	uv_loop_t *loop;
	monotime_t asked;
	enum {
		OWN_UNKNOWN,
		OWN_WORKS,
		OWN_REFUSED
	} own;
};

void role_check_init(struct role_check *check, uv_loop_t *loop,
    const struct postgres *pg);
/*
 * Records the result of a login.  "way" holds the connection parameters of the
 * session that the server has just accepted or refused.
 */
void role_check_update(struct role_check *check, const struct probe_login *way,
    monotime_t now);
/* Resets the retry timer after the server has exited. */
void role_check_forget(struct role_check *check);

#endif
