/*
 * analyze.c - gives the new primary the statistics that pg_upgrade has not
 * carried over.
 *
 * vacuumdb would stop at the first error, and leave out partitioned tables.
 * Statistics must never be replaced by coarser ones, even if this work is repeated.
 */
#include <stdio.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "lib/stop_point.h"
#include "upgrade_run.h"

/* From this version on, pg_upgrade carries the statistics of columns. */
#define CARRIES_STATISTICS 18

/* ANALYZE of a partitioned table includes its partitions, so it comes last. */
#define SQL_TABLES                                                             \
	"SELECT oid FROM pg_class WHERE relkind IN ('r', 'm', 'p') "           \
	"AND relpersistence <> 't' ORDER BY relkind = 'p', oid"
#define SQL_TABLE_IF "SELECT oid::regclass FROM pg_class c WHERE oid = $1 AND "
#define SQL_HAS_NONE                                                           \
	"NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = c.oid)"
#define SQL_ANALYZED_ONCE                                                      \
	"pg_stat_get_analyze_count(oid) + pg_stat_get_autoanalyze_count(oid) " \
	"= 1"
/* Whoever has locked the table may be analyzing it. */
#define SQL_HURRY "SET lock_timeout = 1"
/* A column, an index on an expression or a statistics object has none. */
#define SQL_LACKS_SOME                                                         \
	"(EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum " \
	"> 0"                                                                  \
	" AND NOT attisdropped AND attgenerated <> 'v' AND attstattarget IS "  \
	"DISTINCT FROM 0"                                                      \
	" AND NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = c.oid "    \
	"AND staattnum = attnum"                                               \
	" AND stainherit = c.relhassubclass))"                                 \
	" OR EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND "         \
	"indexprs IS NOT NULL"                                                 \
	" AND NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = "          \
	"indexrelid))"                                                         \
	" OR EXISTS (SELECT FROM pg_statistic_ext e WHERE stxrelid = c.oid"    \
	" AND NOT EXISTS (SELECT FROM pg_statistic_ext_data WHERE stxoid = "   \
	"e.oid)))"

static const struct analysis_stage {
	bool if_carried;
	bool refines; /* It takes only the tables of the stage before it. */
	const char *settings; /* NULL in the last stage, whose failures count */
	const char *choice, *command;
} stages[] = {
	{ false, false,
	    "SET default_statistics_target = 1; SET vacuum_cost_delay = "
	    "0; " SQL_HURRY,
	    SQL_TABLE_IF "relkind <> 'p' AND " SQL_HAS_NONE, "ANALYZE" },
	{ false, true, "SET default_statistics_target = 10; " SQL_HURRY,
	    SQL_TABLE_IF SQL_ANALYZED_ONCE, "ANALYZE" },
	{ false, false, NULL, SQL_TABLE_IF "true", "ANALYZE" },
	{ true, false, NULL, SQL_TABLE_IF SQL_LACKS_SOME, "ANALYZE ONLY" },
};

struct analysis {
	struct upgrade_run *run;
	const struct analysis_stage *stage;
	json_t *analyzed; /* The keys are an OID and a database. */
	unsigned failures;
	char first_failure[ERRMSG_MAX];
};

/* The choice is made at the last moment, because others analyze tables too. */
static int
analyze_table(struct analysis *a, PGconn *conn, const char *oid)
{
	char key[128], table[320], sql[384], failure[ERRMSG_MAX];
	char *errmsg = a->run->errmsg;

	snprintf(key, sizeof(key), "%s %s", oid, PQdb(conn));
	if (a->stage->refines && json_object_get(a->analyzed, key) == NULL)
		return 0;
	if (sql_value(conn, a->stage->choice, oid, table, sizeof(table),
		errmsg) != 0)
		return -1;
	if (table[0] == '\0')
		return 0;
	snprintf(sql, sizeof(sql), "%s %s", a->stage->command, table);
	if (sql_execute(conn, sql, errmsg) == 0) {
		json_object_set_new_nocheck(a->analyzed, key, json_true());
		return 0;
	}
	if (PQstatus(conn) != CONNECTION_OK)
		return -1;
	if (a->stage->settings != NULL)
		return 0;
	shorten_format(failure, sizeof(failure), "%s in database %s: %s", table,
	    PQdb(conn), errmsg);
	finding_remark("could not analyze table %s", failure);
	if (a->failures++ == 0)
		shorten_copy(a->first_failure, sizeof(a->first_failure),
		    failure);
	return 0;
}

static int
analyze_database(struct analysis *a, struct sql_target *target)
{
	PGconn *conn = sql_connect(target, a->run->errmsg);
	PGresult *tables = sql_query(conn, SQL_TABLES, NULL, a->run->errmsg);
	int result = tables != NULL ? 0 : -1;

	if (result == 0 && a->stage->settings != NULL)
		result = sql_execute(conn, a->stage->settings, a->run->errmsg);
	for (int i = 0; result == 0 && i < PQntuples(tables); i++)
		result = analyze_table(a, conn, PQgetvalue(tables, i, 0));
	PQclear(tables);
	PQfinish(conn);
	return result;
}

/* A database that fails does not keep the others from their statistics. */
static int
analyze_in_stages(struct analysis *a, PGconn *conn)
{
	struct sql_target target = sql_target_of(conn, SESSION_MAINTENANCE);
	PGresult *names = session_list_databases(a->run, conn);
	char error[ERRMSG_MAX] = "";

	if (names == NULL)
		return -1;
	for (a->stage = stages; a->stage < stages + COUNT_OF(stages);
	     a->stage++) {
		if (a->stage->if_carried !=
		    (a->run->pg.major >= CARRIES_STATISTICS))
			continue;
		for (int i = 0; i < PQntuples(names); i++) {
			target.database = PQgetvalue(names, i, 0);
			if (analyze_database(a, &target) != 0)
				fail(error, "database %s: %s", target.database,
				    a->run->errmsg);
		}
	}
	PQclear(names);
	return error[0] == '\0' ? 0 : fail(a->run->errmsg, "%s", error);
}

int
work_analyze(struct upgrade_run *run)
{
	struct analysis a = { .run = run, .analyzed = json_object() };
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char text[ERRMSG_MAX] = "";
	int result = -1;

	if (conn != NULL) {
		STOP_POINT(run->conf.state_dir, "upgrade-analyzing");
		result = analyze_in_stages(&a, conn);
	}
	PQfinish(conn);
	json_decref(a.analyzed);
	if (a.failures > 1)
		text_append(text, sizeof(text),
		    "%u tables in the log of %s, such as ", a.failures,
		    run->conf.node);
	text_append(text, sizeof(text), "%s", a.first_failure);
	finding_print(json_pack("{s:o}", "unanalyzed", control_text(text)));
	return result;
}
