/*
 * wal_reader.c - reads, verifies and decodes the records of WAL segments.
 *
 * The name of a segment proves nothing about its contents: PostgreSQL recycles
 * old files under future names, and a standby's last file is only partly
 * received.
 */
#include "postgres/wal_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "lib/allocate.h"
#include "lib/crc32c.h"
#include "lib/fail.h"
#include "lib/file.h"

#define GOES_ON	    PG_CONSTANT(XLP_FIRST_IS_CONTRECORD, 0x0001U)
#define MAGIC_OF_18 0xD118U
#define AT_LINK	    PG_OFFSET(XLogRecord, xl_prev, 8)
#define AT_CRC	    PG_OFFSET(XLogRecord, xl_crc, 20)
#define AT_XID	    PG_OFFSET(XLogRecord, xl_xid, 4)

struct wal_reading {
	struct wal_reader *reader;
	lsn_t from;
	char *errmsg;
	int result;	     /* of the last callback */
	bool begun;	     /* a page has been read */
	bool switched;	     /* the last record was a WAL switch */
	uint64_t previous;   /* where the last record starts, or 0 */
	uint32_t own_xid;    /* of the last PROBE_SQL_OWN_COMMIT, or 0 */
	uint32_t newest_xid; /* of any record so far, or 0 */
	/* The current record's start is 0 if it lies before the first page. */
	uint64_t start;
	uint32_t left, header_len, crc;
	uint8_t header[WAL_RECORD_HEADER], *body;
	size_t body_len, body_capacity;
	struct decoded_record decoded;
	uint8_t pages[2 * WAL_PAGE_BYTES_MAX];
};

/* ---- records ---- */

static struct slice
header_of(const struct wal_reading *r)
{
	return (struct slice){ r->header, WAL_RECORD_HEADER };
}

static bool
is_wanted(const struct wal_reading *r)
{
	const struct wal_reader *reader = r->reader;
	const enum record_type type = reader->decodes_commits ?
	    wal_type_of(header_of(r), reader->major) :
	    RECORD_OTHER;

	return reader->major != 0 &&
	    (r->start >= reader->decode_from.value ||
		wal_is_about_files(header_of(r)) ||
		(reader->decodes_commits &&
		    (type == RECORD_COMMIT || type == RECORD_ROW_LOCK)));
}

/* Takes the next bytes of the current record. */
static void
take(struct wal_reading *r, const uint8_t *bytes, uint32_t len)
{
	r->left -= len;
	if (r->start == 0)
		return;
	for (; len > 0 && r->header_len < WAL_RECORD_HEADER; len--)
		r->header[r->header_len++] = *bytes++;
	r->crc = crc32c_add(r->crc, bytes, len);
	if (len == 0 || !is_wanted(r))
		return;
	if (r->body_len + len > r->body_capacity) {
		uint8_t *more = realloc(r->body, 2 * (r->body_len + len));

		if (more == NULL) {
			r->result = fail(r->errmsg, "out of memory");
			return;
		}
		r->body = more;
		r->body_capacity = 2 * (r->body_len + len);
	}
	memcpy(r->body + r->body_len, bytes, len);
	r->body_len += len;
}

/*
 * Checks a record's link to its predecessor.  A standby writes part of a page
 * into a recycled segment, and the rest of that page still holds old records
 * with correct CRCs.  Only their links, which point at least a whole segment
 * back, distinguish them from new records.
 */
static bool
is_linked(const struct wal_reading *r)
{
	const uint64_t link = slice_number64(header_of(r), AT_LINK);

	if (r->previous != 0)
		return link == r->previous;
	return !r->reader->checks_first_link ||
	    (link < r->start && r->start - link <= r->reader->segment_bytes);
}

/*
 * The agent's test commits change nothing, so nobody is to count or miss them.  Such
 * a transaction has no other record than a row lock in a shared catalog.
 */
static void
hide_own_commit(struct wal_reading *r, struct wal_reader_record *record)
{
	const uint32_t xid = slice_number(header_of(r), AT_XID, 4);
	struct transaction_end end;

	if (xid == 0)
		return;
	if (r->newest_xid == 0 || (int32_t)(xid - r->newest_xid) > 0) {
		r->newest_xid = xid;
		if (record->type == RECORD_ROW_LOCK &&
		    record->decoded != NULL &&
		    record->decoded->blocks[0].tablespace == GLOBAL_TABLESPACE)
			r->own_xid = xid;
	} else if (xid == r->own_xid) {
		if (record->type == RECORD_COMMIT && record->decoded != NULL &&
		    wal_decode_end(record->decoded, &end) &&
		    end.subtransactions.len == 0)
			record->type = r->decoded.type = RECORD_OTHER;
		if (!RULE_OFF("own-commit-alone"))
			r->own_xid = 0;
	}
}

