/*
 * status.h - the cluster status shown by `failoverctl status` and /cluster.
 */
#ifndef FAILOVERD_STATUS_H
#define FAILOVERD_STATUS_H

#include "health/status_warn.h"
#include "lib/ip_address.h"

/*
 * Returns the cluster status, which the caller owns.  Returns NULL if this node
 * is not yet a member of a cluster.
 */
json_t *status_json(const struct control_parts *parts, int *exit_status);

/* Returns the "backups" object of the status.  The caller owns the result. */
json_t *status_backups_json(const struct state *state);
/*
 * Returns true if a scheduled backup is an hour overdue and no backup job is
 * running for the repository.  While a backup to the other repository is
 * running, the threshold is twelve hours instead of one.
 */
bool status_backup_is_late(const struct state *state, unsigned number);

/*
 * Returns true if the member is known to have an address in the subnet
 * address/bits.
 */
bool virtual_ip_covers(const struct server *server, const struct member *member,
    const struct ip_address *address, unsigned bits);
/* Returns the member's PostgreSQL port, or 0 for a witness. */
int virtual_ip_port(const struct member *member);

#endif
