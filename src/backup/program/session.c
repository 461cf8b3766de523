/*
 * session.c - a run's own statements.
 */
#include <stdio.h>
#include <string.h>

#include "backup_run.h"
#include "postgres/postgres_way_in.h"

PGresult *
session_ask(struct run *run, PGconn *conn, const char *sql)
{
	PGresult *result = PQexec(conn, sql);
	const char *said = PQerrorMessage(conn);

	if (PQresultStatus(result) == PGRES_TUPLES_OK ||
	    PQresultStatus(result) == PGRES_COMMAND_OK)
		return result;
	fail(run->errmsg, "%.*s", (int)strcspn(said, "\n"), said);
	PQclear(result);
	return NULL;
}

int
session_do(struct run *run, PGconn *conn, const char *sql, char *text,
    size_t size)
{
	PGresult *result = session_ask(run, conn, sql);

	if (result == NULL)
		return -1;
	if (text != NULL)
		snprintf(text, size, "%s", PQntuples(result) > 0 &&
		    PQnfields(result) > 0 ? PQgetvalue(result, 0, 0) : "");
	PQclear(result);
	return 0;
}

PGconn *
session_open(struct run *run)
{
	PGconn *conn = postgres_connect(&run->pg, run->errmsg);

	if (conn == NULL || session_do(run, conn, "SET statement_timeout = 0; "
	    "SET lock_timeout = 0; SET synchronous_commit = local", NULL, 0) == 0)
		return conn;
	PQfinish(conn);
	return NULL;
}
