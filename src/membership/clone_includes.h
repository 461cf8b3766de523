/*
 * clone_includes.h - what the primary's configuration needs on a new standby.
 */
#ifndef FAILOVERD_CLONE_INCLUDES_H
#define FAILOVERD_CLONE_INCLUDES_H

#include <jansson.h>

#include "postgres/postgres.h"

/*
 * Adds each file that postgresql.conf, pg_hba.conf or pg_ident.conf refers to,
 * either to "config" of the facts, which is written on the new host, or to
 * "files", which that host must have.  Reads files, so it may block.
 */
void	clone_includes_add(const struct postgres *pg, json_t *facts);

/*
 * Shortens "config" of the facts to PROVISION_CONFIG_MAX bytes without losing a
 * setting or a rule.  If that is impossible, replaces "config" with
 * "config_too_large", the path of postgresql.conf, for the new host's check.
 */
void	clone_includes_fit(json_t *facts);

#endif
