/*
 * logical_list.c - lists the logical replication slots of a server.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/text_buffer.h"
#include "logical_internal.h"
#include "postgres/probe_sql.h"

#define CONNECT_MS 2000
#define DROP_TRIES 100

/*
 * A slot that is being created is left out.  So is, on a primary, one that a
 * subscription uses for the first copy of a table.
 */
/* clang-format off */
static const char list_sql[] =
    "SELECT slot_name, (SELECT datname FROM pg_database WHERE oid = datoid),"
    " restart_lsn, confirmed_flush_lsn,"
    " catalog_xmin, CASE WHEN wal_status <> 'lost'"
    "  AND j ->> 'conflicting' IS DISTINCT FROM 'true'"
    "  AND j ->> 'invalidation_reason' IS NULL"
    "  THEN concat_ws(' ', datoid, plugin, j ->> 'two_phase') END, "
    PROBE_SQL_SLOT_IS_COPIED ", j ->> 'synced', active"
    " FROM pg_get_replication_slots() s, to_jsonb(s) j"
    " WHERE slot_type = 'logical' AND NOT temporary"
    "  AND confirmed_flush_lsn IS NOT NULL"
    "  AND (slot_name !~ '^pg_[0-9]+_sync_[0-9_]+$' OR pg_is_in_recovery())"
    " ORDER BY 1";
/* clang-format on */

PGconn *
logical_connect(const struct postgres *pg, const char *conninfo, char *errmsg)
{
	struct sql_target target = { .conninfo = conninfo,
		.kind = SESSION_REPLICATION,
		.major = pg->major,
		.connect_ms = CONNECT_MS };

	return sql_connect(&target, errmsg);
}

static struct logical_slot *
add_slot(struct logical_list *list, const char *name)
{
	struct logical_slot *each = realloc(list->each,
	    (list->count + 1) * sizeof(*each));

	if (each == NULL)
		return NULL;
	list->each = each;
	each += list->count++;
	memset(each, 0, sizeof(*each));
	snprintf(each->name, sizeof(each->name), "%s", name);
	return each;
}

int
logical_list(PGconn *conn, struct logical_list *list, char *errmsg)
{
	PGresult *rows = sql_query_within(conn, list_sql, NULL,
	    LOGICAL_QUERY_MS, errmsg);
	int result = rows != NULL ? 0 : -1;

	*list = (struct logical_list){ 0 };
	for (int i = 0; i < PQntuples(rows); i++) {
		struct logical_slot *slot = add_slot(list,
		    PQgetvalue(rows, i, 0));

		if (slot == NULL) {
			result = fail(errmsg, "out of memory");
			break;
		}
		snprintf(slot->database, sizeof(slot->database), "%s",
		    PQgetvalue(rows, i, 1));
		(void)lsn_parse(PQgetvalue(rows, i, 2),
		    &slot->position.restart);
		(void)lsn_parse(PQgetvalue(rows, i, 3),
		    &slot->position.confirmed);
		slot->position.catalog_xmin = (uint32_t)strtoul(PQgetvalue(rows,
								    i, 4),
		    NULL, 10);
		if (!PQgetisnull(rows, i, 5))
			slot->position.identity = fnv_add_text(FNV_BEGIN,
			    PQgetvalue(rows, i, 5));
		slot->is_failover = PQgetvalue(rows, i, 6)[0] == 't';
		slot->is_synced = PQgetvalue(rows, i, 7)[0] == 't';
		slot->is_active = PQgetvalue(rows, i, 8)[0] == 't';
	}
	PQclear(rows);
	return result;
}

struct logical_slot *
logical_find(const struct logical_list *list, const char *name)
{
	EACH_SLOT(slot, list)
		if (strcmp(slot->name, name) == 0)
			return slot;
	return NULL;
}

int
logical_drop(PGconn *conn, const char *slot, char *errmsg)
{
	char ended[8];

	for (int i = 0; i < DROP_TRIES; i++) {
		if (sql_value(conn,
			"SELECT CASE WHEN active THEN "
			"pg_terminate_backend(active_pid)::text"
			" ELSE pg_drop_replication_slot(slot_name)::text END"
			" FROM pg_get_replication_slots()"
			" WHERE slot_name = $1 AND pg_is_in_recovery()",
			slot, ended, sizeof(ended), errmsg) != 0) {
			/* Another session may just have taken or dropped it. */
			if (!sql_error_is(conn, "55006") &&
			    !sql_error_is(conn, "42704"))
				return -1;
		} else if (ended[0] == '\0')
			return 0;
		clock_pause_ms(10);
	}
	return fail(errmsg, "replication slot \"%s\" is in use", slot);
}

void
logical_save_names(const struct postgres *pg, const struct logical_list *list)
{
	struct text_buffer out = { 0 };
	char errmsg[ERRMSG_MAX];

	EACH_SLOT(slot, list)
		if (slot->position.identity != 0)
			text_add(&out, "%s\n", slot->name);
	/* After a failure, the next round tries again. */
	if (!file_has_text(MARKER_PATH(pg->state_dir, MARKER_SLOT_NAMES),
		out.text))
		(void)(out.text != NULL ?
			marker_write(pg->state_dir, MARKER_SLOT_NAMES, out.text,
			    errmsg) :
			marker_remove(pg->state_dir, MARKER_SLOT_NAMES,
			    errmsg));
	free(out.text);
}

void
logical_load_names(const struct postgres *pg, struct logical_list *list)
{
	char *text, *rest, *name;
	struct logical_slot *slot;

	(void)file_load(MARKER_PATH(pg->state_dir, MARKER_SLOT_NAMES), &text,
	    NULL);
	for (rest = text; (name = strsep(&rest, "\n")) != NULL;)
		if (name[0] != '\0' && (slot = add_slot(list, name)) != NULL)
			slot->position.identity = FNV_BEGIN;
	free(text);
}
