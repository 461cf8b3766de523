/*
 * postgres_inventory.c - lists the server state that is not replicated through
 * WAL.
 *
 * The queries must never lock a user's relation.  Only one connection is open
 * at a time, because the application may be using all the others.
 */
#include "postgres/postgres_inventory.h"

#include <stdlib.h>

#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "postgres/logical_slots.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/probe_sql.h"

/* timeout for connecting to a database, which may be locked */
#define DATABASE_MS 2000
/*
 * most bytes of JSON per kind of item, so that the whole list fits into one
 * frame
 */
#define KIND_BYTES 10000
#define RELATIONS  60 /* most relations listed per kind, over all databases */

/*
 * Lists replication slots, but of the agent's copies only SLOT_MARK_PROVEN ones.
 * The columns are kind, name, database and detail.
 */
static const char slots_sql[] =
    "SELECT CASE WHEN slot_type = 'logical' AND pg_is_in_recovery()"
    "   AND mark IS NULL"
    "   AND to_jsonb(s) ->> 'synced' IS DISTINCT FROM 'true' THEN 'standby'"
    "  ELSE slot_type END || '_slot', slot_name,"
    " (SELECT datname FROM pg_database WHERE oid = datoid),"
    " CASE WHEN slot_type = 'physical' OR " PROBE_SQL_SLOT_IS_COPIED
    "  OR $1::bool THEN ''"
    "  WHEN current_setting('server_version_num')::int < 170000"
    "   THEN 'not copied to standbys unless " SETTING_COPY_SLOTS
    " is on'"
    "  WHEN current_setting('wal_level') <> 'logical'"
    "   THEN 'not copied to standbys unless wal_level is logical'"
    "  ELSE 'created without failover = true' END"
    " FROM pg_get_replication_slots() s,"
    "  pg_read_file('pg_replslot/' || slot_name"
    "  || '/" SLOT_MARK_FILE
    "', 0, 1, true) mark"
    " WHERE NOT temporary AND wal_status IS DISTINCT FROM 'lost'"
    "  AND (coalesce(mark, 'p') = 'p' OR NOT pg_is_in_recovery()"
    "   OR to_jsonb(s) ->> 'synced' = 'true')"
    "  AND to_jsonb(s) ->> 'invalidation_reason' IS NULL"
    "  AND (slot_type = 'logical' OR slot_name NOT LIKE 'failoverd\\_%')"
    " ORDER BY 4 DESC, 2";

/* Each column becomes a member of the inventory. */
static const char members_sql[] =
    "SELECT coalesce(json_agg(slot_name), '[]') AS failover_slots,"
    " (SELECT json_object_agg(name, current_setting(name)::int) FROM unnest("
    "  '{max_connections, max_worker_processes, max_wal_senders,"
    "  max_prepared_transactions, max_locks_per_transaction}'::text[]) name)"
    " AS limits"
    " FROM pg_get_replication_slots() s WHERE " PROBE_SQL_SLOT_IS_COPIED;

/*
 * Lists backups and replication clients.  No view shows a backup started by
 * pg_backup_start(), so the query text is matched.
 */
static const char clients_sql[] =
    "SELECT CASE WHEN is_backup THEN 'backup' ELSE 'replication_client' END,"
    " coalesce(nullif(application_name, ''), usename),"
    " (SELECT datname FROM pg_database WHERE oid = datid),"
    " concat('pid ', pid, ' from ' || host(client_addr))"
    " FROM (SELECT *, pg_get_userbyid(usesysid) AS usename,"
    "   pid IN (SELECT pid FROM pg_stat_get_progress_info('BASEBACKUP'))"
    "   OR application_name IN ('pg_dump', 'pgBackRest [backup]')"
    "   OR query ~* '^\\s*select[^'']*pg_(backup_start|start_backup)\\s*\\('"
    "   AS is_backup FROM pg_stat_get_activity(NULL)) a"
    " WHERE is_backup OR (backend_type = 'walsender'"
    "  AND usename <> '" REPLICATION_ROLE
    "'"
    "  AND application_name <> 'pg_basebackup') ORDER BY pid";

