/*
 * work_archive.h - the tasks about WAL that the archive lacks.
 */
#ifndef FAILOVERD_WORK_ARCHIVE_H
#define FAILOVERD_WORK_ARCHIVE_H

#include "execute/work.h"
#include "postgres/postgres_unarchived.h"

/* TASK_FIND_UNARCHIVED; what was set aside and is lacking no more goes. */
struct unarchived_work {
	struct work work;
	uint64_t mark;			/* archived_mark() of the overdue */
	struct archive_lacks lacking;
	bool crowded;			/* the agent's disk is nearly full */
	struct unarchived_search search;
};

/* TASK_GIVE_UP_WAL: PostgreSQL's archiver is spared the segments before end. */
struct give_up_work {
	struct work work;
	lsn_t end;
	uint32_t segment_bytes;
};

#endif