/* Visits the current record, or returns false if it is invalid. */
static bool
finish_record(struct wal_reading *r, uint64_t end)
{
	struct wal_reader *reader = r->reader;
	struct wal_reader_record record = { { r->start }, { end },
		slice_number(header_of(r), AT_CRC, 4),
		wal_type_of(header_of(r), reader->major), NULL };

	if (record.crc != ~crc32c_add(r->crc, r->header, AT_CRC) ||
	    !is_linked(r))
		return false;
	r->previous = r->start;
	/* As in PostgreSQL, a switch record extends to the end of its segment. */
	r->switched = record.type == RECORD_SWITCH;
	if (r->switched)
		record.end = wal_segment_at(0, (lsn_t){ end - 1 },
		    reader->segment_bytes)
				 .to;
	reader->end = record.end;
	if (r->result != 0 || reader->visit == NULL || r->start < r->from.value)
		return true;
	if (is_wanted(r)) {
		r->decoded.lsn = record.start;
		r->decoded.major = reader->major;
		if (wal_decode(header_of(r),
			(struct slice){ r->body, r->body_len }, &r->decoded))
			record.decoded = &r->decoded;
		else
			reader->malformed = true;
	}
	hide_own_commit(r, &record);
	r->result = reader->visit(reader, &record, r->errmsg);
	return true;
}

/* ---- pages ---- */

uint32_t
wal_page_header_bytes(uint64_t address, uint64_t segment_bytes)
{
	return address % segment_bytes == 0 ?
	    PG_CONSTANT(SizeOfXLogLongPHD, 40) :
	    PG_CONSTANT(SizeOfXLogShortPHD, 24);
}

/*
 * Whether the page has XLP_FIRST_IS_OVERWRITE_CONTRECORD: a crash cut off the
 * record that would continue here.  Up to PostgreSQL 18 the flag is 0x0008, and
 * 0x0004 is XLP_BKP_REMOVABLE, which most pages have.  19 has no
 * XLP_BKP_REMOVABLE, and has moved the flag to 0x0004.
 */
static bool
overwrites_record(const struct wal_page_header *header)
{
	const unsigned major = header->magic > MAGIC_OF_18 ? 19 : 18;

	return (header->info &
		   PG_CONSTANT(XLP_FIRST_IS_OVERWRITE_CONTRECORD,
		       major < 19 ? 0x0008U : 0x0004U)) != 0;
}

/*
 * Returns true if the page has the expected address and continues the current
 * record.  On the first page, the length of a continued record is accepted
 * unchecked.
 */
static bool
goes_on(struct wal_reading *r, const uint8_t *page, uint64_t address)
{
	struct wal_page_header header;

	memcpy(&header, page, sizeof(header));
	if ((header.info & GOES_ON) == 0)
		header.rest = 0;
	if (!r->begun || overwrites_record(&header)) {
		r->left = header.rest;
		r->start = 0;
	}
	r->begun = true;
	return header.address == address && header.rest == r->left;
}

static bool
is_below(uint64_t address, lsn_t limit)
{
	return !lsn_is_known(limit) || address < limit.value;
}

/* A record that starts before `to` is read to its end. */
static bool
needs_byte(const struct wal_reading *r, uint64_t address)
{
	return r->result == 0 &&
	    (is_below(address, r->reader->to) ||
		(r->left > 0 && r->start != 0));
}

static bool
needs_page(const struct wal_reading *r, uint64_t address)
{
	return needs_byte(r, address) && is_below(address, r->reader->reach);
}

/*
 * Returns false if the WAL ends or is damaged in this page.  Records are aligned
 * to eight bytes, so a record's length field is never split across pages.
 */
static bool
read_page(struct wal_reading *r, const uint8_t *page, uint64_t address)
{
	const uint32_t end = r->reader->page_bytes;
	uint32_t len,
	    at = wal_page_header_bytes(address, r->reader->segment_bytes);

	if (!goes_on(r, page, address))
		return false;
	while (at < end && !r->switched && needs_byte(r, address + at)) {
		if (r->left == 0) {
			memcpy(&r->left, page + at, sizeof(r->left));
			r->start = address + at;
			r->body_len = r->header_len = 0;
			r->crc = UINT32_MAX;
			if (r->left < WAL_RECORD_HEADER)
				return false;
		}
		len = r->left < end - at ? r->left : end - at;
		take(r, page + at, len);
		at += (len + 7U) & ~7U;
		if (r->left == 0 && r->start != 0 &&
		    !finish_record(r, address + at))
			return false;
	}
	return true;
}

