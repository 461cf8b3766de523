/*
 * wal_file.h - the files that PostgreSQL archives: names, and runs of them.
 */
#ifndef FAILOVERD_WAL_FILE_H
#define FAILOVERD_WAL_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lsn.h"

#define WAL_NAME_MAX	32	/* of a segment or a history, with the NUL */

/*
 * Whole segments of one timeline; to is not among them.  No segment begins at
 * 0, so from 0 to 1 stands for the history file, which comes before them.
 */
struct wal_range {
	uint32_t timeline;
	lsn_t from, to;
};

enum wal_kind {
	WAL_SEGMENT,
	WAL_HISTORY,
	WAL_PARTIAL,	/* the end of a timeline: the next one has it too */
	WAL_OTHER	/* the label of a backup */
};

/* Could segments have that size? */
bool	wal_is_segment_size(uint64_t bytes);
/* *file is set for a segment, whose size must be right, and for a history. */
enum wal_kind wal_parse_name(const char *name, uint64_t segment_bytes,
	    struct wal_range *file);
/* Of its first file; returns name. */
char	*wal_name(struct wal_range range, uint32_t segment_bytes,
	    char name[WAL_NAME_MAX]);

struct wal_range wal_history(uint32_t timeline);
bool	wal_is_history(struct wal_range range);
struct wal_range wal_first_file(struct wal_range range, uint32_t segment_bytes);
struct wal_range wal_last_file(struct wal_range range, uint32_t segment_bytes);
uint64_t wal_file_count(struct wal_range range, uint32_t segment_bytes);
/* Where the segment begins that has this byte. */
lsn_t	wal_segment_begin(lsn_t lsn, uint32_t segment_bytes);

/* By their first files, in the order in which recovery reads them. */
bool	wal_is_before(struct wal_range a, struct wal_range b);
bool	wal_range_has(struct wal_range range, struct wal_range part);
/* Adds more to *range if the two overlap or touch. */
bool	wal_range_join(struct wal_range *range, struct wal_range more);

#endif
