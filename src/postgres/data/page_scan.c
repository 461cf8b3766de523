/*
 * page_scan.c - verifies pages; see PostgreSQL's storage/checksum_impl.h and
 * PageIsVerified().  Never writes to a file.
 */
#include "postgres/page_scan.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"

#define LANES	    32
#define LANE_PRIME  16777619U
#define VALID_FLAGS 7U /* PD_VALID_FLAG_BITS */
#define CHUNK_BYTES (8 * PAGE_BYTES_MAX)
/* This is FirstNormalObjectId of access/transam.h. */
#define FIRST_USER_FILE 16384

/* The rest of the header follows, up to the line pointers at ITEMS_OFFSET. */
struct page_header {
	uint32_t lsn_high, lsn_low;
	uint16_t checksum, flags, lower, upper, special;
};

#define ITEMS_OFFSET 24

/* This is ItemIdData of storage/itemid.h. */
struct line_pointer {
	unsigned offset : 15, state : 2, len : 15;
};

/* This is HeapTupleHeaderData of access/htup_details.h, up to the data. */
struct row_header {
	uint32_t xmin, xmax, command;
	uint16_t successor[3], infomask2, infomask;
};

#define ROW_DATA_OFFSET (offsetof(struct row_header, infomask) + 2)
#define ROW_IS_FROZEN	0x300U
/* The flags of an index page, some of which are hints, are in its last bytes. */
#define INDEX_FLAG_BYTES     4U
#define BRIN_PAGETYPE_REVMAP 0xF092 /* of access/brin_page.h */

/* These are from access/nbtree.h, where the struct is BTPageOpaqueData. */
struct btree_special {
	uint32_t previous, next, level;
	uint16_t flags, cycle_id;
};

#define MAX_BT_CYCLE_ID		   0xFF7F
#define BTREE_DELETED_OR_HALF_DEAD 0x14U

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

static const char *
fork_of(const char *file)
{
	const char *slash = strrchr(file, '/');

	return strchrnul(slash != NULL ? slash : file, '_');
}

bool
page_is_in_main_fork(const char *file)
{
	return fork_of(file)[0] == '\0';
}

lsn_t
page_lsn(const void *page)
{
	struct page_header header;

	memcpy(&header, page, sizeof(header));
	return (lsn_t){ (uint64_t)header.lsn_high << 32 | header.lsn_low };
}

static bool
is_map(const char *file)
{
	return strncmp(fork_of(file), "_fsm", 4) == 0 ||
	    strncmp(fork_of(file), "_vm", 3) == 0;
}

static bool
is_valid(const struct page_format *format, const struct page_header *header)
{
	return header->lower <= header->upper &&
	    header->upper <= header->special &&
	    header->special <= format->bytes && header->flags <= VALID_FLAGS;
}

/* The checksum covers the block's number within the whole fork. */
static uint16_t
checksum_in_file(const struct page_format *format, const char *file,
    uint32_t block, const void *page)
{
	const char *dot = strrchr(file, '.');

	if (dot != NULL)
		block += (uint32_t)strtoul(dot + 1, NULL, 10) *
		    format->per_file;
	return page_checksum(page, format->bytes, block);
}

bool
page_is_sound(const struct page_format *format, const char *file,
    uint32_t block, const void *page)
{
	struct page_header header;

	if (is_map(file))
		return true;
	memcpy(&header, page, sizeof(header));
	if (header.upper == 0)
		return is_zero(page, format->bytes);
	return is_valid(format, &header) &&
	    (!format->has_checksums ||
		header.checksum == checksum_in_file(format, file, block, page));
}

int
page_set_checksum(const struct page_format *format, const char *file,
    uint32_t block, void *page)
{
	struct page_header header;
	uint16_t checksum;

	memcpy(&header, page, sizeof(header));
	if (header.upper == 0)
		return 0;
	if (!is_valid(format, &header))
		return is_map(file) ? 0 : -1;
	checksum = checksum_in_file(format, file, block, page);
	memcpy((char *)page + offsetof(struct page_header, checksum), &checksum,
	    sizeof(checksum));
	return checksum != header.checksum;
}

/* See tde_smgr_should_encrypt() and PG_TDE_MAP_FILENAME in pg_tde. */
const char *
page_keys_file(const char *file, char name[PATH_BUFFER_SIZE])
{
	const char *relation = strrchr(file, '/');
	const char *database = relation != NULL ?
	    memrchr(file, '/', (size_t)(relation - file)) :
	    NULL;

	if (database == NULL ||
	    strtoul(relation + 1, NULL, 10) < FIRST_USER_FILE)
		return NULL;
	return path_format(name, "pg_tde/%lu_keys",
	    strtoul(database + 1, NULL, 10));
}

bool
page_may_be_encrypted(const char *data_dir, const char *file)
{
	char name[PATH_BUFFER_SIZE];

	return page_keys_file(file, name) != NULL &&
	    entry_exists(data_dir, name);
}

/* ---- two versions of a page ---- */

