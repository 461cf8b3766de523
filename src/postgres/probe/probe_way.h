/*
 * probe_way.h - which way a session gets into the local PostgreSQL.
 *
 * For probe*.c: one of these for all sessions of a probe, so that what one has
 * found out the others need not.  Pure: no clock, no I/O.
 */
#ifndef FAILOVERD_PROBE_WAY_H
#define FAILOVERD_PROBE_WAY_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/conf.h"

/* Each is tried in the order in which it stands here. */
enum way_part {
	WAY_SOCKET,		/* our own, the user's */
	WAY_USER,		/* our own role, the user's superuser */
	WAY_DATABASE,		/* "postgres", others, template1 */
	WAY_PARTS
};

#define WAY_NAME_MAX	64	/* of a database, as PostgreSQL has it */
#define WAY_NAMES_MAX	4
#define WAY_NAME_END	'\x1e'

struct way {			/* changed by way_*() alone */
	char sockets[2][CONF_PATH_MAX];
	char port[16];
	char names[WAY_NAMES_MAX][WAY_NAME_MAX];
	unsigned name_count;
	uint8_t at[WAY_PARTS];
	bool refused;		/* neither user is let in */
	bool client;		/* of way_as_client() */
};

/* A server that was just found: its socket's directory, and ours.  What was
 * found out about another one is forgotten. */
void	way_found(struct way *way, const char *run_dir,
	    const char *socket_dir, const char *port);

/* One that has no socket and no role of ours. */
void	way_as_guest(struct way *way);

const char *way_socket(const struct way *way);
const char *way_database(const struct way *way);
/* As the role that is ours alone? */
bool	way_is_own(const struct way *way);
/* In the database where sessions may stay as long as they like? */
bool	way_is_home(const struct way *way);

/*
 * An opening has failed: state is the SQLSTATE of what the server said, NULL
 * when nobody answered on the socket.  True: there is another way that this
 * opening has not tried; tried is all 0 when it begins.
 */
bool	way_next(struct way *way, const char *state, uint8_t tried[WAY_PARTS]);
void	way_worked(struct way *way);

/*
 * The databases that let anybody in, "postgres" first if it is one of them,
 * with WAY_NAME_END between them.  True: this session's is not the one to stay
 * in, the next one goes elsewhere.
 */
bool	way_learn(struct way *way, const char *names);
/* Somebody waits for the others to leave this database: go elsewhere. */
void	way_leave(struct way *way);
/* Our own role should be let in by now. */
void	way_try_own(struct way *way);

/*
 * A client comes by the user's socket, and to one database after the other.
 * It has to take ours when the user's is gone.
 */
void	way_as_client(struct way *client, const struct way *way);
bool	way_is_own_socket(const struct way *client);
/* Database 0 is "postgres".  False: there are not so many. */
bool	way_choose_database(struct way *client, unsigned number);

#endif
