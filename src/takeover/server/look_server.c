/*
 * look_server.c - adoption checks that query the running server.
 *
 * A server that refuses connections can still be adopted.  A warning then says
 * that these checks were skipped.
 */
#include <string.h>
#include <sys/stat.h>

#include "core/texts.h"
#include "lib/file.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/probe_sql.h"
#include "takeover/look.h"

/* A callback that each_row() calls with the first four columns of a row. */
typedef void row_fn(struct findings *look, const char *const column[4]);

static void
each_row(PGconn *conn, const char *sql, row_fn *report_row,
    struct findings *look)
{
	char errmsg[ERRMSG_MAX];
	PGresult *result = sql_query(conn, sql, NULL, errmsg);
	const char *column[4];
	int row, i;

	for (row = 0; row < PQntuples(result); row++) {
		for (i = 0; i < 4; i++)
			column[i] = i < PQnfields(result) ?
			    PQgetvalue(result, row, i) :
			    "";
		report_row(look, column);
	}
	PQclear(result);
}

/* ---- configuration files ---- */

static void
bad_hba(struct findings *look, const char *const column[4])
{
	finding_fail(look,
	    "Correct the line; \"SELECT * FROM pg_hba_file_rules\" shows how "
	    "PostgreSQL reads the file.",
	    "line %s of pg_hba.conf has an error: %s; PostgreSQL would not "
	    "start again",
	    column[0], column[1]);
}

/*
 * Reports a command-line option that would be lost, because failoverd starts
 * the server with its own command line.
 */
static void
lost_option(struct findings *look, const char *const column[4])
{
	finding_fail(look,
	    PATH_FORMAT("Run: ALTER SYSTEM SET %s = '%s'.", column[0],
		column[1]),
	    "%s = %s is set only on the server's command line, and would "
	    "be %s after the restart",
	    column[0], column[1],
	    column[2][0] != '\0' ? column[2] : "the default");
}

static void
lost_socket(struct findings *look, const char *const column[4])
{
	finding_warn(look, "Add the setting to postgresql.conf to keep it.",
	    "unix_socket_directories = '%s' is set only on the server's "
	    "command line, and will be lost",
	    column[0]);
}

/*
 * Checks that the server uses the hba_file or ident_file that failoverd
 * expects.  The command line or ALTER SYSTEM may have named another file, and a
 * relative name depends on the directory from which the server was started.
 */
