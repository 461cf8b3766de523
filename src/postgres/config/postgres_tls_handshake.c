/*
 * postgres_tls_handshake.c - tests TLS to the members' servers with libpq.
 *
 * Each connection is closed before the startup packet.  The test therefore
 * needs no password, pg_hba.conf rule or free walsender, and works before a
 * node is a member.
 */
#include "postgres/postgres_tls.h"

#include <libpq-fe.h>
#include <limits.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <string.h>

#include "core/state.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "postgres/postgres_conninfo.h"

#define OWN_SERVER_MS 3000

json_t *
tls_servers_json(const struct state *state)
{
	json_t *object = json_object();
	const struct member *member;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		member = &state->members[i];
		if (member->has_data &&
		    (member->phase == MEMBER_READY ||
			member->phase == MEMBER_WATCHED))
			json_object_set_new(object, member->name,
			    control_text(member->pg_address));
	}
	return object;
}

void
tls_servers_from_json(struct tls_servers *servers, json_t *object)
{
	struct tls_server *server;
	const char *name;
	json_t *address;

	servers->count = 0;
	json_object_foreach(object, name, address) {
		if (servers->count == MEMBERS_MAX || !json_is_string(address))
			continue;
		server = &servers->each[servers->count++];
		memset(server, 0, sizeof(*server));
		snprintf(server->name, sizeof(server->name), "%s", name);
		snprintf(server->address, sizeof(server->address), "%s",
		    json_string_value(address));
	}
}

static PGconn *
start_connection(const struct postgres *pg, struct tls_server *server)
{
	char conninfo[POSTGRES_CONNINFO_MAX];

	server->result = HANDSHAKE_FAILED;
	server->days_left = INT_MAX;
	if (postgres_conninfo_of(pg, server->address, "failoverd_check",
		conninfo, server->error) != 0)
		return NULL;
	server->result = HANDSHAKE_NO_ANSWER;
	fail(server->error, "PostgreSQL on %s does not answer at %s",
	    server->name, server->address);
	return PQconnectStart(conninfo);
}

static void
note_success(const struct postgres *pg, struct tls_server *server, PGconn *conn)
{
	const SSL *ssl = PQsslStruct(conn, "OpenSSL");
	STACK_OF(X509) * chain;
	int i, days, seconds;

	server->result = HANDSHAKE_OK;
	if (ssl != NULL && server->presented != NULL)
		*server->presented = SSL_get1_peer_certificate(ssl);
	if (ssl == NULL || SSL_get_verify_mode(ssl) == SSL_VERIFY_NONE)
		return;
	chain = SSL_get0_verified_chain(ssl);
	server->names_this_host = sk_X509_num(chain) > 0 &&
	    postgres_tls_names_host(sk_X509_value(chain, 0), pg->host);
	for (i = 0; i < sk_X509_num(chain); i++)
		if (ASN1_TIME_diff(&days, &seconds, NULL,
			X509_get0_notAfter(sk_X509_value(chain, i))) == 1 &&
		    days < server->days_left)
			server->days_left = days;
}

/*
 * Records libpq's error.  libpq reports one error for each address of the host,
 * and the last one is used.
 */
static void
note_failure(struct tls_server *server, const PGconn *conn)
{
	const char *text = PQerrorMessage(conn), *next;

	while ((next = strstr(text, " failed: ")) != NULL)
		text = next + strlen(" failed: ");
	fail(server->error, "could not connect to %s at %s: %.*s", server->name,
	    server->address, (int)strcspn(text, "\n"), text);
}

/*
 * Returns true if the server closed the connection.  It may just be shutting
 * down, which does not mean that its TLS setup is wrong.
 */
static bool
was_cut_off(const PGconn *conn)
{
	return strstr(PQerrorMessage(conn), "closed the connection") != NULL ||
	    strstr(PQerrorMessage(conn), "SSL SYSCALL") != NULL;
}

