/*
 * page_scan.h - verifies the pages of relation files while PostgreSQL runs.
 *
 * PostgreSQL may be writing a page that is read here, so one failure proves
 * nothing, and the caller must read the page again later.
 */
#ifndef FAILOVERD_PAGE_SCAN_H
#define FAILOVERD_PAGE_SCAN_H

#include "core/lsn.h"
#include "lib/directory.h"

#define PAGE_BYTES_MAX 32768

struct page_format {
	uint32_t bytes, per_file;
	bool has_checksums;
};

struct page_place {
	char file[96];	/* relative to the data directory: "base/5/16384.2" */
	uint32_t block; /* within that file */
};

/* Judges a page as PostgreSQL does, so a page of zeroes is sound. */
bool page_is_sound(const struct page_format *format, const char *file,
    uint32_t block, const void *page);

enum page_result {
	PAGE_FAILED = -1, /* errmsg says why nothing is known */
	PAGE_FILE_ENDED,  /* or the file is gone */
	PAGE_BUDGET_SPENT,
	PAGE_BAD /* the page is invalid or unreadable */
};

/*
 * Reads a file from place->block on, past the kernel's cache if possible.
 * Advances the place, and takes the bytes from the budget.  *lsn is that of a
 * bad page, or 0.  [worker]
 */
enum page_result page_scan_file(const char *data_dir,
    const struct page_format *format, struct page_place *place, int64_t *budget,
    lsn_t *lsn, char *errmsg);

#endif
