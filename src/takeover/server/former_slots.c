/*
 * former_slots.c - drops and recreates the slots from before a standby's
 * adoption.
 *
 * An active slot must never be dropped.  Neither must a permanent physical slot
 * of Patroni or a slot that a user created, unless this node itself streamed from
 * it.
 */
#include "takeover/former_slots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/file.h"
#include "lib/log.h"
#include "postgres/logical_slots.h"
#include "postgres/postgres_agent_access.h"
#include "takeover/patroni.h"

#define NOTE	 "slot.before-failoverd"
#define SLOT_MAX 64

static bool
is_slot_name(const char *name)
{
	return name[0] != '\0' && strncmp(name, "failoverd_", 10) != 0 &&
	    name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")] == '\0';
}

bool
former_slot_is_managers(const json_t *dynamic, const char *name)
{
	const json_t *uses = json_object_get(json_object_get(dynamic,
						 "postgresql"),
	    "use_slots");

	if (!is_slot_name(name))
		return false;
	if (strncmp(name, "pgautofailover_standby_", 23) == 0 ||
	    strncmp(name, "repmgr_slot_", 12) == 0)
		return true;
	/*
	 * Patroni drops unknown slots unless it is configured not to, so any
	 * remaining slot that is not permanent must belong to one of its nodes.
	 */
	return dynamic != NULL && (uses == NULL || patroni_is_true(uses)) &&
	    json_array_size(json_object_get(dynamic, "ignore_slots")) == 0 &&
	    json_object_get(patroni_permanent_slots(dynamic), name) == NULL;
}

int
former_slots_note(const struct postgres *pg, char *errmsg)
{
	char slot[SLOT_MAX];

	postgres_user_value(pg, "primary_slot_name", "", slot, sizeof(slot));
	return file_replace(PATH_JOIN(pg->state_dir, NOTE), slot, 0600, errmsg);
}

/*
 * Runs a command over a replication connection to another server.  Returns 0,
 * 1 if it fails with the harmless SQLSTATE, or -1 with errmsg.
 */
static int
run_remote(const struct postgres *pg, const char *address, const char *command,
    const char *harmless, char *errmsg)
{
	char text[POSTGRES_CONNINFO_MAX];
	struct sql_target target = { .conninfo = text,
		.replication = "true",
		.kind = SESSION_REPLICATION,
		.major = pg->major };
	PGconn *conn = postgres_conninfo_of(pg, address, "failoverd", text,
			   errmsg) == 0 ?
	    sql_connect(&target, errmsg) :
	    NULL;
	int result = sql_execute(conn, command, errmsg);

	if (sql_error_is(conn, harmless))
		result = 1;
	PQfinish(conn);
	return result;
}

static void
drop_own(const struct postgres *pg, const struct former_servers *servers)
{
	const char *path = PATH_JOIN(pg->state_dir, NOTE);
	char errmsg[ERRMSG_MAX], command[128], *slot = NULL;
	uint32_t i;

	if (file_load(path, &slot, errmsg) != 0)
		return;
	snprintf(command, sizeof(command), "DROP_REPLICATION_SLOT \"%.63s\"",
	    slot);
	for (i = 0; i < servers->count && is_slot_name(slot); i++) {
		const int result = run_remote(pg, servers->addresses[i],
		    command, "42704", errmsg);

		if (result == 0)
			log_info("adopt",
			    "dropped this node's former replication slot "
			    "\"%s\" on %s",
			    slot, servers->addresses[i]);
		else if (result < 0)
			log_warning("adopt",
			    "could not drop replication slot \"%s\" on %s: %s",
			    slot, servers->addresses[i], errmsg);
	}
	free(slot);
	(void)file_remove(path, errmsg);
}

static void
drop_here(const struct postgres *pg)
{
	json_t *dynamic = patroni_dynamic(pg->data_dir);
	char errmsg[ERRMSG_MAX];
	PGconn *conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
	PGresult *idle = sql_query(conn,
	    "SELECT slot_name, plugin FROM pg_replication_slots s WHERE "
	    "to_jsonb(s) ->> 'synced' IS DISTINCT FROM 'true' AND NOT active "
	    "AND pg_is_in_recovery()",
	    NULL, errmsg);
	PGresult *result;
	const char *name;
	int i;

	for (i = 0; i < PQntuples(idle); i++) {
		name = PQgetvalue(idle, i, 0);
		/* Nobody advances Patroni's copy of a logical slot any more. */
		if (PQgetisnull(idle, i, 1) ?
			!former_slot_is_managers(dynamic, name) :
			!patroni_keeps_logical_slot(dynamic, name) ||
			    logical_read_mark(pg, name).kind != SLOT_UNMARKED)
			continue;
		result = sql_query(conn, "SELECT pg_drop_replication_slot($1)",
		    name, errmsg);
		log_info("adopt",
		    "the previous manager's replication slot \"%s\" %s", name,
		    result != NULL ? "was dropped" : "could not be dropped");
		PQclear(result);
	}
	PQclear(idle);
	PQfinish(conn);
	json_decref(dynamic);
}

void
former_slots_drop(const struct postgres *pg,
    const struct former_servers *servers)
{
	drop_own(pg, servers);
	drop_here(pg);
}

void
former_slots_recreate(const struct postgres *pg,
    const struct former_servers *servers)
{
	char slot[SLOT_MAX], command[160], errmsg[ERRMSG_MAX];

	postgres_user_value(pg, "primary_slot_name", "", slot, sizeof(slot));
	snprintf(command, sizeof(command),
	    "CREATE_REPLICATION_SLOT \"%s\" "
	    "PHYSICAL RESERVE_WAL",
	    slot);
	if (is_slot_name(slot) && servers->count > 0 &&
	    run_remote(pg, servers->addresses[0], command, "42710", errmsg) < 0)
		log_warning("adopt",
		    "could not create replication slot \"%s\" on %s: %s", slot,
		    servers->addresses[0], errmsg);
}
