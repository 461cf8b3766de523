/*
 * pooler_console.h - statements for the admin consoles of PgBouncers.
 */
#ifndef FAILOVERD_POOLER_CONSOLE_H
#define FAILOVERD_POOLER_CONSOLE_H

#include <libpq-fe.h>
#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

#define STATEMENT_MAX	160

/* One statement on a connection of its own: PAUSE waits for transactions. */
struct console {
	const char *conninfo;
	char statement[STATEMENT_MAX];
	char address[128];	/* for messages: conninfo may hold a password */
	bool done;		/* carried out, or so already */
	bool late;		/* no answer in time */
	PGresult *rows;		/* of SHOW; PQclear() is the caller's */

	PGconn *conn;		/* the rest is console_ask()'s own */
	bool connected, over;
	short events;
};

/*
 * All of them at once, until every one is over or so many milliseconds have
 * passed.  The first that went wrong is said in errmsg, unless that holds
 * something already.  Blocks: for a worker.
 */
void	console_ask(struct console *consoles, unsigned count,
	    int64_t timeout_ms, char *errmsg);

#endif
