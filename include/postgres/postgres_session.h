/*
 * postgres_session.h - the settings that all of failoverd's sessions start
 * with.
 *
 * A user may change any setting for the whole server, a role or a database, but
 * options in the startup packet override all of these.  So every setting that
 * failoverd's statements and programs depend on is defined here.
 */
#ifndef FAILOVERD_POSTGRES_SESSION_H
#define FAILOVERD_POSTGRES_SESSION_H

#include <stddef.h>

enum postgres_session {
	SESSION_SUPERUSER,  /* the agent's sessions on the local server */
	SESSION_REPLICATION /* REPLICATION_ROLE, for clones and rewinds */
};

/*
 * Formats the settings for libpq's "options" or a child's PGOPTIONS.  major is
 * the server's version, because a server refuses a session with an unknown
 * setting; 0 selects only the settings of version 13.  The agent's sessions get
 * a statement and a lock timeout.  Child programs have their own deadlines and
 * get neither.
 */
#define POSTGRES_SESSION_OPTIONS_MAX 2048
void postgres_session_options(unsigned major, enum postgres_session kind,
    char options[POSTGRES_SESSION_OPTIONS_MAX]);

/*
 * Selects a database for a session that needs no particular one, among those
 * that the current role may connect to.  The primary's agent grants the
 * privileges of REPLICATION_ROLE in the same database.  template1 comes last,
 * because no database can be created while a session is connected to it.
 */
#define POSTGRES_SQL_DATABASE                                                  \
	"SELECT datname FROM pg_catalog.pg_database WHERE datallowconn"        \
	" AND pg_catalog.has_database_privilege(oid, 'CONNECT')"               \
	" ORDER BY datname <> 'postgres', datistemplate, oid LIMIT 1"

#endif
