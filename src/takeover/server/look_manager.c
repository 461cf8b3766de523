/*
 * look_manager.c - checks how another failover manager affects the adoption of
 * this server.  Only the checks that need the server's settings or a session
 * are here; manager.h has the others.
 */
#include <stdio.h>
#include <string.h>

#include "host/postgres_value.h"
#include "postgres/sql_session.h"
#include "takeover/former_slots.h"
#include "takeover/look.h"
#include "takeover/patroni.h"

#define ASKED_MAX 8

static bool
preloads(const struct postgres *pg, const char *library)
{
	char value[4096], item[CONF_PATH_MAX];
	const char *rest = value;

	postgres_user_value(pg, "shared_preload_libraries", "", value,
	    sizeof(value));
	while (postgres_next_item(&rest, item, sizeof(item))) {
		char *name = basename(item);

		if (strcmp(strsep(&name, "."), library) == 0)
			return true;
	}
	return false;
}

enum manager_kind
look_for_traces(const struct postgres *pg)
{
	enum manager_kind kind = manager_by_traces(pg->data_dir);

	return kind == MANAGER_NONE && preloads(pg, "repmgr") ? MANAGER_REPMGR :
								kind;
}

void
look_for_manager(const struct postgres *pg, struct manager *manager)
{
	if (manager->is.kind == MANAGER_NONE)
		manager->is.kind = (uint8_t)look_for_traces(pg);
	manager_find(pg->data_dir, manager);
}

/*
 * Searches for a running Patroni on the host of each connected standby.
 * Members are checked by their own agents, but these standbys have no agent.
 */
static void
find_patroni_on_standbys(PGconn *conn, struct findings *look)
{
	char errmsg[ERRMSG_MAX];
	PGresult *result = sql_query(conn,
	    "SELECT DISTINCT "
	    "pg_catalog.host(client_addr) FROM pg_catalog.pg_stat_replication "
	    "WHERE client_addr IS NOT NULL",
	    NULL, errmsg);
	char address[80];
	const char *host;
	json_t *said;
	int i;

	for (i = 0; i < PQntuples(result) && i < ASKED_MAX; i++) {
		host = PQgetvalue(result, i, 0);
		snprintf(address, sizeof(address),
		    strchr(host, ':') != NULL ? "[%s]" : "%s", host);
		said = patroni_ask(address);
		if (said != NULL)
			finding_fail(look,
			    "Run \"patronictl pause --wait\", then stop "
			    "Patroni on every node, on the primary last.",
			    "Patroni is running on %s and could promote that "
			    "standby",
			    host);
		json_decref(said);
	}
	PQclear(result);
}

static void
look_at_libraries(const struct postgres *pg, const struct manager *manager,
    struct findings *look)
{
	static const char *const names[] = { "pgautofailover", "repmgr" };
	size_t i;

	if (manager->is.kind != MANAGER_NONE && preloads(pg, "citus"))
		finding_fail(look,
		    "Keep this server under its current manager.",
		    "this is a Citus node: %s notifies the Citus coordinator "
		    "of every failover, but failoverd would not",
		    manager_name(manager->is.kind));
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (preloads(pg, names[i]))
			finding_warn(look,
			    "Remove the library from the setting before you "
			    "uninstall its package.",
			    "shared_preload_libraries names %s, so PostgreSQL "
			    "will not start without that library",
			    names[i]);
}

static void
look_at_permanent_slots(const json_t *dynamic, struct findings *look)
{
	const char *name;
	json_t *slot;

	json_object_foreach(patroni_permanent_slots(dynamic), name, slot)
		if (patroni_keeps_logical_slot(dynamic, name))
			finding_warn(look,
			    "It gets a new copy once the primary is adopted.",
			    "an adopted standby drops its copy of Patroni's "
			    "permanent logical slot \"%.64s\"",
			    name);
}

/*
 * Warns about the previous manager's inactive slots.  The slot of a standby is
 * dropped automatically when that standby is adopted.
 */
static void
look_at_idle_slots(const json_t *dynamic, PGconn *conn, struct findings *look)
{
	char errmsg[ERRMSG_MAX];
	PGresult *result = sql_query(conn,
	    "SELECT slot_name FROM "
	    "pg_catalog.pg_replication_slots WHERE slot_type = 'physical' AND "
	    "NOT active AND restart_lsn IS NOT NULL AND NOT "
	    "pg_catalog.pg_is_in_recovery() ORDER BY 1",
	    NULL, errmsg);
	const char *name;
	char hint[256];
	int i;

	for (i = 0; i < PQntuples(result); i++) {
		name = PQgetvalue(result, i, 0);
		snprintf(hint, sizeof(hint),
		    "Adopt the slot's standby or, if "
		    "it no longer exists, run SELECT "
		    "pg_drop_replication_slot('%.64s').",
		    name);
		if (former_slot_is_managers(dynamic, name))
			finding_warn(look, hint,
			    "the previous manager's slot \"%.64s\" is inactive "
			    "and retains WAL",
			    name);
	}
	PQclear(result);
}

void
look_at_managers(const struct postgres *pg, PGconn *conn,
    const struct look_for *what, struct findings *look)
{
	json_t *dynamic = patroni_dynamic(pg->data_dir);
	struct manager manager = { 0 };

	look_for_manager(pg, &manager);
	manager_judge_kind(pg->data_dir, &manager, look);
	look_at_libraries(pg, &manager, look);
	look_at_permanent_slots(dynamic, look);
	if (conn != NULL)
		look_at_idle_slots(dynamic, conn, look);
	if (!what->managers_end) {
		manager_judge_now(pg->data_dir, &manager, look);
		if (conn != NULL && manager.is.kind == MANAGER_PATRONI)
			find_patroni_on_standbys(conn, look);
	}
	json_decref(dynamic);
}
