/*
 * page_list.h - the LSNs and digests of a node's pages, as its last read has found them.
 *
 * The list is a file in the data directory, where the other nodes can fetch it.
 * Backups and copies leave it out because of its name.  It only tells which pages
 * are worth a look, so an outdated or garbled list raises no alarm.  [worker]
 */
#ifndef FAILOVERD_PAGE_LIST_H
#define FAILOVERD_PAGE_LIST_H

#include <stdio.h>

#include "postgres/page_scan.h"

#define PAGE_LIST_FILE "base/pgsql_tmp_page_lsns"

/* The head is followed by runs of pages, in the order of their files' names. */
struct page_list_head {
	char format[8];
	lsn_t redo; /* Every change up to here was in the files. */
	int64_t begun_us;
	int64_t ended_us; /* 0 while the read goes on */
};

/* Returns true if the head belongs to a complete list. */
bool page_list_is_complete(const struct page_list_head *head);

/*
 * These return the length of the list, or -1 with errmsg after removing it.
 * "length" is an earlier result, and whatever follows it is overwritten.
 */
int64_t page_list_begin(const char *data_dir, lsn_t redo, int64_t now_us,
    char *errmsg);
int64_t page_list_add(const char *data_dir, int64_t length,
    const struct page_place *first, const struct page_summary *pages,
    uint32_t count, char *errmsg);
/* Flushes the list, and completes it unless ended_us is 0. */
int64_t page_list_sync(const char *data_dir, int64_t length, int64_t ended_us,
    char *errmsg);
/* Returns the length of the file, or -1 with a head of zeroes. */
int64_t page_list_read_head(const char *data_dir, struct page_list_head *head);

/* It is all zero at first, but for the stream, which stands behind the head. */
struct page_cursor {
	FILE *stream;
	struct page_place place;
	lsn_t lsn;
	uint16_t digest;
	uint32_t left;
	bool has_ended, has_failed;
};

/*
 * Moves "other" to its next page that is newer than the one in "own", or as old with
 * another digest, and not newer than redo.  A page that is not listed has the LSN 0.  Returns
 * false at the end, or if a cursor has failed.
 */
bool page_list_find_newer(struct page_cursor *own, struct page_cursor *other,
    lsn_t redo);

#endif
