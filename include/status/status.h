/*
 * status.h - the cluster as `failoverctl status` and /cluster show it.
 */
#ifndef FAILOVERD_STATUS_H
#define FAILOVERD_STATUS_H

#include <jansson.h>

#include "consensus/local.h"
#include "execute/server.h"
#include "lib/agent_parts.h"
#include "lib/ip_address.h"

/* The caller owns it.  NULL: this node is no member of a cluster yet. */
json_t	*status_json(const struct control_parts *parts, int *exit_status);
/* Voters that this node can talk to, itself included. */
int	status_linked_voters(const struct local *local);
/* The name of another data node that this node can talk to, or NULL. */
const char *status_linked_data_node(const struct local *local);

/* "backups" of it; the caller owns that. */
json_t	*status_backups_json(const struct state *state);
/* Has a backup been due for an hour, and nothing is under way? */
bool	status_backup_is_late(const struct state *state, unsigned number);

/* Its warnings about nodes that are configured differently; the caller's. */
json_t	*status_differences(const struct coordinator *coordinator);

/* Whether the member is known to have an address in the subnet address/bits. */
bool	virtual_ip_covers(const struct server *server,
	    const struct member *member, const struct ip_address *address,
	    unsigned bits);
/* The port of the member's PostgreSQL; 0 for a witness. */
int	virtual_ip_port(const struct member *member);

#endif
