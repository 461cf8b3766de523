/*
 * postgres_wal_walk.h - reads the records of WAL pages and checks their CRCs.
 *
 * The layout follows xlog_internal.h and xlogrecord.h, and is the same from
 * PostgreSQL 13 to 18.
 */
#ifndef FAILOVERD_POSTGRES_WAL_WALK_H
#define FAILOVERD_POSTGRES_WAL_WALK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/wal_file.h"

#define WAL_PAGE_BYTES_MAX 65536U
#define WAL_RECORD_HEADER  24U

struct wal_page_header {
	uint16_t magic, info;
	uint32_t timeline;
	uint64_t address;
	uint32_t rest; /* remaining bytes of a continued record */
	/* These members exist only in the first page of a segment. */
	uint64_t system_identifier;
	uint32_t segment_bytes, page_bytes;
};

struct wal_walk {
	uint32_t left; /* unread bytes of the current record */
	/*
	 * header bytes read; UINT32_MAX if the record started before the first
	 * page
	 */
	uint32_t read;
	uint32_t crc;
	uint8_t header[WAL_RECORD_HEADER];
	bool begun;	   /* a page has been read */
	bool switched;	   /* the last record was a WAL switch */
	bool checks_links; /* each record must point to its predecessor */
	uint64_t start;	   /* start LSN of the current record */
	uint64_t previous; /* start LSN of the previous record, or 0 */
	uint64_t limit;	   /* LSN at which reading stops; 0 = no limit */
	/*
	 * end LSN of the last record within the limit that has a correct CRC; 0
	 * = none
	 */
	uint64_t last_end;
	uint32_t last_crc;
	/*
	 * Optional callbacks: on_bytes gets each piece of a record's body, and
	 * on_record is called at the end of each record.
	 */
	void (*on_bytes)(void *arg, const uint8_t *bytes, size_t len);
	void (*on_record)(void *arg);
	void *arg;
};

void wal_walk_begin(struct wal_walk *walk);
/*
 * Reads the page that is expected at address.  first is the header of the
 * segment's first page.  Returns false if the WAL ends or is damaged in this
 * page.
 */
bool wal_walk_page(struct wal_walk *walk, const uint8_t *page, uint64_t address,
    const struct wal_page_header *first);

/*
 * Opens a WAL segment for reading.  Returns the descriptor, or -1 with errno.
 */
int wal_open_segment(const char *directory, struct wal_range file,
    const char *suffix);
/*
 * Reads a segment's first page header.  Returns false unless it matches the
 * expected segment and system identifier.
 */
bool wal_read_first_header(int fd, struct wal_range file,
    uint64_t system_identifier, struct wal_page_header *header);

#endif
