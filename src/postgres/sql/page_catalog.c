/*
 * page_catalog.c - asks the catalog about files.
 *
 * Each query has its own session, because a long one would fail DROP DATABASE.
 */
#include "page_catalog.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/fail.h"
#include "postgres/postgres_agent_access.h"

/* Lower numbers belong to the files that initdb has made. */
#define FIRST_NORMAL_OID 16384
#define CONFLICTS_MAX	 5

/* Selects the relation of file $1.  The first test only saves time. */
#define SQL_HAS_FILE                                                           \
	" c.relfilenode IN (0, substring($1, '.*/(\\d+)')::oid)"               \
	" AND pg_relation_filepath(c.oid) = substring($1, '.*/\\d+')"
#define SQL_SIZE(file) "coalesce((pg_stat_file(" file ", true)).size, -1)"

/*
 * Lists a few relations, each with its file if that is lost.  An index that is built
 * has a page, a visibility map shrinks with its table, and PostgreSQL ignores the
 * segments behind one that is not full.
 */
/* clang-format off */
#define SQL_LOST(condition)                                                    \
	"SELECT c.oid, CASE WHEN CASE " SQL_SIZE("file") " WHEN -1 THEN true"  \
	"   WHEN 0 THEN relkind IN ('i', 'S') OR "                             \
	     SQL_SIZE("file || '_vm'") " > 0 END"                              \
	"  OR EXISTS (SELECT FROM pg_size_bytes("                              \
	"    current_setting('segment_size')) bytes, generate_series(0,"       \
	"    relpages * current_setting('block_size')::bigint / bytes) n"      \
	"   WHERE CASE WHEN " SQL_SIZE("file || '.' || n + 1") " > 0 THEN "    \
	     SQL_SIZE("concat(file, '.' || nullif(n, 0))") " < bytes END)"     \
	" THEN file END FROM (SELECT * FROM pg_class c WHERE " condition       \
	"  AND relpersistence = 'p' AND relam < 16384 AND NOT EXISTS"          \
	"   (SELECT FROM pg_index WHERE indexrelid = c.oid AND NOT indisvalid)"\
	"  ORDER BY oid LIMIT 1000) c, pg_relation_filepath(c.oid) file"       \
	" ORDER BY c.oid"
/* clang-format on */

/* The relation is looked up without pg_class if it is pg_class itself. */
static const char is_replicated_sql[] =
    "SELECT FROM substring($1, '.*/\\d+') file, pg_filenode_relation("
    "  CASE split_part($1, '/', 1) WHEN 'base' THEN 1663 WHEN 'global'"
    "  THEN 1664 ELSE split_part($1, '/', 2)::oid END,"
    "  substring($1, '.*/(\\d+)')::oid) id"
    " WHERE pg_relation_filepath(id) = file"
    " AND pg_stat_file(file || '_init', true) IS NULL AND NOT EXISTS"
    "  (SELECT FROM pg_index WHERE indexrelid = id AND NOT indisvalid)";

/* Runs a query, with a file's name as $1, in the database of that file. */
static PGresult *
ask_about(const struct postgres *pg, const char *file, const char *sql,
    bool *has_database)
{
	char errmsg[ERRMSG_MAX], database[64] = "";
	PGconn *conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
	const int result = sql_value(conn,
	    "SELECT datname FROM pg_database WHERE datconnlimit <> -2"
	    " AND $1 ~ ('/' || oid || '/[^/]*$')",
	    file, database, sizeof(database), errmsg);
	PGresult *rows;

	if (has_database != NULL)
		*has_database = database[0] != '\0';
	if (database[0] != '\0') {
		PQfinish(conn);
		conn = postgres_connect_to(pg,
		    (struct sql_target){ .database = database }, errmsg);
	}
	rows = result == 0 ? sql_query(conn, sql, file, errmsg) : NULL;
	PQfinish(conn);
	return rows;
}

