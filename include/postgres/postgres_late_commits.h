/*
 * postgres_late_commits.h - counts the commit records in pg_wal that are later
 * than a given time.
 */
#ifndef FAILOVERD_POSTGRES_LATE_COMMITS_H
#define FAILOVERD_POSTGRES_LATE_COMMITS_H

#include "core/late_commits.h"
#include "postgres/postgres.h"

/*
 * Reads one timeline from search->from to its end.  The server may be running.
 * Returns 0, or -1 with errmsg.  [worker]
 */
int postgres_find_late_commits(const struct postgres *pg,
    const struct late_search *search, struct late_found *found, char *errmsg);
/*
 * Returns the end of the last commit that is later than a Unix time, or 0.  Only
 * the segments that were written after that time are read.  [worker]
 */
lsn_t postgres_find_last_commit(const struct postgres *pg,
    const struct postgres_control *control, int64_t after_us);

#endif
