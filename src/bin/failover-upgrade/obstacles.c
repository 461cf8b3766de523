/*
 * obstacles.c - looks for what prevents an upgrade although pg_upgrade would
 * succeed, and for what the operator should know about.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "lib/json_text.h"
#include "pgbackrest/pgbackrest_version.h"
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
	static const char *const argv[] = { "/usr/bin/env", "pgbackrest",
		"version", NULL };
	char output[256], version[32], errmsg[ERRMSG_MAX];
	const char *needed;

	if (!run->request.has_backups)
		return;
	if (child_run(argv, (const char *const *)environ, NULL, VERSION_MS,
		output, sizeof(output), errmsg) != 0 ||
	    sscanf(output, "%*s %31s", version) != 1) {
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
	PGresult *mode;

	/* The first of the commands is archive_command. */
	if (!run->request.is_primary ||
	    run->request.work == UPGRADE_WORK_REHEARSE ||
	    run->request.commands[0] == '\n')
		return 0;
	mode = session_ask(run, conn, "SHOW archive_mode", NULL);
	if (mode == NULL)
		return -1;
	if (strcmp(PQgetvalue(mode, 0, 0), "off") == 0)
		finding_obstacle(run,
		    "Turn archive_mode on, and run failoverctl restart "
		    "--rolling.",
		    "the last WAL could not be archived, because archive_mode "
		    "is off");
	PQclear(mode);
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
	PGresult *slots = session_ask(run, conn,
	    "SELECT slot_name, active AND pg_current_wal_lsn() - "
	    "confirmed_flush_lsn < " CONSUMER_LAG_MAX
	    " FROM pg_replication_slots WHERE slot_type = 'logical' "
	    "AND NOT temporary AND NOT pg_is_in_recovery() ORDER BY 1",
	    NULL);

	if (slots == NULL)
		return -1;
	for (int i = 0; i < PQntuples(slots); i++)
		judge_slot(run, PQgetvalue(slots, i, 0),
		    PQgetvalue(slots, i, 1)[0] == 't');
	PQclear(slots);
	check_pgbackrest(run);
	if (check_archive_mode(run, conn) != 0)
		return -1;
	return physical_slots_report(run, conn);
}

int
obstacles_revoke_grants(struct upgrade_run *run, PGconn *conn)
{
	if (run->pg.major >= 15)
		return 0;
	return session_each_database(run, conn,
	    "REVOKE ALL ON FUNCTION pg_start_backup(text, boolean, boolean), "
	    "pg_stop_backup(boolean, boolean) FROM " REPLICATION_ROLE,
	    NULL, NULL);
}

/* ---- collations ---- */

/*
 * Returns each collation that an index uses, the version that the running
 * programs have of it, and the first of those indexes.
 */
#define SQL_COLLATIONS(version_of_default)                                     \
	"SELECT c.oid::regcollation::text, CASE c.collprovider WHEN 'd' "      \
	"THEN " version_of_default                                             \
	" ELSE pg_collation_actual_version(c.oid) "                            \
	"END, count(DISTINCT i.indexrelid), min(i.indexrelid::regclass::text " \
	"COLLATE \"C\") FROM pg_index i JOIN pg_collation c "                  \
	"ON c.oid = ANY (i.indcollation) WHERE i.indexrelid >= 16384 "         \
	"GROUP BY c.oid, c.collprovider"

static const char *
sql_collations(PGconn *conn)
{
	return PQserverVersion(conn) < 150000 ?
	    SQL_COLLATIONS("NULL") :
	    SQL_COLLATIONS(
		"(SELECT pg_database_collation_actual_version(oid) "
		"FROM pg_database WHERE datname = "
		"current_database())");
}

static void
remember_collation(void *arg, const char *database, const PGresult *rows,
    int row)
{
	const struct visitor *visitor = arg;
	char key[512];

	snprintf(key, sizeof(key), "%s\n%s", database,
	    PQgetvalue(rows, row, 0));
	json_object_set_new_nocheck(visitor->collations, key,
	    json_string_nocheck(PQgetvalue(rows, row, 1)));
}

static void
compare_collation(void *arg, const char *database, const PGresult *rows,
    int row)
{
	const struct visitor *visitor = arg;
	const char *now = PQgetvalue(rows, row, 1), *before;
	char key[512], text[ERRMSG_MAX];

	snprintf(key, sizeof(key), "%s\n%s", database,
	    PQgetvalue(rows, row, 0));
	before = json_text(visitor->collations, key);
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
		    "Use programs with the same collation library, or add "
		    "--reindex-later and run REINDEX right after the upgrade.",
		    "%s", text);
}

/* ---- the copy of the old cluster ---- */

static void
judge_subscription(void *arg, const char *database, const PGresult *rows,
    int row)
{
	const struct visitor *visitor = arg;

	if (visitor->run->pg.major < CARRIES_LOGICAL)
		finding_obstacle(visitor->run,
		    "Drop the subscription, and create it again after the "
		    "upgrade.",
		    "subscription %s of database %s would lose its tables, "
		    "because pg_upgrade carries them only from PostgreSQL 17 "
		    "on",
		    PQgetvalue(rows, row, 0), database);
}

/* The transaction is rolled back in the copy, so that the dry run can go on. */
static void
judge_prepared(void *arg, const char *database, const PGresult *rows, int row)
{
	const struct visitor *visitor = arg;

	finding_obstacle(visitor->run,
	    "End it with COMMIT PREPARED or ROLLBACK PREPARED.",
	    "database %s has the prepared transaction %s", database,
	    PQgetvalue(rows, row, 0));
}

int
obstacles_in_old(struct upgrade_run *run, PGconn *conn, json_t *collations)
{
	struct visitor visitor = { run, collations };

	if (session_each_database(run, conn,
		"SELECT quote_literal(gid) FROM pg_prepared_xacts "
		"WHERE database = current_database()",
		judge_prepared, &visitor) != 0 ||
	    session_each_database(run, conn,
		"SELECT subname FROM pg_subscription s JOIN pg_database d "
		"ON d.oid = s.subdbid WHERE datname = current_database()",
		judge_subscription, &visitor) != 0 ||
	    session_each_database(run, conn, sql_collations(conn),
		remember_collation, &visitor) != 0)
		return -1;
	return obstacles_revoke_grants(run, conn);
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

	if (session_each_database(run, conn, sql_collations(conn),
		compare_collation, &visitor) != 0)
		return -1;
	return session_each_database(run, conn,
	    "SELECT quote_ident(name) FROM pg_available_extensions "
	    "WHERE installed_version <> default_version ORDER BY 1",
	    note_extension, NULL);
}
