/*
 * postgres_isolate.c - keeps a restored database away from its original's archive,
 * jobs and other servers.
 *
 * The catalogs are updated directly, because that runs no event triggers.
 */
#include "postgres/postgres_isolate.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/path.h"
#include "postgres/postgres_cluster_files.h"

/* DROP SUBSCRIPTION would otherwise drop the original's slots on the publisher. */
#define SQL_DISCONNECT ", subslotname = NULL, subconninfo = 'host=/nonexistent'"
/* From version 19 on, a foreign server can stand in for the connection string. */
#define SQL_NO_SERVER ", subserver = 0"

/* A subscription in a copy would consume the changes in the original's slot. */
int
isolate_subscriptions(PGconn *conn, bool is_staging, json_t *notes,
    char *errmsg)
{
	char count[24] = "";

	if (sql_value(conn,
		!is_staging ? ISOLATE_SQL_SUBSCRIPTIONS :
		    PQserverVersion(conn) < 190000 ?
			      ISOLATE_SQL_DISABLE(SQL_DISCONNECT) :
			      ISOLATE_SQL_DISABLE(SQL_DISCONNECT SQL_NO_SERVER),
		NULL, count, sizeof(count), errmsg) != 0)
		return -1;
	if (count[0] != '\0')
		json_array_append_new(notes,
		    json_sprintf("Subscriptions were disabled (%s), %s", count,
			is_staging ?
			    "and their slot names and connection strings were "
			    "removed. To use one, run ALTER SUBSCRIPTION with "
			    "CONNECTION, SET (slot_name = ...) for a new slot, "
			    "and ENABLE." :
			    "because they would skip the rows that the old "
			    "cluster has received since. Once that is shut "
			    "down for good, drop each subscription, empty its "
			    "tables, and create it again."));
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
disconnect_database(const PGconn *first, const char *database, json_t *notes,
    char *errmsg)
{
	struct sql_target target = sql_target_of(first, SESSION_MAINTENANCE);
	char why[ERRMSG_MAX];
	PGconn *conn;
	PGresult *rows;

	target.database = database;
	conn = sql_connect(&target, why);
	rows = sql_query(conn, disconnect_sql, NULL, why);
	PQfinish(conn);
	if (rows == NULL)
		return fail(errmsg, "%s: %s", database, why);
	for (int i = 0; i < PQntuples(rows); i++)
		json_array_append_new(notes,
		    control_text(PQgetvalue(rows, i, 0)));
	PQclear(rows);
	return 0;
}

/* A closed database is opened for a moment, because the user may open it later. */
int
isolate_databases(PGconn *conn, json_t *notes, char *errmsg)
{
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
		    disconnect_database(conn, PQgetvalue(rows, i, 0), notes,
			errmsg) == 0 &&
		    sql_execute(conn, toggle, errmsg) == 0;
	}
	PQclear(rows);
	return done ? 0 : -1;
}

/* ---- the configuration ---- */

struct setting_off {
	const char *name, *line;
};

static int
put_without_setting(void *arg, const char *text, struct text_buffer *out)
{
	const struct setting_off *off = arg;

	CONFIG_EACH_LINE(line, text)
		if (strcasecmp(line.name, off->name) != 0)
			postgres_put_line(out, &line);
	text_add(out, "%s", off->line);
	return 0;
}

/*
 * The setting is turned off in postgresql.conf, where `backup setup` and `config set`
 * can override it, and removed from the files that are read later.
 */
static int
turn_off(const struct postgres *pg, struct setting_off off, char *errmsg)
{
	const char *const files[] = { pg->config_file,
		PATH_JOIN(pg->data_dir, POSTGRES_CLUSTER_CONF),
		PATH_JOIN(pg->data_dir, POSTGRES_NODE_CONF),
		PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF) };

	for (size_t i = 0; i < COUNT_OF(files); i++, off.line = "")
		if (access(files[i], F_OK) == 0 &&
		    postgres_edit(files[i],
			(struct config_edit){
			    put_without_setting, &off, .at_once = true },
			errmsg) < 0)
			return -1;
	return 0;
}

