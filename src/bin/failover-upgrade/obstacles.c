/*
 * obstacles.c - looks for what prevents an upgrade although pg_upgrade would
 * succeed, and for what the operator should know about.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/stop_point.h"
#include "pgbackrest/pgbackrest_version.h"
#include "postgres/collations.h"
#include "upgrade_run.h"

/* From this version on, pg_upgrade carries logical slots and subscriptions. */
#define CARRIES_LOGICAL 17
/* The primary's shutdown waits for a slot's consumer, so its lag is limited. */
#define CONSUMER_LAG_MAX "16777216"
#define VERSION_MS	 30000

struct visitor {
	struct upgrade_run *run;
	json_t *collations;
};

/* ---- the live server ---- */

static void
check_pgbackrest(struct upgrade_run *run)
{
	char version[32], errmsg[ERRMSG_MAX];
	const char *needed;

	if (!run->request.has_backups)
		return;
	if (pgbackrest_installed_version(version, VERSION_MS, errmsg) != 0) {
		finding_obstacle(run, "Install pgBackRest.",
		    "could not run pgbackrest: %s", errmsg);
		return;
	}
	needed = pgbackrest_required_version(version, run->marker.to.major);
	if (needed != NULL)
		finding_obstacle(run,
		    "Install the same newer version of pgBackRest on all "
		    "nodes.",
		    "pgBackRest %s does not know PostgreSQL %u, which needs %s",
		    version, run->marker.to.major, needed);
}

/* The upgrade would wait for the last WAL while the primary is stopped. */
static int
check_archive_mode(struct upgrade_run *run, PGconn *conn)
{
	char mode[8];

	/* The first of the commands is archive_command. */
	if (!run->request.is_primary ||
	    run->request.work == UPGRADE_WORK_REHEARSE ||
	    run->request.commands[0] == '\n')
		return 0;
	if (sql_value(conn, "SHOW archive_mode", NULL, mode, sizeof(mode),
		run->errmsg) != 0)
		return -1;
	if (strcmp(mode, "off") == 0)
		finding_obstacle(run,
		    "Turn archive_mode on, and run failoverctl restart "
		    "--rolling.",
		    "the last WAL could not be archived, because archive_mode "
		    "is off");
	return 0;
}

static void
judge_slot(struct upgrade_run *run, const char *name, bool follows)
{
	if (run->pg.major < CARRIES_LOGICAL)
		finding_obstacle(run,
		    "Let its consumer catch up, drop the slot with "
		    "pg_drop_replication_slot(), and create it again after the "
		    "upgrade.",
		    "logical replication slot %s would be lost, because "
		    "pg_upgrade carries slots only from PostgreSQL 17 on",
		    name);
	else if (!follows)
		finding_obstacle(run,
		    "Start its consumer and let it catch up, or drop the slot.",
		    "the consumer of logical replication slot %s is not "
		    "connected, or lags",
		    name);
	else
		finding_remark("logical replication slot %s is carried over",
		    name);
}

int
obstacles_on_node(struct upgrade_run *run, PGconn *conn)
{
	PGresult *slots = sql_query(conn,
	    "SELECT slot_name, active AND pg_current_wal_lsn() - "
	    "confirmed_flush_lsn < " CONSUMER_LAG_MAX
	    " FROM pg_replication_slots WHERE slot_type = 'logical' "
	    "AND NOT temporary AND NOT pg_is_in_recovery() ORDER BY 1",
	    NULL, run->errmsg);

	if (slots == NULL)
		return -1;
	for (int i = 0; i < PQntuples(slots); i++)
		judge_slot(run, PQgetvalue(slots, i, 0),
		    PQgetvalue(slots, i, 1)[0] == 't');
	PQclear(slots);
	if (run->request.is_primary && strcmp(PQdb(conn), "postgres") != 0)
		finding_remark(
		    "the new cluster has a database \"postgres\", which "
		    "pg_upgrade needs; you can drop it afterwards");
	check_pgbackrest(run);
	if (check_archive_mode(run, conn) != 0)
		return -1;
	return physical_slots_report(run, conn);
}

/* Revokes failoverd's privileges on functions that version 15 has removed. */
static int
revoke_grants(struct upgrade_run *run, PGconn *conn)
{
	if (run->pg.major >= 15)
		return 0;
	return session_each_database(run, conn,
	    "REVOKE ALL ON FUNCTION pg_start_backup(text, boolean, boolean), "
	    "pg_stop_backup(boolean, boolean) FROM " REPLICATION_ROLE,
	    NULL, NULL);
}

/* ---- collations ---- */

/* This file of a pair has the versions until they are restored. */
#define VERSIONS_NAME "collations"
/* Identifies a collation in both clusters, whatever the encoding of its name. */
#define SQL_KEY "hashtextextended(current_database() || id, 0)::text"
#define SQL_RESTORE                                                            \
	"WITH noted AS (SELECT id, %s::jsonb ->> " SQL_KEY                     \
	" AS version"                                                          \
	"  FROM (SELECT oid::regcollation FROM pg_collation) c (id)),"         \
	" d AS (UPDATE pg_database SET datcollversion = version FROM noted"    \
	"  WHERE id::oid = 100 AND datname = current_database()"               \
	"   AND datcollversion <> version)"                                    \
	" UPDATE pg_collation SET collversion = version FROM noted"            \
	"  WHERE id::oid = oid AND collversion <> version"

static const char *
sql_collations(PGconn *conn)
{
	return COLLATIONS_QUERY(PQserverVersion(conn) / 10000,
	    "SELECT id, actual, indexes, example, coalesce(recorded, "
	    "actual), " SQL_KEY " FROM collations WHERE indexes > 0");
}