static const char sessions_sql[] =
    "SELECT count(*) AS sessions, count(xact_start) AS transactions,"
    " greatest(extract(epoch FROM now() - min(xact_start)), 0)::bigint"
    "  AS oldest_transaction_s"
    " FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend'"
    "  AND pg_get_userbyid(usesysid)"
    "   NOT IN ('" AGENT_ROLE "', '" REPLICATION_ROLE
    "')"
    "  AND application_name NOT LIKE 'failoverd%'";

/*
 * Only an unlogged relation has an initialization fork, so the file names show
 * which databases need a session.  A connection limit of -2 marks a database
 * whose DROP was interrupted.  The second column is a client_encoding that
 * cannot fail.
 */
static const char databases_sql[] =
    "WITH spaces AS MATERIALIZED (SELECT 'base' AS path UNION ALL"
    "  SELECT format('pg_tblspc/%s/PG_%s_%s', t.oid,"
    "   current_setting('server_version_num')::int / 10000, catalog_version_no)"
    "  FROM pg_tablespace t, pg_control_system())"
    " SELECT datname, CASE WHEN pg_encoding_to_char(encoding)"
    "   IN ('SQL_ASCII', 'MULE_INTERNAL') THEN 'SQL_ASCII' ELSE 'UTF8' END"
    " FROM pg_database d WHERE datconnlimit <> -2 AND EXISTS (SELECT"
    "  FROM spaces, pg_ls_dir(path || '/' || d.oid, true, false) AS file"
    "  WHERE file LIKE '%\\_init') ORDER BY 1";

/*
 * pg_relation_size() would wait for a lock on the table; pg_stat_file() does
 * not.
 */
static const char unlogged_sql[] =
    "SELECT CASE relkind WHEN 'S' THEN 'unlogged_sequence'"
    "  ELSE 'unlogged_table' END, format('%I.%I', nspname, relname),"
    " row_number() OVER (PARTITION BY relkind ORDER BY relpages DESC, relname),"
    " count(*) OVER (PARTITION BY relkind)"
    " FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
    " WHERE relpersistence = 'u' AND relkind IN ('r', 'S')"
    "  AND CASE WHEN relkind = 'S' OR $1::bool THEN true ELSE"
    "   (pg_stat_file(pg_relation_filepath(c.oid), true)).size"
    "   IS DISTINCT FROM 0 END"
    " ORDER BY 1, 3";

struct inventory {
	const struct postgres *pg;
	const struct inventory_options *options;
	monotime_t deadline;
	json_t *result;
	json_t *bytes; /* JSON bytes used so far, by kind */
	/* most relations to list per kind and database */
	long per_database;
	char errmsg[ERRMSG_MAX];
};

static json_int_t
add_to_count(json_t *counts, const char *kind, size_t amount)
{
	const json_int_t sum = json_number_of(counts, kind) +
	    (json_int_t)amount;

	json_object_set_new(counts, kind, json_integer(sum));
	return sum;
}

static void
add_item(struct inventory *inventory, const char *kind, const char *name,
    const char *database, const char *detail, long more)
{
	json_t *item = json_pack("{s:s,s:o}", "kind", kind, "name",
	    json_message(name));

	if (database[0] != '\0')
		json_object_set_new(item, "database", json_message(database));
	if (detail[0] != '\0')
		json_object_set_new(item, "detail", json_message(detail));
	if (more > 0)
		json_object_set_new(item, "more", json_integer(more));
	if (add_to_count(inventory->bytes, kind,
		json_dumpb(item, NULL, 0, JSON_COMPACT)) <= KIND_BYTES)
		json_array_append(json_object_get(inventory->result, "items"),
		    item);
	else
		add_to_count(json_object_get(inventory->result, "omitted"),
		    kind, 1 + (size_t)more);
	json_decref(item);
}

/*
 * Adds an item for each row and frees the rows.  Returns false if rows is NULL.
 */
static bool
add_items(struct inventory *inventory, PGresult *rows)
{
	int i;

	if (rows == NULL)
		return false;
	for (i = 0; i < PQntuples(rows); i++)
		add_item(inventory, PQgetvalue(rows, i, 0),
		    PQgetvalue(rows, i, 1), PQgetvalue(rows, i, 2),
		    PQgetvalue(rows, i, 3), 0);
	PQclear(rows);
	return true;
}

static int64_t
left_ms(const struct inventory *inventory)
{
	return monotime_diff_ms(inventory->deadline, monotime_now());
}

