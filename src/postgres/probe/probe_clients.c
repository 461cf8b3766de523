/*
 * probe_clients.c - opens a session to each database in turn, as a client
 * would.  login_check.c evaluates the results.
 */
#include "probe_clients.h"

#include <stdio.h>
#include <string.h>

#include "lib/clock.h"

static void
open_session(struct clients *clients)
{
	static const struct session_kind kind = { "failoverd_client", NULL };

	session_open(&clients->session, clients->pg, &clients->way, &kind);
}

/*
 * Returns the error without the socket path, which libpq puts before errors
 * that have no SQLSTATE.
 */
static const char *
reason_in(const char *error)
{
	static const char end[] = "\" failed: ";
	const char *at = probe_error_is(error, "08006") ? strstr(error, end) :
							  NULL;

	return at != NULL ? at + strlen(end) : error;
}

/* PostgreSQL reports this setting to a new session from version 14 on. */
static bool
is_read_only(const struct session *session)
{
	const char *value = PQparameterStatus(session->conn,
	    "default_transaction_read_only");

	return value != NULL && strcmp(value, "on") == 0;
}

static void
on_session(void *arg, struct session *session, int layer,
    const PGresult *result, const char *error)
{
	struct clients *clients = arg;
	enum login_result login = layer == PROBE_OK ?
	    LOGIN_ADMITTED :
	    login_classify(error, session->connected);

	(void)result;
	if (login == LOGIN_ADMITTED && is_read_only(session))
		clients->read_only_count++;
	session_close(session);
	clients->round.count[login]++;
	if (login == LOGIN_ADMITTED) {
		clients->socket_missing = way_is_own_socket(&clients->way);
		snprintf(clients->socket_dir, sizeof(clients->socket_dir),
		    "%.*s", TEXT_MAX_LEN, clients->way.sockets[1]);
	} else if (login != LOGIN_OTHER)
		snprintf(clients->error, sizeof(clients->error), "%.*s",
		    TEXT_MAX_LEN, reason_in(error));
	if (way_choose_database(&clients->way, ++clients->database)) {
		open_session(clients);
		return;
	}
	clients->read_only = clients->read_only_count > 0 &&
	    clients->read_only_count == clients->round.count[LOGIN_ADMITTED];
	login_note(&clients->check, &clients->round, monotime_now());
}

static bool
is_due(const struct clients *clients, const struct sample *sample,
    monotime_t now)
{
	int64_t since_ms = monotime_diff_ms(now, clients->round_began);

	if (monotime_is_never(clients->round_began) ||
	    sample->loaded_us != clients->loaded_us)
		return true;
	/* Give a slow server time to finish the current round of logins. */
	if (clients->session.state != SESSION_CLOSED)
		return since_ms >= LOGIN_ROUND_MS;
	return since_ms >= login_pause_ms(&clients->check);
}

void
clients_poll(struct clients *clients, const struct session_way *way,
    const struct sample *sample, monotime_t now)
{
	if (!is_due(clients, sample, now))
		return;
	clients->loaded_us = sample->loaded_us;
	clients->round_began = now;
	clients->round = (struct login_round){ .role = (uint8_t)sample->role,
		.lsn = sample->role == PG_ROLE_PRIMARY ? sample->flush_lsn :
							 sample->replay_lsn };
	clients->database = clients->read_only_count = 0;
	way_as_client(&clients->way, way);
	open_session(clients);
}

void
clients_forget(struct clients *clients)
{
	session_close(&clients->session);
	clients->round_began = monotime_never();
	clients->read_only = false;
	login_forget(&clients->check);
}

void
clients_init(struct clients *clients, uv_loop_t *loop,
    const struct postgres *pg)
{
	memset(clients, 0, sizeof(*clients));
	clients->pg = pg;
	session_init(&clients->session, loop, on_session, clients);
}
