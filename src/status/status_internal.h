/*
 * status_internal.h - the parts of a status, which status.c puts together.
 */
#ifndef FAILOVERD_STATUS_INTERNAL_H
#define FAILOVERD_STATUS_INTERNAL_H

#include "status/status.h"

/*
 * Returns the "archive" object and adds the warnings about the WAL archive.
 * Returns JSON null if no archive is configured.
 */
json_t *status_archive_json(struct status *s);
void status_warn_of_backups(struct status *s);
/*
 * Returns a member's entry in the status and adds the member's warnings.  The
 * caller owns the result.
 */
json_t *status_node_json(struct status *s, const struct member *member);
/*
 * Returns the array "sites", which is empty unless every member has a site.  Warns
 * about each site whose loss would stop writes.
 */
json_t *status_sites_json(struct status *s);
/* Returns the "postgresql" object. */
json_t *status_version_json(struct status *s);
/* Adds "virtual_ip" and its warnings, if any node runs failover-ip. */
void status_add_virtual_ip(struct status *s, json_t *data);

#endif
