/*
 * postgres_timed.h - blocking sessions with the local server.  Unlike
 * statement_timeout, their deadline works even if the server is frozen.
 * [worker]
 */
#ifndef FAILOVERD_POSTGRES_TIMED_H
#define FAILOVERD_POSTGRES_TIMED_H

#include <libpq-fe.h>

#include "lib/clock.h"
#include "postgres/postgres.h"

/*
 * Opens a superuser session with this client_encoding.  Returns NULL with
 * errmsg on failure.
 */
PGconn *postgres_timed_connect(const struct postgres *pg, const char *database,
    const char *encoding, monotime_t deadline, char *errmsg);

/*
 * Runs one statement and returns its rows, which the caller must clear, or NULL
 * with errmsg.  parameter is $1, or NULL if the statement has no parameter.
 */
PGresult *postgres_timed_query(PGconn *conn, const char *sql,
    const char *parameter, monotime_t deadline, char *errmsg);

#endif
