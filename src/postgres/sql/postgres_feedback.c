/*
 * postgres_feedback.c - withdraws the hot standby feedback that a slot holds.
 *
 * No SQL function does this: a copy of a slot inherits its xmin, and a new slot
 * reserves WAL only from the last checkpoint on.  So this file streams from the
 * slot for a moment, and sends what a standby sends when hot_standby_feedback
 * is turned off.  Must never send a status update, which would advance the
 * slot.
 */
#include "postgres/postgres_feedback.h"

#include <libpq-fe.h>
#include <stdio.h>
#include <string.h>

#include "lib/fail.h"
#include "postgres/postgres_way_in.h"

#define OPTIONS_MAX 64

/*
 * Opens a walsender connection with the same options as the agent's other
 * sessions.  A walsender that is connected to a database needs no line of its
 * own in pg_hba.conf.
 */
static PGconn *
connect_walsender(const struct postgres *pg, char *errmsg)
{
	const char *keys[OPTIONS_MAX + 2], *values[OPTIONS_MAX + 2];
	PGconn *conn = postgres_connect(pg, errmsg);
	PQconninfoOption *options, *option;
	unsigned count = 0;

	if (conn == NULL)
		return NULL;
	options = PQconninfo(conn);
	PQfinish(conn);
	conn = NULL;
	if (options != NULL) {
		for (option = options;
		     option->keyword != NULL && count < OPTIONS_MAX; option++) {
			keys[count] = option->keyword;
			values[count] = option->val;
			count += option->val != NULL;
		}
		keys[count] = "replication";
		values[count] = "database";
		keys[count + 1] = values[count + 1] = NULL;
		conn = PQconnectdbParams(keys, values, 0);
		PQconninfoFree(options);
	}
	if (conn == NULL)
		fail(errmsg, "out of memory");
	return conn;
}

/* Starts streaming at the end of the WAL, so that the server sends little. */
static bool
start_streaming(PGconn *conn, const char *slot)
{
	PGresult *result = PQexec(conn, "IDENTIFY_SYSTEM");
	bool started = false;
	char command[160];

	if (PQntuples(result) == 1 && PQnfields(result) >= 3) {
		snprintf(command, sizeof(command),
		    "START_REPLICATION SLOT \"%.63s\" PHYSICAL %.20s", slot,
		    PQgetvalue(result, 0, 2));
		PQclear(result);
		result = PQexec(conn, command);
		started = PQresultStatus(result) == PGRES_COPY_BOTH;
	}
	PQclear(result);
	return started;
}

/* The server ends the stream only after it has processed the feedback. */
static bool
send_empty_feedback(PGconn *conn)
{
	/*
	 * The message has a type byte, a timestamp, then xmin and catalog_xmin
	 * with their epochs.
	 */
	static const char message[1 + 8 + 4 * 4] = { 'h' };
	PGresult *result;
	bool ended;
	char *data;

	if (PQputCopyData(conn, message, sizeof(message)) != 1 ||
	    PQputCopyEnd(conn, NULL) != 1)
		return false;
	while (PQgetCopyData(conn, &data, 0) > 0)
		PQfreemem(data);
	result = PQgetResult(conn);
	ended = PQresultStatus(result) == PGRES_COMMAND_OK ||
	    PQresultStatus(result) == PGRES_TUPLES_OK;
	PQclear(result);
	return ended;
}

int
postgres_clear_feedback(const struct postgres *pg, const char *slot,
    char *errmsg)
{
	PGconn *conn = connect_walsender(pg, errmsg);
	int result = 0;

	if (conn == NULL)
		return -1;
	if (PQstatus(conn) != CONNECTION_OK || !start_streaming(conn, slot) ||
	    !send_empty_feedback(conn))
		result = fail(errmsg, "%.*s",
		    (int)strcspn(PQerrorMessage(conn), "\n"),
		    PQerrorMessage(conn));
	PQfinish(conn);
	return result;
}
