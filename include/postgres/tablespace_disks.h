/*
 * tablespace_disks.h - keeps WAL from being replayed into the mount point of a
 * tablespace whose disk is missing.
 *
 * Recovery silently creates the directories and files that it does not find, and
 * fills the pages that the WAL does not mention with zeroes.  Such a server runs
 * without an error, but has lost its rows.  All functions block.  [worker]
 */
#ifndef FAILOVERD_TABLESPACE_DISKS_H
#define FAILOVERD_TABLESPACE_DISKS_H

#include "postgres/data_files.h"

/*
 * Records in MARKER_DISKS which tablespaces the running server needs, and whether
 * a disk of one was mounted or unmounted since it started.  Only a new copy of the
 * data removes the latter.  Returns 0 or -1.
 */
int tablespace_disks_watch(const struct postgres *pg,
    const struct data_catalog *catalog, char *errmsg);

/* Returns false if pg_tblspc/OID, with which path begins, has no lasting files. */
bool tablespace_disks_is_needed(const struct postgres *pg, const char *path);
/* Returns 0, or -1 with the reason why the server must not run. */
int tablespace_disks_check(const struct postgres *pg, char *errmsg);

#endif