/* Replay restores neither the command ID nor every bit of the infomask. */
static bool
is_same_row(const uint8_t *a, const uint8_t *b, size_t len)
{
	struct row_header x, y;

	if (len < sizeof(x))
		return true;
	memcpy(&x, a, sizeof(x));
	memcpy(&y, b, sizeof(y));
	return x.xmin == y.xmin && x.xmax == y.xmax &&
	    ((x.infomask & ROW_IS_FROZEN) == ROW_IS_FROZEN) ==
	    ((y.infomask & ROW_IS_FROZEN) == ROW_IS_FROZEN) &&
	    memcmp(a + ROW_DATA_OFFSET, b + ROW_DATA_OFFSET,
		len - ROW_DATA_OFFSET) == 0;
}

/* The state of a line pointer is a hint in an index.  See also bufmask.c. */
static bool
has_same_contents(const struct page_format *format, const uint8_t *a,
    const uint8_t *b)
{
	struct page_header x, y;
	struct line_pointer p, q;
	uint16_t type;

	memcpy(&x, a, sizeof(x));
	memcpy(&y, b, sizeof(y));
	memcpy(&type, b + format->bytes - sizeof(type), sizeof(type));
	/* The range map of BRIN lies where other pages have their free space. */
	if (y.special < format->bytes && type == BRIN_PAGETYPE_REVMAP)
		return memcmp(a + ITEMS_OFFSET, b + ITEMS_OFFSET,
			   format->bytes - ITEMS_OFFSET) == 0;
	/* SP-GiST initializes an empty page anew, without WAL. */
	if (page_lsn(a).value == 0 && x.upper != 0 && y.lower == ITEMS_OFFSET)
		return true;
	if (x.lower != y.lower || x.upper != y.upper ||
	    x.special != y.special || x.lower > x.upper ||
	    x.upper > format->bytes)
		return false;
	for (size_t at = ITEMS_OFFSET; at + sizeof(p) <= x.lower;
	     at += sizeof(p)) {
		memcpy(&p, a + at, sizeof(p));
		memcpy(&q, b + at, sizeof(q));
		if (p.offset != q.offset || p.len != q.len ||
		    (x.special == format->bytes &&
			(p.state != q.state ||
			    (uint32_t)p.offset + p.len > format->bytes ||
			    !is_same_row(a + p.offset, b + p.offset, p.len))))
			return false;
	}
	return x.special == format->bytes ||
	    x.upper + INDEX_FLAG_BYTES > format->bytes ||
	    memcmp(a + x.upper, b + x.upper,
		format->bytes - INDEX_FLAG_BYTES - x.upper) == 0;
}

bool
page_is_behind(const struct page_format *format, const void *page,
    const void *other)
{
	return page_lsn(page).value < page_lsn(other).value &&
	    (!has_same_contents(format, page, other) ||
		RULE_OFF("hints-are-no-change"));
}

static uint64_t
mix(uint64_t hash, uint64_t word)
{
	hash = (hash ^ word) * UINT64_C(0x9E3779B97F4A7C15);
	return hash ^ hash >> 32;
}

/* Every row of a read passes through here, so only Fletcher's two sums are mixed. */
static uint64_t
mix_bytes(uint64_t hash, const uint8_t *bytes, size_t len)
{
	uint64_t word, sum = 0, sums = 0;

	for (; len >= sizeof(word);
	     len -= sizeof(word), bytes += sizeof(word)) {
		memcpy(&word, bytes, sizeof(word));
		sum += word;
		sums += sum;
	}
	for (word = 0; len > 0; len--)
		word = word << 8 | *bytes++;
	return mix(mix(mix(hash, sum), sums), word);
}

/* PostgreSQL 13 empties a deleted page in replay only; see its btree_mask(). */
static bool
is_live_btree_page(const struct page_format *format, const uint8_t *page,
    uint16_t special)
{
	struct btree_special own;

	if (special + sizeof(own) != format->bytes)
		return false;
	memcpy(&own, page + special, sizeof(own));
	return own.cycle_id <= MAX_BT_CYCLE_ID &&
	    (own.flags & BTREE_DELETED_OR_HALF_DEAD) == 0;
}

/* wal_consistency_checking holds replay to these very bytes; see heap_mask(). */
uint64_t
page_digest(const struct page_format *format, const uint8_t *page)
{
	struct page_header x;
	struct line_pointer p;
	uint64_t digest = 0;
	bool is_table;

	memcpy(&x, page, sizeof(x));
	is_table = x.special == format->bytes;
	if (!is_valid(format, &x) ||
	    (!is_table && !is_live_btree_page(format, page, x.special)))
		return 0;
	for (size_t at = ITEMS_OFFSET; at + sizeof(p) <= x.lower;
	     at += sizeof(p)) {
		const size_t skipped = is_table ? ROW_DATA_OFFSET : 0;
		uint32_t xmin = 0;

		memcpy(&p, page + at, sizeof(p));
		if (p.len <= skipped || p.offset < x.upper ||
		    p.offset + p.len > x.special)
			continue;
		if (is_table)
			memcpy(&xmin, page + p.offset, sizeof(xmin));
		digest += mix_bytes(mix(at << 16 | p.len, (uint64_t)xmin << 32),
		    page + p.offset + skipped, p.len - skipped);
	}
	/* The list keeps 16 bits, which must depend on all the others. */
	return mix(mix(digest, 0), 0);
}

