/*
 * space.h - how much room is left where a node keeps its files, for how long,
 * and whether it is enough to write WAL.
 *
 * Pure: the numbers are measured by the agent (disks.c), and the levels are
 * said by it, since they depend on what was said before.
 */
#ifndef FAILOVERD_SPACE_H
#define FAILOVERD_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/monotime.h"

/* name for programs, words for people */
#define SPACE_LIST(X)							\
	X(SPACE_DATA, "data", "data directory")				\
	X(SPACE_WAL, "wal", "WAL")					\
	X(SPACE_TABLESPACE, "tablespace", "fullest tablespace")		\
	X(SPACE_STATE, "state", "agent's state")

enum space_kind {
#define X(symbol, name, words) symbol,
	SPACE_LIST(X)
#undef X
	SPACE_COUNT
};

/* What a file system is like; the worse, the greater. */
#define SPACE_LEVEL_LIST(X)						\
	X(SPACE_ENOUGH, "enough")					\
	X(SPACE_LOW, "low")		/* or full before long */	\
	X(SPACE_OUT, "nearly full")					\
	X(SPACE_STUCK, "stuck")		/* it does not answer */

enum space_level {
#define X(symbol, name) symbol,
	SPACE_LEVEL_LIST(X)
#undef X
	SPACE_LEVEL_COUNT
};

struct space {
	uint64_t free_bytes, total_bytes;	/* total 0 = not known */
	uint64_t fill_rate;	/* bytes a second that it loses; 0 = none */
	uint8_t level;		/* enum space_level */
};

#define SPACE_NEVER	INT64_MAX

/* Seconds until it is full, at the present rate; SPACE_NEVER. */
int64_t	space_full_in_s(const struct space *space);

/*
 * The level now, `before` being the one said last: it gets better only when
 * there is clearly more room, so that nobody is told every minute.
 * Nearly full also with less than `least`; low also when it will be full
 * within warn_ms.
 */
enum space_level space_judge(const struct space *space,
	    enum space_level before, uint64_t least, int64_t warn_ms);

/*
 * A promotion begins with a new file of WAL.  Without room for so many of them
 * it burns, and with it the epoch.
 */
#define SPACE_SEGMENTS	2u
/* May that one be promoted?  needed 0, or a disk nobody has measured: yes. */
bool	space_takes_wal(const struct space *wal, uint64_t needed);

/*
 * Returns the kind of a disk on which no table can grow, or -1.  A full disk for
 * WAL alone does not count: PostgreSQL reuses its files there, or else exits.
 */
int	space_find_full(const struct space *spaces);
/* A query that fills the disk with temporary files frees it within this time. */
#define SPACE_FULL_MS	1000

/* How fast a file system fills, over the last ten minutes. */
#define SPACE_POINTS	21u
#define SPACE_POINT_MS	30000
struct space_point {
	monotime_t at;
	uint64_t free_bytes;
};
struct space_meter {
	uint32_t count, first;
	struct space_point points[SPACE_POINTS];
};
void	space_meter_add(struct space_meter *meter, monotime_t now,
	    uint64_t free_bytes);
/*
 * Bytes a second; 0 also while too little is known.  This is the rate of the
 * slowest third of that time, so that a burst of writes is not extrapolated,
 * unless the burst has taken a large part of the free space.
 */
uint64_t space_meter_rate(const struct space_meter *meter, monotime_t now,
	    uint64_t free_bytes);

/*
 * "the disk of its WAL is nearly full: 120 MB left, full in 3 min", or that it
 * is well again.
 */
void	space_sentence(enum space_kind kind, const struct space *space,
	    char *text, size_t size);

/*
 * Does one before it in this array of SPACE_COUNT say the same, being the
 * same disk?
 */
bool	space_is_repeated(const struct space *spaces, unsigned kind);

const char *space_name(unsigned kind);		/* "wal" */
const char *space_words(unsigned kind);		/* "WAL" */
const char *space_level_name(unsigned level);	/* "low" */

#endif
