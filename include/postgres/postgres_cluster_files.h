/*
 * postgres_cluster_files.h - the two files that hold the values of `config set`.
 *
 * They are in the data directory, so that clones and backups carry them.
 * postgresql.conf includes the first one after the user's own lines and before
 * owned.conf, and the first one includes the second.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_CLUSTER_FILES_H
#define FAILOVERD_POSTGRES_CLUSTER_FILES_H

#include <stdio.h>

#include "postgres/postgres.h"

#define POSTGRES_CLUSTER_CONF	"failoverd.cluster.conf"
#define POSTGRES_NODE_CONF	"failoverd.node.conf"
/* Ends the line by which postgresql.conf includes them. */
#define POSTGRES_CLUSTER_MARK	"# failoverd: the cluster's settings"

/* Writes both with these lines.  1: a file has changed; 0; -1 with errmsg. */
int	cluster_files_write(const struct postgres *pg, const char *cluster_lines,
	    const char *node_lines, char *errmsg);
/* Prints the line for postgresql.conf, if the files exist. */
void	cluster_files_put_include(const struct postgres *pg, FILE *out);
/* Prints their settings, for a node that leaves.  -1: one cannot be read. */
int	cluster_files_put_values(const struct postgres *pg, FILE *out);
int	cluster_files_remove(const struct postgres *pg, char *errmsg);

#endif
