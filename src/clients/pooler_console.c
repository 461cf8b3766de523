/*
 * pooler_console.c - runs commands on PgBouncer admin consoles.
 *
 * Uses non-blocking libpq with a single deadline for all consoles, and the
 * simple query protocol, which is the only one that the console supports.  A
 * slow console must never delay the commands to the others.
 */
#include "clients/pooler_console.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"

/*
 * Returns true if an error only says that the database is already in the
 * requested state.
 */
static bool
is_harmless(const PGresult *result)
{
	const char *text = PQresultErrorMessage(result);

	return strstr(text, "not paused") != NULL ||
	    strstr(text, "already") != NULL;
}

static void
end(struct console *console, const char *what, char *errmsg)
{
	const char *error = PQerrorMessage(console->conn);

	console->over = true;
	if (what != NULL && errmsg[0] == '\0')
		snprintf(errmsg, ERRMSG_MAX, "PgBouncer at %s: %.100s: %.*s",
		    console->address, what, (int)strcspn(error, "\n"), error);
}

static void
send_statement(struct console *console, char *errmsg)
{
	console->connected = true;
	console->events = POLLIN;
	if (PQsendQuery(console->conn, console->statement) == 0)
		end(console, "could not send the command", errmsg);
}

static void
connect_on(struct console *console, char *errmsg)
{
	switch (PQconnectPoll(console->conn)) {
	case PGRES_POLLING_READING:
		console->events = POLLIN;
		return;
	case PGRES_POLLING_WRITING:
		console->events = POLLOUT;
		return;
	case PGRES_POLLING_OK:
		send_statement(console, errmsg);
		return;
	default:
		end(console, "could not connect", errmsg);
		return;
	}
}

static void
read_on(struct console *console, char *errmsg)
{
	PGresult *result;

	if (PQconsumeInput(console->conn) == 0) {
		end(console, "connection lost", errmsg);
		return;
	}
	while (!console->over && !PQisBusy(console->conn)) {
		result = PQgetResult(console->conn);
		if (result == NULL) {
			console->done = true;
			end(console, NULL, errmsg);
			return;
		}
		if (PQresultStatus(result) == PGRES_FATAL_ERROR &&
		    !is_harmless(result))
			end(console, console->statement, errmsg);
		if (PQresultStatus(result) == PGRES_TUPLES_OK &&
		    console->rows == NULL)
			console->rows = result;
		else
			PQclear(result);
	}
}

static void
connect_begin(struct console *console, char *errmsg)
{
	PQconninfoOption *options = PQconninfoParse(console->conninfo, NULL);

	/*
	 * Do not use libpq's error message, which could quote part of a
	 * password.
	 */
	if (options == NULL) {
		console->over = true;
		if (errmsg[0] == '\0')
			snprintf(errmsg, ERRMSG_MAX,
			    "pgbouncer_admin contains an invalid connection "
			    "string");
		return;
	}
	PQconninfoFree(options);
	console->conn = PQconnectStart(console->conninfo);
	console->events = POLLOUT;
	if (console->conn != NULL)
		snprintf(console->address, sizeof(console->address),
		    "%.110s:%.10s", PQhost(console->conn),
		    PQport(console->conn) != NULL ? PQport(console->conn) : "");
	if (PQstatus(console->conn) == CONNECTION_BAD)
		end(console, "could not connect", errmsg);
}

/* A Unix socket refuses more connections than listen_backlog, usually 128. */
#define CONNECTING_MAX 64

static bool
may_connect(const struct console *consoles, unsigned i)
{
	const struct console *ahead = i >= CONNECTING_MAX ?
	    &consoles[i - CONNECTING_MAX] :
	    NULL;

	return consoles[i].conn == NULL && !consoles[i].over &&
	    (ahead == NULL || ahead->connected || ahead->over ||
		strcmp(ahead->conninfo, consoles[i].conninfo) != 0);
}

static void
wait_for(struct console *consoles, unsigned count, int64_t deadline,
    struct pollfd *fds, char *errmsg)
{
	unsigned i, open;
	int64_t left;

	for (;;) {
		for (i = open = 0; i < count; i++) {
			if (may_connect(consoles, i))
				connect_begin(&consoles[i], errmsg);
			fds[i].fd = consoles[i].over ?
			    -1 :
			    PQsocket(consoles[i].conn);
			fds[i].events = consoles[i].events;
			fds[i].revents = 0;
			open += !consoles[i].over;
		}
		left = deadline - clock_now_ms();
		if (open == 0 || left <= 0)
			return;
		if (poll(fds, count, (int)left) == -1 && errno != EINTR)
			return;
		for (i = 0; i < count; i++) {
			if (fds[i].revents == 0)
				continue;
			if (consoles[i].connected)
				read_on(&consoles[i], errmsg);
			else
				connect_on(&consoles[i], errmsg);
		}
	}
}

void
console_ask(struct console *consoles, unsigned count, int64_t timeout_ms,
    char *errmsg)
{
	struct pollfd *fds = calloc(count + 1, sizeof(*fds));
	int64_t deadline = clock_now_ms() + timeout_ms;
	unsigned i;

	for (struct console *c = consoles; c < consoles + count; c++) {
		if (c->stays_open)
			c->done = c->over = c->connected = false;
		if (c->conn != NULL)
			send_statement(c, errmsg);
	}
	if (fds != NULL)
		wait_for(consoles, count, deadline, fds, errmsg);
	for (i = 0; i < count; i++) {
		consoles[i].late = !consoles[i].over;
		if (consoles[i].late)
			end(&consoles[i], "timed out", errmsg);
		if (consoles[i].stays_open && consoles[i].done)
			continue;
		PQfinish(consoles[i].conn);
		consoles[i].conn = NULL;
	}
	free(fds);
}
