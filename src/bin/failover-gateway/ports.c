/*
 * ports.c - connects to the gateway's own ports, and checks where they lead.
 *
 * A check asks for GSSAPI encryption.  PostgreSQL and PgBouncer answer that with one
 * byte before any login, and unlike after a request for TLS, they log nothing if the
 * client then leaves.  While the connection is open, the gateway's own proxy must
 * list it, and HAProxy tells which server has it.
 */
#include "gateway.h"

#include <errno.h>
#include <string.h>

#include "core/shorten.h"
#include "haproxy_text.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "net/server_ca.h"

#define ANSWER_MS 3000
#define LINE_SIZE 1024

static const uint8_t gssenc_request[] = { 0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x30 };

/* ---- whose port it is ---- */

/* Finds the line of an answer that has the text.  Answers can be very long. */
static bool
find_line(const struct gateway *g, const char *socket_name, const char *command,
    const char *text, char line[LINE_SIZE])
{
	const int fd = proxy_connect(g, socket_name);
	FILE *answer = fd >= 0 ? fdopen(fd, "r") : NULL;
	bool is_found = false;

	if (answer == NULL) {
		file_close(fd);
		return false;
	}
	(void)file_write_all(fd, command, strlen(command));
	while (!is_found && fgets(line, LINE_SIZE, answer) != NULL)
		is_found = strstr(line, text) != NULL;
	(void)fclose(answer);
	return is_found;
}

/*
 * Finds an end of the connection on which an HAProxy passes the check on.  Its own
 * end is " backend=", and the other is in a line like " server=s1 (id=1) addr=IP:PORT".
 */
static bool
find_end(const struct gateway *g, const char *socket_name,
    const struct own_port *port, const char *which, char end[SERVER_TEXT_SIZE])
{
	char line[LINE_SIZE], id[32];

	return find_line(g, socket_name, "show sess\n",
		   PATH_FORMAT("%s fe=", port->source), line) &&
	    sscanf(line, "%31[0-9a-fx]", id) == 1 &&
	    find_line(g, socket_name, PATH_FORMAT("show sess %s\n", id), which,
		line) &&
	    sscanf(line, "%*[^)]) addr=%63s", end) == 1;
}

static int
find_in_pool(const struct gateway *g, const struct own_port *port, char *errmsg)
{
	char source[SERVER_TEXT_SIZE];
	int count;

	if (!find_end(g, FRONT_SOCKET, port, " backend=", source))
		memcpy(source, port->source, sizeof(source));
	count = pgbouncer_ask(g, "SHOW SOCKETS", POOL_ANSWER_MS, errmsg);
	for (int row = 0; row < count; row++)
		if (strcmp(PATH_FORMAT("%s:%s", pgbouncer_cell(row, "addr"),
			       pgbouncer_cell(row, "port")),
			source) == 0)
			return 0;
	return fail(errmsg,
	    "another program than the gateway's PgBouncer answers there");
}

static int
find_server(const struct gateway *g, const struct own_port *port,
    enum gateway_backend backend, char *errmsg)
{
	char server[SERVER_TEXT_SIZE];
	bool is_planned = false;

	if (!find_end(g, ADMIN_SOCKET, port, " server=", server))
		return fail(errmsg,
		    "another program than the gateway's HAProxy answers there");
	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++) {
		if (f->member[0] == '\0' ||
		    strcmp(PATH_FORMAT("%s:%u", f->postgres.ip,
			       f->postgres.port),
			server) != 0)
			continue;
		if (backend == BACKEND_PRIMARY &&
		    strcmp(f->member, g->known.news.primary) != 0)
			return fail(errmsg, "it leads to %s at %s", f->member,
			    server);
		is_planned |= (f->backends & 1U << backend) != 0;
	}
	return is_planned ? 0 : fail(errmsg, "it leads to %s", server);
}

/* ---- one check ---- */

