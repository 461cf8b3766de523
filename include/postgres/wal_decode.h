/*
 * wal_decode.h - decodes WAL records of PostgreSQL 13 to 19.
 *
 * The layouts are those of xlogrecord.h, xact.h, bufpage.h and htup_details.h,
 * in this host's byte order.  pg_waldump cannot be used instead: it prints no
 * catalog rows, and its output differs between versions.
 */
#ifndef FAILOVERD_WAL_DECODE_H
#define FAILOVERD_WAL_DECODE_H

#include <stddef.h>
#include <stdint.h>

#include "core/lsn.h"

/*
 * One build reads every version, so PostgreSQL's headers cannot be included.
 * regress/t/710_layouts.t compares the numbers in these macros with the headers
 * of each version.  A number may depend on `major`.
 */
#define PG_CONSTANT(expression, value)	       (value)
#define PG_OFFSET(type, member, offset)	       (offset)
#define PG_MEMBER(type, member, offset, width) (offset), (width)

#define WAL_RECORD_HEADER   PG_CONSTANT(SizeOfXLogRecord, 24U)
#define WAL_BLOCKS_MAX	    PG_CONSTANT(XLR_MAX_BLOCK_ID + 1, 33)
#define GLOBAL_TABLESPACE   PG_CONSTANT(GLOBALTABLESPACE_OID, 1664)
#define RELATION_NAME_BYTES PG_CONSTANT(sizeof(RelFileLocator), 12)

enum record_type {
	RECORD_OTHER,
	RECORD_COMMIT, /* also COMMIT PREPARED */
	RECORD_ABORT,
	RECORD_PREPARE,
	RECORD_ABORT_PREPARED,
	RECORD_CHECKPOINT,
	RECORD_SHUTDOWN,
	RECORD_SWITCH,
	RECORD_END_OF_RECOVERY,
	RECORD_RESTORE_POINT,
	RECORD_RUNNING_XACTS,
	RECORD_PARAMETER_CHANGE,
	RECORD_FULL_PAGE_WRITES,
	RECORD_CREATE_FILE,
	RECORD_TRUNCATE_FILE,
	RECORD_CREATE_DATABASE,
	RECORD_COPY_DATABASE, /* creates or moves one by copying its files */
	RECORD_DROP_DATABASE,
	RECORD_CREATE_TABLESPACE,
	RECORD_DROP_TABLESPACE,
	RECORD_RELATION_MAP,
	RECORD_INSERT,
	RECORD_DELETE,
	RECORD_UPDATE,
	RECORD_INPLACE,
	RECORD_ROW_LOCK
};

/*
 * A view of bytes that are owned elsewhere.  data is NULL after a read past the
 * end.
 */
struct slice {
	const uint8_t *data;
	size_t len;
};

enum image_method {
	IMAGE_PLAIN,
	IMAGE_PGLZ,
	IMAGE_LZ4,
	IMAGE_ZSTD
};

struct record_block {
	uint32_t tablespace, database, file, number;
	uint32_t fork, hole_offset;
	enum image_method method;
	struct slice image, data;
};

struct decoded_record {
	lsn_t lsn;
	unsigned major; /* the version of PostgreSQL */
	uint32_t xid, info;
	enum record_type type;
	bool may_touch_heap;
	/* The record may change relation files without naming their blocks. */
	bool changes_files;
	size_t block_count;
	struct record_block blocks[WAL_BLOCKS_MAX];
	struct slice main;
};

struct checkpoint_record {
	lsn_t lsn, redo;
	uint32_t timeline;
	uint32_t next_xid;
	bool full_page_writes;
};

struct transaction_end {
	int64_t at_us; /* Unix time */
	uint32_t xid, database;
	struct slice subtransactions; /* 4 bytes each */
	struct slice files;	      /* removed files, 12 bytes each */
	bool changes_catalog;
	/*
	 * The transaction created or removed a database or tablespace
	 * directory.
	 */
	bool changes_directories;
};

/* Removes len bytes from the front of *from and returns them. */
struct slice slice_take(struct slice *from, size_t len);
/*
 * Reads a number of 1, 2 or 4 bytes at an offset.  Returns 0 if the slice is
 * too short.
 */
uint32_t slice_number(struct slice slice, size_t offset, size_t width);
uint64_t slice_number64(struct slice slice, size_t offset);
uint32_t slice_take_number(struct slice *from, size_t width);

enum record_type wal_type_of(struct slice header, unsigned major);
/*
 * Returns true for the header of a record about whole files, databases,
 * tablespaces or the WAL itself, such as a checkpoint.
 */
bool wal_is_about_files(struct slice header);
/*
 * Decodes a record, whose lsn and major the caller has set.  Returns false if
 * the record is malformed.
 */
bool wal_decode(struct slice header, struct slice body,
    struct decoded_record *record);
/*
 * Decodes a record that commits, aborts or prepares a transaction.  Returns
 * false for any other record.
 */
bool wal_decode_end(const struct decoded_record *record,
    struct transaction_end *end);
/* Decodes the data of a checkpoint record, which pg_control also contains. */
struct checkpoint_record wal_decode_checkpoint(lsn_t lsn, struct slice data,
    unsigned major);
/* Returns the TimestampTz at an offset as Unix time, in microseconds. */
int64_t wal_decode_time(struct slice slice, size_t offset);

#endif