/* Remembers the version that the indexes were built with. */
static void
remember_collation(void *collations, const char *database, const PGresult *rows,
    int row)
{
	(void)database;
	if (!PQgetisnull(rows, row, 4))
		json_object_set_new(collations, PQgetvalue(rows, row, 5),
		    json_string(PQgetvalue(rows, row, 4)));
}

int
collations_note(struct upgrade_run *run, const struct cluster_pair *pair,
    PGconn *conn)
{
	json_auto_t *collations = json_object();
	SCOPED_FREE char *text = NULL;

	if (session_each_database(run, conn, sql_collations(conn),
		remember_collation, collations) != 0)
		return -1;
	text = json_dumps(collations, 0);
	if (text == NULL)
		return fail(run->errmsg, "out of memory");
	return file_write_text(PATH_JOIN(pair->dir, VERSIONS_NAME), text,
	    run->errmsg);
}

static int
record_versions(struct upgrade_run *run, PGconn *conn, const char *versions)
{
	char *literal = PQescapeLiteral(conn, versions, strlen(versions)), *sql;
	int result;

	if (literal == NULL || asprintf(&sql, SQL_RESTORE, literal) < 0)
		sql = NULL;
	result = sql != NULL ?
	    session_each_database(run, conn, sql, NULL, NULL) :
	    fail(run->errmsg, "out of memory");
	free(sql);
	PQfreemem(literal);
	return result;
}

int
collations_restore(struct upgrade_run *run, const struct cluster_pair *pair)
{
	char *versions = NULL;
	PGconn *conn = NULL;
	int result;

	if (file_load(PATH_JOIN(pair->dir, VERSIONS_NAME), &versions,
		run->errmsg) == 0 &&
	    server_start(run, pair, &pair->new, SERVER_LINKED) == 0)
		conn = session_to_copy(run, pair, &pair->new);
	result = conn != NULL && record_versions(run, conn, versions) == 0 ?
	    fetch_allow(run, conn) :
	    -1;
	PQfinish(conn);
	free(versions);
	STOP_POINT(run->conf.state_dir, "upgrade-collations");
	return result == 0 ? server_stop(run, &pair->new, false) : -1;
}

static void
compare_collation(void *arg, const char *database, const PGresult *rows,
    int row)
{
	const struct visitor *visitor = arg;
	const char *now = PQgetvalue(rows, row, 1);
	const char *before = json_text(visitor->collations,
	    PQgetvalue(rows, row, 5));
	char text[ERRMSG_MAX];

	if (before[0] == '\0' || now[0] == '\0' || strcmp(before, now) == 0)
		return;
	shorten_format(text, sizeof(text),
	    "collation %s changes from version %s to %s, so the indexes of "
	    "database %s that use it (%s, such as %s) may give wrong results "
	    "until they are rebuilt",
	    PQgetvalue(rows, row, 0), before, now, database,
	    PQgetvalue(rows, row, 2), PQgetvalue(rows, row, 3));
	if (visitor->run->request.reindex_later)
		finding_remark("for you afterwards: REINDEX, because %s", text);
	else
		finding_obstacle(visitor->run,
		    "Use programs with the same collation library, or REINDEX "
		    "and refresh the version first if the library has already "
		    "changed, or add "
		    "--reindex-later and run REINDEX right after the upgrade.",
		    "%s", text);
}

/* ---- the old cluster, or its copy ---- */

static void
judge_subscription(void *arg, const char *database, const PGresult *rows,
    int row)
{
	struct upgrade_run *run = arg;

	if (run->pg.major < CARRIES_LOGICAL)
		finding_obstacle(run,
		    "Drop the subscription, and create it again after the "
		    "upgrade.",
		    "subscription %s of database %s would lose its tables, "
		    "because pg_upgrade carries them only from PostgreSQL 17 "
		    "on",
		    PQgetvalue(rows, row, 0), database);
}

/* The transaction is rolled back in the copy, so that the dry run can go on. */
static void
judge_prepared(void *run, const char *database, const PGresult *rows, int row)
{
	finding_obstacle(run,
	    "End it with COMMIT PREPARED or ROLLBACK PREPARED.",
	    "database %s has the prepared transaction %s", database,
	    PQgetvalue(rows, row, 0));
}

int
obstacles_in_old(struct upgrade_run *run, PGconn *conn, json_t *collations)
{
	if (session_each_database(run, conn,
		"SELECT quote_literal(gid) FROM pg_prepared_xacts "
		"WHERE database = current_database()",
		judge_prepared, run) != 0 ||
	    session_each_database(run, conn,
		"SELECT subname FROM pg_subscription s JOIN pg_database d "
		"ON d.oid = s.subdbid WHERE datname = current_database()",
		judge_subscription, run) != 0 ||
	    (collations != NULL &&
		session_each_database(run, conn, sql_collations(conn),
		    remember_collation, collations) != 0))
		return -1;
	return revoke_grants(run, conn);
}

/* ---- the upgraded copy ---- */

static void
note_extension(void *arg, const char *database, const PGresult *rows, int row)
{
	(void)arg;
	finding_remark(
	    "for you afterwards: ALTER EXTENSION %s UPDATE, in "
	    "database %s",
	    PQgetvalue(rows, row, 0), database);
}

int
obstacles_in_new(struct upgrade_run *run, PGconn *conn, json_t *collations)
{
	struct visitor visitor = { run, collations };

	if (fetch_try_reading(run, conn) != 0 ||
	    session_each_database(run, conn, sql_collations(conn),
		compare_collation, &visitor) != 0)
		return -1;
	return session_each_database(run, conn,
	    "SELECT quote_ident(name) FROM pg_available_extensions "
	    "WHERE installed_version <> default_version ORDER BY 1",
	    note_extension, NULL);
}
