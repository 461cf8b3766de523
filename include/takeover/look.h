/*
 * look.h - preflight checks that find what would prevent an init, before
 * anything is changed.
 *
 * A dry run and a real run report the same findings, all at once and each with
 * a hint.  All functions run in a libuv worker and change nothing.
 */
#ifndef FAILOVERD_LOOK_H
#define FAILOVERD_LOOK_H

#include <libpq-fe.h>
#include <stddef.h>

#include "lib/findings.h"
#include "postgres/postgres.h"
#include "takeover/manager.h"

/*
 * Options of the checks.  All zero means that the server is adopted now, as the
 * primary of a new cluster.
 */
struct look_for {
	bool standby;
	/* assume that other managers have been stopped */
	bool managers_end;
	unsigned members; /* number of standbys that the cluster knows */
};

/* ---- look.c: entry points ---- */
/* Checks whether the PostgreSQL in pg->data_dir can be adopted. */
void look_at_adoption(const struct postgres *pg, const struct look_for *what,
    struct findings *look);
/*
 * Checks whether the server can be observed: it must be running and accept the
 * agent's connections.
 */
void look_at_observing(const struct postgres *pg, struct findings *look);
/* Checks whether a new data directory can be created in pg->data_dir. */
void look_at_new(const struct postgres *pg, struct findings *look);

/* ---- look_config.c: would the server restart with its configuration?  ---- */
void look_at_config(const struct postgres *pg, struct findings *look);
void look_at_memory(const struct postgres *pg, struct findings *look);

/* ---- look_server.c: checks that query the running server ---- */
void look_at_server(const struct postgres *pg, const struct look_for *what,
    struct findings *look);

/*
 * ---- look_manager.c: does another failover manager control the server?  ----
 */
void look_at_managers(const struct postgres *pg, PGconn *conn,
    const struct look_for *what, struct findings *look);
/*
 * These two detect another failover manager like the functions in manager.h,
 * but also consider the server's shared_preload_libraries.
 */
void look_for_manager(const struct postgres *pg, struct manager *manager);
enum manager_kind look_for_traces(const struct postgres *pg);

/* ---- starters.c ---- */
/*
 * Finds a service that starts a server in data_dir at boot, by reading the
 * files below root ("" = this host).  name is set to the service's name, or to
 * "".  Debian's own services, which obey start.conf, do not count, nor does a
 * unit that package_unit.h has disabled.
 */
void starter_find(const char *root, const char *data_dir, char *name,
    size_t size);

#endif
