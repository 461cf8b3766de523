/*
 * drift_host.c - the parts of a node's summary that need disk access or
 * separate database connections.
 *
 * A standby has the same catalogs as the primary, so it can find out by itself
 * which extensions and libraries are missing on its host.  Each connection is
 * used for one query.
 */
#include <gnu/libc-version.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "configuration/configuration.h"
#include "configuration/drift.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/file_shared.h"
#include "postgres/collations.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_agent_access.h"

#define SCAN_MS 1000

static const char databases_sql[] =
    "SELECT datname FROM pg_database"
    " WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2";

/*
 * Lists missing extensions and libraries.  Libraries are searched for the way
 * PostgreSQL's expand_dynamic_library_name() does.
 */
#define SQL_MISSING                                                            \
	"SELECT 'extension ' || extname, 'missing' FROM pg_extension"          \
	"  WHERE extname <> 'plpgsql'"                                         \
	"   AND extname NOT IN (SELECT name FROM pg_available_extensions)"     \
	" UNION ALL SELECT 'library ' || file, 'missing' FROM ("               \
	"  SELECT probin FROM pg_proc WHERE oid >= 16384 AND probin <> ''"     \
	"  UNION SELECT btrim(regexp_split_to_table(split_part(c, '=', 2), "   \
	"','),"                                                                \
	"   ' \"') FROM pg_db_role_setting, unnest(setconfig) AS c"            \
	"   WHERE c LIKE 'session_preload_libraries=%') AS used (file)"        \
	" WHERE file <> '' AND NOT EXISTS (SELECT FROM "                       \
	"unnest(string_to_array("                                              \
	"   current_setting('dynamic_library_path') || ':', ':')) AS "         \
	"directory,"                                                           \
	"   unnest(ARRAY['', '.so']) AS ending"                                \
	"  WHERE (pg_stat_file(replace(CASE WHEN directory = '' THEN file"     \
	"    ELSE directory || '/' || replace(file, '$libdir/', '') END, "     \
	"'$libdir',"                                                           \
	"    (SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR')) || "    \
	"ending,"                                                              \
	"   true)).size IS NOT NULL)"

/* Lists the collations whose version has changed, or is not recorded. */
#define SQL_CHANGED                                                            \
	" UNION ALL SELECT concat('collation ' || object || ' in ', "          \
	"'database ',"                                                         \
	"  current_database(), ' (', recorded || ', now ' || actual || '; ',"  \
	"  'indexes: ', coalesce(indexes, 0), ', such as ' || example, ')'),"  \
	"  CASE WHEN recorded IS NULL THEN 'unrecorded'"                       \
	"   WHEN indexes > 0 THEN 'changed' ELSE 'unused' END"                 \
	" FROM collations WHERE (recorded <> actual AND object IS NULL)"       \
	"  OR (indexes > 0 AND coalesce(recorded <> actual,"                   \
	"   recorded IS NULL AND object IS NULL))"

/* Gives the lowest and highest file of the indexes that depend on a library. */
#define SQL_INDEXES                                                            \
	" UNION ALL SELECT min(file) || ' ' || max(file), 'indexes'"           \
	" FROM pg_index, pg_relation_filenode(indexrelid) file"                \
	" WHERE indexrelid >= 16384 AND indcollation::oid[] &&"                \
	"  ARRAY(SELECT id::oid FROM collations WHERE actual IS NOT NULL)"     \
	" HAVING count(file) > 0"

/* Gives the host's version of each collation that an index uses. */
#define SQL_VERSIONS                                                           \
	" UNION ALL SELECT d.oid || '/' || id::oid, concat('=', actual)"       \
	" FROM collations, pg_database d WHERE datname = current_database()"   \
	"  AND indexes > 0 AND (actual IS NOT NULL OR object IS NULL)"

/*
 * CREATE DATABASE fails if the collation of its template has changed.  It would
 * also wait for a session in the template, so none is opened.
 */
#define SQL_TEMPLATES                                                          \
	" UNION ALL SELECT format('template %s (%s, now %s)', datname,"        \
	"  datcollversion, actual), 'unused'"                                  \
	" FROM pg_database, pg_database_collation_actual_version(oid) actual"  \
	" WHERE datistemplate AND datcollversion <> actual"

static void
add_rules(const struct postgres *pg, const char *path, bool ident,
    json_t *summary)
{
	char errmsg[ERRMSG_MAX], *text = NULL;
	int result = file_await_saved(path, FILE_BRIEFLY_MS, errmsg);

	if (result == 0)
		result = postgres_access_read(path, pg->major, &text, errmsg);
	if (result == 0 || (result > 0 && ident))
		json_object_set_new(summary, RULES_FILE(ident),
		    drift_rules(text != NULL ? text : "", ident));
	free(text);
}

