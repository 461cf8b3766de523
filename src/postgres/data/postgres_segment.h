/*
 * postgres_segment.h - is a file of pg_wal all that its name says?
 */
#ifndef FAILOVERD_POSTGRES_SEGMENT_H
#define FAILOVERD_POSTGRES_SEGMENT_H

#include <stdint.h>

#include "core/wal_file.h"

/*
 * 1: that directory has the segment, of that system, written to its end.  0: it
 * has not.  -1 with errmsg: it could not be read.  [worker]
 */
int	postgres_segment_is_whole(const char *directory, struct wal_range file,
	    uint64_t system_identifier, char *errmsg);

#endif
