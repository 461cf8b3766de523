/*
 * logical_watch.h - runs the rounds of postgres/logical_slots.h in workers, and
 * reports their results.
 */
#ifndef FAILOVERD_LOGICAL_WATCH_H
#define FAILOVERD_LOGICAL_WATCH_H

#include "execute/server.h"
#include "postgres/logical_slots.h"

void logical_watch_turn(struct server *server);
void logical_watch_fill_report(const struct server *server,
    struct report *report);
/*
 * Returns true if a switchover to this standby should wait: the primary's slots
 * have not been compared since that time, or a copy is not usable yet.
 */
bool logical_watch_is_pending(const struct server *server, monotime_t since);
/* Describes the WAL of a sealed node that has been chosen for promotion. */
struct slot_wal_end logical_watch_wal_end(const struct server *server);
/* Writes the primary's conninfo if this standby keeps copies, or else "". */
void logical_watch_source(const struct server *server,
    char conninfo[POSTGRES_CONNINFO_MAX]);

#endif
