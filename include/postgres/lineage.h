/*
 * lineage.h - computes the ancestry of a timeline from its history file, and
 * which of the ancestors' WAL files an archive has.  Does no I/O.
 *
 * When a restore is accepted, a comment is added to the history file that
 * records the time and the abandoned timeline.  PostgreSQL copies this comment
 * into the history files of all later timelines.
 */
#ifndef FAILOVERD_LINEAGE_H
#define FAILOVERD_LINEAGE_H

#include <stddef.h>

#include "core/wal_file.h"

/* a lineage keeps only this many of the newest timelines */
#define LINEAGE_MAX	 4096
#define LINEAGE_MARK_MAX 128

struct lineage_restore {
	int64_t at_us; /* Unix time of the restore; 0 if there was none */
	uint32_t left; /* the timeline that the restore abandoned */
	/* LSN after which the abandoned timeline has no commit; 0 = unknown */
	lsn_t left_end;
};

struct lineage {
	size_t count;
	struct {
		uint32_t timeline;
		/* LSN at which the timeline starts; 0 for the first timeline */
		lsn_t begin;
	} list[LINEAGE_MAX];	     /* oldest first */
	struct lineage_restore turn; /* the most recent restore */
};

/* The WAL segments in an archive, sorted by wal_is_before(). */
struct archived_segments {
	uint32_t segment_bytes;
	size_t count;
	struct wal_range *ranges;
};

/* Parses the text of a timeline's history file; pass "" if it has none. */
void lineage_read(const char *history, uint32_t timeline,
    struct lineage *lineage);
/*
 * Formats the history file comment for a restore, with a newline.  Returns
 * text.
 */
char *lineage_mark(const struct lineage_restore *turn,
    char text[LINEAGE_MARK_MAX]);

/* Returns true if the lineage includes the timeline's WAL up to end. */
bool lineage_has(const struct lineage *lineage, uint32_t timeline, lsn_t end);
/* Returns the WAL file that recovery reads for the given LSN. */
struct wal_range lineage_file(const struct lineage *lineage, lsn_t at,
    uint32_t segment_bytes);
/*
 * Returns the start of the first WAL file that is missing from the archive,
 * searching forward from the file that contains `from`.
 */
lsn_t lineage_reach(const struct lineage *lineage,
    const struct archived_segments *archived, lsn_t from);
/*
 * Returns the end of the lineage's last archived WAL file, or 0 if none exists.
 */
lsn_t lineage_end(const struct lineage *lineage,
    const struct archived_segments *archived);

#endif
