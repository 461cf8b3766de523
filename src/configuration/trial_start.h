/*
 * trial_start.h - PostgreSQL itself checks settings and rules before they are
 * agreed.
 *
 * The running server is not involved, and need not run.  Both functions return
 * 0, or -1 with PostgreSQL's reason in errmsg.  [worker]
 */
#ifndef FAILOVERD_TRIAL_START_H
#define FAILOVERD_TRIAL_START_H

#include <jansson.h>

#include "postgres/postgres.h"

/* Checks {name: value} on top of the node's present configuration. */
int	trial_start_settings(const struct postgres *pg, json_t *values,
	    char *errmsg);
/* Checks the text of a pg_hba.conf or pg_ident.conf that includes no file. */
int	trial_start_rules(const struct postgres *pg, bool ident, const char *text,
	    char *errmsg);

#endif