static void
look_at_rule_file(const struct postgres *pg, PGconn *conn, const char *setting,
    const char *expected, struct findings *look)
{
	char file[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st;

	if (sql_value(conn, "SELECT current_setting($1)", setting, file,
		sizeof(file), errmsg) != 0)
		return;
	if (stat(file, &st) == 0 && !file_is_same(file, expected) &&
	    !file_is_same(PATH_PARENT(file), pg->state_dir))
		finding_fail(look,
		    PATH_FORMAT("Add %s = '%s' to \"%s\".", setting, file,
			pg->config_file),
		    "the server is using %s \"%s\", but would be restarted "
		    "with \"%s\"",
		    setting, file, expected);
}

/*
 * Checks that the server uses the postgresql.conf that failoverd expects.  Its
 * command line may have named another file.
 */
static void
look_at_config_file(const struct postgres *pg, PGconn *conn,
    struct findings *look)
{
	char file[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct stat st;

	if (sql_value(conn, "SHOW config_file", NULL, file, sizeof(file),
		errmsg) != 0 ||
	    stat(file, &st) != 0 || file_is_same(file, pg->config_file))
		return;
	finding_fail(look,
	    PATH_FORMAT("Add --conf postgresql.config_file=%s.", file),
	    "the server is using the configuration file \"%s\", but would "
	    "be restarted with \"%s\"",
	    file, pg->config_file);
}

/* ---- activity that depends on the server ---- */

static void
base_backup(struct findings *look, const char *const column[4])
{
	finding_fail(look, "Wait for the backup to finish, or cancel it.",
	    "a base backup is running (process %s), and the restart would "
	    "abort it",
	    column[0]);
}

static void
prepared(struct findings *look, const char *const column[4])
{
	if (strcmp(column[0], "0") != 0)
		finding_warn(look,
		    "List them with \"SELECT * FROM pg_prepared_xacts\".",
		    "%s prepared transaction%s (oldest from %s) will survive "
		    "the restart and keep holding locks",
		    column[0], strcmp(column[0], "1") == 0 ? "" : "s",
		    column[1]);
}

static void
old_transaction(struct findings *look, const char *const column[4])
{
	finding_warn(look, NULL,
	    "the restart will abort a transaction of user \"%.64s\" that has "
	    "been running for %s (process %s)",
	    column[1], column[2], column[0]);
}

/*
 * Notes that failoverd will limit max_slot_wal_keep_size.  No explicit setting
 * is overridden, but the user may rely on the unlimited default to protect
 * slots.
 */
static void
unlimited_slots(struct findings *look, const char *const column[4])
{
	finding_note(look,
	    "max_slot_wal_keep_size is %s by default, but failoverd sets it to "
	    "half of the WAL disk's size; a slot that falls further behind is "
	    "invalidated",
	    column[0]);
}

/* ---- standbys that were set up manually ---- */

static void
look_at_standbys(PGconn *conn, unsigned members, struct findings *look)
{
	char errmsg[ERRMSG_MAX], names[256] = "";
	PGresult *result = sql_query(conn,
	    "SELECT application_name, "
	    "coalesce(pg_catalog.host(client_addr), 'this host'), sync_state "
	    "IN ('sync', 'quorum') FROM pg_catalog.pg_stat_replication "
	    "WHERE state = 'streaming' AND application_name !~ "
	    "'(basebackup|receivewal|barman)' "
	    "AND pid NOT IN (SELECT active_pid FROM "
	    "pg_catalog.pg_replication_slots WHERE slot_type = 'logical' "
	    "AND active_pid IS NOT NULL) ORDER BY 1, 2",
	    NULL, errmsg);
	const int count = PQntuples(result);
	int synchronous = 0;

	for (int i = 0; i < count; i++) {
		synchronous += PQgetvalue(result, i, 2)[0] == 't';
		text_join(names, sizeof(names), ", ", "%s (%s)",
		    PQgetvalue(result, i, 0), PQgetvalue(result, i, 1));
	}
	PQclear(result);
	if ((unsigned)count <= members)
		return;
	finding_warn(look,
	    "Add each standby to the cluster with \"failoverctl clone-standby "
	    "HOST --adopt DIR\"; no data is copied.",
	    "%d standby%s set up manually: %s; %s will keep streaming, but "
	    "will never be promoted",
	    count, count == 1 ? " was" : "s were", names,
	    count == 1 ? "it" : "they");
	if (synchronous > 0)
		finding_warn(look, NULL,
		    "commits currently wait for %d of these standbys; once "
		    "failoverd manages synchronous_standby_names, commits will "
		    "not wait for any standby until a standby becomes a member",
		    synchronous);
}

/* ---- running all checks ---- */

static void
ask_server(const struct postgres *pg, PGconn *conn, struct findings *look)
{
	look_at_config_file(pg, conn, look);
	look_at_rule_file(pg, conn, "hba_file", pg->user_hba_file, look);
	look_at_rule_file(pg, conn, "ident_file", pg->ident_file, look);
	if (pg->socket_dir[0] == '\0')
		each_row(conn,
		    "SELECT setting FROM pg_show_all_settings() s "
		    "WHERE name = 'unix_socket_directories' AND source = "
		    "'command line' AND setting <> coalesce((SELECT setting "
		    "FROM "
		    "pg_catalog.pg_file_settings WHERE name = s.name ORDER BY "
		    "seqno DESC LIMIT 1), boot_val)",
		    lost_socket, look);
	each_row(conn,
	    "SELECT line_number, " PROBE_SQL_HBA_ERROR
	    " FROM pg_catalog.pg_hba_file_rules WHERE error IS NOT NULL"
	    " AND error !~ 'cannot match' LIMIT 3",
	    bad_hba, look);
	/*
	 * The excluded settings are managed by failoverd, or name locations
	 * that failoverd already knows.
	 */
	each_row(conn,
	    "SELECT s.name, pg_catalog.current_setting(s.name), "
	    "f.setting FROM pg_show_all_settings() s LEFT JOIN "
	    "(SELECT DISTINCT ON (name) name, setting FROM "
	    "pg_catalog.pg_file_settings ORDER BY name, seqno DESC) f "
	    "ON f.name = s.name WHERE s.source = 'command line' AND s.name "
	    "NOT IN ('config_file', 'hba_file', 'ident_file', 'port', "
	    "'data_directory', 'external_pid_file', 'listen_addresses', "
	    "'unix_socket_directories', 'hot_standby', 'wal_log_hints') AND "
	    /* failoverd raises these settings to at least these values. */
	    "NOT (s.name IN ('max_wal_senders', 'max_replication_slots', "
	    "'wal_level') AND s.setting ~ '^([0-9]|10|minimal|replica)$') AND "
	    /* A standby gets its max_* settings from the primary. */
	    "NOT (pg_catalog.pg_is_in_recovery() AND s.name ~ '^max_') AND "
	    "f.setting IS DISTINCT FROM pg_catalog.current_setting(s.name) AND "
	    "f.setting IS DISTINCT FROM s.setting AND s.setting IS DISTINCT "
	    "FROM s.boot_val",
	    lost_option, look);
	each_row(conn,
	    "SELECT pid FROM "
	    "pg_catalog.pg_stat_progress_basebackup",
	    base_backup, look);
	each_row(conn,
	    "SELECT count(*), min(prepared)::timestamp(0) FROM "
	    "pg_catalog.pg_prepared_xacts",
	    prepared, look);
	each_row(conn,
	    "SELECT pid, usename, (pg_catalog.now() - "
	    "xact_start)::interval(0) FROM pg_catalog.pg_stat_activity WHERE "
	    "backend_type = 'client backend' AND pid <> "
	    "pg_catalog.pg_backend_pid() AND xact_start < pg_catalog.now() - "
	    "'5min'::interval ORDER BY xact_start LIMIT 3",
	    old_transaction, look);
	each_row(conn,
	    "SELECT setting FROM pg_show_all_settings() WHERE name = "
	    "'max_slot_wal_keep_size' AND source = 'default' AND EXISTS "
	    "(SELECT "
	    "FROM pg_catalog.pg_replication_slots)",
	    unlimited_slots, look);
}

void
look_at_server(const struct postgres *pg, const struct look_for *what,
    struct findings *look)
{
	char errmsg[ERRMSG_MAX];
	PGconn *conn = NULL;

	if (postgres_is_running(pg, NULL)) {
		conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
		if (conn == NULL)
			finding_warn(look, NULL,
			    "could not check the activity on the running "
			    "server: %s",
			    errmsg);
	}
	if (conn != NULL) {
		ask_server(pg, conn, look);
		look_at_standbys(conn, what->members, look);
	}
	look_at_managers(pg, conn, what, look);
	PQfinish(conn);
}
