/*
 * lineage.h - the timelines that lead to one, by its history file, and which of
 * their files an archive has.  Touches nothing.
 *
 * A restore that is accepted adds a comment to its history: when that was, and
 * which timeline was left for it.  PostgreSQL hands it on to all that follow.
 */
#ifndef FAILOVERD_LINEAGE_H
#define FAILOVERD_LINEAGE_H

#include <stddef.h>

#include "core/wal_file.h"

#define LINEAGE_MAX		4096	/* timelines; older ones are left out */
#define LINEAGE_MARK_MAX	128

struct lineage_turn {
	int64_t at_us;		/* unix time; 0 = there was no restore */
	uint32_t left;		/* timeline */
	lsn_t left_end;		/* no commit of it lies beyond; 0 = not known */
};

struct lineage {
	size_t count;
	struct {
		uint32_t timeline;
		lsn_t begin;	/* 0 of the first */
	} list[LINEAGE_MAX];	/* oldest first */
	struct lineage_turn turn;	/* the last one */
};

/* The segments of an archive, in the order of wal_is_before(). */
struct wal_stock {
	uint32_t segment_bytes;
	size_t count;
	struct wal_range *ranges;
};

/* history: its file, "" where there is none. */
void	lineage_read(const char *history, uint32_t timeline,
	    struct lineage *lineage);
/* The comment, with its end of line.  Returns text. */
char	*lineage_mark(const struct lineage_turn *turn,
	    char text[LINEAGE_MARK_MAX]);

/* Is the WAL of that timeline, up to end, a part of it? */
bool	lineage_has(const struct lineage *lineage, uint32_t timeline, lsn_t end);
/* The file that recovery reads for that byte. */
struct wal_range lineage_file(const struct lineage *lineage, lsn_t at,
	    uint32_t segment_bytes);
/* Where the first file begins that is missing, from that of `from` on. */
lsn_t	lineage_reach(const struct lineage *lineage,
	    const struct wal_stock *stock, lsn_t from);
/* Where the last file ends that is there; 0 = none is. */
lsn_t	lineage_end(const struct lineage *lineage,
	    const struct wal_stock *stock);

#endif
