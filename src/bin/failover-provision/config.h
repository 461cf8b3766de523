/*
 * config.h - installs the source's PostgreSQL configuration files on a new host
 * when they are outside the data directory.
 *
 * Such files are not part of a base backup.  A host that has no configuration
 * for its data directory receives them before its agent starts, with the paths
 * adjusted for that host.
 */
#ifndef FAILOVERD_PROVISION_CONFIG_H
#define FAILOVERD_PROVISION_CONFIG_H

#include "job.h"

/*
 * Returns true if PostgreSQL on this host will use the source's configuration
 * files rather than files that the host already has.
 */
bool config_is_of_source(const struct job *job);

/*
 * Writes the source's configuration files.  Also sets postgresql.config_file if
 * they are not where Debian's tools look for them.
 */
int config_install(struct job *job, struct problem *problem);

/*
 * Reports where the source's configuration files will be copied to, or why they
 * cannot be copied.
 */
struct findings;
void config_check(const struct job *job, struct findings *findings);

#endif
