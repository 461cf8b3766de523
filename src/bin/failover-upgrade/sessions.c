/*
 * sessions.c - SQL sessions with the node's own server, and with a copy.
 */
#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "postgres/postgres_session.h"
#include "postgres/postgres_way_in.h"
#include "upgrade_run.h"

static void
blame(struct upgrade_run *run, const PGconn *conn)
{
	shorten_line(run->errmsg, sizeof(run->errmsg), PQerrorMessage(conn));
}

static void
ignore_notice(void *arg, const char *message)
{
	(void)arg;
	(void)message;
}

PGresult *
session_ask(struct upgrade_run *run, PGconn *conn, const char *sql,
    const char *parameter)
{
	PGresult *result = PQexecParams(conn, sql, parameter != NULL, NULL,
	    &parameter, NULL, NULL, 0);

	if (PQresultStatus(result) == PGRES_TUPLES_OK ||
	    PQresultStatus(result) == PGRES_COMMAND_OK)
		return result;
	blame(run, conn);
	PQclear(result);
	return NULL;
}

int
session_do(struct upgrade_run *run, PGconn *conn, const char *sql)
{
	PGresult *result = session_ask(run, conn, sql, NULL);
	const bool done = result != NULL;

	PQclear(result);
	return done ? 0 : -1;
}

/* A checkpoint or a large catalog may take longer than the agent's timeouts. */
static PGconn *
finish_opening(struct upgrade_run *run, PGconn *conn)
{
	if (conn == NULL)
		return NULL;
	(void)PQsetNoticeProcessor(conn, ignore_notice, NULL);
	if (PQstatus(conn) != CONNECTION_OK)
		blame(run, conn);
	else if (session_do(run, conn,
		     "SELECT set_config('statement_timeout', '0', false), "
		     "set_config('lock_timeout', '60s', false), "
		     "set_config('synchronous_commit', 'local', false)") == 0)
		return conn;
	PQfinish(conn);
	return NULL;
}

static PGconn *
open_session(struct upgrade_run *run, const char *const place[4],
    unsigned major)
{
	char options[POSTGRES_SESSION_OPTIONS_MAX];
	/* The name of the database is not expanded as a connection string. */
	const char *const keys[] = { "host", "port", "user", "dbname",
		"options", "application_name", "sslmode", "gssencmode",
		"passfile", NULL };
	const char *const values[] = { place[0], place[1], place[2], place[3],
		options, "failoverd", "disable", "disable",
		run->pg.agent_passfile, NULL };

	postgres_session_options(major, SESSION_SUPERUSER, options);
	return finish_opening(run, PQconnectdbParams(keys, values, 0));
}

PGconn *
session_to_node(struct upgrade_run *run)
{
	return finish_opening(run, postgres_connect(&run->pg, run->errmsg));
}

/* pg_upgrade needs template1 to accept connections too. */
PGconn *
session_to_copy(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg)
{
	const char *const place[] = { pair->socket_dir, REHEARSAL_PORT,
		pair->superuser, "template1" };

	return open_session(run, place, pg->major);
}

int
session_each_database(struct upgrade_run *run, PGconn *conn, const char *sql,
    session_row_fn *visit, void *arg)
{
	const unsigned major = (unsigned)PQserverVersion(conn) / 10000;
	/* A connection limit of -2 marks a database that is being dropped. */
	PGresult *names = session_ask(run, conn,
	    "SELECT datname FROM pg_database WHERE datallowconn "
	    "AND datconnlimit <> -2 ORDER BY 1",
	    NULL);
	int result = names != NULL ? 0 : -1;

	for (int i = 0; result == 0 && i < PQntuples(names); i++) {
		const char *const place[] = { PQhost(conn), PQport(conn),
			PQuser(conn), PQgetvalue(names, i, 0) };
		PGconn *other = open_session(run, place, major);
		PGresult *rows = other != NULL ?
		    session_ask(run, other, sql, NULL) :
		    NULL;

		for (int row = 0; visit != NULL && row < PQntuples(rows); row++)
			visit(arg, place[3], rows, row);
		result = rows != NULL ? 0 : -1;
		PQclear(rows);
		PQfinish(other);
	}
	PQclear(names);
	return result;
}
