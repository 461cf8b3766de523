/*
 * postgres_obstacles.h - clears what a power cut or a volume manager leaves in
 * the way of a start.  If that fails, PostgreSQL gives the reason.
 */
#ifndef FAILOVERD_POSTGRES_OBSTACLES_H
#define FAILOVERD_POSTGRES_OBSTACLES_H

#include "postgres/postgres.h"

/*
 * Creates the missing subdirectories whose contents are temporary.  Returns the
 * name of one of them, or NULL.  [worker]
 */
const char *postgres_make_directories(const struct postgres *pg);
/*
 * Does that, gives the data directory a mode that PostgreSQL accepts, and removes
 * an empty postmaster.pid unless a server works there.  [worker]
 */
void postgres_clear_obstacles(const struct postgres *pg);
/* Removes empty locks of unused sockets in a list of directories.  [worker] */
void postgres_clear_socket_locks(const char *directories, const char *port);

#endif
