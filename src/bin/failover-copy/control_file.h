/*
 * control_file.h - reads and changes pg_control of PostgreSQL 13 to 18.
 *
 * The layouts are those of pg_control.h on a 64-bit host.
 */
#ifndef FAILOVERD_COPY_CONTROL_FILE_H
#define FAILOVERD_COPY_CONTROL_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/lsn.h"
#include "postgres/wal_decode.h"

#define CONTROL_FILE_PATH  "global/pg_control"
#define CONTROL_FILE_BYTES 8192

struct checkpoint_record {
	lsn_t lsn, redo;
	uint32_t timeline;
	uint32_t next_xid;
	bool full_page_writes;
};

struct control_file {
	uint8_t bytes[CONTROL_FILE_BYTES];
	size_t crc_offset;
	uint64_t system_identifier;
	uint32_t catalog_version;
	bool is_standby;
	bool inconsistent; /* a backup has not been replayed to its end */
	struct checkpoint_record checkpoint;
	lsn_t min_recovery;
	uint32_t min_recovery_timeline;
	bool wal_log_hints, checksums, commit_timestamps;
	uint32_t block_bytes, blocks_per_file;
};

/*
 * Parses control->bytes.  Returns false if the checksum is wrong, or if the
 * layout is that of an unknown version.
 */
bool control_file_parse(struct control_file *control);
/* Parses the data of a checkpoint record, which pg_control also contains. */
struct checkpoint_record control_file_checkpoint(lsn_t lsn, struct slice data);
/*
 * Changes control->bytes to those of a stopped standby that is consistent once
 * it has replayed the WAL up to min_recovery.  PostgreSQL does not sync the
 * whole data directory when it starts in that state.
 */
void control_file_set_standby(struct control_file *control, lsn_t min_recovery,
    uint32_t timeline);

#endif
