/*
 * wal_decode.c - splits a WAL record into its blocks and its main data.
 *
 * Lengths in the WAL are never trusted: all bytes are read through a
 * bounds-checked slice.
 */
#include "postgres/wal_decode.h"

#include <string.h>

#define POSTGRES_EPOCH_US UINT64_C(946684800000000)

#define RM_XLOG		PG_CONSTANT(RM_XLOG_ID, 0)
#define RM_XACT		PG_CONSTANT(RM_XACT_ID, 1)
#define RM_SMGR		PG_CONSTANT(RM_SMGR_ID, 2)
#define RM_DBASE	PG_CONSTANT(RM_DBASE_ID, 4)
#define RM_TBLSPC	PG_CONSTANT(RM_TBLSPC_ID, 5)
#define RM_RELMAP	PG_CONSTANT(RM_RELMAP_ID, 7)
#define RM_STANDBY	PG_CONSTANT(RM_STANDBY_ID, 8)
#define RM_HEAP2	PG_CONSTANT(RM_HEAP2_ID, 9)
#define RM_HEAP		PG_CONSTANT(RM_HEAP_ID, 10)
#define RM_LAST_BUILTIN PG_CONSTANT(RM_NEXT_ID - 1, 21)

#define ID_TOPLEVEL_XID PG_CONSTANT(XLR_BLOCK_ID_TOPLEVEL_XID, 252)
#define ID_ORIGIN	PG_CONSTANT(XLR_BLOCK_ID_ORIGIN, 253)
#define ID_DATA_LONG	PG_CONSTANT(XLR_BLOCK_ID_DATA_LONG, 254)
#define ID_DATA_SHORT	PG_CONSTANT(XLR_BLOCK_ID_DATA_SHORT, 255)

#define HEADER_INFO    PG_MEMBER(XLogRecord, xl_info, 16, 1)
#define HEADER_MANAGER PG_MEMBER(XLogRecord, xl_rmid, 17, 1)

#define SPECIAL_REL_UPDATE  PG_CONSTANT(XLR_SPECIAL_REL_UPDATE, 0x01U)
#define BLOCK_FORK	    PG_CONSTANT(BKPBLOCK_FORK_MASK, 0x0fU)
#define BLOCK_HAS_IMAGE	    PG_CONSTANT(BKPBLOCK_HAS_IMAGE, 0x10U)
#define BLOCK_SAME_RELATION PG_CONSTANT(BKPBLOCK_SAME_REL, 0x80U)
#define IMAGE_HAS_HOLE	    PG_CONSTANT(BKPIMAGE_HAS_HOLE, 0x01U)

#define XACT_HAS_INFO	    PG_CONSTANT(XLOG_XACT_HAS_INFO, 0x80U)
#define XINFO_DATABASE	    PG_CONSTANT(XACT_XINFO_HAS_DBINFO, 0x001U)
#define XINFO_SUBXACTS	    PG_CONSTANT(XACT_XINFO_HAS_SUBXACTS, 0x002U)
#define XINFO_FILES	    PG_CONSTANT(XACT_XINFO_HAS_RELFILELOCATORS, 0x004U)
#define XINFO_INVALIDATIONS PG_CONSTANT(XACT_XINFO_HAS_INVALS, 0x008U)
#define XINFO_TWO_PHASE	    PG_CONSTANT(XACT_XINFO_HAS_TWOPHASE, 0x010U)
#define XINFO_STATISTICS    PG_CONSTANT(XACT_XINFO_HAS_DROPPED_STATS, 0x100U)
#define XINFO_FORCE_SYNC                                                       \
	PG_CONSTANT(XACT_COMPLETION_FORCE_SYNC_COMMIT, 0x80000000U)