/* ---- segments ---- */

int
wal_open_segment(const char *directory, struct wal_range file,
    const char *suffix)
{
	char name[WAL_NAME_MAX];

	wal_name(file, (uint32_t)(file.to.value - file.from.value), name);
	return open(PATH_FORMAT("%s/%s%s", directory, name, suffix),
	    O_RDONLY | O_CLOEXEC);
}

int
wal_check_begun(int fd, struct wal_range file, uint64_t system_identifier,
    struct wal_page_header *first)
{
	const ssize_t got = fd < 0 ? -1 : pread(fd, first, sizeof(*first), 0);
	const int error = got < 0 ? errno : ENOENT;

	if (got == (ssize_t)sizeof(*first) &&
	    first->address == file.from.value &&
	    first->system_identifier == system_identifier &&
	    first->segment_bytes == file.to.value - file.from.value &&
	    first->page_bytes >= WAL_PAGE_BYTES_MIN &&
	    first->page_bytes <= WAL_PAGE_BYTES_MAX &&
	    wal_is_segment_size(first->page_bytes))
		return fd;
	file_close(fd);
	errno = error;
	return -1;
}

static void
fail_to_read(struct wal_reading *r)
{
	r->result = r->reader->directory == NULL ?
	    fail(r->errmsg, "could not read WAL: %s", strerror(errno)) :
	    file_fail(r->errmsg, "read the WAL in", r->reader->directory);
}

/* Returns the descriptor of a segment that has been written to, or -1. */
static int
open_segment(struct wal_reading *r, struct wal_range file)
{
	struct wal_reader *reader = r->reader;
	struct wal_page_header first = { 0 };
	uint64_t system = reader->system_identifier;
	int fd = -1;

	if (reader->open == NULL)
		fd = wal_open_segment(reader->directory, file, "");
	else {
		r->result = reader->open(reader->arg, reader->last_page, &fd,
		    r->errmsg);
		errno = ENOENT;
	}
	if (fd >= 0 && system == 0 && pread(fd, &first, sizeof(first), 0) > 0)
		system = first.system_identifier;
	fd = wal_check_begun(fd, file, system, &first);
	if (fd >= 0)
		reader->page_bytes = first.page_bytes;
	else if (errno != ENOENT && r->result == 0)
		fail_to_read(r);
	return fd;
}

/* Returns false if the WAL ends or is damaged in this segment. */
static bool
read_segment(struct wal_reading *r, int fd, struct wal_range file)
{
	uint64_t *const address = &r->reader->last_page.value;
	const uint32_t size = r->reader->page_bytes;
	ssize_t got = 0, at = 0;

	r->switched = false;
	*address -= *address % size;
	while (*address < file.to.value && !r->switched &&
	    needs_page(r, *address)) {
		if (got - at < (ssize_t)size) {
			got = pread(fd, r->pages, sizeof(r->pages),
			    (off_t)(*address - file.from.value));
			at = 0;
		}
		if (got < 0)
			fail_to_read(r);
		if (got < (ssize_t)size ||
		    !read_page(r, r->pages + at, *address))
			return false;
		at += (ssize_t)size;
		*address += size;
	}
	return true;
}

int
wal_reader_run(struct wal_reader *reader, lsn_t from, char *errmsg)
{
	SCOPED_FREE struct wal_reading *r = allocate(sizeof(*r));

	r->reader = reader;
	r->from = from;
	r->errmsg = errmsg;
	reader->ending = WAL_ENDS_AS_ASKED;
	while (reader->ending == WAL_ENDS_AS_ASKED &&
	    needs_page(r, from.value)) {
		const struct wal_range file = wal_segment_at(reader->timeline,
		    from, reader->segment_bytes);
		int fd;

		reader->last_page = from;
		fd = open_segment(r, file);
		if (fd < 0) {
			reader->ending = WAL_ENDS_AT_SEGMENT;
			break;
		}
		if (!read_segment(r, fd, file))
			reader->ending = WAL_ENDS_AT_PAGE;
		close(fd);
		from = file.to;
	}
	reader->ends_in_record = r->left > 0;
	/* Without its link, the length may be that of an old record. */
	reader->is_cut_off = r->left > 0 && r->start != 0 && r->previous != 0 &&
	    (r->header_len < WAL_RECORD_HEADER || is_linked(r));
	free(r->body);
	return r->result < 0 ? -1 : 0;
}
