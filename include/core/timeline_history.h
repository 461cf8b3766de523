/*
 * timeline_history.h - answers questions about a timeline's history file.  Pure.
 */
#ifndef FAILOVERD_TIMELINE_HISTORY_H
#define FAILOVERD_TIMELINE_HISTORY_H

#include <stdint.h>

#include "core/lsn.h"
#include "core/wal_file.h"

struct timeline_history {
	uint32_t timeline;
	const char *text; /* of the history file; "" for timeline 1 */
};

/*
 * Parses a timeline and an LSN, such as "3 0/5000028".  Returns the rest of the
 * text, or NULL on a syntax error.
 */
const char *timeline_history_pair(const char *text, uint32_t *timeline,
    lsn_t *lsn);
/*
 * Reads the next ancestor and the LSN at which it ends, and moves *text past
 * that line.  Returns false if there is none, and then sets neither.
 */
bool timeline_history_next(const char **text, uint32_t *timeline, lsn_t *end);
/* Returns the timeline on which the byte at lsn was written. */
uint32_t timeline_history_at(const struct timeline_history *history, lsn_t lsn);
/*
 * Returns the segment file from which recovery reads the byte at lsn.  The
 * first segment of a timeline repeats the WAL of its parent.
 */
struct wal_range timeline_history_file(const struct timeline_history *history,
    lsn_t lsn, uint32_t segment_bytes);
/*
 * Finds the LSN up to which two histories have the same WAL.  Returns false if
 * they have no timeline in common, or if both end on the same timeline.
 */
bool timeline_history_fork(const struct timeline_history *a,
    const struct timeline_history *b, lsn_t *fork);
/*
 * Returns true if a rewound node keeps a segment file: recovery along the
 * source's history would read that file, and the file ends at or before the
 * point up to which the node's WAL is the same as the source's.
 */
bool timeline_history_keeps(const struct timeline_history *source,
    struct wal_range file, lsn_t common_end);

#endif
