/*
 * retention.h - predicts what a repository's retention policy will delete.
 */
#ifndef FAILOVER_BACKUP_RETENTION_H
#define FAILOVER_BACKUP_RETENTION_H

#include <jansson.h>

#include "core/repository.h"

/*
 * Predicts the expiry that follows a full backup taken at now_s.  stanza is an
 * element of what "pgbackrest info" prints, or NULL.  Returns a backup_expiry
 * (see backup/messages.h), which the caller owns.
 */
json_t *retention_predict(const struct repository_spec *spec,
    const json_t *stanza, int64_t now_s);

#endif
