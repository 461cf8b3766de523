/*
 * wal_image.h - reads the rows in a full-page image of a heap page.
 */
#ifndef FAILOVER_BACKUP_WAL_IMAGE_H
#define FAILOVER_BACKUP_WAL_IMAGE_H

#include "postgres/wal_decode.h"

#define HEAP_PAGE_MAX	 32768
#define ROW_COLUMNS_MASK PG_CONSTANT(HEAP_NATTS_MASK, 0x07ffU)

struct heap_page {
	size_t size;
	uint32_t row_count;
	uint8_t bytes[HEAP_PAGE_MAX];
};

/*
 * Expands a block's full-page image.  Returns false unless it is a readable
 * heap page.
 */
bool wal_image_read(const struct record_block *block, struct heap_page *page);
/*
 * Returns the column data of a row, or an empty slice if there is no such row.
 * Rows are numbered from 1.
 */
struct slice wal_image_row(const struct heap_page *page, uint32_t number,
    uint32_t *columns);

#endif
