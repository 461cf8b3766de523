/*
 * postgres_session.h - what every session of ours begins with.
 *
 * A user may change any setting for the whole server, for a role or for a
 * database; what comes with the startup packet beats all of these.  So
 * whatever our statements and programs rest on stands here, once.
 */
#ifndef FAILOVERD_POSTGRES_SESSION_H
#define FAILOVERD_POSTGRES_SESSION_H

#include <stddef.h>

enum postgres_session {
	SESSION_SUPERUSER,	/* the agent's own, on the local server */
	SESSION_REPLICATION	/* REPLICATION_ROLE's: copies and rewinds */
};

/*
 * For libpq's "options" or a child's PGOPTIONS.  major: of the server, because
 * one that does not know a setting refuses the session; 0 = not known, then
 * only what 13 knows.  Two timeouts end what hangs, see postgres_session.c;
 * a child has a deadline of its own and gets none.
 */
#define POSTGRES_SESSION_OPTIONS_MAX	2048
void	postgres_session_options(unsigned major, enum postgres_session kind,
	    char options[POSTGRES_SESSION_OPTIONS_MAX]);

/*
 * datname: the database for a session that needs none in particular, asked by
 * a role that may not connect to all.  The agent of the primary gives the
 * rights of REPLICATION_ROLE in the same one.  Nobody stays in template1:
 * while somebody does, no database can be created.
 */
#define POSTGRES_SQL_DATABASE						\
	"SELECT datname FROM pg_catalog.pg_database WHERE datallowconn"	\
	" AND pg_catalog.has_database_privilege(oid, 'CONNECT')"	\
	" ORDER BY datname <> 'postgres', datistemplate, oid LIMIT 1"

#endif
