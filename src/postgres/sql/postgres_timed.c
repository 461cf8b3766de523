/*
 * postgres_timed.c - blocking sessions with the local server, with a deadline.
 */
#include "postgres_timed.h"

#include <poll.h>
#include <string.h>

#include "host/postgres_file.h"
#include "lib/fail.h"
#include "postgres/postgres_session.h"
#include "postgres/postgres_way_in.h"

static bool
has_time(monotime_t deadline, char *errmsg)
{
	if (monotime_before(monotime_now(), deadline))
		return true;
	fail(errmsg, "timed out");
	return false;
}

static bool
await_socket(PGconn *conn, short events, monotime_t deadline, char *errmsg)
{
	struct pollfd fd = { .fd = PQsocket(conn), .events = events };

	while (has_time(deadline, errmsg))
		if (poll(&fd, 1, 100) > 0)
			return true;
	return false;
}

/*
 * Copies the server's error message without the socket path and the severity.
 */
static void
copy_error(const PGconn *conn, char *errmsg)
{
	const char *text = PQerrorMessage(conn);
	const char *end = text + strcspn(text, "\n");
	const char *severity_end = strstr(text, ":  ");

	if (severity_end != NULL && severity_end < end)
		text = severity_end + 3;
	fail(errmsg, "%.*s", (int)(end - text), text);
}

static void
ignore_notice(void *arg, const char *message)
{
	(void)arg;
	(void)message;
}

static PGconn *
finish_connecting(PGconn *conn, monotime_t deadline, char *errmsg)
{
	PostgresPollingStatusType step = PGRES_POLLING_WRITING;

	PQsetNoticeProcessor(conn, ignore_notice, NULL);
	while (PQstatus(conn) != CONNECTION_BAD && step != PGRES_POLLING_OK &&
	    await_socket(conn, step == PGRES_POLLING_READING ? POLLIN : POLLOUT,
		deadline, errmsg))
		step = PQconnectPoll(conn);
	if (step == PGRES_POLLING_OK)
		return conn;
	if (PQstatus(conn) == CONNECTION_BAD)
		copy_error(conn, errmsg);
	PQfinish(conn);
	return NULL;
}

PGconn *
postgres_timed_connect(const struct postgres *pg, const char *database,
    const char *encoding, monotime_t deadline, char *errmsg)
{
	char ours[CONF_PATH_MAX], users[CONF_PATH_MAX], port[16];
	char hosts[2 * CONF_PATH_MAX], options[POSTGRES_SESSION_OPTIONS_MAX];
	const char *const keys[] = { "host", "port", "user", "dbname",
		"options", "client_encoding", "application_name", "gssencmode",
		"passfile", NULL };
	const char *const values[] = { hosts, port,
		postgres_has_agent_login(pg) ? AGENT_ROLE : pg->superuser,
		database, options, encoding, "failoverd", "disable",
		pg->agent_passfile, NULL };
	pid_t pid;

	if (!has_time(deadline, errmsg) ||
	    postgres_path(ours, pg->run_dir, WAY_IN_DIRECTORY, errmsg) != 0 ||
	    postgres_read_pidfile(pg, &pid, users, sizeof(users), port,
		sizeof(port), errmsg) != 0)
		return NULL;
	/*
	 * libpq falls back to the user's socket if the agent's socket is
	 * missing.
	 */
	snprintf(hosts, sizeof(hosts), "%s%s%s", ours,
	    users[0] == '/' ? "," : "", users[0] == '/' ? users : "");
	postgres_session_options(pg->major, SESSION_SUPERUSER, options);
	return finish_connecting(PQconnectStartParams(keys, values, 0),
	    deadline, errmsg);
}

static bool
await_result(PGconn *conn, monotime_t deadline, char *errmsg)
{
	while (PQisBusy(conn)) {
		if (!await_socket(conn, POLLIN, deadline, errmsg))
			return false;
		if (!PQconsumeInput(conn)) {
			copy_error(conn, errmsg);
			return false;
		}
	}
	return true;
}

PGresult *
postgres_timed_query(PGconn *conn, const char *sql, const char *parameter,
    monotime_t deadline, char *errmsg)
{
	PGresult *rows = NULL, *next;

	if (!has_time(deadline, errmsg))
		return NULL;
	if (!PQsendQueryParams(conn, sql, parameter != NULL, NULL, &parameter,
		NULL, NULL, 0)) {
		copy_error(conn, errmsg);
		return NULL;
	}
	while (await_result(conn, deadline, errmsg)) {
		next = PQgetResult(conn);
		if (next == NULL && PQresultStatus(rows) == PGRES_TUPLES_OK)
			return rows;
		if (next == NULL) {
			copy_error(conn, errmsg);
			break;
		}
		PQclear(rows);
		rows = next;
	}
	PQclear(rows);
	return NULL;
}
