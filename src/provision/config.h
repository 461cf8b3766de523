/*
 * config.h - the configuration files of the source, where it keeps them
 * outside of its data directory.
 *
 * They do not come with a copy.  A host that has none for its data directory
 * gets them before the agent starts, with its own places in them.
 */
#ifndef FAILOVERD_PROVISION_CONFIG_H
#define FAILOVERD_PROVISION_CONFIG_H

#include "job.h"

/* Where they are to be: DIR, "" = this host needs none. */
void	config_find_directory(const struct job *job, char dir[CONF_PATH_MAX]);

/* Will PostgreSQL run here with what the source's files say? */
bool	config_is_of_source(const struct job *job);

/* Writes them, and postgresql.config_file where PostgreSQL's packages would not
 * look. */
int	config_install(struct job *job, struct problem *problem);

/* Says where the files will be copied to, or why they cannot be copied. */
struct findings;
void	config_check(const struct job *job, struct findings *findings);

#endif
