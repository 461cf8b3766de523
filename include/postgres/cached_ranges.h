/*
 * cached_ranges.h - lists the parts of its files that a server has in its buffers,
 * and reads them on another node into the cache of the operating system.
 *
 * A list has a line "PATH FIRST COUNT" for each range.  The path begins in the data
 * directory, and the numbers are megabytes.  [worker]
 */
#ifndef FAILOVERD_CACHED_RANGES_H
#define FAILOVERD_CACHED_RANGES_H

#include <stdint.h>

#include "postgres/postgres.h"

/*
 * Returns the list, which the caller frees, or NULL with errmsg.  The ranges with
 * the most buffers come first, and the list is cut to fit into a request.
 */
char *cached_ranges_list(const struct postgres *pg, char *errmsg);

/*
 * Reads ranges for about a second, and returns the rest of the list.  Only what is
 * not cached yet counts towards the rate.  A file that is gone is passed over.
 */
const char *cached_ranges_read(const char *data_dir, const char *list,
    int64_t bytes_per_s);

#endif
