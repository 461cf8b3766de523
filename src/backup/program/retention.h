/*
 * retention.h - what the retention of a repository will delete.
 */
#ifndef FAILOVER_BACKUP_RETENTION_H
#define FAILOVER_BACKUP_RETENTION_H

#include <jansson.h>

#include "core/repository.h"

/*
 * Predicts the expiry that follows a full backup taken at now_s.  stanza is an
 * element of what "pgbackrest info" prints, or NULL.  The caller owns the result:
 *
 *	"expiring"	the labels of the backups that are deleted
 *	"expiring_wal"	for each archive that loses WAL: "archive" ("15-1"), and
 *			unless all of its WAL goes, the "before_backup" and
 *			"before_file" from which WAL is kept
 *	"retention"	the rule, as a sentence
 *	"warnings"	sentences about a rule that keeps too little or too much
 */
json_t	*retention_predict(const struct repository_spec *spec,
	    const json_t *stanza, int64_t now_s);

#endif
