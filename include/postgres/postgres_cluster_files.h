/*
 * postgres_cluster_files.h - the two files that hold the values of `config
 * set`.
 *
 * The files are in the data directory, so that clones and backups carry them.
 * postgresql.conf includes the cluster file after the user's own lines and
 * before owned.conf, and the cluster file includes the node file.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_CLUSTER_FILES_H
#define FAILOVERD_POSTGRES_CLUSTER_FILES_H

#include "host/postgres_setting.h"
#include "postgres/postgres.h"

#define POSTGRES_CLUSTER_CONF "failoverd.cluster.conf"
#define POSTGRES_NODE_CONF    "failoverd.node.conf"
/*
 * This comment ends the line in postgresql.conf that includes the cluster file.
 */
#define POSTGRES_CLUSTER_MARK "# failoverd: the cluster's settings"
/*
 * A major upgrade comments out a setting that the new version does not know, as
 * in "# not in PostgreSQL 18: old_snapshot_threshold = -1".
 */
#define POSTGRES_UNKNOWN_MARK "# not in PostgreSQL "

/*
 * Writes the cluster file and the node file.  Returns 1 if either has changed,
 * 0 if neither has, or -1 with errmsg.
 */
int cluster_files_write(const struct postgres *pg, json_t *cluster,
    json_t *node, char *errmsg);
/* Returns a file's settings, including those with POSTGRES_UNKNOWN_MARK. */
json_t *cluster_files_read(const struct postgres *pg, const char *name);
/* Prints the include line for postgresql.conf, if the cluster file exists. */
void cluster_files_put_include(const struct postgres *pg,
    struct text_buffer *out);
/*
 * Prints the settings of both files, for a node that leaves the cluster.
 * Returns -1 if a file cannot be read.
 */
int cluster_files_put_values(const struct postgres *pg, struct text_buffer *out,
    char *errmsg);
int cluster_files_remove(const struct postgres *pg, char *errmsg);

#endif
