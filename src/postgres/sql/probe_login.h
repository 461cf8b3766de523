/*
 * probe_login.h - chooses the socket, role and database with which the agent
 * connects to the local PostgreSQL.
 *
 * This header is private to the probe.  All sessions of a probe share one
 * choice, so that a working combination has to be found only once.  The
 * functions use no clock and do no I/O.
 */
#ifndef FAILOVERD_PROBE_LOGIN_H
#define FAILOVERD_PROBE_LOGIN_H

#include <stdint.h>

#include "lib/conf.h"

/*
 * The parts of a connection.  Their alternatives are tried in the order shown.
 */
enum probe_login_part {
	PROBE_LOGIN_SOCKET, /* the agent's socket, then the user's */
	PROBE_LOGIN_USER,   /* AGENT_ROLE, then the user's superuser */
	/* "postgres", other databases, then template1 */
	PROBE_LOGIN_DATABASE,
	PROBE_LOGIN_PARTS
};

/* PostgreSQL's limit for the length of a database name */
#define PROBE_LOGIN_NAME_MAX  64
#define PROBE_LOGIN_NAMES_MAX 4
#define PROBE_LOGIN_NAME_END  '\x1e'

struct probe_login { /* changed only by the probe_login_*() functions */
	char sockets[2][CONF_PATH_MAX];
	char port[16];
	char names[PROBE_LOGIN_NAMES_MAX][PROBE_LOGIN_NAME_MAX];
	unsigned name_count;
	uint8_t at[PROBE_LOGIN_PARTS];
	bool refused; /* the server refuses both roles */
	bool client;  /* set by probe_login_as_client() */
};

/*
 * Resets the connection choices for a newly found server, given the user's
 * socket directory and the agent's.  Everything learned about the previous
 * server is forgotten.
 */
void probe_login_reset(struct probe_login *login, const char *run_dir,
    const char *socket_dir, const char *port);

/*
 * Selects the user's socket and superuser, for an observed server that has
 * neither the agent's socket nor its role.
 */
void probe_login_as_observer(struct probe_login *login);

const char *probe_login_socket(const struct probe_login *login);
const char *probe_login_database(const struct probe_login *login);
/* Returns true if sessions log in as AGENT_ROLE. */
bool probe_login_has_own_role(const struct probe_login *login);
/* Returns true if sessions use "postgres", where they may stay indefinitely. */
bool probe_login_is_in_postgres(const struct probe_login *login);

/*
 * Selects the next alternative after a failed connection attempt.  state is the
 * server's SQLSTATE, or NULL if nothing answered on the socket.  Returns true
 * if an untried alternative remains.  Zero `tried` before the first attempt.
 */
bool probe_login_try_next(struct probe_login *login, const char *state,
    uint8_t tried[PROBE_LOGIN_PARTS]);
void probe_login_succeeded(struct probe_login *login);

/*
 * Updates the list of databases that accept connections.  names is separated by
 * PROBE_LOGIN_NAME_END and starts with "postgres" if that database is among them.
 * Returns true if the next session should use a different database.
 */
bool probe_login_set_databases(struct probe_login *login, const char *names);
/*
 * Selects the next database, because a DROP or CREATE DATABASE is waiting for
 * sessions to leave the current one.
 */
void probe_login_leave_database(struct probe_login *login);
/* Switches back to AGENT_ROLE, which should be able to log in by now. */
void probe_login_try_own_role(struct probe_login *login);

/*
 * Copies the connection choices for use by test logins.  Test logins use the
 * user's socket and each database in turn, and fall back to the agent's socket
 * if the user's is missing.
 */
void probe_login_as_client(struct probe_login *client,
    const struct probe_login *login);
bool probe_login_has_own_socket(const struct probe_login *client);
/*
 * Selects a database by index; 0 is "postgres".  Returns false past the last
 * one.
 */
bool probe_login_choose_database(struct probe_login *client, unsigned number);
/* Selects any database, in place of those that probe_login_set_databases() has listed. */
void probe_login_name_database(struct probe_login *client, const char *name);

#endif
