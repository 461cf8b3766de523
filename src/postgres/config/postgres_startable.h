/*
 * postgres_startable.h - adds the settings that a server needs to start without
 * owned.conf.
 */
#ifndef FAILOVERD_POSTGRES_STARTABLE_H
#define FAILOVERD_POSTGRES_STARTABLE_H

#include <stddef.h>

#include "postgres/postgres.h"

/*
 * Appends to postgresql.auto.conf each setting without which the server would
 * not start, or would not listen where its clients expect it.  The recorded
 * command line (see postgres_alone.h) is corrected too.  Call this for a
 * stopped server whose files have just been handed back, while owned.conf still
 * exists.  control is the server's pg_control.  Each change is appended to
 * `changes` as a line.  A second call changes nothing.  Returns 0, or -1 with
 * errmsg.  [worker]
 */
int postgres_make_startable(const struct postgres *pg,
    const struct postgres_control *control, char *changes, size_t size,
    char *errmsg);

#endif
