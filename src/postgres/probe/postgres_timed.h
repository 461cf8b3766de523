/*
 * postgres_timed.h - blocking sessions with the local server that keep a
 * deadline even if the server is frozen, which statement_timeout does not.
 * [worker]
 */
#ifndef FAILOVERD_POSTGRES_TIMED_H
#define FAILOVERD_POSTGRES_TIMED_H

#include <libpq-fe.h>

#include "lib/clock.h"
#include "postgres/postgres.h"

/* A superuser's session with this client_encoding, or NULL with errmsg. */
PGconn	*postgres_timed_connect(const struct postgres *pg, const char *database,
	    const char *encoding, monotime_t deadline, char *errmsg);

/*
 * The rows of one statement, which the caller clears, or NULL with errmsg.
 * parameter is $1, or NULL if the statement has none.
 */
PGresult *postgres_timed_query(PGconn *conn, const char *sql,
	    const char *parameter, monotime_t deadline, char *errmsg);

#endif
