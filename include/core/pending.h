/*
 * pending.h - changed settings that wait for a restart, as a report has them:
 * "max_connections 100 -> 200, wal_buffers 1 -> 2".
 */
#ifndef FAILOVERD_PENDING_H
#define FAILOVERD_PENDING_H

#include <stdbool.h>

/*
 * Of the settings that a standby must not have less of than its primary: does
 * a restart raise or lower any?  (PostgreSQL: CheckRequiredParameterValues()
 * in xlogrecovery.c.)
 */
void	pending_direction(const char *pending, bool *raises, bool *lowers);

#endif
