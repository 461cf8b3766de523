/*
 * control_file.h - reads pg_control and backup_label.
 *
 * pg_controldata reads the file of any version and architecture, so it is used
 * where possible; see also postgres_read_control().  The bytes are understood
 * only for PostgreSQL 13 to 19 on a 64-bit host.
 */
#ifndef FAILOVERD_CONTROL_FILE_H
#define FAILOVERD_CONTROL_FILE_H

#include "postgres/postgres.h"
#include "postgres/wal_decode.h"

#define CONTROL_FILE_PATH  "global/pg_control"
#define CONTROL_FILE_BYTES PG_CONSTANT(PG_CONTROL_FILE_SIZE, 8192)

struct control_file {
	uint8_t bytes[CONTROL_FILE_BYTES];
	struct postgres_control values; /* the numbers and flags only */
	struct checkpoint_record checkpoint;
	bool is_standby;
};

/*
 * Runs pg_controldata.  Returns 0, or -1 with errmsg; what the program printed
 * for a damaged file is then still in *control.  [worker]
 */
int control_file_ask(const char *data_dir, const char *bin_dir,
    struct postgres_control *control, char *errmsg);
/*
 * Reads and parses the bytes, valid or not.  Returns 0, or with errmsg 1 if there
 * is no such file and -1 on other errors.  [worker]
 */
int control_file_read(const char *data_dir, struct control_file *control,
    char *errmsg);
/* Returns true if the primary last started with wal_level = logical.  [worker] */
bool control_file_is_logical(const char *data_dir);
/*
 * Parses control->bytes.  Returns false if the checksum is wrong or the layout
 * unknown.  The system identifier has the same place in every layout.
 */
bool control_file_parse(struct control_file *control);
/*
 * Changes control->bytes to those of a stopped standby that is consistent once
 * it has replayed the WAL up to min_recovery.  PostgreSQL does not sync the
 * whole data directory when it starts in that state.
 */
void control_file_set_standby(struct control_file *control, lsn_t min_recovery,
    uint32_t timeline);
/* Changes control->bytes, which must be valid, to turn data checksums on or off. */
void control_file_set_checksums(struct control_file *control, bool is_on);
/* Does the same to the file of a stopped server, and flushes it.  [worker] */
int control_file_store_checksums(const char *data_dir, bool is_on,
    char *errmsg);

/* Finds the start of a backup in the text of its label.  Returns 0 or -1. */
int backup_label_start(const char *label, lsn_t *start);

#endif
