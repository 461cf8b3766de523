/*
 * postgres_timeline.h - reads facts from the WAL that pg_control does not have.
 */
#ifndef FAILOVERD_POSTGRES_TIMELINE_H
#define FAILOVERD_POSTGRES_TIMELINE_H

#include "postgres/postgres.h"

/*
 * Returns the LSN at which the latest checkpoint record ends, including the
 * headers of any pages that it spans.  The record's length differs between
 * versions, so it is read from the WAL; if that fails, the known length for the
 * version is used.  [worker]
 */
lsn_t postgres_checkpoint_end(const struct postgres *pg,
    const struct postgres_control *control);

#endif
