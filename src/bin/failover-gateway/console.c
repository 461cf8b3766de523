/*
 * console.c - runs commands on PgBouncer's admin console, which knows only the simple
 * query protocol and has no statement_timeout.
 */
#include "console.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/fail.h"

static bool
await_socket(struct console *console, short events, int64_t deadline_ms)
{
	struct pollfd wanted = { .fd = PQsocket(console->conn),
		.events = events };
	int64_t left_ms;
	int ready;

	do {
		left_ms = deadline_ms - clock_now_ms();
		ready = left_ms > 0 ? poll(&wanted, 1, (int)left_ms) : 0;
	} while (ready < 0 && errno == EINTR);
	console->late = ready <= 0;
	return !console->late;
}

static bool
log_in(struct console *console, const char *conninfo, int64_t deadline_ms)
{
	PostgresPollingStatusType status = PGRES_POLLING_WRITING;

	console->conn = PQconnectStart(conninfo);
	while (PQstatus(console->conn) != CONNECTION_BAD &&
	    status != PGRES_POLLING_OK &&
	    await_socket(console,
		status == PGRES_POLLING_READING ? POLLIN : POLLOUT,
		deadline_ms))
		status = PQconnectPoll(console->conn);
	return status == PGRES_POLLING_OK;
}

/* An error that only says that the pool is in the wanted state is none. */
static bool
has_failed(const PGresult *result)
{
	const char *text = PQresultErrorMessage(result);

	return PQresultStatus(result) == PGRES_FATAL_ERROR &&
	    strstr(text, "not paused") == NULL &&
	    strstr(text, "already") == NULL;
}

static bool
read_results(struct console *console, int64_t deadline_ms)
{
	PGresult *result;

	for (bool failed = false; !failed;) {
		while (PQisBusy(console->conn))
			if (!await_socket(console, POLLIN, deadline_ms) ||
			    PQconsumeInput(console->conn) == 0)
				return false;
		if ((result = PQgetResult(console->conn)) == NULL)
			return true;
		failed = has_failed(result);
		if (PQresultStatus(result) == PGRES_TUPLES_OK &&
		    console->rows == NULL)
			console->rows = result;
		else
			PQclear(result);
	}
	return false;
}

int
console_ask(struct console *console, const char *conninfo,
    const char *statement, int64_t timeout_ms, char *errmsg)
{
	const int64_t deadline_ms = clock_now_ms() + timeout_ms;
	const char *error;

	PQclear(console->rows);
	console->rows = NULL;
	console->late = false;
	if ((console->conn != NULL || log_in(console, conninfo, deadline_ms)) &&
	    PQsendQuery(console->conn, statement) == 1 &&
	    read_results(console, deadline_ms))
		return 0;
	error = console->late ? "timed out" : PQerrorMessage(console->conn);
	fail(errmsg, "PgBouncer did not run %s: %.*s", statement,
	    (int)strcspn(error, "\n"), error);
	PQfinish(console->conn);
	console->conn = NULL;
	return -1;
}
