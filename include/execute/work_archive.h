/*
 * work_archive.h - the tasks for WAL that is not archived yet.
 */
#ifndef FAILOVERD_WORK_ARCHIVE_H
#define FAILOVERD_WORK_ARCHIVE_H

#include "execute/work.h"
#include "postgres/postgres_unarchived.h"

/*
 * TASK_FIND_UNARCHIVED searches for overdue WAL files.  It also removes files
 * that were set aside and have been archived since.
 */
struct unarchived_work {
	struct work work;
	/* archived_mark() of the overdue files */
	uint64_t mark;
	struct archive_gaps lacking;
	bool crowded; /* the agent's disk is nearly full */
	struct unarchived_search search;
};

/* TASK_GIVE_UP_WAL makes PostgreSQL's archiver skip the segments before end. */
struct give_up_work {
	struct work work;
	lsn_t end;
	uint32_t segment_bytes;
};

#endif
