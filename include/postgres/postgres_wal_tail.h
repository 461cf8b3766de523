/*
 * postgres_wal_tail.h - finds the last record in pg_wal without PostgreSQL.
 *
 * Both functions read a few pages only, and may be called while the server
 * runs.  They return 0, or -1 with errmsg if pg_wal cannot be read.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_WAL_TAIL_H
#define FAILOVERD_POSTGRES_WAL_TAIL_H

#include "core/wal_memory.h"
#include "postgres/postgres.h"

/*
 * Finds the last complete record of a timeline, or of the newest timeline if
 * timeline is 0.  If from is known, only the segments that follow that LSN
 * without a gap are considered, as in recovery.  *tail is zeroed if there is no
 * such record.
 */
int postgres_find_wal_tail(const struct postgres *pg,
    uint64_t system_identifier, uint32_t timeline, lsn_t from,
    struct wal_tail *tail, char *errmsg);

/*
 * Finds the last complete record that ends at or before limit, in the history
 * of the chain's first timeline.  *tail is zeroed if pg_wal does not have the
 * segment that contains limit.
 */
int postgres_find_wal_record(const struct postgres *pg,
    uint64_t system_identifier, const struct wal_chain *chain, lsn_t limit,
    struct wal_tail *tail, char *errmsg);

#endif
