/*
 * changed_pages.c - chooses what a rewind fetches or compares.
 *
 * A relation's file is trusted, and never read, unless the diverged WAL names
 * the relation or the file's size differs from the source's.  All other files
 * are compared.  rewind_rule.h explains why that is enough.
 */
#include "rewind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/mutant.h"

#define DEFAULT_TABLESPACE PG_CONSTANT(DEFAULTTABLESPACE_OID, 1663)
#define MAIN_FORK	   PG_CONSTANT(MAIN_FORKNUM, 0)
#define CREATED_FORK	   PG_MEMBER(xl_smgr_create, forkNum, 12, 4)
#define AT_TRUNCATED	   PG_OFFSET(xl_smgr_truncate, rlocator, 4)

struct relation_name {
	uint32_t tablespace, database, file;
};

static bool
is_main_fork(const char *after_number)
{
	return *after_number != '_';
}

/* Builds the path of a relation's first file, as relpath.c does. */
static void
relation_path(const struct rewind *rewind, struct relation_name name,
    char path[PATH_BUFFER_SIZE])
{
	if (name.tablespace == GLOBAL_TABLESPACE)
		path_format(path, "global/%u", name.file);
	else if (name.tablespace == DEFAULT_TABLESPACE)
		path_format(path, "base/%u/%u", name.database, name.file);
	else
		path_format(path, "pg_tblspc/%u/PG_%u_%u/%u/%u",
		    name.tablespace, copy_major(rewind->copy),
		    rewind->own.values.catalog_version, name.database,
		    name.file);
}

/* Marks for comparison the files whose paths begin with relation + separator. */
static void
distrust_files(const struct copy *copy, const char *relation, char separator)
{
	char prefix[PATH_BUFFER_SIZE];
	const size_t len = strlen(path_format(prefix, "%s%c", relation,
	    separator));

	for (size_t i = tree_position(copy, prefix); i < copy->count &&
	     strncmp(copy->entries[i].path, prefix, len) == 0;
	     i++)
		copy->entries[i].is_trusted = false;
}

/*
 * Marks what may have changed in a relation although no record names it: the
 * maps, and the first page if the relation is an SP-GiST index.
 */
static int
mark_unlogged(const struct copy *copy, const char *relation, char *errmsg)
{
	struct entry *first = tree_find(copy, relation);

	if (!RULE_OFF("maps-compared"))
		distrust_files(copy, relation, '_');
	return first == NULL || RULE_OFF("first-page-fetched") ?
	    0 :
	    content_mark(first, 0, 1, PAGE_FROM_SOURCE, errmsg);
}

/* The maps and first page of a longer relation may name the pages that it loses. */
static int
mark_if_longer_here(const struct rewind *rewind, const struct entry *entry,
    const char *suffix, char *errmsg)
{
	const int len = (int)(suffix - entry->path);
	char path[PATH_BUFFER_SIZE];

	if (entry->size_here <= entry->size) {
		/* A full file may be followed by one that only this node has. */
		if (entry->size_here <
		    (uint64_t)rewind->own.values.block_bytes *
			rewind->own.values.blocks_per_file)
			return 0;
		path_format(path, "%.*s.%lu", len, entry->path,
		    strtoul(suffix + (*suffix == '.'), NULL, 10) + 1);
		if (tree_find(rewind->copy, path) != NULL)
			return 0;
	}
	path_format(path, "%.*s", len, entry->path);
	return mark_unlogged(rewind->copy, path, errmsg);
}

/* The loop goes backwards, because a relation's maps follow its main fork. */
int
changed_pages_by_size(struct rewind *rewind, char *errmsg)
{
	const struct copy *copy = rewind->copy;
	int rc = 0;

	for (size_t i = copy->count; i > 0 && rc == 0; i--) {
		struct entry *entry = &copy->entries[i - 1];
		const char *suffix = tree_relation_suffix(entry->path);

		if (entry->is_directory || suffix == NULL || !entry->is_here)
			continue;
		entry->is_trusted = is_main_fork(suffix) ||
		    entry->size == entry->size_here;
		if (!is_main_fork(suffix))
			continue;
		rc = content_mark(entry, entry->size_here, UINT64_MAX,
		    PAGE_FROM_SOURCE, errmsg);
		if (rc == 0)
			rc = mark_if_longer_here(rewind, entry, suffix, errmsg);
	}
	return rc;
}

/* Fetches one block of the main fork, or all blocks from that one on. */
static int
mark_blocks(const struct rewind *rewind, struct relation_name name,
    uint32_t block, bool to_end, char *errmsg)
{
	const uint64_t size = rewind->own.values.block_bytes;
	uint64_t at = block % rewind->own.values.blocks_per_file * size;
	uint32_t number = block / rewind->own.values.blocks_per_file;
	char relation[PATH_BUFFER_SIZE], path[PATH_BUFFER_SIZE];

	relation_path(rewind, name, relation);
	if (mark_unlogged(rewind->copy, relation, errmsg) != 0)
		return -1;
	do {
		struct entry *entry;

		path_format(path, "%s%s%.0u", relation, number > 0 ? "." : "",
		    number);
		entry = tree_find(rewind->copy, path);
		if (entry == NULL)
			break;
		if (content_mark(entry, at, to_end ? UINT64_MAX : size,
			PAGE_FROM_SOURCE, errmsg) != 0)
			return -1;
		number++;
		at = 0;
	} while (to_end);
	return 0;
}

