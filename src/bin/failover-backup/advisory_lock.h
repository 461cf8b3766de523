/*
 * advisory_lock.h - frees the advisory lock without which pgBackRest takes no backup.
 */
#ifndef FAILOVER_BACKUP_ADVISORY_LOCK_H
#define FAILOVER_BACKUP_ADVISORY_LOCK_H

#include "backup_run.h"

/*
 * Waits a few seconds until nobody has the lock on this node, the primary.  Returns
 * 0, or -1 with an error that names the holder.  If a session was terminated, "ended"
 * says so; otherwise it is "".
 */
int advisory_lock_free(struct backup_run *run, char ended[ERRMSG_MAX]);

#endif
