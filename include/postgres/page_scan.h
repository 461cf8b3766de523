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
#define PAGE_LSNS_MAX  4096
#define PAGE_ABSENT    (-2) /* There is no such file. */

#define PAGE_CHECKSUM_OFFSET 8

#define MATCH_RELATION MATCH_NUMBER "?(_fsm|_vm|_init)?(." MATCH_NUMBER ")"

struct page_format {
	uint32_t bytes, per_file;
	bool has_checksums;
};

struct page_place {
	char file[96];	/* relative to the data directory: "base/5/16384.2" */
	uint32_t block; /* within that file */
};

/* What a list keeps of a page. */
struct [[gnu::packed]] page_summary {
	lsn_t lsn;
	uint16_t digest; /* the low bits of page_digest() */
};

/* Returns true for the files that hold a table's or an index's own pages. */
bool page_is_in_main_fork(const char *file);
lsn_t page_lsn(const void *page);
/*
 * Judges a page as PostgreSQL does.  So a page of zeroes is sound, and so is any
 * page of a free space map or a visibility map, which PostgreSQL would reset.
 */
bool page_is_sound(const struct page_format *format, const char *file,
    uint32_t block, const void *page);
/*
 * Gives a page its checksum, unless it is new.  Returns 1 if that has changed it, or
 * 0.  Returns -1, and leaves it as it is, if it is no page that PostgreSQL would read.
 */
int page_set_checksum(const struct page_format *format, const char *file,
    uint32_t block, void *page);
/*
 * Returns true if the file's pages mean nothing without the keys of pg_tde.  The
 * name of the keys' file is NULL for a relation that is never encrypted.
 */
bool page_may_be_encrypted(const char *data_dir, const char *file);
const char *page_keys_file(const char *file, char name[PATH_BUFFER_SIZE]);
/*
 * Returns true if the page lacks a change that a sound page of the same history
 * has.  WAL records for hint bits do not give a page the same LSN on every node,
 * so an older LSN alone proves nothing.
 */
bool page_is_behind(const struct page_format *format, const void *page,
    const void *other);
/*
 * Returns a hash of a table's rows or a B-tree's entries, without their hint bits.
 * It is the same on all nodes that have the page with the same LSN, and 0 for any
 * other kind of page.
 */
uint64_t page_digest(const struct page_format *format, const uint8_t *page);
/*
 * Returns true if two pages have a row or an index entry in common.  One that has
 * none may be a later version, but may as well come from another file.
 */
bool page_shares_item(const struct page_format *format, const uint8_t *page,
    const uint8_t *other);

enum page_result {
	PAGE_FAILED = -1, /* errmsg says why nothing is known */
	PAGE_FILE_ENDED,  /* or the file is gone */
	PAGE_BUDGET_SPENT,
	PAGE_BAD /* the page is invalid or unreadable */
};

struct page_scan {
	struct page_place place;
	int64_t budget;
	lsn_t bad_lsn; /* that of a bad page, or 0 */
	/* Unless it is NULL, this takes PAGE_LSNS_MAX sound pages. */
	struct page_summary *summaries;
	uint32_t count;
};

/*
 * Reads a file from the place on, past the kernel's cache if possible.  Advances
 * the place, and takes the bytes from the budget.  [worker]
 */
enum page_result page_scan_file(const char *data_dir,
    const struct page_format *format, struct page_scan *scan, char *errmsg);
/*
 * Reads one page in the same way, and fills in zeroes for what is missing.
 * Returns the number of bytes, PAGE_ABSENT, or -1 with errmsg.  [worker]
 */
int page_read(const char *data_dir, const struct page_format *format,
    const struct page_place *place, uint8_t page[PAGE_BYTES_MAX], char *errmsg);

#endif
