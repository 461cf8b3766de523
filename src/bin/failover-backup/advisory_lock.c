/*
 * advisory_lock.c - frees the advisory lock without which pgBackRest takes no backup.
 *
 * Any role that may connect to the database can take that lock.  A session of a role
 * that could be taking a backup itself must never be ended, only named.
 */
#include "advisory_lock.h"

#include <unistd.h>

#include "core/shorten.h"
#include "postgres/sql_session.h"

#define POLLS	50
#define POLL_US 100000

/*
 * Lists those who hold or await the lock: who it is, the statement that ends it, and
 * whether this query has ended it.
 */
static const char holders_sql[] =
    "SELECT CASE WHEN l.pid IS NULL THEN 'a prepared transaction'"
    "  ELSE format('session %s of role %I', l.pid, a.usename) END,"
    " CASE WHEN l.pid IS NULL THEN format('ROLLBACK PREPARED %L', (SELECT gid"
    "   FROM pg_prepared_xact(), pg_lock_status() x"
    "   WHERE x.transactionid = transaction"
    "    AND x.virtualtransaction = l.virtualtransaction))"
    "  ELSE format('SELECT pg_terminate_backend(%s)', l.pid) END,"
    " CASE WHEN a.usesysid IS NULL OR EXISTS (SELECT FROM pg_proc p, pg_authid "
    "r"
    "   WHERE proname IN ('pg_backup_start', 'pg_start_backup')"
    "    AND p.oid < 16384 AND pg_has_role(a.usesysid, r.oid, 'MEMBER')"
    "    AND has_function_privilege(r.oid, p.oid, 'EXECUTE'))"
    "  THEN false ELSE pg_terminate_backend(l.pid) END"
    " FROM pg_lock_status() l LEFT JOIN (SELECT pid, usesysid,"
    "  pg_get_userbyid(usesysid) AS usename FROM pg_stat_get_activity(NULL)) a"
    "  USING (pid)"
    " WHERE locktype = 'advisory' AND objsubid = 1"
    "  AND (classid::bigint << 32 | objid::bigint) = 12340078987004321"
    "  AND database = (SELECT oid FROM pg_database"
    "   WHERE datname = current_database())"
    " ORDER BY 3";

int
advisory_lock_free(struct backup_run *run, char ended[ERRMSG_MAX])
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	int holders = 1;

	ended[0] = '\0';
	for (int poll = 0; holders > 0 && poll < POLLS; poll++) {
		PGresult *result = sql_query(conn, holders_sql, NULL,
		    run->errmsg);

		holders = result != NULL ? PQntuples(result) : -1;
		if (holders > 0 && PQgetvalue(result, holders - 1, 2)[0] == 't')
			shorten_format(ended, ERRMSG_MAX,
			    "terminated %s, which had pgBackRest's advisory "
			    "lock",
			    PQgetvalue(result, holders - 1, 0));
		if (holders > 0) {
			fail(run->errmsg,
			    "%s on %s has pgBackRest's advisory lock; unless "
			    "it "
			    "takes a backup, end it with %s",
			    PQgetvalue(result, 0, 0), run->conf.node,
			    PQgetvalue(result, 0, 1));
			usleep(POLL_US);
		}
		PQclear(result);
	}
	PQfinish(conn);
	return holders == 0 ? 0 : -1;
}
