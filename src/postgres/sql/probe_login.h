/*
 * probe_login.h - chooses the socket, role and database with which the agent
 * connects to the local PostgreSQL.
 *
 * This header is private to the probe.  All sessions of a probe share one
 * "way", so that a working combination has to be found only once.  The
 * functions use no clock and do no I/O.
 */
#ifndef FAILOVERD_PROBE_LOGIN_H
#define FAILOVERD_PROBE_LOGIN_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/conf.h"

/*
 * The parts of a connection.  Their alternatives are tried in the order shown.
 */
enum way_part {
	WAY_SOCKET, /* the agent's socket, then the user's */
	WAY_USER,   /* AGENT_ROLE, then the user's superuser */
	/* "postgres", other databases, then template1 */
	WAY_DATABASE,
	WAY_PARTS
};

/* PostgreSQL's limit for the length of a database name */
#define WAY_NAME_MAX  64
#define WAY_NAMES_MAX 4
#define WAY_NAME_END  '\x1e'

struct session_way { /* changed only by the way_*() functions */
	char sockets[2][CONF_PATH_MAX];
	char port[16];
	char names[WAY_NAMES_MAX][WAY_NAME_MAX];
	unsigned name_count;
	uint8_t at[WAY_PARTS];
	bool refused; /* the server refuses both roles */
	bool client;  /* set by way_as_client() */
};

/*
 * Resets the connection choices for a newly found server, given the user's
 * socket directory and the agent's.  Everything learned about the previous
 * server is forgotten.
 */
void way_found(struct session_way *way, const char *run_dir,
    const char *socket_dir, const char *port);

/*
 * Selects the user's socket and superuser, for an observed server that has
 * neither the agent's socket nor its role.
 */
void way_as_observer(struct session_way *way);

const char *way_socket(const struct session_way *way);
const char *way_database(const struct session_way *way);
/* Returns true if sessions log in as AGENT_ROLE. */
bool way_is_own(const struct session_way *way);
/* Returns true if sessions use "postgres", where they may stay indefinitely. */
bool way_is_home(const struct session_way *way);

/*
 * Selects the next alternative after a failed connection attempt.  state is the
 * server's SQLSTATE, or NULL if nothing answered on the socket.  Returns true
 * if an untried alternative remains.  Zero `tried` before the first attempt.
 */
bool way_next(struct session_way *way, const char *state,
    uint8_t tried[WAY_PARTS]);
void way_worked(struct session_way *way);

/*
 * Updates the list of databases that accept connections.  names is separated by
 * WAY_NAME_END and starts with "postgres" if that database is among them.
 * Returns true if the next session should use a different database.
 */
bool way_learn(struct session_way *way, const char *names);
/*
 * Selects the next database, because a DROP or CREATE DATABASE is waiting for
 * sessions to leave the current one.
 */
void way_leave(struct session_way *way);
/* Switches back to AGENT_ROLE, which should be able to log in by now. */
void way_try_own(struct session_way *way);

/*
 * Copies the connection choices for use by test logins.  Test logins use the
 * user's socket and each database in turn, and fall back to the agent's socket
 * if the user's is missing.
 */
void way_as_client(struct session_way *client, const struct session_way *way);
bool way_is_own_socket(const struct session_way *client);
/*
 * Selects a database by index; 0 is "postgres".  Returns false past the last
 * one.
 */
bool way_choose_database(struct session_way *client, unsigned number);
/* Selects any database, in place of those that way_learn() has listed. */
void way_name_database(struct session_way *client, const char *name);

#endif