static PGresult *
query(struct inventory *inventory, PGconn *conn, const char *sql)
{
	return sql_query_within(conn, sql, NULL, left_ms(inventory),
	    inventory->errmsg);
}

static bool
add_members(struct inventory *inventory, PGconn *conn)
{
	PGresult *rows = query(inventory, conn, members_sql);

	if (rows == NULL)
		return false;
	for (int i = 0; i < PQnfields(rows); i++)
		if (PQgetlength(rows, 0, i) <= KIND_BYTES)
			json_object_set_new(inventory->result, PQfname(rows, i),
			    json_loads(PQgetvalue(rows, 0, i), 0, NULL));
	PQclear(rows);
	return true;
}

static bool
count_sessions(struct inventory *inventory, PGconn *conn)
{
	PGresult *rows = query(inventory, conn, sessions_sql);
	int i;

	if (rows == NULL)
		return false;
	for (i = 0; i < PQnfields(rows); i++)
		json_object_set_new(inventory->result, PQfname(rows, i),
		    json_integer(strtoll(PQgetvalue(rows, 0, i), NULL, 10)));
	PQclear(rows);
	return true;
}

/*
 * Like add_items(), but lists a limited number of relations, so that one large
 * database cannot crowd out the others.
 */
static bool
add_relations(struct inventory *inventory, PGresult *rows, const char *database)
{
	const long last = inventory->per_database;
	int i;

	if (rows == NULL)
		return false;
	for (i = 0; i < PQntuples(rows); i++) {
		const long number = strtol(PQgetvalue(rows, i, 2), NULL, 10);
		const long total = strtol(PQgetvalue(rows, i, 3), NULL, 10);

		if (number <= last)
			add_item(inventory, PQgetvalue(rows, i, 0),
			    PQgetvalue(rows, i, 1), database, "",
			    number == last ? total - last : 0);
	}
	PQclear(rows);
	return true;
}

static void
search_database(struct inventory *inventory, const char *database,
    const char *encoding)
{
	const int64_t left = left_ms(inventory);
	const struct sql_target target = { .database = database,
		.encoding = encoding,
		.connect_ms = left < DATABASE_MS ? left : DATABASE_MS };
	PGconn *conn = NULL;

	fail(inventory->errmsg, "timed out");
	if (left > 0)
		conn = postgres_connect_to(inventory->pg, target,
		    inventory->errmsg);
	if (!add_relations(inventory,
		sql_query_within(conn, unlogged_sql,
		    inventory->options->empty_tables ? "t" : "f",
		    left_ms(inventory), inventory->errmsg),
		database))
		add_item(inventory, "unchecked", database, "",
		    inventory->errmsg, 0);
	PQfinish(conn);
}

json_t *
postgres_inventory(const struct postgres *pg,
    const struct inventory_options *options)
{
	struct inventory inventory = { .pg = pg,
		.options = options,
		.deadline = monotime_add_ms(monotime_now(), INVENTORY_MS),
		.result = json_pack("{s:[],s:{}}", "items", "omitted"),
		.bytes = json_object() };
	const struct sql_target target = { .database = options->database,
		.connect_ms = INVENTORY_MS };
	PGconn *conn = postgres_connect_to(pg, target, inventory.errmsg);
	bool answered = add_items(&inventory,
			    sql_query_within(conn, slots_sql,
				options->copies_slots ? "t" : "f",
				left_ms(&inventory), inventory.errmsg)) &&
	    add_members(&inventory, conn) &&
	    add_items(&inventory, query(&inventory, conn, clients_sql)) &&
	    count_sessions(&inventory, conn);
	PGresult *databases = NULL;
	int i;

	if (answered && options->unlogged) {
		databases = query(&inventory, conn, databases_sql);
		answered = databases != NULL;
	}
	PQfinish(conn);
	if (!answered)
		json_object_set_new(inventory.result, "error",
		    json_message(inventory.errmsg));
	if (PQntuples(databases) > 0)
		inventory.per_database = 1 +
		    (RELATIONS - 1) / PQntuples(databases);
	for (i = 0; i < PQntuples(databases); i++)
		search_database(&inventory, PQgetvalue(databases, i, 0),
		    PQgetvalue(databases, i, 1));
	PQclear(databases);
	json_decref(inventory.bytes);
	return inventory.result;
}
