/*
 * postgres_host_files.h - the host's own files in a data directory.
 *
 * data_rule.h says which these are.  Everything here blocks, returns -1 with
 * errmsg, and may be repeated after an interruption.
 */
#ifndef FAILOVERD_POSTGRES_HOST_FILES_H
#define FAILOVERD_POSTGRES_HOST_FILES_H

#include <stdint.h>

#include "postgres/data_rule.h"
#include "postgres/postgres.h"

/* The rule for this host, from the configuration that it has now. */
int	host_files_read_rule(const struct postgres *pg, struct data_rule *rule,
	    char *errmsg);
/* How many entries of the host the directory has, and their size in bytes. */
int	host_files_count(const struct data_rule *rule, const char *directory,
	    uint64_t *bytes, char *errmsg);
/* Moves them durably; they replace what "to" has of the same names. */
int	host_files_move(const struct data_rule *rule, const char *from,
	    const char *to, char *errmsg);
/* Removes them from a copy, where they are those of another host. */
int	host_files_remove(const struct data_rule *rule, const char *directory,
	    char *errmsg);
/*
 * Copies the small ones into a data directory that was set aside, so that it
 * can still be started.  A failure is only logged.
 */
void	host_files_copy_small(const struct data_rule *rule, const char *from,
	    const char *to);
/* Makes pg_stat_tmp, which no copy brings, if the host has none. */
void	host_files_complete(const struct postgres *pg);
/* Removes the database with its WAL and tablespaces, and nothing else. */
int	host_files_remove_database(const struct data_rule *rule,
	    const struct postgres *pg, char *errmsg);

#endif
