/*
 * trial_start.h - has PostgreSQL itself validate settings and rules before they
 * are committed.
 *
 * The real server is not involved and need not be running.  Both functions
 * return 0, or -1 with PostgreSQL's error in errmsg.  [worker]
 */
#ifndef FAILOVERD_TRIAL_START_H
#define FAILOVERD_TRIAL_START_H

#include <jansson.h>

#include "postgres/postgres.h"

/*
 * Validates the settings {name: value} on top of the node's current
 * configuration.
 */
int trial_start_settings(const struct postgres *pg, json_t *values,
    char *errmsg);
/*
 * Validates the text of a pg_hba.conf or pg_ident.conf.  The text must not
 * contain include directives.
 */
int trial_start_rules(const struct postgres *pg, bool ident, const char *text,
    char *errmsg);

#endif
