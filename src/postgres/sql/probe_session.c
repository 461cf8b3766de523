/*
 * probe_session.c - one non-blocking libpq session in the loop.
 *
 * Decides whether a failure was an answer of the server (then it lives) or
 * the want of one.  Must never block: the socket's directory and everything
 * libpq would look up by itself is given.
 */
#include "probe_session.h"

#include <ctype.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "core/report.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "postgres/postgres_session.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_terminate.h"

/*
 * libpq looks for ~/.pgpass when it has no password, by way of NSS, which may
 * hang.  With peer authentication nobody ever asks for this one.
 */
#define NO_PASSWORD	"none"

/* A wait for a lock must end long before the server counts as hung. */
#define LOCK_MS		100

#define SESSION_OPTIONS_MAX	(POSTGRES_SESSION_OPTIONS_MAX + 64)

void
session_init(struct session *session, uv_loop_t *loop, session_done_fn *done,
    void *arg)
{
	memset(session, 0, sizeof(*session));
	session->loop = loop;
	session->poll_fd = -1;
	session->done = done;
	session->arg = arg;
}

static void
on_poll_closed(uv_handle_t *handle)
{
	free(handle);
}

static void
stop_polling(struct session *session)
{
	if (session->poll == NULL)
		return;
	uv_poll_stop(session->poll);
	session->poll->data = NULL;
	uv_close((uv_handle_t *)session->poll, on_poll_closed);
	session->poll = NULL;
	session->poll_fd = -1;
}

/* Returns the pid of the postmaster, which owns the socket that was connected. */
static pid_t
postmaster_of(const struct session *session)
{
	struct ucred peer = { 0 };
	socklen_t size = sizeof(peer);

	(void)getsockopt(PQsocket(session->conn), SOL_SOCKET, SO_PEERCRED,
	    &peer, &size);
	return peer.pid;
}

/* A backend that waits for its client has sent something that is still unread. */
pid_t
session_waiting_login(const struct session *session)
{
	struct pollfd input = { PQsocket(session->conn), POLLIN, 0 };
	pid_t pid;

	if (session->state != SESSION_OPENING || input.fd < 0)
		return 0;
	pid = postgres_find_waiting_login(postmaster_of(session),
	    PQuser(session->conn), PQdb(session->conn), session->opened);
	return poll(&input, 1, 0) == 0 ? pid : 0;
}

void
session_close(struct session *session)
{
	const pid_t waiting = session_waiting_login(session);

	/* A backend that waits for a lock does not notice that its client has gone. */
	if (waiting > 0 && strcmp(PQuser(session->conn), AGENT_ROLE) == 0)
		(void)postgres_terminate(postmaster_of(session), waiting);
	/* Before the descriptor goes: it may be another's at once. */
	stop_polling(session);
	PQclear(session->result);
	session->result = NULL;
	PQfinish(session->conn);
	session->conn = NULL;
	session->state = SESSION_CLOSED;
}

bool
session_is_home(const struct session *session)
{
	/* The way may have changed since it was opened. */
	return session->conn == NULL ||
	    (probe_login_is_in_postgres(session->way) &&
	    strcmp(PQdb(session->conn),
	    probe_login_database(session->way)) == 0);
}

int
session_server_version(const struct session *session)
{
	return PQserverVersion(session->conn);
}

static bool
is_sqlstate(const char *text)
{
	int i;

	for (i = 0; i < 5; i++)
		if (!isdigit((unsigned char)text[i]) &&
		    !isupper((unsigned char)text[i]))
			return false;
	return text[5] == ':';
}

/* "FATAL:  53300: sorry, ..." anywhere in libpq's verbose message. */
static const char *
find_sqlstate(const char *message)
{
	const char *at = message;

	while ((at = strstr(at, ":  ")) != NULL) {
		at += 3;
		if (is_sqlstate(at))
			return at;
	}
	return NULL;
}

/* One line, with the class 08 when the server did not speak. */
static void
set_error(struct session *session, const char *message)
{
	const char *state = find_sqlstate(message);

	if (state == NULL)
		shorten_format(session->error, sizeof(session->error),
		    "08006: %.*s",
		    (int)strcspn(message, "\n"), message);
	else
		shorten_format(session->error, sizeof(session->error), "%.*s",
		    (int)strcspn(state, "\n"), state);
	text_clean(session->error);
}

/* The connection is of no more use: close it, then tell. */
static void
fail(struct session *session, int layer, const char *message)
{
	set_error(session, message);
	session_close(session);
	session->done(session->arg, session, layer, NULL, session->error);
}

/*
 * Why an opening failed.  A message with a SQLSTATE came from a server; so
 * did the one of a postmaster that cannot fork.  A socket that is full is a
 * server that does not accept.
 */
