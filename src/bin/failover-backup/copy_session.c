/*
 * copy_session.c - failover-backup's database sessions in a restored copy.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "copy.h"
#include "postgres/postgres_way_in.h"

/*
 * Sets PGOPTIONS, because startup options override the settings of a database
 * or role.  pg_amcheck inherits the variable.
 */
static void
override_database_settings(const struct restored_copy *copy)
{
	static const char ours[] =
	    " -c default_transaction_read_only=off "
	    "-c role=none -c client_min_messages=error";
	const char *before = getenv("PGOPTIONS");
	char options[1024];

	if (before != NULL && strstr(before, ours) != NULL)
		return;
	snprintf(options, sizeof(options), "%s%s%s",
	    before != NULL ? before : "", ours,
	    copy->place.pg.major >= 17 ? " -c event_triggers=off" : "");
	(void)setenv("PGOPTIONS", options, 1);
}

static PGconn *
connect_to(struct restored_copy *copy, const char *user, const char *database)
{
	const char *const keys[] = { "host", "port", "user", "dbname", NULL };
	const char *const values[] = { copy->run->dir, copy->port, user,
		database, NULL };
	PGconn *conn = PQconnectdbParams(keys, values, 0);
	const char *message = PQerrorMessage(conn);

	if (PQstatus(conn) == CONNECTION_OK)
		return conn;
	fail(copy->run->errmsg, "%.*s", (int)strcspn(message, "\n"), message);
	PQfinish(conn);
	return NULL;
}

/*
 * Falls back on template1, because the database postgres may have been dropped
 * or may not allow connections.
 */
static PGconn *
connect_as(struct restored_copy *copy, const char *user, const char *database)
{
	PGconn *conn = connect_to(copy, user,
	    database[0] != '\0' ? database : "postgres");

	return conn != NULL || database[0] != '\0' ?
	    conn :
	    connect_to(copy, user, "template1");
}

PGconn *
copy_open_session(struct restored_copy *copy, const char *database)
{
	PGconn *conn;

	override_database_settings(copy);
	conn = connect_as(copy, AGENT_ROLE, database);
	if (conn != NULL)
		return conn;
	conn = connect_as(copy, copy->run->pg.superuser, "");
	if (conn != NULL &&
	    run_execute(copy->run, conn, AGENT_ROLE_CREATE, NULL, 0) == 0)
		(void)run_execute(copy->run, conn, AGENT_ROLE_ALTER, NULL, 0);
	PQfinish(conn);
	return connect_as(copy, AGENT_ROLE, database);
}

int
copy_inspect(struct restored_copy *copy)
{
	static const struct {
		const char *sql, *note;
	} findings[] = {
		{ "SELECT string_agg(datname, ', ') FROM "
		  "pg_catalog.pg_database "
		  "WHERE datconnlimit = -2",
		    "databases that are invalid because DROP DATABASE had "
		    "started but not finished" },
		{ "SELECT nullif(count(*), 0) FROM "
		  "pg_catalog.pg_prepared_xacts",
		    "prepared transactions that still hold their locks" },
		{ "SELECT nullif(count(*), 0) FROM pg_catalog.pg_subscription "
		  "WHERE subenabled",
		    "subscriptions that would miss later changes if this copy "
		    "is accepted as the new database" },
	};
	PGconn *conn = copy_open_session(copy, "");
	int result = conn != NULL ? 0 : -1;
	char found[80];

	for (size_t i = 0;
	     result == 0 && i < sizeof(findings) / sizeof(findings[0]); i++) {
		result = run_execute(copy->run, conn, findings[i].sql, found,
		    sizeof(found));
		if (result == 0 && found[0] != '\0')
			copy_note(copy, "%s: %s", findings[i].note, found);
	}
	if (result == 0 && strcmp(PQdb(conn), "postgres") != 0)
		copy_note(copy,
		    "database \"postgres\" does not accept connections, so "
		    "connect to another database");
	PQfinish(conn);
	return result;
}