static struct relation_name
relation_at(struct slice data, size_t offset)
{
	return (struct relation_name){ slice_number(data, offset, 4),
		slice_number(data, offset + 4, 4),
		slice_number(data, offset + 8, 4) };
}

/* Creating, moving or dropping a database changes its files in bulk. */
static void
distrust_database(const struct copy *copy, uint32_t database)
{
	char part[16];

	snprintf(part, sizeof(part), "/%u/", database);
	for (size_t i = 0; i < copy->count; i++)
		if (strstr(copy->entries[i].path, part) != NULL)
			copy->entries[i].is_trusted = false;
}

/*
 * Both nodes may have given one OID to tablespaces in different directories.
 * This node's is then removed, and replay creates the source's.
 */
static void
note_new_tablespace(struct copy *copy, struct slice data)
{
	char path[PATH_BUFFER_SIZE];
	struct entry *entry;

	path_format(path, "pg_tblspc/%u", slice_take_number(&data, 4));
	entry = tree_find(copy, path);
	if (entry == NULL || entry->location == NULL || data.len == 0 ||
	    strncmp(entry->location, (const char *)data.data, data.len) == 0)
		return;
	(void)mkdir(entry->location, COPY_DIRECTORY_MODE);
	tree_leave_out(copy, entry);
}

static void
note_transaction_end(struct rewind *rewind, const struct decoded_record *record)
{
	struct transaction_end end;

	if (wal_decode_end(record, &end) && record->type != RECORD_ABORT &&
	    (int32_t)(end.xid - rewind->checkpoint.next_xid) < 0)
		rewind->facts.ends_old_transaction = true;
}

/* Handles the effects of a record that its block references do not show. */
static int
mark_by_type(struct rewind *rewind, const struct decoded_record *record,
    char *errmsg)
{
	switch (record->type) {
	case RECORD_CREATE_FILE:
		return mark_blocks(rewind, relation_at(record->main, 0), 0,
		    slice_number(record->main, CREATED_FORK) == MAIN_FORK,
		    errmsg);
	case RECORD_TRUNCATE_FILE:
		/* The file may have grown again by pages that no record names. */
		return mark_blocks(rewind,
		    relation_at(record->main, AT_TRUNCATED),
		    slice_number(record->main, 0, 4),
		    !RULE_OFF("truncation-fetched"), errmsg);
	case RECORD_CREATE_TABLESPACE:
		note_new_tablespace(rewind->copy, record->main);
		return 0;
	case RECORD_CREATE_DATABASE:
	case RECORD_COPY_DATABASE:
	case RECORD_DROP_DATABASE:
		if (!RULE_OFF("database-compared"))
			distrust_database(rewind->copy,
			    slice_number(record->main, 0, 4));
		return 0;
	case RECORD_COMMIT:
	case RECORD_ABORT:
	case RECORD_ABORT_PREPARED:
		/*
		 * A relation that the transaction dropped needs no mark here:
		 * changed_pages_by_size() sees that its file is empty or gone.
		 */
		note_transaction_end(rewind, record);
		return 0;
	case RECORD_PARAMETER_CHANGE:
		rewind->facts.hints_logged = rewind->own.values.checksums;
		return 0;
	default:
		rewind->facts.unknown_record = rewind->facts.unknown_record ||
		    record->changes_files;
		return 0;
	}
}

int
changed_pages_by_record(struct rewind *rewind,
    const struct decoded_record *record, char *errmsg)
{
	char relation[PATH_BUFFER_SIZE];
	int rc = mark_by_type(rewind, record, errmsg);

	for (size_t i = 0; i < record->block_count && rc == 0; i++) {
		const struct record_block *block = &record->blocks[i];
		const struct relation_name name = { block->tablespace,
			block->database, block->file };

		if (block->fork == MAIN_FORK) {
			rc = mark_blocks(rewind, name, block->number, false,
			    errmsg);
			continue;
		}
		relation_path(rewind, name, relation);
		distrust_files(rewind->copy, relation, '_');
	}
	return rc;
}

void
changed_pages_check_source(struct rewind *rewind,
    const struct decoded_record *record)
{
	char relation[PATH_BUFFER_SIZE];
	const struct entry *entry;

	if (record->type == RECORD_FULL_PAGE_WRITES)
		rewind->facts.full_page_writes = false;
	if (record->type != RECORD_CREATE_FILE ||
	    slice_number(record->main, CREATED_FORK) != MAIN_FORK)
		return;
	relation_path(rewind, relation_at(record->main, 0), relation);
	entry = tree_find(rewind->copy, relation);
	if (entry != NULL && entry->is_trusted &&
	    content_bytes(entry) < entry->size)
		rewind->facts.file_name_reused = true;
}
