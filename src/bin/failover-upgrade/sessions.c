/*
 * sessions.c - SQL sessions with a copy, and with every database of a server.
 */

#include "upgrade_run.h"

/* pg_upgrade needs template1 to accept connections too. */
PGconn *
session_to_copy(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg)
{
	struct sql_target target = { .host = pair->socket_dir,
		.port = REHEARSAL_PORT,
		.user = pair->superuser,
		.database = "template1",
		.kind = SESSION_MAINTENANCE,
		.major = pg->major };

	return sql_connect(&target, run->errmsg);
}

/* A connection limit of -2 marks a database that is being dropped. */
PGresult *
session_list_databases(struct upgrade_run *run, PGconn *conn)
{
	return sql_query(conn,
	    "SELECT datname FROM pg_database WHERE datallowconn "
	    "AND datconnlimit <> -2 ORDER BY 1",
	    NULL, run->errmsg);
}

int
session_each_database(struct upgrade_run *run, PGconn *conn, const char *sql,
    session_row_fn *visit, void *arg)
{
	struct sql_target target = sql_target_of(conn, SESSION_MAINTENANCE);
	PGresult *names = session_list_databases(run, conn);
	int result = names != NULL ? 0 : -1;

	for (int i = 0; result == 0 && i < PQntuples(names); i++) {
		PGconn *other;
		PGresult *rows;

		target.database = PQgetvalue(names, i, 0);
		other = sql_connect(&target, run->errmsg);
		rows = sql_query(other, sql, NULL, run->errmsg);
		for (int row = 0; visit != NULL && row < PQntuples(rows); row++)
			visit(arg, target.database, rows, row);
		result = rows != NULL ? 0 : -1;
		PQclear(rows);
		PQfinish(other);
	}
	PQclear(names);
	return result;
}
