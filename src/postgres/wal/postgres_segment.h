/*
 * postgres_segment.h - checks whether a WAL segment file is complete.
 */
#ifndef FAILOVERD_POSTGRES_SEGMENT_H
#define FAILOVERD_POSTGRES_SEGMENT_H

#include <stdint.h>

#include "core/wal_file.h"

/*
 * Returns 1 if the directory has the segment, completely written and with this
 * system identifier; 0 if it does not; or -1 with errmsg on a read error.
 * [worker]
 */
int postgres_segment_is_complete(const char *directory, struct wal_range file,
    uint64_t system_identifier, char *errmsg);

#endif
