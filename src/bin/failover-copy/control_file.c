/*
 * control_file.c - reads and changes pg_control of PostgreSQL 13 to 18.
 */
#include "control_file.h"

#include <string.h>

#include "lib/crc32c.h"

/* These are offsets in ControlFileData. */
enum {
	AT_SYSTEM_IDENTIFIER = 0,
	AT_VERSION = 8,
	AT_CATALOG_VERSION = 12,
	AT_STATE = 16,
	AT_CHECKPOINT = 32,
	AT_CHECKPOINT_COPY = 40,
	AT_MIN_RECOVERY = 136,
	AT_MIN_RECOVERY_TIMELINE = 144,
	AT_BACKUP_START = 152,
	AT_WAL_LOG_HINTS = 176,
	AT_COMMIT_TIMESTAMPS = 200,
	AT_FLOAT_FORMAT = 208,
	AT_BLOCK_BYTES = 216,
	AT_BLOCKS_PER_FILE = 220,
	AT_CHECKSUM_VERSION = 252,
	AT_CRC = 288,
	AT_CRC_OF_18 = 292
};

/* These are offsets in CheckPoint. */
enum {
	CHECKPOINT_REDO = 0,
	CHECKPOINT_TIMELINE = 8,
	CHECKPOINT_FULL_PAGE_WRITES = 16,
	CHECKPOINT_NEXT_XID = 24
};

/* These are values of DBState. */
enum {
	SHUT_DOWN_IN_RECOVERY = 2,
	IN_ARCHIVE_RECOVERY = 5
};

#define FLOAT_FORMAT 1234567.0

struct checkpoint_record
control_file_checkpoint(lsn_t lsn, struct slice data)
{
	return (struct checkpoint_record){ .lsn = lsn,
		.redo = { slice_number64(data, CHECKPOINT_REDO) },
		.timeline = slice_number(data, CHECKPOINT_TIMELINE, 4),
		.next_xid = (uint32_t)slice_number64(data, CHECKPOINT_NEXT_XID),
		.full_page_writes = slice_number(data,
					CHECKPOINT_FULL_PAGE_WRITES, 1) != 0 };
}

bool
control_file_parse(struct control_file *control)
{
	const struct slice file = { control->bytes, sizeof(control->bytes) };
	const struct slice copy = { file.data + AT_CHECKPOINT_COPY,
		AT_MIN_RECOVERY - AT_CHECKPOINT_COPY };
	const uint32_t version = slice_number(file, AT_VERSION, 4);
	const uint32_t state = slice_number(file, AT_STATE, 4);
	double float_format;

	memcpy(&float_format, file.data + AT_FLOAT_FORMAT,
	    sizeof(float_format));
	control->crc_offset = version == 1800 ? AT_CRC_OF_18 : AT_CRC;
	control->system_identifier = slice_number64(file, AT_SYSTEM_IDENTIFIER);
	control->catalog_version = slice_number(file, AT_CATALOG_VERSION, 4);
	control->is_standby = state == SHUT_DOWN_IN_RECOVERY ||
	    state == IN_ARCHIVE_RECOVERY;
	control->inconsistent = slice_number64(file, AT_BACKUP_START) != 0;
	control->checkpoint =
	    control_file_checkpoint((lsn_t){ slice_number64(file,
					AT_CHECKPOINT) },
		copy);
	control->min_recovery.value = slice_number64(file, AT_MIN_RECOVERY);
	control->min_recovery_timeline = slice_number(file,
	    AT_MIN_RECOVERY_TIMELINE, 4);
	control->wal_log_hints = slice_number(file, AT_WAL_LOG_HINTS, 1) != 0;
	control->commit_timestamps = slice_number(file, AT_COMMIT_TIMESTAMPS,
					 1) != 0;
	control->checksums = slice_number(file, AT_CHECKSUM_VERSION, 4) != 0;
	control->block_bytes = slice_number(file, AT_BLOCK_BYTES, 4);
	control->blocks_per_file = slice_number(file, AT_BLOCKS_PER_FILE, 4);
	return (version == 1300 || version == 1700 || version == 1800) &&
	    float_format == FLOAT_FORMAT && control->blocks_per_file != 0 &&
	    crc32c_of(file.data, control->crc_offset) ==
	    slice_number(file, control->crc_offset, 4);
}

void
control_file_set_standby(struct control_file *control, lsn_t min_recovery,
    uint32_t timeline)
{
	const uint32_t state = SHUT_DOWN_IN_RECOVERY;
	uint32_t crc;

	memcpy(control->bytes + AT_STATE, &state, sizeof(state));
	memcpy(control->bytes + AT_MIN_RECOVERY, &min_recovery.value,
	    sizeof(min_recovery.value));
	memcpy(control->bytes + AT_MIN_RECOVERY_TIMELINE, &timeline,
	    sizeof(timeline));
	crc = crc32c_of(control->bytes, control->crc_offset);
	memcpy(control->bytes + control->crc_offset, &crc, sizeof(crc));
}
