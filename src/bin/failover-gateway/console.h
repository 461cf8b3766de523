/*
 * console.h - runs commands on PgBouncer's admin console.
 */
#ifndef FAILOVER_GATEWAY_CONSOLE_H
#define FAILOVER_GATEWAY_CONSOLE_H

#include <libpq-fe.h>
#include <stdint.h>

/* PgBouncer logs each login to its console, so the session is kept until it fails. */
struct console {
	PGconn *conn;
	PGresult *rows; /* of the last command, or NULL */
	bool late;	/* The last command was not answered in time. */
};

/* Returns -1 with errmsg unless the command has succeeded or was not needed.  Blocks. */
int console_ask(struct console *console, const char *conninfo,
    const char *statement, int64_t timeout_ms, char *errmsg);

#endif
