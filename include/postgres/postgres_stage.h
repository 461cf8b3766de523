/*
 * postgres_stage.h - rewinds and clones that do not change the data directory
 * until they have fetched everything that they need.
 */
#ifndef FAILOVERD_POSTGRES_STAGE_H
#define FAILOVERD_POSTGRES_STAGE_H

#include "postgres/postgres.h"

/*
 * Changes a command from postgres_rewind_child() so that it fetches its files
 * into the staging area; see stage.h.  program is the path of failover-copy.
 */
int postgres_stage_child(const struct postgres *pg, const char *program,
    struct postgres_child *child, char *errmsg);
/* Changes a command from postgres_delta_child() to use the staging area. */
int postgres_stage_copy(struct postgres_child *child, char *errmsg);

#endif
