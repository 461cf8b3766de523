/*
 * default_cluster.h - sets aside the unused default cluster that the PostgreSQL
 * packages created on this host.
 *
 * Debian's packages create and start a cluster when they are installed.  If
 * that cluster has never been used, it is stopped and moved aside to make way
 * for the clone.  It is restored if the clone job fails or is cancelled.
 */
#ifndef FAILOVERD_PROVISION_DEFAULT_CLUSTER_H
#define FAILOVERD_PROVISION_DEFAULT_CLUSTER_H

#include "job.h"

/*
 * Returns true if the cluster in data_dir has never been used.  Otherwise "why"
 * describes what was found.
 */
bool unused_check(const struct job *job, const char *data_dir,
    char why[ERRMSG_MAX]);

/*
 * If the job's data directory holds an unused cluster, stops the cluster, sets
 * it aside and writes MARKER_UNUSED.  summary receives a description of what
 * was done, or "" if nothing was done.
 */
int unused_set_aside(struct job *job, char *summary, size_t size,
    struct problem *problem);

/*
 * Sets data_dir to the data directory that the job has set aside or is about
 * to, or to "" if there is none.  Returns true if its server was running.
 */
bool unused_directory(const struct marker *marker,
    char data_dir[CONF_PATH_MAX]);
/*
 * Moves the unused cluster back when a job is undone before its copy has
 * started.  Once the copy has started, the agent moves it back instead.
 */
void unused_put_back(const struct marker *marker);
/*
 * Moves the unused cluster's configuration files back to /etc/postgresql.  Call
 * this after the files that the job wrote have been removed.
 */
void unused_put_config_back(const char *data_dir);

/*
 * Returns true if the unused cluster's files in /etc/postgresql are still as
 * Debian created them.  They are then set aside with the cluster, so that the
 * standby gets its primary's configuration and accepts the same clients.
 * Returns false if they were edited, or if the source did not report its
 * configuration files.
 */
bool unused_has_plain_config(const struct job *job);
/*
 * Starts the restored cluster after a job has been undone, with pg_ctlcluster
 * on Debian and with pg_ctl elsewhere.
 */
void unused_start(const struct job *job, const char *data_dir);

#endif