static int
opening_layer(const char *message)
{
	if (find_sqlstate(message) != NULL ||
	    strstr(message, "could not fork") != NULL)
		return PROBE_REFUSED;
	if (strstr(message, "not connected") != NULL ||
	    strstr(message, "temporarily unavailable") != NULL)
		return PROBE_CONNECT_TIMEOUT;
	return PROBE_SOCKET;
}

static void	on_poll(uv_poll_t *poll, int status, int events);
static void	open_now(struct session *session);

/* Waits for events on whatever socket libpq has now. */
static int
poll_for(struct session *session, int events)
{
	int fd = PQsocket(session->conn);

	if (session->poll != NULL && session->poll_fd == fd &&
	    session->poll_events == events)
		return 0;
	if (session->poll != NULL && session->poll_fd != fd)
		stop_polling(session);
	if (session->poll == NULL) {
		session->poll = allocate(sizeof(*session->poll));
		if (uv_poll_init(session->loop, session->poll, fd) != 0) {
			free(session->poll);
			session->poll = NULL;
			return -1;
		}
		session->poll->data = session;
		session->poll_fd = fd;
	}
	session->poll_events = events;
	return uv_poll_start(session->poll, events, on_poll);
}

/*
 * A database without its directory has the SQLSTATE of a dropped one.  Only the
 * detail differs, which has the path in every language.
 */
static bool
lacks_directory(const char *state)
{
	const char *detail = state != NULL ? strchr(state, '\n') : NULL;

	return detail != NULL && strncmp(state, "3D000", 5) == 0 &&
	    (strstr(detail, "base/") != NULL ||
	    strstr(detail, "pg_tblspc/") != NULL);
}

/* By another way, if there is one and the server may answer there. */
static void
opening_failed(struct session *session)
{
	const char *message = PQerrorMessage(session->conn);
	const char *state = find_sqlstate(message);
	int layer = opening_layer(message);

	if (session->way->client && lacks_directory(state))
		fail(session, layer, "FATAL:  58P01: its directory is missing");
	/* Only the hint, in any language, tells this from a lack of memory. */
	else if (state != NULL && text_starts(state, "53200") &&
	    strstr(state, "max_locks_per_transaction") != NULL)
		fail(session, layer, "FATAL:  55P03: the lock table is full");
	else if ((state != NULL || layer == PROBE_SOCKET) &&
	    probe_login_try_next(session->way, state, session->tried))
		open_now(session);
	else
		fail(session, layer, message);
}

static void
go_on_opening(struct session *session)
{
	PostgresPollingStatusType status = PQconnectPoll(session->conn);
	int events = UV_READABLE;

	/* A Unix socket that cannot be connected fails in open_now(). */
	session->connected = true;
	if (status == PGRES_POLLING_FAILED) {
		opening_failed(session);
		return;
	}
	if (status == PGRES_POLLING_WRITING)
		events = UV_WRITABLE;
	if (poll_for(session, events) != 0) {
		fail(session, PROBE_SOCKET, "could not poll the socket");
		return;
	}
	if (status != PGRES_POLLING_OK)
		return;
	PQsetnonblocking(session->conn, 1);
	session->state = SESSION_IDLE;
	probe_login_succeeded(session->way);
	session->done(session->arg, session, PROBE_OK, NULL, NULL);
}

/* The query is over: hands out its result. */
static void
answer(struct session *session)
{
	PGresult *result = session->result;
	ExecStatusType status = PQresultStatus(result);
	const char *error = NULL;
	int layer = PROBE_OK;

	session->result = NULL;
	session->state = SESSION_IDLE;
	if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) {
		const char *state = PQresultErrorField(result,
		    PG_DIAG_SQLSTATE);
		const char *text = PQresultErrorField(result,
		    PG_DIAG_MESSAGE_PRIMARY);

		layer = state == NULL ? PROBE_SOCKET : PROBE_QUERY;
		if (state == NULL)
			set_error(session, PQresultErrorMessage(result));
		else
			shorten_format(session->error, sizeof(session->error),
			    "%s: %s", state, text == NULL ? "" : text);
		error = text_clean(session->error);
	}
	/* A FATAL is an answer, and the end of the connection. */
	if (PQstatus(session->conn) == CONNECTION_BAD)
		session_close(session);
	session->done(session->arg, session, layer, result, error);
	PQclear(result);
}

static void
go_on_reading(struct session *session)
{
	PGresult *result;

	while (!PQisBusy(session->conn)) {
		result = PQgetResult(session->conn);
		if (result == NULL) {
			if (session->result != NULL)
				answer(session);
			return;
		}
		/* Of several the last counts, but an error stays. */
		if (session->result != NULL && PQresultStatus(session->result)
		    == PGRES_FATAL_ERROR) {
			PQclear(result);
		} else {
			PQclear(session->result);
			session->result = result;
		}
		if (PQstatus(session->conn) == CONNECTION_BAD) {
			answer(session);
			return;
		}
	}
}

