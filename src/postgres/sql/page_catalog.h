/*
 * page_catalog.h - what this node's catalog says about the files of relations.
 *
 * A file's name is relative to the data directory.  [worker]
 */
#ifndef FAILOVERD_PAGE_CATALOG_H
#define FAILOVERD_PAGE_CATALOG_H

#include "postgres/postgres.h"

/*
 * Stores words like "table public.t in database shop", unless the catalog cannot
 * be read.  Returns true for an index.
 */
bool page_catalog_describe(const struct postgres *pg, const char *file,
    char *text, size_t size);
/*
 * Returns 1 if the file belongs to a relation that is replicated, 0 if it does not,
 * or -1 if that is not known.  A crash leaves files that belong to none.
 */
int page_catalog_is_replicated(const struct postgres *pg, const char *file);

/* Returns 1 if a file of this file's relation is lost, 0 if not, or -1. */
int page_catalog_is_lost(const struct postgres *pg, const char *file);
typedef void lost_file_fn(void *arg, const char *file);
/*
 * Finds the relations with a file that is missing or too short, as far as that
 * takes no other node to tell.  Returns -1 with errmsg if a database was left out.
 */
int page_catalog_find_lost(const struct postgres *pg, lost_file_fn *found,
    void *arg, char *errmsg);

#endif
