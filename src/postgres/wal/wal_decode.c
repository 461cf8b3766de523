/*
 * wal_decode.c - splits a WAL record into its blocks and its main data.
 *
 * Lengths in the WAL are never trusted: all bytes are read through a
 * bounds-checked slice.
 */
#include "postgres/wal_decode.h"

#include <string.h>

#define POSTGRES_EPOCH_US UINT64_C(946684800000000)

enum {
	RM_XLOG,
	RM_XACT,
	RM_SMGR,
	RM_DBASE = 4,
	RM_TBLSPC,
	RM_RELMAP = 7,
	RM_STANDBY,
	RM_HEAP2,
	RM_HEAP,
	RM_LAST_BUILTIN = 21
};
enum {
	ID_TOPLEVEL_XID = 252,
	ID_ORIGIN,
	ID_DATA_LONG,
	ID_DATA_SHORT
};

#define SPECIAL_REL_UPDATE  0x01U
#define BLOCK_FORK	    0x0fU
#define BLOCK_HAS_IMAGE	    0x10U
#define BLOCK_SAME_RELATION 0x80U
#define IMAGE_HAS_HOLE	    0x01U

#define XACT_HAS_INFO	    0x80U
#define XINFO_DATABASE	    0x001U
#define XINFO_SUBXACTS	    0x002U
#define XINFO_FILES	    0x004U
#define XINFO_INVALIDATIONS 0x008U
#define XINFO_TWO_PHASE	    0x010U
#define XINFO_STATISTICS    0x100U
#define XINFO_FORCE_SYNC    0x80000000U

static const struct {
	uint8_t manager, mask, info;
	enum record_type type;
} types[] = {
	{ RM_HEAP, 0x70, 0x00, RECORD_INSERT },
	{ RM_HEAP, 0x70, 0x10, RECORD_DELETE },
	{ RM_HEAP, 0x70, 0x20, RECORD_UPDATE },
	{ RM_HEAP, 0x70, 0x40, RECORD_UPDATE },
	{ RM_HEAP, 0x70, 0x70, RECORD_INPLACE },
	{ RM_XACT, 0x70, 0x00, RECORD_COMMIT },
	{ RM_XACT, 0x70, 0x10, RECORD_PREPARE },
	{ RM_XACT, 0x70, 0x20, RECORD_ABORT },
	{ RM_XACT, 0x70, 0x30, RECORD_COMMIT },
	{ RM_XACT, 0x70, 0x40, RECORD_ABORT_PREPARED },
	{ RM_XLOG, 0xf0, 0x00, RECORD_SHUTDOWN },
	{ RM_XLOG, 0xf0, 0x10, RECORD_CHECKPOINT },
	{ RM_XLOG, 0xf0, 0x70, RECORD_RESTORE_POINT },
	{ RM_XLOG, 0xf0, 0x90, RECORD_END_OF_RECOVERY },
	{ RM_XLOG, 0xf0, 0x60, RECORD_PARAMETER_CHANGE },
	{ RM_XLOG, 0xf0, 0x80, RECORD_FULL_PAGE_WRITES },
	{ RM_SMGR, 0xf0, 0x10, RECORD_CREATE_FILE },
	{ RM_SMGR, 0xf0, 0x20, RECORD_TRUNCATE_FILE },
	{ RM_STANDBY, 0xf0, 0x10, RECORD_RUNNING_XACTS },
	{ RM_TBLSPC, 0xf0, 0x00, RECORD_CREATE_TABLESPACE },
	{ RM_TBLSPC, 0xf0, 0x10, RECORD_DROP_TABLESPACE },
	{ RM_RELMAP, 0xf0, 0x00, RECORD_RELATION_MAP },
};

struct slice
slice_take(struct slice *from, size_t len)
{
	const struct slice taken = { from->data, len };

	if (from->data == NULL || len > from->len) {
		*from = (struct slice){ 0 };
		return *from;
	}
	from->data += len;
	from->len -= len;
	return taken;
}

uint32_t
slice_number(struct slice slice, size_t offset, size_t width)
{
	uint32_t four;
	uint16_t two;

	if (slice.data == NULL || offset + width > slice.len)
		return 0;
	if (width == 1)
		return slice.data[offset];
	if (width == sizeof(two)) {
		memcpy(&two, slice.data + offset, sizeof(two));
		return two;
	}
	memcpy(&four, slice.data + offset, sizeof(four));
	return four;
}

uint64_t
slice_number64(struct slice slice, size_t offset)
{
	uint64_t number = 0;

	if (slice.data != NULL && offset + sizeof(number) <= slice.len)
		memcpy(&number, slice.data + offset, sizeof(number));
	return number;
}

uint32_t
slice_take_number(struct slice *from, size_t width)
{
	return slice_number(slice_take(from, width), 0, width);
}

static enum record_type
type_of(uint32_t manager, uint32_t info, unsigned major)
{
	/* PostgreSQL 15 added a second record for CREATE DATABASE. */
	if (manager == RM_DBASE && (info & 0xf0U) == (major < 15 ? 0x10 : 0x20))
		return RECORD_DROP_DATABASE;
	if (manager == RM_DBASE)
		return (info & 0xf0U) == 0 ? RECORD_COPY_DATABASE :
					     RECORD_CREATE_DATABASE;
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (types[i].manager == manager &&
		    (info & types[i].mask) == types[i].info)
			return types[i].type;
	return RECORD_OTHER;
}

