/*
 * clone_includes.h - collects the files that a new standby needs for the
 * primary's configuration.
 */
#ifndef FAILOVERD_CLONE_INCLUDES_H
#define FAILOVERD_CLONE_INCLUDES_H

#include <jansson.h>

#include "postgres/postgres.h"

/*
 * Adds each file that postgresql.conf, pg_hba.conf or pg_ident.conf refers to.
 * A file goes either to facts["config"], which is written on the new host, or
 * to facts["files"], which must already exist there.  Reads files, so it may
 * block.
 */
void clone_includes_add(const struct postgres *pg, json_t *facts);

/*
 * Shortens "config" of the facts to PROVISION_CONFIG_MAX bytes without losing a
 * setting or a rule.  If that is impossible, replaces "config" with
 * "config_too_large", the path of postgresql.conf, for the new host's check.
 */
void clone_includes_fit(json_t *facts);

#endif
