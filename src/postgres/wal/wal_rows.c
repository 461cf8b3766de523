/*
 * wal_rows.c - follows the rows of pg_class, pg_namespace, pg_database and
 * pg_tablespace through the WAL.
 *
 * A delete record contains only the row's position.  But the first change to a
 * page after a checkpoint logs the whole page, and each later row is logged
 * when it is added, so the deleted row has been seen before.  A catalog is
 * recognized by the shape of its rows, because VACUUM FULL changes its file
 * number.
 */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "postgres/wal_drops.h"

#define ROW_HEADER	    PG_CONSTANT(SizeofHeapTupleHeader, 23U)
#define ROW_NAME	    PG_OFFSET(FormData_pg_class, relname, 4)
#define UPDATE_KEEPS_PREFIX PG_CONSTANT(XLH_UPDATE_PREFIX_FROM_OLD, 0x20U)
#define UPDATE_KEEPS_SUFFIX PG_CONSTANT(XLH_UPDATE_SUFFIX_FROM_OLD, 0x40U)

struct row_position {
	uint32_t database, file, block, number;
};

struct known_row {
	struct row_position position;
	struct catalog_row row;
	size_t len;
	uint8_t data[];
};

static int
compare_positions(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct row_position));
}

static struct known_row *
look_up(struct wal_rows *rows, const struct record_block *block,
    uint32_t number)
{
	const struct row_position position = { block->database, block->file,
		block->number, number };
	struct known_row **found = (struct known_row **)tfind(&position,
	    &rows->tree, compare_positions);

	return found != NULL ? *found : NULL;
}

static enum row_catalog
catalog_of(bool shared, uint32_t columns, size_t len, unsigned major)
{
	if (len < 72)
		return ROW_UNKNOWN;
	if (shared)
		return columns >= 14 ? ROW_DATABASE :
		    columns == PG_CONSTANT(Natts_pg_tablespace, 5) ?
				       ROW_TABLESPACE :
				       ROW_UNKNOWN;
	/* Rows of pg_am also have four columns, but are 73 bytes long. */
	if (columns == PG_CONSTANT(Natts_pg_namespace, 4) && len != 73)
		return ROW_SCHEMA;
	return columns == PG_CONSTANT(Natts_pg_class, major < 18 ? 33U : 34U) ?
	    ROW_CLASS :
	    ROW_UNKNOWN;
}

/*
 * Returns false unless the data look like a catalog row, whose name column is
 * padded with zeros.
 */
static bool
read_row(struct slice data, unsigned major, struct catalog_row *row)
{
	size_t len;

	if (row->catalog == ROW_UNKNOWN)
		return false;
	memcpy(row->name, data.data + ROW_NAME, sizeof(row->name));
	len = strnlen(row->name, sizeof(row->name) - 1);
	for (size_t i = len; i < sizeof(row->name); i++)
		if (len == 0 || row->name[i] != '\0')
			return false;
	row->oid = slice_number(data, 0, 4);
	if (row->catalog != ROW_CLASS)
		return true;
	row->schema = slice_number(data,
	    PG_MEMBER(FormData_pg_class, relnamespace, 68, 4));
	row->file = slice_number(data,
	    PG_MEMBER(FormData_pg_class, relfilenode, 88, 4));
	row->tablespace = slice_number(data,
	    PG_MEMBER(FormData_pg_class, reltablespace, 92, 4));
	row->persistence = (char)slice_number(data,
	    PG_MEMBER(FormData_pg_class, relpersistence, major < 18 ? 114 : 118,
		1));
	row->kind = (char)slice_number(data,
	    PG_MEMBER(FormData_pg_class, relkind, major < 18 ? 115 : 119, 1));
	row->rewrites = slice_number(data,
	    PG_MEMBER(FormData_pg_class, relrewrite, major < 18 ? 128 : 132,
		4));
	return row->persistence == 'p' || row->persistence == 'u' ||
	    row->persistence == 't';
}

static void
forget(struct wal_rows *rows, struct known_row *known)
{
	if (known != NULL)
		(void)tdelete(known, &rows->tree, compare_positions);
	free(known);
}

static void
learn(struct wal_rows *rows, const struct record_block *block, uint32_t number,
    struct slice data, uint32_t columns, unsigned major)
{
	struct catalog_row row = { .catalog = catalog_of(block->tablespace ==
					   GLOBAL_TABLESPACE,
				       columns, data.len, major) };
	struct known_row *known;

