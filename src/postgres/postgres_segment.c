/*
 * postgres_segment.c - reads a WAL segment as far as it takes to trust it.
 *
 * A name says nothing: PostgreSQL gives old files the names of future ones, and
 * a standby's last file is half received.  Layout as in xlog_internal.h and
 * xlogrecord.h, the same from 13 to 18.
 */
#include "postgres_segment.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf.h"
#include "fail.h"

#define PAGE_BYTES_MIN		1024U
#define PAGE_BYTES_MAX		65536U
#define SHORT_HEADER		24U
#define GOES_ON			0x0001U	/* XLP_FIRST_IS_CONTRECORD */
#define BREAKS_OFF		0x0008U	/* XLP_FIRST_IS_OVERWRITE_CONTRECORD */
#define RECORD_HEADER		24U
#define RECORD_INFO		16U
#define RECORD_MANAGER		17U
#define RECORD_CRC		20U
#define INFO_SWITCH		0x40U
#define CRC_POLYNOMIAL		0x82F63B78U

struct page_header {
	uint16_t magic, info;
	uint32_t timeline;
	uint64_t address;
	uint32_t rest;		/* of a record that began before */
	/* in the first page of a segment */
	uint64_t system_identifier;
	uint32_t segment_bytes, page_bytes;
};

struct walk {
	uint32_t table[256];
	uint32_t left;		/* of the record that is being read */
	uint32_t read;		/* of it; UINT32_MAX: it began before */
	uint32_t crc;
	uint8_t header[RECORD_HEADER];
	bool switched;		/* it was the last of the segment */
};

static void
make_table(uint32_t table[256])
{
	uint32_t i, bit, crc;

	for (i = 0; i < 256; i++) {
		for (crc = i, bit = 0; bit < 8; bit++)
			crc = (crc >> 1U) ^ ((crc & 1U) * CRC_POLYNOMIAL);
		table[i] = crc;
	}
}

static void
add_to_crc(struct walk *walk, const uint8_t *bytes, size_t len)
{
	uint32_t crc = walk->crc;

	while (len-- > 0)
		crc = walk->table[(crc ^ *bytes++) & 0xffU] ^ (crc >> 8U);
	walk->crc = crc;
}

/* The next bytes of a record; false: it ends here, and is damaged. */
static bool
take(struct walk *walk, const uint8_t *bytes, uint32_t len)
{
	uint32_t crc;

	walk->left -= len;
	if (walk->read == UINT32_MAX)
		return true;
	for (; len > 0 && walk->read < RECORD_HEADER; len--)
		walk->header[walk->read++] = *bytes++;
	add_to_crc(walk, bytes, len);
	if (walk->left > 0)
		return true;
	add_to_crc(walk, walk->header, RECORD_CRC);
	memcpy(&crc, walk->header + RECORD_CRC, sizeof(crc));
	walk->switched = walk->header[RECORD_MANAGER] == 0 &&
	    (walk->header[RECORD_INFO] & 0xf0U) == INFO_SWITCH;
	return crc == ~walk->crc;
}

/* Records begin at multiples of eight, so their length is never divided. */
static bool
walk_page(struct walk *walk, const uint8_t *page, uint32_t at, uint32_t end)
{
	uint32_t len;

	while (at < end && !walk->switched) {
		if (walk->left == 0) {
			memcpy(&walk->left, page + at, sizeof(walk->left));
			walk->read = 0;
			walk->crc = UINT32_MAX;
			if (walk->left < RECORD_HEADER)
				return false;
		}
		len = walk->left < end - at ? walk->left : end - at;
		if (!take(walk, page + at, len))
			return false;
		at += (len + 7U) & ~7U;
	}
	return true;
}

/* The second eight bytes of a page are its LSN; the first is taken as it is. */
static bool
goes_on(struct walk *walk, const struct page_header *header, uint64_t address,
    bool first)
{
	const uint32_t rest = (header->info & GOES_ON) != 0 ? header->rest : 0;

	if (first || (header->info & BREAKS_OFF) != 0) {
		walk->left = rest;
		walk->read = UINT32_MAX;
	}
	return header->address == address && rest == walk->left;
}

static bool
read_first_header(int fd, struct wal_range file, uint64_t system_identifier,
    struct page_header *header)
{
	return pread(fd, header, sizeof(*header), 0) ==
	    (ssize_t)sizeof(*header) && header->address == file.from.value &&
	    header->system_identifier == system_identifier &&
	    header->segment_bytes == file.to.value - file.from.value &&
	    header->page_bytes >= PAGE_BYTES_MIN &&
	    header->page_bytes <= PAGE_BYTES_MAX &&
	    wal_is_segment_size(header->page_bytes);
}

static int
open_segment(const char *directory, struct wal_range file, const char *suffix)
{
	char path[CONF_PATH_MAX + 2 * WAL_NAME_MAX], name[WAL_NAME_MAX];

	snprintf(path, sizeof(path), "%s/%s%s", directory, wal_name(file,
	    (uint32_t)(file.to.value - file.from.value), name), suffix);
	return open(path, O_RDONLY | O_CLOEXEC);
}

/* A segment is on the disk before the next one is begun. */
static bool
next_is_begun(const char *directory, struct wal_range file,
    uint64_t system_identifier)
{
	const struct wal_range next = { file.timeline, file.to,
	    { 2 * file.to.value - file.from.value } };
	struct page_header header;
	int fd = open_segment(directory, next, "");
	bool begun;

	if (fd == -1)
		fd = open_segment(directory, next, ".partial");
	if (fd == -1)
		return false;
	begun = read_first_header(fd, next, system_identifier, &header);
	close(fd);
	return begun;
}

/* As postgres_segment_is_whole(), but for a last record that goes on. */
static int
walk_segment(int fd, struct wal_range file, uint64_t system_identifier,
    struct walk *walk)
{
	uint8_t page[PAGE_BYTES_MAX];
	struct page_header first, header;
	struct stat st;
	uint32_t at;

	if (fstat(fd, &st) != 0)
		return -1;
	errno = 0;
	if (!read_first_header(fd, file, system_identifier, &first) ||
	    st.st_size != (off_t)first.segment_bytes)
		return errno != 0 ? -1 : 0;
	make_table(walk->table);
	for (at = 0; at < first.segment_bytes && !walk->switched;
	    at += first.page_bytes) {
		if (pread(fd, page, first.page_bytes, at) !=
		    (ssize_t)first.page_bytes)
			return errno != 0 ? -1 : 0;
		memcpy(&header, page, sizeof(header));
		if (!goes_on(walk, &header, file.from.value + at, at == 0) ||
		    !walk_page(walk, page, at == 0 ? sizeof(header) :
		    SHORT_HEADER, first.page_bytes))
			return 0;
	}
	return 1;
}

int
postgres_segment_is_whole(const char *directory, struct wal_range file,
    uint64_t system_identifier, char *errmsg)
{
	const int fd = open_segment(directory, file, "");
	struct walk walk = { 0 };
	int whole;

	if (fd == -1 && errno == ENOENT)
		return 0;
	whole = fd == -1 ? -1 : walk_segment(fd, file, system_identifier,
	    &walk);
	if (whole < 0)
		fail(errmsg, "could not read a WAL file in \"%.300s\": %s",
		    directory, strerror(errno));
	if (fd != -1)
		close(fd);
	if (whole == 1 && walk.left > 0)
		return next_is_begun(directory, file, system_identifier);
	return whole;
}
