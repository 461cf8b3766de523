/*
 * wal_reader.h - reads and decodes the records of consecutive WAL segments.
 */
#ifndef FAILOVERD_WAL_READER_H
#define FAILOVERD_WAL_READER_H

#include "postgres/wal_decode.h"

#define WAL_DECODE_NONE ((lsn_t){ UINT64_MAX })

struct wal_reader_record {
	lsn_t start, end;
	const struct decoded_record *decoded; /* NULL if it was not decoded */
};

struct wal_reader {
	/*
	 * Opens the segment that contains lsn, and sets *fd to -1 if there is
	 * none.  Returns 0, or -1 with errmsg.
	 */
	int (*open)(void *arg, lsn_t lsn, int *fd, char *errmsg);
	/* Returns 0 to go on reading, 1 to stop, or -1 with errmsg. */
	int (*visit)(struct wal_reader *reader,
	    const struct wal_reader_record *record, char *errmsg);
	void *arg;
	unsigned major;
	uint32_t segment_bytes;
	/* The segments may be recycled ones, which end in old records. */
	bool checks_links;
	/*
	 * Before this LSN, only the records that wal_is_about_files() accepts
	 * are decoded.  visit may change it.
	 */
	lsn_t decode_from;

	/* wal_reader_run() sets the remaining members. */
	lsn_t end;	 /* of the last record that was read, or 0 */
	lsn_t last_page; /* the page at which reading has stopped */
	uint32_t page_bytes;
	bool malformed; /* a record with a correct CRC could not be decoded */
};

/*
 * Visits every record, from the first one that starts on the page of `from` to
 * the last one that can be read.  Returns 0, or -1 with errmsg.  [worker]
 */
int wal_reader_run(struct wal_reader *reader, lsn_t from, char *errmsg);

#endif
