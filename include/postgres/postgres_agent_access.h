/*
 * postgres_agent_access.h - sets up the agent's access to the local PostgreSQL.
 *
 * The agent has its own role, socket and pg_hba.conf line, so it neither
 * depends on the user's setup nor restricts it: no role "postgres" and no
 * socket in /tmp is required.  The role uses peer authentication, through a map
 * in an ident_file that also contains the user's maps.
 */
#ifndef FAILOVERD_POSTGRES_AGENT_ACCESS_H
#define FAILOVERD_POSTGRES_AGENT_ACCESS_H

#include <stdio.h>

#include "lib/text_buffer.h"
#include "postgres/postgres.h"
#include "postgres/sql_session.h"

#define WAY_IN_DIRECTORY "pg" /* private socket directory in RUN_DIR */
#define DIRECTORIES_MAX	 4096 /* longest value of unix_socket_directories */

/*
 * Creates the agent's socket directory, and saves in STATE_DIR the settings
 * that the server needs for the agent's access.  These settings require a
 * restart, so call this only just before a start.  Any part that cannot be set
 * up is left out.  [worker]
 */
int postgres_prepare_agent_access(const struct postgres *pg, char *errmsg);
/*
 * Prints the settings saved by postgres_prepare_agent_access(), for each rewrite of
 * owned.conf.  There are none if an older agent started the server.  [worker]
 */
int postgres_put_agent_access(const struct postgres *pg,
    struct text_buffer *out, char *errmsg);

/*
 * Creates or drops AGENT_ROLE on a stopped server.  This uses single-user mode,
 * which needs no role, password or socket.  [worker]
 */
int postgres_make_agent_role(const struct postgres *pg, bool wanted,
    char *errmsg);

/*
 * Records whether AGENT_ROLE can log in.  If it can (own), the superuser's line
 * is removed from failoverd's pg_hba.conf; otherwise the line is restored.  The
 * state survives restarts of the agent and the server.  A running server is
 * reloaded if the file has changed.  [worker]
 */
int postgres_set_agent_login(const struct postgres *pg, bool own, char *errmsg);
/* Returns true if AGENT_ROLE is recorded as able to log in.  [worker] */
bool postgres_has_agent_login(const struct postgres *pg);

/*
 * Updates the agent's lines in failoverd's pg_hba.conf to match
 * postgres_has_agent_login().  Returns 1 if the lines changed, 0 if not, or -1.
 * [worker]
 */
int postgres_update_agent_hba(const struct postgres *pg, char *errmsg);
/*
 * Writes STATE_DIR/pg_ident.conf with the map for AGENT_ROLE, followed by the
 * user's maps; incomplete lines are commented out.  Returns 1 if the file
 * changed, 0 if not, or -1.  [worker]
 */
int postgres_write_ident(const struct postgres *pg, char *errmsg);

/*
 * Connects to a running server that may not be adopted yet.  The roles tried
 * are AGENT_ROLE, postgresql.user and the operating system user, first on the
 * agent's socket and then at the address in postmaster.pid.  Returns NULL with
 * errmsg on failure.  [worker]
 */
PGconn *postgres_connect(const struct postgres *pg, enum postgres_session kind,
    char *errmsg);
/* Does the same with the target's kind, database, encoding and timeout. */
PGconn *postgres_connect_to(const struct postgres *pg, struct sql_target target,
    char *errmsg);

/* These statements create the agent's role and reset its attributes. */
#define AGENT_ROLE_CREATE "CREATE ROLE " AGENT_ROLE
#define AGENT_ROLE_ALTER                                                       \
	"ALTER ROLE " AGENT_ROLE                                               \
	" SUPERUSER LOGIN PASSWORD NULL"                                       \
	" CONNECTION LIMIT -1 VALID UNTIL 'infinity'"

#endif