static void
read_image_header(struct slice *body, unsigned major,
    struct record_block *block)
{
	uint32_t info;

	block->image.len = slice_take_number(body, 2);
	block->hole_offset = slice_take_number(body, 2);
	info = slice_take_number(body, 1);
	if ((info & (major < 15 ? 0x02U : 0x04U)) != 0)
		block->method = IMAGE_PGLZ;
	else if ((info & 0x08U) != 0)
		block->method = IMAGE_LZ4;
	else if ((info & 0x10U) != 0)
		block->method = IMAGE_ZSTD;
	if ((info & IMAGE_HAS_HOLE) != 0 && block->method != IMAGE_PLAIN)
		(void)slice_take(body, 2);
}

/* Returns the size of the block's payload, which follows all the headers. */
static size_t
read_block_header(struct slice *body, struct decoded_record *record)
{
	struct record_block *block = &record->blocks[record->block_count++];
	const uint32_t flags = slice_take_number(body, 1);

	*block = (struct record_block){ .fork = flags & BLOCK_FORK };
	block->data.len = slice_take_number(body, 2);
	if ((flags & BLOCK_HAS_IMAGE) != 0)
		read_image_header(body, record->major, block);
	if ((flags & BLOCK_SAME_RELATION) == 0) {
		block->tablespace = slice_take_number(body, 4);
		block->database = slice_take_number(body, 4);
		block->file = slice_take_number(body, 4);
	} else if (record->block_count > 1) {
		block->tablespace = block[-1].tablespace;
		block->database = block[-1].database;
		block->file = block[-1].file;
	}
	block->number = slice_take_number(body, 4);
	return block->image.len + block->data.len;
}

bool
wal_is_about_files(struct slice header)
{
	const uint32_t manager = slice_number(header, 17, 1);

	return manager == RM_XLOG || manager == RM_SMGR ||
	    manager == RM_DBASE || manager == RM_TBLSPC;
}

bool
wal_decode(struct slice header, struct slice body,
    struct decoded_record *record)
{
	const uint32_t manager = slice_number(header, 17, 1);
	size_t payload = 0, main_len = 0;

	record->xid = slice_number(header, 4, 4);
	record->info = slice_number(header, 16, 1);
	record->type = type_of(manager, record->info, record->major);
	record->may_touch_heap = manager == RM_XLOG || manager == RM_HEAP ||
	    manager == RM_HEAP2;
	record->changes_files = (record->info & SPECIAL_REL_UPDATE) != 0 ||
	    manager > RM_LAST_BUILTIN;
	record->block_count = 0;
	record->blocks[0] = (struct record_block){ 0 };
	while (body.len > payload && main_len == 0) {
		const uint32_t id = slice_take_number(&body, 1);

		if (id == ID_DATA_SHORT || id == ID_DATA_LONG)
			main_len = slice_take_number(&body,
			    id == ID_DATA_SHORT ? 1 : 4);
		else if (id == ID_ORIGIN || id == ID_TOPLEVEL_XID)
			(void)slice_take(&body, id == ID_ORIGIN ? 2 : 4);
		else if (record->block_count < WAL_BLOCKS_MAX)
			payload += read_block_header(&body, record);
		else
			return false;
	}
	if (body.len != payload + main_len)
		return false;
	for (size_t i = 0; i < record->block_count; i++) {
		struct record_block *block = &record->blocks[i];

		block->image = slice_take(&body, block->image.len);
		block->data = slice_take(&body, block->data.len);
	}
	record->main = body;
	return true;
}

int64_t
wal_decode_time(struct slice slice, size_t offset)
{
	return (int64_t)(slice_number64(slice, offset) + POSTGRES_EPOCH_US);
}

static struct slice
take_array(struct slice *from, size_t item_bytes)
{
	const size_t count = slice_take_number(from, 4);

	return slice_take(from, count * item_bytes);
}

/*
 * Follows PostgreSQL's ParseCommitRecord(); an abort record has a subset of the
 * same parts.
 */
bool
wal_decode_end(const struct decoded_record *record, struct transaction_end *end)
{
	struct slice rest = record->main;
	uint32_t has = 0;

	*end = (struct transaction_end){ .xid = record->xid };
	if (record->type == RECORD_PREPARE) {
		end->at_us = wal_decode_time(rest, 16);
		return true;
	}
	if (record->type != RECORD_COMMIT && record->type != RECORD_ABORT &&
	    record->type != RECORD_ABORT_PREPARED)
		return false;
	end->at_us = wal_decode_time(slice_take(&rest, 8), 0);
	if ((record->info & XACT_HAS_INFO) != 0)
		has = slice_take_number(&rest, 4);
	if ((has & XINFO_DATABASE) != 0)
		end->database = slice_number(slice_take(&rest, 8), 0, 4);
	if ((has & XINFO_SUBXACTS) != 0)
		end->subtransactions = take_array(&rest, 4);
	if ((has & XINFO_FILES) != 0)
		end->files = take_array(&rest, 12);
	if ((has & XINFO_STATISTICS) != 0)
		(void)take_array(&rest, record->major < 18 ? 12 : 16);
	if ((has & XINFO_INVALIDATIONS) != 0)
		(void)take_array(&rest, 16);
	if ((has & XINFO_TWO_PHASE) != 0)
		end->xid = slice_take_number(&rest, 4);
	end->changes_catalog = (has & XINFO_INVALIDATIONS) != 0;
	end->changes_directories = (has & XINFO_FORCE_SYNC) != 0;
	return true;
}
