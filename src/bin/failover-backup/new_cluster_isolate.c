/*
 * new_cluster_isolate.c - keeps a new cluster that is only a copy away from the
 * servers that its original is connected to.
 *
 * Each change gets a note that says how to undo it.  The catalogs are updated
 * directly, because that runs no event triggers.
 */
#include "new_cluster.h"

#define SQL_DISABLE(more)                                                      \
	"WITH changed AS (UPDATE pg_subscription SET subenabled = false " more \
	" RETURNING 1) SELECT nullif(count(*), 0) FROM changed"
/* DROP SUBSCRIPTION would otherwise drop the original's slots on the publisher. */
#define SQL_DISCONNECT ", subslotname = NULL, subconninfo = 'host=/nonexistent'"
/* From version 19 on, a foreign server can stand in for the connection string. */
#define SQL_NO_SERVER ", subserver = 0"

/* A subscription in a copy would consume the changes in the original's slot. */
static int
disable_subscriptions(struct backup_run *run, PGconn *conn, json_t *notes)
{
	const bool staging = run->request.staging;
	char count[24] = "";

	if (sql_value(conn,
		!staging ? SQL_DISABLE("WHERE subenabled") :
		    PQserverVersion(conn) < 190000 ?
			   SQL_DISABLE(SQL_DISCONNECT) :
			   SQL_DISABLE(SQL_DISCONNECT SQL_NO_SERVER),
		NULL, count, sizeof(count), run->errmsg) != 0)
		return -1;
	if (count[0] != '\0')
		json_array_append_new(notes,
		    json_sprintf("Subscriptions were disabled (%s), %s", count,
			staging ?
			    "and their slot names and connection strings were "
			    "removed. To use one, run ALTER SUBSCRIPTION with "
			    "CONNECTION, SET (slot_name = ...) for a new slot, "
			    "and ENABLE." :
			    "because the old cluster is still running. Once it "
			    "is shut down for good, run ALTER SUBSCRIPTION ... "
			    "ENABLE."));
	return 0;
}

/*
 * Turns off the foreign tables and dblink of a database, and returns the notes.
 *
 * The connection strings of dblink can be anywhere, and privileges do not stop a
 * superuser.  So its functions that connect get an invalid setting, which
 * PostgreSQL quotes in its error.  Unlike most, that setting passes pg_upgrade.
 */
static const char disconnect_sql[] =
    "WITH wrappers AS (UPDATE pg_foreign_data_wrapper w SET fdwhandler = 0"
    "  FROM pg_proc p WHERE p.oid = w.fdwhandler"
    "   AND w.oid IN (SELECT srvfdw FROM pg_foreign_server)"
    "  RETURNING format('ALTER FOREIGN DATA WRAPPER %I HANDLER %s;', fdwname,"
    "   p.oid::regproc) AS undo),"
    " functions AS (UPDATE pg_proc SET proconfig = array_remove(proconfig, off)"
    "   || off FROM text('default_tablespace=dblink is off in this copy') off"
    "  WHERE probin ~ 'dblink' AND prosrc ~ '^dblink_(connect|record|exec)$'"
    "  RETURNING 1)"
    " SELECT format('In database \"%s\", %s turned off, so that this copy"
    " reaches no other server. To undo that, run in psql: %s',"
    "  current_database(), what, undo) FROM ("
    "  SELECT 'foreign tables were', string_agg(undo, ' ') FROM wrappers"
    "  UNION ALL SELECT DISTINCT 'dblink was', $$SELECT format('ALTER FUNCTION"
    " %s RESET default_tablespace', oid::regprocedure) FROM pg_proc WHERE "
    "probin"
    " ~ 'dblink' \\gexec$$ FROM functions) changes (what, undo)"
    " WHERE undo IS NOT NULL";

static int
disconnect_database(struct restored_copy *copy, const char *database,
    json_t *notes)
{
	PGconn *conn = copy_open_session(copy, database, SESSION_MAINTENANCE);
	PGresult *rows = sql_query(conn, disconnect_sql, NULL,
	    copy->run->errmsg);

	PQfinish(conn);
	if (rows == NULL)
		return run_prefix_error(copy->run, database);
	for (int i = 0; i < PQntuples(rows); i++)
		json_array_append_new(notes,
		    control_text(PQgetvalue(rows, i, 0)));
	PQclear(rows);
	return 0;
}

/* A closed database is opened for a moment, because the user may open it later. */
static int
disconnect_databases(struct restored_copy *copy, PGconn *conn, json_t *notes)
{
	char *errmsg = copy->run->errmsg;
	PGresult *rows = sql_query(conn,
	    "SELECT datname, CASE WHEN NOT datallowconn THEN format('UPDATE "
	    "pg_database SET datallowconn = NOT datallowconn WHERE oid = %s', "
	    "oid) ELSE 'SELECT' END FROM pg_database "
	    "WHERE datconnlimit <> -2 AND datname <> 'template0' ORDER BY 1",
	    NULL, errmsg);
	bool done = rows != NULL;

	for (int i = 0; done && i < PQntuples(rows); i++) {
		const char *toggle = PQgetvalue(rows, i, 1);

		done = sql_execute(conn, toggle, errmsg) == 0 &&
		    disconnect_database(copy, PQgetvalue(rows, i, 0), notes) ==
			0 &&
		    sql_execute(conn, toggle, errmsg) == 0;
	}
	PQclear(rows);
	return done ? 0 : -1;
}

int
new_cluster_isolate(struct restored_copy *copy, json_t *notes)
{
	PGconn *conn = copy_open_session(copy, "", SESSION_MAINTENANCE);
	const bool done = disable_subscriptions(copy->run, conn, notes) == 0 &&
	    disconnect_databases(copy, conn, notes) == 0;

	PQfinish(conn);
	return done ? 0 : -1;
}
