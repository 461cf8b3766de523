/*
 * postgres_isolate.h - keeps a restored database away from its original's archive,
 * jobs and other servers.
 *
 * Each change appends a text to the array notes, which says how to undo it.  The
 * functions return 0, or -1 with errmsg.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_ISOLATE_H
#define FAILOVERD_POSTGRES_ISOLATE_H

#include <jansson.h>

#include "postgres/postgres.h"
#include "postgres/sql_session.h"

/*
 * A publisher never sends rows twice, so a subscription that has gone back in time
 * would skip some.  This statement returns how many it has disabled, or NULL.
 */
#define ISOLATE_SQL_DISABLE(more)                                              \
	"WITH changed AS (UPDATE pg_subscription SET subenabled = false " more \
	" RETURNING 1) SELECT nullif(count(*), 0) FROM changed"
#define ISOLATE_SQL_SUBSCRIPTIONS ISOLATE_SQL_DISABLE("WHERE subenabled")

/* These two need a superuser's session in a server without workers. */
int isolate_subscriptions(PGconn *conn, bool is_staging, json_t *notes,
    char *errmsg);
/* Turns off the foreign tables and dblink of all databases. */
int isolate_databases(PGconn *conn, json_t *notes, char *errmsg);

/* These two edit the configuration.  archives: the cluster has an archive_command. */
int isolate_archive(const struct postgres *pg, bool archives, json_t *notes,
    char *errmsg);
/* Turns off background workers, if a library may start any. */
int isolate_workers(const struct postgres *pg, json_t *notes, char *errmsg);

#endif
