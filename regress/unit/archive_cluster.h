/*
 * archive_cluster.h - adds WAL archiving to the test cluster of cluster.h.
 */
#ifndef FAILOVERD_ARCHIVE_CLUSTER_H
#define FAILOVERD_ARCHIVE_CLUSTER_H

#include "cluster.h"

#define SEGMENT	   0x1000000U
#define AT(number) ((uint64_t)(number)*SEGMENT)

static inline struct wal_range
segments(uint32_t timeline, uint64_t from, uint64_t to)
{
	return (struct wal_range){ timeline, { AT(from) }, { AT(to) } };
}

static inline bool
note(struct wal_range wal, bool lost)
{
	struct command c = command_of(CMD_ARCHIVED);

	c.u.archived = (struct archive_notes){
		.segment_bytes = SEGMENT, .count = 1, .list = { { wal, lost } }
	};
	return apply(&c);
}

static inline void
archive_start(void)
{
	cluster_start(3);
	set_line("archive_command", "push %p");
}

/*
 * Promotes n1 in a new epoch, branching from the epoch "parent" at "lsn".  The
 * new timeline has the number of the new epoch.
 */
static inline bool
fork_from(uint64_t parent, uint64_t lsn)
{
	const uint64_t epoch = state_reign(&w.state)->epoch + 1;
	struct command c;

	seal(epoch);
	c = promotion(epoch, 1, 1, 2, 3);
	c.u.promote.position = (struct position){ parent, { lsn } };
	return apply(&c) && opened(epoch, lsn) && drop_covers(epoch - 1);
}

#endif