static void
on_poll(uv_poll_t *poll, int status, int events)
{
	struct session *session = poll->data;
	int flushed = 0;

	(void)events;
	if (session == NULL)
		return;
	if (session->state == SESSION_OPENING) {
		go_on_opening(session);
		return;
	}
	if (session->state == SESSION_BUSY)
		flushed = PQflush(session->conn);
	if (status < 0 || flushed < 0 || !PQconsumeInput(session->conn)) {
		/* A last word of the server may be in the buffer. */
		if (session->state == SESSION_BUSY)
			go_on_reading(session);
		if (session->state == SESSION_BUSY)
			fail(session, PROBE_SOCKET,
			    PQerrorMessage(session->conn));
		else if (session->state == SESSION_IDLE)
			session_close(session);
		return;
	}
	if (session->state == SESSION_BUSY) {
		if (poll_for(session, flushed == 1 ?
		    UV_READABLE | UV_WRITABLE : UV_READABLE) != 0) {
			fail(session, PROBE_SOCKET, "could not poll the "
			    "socket");
			return;
		}
		go_on_reading(session);
	} else if (PQstatus(session->conn) == CONNECTION_BAD)
		session_close(session);
}

/*
 * A client's own has the settings of the server, except for timeouts.  But it
 * is a superuser's, so it must fire no login trigger.
 */
static void
put_options(const struct session *session, unsigned major,
    char options[SESSION_OPTIONS_MAX])
{
	snprintf(options, SESSION_OPTIONS_MAX, "-c statement_timeout=0%s%s",
	    major >= 14 ? " -c idle_session_timeout=0" : "",
	    major >= 17 ? " -c transaction_timeout=0" : "");
	if (session->kind->overrides)
		postgres_session_options(major, SESSION_REPLICATION, options);
	if (major >= 17)
		text_append(options, SESSION_OPTIONS_MAX,
		    " -c event_triggers=off");
	if (session->kind->synchronous_commit == NULL)
		return;
	postgres_session_options(major, SESSION_SUPERUSER, options);
	text_append(options, SESSION_OPTIONS_MAX, " -c synchronous_commit=%s"
	    " -c lock_timeout=%d", session->kind->synchronous_commit, LOCK_MS);
}

static void
open_now(struct session *session)
{
	const struct postgres *pg = session->pg;
	const struct probe_login *way = session->way;
	bool has_passfile = !probe_login_has_own_role(way) &&
	    pg->agent_passfile[0] != '\0';
	char options[SESSION_OPTIONS_MAX];
	const struct sql_target target = { .host = probe_login_socket(way),
		.port = way->port, .database = probe_login_database(way),
		.user = probe_login_has_own_role(way) ? AGENT_ROLE :
		    pg->superuser,
		.passfile = has_passfile ? pg->agent_passfile : NULL,
		.password = has_passfile ? NULL : NO_PASSWORD,
		.name = session->kind->application_name, .options = options };

	session_close(session);
	put_options(session, pg->major, options);
	session->opened = monotime_now();
	session->conn = sql_start(&target);
	session->state = SESSION_OPENING;
	if (session->conn == NULL) {
		fail(session, PROBE_SOCKET, "out of memory");
		return;
	}
	if (PQstatus(session->conn) == CONNECTION_BAD)
		opening_failed(session);
	else if (poll_for(session, UV_WRITABLE) != 0)
		fail(session, PROBE_SOCKET, "could not poll the socket");
}

void
session_open(struct session *session, const struct postgres *pg,
    struct probe_login *way, const struct session_kind *kind)
{
	session->pg = pg;
	session->way = way;
	session->kind = kind;
	session->connected = false;
	memset(session->tried, 0, sizeof(session->tried));
	open_now(session);
}

void
session_query(struct session *session, const char *name, bool prepared,
    const char *sql, int param_count, const char *const *params)
{
	int sent, flushed;

	if (name != NULL && !prepared)
		sent = PQsendPrepare(session->conn, name, sql, 0, NULL);
	else if (name != NULL)
		sent = PQsendQueryPrepared(session->conn, name, param_count,
		    params, NULL, NULL, 0);
	else if (text_starts(sql, SQL_SEVERAL))
		sent = PQsendQuery(session->conn, sql);
	else
		sent = PQsendQueryParams(session->conn, sql, param_count,
		    NULL, params, NULL, NULL, 0);
	session->state = SESSION_BUSY;
	flushed = sent ? PQflush(session->conn) : -1;
	if (flushed < 0) {
		/* The server may have said why it closed. */
		if (sent && PQconsumeInput(session->conn))
			go_on_reading(session);
		if (session->state == SESSION_BUSY)
			fail(session, PROBE_SOCKET,
			    PQerrorMessage(session->conn));
		return;
	}
	if (poll_for(session, flushed == 1 ? UV_READABLE | UV_WRITABLE :
	    UV_READABLE) != 0)
		fail(session, PROBE_SOCKET, "could not poll the socket");
}
