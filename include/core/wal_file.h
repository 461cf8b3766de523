/*
 * wal_file.h - names and ranges of the files that PostgreSQL archives.
 */
#ifndef FAILOVERD_WAL_FILE_H
#define FAILOVERD_WAL_FILE_H

#include <stdint.h>

#include "core/lsn.h"

/* size of a segment or history file name, including the NUL */
#define WAL_NAME_MAX 32

/*
 * A range of whole segments of one timeline; `to` is exclusive.  No segment
 * starts at LSN 0, so the range from 0 to 1 stands for the timeline's history
 * file, which sorts before its segments.
 */
struct wal_range {
	uint32_t timeline;
	lsn_t from, to;
};

enum wal_kind {
	WAL_SEGMENT,
	WAL_HISTORY,
	/* the last part of a timeline; the next timeline has the same WAL */
	WAL_PARTIAL,
	WAL_OTHER /* a backup label, or any other file */
};

/* Returns true if bytes is a possible size of a WAL segment. */
bool wal_is_segment_size(uint64_t bytes);
/*
 * Classifies a file name, and sets *file for a segment or a history file.
 * segment_bytes must be correct for a segment.
 */
enum wal_kind wal_parse_name(const char *name, uint64_t segment_bytes,
    struct wal_range *file);
/* Returns the timeline of a segment's name, or 0 for any other name. */
uint32_t wal_name_timeline(const char *name);
/* Writes the name of the range's first file to name, and returns name. */
char *wal_name(struct wal_range range, uint32_t segment_bytes,
    char name[WAL_NAME_MAX]);

struct wal_range wal_history(uint32_t timeline);
bool wal_is_history(struct wal_range range);
struct wal_range wal_last_file(struct wal_range range, uint32_t segment_bytes);
uint64_t wal_file_count(struct wal_range range, uint32_t segment_bytes);
/* Returns the start of the segment that contains lsn. */
lsn_t wal_segment_begin(lsn_t lsn, uint32_t segment_bytes);
struct wal_range wal_segment_at(uint32_t timeline, lsn_t lsn,
    uint32_t segment_bytes);

/* Returns true if recovery reads the first file of a before that of b. */
bool wal_is_before(struct wal_range a, struct wal_range b);
/* The same order for qsort(). */
int wal_range_compare(const void *a, const void *b);
bool wal_range_has(struct wal_range range, struct wal_range part);
/* Extends *range by `more` if the two ranges overlap or are adjacent. */
bool wal_range_join(struct wal_range *range, struct wal_range more);

#endif
