/*
 * look.h - what stands in the way of an init, found before anything is touched.
 *
 * The dry run and the run see the same, all of it at once, each finding with
 * what helps.  Everything here is for a libuv worker, and changes nothing.
 */
#ifndef FAILOVERD_LOOK_H
#define FAILOVERD_LOOK_H

#include <libpq-fe.h>
#include <stdbool.h>
#include <stddef.h>

#include "lib/findings.h"
#include "postgres/postgres.h"
#include "takeover/manager.h"

/* All zero: the primary of a new cluster, to be adopted now. */
struct look_for {
	bool standby;
	bool managers_end;	/* as if other managers had ended */
	unsigned members;	/* standbys that are known to the cluster */
};

/* ---- look.c: everything ---- */
/* The PostgreSQL in pg->data_dir that is to be adopted. */
void	look_at_adoption(const struct postgres *pg, const struct look_for *what,
	    struct findings *look);
/* ... or only to be watched: it must run, and let us in. */
void	look_at_watching(const struct postgres *pg, struct findings *look);
/* A new one is to be made there. */
void	look_at_new(const struct postgres *pg, struct findings *look);

/* ---- look_config.c: would it start again as it is configured now? ---- */
void	look_at_config(const struct postgres *pg, struct findings *look);

/* ---- look_server.c: what only the running server knows ---- */
void	look_at_server(const struct postgres *pg, const struct look_for *what,
	    struct findings *look);

/* ---- look_manager.c: does something else decide who is primary? ---- */
void	look_at_managers(const struct postgres *pg, PGconn *conn,
	    const struct look_for *what, struct findings *look);
/* As those of manager.h, and by the libraries that the server loads. */
void	look_for_manager(const struct postgres *pg, struct manager *manager);
enum manager_kind look_for_traces(const struct postgres *pg);

/* ---- starters.c ---- */
/*
 * A service that starts a server in data_dir when the host boots, by the files
 * below root ("" = this host): its name, or "" .  Debian's own, which go by
 * start.conf, are none, nor is one that package_unit.h has disabled.
 */
void	starter_find(const char *root, const char *data_dir, char *name,
	    size_t size);

#endif
