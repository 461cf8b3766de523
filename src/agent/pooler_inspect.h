/*
 * pooler_inspect.h - judges what a PgBouncer's admin console shows.
 */
#ifndef FAILOVERD_POOLER_INSPECT_H
#define FAILOVERD_POOLER_INSPECT_H

#include "pooler_console.h"
#include "pooler_work.h"

/*
 * shown holds the rows of SHOW DATABASES.  Fills work->misdirected, unless it is
 * filled already, if the database is missing or does not point at the primary.
 */
void	pooler_inspect_database(struct pooler_work *work,
	    const struct console *shown, const char *database);

/*
 * shown holds the rows of SHOW CONFIG.  Fills work->slow and work->settings,
 * unless they are filled already, if clients would hang after a host is lost.
 */
void	pooler_inspect_timeouts(struct pooler_work *work,
	    const struct console *shown);

#endif