bool
page_catalog_describe(const struct postgres *pg, const char *file, char *text,
    size_t size)
{
	PGresult *row = ask_about(pg, file,
	    "SELECT format('%s in database %I', pg_describe_object(c.tableoid,"
	    "  coalesce(t.oid, c.oid), 0), current_database()), c.relkind"
	    " FROM pg_class c LEFT JOIN pg_class t ON t.reltoastrelid = c.oid"
	    " WHERE" SQL_HAS_FILE,
	    NULL);
	const bool is_index = PQntuples(row) > 0 &&
	    PQgetvalue(row, 0, 1)[0] == 'i';

	if (PQntuples(row) > 0)
		shorten_copy(text, size, PQgetvalue(row, 0, 0));
	PQclear(row);
	return is_index;
}

/* A database may be closed, or refuse sessions because of this very file. */
int
page_catalog_is_replicated(const struct postgres *pg, const char *file)
{
	const char *slash = strrchr(file, '/');
	bool has_database;
	PGresult *row = ask_about(pg, file, is_replicated_sql, &has_database);
	int result = row != NULL ? PQntuples(row) > 0 : -1;

	if (row == NULL && has_database && slash != NULL &&
	    strtoul(slash + 1, NULL, 10) < FIRST_NORMAL_OID)
		result = 1;
	PQclear(row);
	return result;
}

/* ---- lost files ---- */

int
page_catalog_is_lost(const struct postgres *pg, const char *file)
{
	PGresult *rows = ask_about(pg, file, SQL_LOST(SQL_HAS_FILE), NULL);
	const int result = rows == NULL ?
	    -1 :
	    PQntuples(rows) > 0 && !PQgetisnull(rows, 0, 1);

	PQclear(rows);
	return result;
}

/* A standby cancels a query that is in the way of replay. */
static PGresult *
list_relations(const struct postgres *pg, const char *database,
    const char *after, char *errmsg)
{
	PGresult *rows = NULL;
	bool goes_on = true;

	for (int tries = 0; goes_on && tries < CONFLICTS_MAX; tries++) {
		PGconn *conn = postgres_connect_to(pg,
		    (struct sql_target){ .database = database }, errmsg);

		rows = sql_query(conn, SQL_LOST("oid > $1"), after, errmsg);
		goes_on = rows == NULL && sql_error_is(conn, "40001");
		PQfinish(conn);
	}
	return rows;
}

static int
search_database(const struct postgres *pg, const char *database,
    lost_file_fn *found, void *arg, char *errmsg)
{
	char why[ERRMSG_MAX], after[16] = "0";
	int result = 0;

	for (int count = 1; count > 0;) {
		PGresult *rows = list_relations(pg, database, after, why);

		if (rows == NULL)
			result = fail(errmsg, "database \"%s\": %s", database,
			    why);
		count = PQntuples(rows);
		for (int i = 0; i < count; i++) {
			shorten_copy(after, sizeof(after),
			    PQgetvalue(rows, i, 0));
			if (!PQgetisnull(rows, i, 1))
				found(arg, PQgetvalue(rows, i, 1));
		}
		PQclear(rows);
	}
	return result;
}

/* A session in a template would hold up CREATE DATABASE. */
int
page_catalog_find_lost(const struct postgres *pg, lost_file_fn *found,
    void *arg, char *errmsg)
{
	PGresult *databases = ask_about(pg, "",
	    "SELECT datname FROM pg_database WHERE $1 = '' AND datallowconn"
	    " AND NOT datistemplate AND datconnlimit <> -2",
	    NULL);
	int result = databases != NULL ?
	    0 :
	    fail(errmsg, "the databases, which could not be listed");

	for (int i = 0; i < PQntuples(databases); i++)
		if (search_database(pg, PQgetvalue(databases, i, 0), found, arg,
			errmsg) != 0)
			result = -1;
	PQclear(databases);
	return result;
}