/* A row keeps its number and its xmin, and an index entry mostly its place. */
bool
page_shares_item(const struct page_format *format, const uint8_t *page,
    const uint8_t *other)
{
	struct page_header x;
	struct line_pointer p, q;

	memcpy(&x, page, sizeof(x));
	for (size_t at = ITEMS_OFFSET;
	     at + sizeof(p) <= x.lower && x.lower <= format->bytes;
	     at += sizeof(p)) {
		const bool is_row = x.special == format->bytes;
		const size_t skipped = is_row ? ROW_DATA_OFFSET : 0;

		memcpy(&p, page + at, sizeof(p));
		memcpy(&q, other + at, sizeof(q));
		if (!is_row)
			q = p;
		if (p.len >= skipped + sizeof(uint32_t) && p.len == q.len &&
		    (uint32_t)p.offset + p.len <= format->bytes &&
		    (uint32_t)q.offset + q.len <= format->bytes &&
		    memcmp(page + p.offset, other + q.offset,
			sizeof(uint32_t)) == 0 &&
		    memcmp(page + p.offset + skipped,
			other + q.offset + skipped, p.len - skipped) == 0)
			return true;
	}
	return false;
}

/* ---- reading ---- */

/* Returns the number of sound bytes.  A full disk can leave half a new page. */
static size_t
verify_chunk(const struct page_format *format, struct page_scan *scan,
    const uint8_t *chunk, size_t len)
{
	struct page_place *place = &scan->place;
	size_t at = 0;

	for (; at < len; at += format->bytes, place->block++) {
		const bool is_whole = len - at >= format->bytes;

		if (is_whole ? !page_is_sound(format, place->file, place->block,
				   chunk + at) :
			       !is_zero(chunk + at, len - at))
			break;
		if (scan->summaries != NULL && is_whole)
			scan->summaries[scan->count++] = (struct page_summary){
				page_lsn(chunk + at),
				(uint16_t)page_digest(format, chunk + at)
			};
	}
	return at;
}

static enum page_result
scan_pages(int fd, const struct page_format *format, struct page_scan *scan)
{
	alignas(4096) uint8_t chunk[CHUNK_BYTES];
	size_t size = sizeof(chunk), sound;

	while (scan->budget > 0 &&
	    scan->count + size / format->bytes <= PAGE_LSNS_MAX) {
		const ssize_t got = pread(fd, chunk, size,
		    (off_t)scan->place.block * format->bytes);

		scan->budget -= got > format->bytes ? got : format->bytes;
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
		sound = verify_chunk(format, scan, chunk, (size_t)got);
		if (sound + sizeof(struct page_header) <= (size_t)got)
			scan->bad_lsn = page_lsn(chunk + sound);
		if (sound < (size_t)got)
			return PAGE_BAD;
		/* The LSNs must not go on behind half a page. */
		if ((size_t)got % format->bytes != 0)
			return PAGE_FILE_ENDED;
	}
	return PAGE_BUDGET_SPENT;
}

enum page_result
page_scan_file(const char *data_dir, const struct page_format *format,
    struct page_scan *scan, char *errmsg)
{
	const char *path = PATH_JOIN(data_dir, scan->place.file);
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	enum page_result result;

	scan->bad_lsn.value = 0;
	scan->count = 0;
	if (fd == -1 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM))
		return file_fail(errmsg, "open file", path);
	if (fd == -1)
		return errno == ENOENT ? PAGE_FILE_ENDED : PAGE_BAD;
	(void)fcntl(fd, F_SETFL, O_DIRECT);
	result = scan_pages(fd, format, scan);
	(void)close(fd);
	return result;
}

int
page_read(const char *data_dir, const struct page_format *format,
    const struct page_place *place, uint8_t page[PAGE_BYTES_MAX], char *errmsg)
{
	alignas(4096) uint8_t aligned[PAGE_BYTES_MAX];
	const char *path = PATH_JOIN(data_dir, place->file);
	const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	ssize_t got = -1;

	memset(page, 0, PAGE_BYTES_MAX);
	if (fd == -1)
		return errno == ENOENT ? PAGE_ABSENT :
					 file_fail(errmsg, "open file", path);
	for (int tries = 0; tries < 2 && got < 0; tries++) {
		(void)fcntl(fd, F_SETFL, tries == 0 ? O_DIRECT : 0);
		got = pread(fd, aligned, format->bytes,
		    (off_t)place->block * format->bytes);
	}
	if (got < 0)
		file_fail(errmsg, "read file", path);
	else
		memcpy(page, aligned, (size_t)got);
	(void)close(fd);
	return (int)got;
}
