/*
 * postgres_wal_walk.h - reads the records of WAL pages and checks their CRCs.
 *
 * The layout is that of xlog_internal.h and xlogrecord.h, which is the same from
 * PostgreSQL 13 to 18.
 */
#ifndef FAILOVERD_POSTGRES_WAL_WALK_H
#define FAILOVERD_POSTGRES_WAL_WALK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/wal_file.h"

#define WAL_PAGE_BYTES_MAX	65536U
#define WAL_RECORD_HEADER	24U

struct wal_page_header {
	uint16_t magic, info;
	uint32_t timeline;
	uint64_t address;
	uint32_t rest;		/* of a record that began before */
	/* in the first page of a segment */
	uint64_t system_identifier;
	uint32_t segment_bytes, page_bytes;
};

struct wal_walk {
	uint32_t table[256];
	uint32_t left;		/* of the record that is being read */
	uint32_t read;		/* of it; UINT32_MAX: it began before */
	uint32_t crc;
	uint8_t header[WAL_RECORD_HEADER];
	bool begun;		/* a page has been read */
	bool switched;		/* the last record ended its segment */
	bool checks_links;	/* each record must point to the one before */
	uint64_t start;		/* of the record that is being read */
	uint64_t previous;	/* start of the one before; 0 = not known */
	uint64_t limit;		/* no record is begun from here on; 0 = none */
	uint64_t last_end;	/* of the last record with a correct CRC that
				 * ends within the limit; 0 = none */
	uint32_t last_crc;
	/* Optional: each piece of a record after its header, then its end. */
	void (*on_bytes)(void *arg, const uint8_t *bytes, size_t len);
	void (*on_record)(void *arg);
	void *arg;
};

void	wal_walk_begin(struct wal_walk *walk);
/*
 * Reads the page that belongs at this address.  first: the header of the
 * segment's first page.  Returns false where the WAL ends or is damaged.
 */
bool	wal_walk_page(struct wal_walk *walk, const uint8_t *page,
	    uint64_t address, const struct wal_page_header *first);

/* Returns a descriptor for reading, or -1 with errno. */
int	wal_open_segment(const char *directory, struct wal_range file,
	    const char *suffix);
/* False unless the file begins as that segment of that system does. */
bool	wal_read_first_header(int fd, struct wal_range file,
	    uint64_t system_identifier, struct wal_page_header *header);

#endif
