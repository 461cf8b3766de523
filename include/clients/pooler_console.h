/*
 * pooler_console.h - runs commands on PgBouncer admin consoles.
 */
#ifndef FAILOVERD_POOLER_CONSOLE_H
#define FAILOVERD_POOLER_CONSOLE_H

#include <libpq-fe.h>
#include <stdint.h>

#include "core/limits.h"

#define STATEMENT_MAX 160

/*
 * One console command.  Each command gets its own connection, because PAUSE
 * blocks until open transactions end.
 */
struct console {
	const char *conninfo;
	char statement[STATEMENT_MAX];
	/* After a success, the connection serves the next call of console_ask(). */
	bool stays_open;
	/* host:port for messages, because conninfo may contain a password */
	char address[128];
	bool done; /* the command succeeded or was not needed */
	bool late; /* the console did not answer in time */
	/* result of a SHOW command; the caller must PQclear() it */
	PGresult *rows;

	/* this and the following members are private to console_ask() */
	PGconn *conn;
	bool connected, over;
	short events;
};

/*
 * Runs all the commands concurrently, until they have finished or timeout_ms
 * has passed.  The first failure is written to errmsg, unless errmsg already
 * holds a message.  Blocks, so it must be called from a worker.
 */
void console_ask(struct console *consoles, unsigned count, int64_t timeout_ms,
    char *errmsg);

#endif
