/*
 * copy_verify.c - reads all data of a restored copy, to find damage.
 *
 * The check modifies the copy, so it must never run on a copy that may be
 * accepted.
 */
#include <stdlib.h>
#include <unistd.h>

#include "copy.h"
#include "postgres/postgres_way_in.h"

/* Each of the following queries returns SQL statements to be executed. */

/* A prepared transaction would hold its locks forever. */
#define END_PREPARED                                                           \
	"SELECT format('ROLLBACK PREPARED %L', gid) "                          \
	"FROM pg_prepared_xacts WHERE database = current_database()"

/*
 * Event triggers are disabled because they may forbid DDL.  amcheck is updated
 * because pg_upgrade leaves the old version installed.
 */
#define INSTALL_AMCHECK                                                        \
	"SELECT statement FROM (SELECT 1, "                                    \
	"format('ALTER EVENT TRIGGER %I DISABLE', evtname) "                   \
	"FROM pg_event_trigger UNION ALL VALUES "                              \
	"(2, 'CREATE EXTENSION IF NOT EXISTS amcheck SCHEMA pg_catalog'), "    \
	"(3, 'ALTER EXTENSION amcheck UPDATE')) AS list (step, statement) "    \
	"ORDER BY step"

/*
 * Tables are read one by one, because pg_dump would lock all partitions at
 * once.
 */
#define READ_TABLES                                                            \
	"SELECT format('COPY (TABLE ONLY %s) TO "                              \
	"''/dev/null''', oid::regclass) FROM pg_class WHERE relkind IN "       \
	"('r', 'm') AND relpersistence = 'p' AND relispopulated "              \
	"AND NOT relisshared"

static int
run_statements(struct backup_run *run, PGconn *conn, const char *query)
{
	PGresult *rows = sql_query(conn, query, NULL, run->errmsg);
	int result = rows != NULL ? 0 : -1;

	for (int i = 0; result == 0 && i < PQntuples(rows); i++)
		result = sql_execute(conn, PQgetvalue(rows, i, 0), run->errmsg);
	PQclear(rows);
	return result;
}

static int
run_in_database(struct restored_copy *copy, const char *database,
    const char *query)
{
	struct backup_run *run = copy->run;
	PGconn *conn = copy_open_session(copy, database, SESSION_MAINTENANCE);
	const bool done = conn != NULL &&
	    run_statements(run, conn, END_PREPARED) == 0 &&
	    run_statements(run, conn, query) == 0;

	PQfinish(conn);
	return done ? 0 : run_prefix_error(run, database);
}

static int
run_amcheck(struct restored_copy *copy, const char *program)
{
	struct backup_run *run = copy->run;
	const char *const argv[] = { program, "-h", run->dir, "-p", copy->port,
		"-U", AGENT_ROLE, "--all", NULL };
	char *output = NULL;
	const int status = program_run(run, argv, &output);

	if (status != 0 && output != NULL && output[0] != '\0')
		fail(run->errmsg, "%s", output);
	free(output);
	return status == 0 ? 0 : run_prefix_error(run, "pg_amcheck");
}

int
copy_check_data(struct restored_copy *copy, const char **how)
{
	struct backup_run *run = copy->run;
	PGconn *conn = copy_open_session(copy, "", SESSION_MAINTENANCE);
	char program[PATH_BUFFER_SIZE], found[8] = "";
	PGresult *databases = NULL;
	bool has_amcheck;
	int result = 0;

	if (sql_value(conn,
		"SELECT 1 FROM "
		"pg_catalog.pg_available_extensions WHERE name = 'amcheck'",
		NULL, found, sizeof(found), run->errmsg) == 0)
		databases = sql_query(conn,
		    "SELECT datname FROM pg_catalog."
		    "pg_database WHERE datallowconn AND datconnlimit <> -2",
		    NULL, run->errmsg);
	PQfinish(conn);
	if (databases == NULL)
		return -1;
	has_amcheck = found[0] != '\0' &&
	    access(path_format(program, "%s/%s", run->pg.bin_dir, "pg_amcheck"),
		X_OK) == 0;
	*how = has_amcheck ? "pg_amcheck" : "COPY";
	run_progress(run, "checking the restored copy with %s", *how);
	for (int i = 0; result == 0 && i < PQntuples(databases); i++)
		result = run_in_database(copy, PQgetvalue(databases, i, 0),
		    has_amcheck ? INSTALL_AMCHECK : READ_TABLES);
	PQclear(databases);
	return result == 0 && has_amcheck ? run_amcheck(copy, program) : result;
}