static const struct {
	uint8_t manager, info;
	enum record_type type;
} types[] = {
	{ RM_HEAP, PG_CONSTANT(XLOG_HEAP_INSERT, 0x00), RECORD_INSERT },
	{ RM_HEAP, PG_CONSTANT(XLOG_HEAP_DELETE, 0x10), RECORD_DELETE },
	{ RM_HEAP, PG_CONSTANT(XLOG_HEAP_UPDATE, 0x20), RECORD_UPDATE },
	{ RM_HEAP, PG_CONSTANT(XLOG_HEAP_HOT_UPDATE, 0x40), RECORD_UPDATE },
	{ RM_HEAP, PG_CONSTANT(XLOG_HEAP_INPLACE, 0x70), RECORD_INPLACE },
	{ RM_HEAP, PG_CONSTANT(XLOG_HEAP_LOCK, 0x60), RECORD_ROW_LOCK },
	{ RM_XACT, PG_CONSTANT(XLOG_XACT_COMMIT, 0x00), RECORD_COMMIT },
	{ RM_XACT, PG_CONSTANT(XLOG_XACT_PREPARE, 0x10), RECORD_PREPARE },
	{ RM_XACT, PG_CONSTANT(XLOG_XACT_ABORT, 0x20), RECORD_ABORT },
	{ RM_XACT, PG_CONSTANT(XLOG_XACT_COMMIT_PREPARED, 0x30),
	    RECORD_COMMIT },
	{ RM_XACT, PG_CONSTANT(XLOG_XACT_ABORT_PREPARED, 0x40),
	    RECORD_ABORT_PREPARED },
	{ RM_XLOG, PG_CONSTANT(XLOG_CHECKPOINT_SHUTDOWN, 0x00),
	    RECORD_SHUTDOWN },
	{ RM_XLOG, PG_CONSTANT(XLOG_CHECKPOINT_ONLINE, 0x10),
	    RECORD_CHECKPOINT },
	{ RM_XLOG, PG_CONSTANT(XLOG_SWITCH, 0x40), RECORD_SWITCH },
	{ RM_XLOG, PG_CONSTANT(XLOG_RESTORE_POINT, 0x70),
	    RECORD_RESTORE_POINT },
	{ RM_XLOG, PG_CONSTANT(XLOG_END_OF_RECOVERY, 0x90),
	    RECORD_END_OF_RECOVERY },
	{ RM_XLOG, PG_CONSTANT(XLOG_PARAMETER_CHANGE, 0x60),
	    RECORD_PARAMETER_CHANGE },
	{ RM_XLOG, PG_CONSTANT(XLOG_FPW_CHANGE, 0x80),
	    RECORD_FULL_PAGE_WRITES },
	{ RM_SMGR, PG_CONSTANT(XLOG_SMGR_CREATE, 0x10), RECORD_CREATE_FILE },
	{ RM_SMGR, PG_CONSTANT(XLOG_SMGR_TRUNCATE, 0x20),
	    RECORD_TRUNCATE_FILE },
	{ RM_STANDBY, PG_CONSTANT(XLOG_RUNNING_XACTS, 0x10),
	    RECORD_RUNNING_XACTS },
	{ RM_TBLSPC, PG_CONSTANT(XLOG_TBLSPC_CREATE, 0x00),
	    RECORD_CREATE_TABLESPACE },
	{ RM_TBLSPC, PG_CONSTANT(XLOG_TBLSPC_DROP, 0x10),
	    RECORD_DROP_TABLESPACE },
	{ RM_RELMAP, PG_CONSTANT(XLOG_RELMAP_UPDATE, 0x00),
	    RECORD_RELATION_MAP },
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

enum record_type
wal_type_of(struct slice header, unsigned major)
{
	const uint32_t manager = slice_number(header, HEADER_MANAGER);
	uint32_t info = slice_number(header, HEADER_INFO) & 0xf0U;

	if (manager == RM_HEAP || manager == RM_XACT)
		info &= PG_CONSTANT(XLOG_HEAP_OPMASK | XLOG_XACT_OPMASK, 0x70U);
	/* PostgreSQL 15 added a second record for CREATE DATABASE. */
	if (manager == RM_DBASE &&
	    info == PG_CONSTANT(XLOG_DBASE_DROP, major < 15 ? 0x10 : 0x20))
		return RECORD_DROP_DATABASE;
	if (manager == RM_DBASE)
		return info == PG_CONSTANT(XLOG_DBASE_CREATE_FILE_COPY, 0) ?
		    RECORD_COPY_DATABASE :
		    RECORD_CREATE_DATABASE;
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (types[i].manager == manager && types[i].info == info)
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
	if ((info &
		PG_CONSTANT(BKPIMAGE_COMPRESS_PGLZ,
		    major < 15 ? 0x02U : 0x04U)) != 0)
		block->method = IMAGE_PGLZ;
	else if ((info & PG_CONSTANT(BKPIMAGE_COMPRESS_LZ4, 0x08U)) != 0)
		block->method = IMAGE_LZ4;
	else if ((info & PG_CONSTANT(BKPIMAGE_COMPRESS_ZSTD, 0x10U)) != 0)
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
	const uint32_t manager = slice_number(header, HEADER_MANAGER);

	return manager == RM_XLOG || manager == RM_SMGR ||
	    manager == RM_DBASE || manager == RM_TBLSPC;
}

bool
wal_decode(struct slice header, struct slice body,
    struct decoded_record *record)
{
	const uint32_t manager = slice_number(header, HEADER_MANAGER);
	size_t payload = 0, main_len = 0;

	record->xid = slice_number(header, PG_MEMBER(XLogRecord, xl_xid, 4, 4));
	record->info = slice_number(header, HEADER_INFO);
	record->type = wal_type_of(header, record->major);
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

struct checkpoint_record
wal_decode_checkpoint(lsn_t lsn, struct slice data, unsigned major)
{
	struct checkpoint_record record = { .lsn = lsn };

	record.redo.value = slice_number64(data,
	    PG_OFFSET(CheckPoint, redo, 0));
	record.timeline = slice_number(data,
	    PG_MEMBER(CheckPoint, ThisTimeLineID, 8, 4));
	record.full_page_writes = slice_number(data,
	    PG_MEMBER(CheckPoint, fullPageWrites, 16, 1));
	record.next_xid = (uint32_t)slice_number64(data,
	    PG_OFFSET(CheckPoint, nextXid, major < 19 ? 24 : 32));
	return record;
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
		end->at_us = wal_decode_time(rest,
		    PG_OFFSET(xl_xact_prepare, prepared_at, 16));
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
		end->files = take_array(&rest, RELATION_NAME_BYTES);
	if ((has & XINFO_STATISTICS) != 0)
		(void)take_array(&rest,
		    PG_CONSTANT(sizeof(xl_xact_stats_item),
			record->major < 18 ? 12 : 16));
	if ((has & XINFO_INVALIDATIONS) != 0)
		(void)take_array(&rest,
		    PG_CONSTANT(sizeof(SharedInvalidationMessage), 16));
	if ((has & XINFO_TWO_PHASE) != 0)
		end->xid = slice_take_number(&rest, 4);
	end->changes_catalog = (has & XINFO_INVALIDATIONS) != 0;
	end->changes_directories = (has & XINFO_FORCE_SYNC) != 0;
	return true;
}
