/*
 * former_slots.h - handles replication slots from before a standby's adoption:
 * the slot that it streamed from, and the slots that its previous manager kept
 * on it for other nodes.
 *
 * Left alone, these slots would retain WAL forever.  All functions run in a
 * libuv worker.  Failures are logged, and `check` then reports the slot.
 */
#ifndef FAILOVERD_FORMER_SLOTS_H
#define FAILOVERD_FORMER_SLOTS_H

#include <stdint.h>

#include "postgres/postgres.h"

struct json_t;

/* The PostgreSQL addresses of the other members, with the primary first. */
struct former_servers {
	uint32_t count;
	char addresses[VOTERS_MAX][ADDRESS_MAX_LEN + 1];
};

/*
 * Returns true if the previous manager created this slot for one of its nodes.
 * dynamic is Patroni's dynamic configuration, or NULL.
 */
bool former_slot_is_managers(const struct json_t *dynamic, const char *name);

/*
 * Saves the standby's primary_slot_name.  Call this before adoption changes the
 * configuration.
 */
int former_slots_note(const struct postgres *pg, char *errmsg);
/*
 * Drops the standby's former slot on all servers, and the previous manager's
 * slots on this server.  Call this once the standby streams as a member.
 */
void former_slots_drop(const struct postgres *pg,
    const struct former_servers *servers);
/*
 * Recreates, on the primary, the slot that the standby's own configuration
 * names.  Call this after the configuration has been handed back.
 */
void former_slots_recreate(const struct postgres *pg,
    const struct former_servers *servers);

#endif
