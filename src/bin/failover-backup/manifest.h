/*
 * manifest.h - checks that a repository has the files of a backup.
 */
#ifndef FAILOVER_BACKUP_MANIFEST_H
#define FAILOVER_BACKUP_MANIFEST_H

#include "pgbackrest.h"

/*
 * Compares a backup's manifest with the names, sizes and times of the stored files, also
 * those in earlier backups.  Returns 0, or with errmsg 1 if the backup is
 * incomplete and -1 if the repository cannot be listed.
 */
int manifest_check(struct pgbackrest *repo, const char *label);
/* Returns true if the backup has verified the checksums of its pages. */
bool manifest_has_checksums(struct pgbackrest *repo, const char *label);

#endif
