/*
 * wal_image.c - reads the rows in a full-page image, for any wal_compression.
 */
#include "postgres/wal_image.h"

#include <lz4.h>
#include <string.h>
#include <zstd.h>

#define PAGE_LOWER	PG_OFFSET(PageHeaderData, pd_lower, 12)
#define PAGE_SPECIAL	PG_OFFSET(PageHeaderData, pd_special, 16)
#define PAGE_SIZE_FIELD PG_OFFSET(PageHeaderData, pd_pagesize_version, 18)
#define PAGE_HEADER	PG_CONSTANT(SizeOfPageHeaderData, 24U)
#define ROW_COLUMNS	PG_OFFSET(HeapTupleHeaderData, t_infomask2, 18)
#define ROW_DATA_OFFSET PG_OFFSET(HeapTupleHeaderData, t_hoff, 22)
#define ITEM_NORMAL	PG_CONSTANT(LP_NORMAL, 1)

/*
 * Decompresses pglz.  Each bit of a control byte announces either a literal
 * byte or a match with 4 bits of length and 12 bits of distance.  The maximum
 * length is followed by an extra length byte.
 */
static size_t
expand_pglz(struct slice in, uint8_t *out)
{
	size_t len = 0, count, distance;
	uint32_t control = 1, byte;

	for (; in.len > 0 && len < HEAP_PAGE_MAX; control >>= 1U) {
		if (control == 1)
			control = slice_take_number(&in, 1) | 0x100U;
		byte = slice_take_number(&in, 1);
		if ((control & 1U) == 0) {
			out[len++] = (uint8_t)byte;
			continue;
		}
		distance = (byte & 0xf0U) << 4U | slice_take_number(&in, 1);
		count = (byte & 0x0fU) + 3;
		if (count == 18)
			count += slice_take_number(&in, 1);
		if (distance == 0 || distance > len ||
		    count > HEAP_PAGE_MAX - len)
			return 0;
		for (; count > 0; count--, len++)
			out[len] = out[len - distance];
	}
	return len;
}

/*
 * Decompresses a page image and returns its length.  After an error, the length
 * is 0 or more than a page.
 */
static size_t
expand(const struct record_block *block, uint8_t *out)
{
	const struct slice in = block->image;

	switch (block->method) {
	case IMAGE_PGLZ:
		return expand_pglz(in, out);
	case IMAGE_LZ4:
		return (size_t)LZ4_decompress_safe((const char *)in.data,
		    (char *)out, (int)in.len, HEAP_PAGE_MAX);
	case IMAGE_ZSTD:
		return ZSTD_decompress(out, HEAP_PAGE_MAX, in.data, in.len);
	default:
		memcpy(out, in.data, in.len);
		return in.len;
	}
}

bool
wal_image_read(const struct record_block *block, struct heap_page *page)
{
	const size_t hole = block->hole_offset;
	struct slice stored = { page->bytes, 0 };
	uint32_t lower;

	if (block->image.len == 0 || block->image.len > HEAP_PAGE_MAX ||
	    block->fork != 0)
		return false;
	stored.len = expand(block, page->bytes);
	if (stored.len > HEAP_PAGE_MAX)
		return false;
	page->size = slice_number(stored, PAGE_SIZE_FIELD, 2) & 0xff00U;
	lower = slice_number(stored, PAGE_LOWER, 2);
	/* Indexes and sequences have a special space; tables have none. */
	if (page->size > HEAP_PAGE_MAX || stored.len > page->size ||
	    hole > stored.len || lower < PAGE_HEADER || lower > stored.len ||
	    slice_number(stored, PAGE_SPECIAL, 2) != page->size)
		return false;
	memmove(page->bytes + hole + (page->size - stored.len),
	    page->bytes + hole, stored.len - hole);
	memset(page->bytes + hole, 0, page->size - stored.len);
	page->row_count = (lower - PAGE_HEADER) / 4;
	return true;
}

struct slice
wal_image_row(const struct heap_page *page, uint32_t number, uint32_t *columns)
{
	struct {
		unsigned offset : 15, state : 2, len : 15;
	} item;
	struct slice rest = { page->bytes, page->size }, row = { 0 };

	*columns = 0;
	if (number == 0 || number > page->row_count)
		return row;
	memcpy(&item, page->bytes + PAGE_HEADER + (number - 1) * sizeof(item),
	    sizeof(item));
	if (item.state != ITEM_NORMAL)
		return row;
	(void)slice_take(&rest, item.offset);
	row = slice_take(&rest, item.len);
	*columns = slice_number(row, ROW_COLUMNS, 2) & ROW_COLUMNS_MASK;
	(void)slice_take(&row, slice_number(row, ROW_DATA_OFFSET, 1));
	return row;
}