	if (!read_row(data, major, &row))
		return;
	forget(rows, look_up(rows, block, number));
	known = malloc(sizeof(*known) + data.len);
	if (known != NULL) {
		*known = (struct known_row){ .position = { block->database,
						 block->file, block->number,
						 number },
			.row = row,
			.len = data.len };
		memcpy(known->data, data.data, data.len);
		if (tsearch(known, &rows->tree, compare_positions) != NULL)
			return;
	}
	free(known);
	rows->out_of_memory = true;
}

static void
learn_image(struct wal_rows *rows, const struct record_block *block,
    unsigned major)
{
	static struct heap_page page;
	struct slice data;
	uint32_t columns;

	if (!wal_image_read(block, &page))
		return;
	for (uint32_t number = 1; number <= page.row_count; number++) {
		data = wal_image_row(&page, number, &columns);
		learn(rows, block, number, data, columns, major);
	}
}

/*
 * Remembers an inserted or updated row.  For an update within a page, the WAL
 * omits the prefix and suffix that the old and new rows share.
 */
static void
learn_logged(struct wal_rows *rows, const struct decoded_record *record,
    uint32_t number, const struct known_row *old)
{
	const uint32_t flags = record->type == RECORD_UPDATE ?
	    slice_number(record->main, PG_MEMBER(xl_heap_update, flags, 7, 1)) :
	    0;
	struct slice data = record->blocks[0].data;
	const size_t prefix = (flags & UPDATE_KEEPS_PREFIX) != 0 ?
	    slice_take_number(&data, 2) :
	    0;
	const size_t suffix = (flags & UPDATE_KEEPS_SUFFIX) != 0 ?
	    slice_take_number(&data, 2) :
	    0;
	const struct slice header = slice_take(&data,
	    PG_CONSTANT(SizeOfHeapHeader, 5));
	static uint8_t whole[HEAP_PAGE_MAX];

	(void)slice_take(&data,
	    slice_number(header, PG_MEMBER(xl_heap_header, t_hoff, 4, 1)) -
		ROW_HEADER);
	if (prefix + suffix > 0) {
		if (old == NULL || data.data == NULL ||
		    prefix + suffix > old->len ||
		    prefix + data.len + suffix > sizeof(whole))
			return;
		memcpy(whole, old->data, prefix);
		memcpy(whole + prefix, data.data, data.len);
		memcpy(whole + prefix + data.len, old->data + old->len - suffix,
		    suffix);
		data = (struct slice){ whole, prefix + data.len + suffix };
	}
	learn(rows, &record->blocks[0], number, data,
	    slice_number(header, 0, 2) & ROW_COLUMNS_MASK, record->major);
}

/* A delete record names the old row in the same place as an update record. */
void
wal_rows_follow(struct wal_rows *rows, const struct decoded_record *record,
    struct catalog_row *removed, struct catalog_row *added)
{
	const struct record_block *block = record->blocks, *old_block = block;
	const bool is_update = record->type == RECORD_UPDATE;
	const uint32_t number = slice_number(record->main,
	    is_update ? PG_OFFSET(xl_heap_update, new_offnum, 12) :
			PG_OFFSET(xl_heap_insert, offnum, 0),
	    2);
	struct known_row *known = NULL, *stale;

	removed->catalog = added->catalog = ROW_UNKNOWN;
	for (size_t i = 0; record->may_touch_heap && i < record->block_count;
	     i++)
		learn_image(rows, &block[i], record->major);
	if (is_update && record->block_count > 1 && block[1].fork == 0)
		old_block = &block[1];
	if (is_update || record->type == RECORD_DELETE)
		known = look_up(rows, old_block,
		    slice_number(record->main,
			PG_MEMBER(xl_heap_update, old_offnum, 4, 2)));
	if (known != NULL)
		*removed = known->row;
	if (!is_update && record->type != RECORD_INSERT)
		return;
	if (block->image.len == 0) {
		stale = look_up(rows, block, number);
		if (stale != known)
			forget(rows, stale);
		learn_logged(rows, record, number, known);
	}
	known = look_up(rows, block, number);
	if (known != NULL)
		*added = known->row;
}

void
wal_rows_free(struct wal_rows *rows)
{
	tdestroy(rows->tree, free);
	rows->tree = NULL;
}
