/*
 * copy_session.c - failover-backup's database sessions in a restored copy.
 */
#include <string.h>

#include "copy.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_isolate.h"

PGconn *
copy_open_session(struct restored_copy *copy, const char *database,
    enum postgres_session kind)
{
	char *errmsg = copy->run->errmsg;
	struct sql_target agent = { .host = copy->run->dir,
		.port = copy->port,
		.user = AGENT_ROLE,
		.database = database[0] != '\0' ? database : NULL,
		.kind = kind,
		.major = copy->place.pg.major };
	struct sql_target superuser = agent;
	PGconn *conn = sql_connect(&agent, errmsg);

	if (conn != NULL)
		return conn;
	superuser.user = copy->run->pg.superuser;
	superuser.database = NULL;
	superuser.kind = SESSION_MAINTENANCE;
	conn = sql_connect(&superuser, errmsg);
	if (sql_execute(conn, AGENT_ROLE_CREATE, errmsg) == 0)
		(void)sql_execute(conn, AGENT_ROLE_ALTER, errmsg);
	PQfinish(conn);
	return sql_connect(&agent, errmsg);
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
		{ ISOLATE_SQL_SUBSCRIPTIONS,
		    "subscriptions that were disabled, because they would skip "
		    "rows" },
	};
	PGconn *conn = copy_open_session(copy, "", SESSION_MAINTENANCE);
	int result = conn != NULL ? 0 : -1;
	char found[80];

	for (size_t i = 0;
	     result == 0 && i < sizeof(findings) / sizeof(findings[0]); i++) {
		result = sql_value(conn, findings[i].sql, NULL, found,
		    sizeof(found), copy->run->errmsg);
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