/*
 * The user's own archive_command or archive_library would push this cluster's
 * timeline to the archive of the original, whose restores would then follow it.  The
 * other two commands usually delete WAL there.
 */
int
isolate_archive(const struct postgres *pg, bool archives, json_t *notes,
    char *errmsg)
{
	static const struct setting_off settings[] = {
		{ "archive_mode", "archive_mode = off\n" },
		{ "archive_cleanup_command", "archive_cleanup_command = ''\n" },
		{ "recovery_end_command", "recovery_end_command = ''\n" }
	};
	static const char *const replaced[] = { "archive_command",
		"archive_library" };
	char value[16];
	bool keeps_mode;

	/* ALTER SYSTEM would win over the cluster's command at the first start. */
	for (size_t i = 0; archives && i < COUNT_OF(replaced); i++) {
		if (!postgres_find_setting(PATH_JOIN(pg->data_dir,
					       POSTGRES_AUTO_CONF),
			replaced[i], NULL, value, sizeof(value)))
			continue;
		if (turn_off(pg, (struct setting_off){ replaced[i], "" },
			errmsg) != 0)
			return -1;
		json_array_append_new(notes,
		    json_sprintf("The restored %s was removed in favor of the "
				 "command that you gave.",
			replaced[i]));
	}
	postgres_user_value(pg, "archive_command", "", value, sizeof(value));
	keeps_mode = archives ||
	    (strcmp(value, NO_ARCHIVE) == 0 &&
		!postgres_user_command(pg, "archive_library", value,
		    sizeof(value)));
	for (size_t i = keeps_mode ? 1 : 0; i < COUNT_OF(settings); i++) {
		postgres_user_value(pg, settings[i].name, "", value,
		    sizeof(value));
		if (value[0] == '\0' || postgres_boolean(value) == 0)
			continue;
		if (turn_off(pg, settings[i], errmsg) != 0)
			return -1;
		json_array_append_new(notes,
		    json_sprintf("%s was turned off, so that this cluster "
				 "leaves the old cluster's archive alone. To "
				 "undo that, set it again with \"failoverctl "
				 "config set\".",
			settings[i].name));
	}
	return 0;
}

/* Finds the first preloaded library that may run jobs of its own. */
static bool
find_active_library(const struct postgres *pg, char name[PATH_BUFFER_SIZE])
{
	static const char passive[] =
	    "?($libdir/)@(|auth_delay|auto_explain|passwordcheck|pg_prewarm|"
	    "pg_stat_statements|pgaudit|plpgsql)?(.so)";
	char list[8 * PATH_BUFFER_SIZE];
	const char *rest = list;

	postgres_user_value(pg, "shared_preload_libraries", "", list,
	    sizeof(list));
	while (postgres_next_item(&rest, name, PATH_BUFFER_SIZE))
		if (fnmatch(passive, name, FNM_EXTMATCH) != 0)
			return true;
	return false;
}

/* The libraries stay loaded, because the data may need them. */
int
isolate_workers(const struct postgres *pg, json_t *notes, char *errmsg)
{
	static const struct setting_off off = { "max_worker_processes",
		"max_worker_processes = 0\n" };
	char library[PATH_BUFFER_SIZE], value[32];

	if (!find_active_library(pg, library))
		return 0;
	postgres_user_value(pg, off.name, "8", value, sizeof(value));
	json_array_append_new(notes,
	    json_sprintf(
		"Background workers, including those of parallel "
		"queries and subscriptions, were turned off, so that "
		"libraries such as %s run no jobs in this copy. To undo "
		"that, run \"failoverctl config set %s=%s\" and restart "
		"PostgreSQL.",
		library, off.name, value));
	return turn_off(pg, off, errmsg);
}