void
drift_add_files(const struct postgres *pg, bool hba_is_wrong, json_t *summary)
{
	const char *const paths[] = { pg->user_hba_file, pg->ident_file,
		pg->config_file,
		PATH_JOIN(pg->data_dir, "postgresql.auto.conf") };
	int64_t newest_us = 0, edited_us;
	struct stat st;
	size_t i;

	if (!hba_is_wrong)
		add_rules(pg, pg->user_hba_file, false, summary);
	add_rules(pg, pg->ident_file, true, summary);
	for (i = 0; i < COUNT_OF(paths); i++) {
		if (stat(paths[i], &st) != 0)
			continue;
		edited_us = st.st_mtim.tv_sec * INT64_C(1000000) +
		    st.st_mtim.tv_nsec / 1000;
		if (edited_us > newest_us)
			newest_us = edited_us;
	}
	json_object_set_new(summary, "edited_us", json_integer(newest_us));
}

/*
 * Runs a query and returns an object that maps the first column to the last
 * one.  Returns NULL on error.
 */
static json_t *
ask_database(const struct postgres *pg, const char *database, const char *sql)
{
	char errmsg[ERRMSG_MAX];
	PGconn *conn = postgres_connect_to(pg,
	    (struct sql_target){ .database = database }, errmsg);
	PGresult *result = sql_query(conn, sql, NULL, errmsg);
	json_t *keys = PQresultStatus(result) == PGRES_TUPLES_OK ?
	    json_object() :
	    NULL;
	int i;

	for (i = 0; keys != NULL && i < PQntuples(result); i++)
		json_object_set_new(keys, PQgetvalue(result, i, 0),
		    json_string(PQgetvalue(result, i, PQnfields(result) - 1)));
	PQclear(result);
	PQfinish(conn);
	return keys;
}

/*
 * JSON objects keep their keys in insertion order, so "scanned" serves as a
 * queue: a database is removed and added again to move it to the end.
 */
void
drift_scan_databases(const struct postgres *pg, const char *first,
    json_t *scanned)
{
	json_t *databases = ask_database(pg, first, databases_sql), *found,
	       *queue;
	const char *sql = pg->major >= 15 ?
	    COLLATIONS_WITH(COLLATIONS_DEFAULT)
		SQL_MISSING SQL_CHANGED SQL_VERSIONS SQL_INDEXES SQL_TEMPLATES :
	    COLLATIONS_WITH(COLLATIONS_OLD_DEFAULT)
		SQL_MISSING SQL_CHANGED SQL_VERSIONS SQL_INDEXES;
	const monotime_t begun = monotime_now();
	const char *name;

	if (databases == NULL)
		return;
	json_object_update_missing(scanned, databases);
	queue = json_copy(scanned);
	json_object_foreach(queue, name, found) {
		if (monotime_diff_ms(monotime_now(), begun) > SCAN_MS)
			break;
		json_object_del(scanned, name);
		if (json_object_get(databases, name) != NULL &&
		    json_object_set_new(scanned, name,
			ask_database(pg, name, sql)) != 0)
			json_object_set(scanned, name, found);
	}
	json_decref(queue);
	json_decref(databases);
}

void
drift_add_scanned(json_t *scanned, json_t *summary)
{
	const char *name, *text;
	json_t *found, *kind, *versions = json_object();

	json_object_update_new(summary,
	    json_pack("{s:{},s:{},s:{},s:{},s:s}", "missing", "changed",
		"unused", "unrecorded", "libc", gnu_get_libc_version()));
	json_object_foreach(scanned, name, found)
		json_object_foreach(found, text, kind) {
			const char *word = json_string_value(kind);

			/* PostgreSQL 13 and 14 may know no version of a locale. */
			if (word[0] == '=')
				json_object_set_new(versions, text,
				    json_string(word[1] != '\0' ?
					    word + 1 :
					    gnu_get_libc_version()));
			else
				json_object_set_new(json_object_get(summary,
							word),
				    text, json_true());
		}
	json_object_set_new(summary, "sorting", versions);
}

bool
drift_find_indexes(json_t *scanned, struct report_integrity *part)
{
	const char *name, *text;
	json_t *found, *kind;
	bool is_complete = json_object_size(scanned) > 0;

	json_object_foreach(scanned, name, found) {
		is_complete &= json_is_object(found);
		json_object_foreach(found, text, kind) {
			char *rest;
			const uint32_t first = (uint32_t)strtoul(text, &rest,
			    10);
			const uint32_t last = (uint32_t)strtoul(rest, NULL, 10);

			part->sorts_otherwise |= strcmp(json_string_value(kind),
						     "changed") == 0;
			if (strcmp(json_string_value(kind), "indexes") != 0)
				continue;
			if (last > part->last_index_file)
				part->last_index_file = last;
			if (part->first_index_file != 0 &&
			    part->first_index_file < first)
				continue;
			part->first_index_file = first;
			shorten_copy(part->index_database,
			    sizeof(part->index_database), name);
			text_clean(part->index_database);
		}
	}
	return is_complete;
}

bool
drift_program_is_replaced(pid_t pid)
{
	char target[PATH_MAX] = "";

	return readlink(PATH_FORMAT("/proc/%ld/exe", (long)pid), target,
		   sizeof(target) - 1) > 0 &&
	    strstr(target, " (deleted)") != NULL;
}
