/*
 * page_scan.c - verifies pages; see PostgreSQL's storage/checksum_impl.h and
 * PageIsVerified().  Never writes to a relation.
 */
#include "postgres/page_scan.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LANES	    32
#define LANE_PRIME  16777619U
#define VALID_FLAGS 7U /* PD_VALID_FLAG_BITS */
#define CHUNK_BYTES (8 * PAGE_BYTES_MAX)

struct page_header {
	uint32_t lsn_high, lsn_low;
	uint16_t checksum, flags, lower, upper, special;
};

static uint16_t
page_checksum(const uint8_t *page, size_t bytes, uint32_t block)
{
	uint32_t lanes[LANES] = { 0x5b1f36e9, 0xb8525960, 0x02ab50aa,
		0x1de66d2a, 0x79ff467a, 0x9bb9f8a3, 0x217e7cd2, 0x83e13d2c,
		0xf8d4474f, 0xe39eb970, 0x42c6ae16, 0x993216fa, 0x7b093b5d,
		0x98daff3c, 0xf718902a, 0x0b1c9cdb, 0xe58f764b, 0x187636bc,
		0x5d7b3bb1, 0xe73de7de, 0x92bec979, 0xcca6c0b2, 0x304a0979,
		0x85aa43d4, 0x783125bb, 0x6ca8eaa2, 0xe407eac6, 0x4b5cfc3e,
		0x9fbf8c76, 0x15ca20be, 0xf2ca9fd3, 0x959bd756 };
	uint32_t row[LANES], sum = block;

	/* The algorithm adds two rows of zeroes after the page. */
	for (size_t at = 0; at < bytes + 2 * sizeof(row); at += sizeof(row)) {
		if (at < bytes)
			memcpy(row, page + at, sizeof(row));
		else
			memset(row, 0, sizeof(row));
		if (at == 0)
			memset((char *)row +
				offsetof(struct page_header, checksum),
			    0, sizeof(uint16_t));
		for (size_t i = 0; i < LANES; i++) {
			const uint32_t word = row[i] ^ lanes[i];

			lanes[i] = word * LANE_PRIME ^ word >> 17;
		}
	}
	for (size_t i = 0; i < LANES; i++)
		sum ^= lanes[i];
	return (uint16_t)(sum % UINT16_MAX + 1);
}

static bool
is_zero(const uint8_t *bytes, size_t len)
{
	return bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0;
}

bool
page_is_sound(const struct page_format *format, const char *file,
    uint32_t block, const void *page)
{
	const char *dot = strrchr(file, '.');
	struct page_header header;

	memcpy(&header, page, sizeof(header));
	if (header.upper == 0)
		return is_zero(page, format->bytes);
	if (dot != NULL)
		block += (uint32_t)strtoul(dot + 1, NULL, 10) *
		    format->per_file;
	return header.lower <= header.upper && header.upper <= header.special &&
	    header.special <= format->bytes && header.flags <= VALID_FLAGS &&
	    (!format->has_checksums ||
		header.checksum == page_checksum(page, format->bytes, block));
}

/* Returns the number of sound bytes.  A full disk can leave half a new page. */
static size_t
verify_chunk(const struct page_format *format, struct page_place *place,
    const uint8_t *chunk, size_t len)
{
	size_t at = 0;

	for (; at < len; at += format->bytes, place->block++)
		if (len - at < format->bytes ?
			!is_zero(chunk + at, len - at) :
			!page_is_sound(format, place->file, place->block,
			    chunk + at))
			break;
	return at;
}

static enum page_result
scan_pages(int fd, const struct page_format *format, struct page_place *place,
    int64_t *budget, lsn_t *lsn)
{
	alignas(4096) uint8_t chunk[CHUNK_BYTES];
	struct page_header header;
	size_t size = sizeof(chunk), sound;

	while (*budget > 0) {
		const ssize_t got = pread(fd, chunk, size,
		    (off_t)place->block * format->bytes);

		*budget -= got > format->bytes ? got : format->bytes;
		if (got == 0)
			return PAGE_FILE_ENDED;
		if (got < 0 && size == format->bytes)
			return PAGE_BAD;
		if (got < 0) {
			/* Single pages show which one it is, or if O_DIRECT was. */
			(void)fcntl(fd, F_SETFL, 0);
			size = format->bytes;
			continue;
		}
		sound = verify_chunk(format, place, chunk, (size_t)got);
		if (sound + sizeof(header) <= (size_t)got) {
			memcpy(&header, chunk + sound, sizeof(header));
			lsn->value = (uint64_t)header.lsn_high << 32 |
			    header.lsn_low;
		}
		if (sound < (size_t)got)
			return PAGE_BAD;
	}
	return PAGE_BUDGET_SPENT;
}

enum page_result
page_scan_file(const char *data_dir, const struct page_format *format,
    struct page_place *place, int64_t *budget, lsn_t *lsn, char *errmsg)
{
	const char *path = PATH_JOIN(data_dir, place->file);
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	enum page_result result;

	lsn->value = 0;
	if (fd == -1 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
		return file_fail(errmsg, "open file", path);
	if (fd == -1)
		return errno == ENOENT ? PAGE_FILE_ENDED : PAGE_BAD;
	(void)fcntl(fd, F_SETFL, O_DIRECT);
	result = scan_pages(fd, format, place, budget, lsn);
	(void)close(fd);
	return result;
}
