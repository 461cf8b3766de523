/*
 * wal_drops.c - works out from catalog changes what a commit dropped, truncated
 * or rewrote.
 *
 * TRUNCATE and a rewrite both give a table a new file, but only a rewrite fills
 * a transient table first.  A commit that removed files must be listed even if
 * the names of its objects are unknown.
 */
#include "postgres/wal_drops.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/json_text.h"

#define FIRST_USER_OID PG_CONSTANT(FirstNormalObjectId, 16384)
#define TOAST_SCHEMA   PG_CONSTANT(PG_TOAST_NAMESPACE, 99)
#define KEY_SIZE       32

/* A transaction's changes to an object are counted under these keys. */
static const char *const counters[] = { "created", "dropped", "new_files",
	"rewrites" };

/* The object types, in the order in which a commit's objects are listed. */
static const struct {
	enum row_catalog catalog;
	const char *kinds, *type;
} object_types[] = {
	{ ROW_DATABASE, "", "database" },
	{ ROW_TABLESPACE, "", "tablespace" },
	{ ROW_SCHEMA, "", "schema" },
	{ ROW_CLASS, "p", "partitioned table" },
	{ ROW_CLASS, "r", "table" },
	{ ROW_CLASS, "m", "materialized view" },
	{ ROW_CLASS, "f", "foreign table" },
	{ ROW_CLASS, "v", "view" },
	{ ROW_CLASS, "S", "sequence" },
	{ ROW_CLASS, "iI", "index" },
};
#define TYPE_COUNT (sizeof(object_types) / sizeof(object_types[0]))

static const char *
key_of(enum row_catalog catalog, uint32_t number, char key[KEY_SIZE])
{
	snprintf(key, KEY_SIZE, "%d/%" PRIu32, (int)catalog, number);
	return key;
}

static void
count(json_t *object, const char *counter, json_int_t more)
{
	json_object_set_new(object, counter,
	    json_integer(json_number_of(object, counter) + more));
}

/* ---- while a transaction runs: {"objects", "files", "maps"} ---- */

static json_t *
changes_of(struct wal_drops *drops, uint32_t xid)
{
	char key[KEY_SIZE];

	return json_child(drops->pending, key_of(ROW_UNKNOWN, xid, key));
}

static json_t *
object_of(json_t *changes, enum row_catalog catalog, uint32_t oid)
{
	char key[KEY_SIZE];

	return json_child(json_child(changes, "objects"),
	    key_of(catalog, oid, key));
}

/*
 * Returns the object's type, or NULL for internal objects such as TOAST tables.
 */
static const char *
type_name(const struct catalog_row *row)
{
	if (row->catalog == ROW_CLASS &&
	    (row->oid < FIRST_USER_OID || row->schema == TOAST_SCHEMA ||
		row->rewrites != 0))
		return NULL;
	for (size_t i = 0; i < TYPE_COUNT; i++)
		if (object_types[i].catalog == row->catalog &&
		    strchr(object_types[i].kinds, row->kind) != NULL)
			return object_types[i].type;
	return NULL;
}

static void
note_change(json_t *changes, const struct catalog_row *row, const char *counter)
{
	json_t *object = object_of(changes, row->catalog, row->oid);
	char key[KEY_SIZE];

	count(object, counter, 1);
	count(json_child(changes, "files"), key_of(ROW_CLASS, row->file, key),
	    1);
	if (json_object_get(object, "shown") == NULL && type_name(row) != NULL)
		json_object_set_new(object, "shown",
		    json_pack("{s:s,s:I,s:o,s:o*,s:o*}", "type", type_name(row),
			"oid", (json_int_t)row->oid, "name",
			row->name[0] != '\0' ? json_message(row->name) :
					       json_null(),
			"schema_oid",
			row->schema != 0 ? json_integer(row->schema) : NULL,
			"unlogged",
			row->persistence == 'u' ? json_true() : NULL));
}

static void
note_rows(struct wal_drops *drops, const struct decoded_record *record)
{
	struct catalog_row old, new;
	const struct catalog_row *row = record->type == RECORD_INSERT ? &new :
									&old;
	json_t *changes;

	wal_rows_follow(&drops->rows, record, &old, &new);
	if (row->catalog == ROW_UNKNOWN || row->persistence == 't')
		return;
	changes = changes_of(drops, record->xid);
	if (record->type == RECORD_DELETE)
		note_change(changes, row, "dropped");
	else if (record->type == RECORD_INSERT) {
		note_change(changes, row, "created");
		if (row->rewrites != 0)
			count(object_of(changes, ROW_CLASS, row->rewrites),
			    "rewrites", 1);
	} else if (new.catalog == ROW_CLASS &&new.file != old.file) {
		note_change(changes, row, "new_files");
		if (new.tablespace != old.tablespace)
			note_change(changes, row, "rewrites");
	}
}

/* ---- when a transaction ends ---- */

/* Merges the pending changes of a transaction or subtransaction into "all". */
static void
collect(struct wal_drops *drops, uint32_t xid, json_t *all)
{
	char key[KEY_SIZE];
	json_t *changes = json_object_get(drops->pending,
		   key_of(ROW_UNKNOWN, xid, key)),
	       *object, *sum;
	const char *name;

	if (changes == NULL)
		return;
	json_object_foreach(json_object_get(changes, "objects"), name, object) {
		sum = json_child(json_child(all, "objects"), name);
		for (size_t i = 0; i < sizeof(counters) / sizeof(counters[0]);
		     i++)
			count(sum, counters[i],
			    json_number_of(object, counters[i]));
		json_object_update_missing(sum, object);
	}
	json_object_update(json_child(all, "files"),
	    json_child(changes, "files"));
	count(all, "maps", json_number_of(changes, "maps"));
	json_object_del(drops->pending, key);
}

