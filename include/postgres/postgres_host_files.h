/*
 * postgres_host_files.h - handles the files in a data directory that belong to
 * the host rather than to the database.
 *
 * data_rule.h defines which files these are.  All functions block, return -1
 * with errmsg on failure, and may be repeated after an interruption.
 */
#ifndef FAILOVERD_POSTGRES_HOST_FILES_H
#define FAILOVERD_POSTGRES_HOST_FILES_H

#include <stdint.h>

#include "postgres/data_rule.h"
#include "postgres/postgres.h"

/* Builds this host's data rule from its current PostgreSQL configuration. */
int host_files_read_rule(const struct postgres *pg, struct data_rule *rule,
    char *errmsg);
/*
 * Returns the number of host entries in a directory, and their size in *bytes.
 */
int host_files_count(const struct data_rule *rule, const char *directory,
    uint64_t *bytes, char *errmsg);
/*
 * Moves the host's entries durably, replacing entries of the same name in "to".
 */
int host_files_move(const struct data_rule *rule, const char *from,
    const char *to, char *errmsg);
/* Removes the host entries from a copy, where they came from another host. */
int host_files_remove(const struct data_rule *rule, const char *directory,
    char *errmsg);
/*
 * Copies the host's small entries into a data directory that was set aside, so
 * that the directory can still be started.  A failure is only logged.
 */
void host_files_copy_small(const struct data_rule *rule, const char *from,
    const char *to);
/* Creates pg_stat_tmp if it is missing; that directory is never copied. */
void host_files_complete(const struct postgres *pg);
/* Removes the database with its WAL and tablespaces, and nothing else. */
int host_files_remove_database(const struct data_rule *rule,
    const struct postgres *pg, char *errmsg);

#endif
