/*
 * postgres_wal_walk.c - reads the records of WAL pages and checks their CRCs.
 *
 * The name of a segment proves nothing about its contents: PostgreSQL recycles
 * old files under future names, and a standby's last file is only partly
 * received.
 */
#include "postgres/postgres_wal_walk.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/crc32c.h"

#define PAGE_BYTES_MIN	1024U
#define SHORT_HEADER	24U
#define GOES_ON		0x0001U /* XLP_FIRST_IS_CONTRECORD */
#define MAGIC_OF_18	0xD118U /* XLOG_PAGE_MAGIC */
#define RECORD_PREVIOUS 8U
#define RECORD_INFO	16U
#define RECORD_MANAGER	17U
#define RECORD_CRC	20U
#define INFO_SWITCH	0x40U

void
wal_walk_begin(struct wal_walk *walk)
{
	memset(walk, 0, sizeof(*walk));
}

/*
 * Consumes the next bytes of a record.  Returns false if they complete the
 * record and its CRC is wrong.
 */
static bool
take(struct wal_walk *walk, const uint8_t *bytes, uint32_t len)
{
	uint32_t crc;

	walk->left -= len;
	if (walk->read == UINT32_MAX)
		return true;
	for (; len > 0 && walk->read < WAL_RECORD_HEADER; len--)
		walk->header[walk->read++] = *bytes++;
	walk->crc = crc32c_add(walk->crc, bytes, len);
	if (walk->on_bytes != NULL)
		walk->on_bytes(walk->arg, bytes, len);
	if (walk->left > 0)
		return true;
	walk->crc = crc32c_add(walk->crc, walk->header, RECORD_CRC);
	memcpy(&crc, walk->header + RECORD_CRC, sizeof(crc));
	walk->switched = walk->header[RECORD_MANAGER] == 0 &&
	    (walk->header[RECORD_INFO] & 0xf0U) == INFO_SWITCH;
	return crc == ~walk->crc;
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
	return (header->info & 0x0008U) != 0 ||
	    (header->magic > MAGIC_OF_18 && (header->info & 0x0004U) != 0);
}

/*
 * Returns true if the page has the expected address and continues the current
 * record.  On the first page of a walk, the length of a continued record is
 * accepted unchecked.
 */
static bool
goes_on(struct wal_walk *walk, const struct wal_page_header *header,
    uint64_t address)
{
	const uint32_t rest = (header->info & GOES_ON) != 0 ? header->rest : 0;

	if (!walk->begun || overwrites_record(header)) {
		walk->left = rest;
		walk->read = UINT32_MAX;
	}
	walk->begun = true;
	return header->address == address && rest == walk->left;
}

/*
 * Checks a record's link to its predecessor.  A standby writes part of a page
 * into a recycled segment, and the rest of that page still holds old records
 * with correct CRCs.  Only their links, which point at least a whole segment
 * back, distinguish them from new records.
 */
static bool
is_linked(const struct wal_walk *walk, uint32_t segment_bytes)
{
	uint64_t link;

	memcpy(&link, walk->header + RECORD_PREVIOUS, sizeof(link));
	if (walk->previous != 0)
		return link == walk->previous;
	return link < walk->start && walk->start - link <= segment_bytes;
}

/*
 * Remembers the end and CRC of a record.  As in PostgreSQL, a WAL switch record
 * extends to the end of its segment.
 */
static void
note_record(struct wal_walk *walk, uint64_t end, uint32_t segment_bytes)
{
	if (walk->switched && end % segment_bytes != 0)
		end += segment_bytes - end % segment_bytes;
	if (walk->limit != 0 && end > walk->limit)
		return;
	walk->last_end = end;
	memcpy(&walk->last_crc, walk->header + RECORD_CRC,
	    sizeof(walk->last_crc));
}

/*
 * Records are aligned to eight bytes, so a record's length field is never split
 * across pages.
 */
bool
wal_walk_page(struct wal_walk *walk, const uint8_t *page, uint64_t address,
    const struct wal_page_header *first)
{
	const uint32_t end = first->page_bytes;
	struct wal_page_header header;
	uint32_t len,
	    at = address % first->segment_bytes == 0 ?
	    (uint32_t)sizeof(header) :
	    SHORT_HEADER;

	memcpy(&header, page, sizeof(header));
	if (!goes_on(walk, &header, address))
		return false;
	walk->switched = false;
	while (at < end && !walk->switched) {
		if (walk->left == 0) {
			if (walk->limit != 0 && address + at >= walk->limit)
				return false;
			memcpy(&walk->left, page + at, sizeof(walk->left));
			walk->read = 0;
			walk->start = address + at;
			walk->crc = UINT32_MAX;
			if (walk->left < WAL_RECORD_HEADER)
				return false;
		}
		len = walk->left < end - at ? walk->left : end - at;
		if (!take(walk, page + at, len))
			return false;
		at += (len + 7U) & ~7U;
		if (walk->left != 0 || walk->read == UINT32_MAX)
			continue;
		if (walk->checks_links &&
		    !is_linked(walk, first->segment_bytes))
			return false;
		walk->previous = walk->start;
		note_record(walk, address + at, first->segment_bytes);
		if (walk->on_record != NULL)
			walk->on_record(walk->arg);
	}
	return true;
}

bool
wal_read_first_header(int fd, struct wal_range file, uint64_t system_identifier,
    struct wal_page_header *header)
{
	return pread(fd, header, sizeof(*header), 0) ==
	    (ssize_t)sizeof(*header) &&
	    header->address == file.from.value &&
	    header->system_identifier == system_identifier &&
	    header->segment_bytes == file.to.value - file.from.value &&
	    header->page_bytes >= PAGE_BYTES_MIN &&
	    header->page_bytes <= WAL_PAGE_BYTES_MAX &&
	    wal_is_segment_size(header->page_bytes);
}

int
wal_open_segment(const char *directory, struct wal_range file,
    const char *suffix)
{
	char path[CONF_PATH_MAX + 2 * WAL_NAME_MAX], name[WAL_NAME_MAX];

	snprintf(path, sizeof(path), "%s/%s%s", directory,
	    wal_name(file, (uint32_t)(file.to.value - file.from.value), name),
	    suffix);
	return open(path, O_RDONLY | O_CLOEXEC);
}
