/*
 * former_slots.h - the replication slots by which a standby streamed before it
 * was adopted, and those that its manager kept on it for the others.
 *
 * Left alone they hold WAL back for ever.  Everything here is for a libuv
 * worker; what cannot be done is logged, and `check` names the slot.
 */
#ifndef FAILOVERD_FORMER_SLOTS_H
#define FAILOVERD_FORMER_SLOTS_H

#include <stdbool.h>
#include <stdint.h>

#include "postgres/postgres.h"

struct json_t;

/* Where the servers of other members are; the primary's comes first. */
struct former_servers {
	uint32_t count;
	char addresses[VOTERS_MAX][ADDRESS_MAX_LEN + 1];
};

/* Is that a manager's, for one of its nodes?  dynamic: Patroni's, or NULL. */
bool	former_slot_is_managers(const struct json_t *dynamic, const char *name);

/* Before its files are changed: remembers the slot that it streams by. */
int	former_slots_note(const struct postgres *pg, char *errmsg);
/* It streams as a member: that slot goes everywhere, its manager's go here. */
void	former_slots_drop(const struct postgres *pg,
	    const struct former_servers *servers);
/* Its files are its own again: the primary gets the slot that they name. */
void	former_slots_remake(const struct postgres *pg,
	    const struct former_servers *servers);

#endif
