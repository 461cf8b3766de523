/*
 * postgres_way_in.h - how the agent gets into the local PostgreSQL.
 *
 * A role, a socket and a line of pg_hba.conf of its own, so that it needs
 * nothing of the user's and takes nothing away: neither a role "postgres" nor
 * a socket in /tmp has to be there.  The role is let in by "peer", through a
 * map in an ident_file that has the user's lines as well.
 */
#ifndef FAILOVERD_POSTGRES_WAY_IN_H
#define FAILOVERD_POSTGRES_WAY_IN_H

#include <libpq-fe.h>
#include <stdio.h>

#include "postgres/postgres.h"

#define AGENT_ROLE	"failoverd_agent"	/* and the map's name */
#define WAY_IN_DIRECTORY "pg"	/* in RUN_DIR, for a socket and nobody else */

/*
 * Before a start: makes the socket's directory and notes, in STATE_DIR, what
 * the server that starts now needs.  These are settings that no running server
 * changes, so it may not be called at another time.  What cannot be had is
 * left out.  [worker]
 */
int	postgres_open_way_in(const struct postgres *pg, char *errmsg);
/* The same settings for owned.conf, which is written again and again; none
 * while an older agent's server runs.  [worker] */
int	postgres_put_way_in(const struct postgres *pg, FILE *out,
	    char *errmsg);

/*
 * Of a stopped server, in a single-user session, which asks for no role, no
 * password and no socket: makes AGENT_ROLE, or takes it away.  [worker]
 */
int	postgres_make_agent_role(const struct postgres *pg, bool wanted,
	    char *errmsg);

/*
 * own: AGENT_ROLE has been let in, so the superuser's line can go from our
 * pg_hba.conf; else it comes back, until it is.  Outlives agent and server.
 * Tells a running server when anything has changed.  [worker]
 */
int	postgres_own_way(const struct postgres *pg, bool own, char *errmsg);
/* What it is.  [worker] */
bool	postgres_has_own_way(const struct postgres *pg);

/* The agent's lines of the pg_hba.conf that is there, by what it is.  1: they
 * were others; 0; -1.  [worker] */
int	postgres_mend_hba(const struct postgres *pg, char *errmsg);
/* STATE_DIR/pg_ident.conf: the map of AGENT_ROLE, then the user's lines, those
 * that are none aside.  1: it has changed; 0; -1.  [worker] */
int	postgres_write_ident(const struct postgres *pg, char *errmsg);

/*
 * A session with a running server that may not be ours yet, as whoever gets
 * in: AGENT_ROLE, postgresql.user, PGUSER, our own user; by the sockets, then
 * 127.0.0.1.  NULL with errmsg.  [worker]
 */
PGconn	*postgres_connect(const struct postgres *pg, char *errmsg);
/* As AGENT_ROLE by our own socket; the caller checks PQstatus().  [worker] */
PGconn	*postgres_connect_as_agent(const struct postgres *pg,
	    const char *database);

/* SQL: makes the role, or makes it whole again. */
#define AGENT_ROLE_CREATE	"CREATE ROLE " AGENT_ROLE
#define AGENT_ROLE_ALTER						\
	"ALTER ROLE " AGENT_ROLE " SUPERUSER LOGIN PASSWORD NULL"	\
	" CONNECTION LIMIT -1 VALID UNTIL 'infinity'"

#endif
