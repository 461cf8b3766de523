/*
 * postgres_startable.h - what a server needs to start without owned.conf.
 */
#ifndef FAILOVERD_POSTGRES_STARTABLE_H
#define FAILOVERD_POSTGRES_STARTABLE_H

#include <stddef.h>

#include "postgres/postgres.h"

/*
 * For a stopped server whose files have just been given back, while owned.conf
 * still exists.  Appends to postgresql.auto.conf each setting without which the
 * server would not start, or not where its clients are, and raises it among the
 * noted options of postgres_alone.h.  control is its pg_control.  Each change is
 * appended to the text in changes as a line.  A second call changes nothing.
 * Returns 0, or -1 with errmsg.  [worker]
 */
int	postgres_make_startable(const struct postgres *pg,
	    const struct postgres_control *control, char *changes, size_t size,
	    char *errmsg);

#endif
