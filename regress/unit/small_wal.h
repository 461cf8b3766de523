/*
 * small_wal.h - generates WAL in PostgreSQL's format, with small pages and
 * segments.
 */
#ifndef FAILOVERD_SMALL_WAL_H
#define FAILOVERD_SMALL_WAL_H

#include <stdint.h>
#include <string.h>

#include "core/wal_file.h"

#define PAGE	 1024U
#define SEGMENT	 4096U
#define SEGMENTS 8U
#define SYSTEM	 UINT64_C(7300000000000000018)

static uint8_t wal[SEGMENTS * SEGMENT];
static uint32_t wal_end;
static uint64_t wal_previous; /* start position of the last record */

static inline uint32_t
crc_of(uint32_t crc, const uint8_t *bytes, size_t len)
{
	int bit;

	while (len-- > 0)
		for (crc ^= *bytes++, bit = 0; bit < 8; bit++)
			crc = (crc & 1U) != 0 ? (crc >> 1U) ^ 0x82F63B78U :
						crc >> 1U;
	return crc;
}

static inline void
begin_page(uint32_t rest)
{
	const uint64_t address = wal_end, system = SYSTEM;
	const uint32_t sizes[] = { SEGMENT, PAGE };
	const bool first = wal_end % SEGMENT == 0;

	wal[wal_end + 2] = (uint8_t)((rest != 0 ? 1U : 0U) | (first ? 2U : 0U));
	memcpy(wal + wal_end + 8, &address, sizeof(address));
	memcpy(wal + wal_end + 16, &rest, sizeof(rest));
	if (first) {
		memcpy(wal + wal_end + 24, &system, sizeof(system));
		memcpy(wal + wal_end + 32, sizes, sizeof(sizes));
	}
	wal_end += first ? 40 : 24;
}

/* Appends a record, and fills in its length, link and CRC. */
static inline void
add_bytes(uint8_t *record, uint32_t len)
{
	uint32_t i, crc;

	memcpy(record, &len, sizeof(len));
	memcpy(record + 8, &wal_previous, sizeof(wal_previous));
	crc = ~crc_of(crc_of(UINT32_MAX, record + 24, len - 24), record, 20);
	memcpy(record + 20, &crc, sizeof(crc));
	for (i = 0; i < len; i++) {
		if (wal_end % PAGE == 0)
			begin_page(i == 0 ? 0 : len - i);
		if (i == 0)
			wal_previous = wal_end;
		wal[wal_end++] = record[i];
	}
	wal_end = len == 24 ? (wal_end + SEGMENT - 1) / SEGMENT * SEGMENT :
			      (wal_end + 7) / 8 * 8;
}

/* Appends a record of "len" bytes.  A length of 24 makes a segment switch. */
static inline void
add_record(uint32_t len)
{
	uint8_t record[2 * SEGMENT];

	memset(record, 0x5a, len);
	record[16] = 0x40;
	record[17] = len == 24 ? 0 : 10;
	add_bytes(record, len);
}

static inline struct wal_range
segment(uint32_t timeline, uint64_t number)
{
	return (struct wal_range){ timeline, { number * SEGMENT },
		{ (number + 1) * SEGMENT } };
}

#endif
