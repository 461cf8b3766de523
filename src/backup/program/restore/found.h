/*
 * found.h - the work of failover-backup when all data nodes are lost.
 */
#ifndef FAILOVER_BACKUP_FOUND_H
#define FAILOVER_BACKUP_FOUND_H

#include "../catalog.h"

/* ---- found_check.c ---- */
int	found_check_version(struct run *run, unsigned major);
int	found_check_tablespaces(struct engine *engine, const char *label);
/* Starts PostgreSQL with the restored configuration, and stops it again. */
json_t	*verb_try_start(struct run *run);

/* ---- former_backups.c ---- */
/*
 * Records the lost cluster's repositories in the data directory, the one of
 * engine first, and returns their list.  saved is the backup's cluster.json, or
 * NULL.
 */
json_t	*former_backups_write(const struct engine *engine, const json_t *saved,
	    int64_t saved_us);
/* {"repositories"} for `backup setup`; {} unless this cluster was restored. */
json_t	*verb_former(struct run *run);
/* What this node knew of the repositories when it left its former cluster. */
json_t	*verb_kept(struct run *run);

/* ---- era_estimate.c ---- */
/* era_measure(), or an estimate on a node that cannot read WAL. */
int	era_measure_or_estimate(const struct era *era, struct stretch *stretch);
bool	era_can_measure(const struct run *run);

#endif
