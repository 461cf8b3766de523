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

#include <stdio.h>

#include "postgres/postgres_agent_access.h"

/*
 * Opens a walsender connection with the same options as the agent's other
 * sessions.  A walsender that is connected to a database needs no line of its
 * own in pg_hba.conf.
 */
static PGconn *
connect_walsender(const struct postgres *pg, char *errmsg)
{
	PGconn *first = postgres_connect(pg, SESSION_SUPERUSER, errmsg), *conn;
	struct sql_target target = sql_target_of(first, SESSION_SUPERUSER);

	target.replication = "database";
	conn = first != NULL ? sql_connect(&target, errmsg) : NULL;
	PQfinish(first);
	return conn;
}

/* Starts streaming at the end of the WAL, so that the server sends little. */
static bool
start_streaming(PGconn *conn, const char *slot, char *errmsg)
{
	PGresult *result = sql_query(conn, "IDENTIFY_SYSTEM", NULL, errmsg);
	bool started = false;
	char command[160];

	if (PQntuples(result) == 1 && PQnfields(result) >= 3) {
		snprintf(command, sizeof(command),
		    "START_REPLICATION SLOT \"%.63s\" PHYSICAL %.20s", slot,
		    PQgetvalue(result, 0, 2));
		PQclear(result);
		result = sql_query(conn, command, NULL, errmsg);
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
	int result = -1;

	if (start_streaming(conn, slot, errmsg))
		result = send_empty_feedback(conn) ? 0 : sql_fail(conn, errmsg);
	PQfinish(conn);
	return result;
}