/*
 * Returns "drop", "truncate" or "rewrite", or NULL if the object lost nothing
 * that it had before the transaction.
 */
static const char *
action_of(const json_t *object, const char *type)
{
	const char *name = json_text(json_object_get(object, "shown"), "name");
	const bool is_index = strcmp(type, "index") == 0;

	if (json_number_of(object, "created") > 0)
		return NULL;
	/*
	 * REINDEX CONCURRENTLY renames the old index to "*_ccold" and drops it.
	 */
	if (json_number_of(object, "dropped") > 0)
		return is_index && strstr(name, "_ccold") != NULL ? "rewrite" :
								    "drop";
	if (strcmp(type, "sequence") == 0)
		return NULL;
	return is_index ||
		json_number_of(object, "new_files") <=
		    json_number_of(object, "rewrites") ?
	    "rewrite" :
	    "truncate";
}

/*
 * ALTER TABLE drops and recreates an index when the type of its column changes.
 */
static bool
is_created_again(json_t *objects, const json_t *index)
{
	const json_t *object, *shown;
	const char *key;

	json_object_foreach(objects, key, object) {
		shown = json_object_get(object, "shown");
		if (json_number_of(object, "created") > 0 &&
		    strcmp(json_text(shown, "name"),
			json_text(index, "name")) == 0)
			return true;
	}
	return false;
}

/*
 * Indexes are dropped and rewritten with their tables, so they are listed only
 * if the commit lists no table.
 */
static void
list_objects(json_t *objects, json_t *list)
{
	const char *key, *action, *type;
	json_t *object, *shown;
	bool has_table = false;

	for (size_t i = 0; i < TYPE_COUNT; i++) {
		type = object_types[i].type;
		if (has_table && strcmp(type, "index") == 0)
			continue;
		json_object_foreach(objects, key, object) {
			shown = json_object_get(object, "shown");
			action = strcmp(json_text(shown, "type"), type) == 0 ?
			    action_of(object, type) :
			    NULL;
			if (action == NULL)
				continue;
			if (strcmp(type, "index") == 0 &&
			    is_created_again(objects, shown))
				action = "rewrite";
			json_object_set_new(shown, "action",
			    json_string(action));
			json_array_append(list, shown);
			has_table = has_table ||
			    strpbrk(object_types[i].kinds, "prm") != NULL;
		}
	}
}

/*
 * Counts the removed files that no catalog change explains.  A commit that
 * changes the relation map is skipped, because mapped catalogs have no file
 * number in pg_class.
 */
static void
list_unexplained(const json_t *all, struct slice files, json_t *list)
{
	json_int_t unexplained = 0;
	char key[KEY_SIZE];

	for (size_t at = 0; at < files.len; at += RELATION_NAME_BYTES)
		unexplained += json_number_of(json_object_get(all, "files"),
				   key_of(ROW_CLASS,
				       slice_number(files, at + 8, 4), key)) ==
		    0;
	if (unexplained > 0 && json_number_of(all, "maps") == 0)
		json_array_append_new(list,
		    json_pack("{s:s,s:I}", "action", "unknown", "files",
			unexplained));
}

static bool
note_end(struct wal_drops *drops, const struct decoded_record *record,
    const struct transaction_end *end)
{
	json_t *all = json_object(), *list = json_array();
	bool kept = all != NULL && list != NULL;
	char lsn[LSN_TEXT_MAX];

	collect(drops, end->xid, all);
	for (size_t at = 0; at < end->subtransactions.len; at += 4)
		collect(drops, slice_number(end->subtransactions, at, 4), all);
	if (record->type == RECORD_COMMIT &&
	    (end->changes_catalog || end->changes_directories)) {
		list_objects(json_object_get(all, "objects"), list);
		list_unexplained(all, end->files, list);
	}
	if (json_array_size(list) > 0)
		kept = json_array_append_new(drops->commits,
			   json_pack("{s:I,s:I,s:s,s:I,s:O}", "time_us",
			       (json_int_t)end->at_us, "xid",
			       (json_int_t)end->xid, "lsn",
			       lsn_format(record->lsn, lsn), "database_oid",
			       (json_int_t)end->database, "objects", list)) ==
		    0;
	json_decref(all);
	json_decref(list);
	return kept;
}

bool
wal_drops_note(void *arg, const struct decoded_record *record)
{
	struct wal_drops *drops = arg;
	struct transaction_end end;

	if (record->type != RECORD_PREPARE && wal_decode_end(record, &end))
		return (json_object_size(drops->pending) == 0 &&
			   end.files.len == 0) ||
		    note_end(drops, record, &end);
	if (record->type == RECORD_RELATION_MAP && record->xid != 0)
		count(changes_of(drops, record->xid), "maps", 1);
	else if (record->type == RECORD_DROP_DATABASE && record->xid != 0)
		note_change(changes_of(drops, record->xid),
		    &(struct catalog_row){ .catalog = ROW_DATABASE,
			.oid = slice_number(record->main, 0, 4) },
		    "dropped");
	else
		note_rows(drops, record);
	return !drops->rows.out_of_memory;
}

void
wal_drops_begin(struct wal_drops *drops)
{
	*drops = (struct wal_drops){ .pending = json_object(),
		.commits = json_array() };
}

void
wal_drops_free(struct wal_drops *drops)
{
	wal_rows_free(&drops->rows);
	json_decref(drops->pending);
	json_decref(drops->commits);
}
