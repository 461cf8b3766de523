/*
 * copy_verify.c - reads all data of a restored copy, to find damage, and
 * prepares the session of the test query.
 *
 * The check modifies the copy, so it must never run on a copy that may be
 * accepted.  The owner of a database chooses what its names stand for, so a
 * superuser must never run anything that is named there.
 */
#include <stdlib.h>
#include <unistd.h>

#include "copy.h"

/* Each of the following queries returns SQL statements to be executed. */

/* A prepared transaction would hold its locks forever. */
#define END_PREPARED                                                           \
	"SELECT format('ROLLBACK PREPARED %L', gid) "                          \
	"FROM pg_prepared_xacts WHERE database = current_database()"

/* Event triggers may forbid DDL, and would run as a superuser. */
#define END_TRIGGERS                                                           \
	"SELECT format('ALTER EVENT TRIGGER %I DISABLE', evtname) "            \
	"FROM pg_event_trigger"

/*
 * In any other schema, pg_amcheck's calls could match a function of that schema's
 * owner.  amcheck is updated because pg_upgrade leaves the old version installed.
 */
#define INSTALL_AMCHECK                                                        \
	"VALUES ('CREATE EXTENSION IF NOT EXISTS amcheck SCHEMA "              \
	"pg_catalog'), "                                                       \
	"('ALTER EXTENSION amcheck SET SCHEMA pg_catalog'), "                  \
	"('ALTER EXTENSION amcheck UPDATE')"

/*
 * Tables are read one by one, because pg_dump would lock all partitions at
 * once.
 */
#define READ_TABLES                                                            \
	"SELECT format('COPY (TABLE ONLY %s) TO "                              \
	"''/dev/null''', oid::regclass) FROM pg_class WHERE relkind IN "       \
	"('r', 'm') AND relpersistence = 'p' AND relispopulated "              \
	"AND NOT relisshared"

/*
 * Makes the role $1, which may read the tables of this database and nothing else.
 * pg_read_all_data would include the verifiers of all roles.  The role gets the
 * user's defaults for AGENT_ROLE, and the settings that it may not make itself.
 * It enters every schema, so privileged functions that only their schema had
 * protected are withdrawn.
 */
static const char reader_sql[] =
    "WITH schemas AS (SELECT oid, nspname FROM pg_namespace"
    "  WHERE nspname !~ '^(pg_|information_schema$)')"
    " SELECT statement FROM (VALUES"
    " (1, format('CREATE ROLE %I LOGIN BYPASSRLS', $1::text)),"
    " (2, format('INSERT INTO pg_db_role_setting"
    "  SELECT setdatabase, %L::regrole, setconfig FROM pg_db_role_setting"
    "  WHERE setrole = %L::regrole', $1, '" AGENT_ROLE
    "')),"
    " (3, format('GRANT CONNECT, TEMPORARY ON DATABASE %I TO %I',"
    "  current_database(), $1)),"
    " (3, format('ALTER DATABASE %I CONNECTION LIMIT -1', current_database()))"
    " UNION ALL SELECT 3, format('ALTER ROLE %I IN DATABASE %I"
    "  SET %s FROM CURRENT', $1, current_database(), name)"
    "  FROM unnest('{temp_file_limit, lc_messages, zero_damaged_pages,"
    "   ignore_checksum_failure}'::text[]) name"
    " UNION ALL SELECT 3, format('GRANT USAGE ON SCHEMA %I TO %I', nspname, $1)"
    "  FROM schemas"
    /* ON ALL TABLES would read the whole catalog again for each schema. */
    " UNION ALL SELECT 3, format('GRANT SELECT ON %s TO %I',"
    "  string_agg(oid::regclass::text, ', '), $1) FROM pg_class"
    "  WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S')"
    "   AND relnamespace IN (SELECT oid FROM schemas) GROUP BY relnamespace"
    " UNION ALL SELECT 3, format('REVOKE EXECUTE ON ROUTINE %s FROM PUBLIC',"
    "  p.oid::regprocedure)"
    "  FROM pg_proc p JOIN pg_language l ON l.oid = prolang"
    "  WHERE (prosecdef OR (lanispl AND NOT lanpltrusted))"
    "   AND NOT has_schema_privilege('public', pronamespace, 'USAGE')"
    "   AND EXISTS (SELECT FROM pg_authid a"
    "    WHERE (rolsuper OR rolname ~ '^pg_.*_server_(files|program)$')"
    "     AND pg_has_role(proowner, a.oid, 'MEMBER'))"
    ") AS list (step, statement) ORDER BY step";

static int
run_statements(struct backup_run *run, PGconn *conn, const char *query,
    const char *parameter)
{
	PGresult *rows = sql_query(conn, query, parameter, run->errmsg);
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
	    run_statements(run, conn, END_PREPARED, NULL) == 0 &&
	    run_statements(run, conn, END_TRIGGERS, NULL) == 0 &&
	    run_statements(run, conn, query, NULL) == 0;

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

PGconn *
copy_open_reader(struct restored_copy *copy, const char *database)
{
	struct backup_run *run = copy->run;
	PGconn *superuser = copy_open_session(copy, database,
	    SESSION_MAINTENANCE);
	PGconn *conn = NULL;
	char role[64];

	/* Nobody can have created a role with a random name beforehand. */
	if (sql_value(superuser,
		"SELECT 'failoverd_test_' || left(gen_random_uuid()::text, 8)",
		NULL, role, sizeof(role), run->errmsg) == 0 &&
	    run_statements(run, superuser, reader_sql, role) == 0) {
		struct sql_target target = { .host = run->dir,
			.port = copy->port,
			.user = role,
			.database = PQdb(superuser),
			.kind = SESSION_READER,
			.major = copy->place.pg.major };

		conn = sql_connect(&target, run->errmsg);
	}
	PQfinish(superuser);
	return conn;
}
