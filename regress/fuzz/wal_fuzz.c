/*
 * wal_fuzz.c - fuzzes the WAL record decoder of `restore --find`.
 *
 * The input is one byte for the major version of PostgreSQL, followed by
 * records without page headers or padding.
 */
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/postgres/wal/wal_drops.c"
#include "../../src/postgres/wal/wal_image.c"
#include "../../src/postgres/wal/wal_rows.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include "fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = { data, size }, header, body;
	struct decoded_record record = { .major = slice_take_number(&rest, 1) };
	struct wal_drops drops;

	wal_drops_begin(&drops);
	while (rest.len >= WAL_RECORD_HEADER) {
		header = slice_take(&rest, WAL_RECORD_HEADER);
		body = slice_take(&rest,
		    slice_number(header, 0, 4) - WAL_RECORD_HEADER);
		if (wal_decode(header, body, &record))
			(void)wal_drops_note(&drops, &record);
	}
	wal_drops_free(&drops);
	return 0;
}