/*
 * Advances a handshake.  fd is set to the next event to wait for, or to -1 when
 * the handshake is over.
 */
static void
advance(const struct postgres *pg, struct tls_server *server, PGconn *conn,
    struct pollfd *fd)
{
	const bool negotiating = PQstatus(conn) == CONNECTION_SSL_STARTUP;
	const PostgresPollingStatusType step = PQconnectPoll(conn);

	fd->fd = -1;
	if (step == PGRES_POLLING_FAILED) {
		note_failure(server, conn);
		if (negotiating && !was_cut_off(conn))
			server->result = HANDSHAKE_FAILED;
	} else if (PQstatus(conn) != CONNECTION_SSL_STARTUP && PQsslInUse(conn))
		note_success(pg, server, conn);
	else {
		fd->fd = PQsocket(conn);
		fd->events = step == PGRES_POLLING_READING ? POLLIN : POLLOUT;
	}
}

static bool
await_any(struct pollfd *fds, unsigned count, monotime_t end)
{
	const int64_t left_ms = monotime_diff_ms(end, monotime_now());
	bool open = false;
	unsigned i;

	for (i = 0; i < count; i++) {
		open = open || fds[i].fd >= 0;
		fds[i].revents = 0;
	}
	return open && left_ms > 0 && poll(fds, count, (int)left_ms) != 0;
}

const struct tls_server *
postgres_tls_handshake(const struct postgres *pg, struct tls_servers *servers,
    int timeout_ms)
{
	const monotime_t end = monotime_add_ms(monotime_now(), timeout_ms);
	const unsigned count = servers->count;
	struct pollfd fds[MEMBERS_MAX];
	PGconn *conns[MEMBERS_MAX];
	unsigned i;

	for (i = 0; i < count; i++) {
		conns[i] = start_connection(pg, &servers->each[i]);
		fds[i] = (struct pollfd){ .fd = -1, .events = POLLOUT };
		if (PQstatus(conns[i]) != CONNECTION_BAD)
			fds[i].fd = PQsocket(conns[i]);
		else if (conns[i] != NULL)
			note_failure(&servers->each[i], conns[i]);
	}
	while (await_any(fds, count, end))
		for (i = 0; i < count; i++)
			if (fds[i].revents != 0)
				advance(pg, &servers->each[i], conns[i],
				    &fds[i]);
	for (i = 0; i < count; i++)
		PQfinish(conns[i]);
	for (i = 0; i < count; i++)
		if (servers->each[i].result == HANDSHAKE_FAILED ||
		    (servers->each[i].must_answer &&
			servers->each[i].result == HANDSHAKE_NO_ANSWER))
			return &servers->each[i];
	return NULL;
}

X509 *
postgres_tls_presented(const struct postgres *pg)
{
	struct tls_servers servers = { .count = 1 };
	struct tls_server *own = servers.each;
	char file[CONF_PATH_MAX], path[TLS_PATH_MAX];
	struct postgres client = *pg;
	X509 *certificate = NULL;
	FILE *in;

	client.tls = (struct replication_tls){ .offered = SSLMODE_REQUIRE };
	own->presented = &certificate;
	text_append(own->address, sizeof(own->address),
	    strchr(pg->host, ':') != NULL ? "[%s]:%s" : "%s:%s", pg->host,
	    pg->port);
	(void)postgres_tls_handshake(&client, &servers, OWN_SERVER_MS);
	if (certificate != NULL || own->result == HANDSHAKE_FAILED)
		return certificate;
	postgres_user_value(pg, "ssl_cert_file", "server.crt", file,
	    sizeof(file));
	in = fopen(postgres_tls_is_issued(pg) ?
		TLS_ISSUED_PATH(pg) :
		postgres_tls_path(pg, file, path),
	    "re");
	if (in != NULL) {
		certificate = PEM_read_X509(in, NULL, NULL, NULL);
		fclose(in);
	}
	return certificate;
}
