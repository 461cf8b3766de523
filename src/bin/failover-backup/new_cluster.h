/*
 * new_cluster.h - the parts of failover-backup that are used when all data
 * nodes are lost.
 */
#ifndef FAILOVER_BACKUP_FOUND_H
#define FAILOVER_BACKUP_FOUND_H

#include "catalog.h"
#include "copy.h"

/* ---- new_cluster_check.c ---- */
int new_cluster_check_version(struct backup_run *run, unsigned major);
int new_cluster_check_tablespaces(struct catalog *catalog, const char *label);
/* Starts PostgreSQL with the restored configuration, and stops it again. */
json_t *verb_try_start(struct backup_run *run);

/* ---- former_backups.c ---- */
/*
 * Records the lost cluster's repositories in the data directory, with the
 * restored one first, and returns their list.  saved is the backup's cluster.json, or NULL.
 */
json_t *former_backups_write(const struct catalog *catalog, const json_t *saved,
    int64_t saved_us);
/* Returns that record, which is empty if this cluster was not restored. */
json_t *former_backups_read(const struct backup_run *run);
/*
 * Returns the name of a data node of the former cluster whose agent responds, or
 * NULL.  former is that record, or the backup's cluster.json.
 */
const char *former_running_node(const struct backup_run *run,
    const json_t *former);
/*
 * Returns the lost cluster's repository_list for `backup setup`, or {} if this
 * cluster was not restored.
 */
json_t *verb_former(struct backup_run *run);
/*
 * Returns the repositories that this node saved when it left its former
 * cluster.
 */
json_t *verb_kept(struct backup_run *run);

/* ---- window_estimate.c ---- */
/*
 * Calls branch_measure(), or makes an estimate on a node that cannot read WAL.
 */
int branch_measure_or_estimate(const struct timeline_branch *branch,
    struct recovery_window *window);
bool branch_can_measure(const struct backup_run *run);

#endif
