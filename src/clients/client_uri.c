/*
 * client_uri.c - chooses the servers and timeouts of a connection string, and
 * prints the parts of a URI.
 */
#include "clients/client_uri.h"

#include <string.h>

#include "lib/ip_address.h"
#include "lib/json_text.h"

/*
 * Client timeouts are derived from the setting "detect", but never from a value
 * below this one, which is the setting's default.
 */
#define DETECT_MIN_MS 1500
/* HAProxy holds a new connection for 30 s while there is no primary. */
#define PROXY_CONNECT_S 35

#define UNRESERVED                                                             \
	"abcdefghijklmnopqrstuvwxyz"                                           \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~"

/* ---- servers and timeouts ---- */

void
client_add_server(struct client_target *target, const char *host,
    json_int_t port)
{
	json_array_append_new(target->servers,
	    json_pack("{s:s,s:I}", "host", host, "port", port));
}

const char *
client_why_left_out(const struct client_target *target, const json_t *node)
{
	if (strcmp(json_text(node, "role"), "primary") == 0)
		return NULL;
	if (json_object_get(json_object_get(node, "tags"), "apply_delay") !=
	    NULL)
		return "it has the tag apply_delay";
	return target->read_only ?
	    json_string_value(json_object_get(node, "unreadable")) :
	    NULL;
}

void
client_choose_servers(struct client_target *target, const json_t *status,
    bool all_nodes)
{
	const json_t *ip = json_object_get(status, "virtual_ip"), *node;
	const char *host = json_string_value(json_object_get(ip, "address"));
	size_t i;

	if (host != NULL && !all_nodes) {
		target->route = ROUTE_VIRTUAL_IP;
		client_add_server(target, host, json_number_of(ip, "port"));
		return;
	}
	json_array_foreach(json_object_get(status, "nodes"), i, node) {
		host = json_string_value(json_object_get(node, "host"));
		if (host != NULL && client_why_left_out(target, node) == NULL &&
		    strcmp(json_text(node, "role"), "witness") != 0)
			client_add_server(target, host,
			    json_number_of(node, "port"));
	}
}

static bool
is_remote_proxy(const struct client_target *target)
{
	const char *host = client_server_host(target, 0);

	return target->route == ROUTE_PROXY && !ip_is_loopback(host) &&
	    strcmp(host, "localhost") != 0;
}

void
client_choose_times(struct client_target *target, int64_t detect_ms, bool bulk)
{
	const int ms = detect_ms > DETECT_MIN_MS ? (int)detect_ms :
						   DETECT_MIN_MS;

	target->connect_s = (ms + 999) / 1000;
	if (target->route == ROUTE_PROXY && target->connect_s < PROXY_CONNECT_S)
		target->connect_s = PROXY_CONNECT_S;
	target->probe_s = (ms + 3999) / 4000;
	/*
	 * tcp_user_timeout must span two keepalives, or a single lost packet
	 * would terminate a session.  A proxy on the client's host, or the next
	 * holder of a virtual IP, resets the connection instead.  A proxy
	 * elsewhere may not, and can be lost itself.
	 */
	if ((target->route == ROUTE_NODES || is_remote_proxy(target)) && !bulk)
		target->unacknowledged_ms = ms + 1000;
}

const char *
client_server_host(const struct client_target *target, size_t i)
{
	return json_text(json_array_get(target->servers, i), "host");
}

int
client_server_port(const struct client_target *target, size_t i)
{
	return (int)json_number_of(json_array_get(target->servers, i), "port");
}

/* ---- the parts of a URI ---- */

bool
uri_is_unreserved(const char *text)
{
	return text[strspn(text, UNRESERVED)] == '\0';
}

void
uri_put_escaped(FILE *out, const char *text, const char *keep)
{
	for (; *text != '\0'; text++)
		if (strchr(UNRESERVED, *text) != NULL ||
		    strchr(keep, *text) != NULL)
			fputc(*text, out);
		else
			fprintf(out, "%%%02X", (unsigned char)*text);
}

void
uri_put_scheme(FILE *out, const struct client_target *target,
    const char *scheme)
{
	fprintf(out, "%s://", scheme);
	if (target->user != NULL) {
		uri_put_escaped(out, target->user, "");
		fputc('@', out);
	}
}

void
uri_put_servers(FILE *out, const struct client_target *target, bool escape_zone)
{
	for (size_t i = 0; i < json_array_size(target->servers); i++) {
		const char *host = client_server_host(target, i);
		bool ipv6 = strchr(host, ':') != NULL;

		fprintf(out, "%s%s", i > 0 ? "," : "", ipv6 ? "[" : "");
		uri_put_escaped(out, host, escape_zone ? ":" : ":%");
		fprintf(out, "%s:%d", ipv6 ? "]" : "",
		    client_server_port(target, i));
	}
}

void
uri_put_base(FILE *out, const struct client_target *target)
{
	uri_put_scheme(out, target, "postgresql");
	uri_put_servers(out, target, true);
	fputc('/', out);
	uri_put_escaped(out, target->dbname, "");
}

void
uri_put_search(FILE *out, const struct client_target *target, char separator)
{
	/* "read-write" refuses a role that is read-only by default. */
	const char *writer = target->libpq >= 14 ? "primary" : "read-write";

	fprintf(out, "%ctarget_session_attrs=%s&connect_timeout=%d", separator,
	    target->read_only ? "prefer-standby" : writer, target->connect_s);
	if (target->read_only && target->route == ROUTE_NODES &&
	    target->libpq >= 16)
		fputs("&load_balance_hosts=random", out);
}

void
uri_put_options(FILE *out, const struct client_target *target, char separator)
{
	uri_put_search(out, target, separator);
	fprintf(out,
	    "&keepalives_idle=%d&keepalives_interval=%d&keepalives_count=%d",
	    target->probe_s, target->probe_s, CLIENT_KEEPALIVE_COUNT);
	if (target->unacknowledged_ms > 0)
		fprintf(out, "&tcp_user_timeout=%d", target->unacknowledged_ms);
}

void
uri_put_libpq(FILE *out, const struct client_target *target)
{
	uri_put_base(out, target);
	uri_put_options(out, target, '?');
}
