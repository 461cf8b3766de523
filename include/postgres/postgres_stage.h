/*
 * postgres_stage.h - rewinds and copies that leave the data directory alone
 * until they have all that they need.
 */
#ifndef FAILOVERD_POSTGRES_STAGE_H
#define FAILOVERD_POSTGRES_STAGE_H

#include "postgres/postgres.h"

/*
 * Turns the child of postgres_rewind_child() into one that fetches the same
 * into a stage of the data directory, see stage.h.  program is the path of
 * failover-copy.
 */
int	postgres_stage_child(const struct postgres *pg, const char *program,
	    struct postgres_child *child, char *errmsg);
/* The same with the child of postgres_delta_child(). */
int	postgres_stage_copy(struct postgres_child *child, char *errmsg);

#endif
