/*
 * page_marker.h - stores a node's record of its corrupt pages.  [worker]
 */
#ifndef FAILOVERD_PAGE_MARKER_H
#define FAILOVERD_PAGE_MARKER_H

#include "postgres/page_record.h"

/* Fills a record that is all zero. */
void page_marker_load(struct page_record *record, const char *state_dir);
/* Writes the record if it has changed.  Returns 0, or -1 with errmsg. */
int page_marker_save(struct page_record *record, const char *state_dir,
    char *errmsg);

#endif
