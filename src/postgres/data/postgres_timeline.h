/*
 * postgres_timeline.h - what pg_control leaves to be read from the WAL.
 */
#ifndef FAILOVERD_POSTGRES_TIMELINE_H
#define FAILOVERD_POSTGRES_TIMELINE_H

#include "postgres/postgres.h"

/*
 * Where the latest checkpoint record ends, the headers of the pages that it
 * runs over included.  Its length differs between versions, so the record
 * itself is asked; where it cannot be read, the version says.  [worker]
 */
lsn_t	postgres_checkpoint_end(const struct postgres *pg,
	    const struct postgres_control *control);

#endif