/* The key "allow" always includes loopback, which reaches every local address. */
static int
begin(const struct gateway *g, struct own_port *port, char *errmsg)
{
	const char *host = port == &g->ports[PORT_BEHIND_POOL] ?
	    SERVER_ONLY_ADDRESS :
	    g->conf.host.text;
	const bool is_wildcard = host[strspn(host, "0.:")] == '\0';
	const bool is_ipv6 = strchr(host, ':') != NULL && !is_wildcard;
	const char *own = is_ipv6 ? "::1" : "127.0.0.1";
	struct sockaddr_storage storage;
	struct sockaddr *address = socket_address(own, 0, &storage);
	socklen_t len = sizeof(storage);

	port->result.tried_ms = g->now_ms;
	port->has_asked = false;
	port->fd = socket(address->sa_family,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	port->is_open = port->fd >= 0;
	if (!port->is_open || bind(port->fd, address, len) != 0 ||
	    getsockname(port->fd, address, &len) != 0)
		return fail(errmsg, "%m");
	/* Both families have the port in the same place. */
	shorten_format(port->source, sizeof(port->source), "%s:%u", own,
	    ntohs(((struct sockaddr_in *)address)->sin_port));
	socket_address(is_wildcard ? own : host, port->result.port, &storage);
	return connect(port->fd, address, len) == 0 || errno == EINPROGRESS ?
	    0 :
	    fail(errmsg, "%m");
}

/* Returns 1 once a server has answered, 0 until then, or -1. */
static int
converse(const struct gateway *g, struct own_port *port, char *errmsg)
{
	ssize_t len = -1;
	char answer;

	if (!port->is_open && begin(g, port, errmsg) != 0)
		return -1;
	if (!port->has_asked)
		port->has_asked = send(port->fd, gssenc_request,
				      sizeof(gssenc_request), 0) > 0;
	if (port->has_asked)
		len = recv(port->fd, &answer, 1, 0);
	if (len > 0 && (answer == 'G' || answer == 'N'))
		return 1;
	if (len > 0)
		return fail(errmsg, "what answers there is not PostgreSQL");
	if (len == 0 || errno == ECONNRESET || errno == EPIPE)
		return fail(errmsg,
		    "connections are closed at once, as beyond max_clients");
	if (errno != EAGAIN)
		return fail(errmsg, "%m");
	return g->now_ms - port->result.tried_ms < ANSWER_MS ?
	    0 :
	    fail(errmsg, "no server answers there");
}

static void
end(struct own_port *port, const char *error)
{
	if (port->is_open)
		file_close(port->fd);
	port->is_open = false;
	port->has_passed = error == NULL;
	endpoint_note(&port->result, error);
}

static void
check(struct gateway *g, enum port_kind kind)
{
	struct own_port *port = &g->ports[kind];
	const struct proxy *proxy = kind == PORT_POOLED ? &g->pgbouncer :
							  &g->haproxy;
	const bool is_doubtful = !port->has_passed || proxy->error[0] != '\0' ||
	    proxy->started_ms >= port->result.tried_ms;
	char errmsg[ERRMSG_MAX];
	int result;

	if (!port->is_open && port->result.tried_ms != 0 &&
	    g->now_ms - port->result.tried_ms <
		(is_doubtful ? PROBE_AGAIN_MS : PROBE_EVERY_MS))
		return;
	result = converse(g, port, errmsg);
	if (result == 0)
		return;
	if (result > 0 && kind == PORT_POOLED)
		result = find_in_pool(g, port, errmsg);
	else if (result > 0)
		result = find_server(g, port,
		    kind == PORT_STANDBYS ? BACKEND_STANDBYS : BACKEND_PRIMARY,
		    errmsg);
	end(port, result != 0 ? errmsg : NULL);
}

/* That is a problem already, and a check would only wait in HAProxy's queue. */
static bool
is_primary_unreachable(const struct gateway *g)
{
	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++)
		if (f->member[0] != '\0' &&
		    (f->backends & 1U << BACKEND_PRIMARY) != 0)
			return f->postgres.failing_ms != 0;
	return false;
}

void
ports_turn(struct gateway *g)
{
	static char checked_for[SERVER_TEXT_SIZE + 24];
	const unsigned numbers[PORT_KINDS] = { g->conf.direct_port,
		g->conf.pool ? g->conf.port : 0,
		g->conf.pool ? g->conf.direct_port : 0, g->conf.read_port };
	const struct gateway_news *news = &g->known.news;
	const char *server = g->plans[BACKEND_PRIMARY].open;
	const char *goal = PATH_FORMAT("%s%llu", server,
	    (unsigned long long)news->epoch);
	const bool waits = server[0] == '\0' || g->wants_pause ||
	    is_primary_unreachable(g);
	bool all_pass = true;

	for (int kind = 0; kind < PORT_KINDS; kind++) {
		struct own_port *port = &g->ports[kind];

		/* A result says nothing about another primary, or about a pause. */
		if (waits || strcmp(goal, checked_for) != 0) {
			end(port, NULL);
			*port = (struct own_port){
				.result.port = numbers[kind]
			};
		}
		if (!waits && numbers[kind] != 0)
			check(g, kind);
		all_pass &= port->has_passed || numbers[kind] == 0;
	}
	shorten_copy(checked_for, sizeof(checked_for), goal);
	g->report.checks_ports = true;
	g->report.reached_epoch = all_pass ? (json_int_t)news->epoch : 0;
	g->report.reached_id = all_pass ? g->writer_id : 0;
}
