/*
 * patroni.c - what Patroni says of a node.
 */
#include "takeover/patroni.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#define PORT	"8008"
#define ASK_MS	1000

json_t *
patroni_dynamic(const char *data_dir)
{
	char path[CONF_PATH_MAX + 32];
	json_t *dynamic;
	FILE *file;

	snprintf(path, sizeof(path), "%s/" PATRONI_DYNAMIC, data_dir);
	file = fopen(path, "re");
	if (file == NULL)
		return NULL;
	dynamic = json_loadf(file, 0, NULL);
	(void)fclose(file);
	return dynamic;
}

bool
patroni_is_true(const json_t *value)
{
	static const char *const words[] = { "true", "on", "yes", "1", "quorum" };
	size_t i;

	for (i = 0; json_is_string(value) && i < sizeof(words) / sizeof(words[0]);
	    i++)
		if (strcasecmp(json_string_value(value), words[i]) == 0)
			return true;
	return json_is_true(value) || json_integer_value(value) != 0;
}

bool
patroni_is_set(const json_t *value)
{
	return json_is_true(value) || json_number_value(value) != 0 ||
	    json_string_length(value) > 0 || json_array_size(value) > 0 ||
	    json_object_size(value) > 0;
}

bool
patroni_integer(const json_t *value, long long *number)
{
	const char *text = json_string_value(value);
	double real = json_number_value(value);
	char *end;

	*number = json_integer_value(value);
	if (text != NULL) {
		*number = strtoll(text, &end, 0);
		if (*end != '.')
			return end != text && end[strspn(end, " ")] == '\0';
		real = strtod(text, NULL);
	} else if (!json_is_real(value))
		return json_is_integer(value);
	if (real < -1e18 || real > 1e18)
		return false;
	*number = (long long)(real < 0 ? real - 0.5 : real + 0.5);
	return true;
}

static json_t *
first_set(const json_t *section, const char *const names[3])
{
	size_t i;

	for (i = 0; i < 3; i++)
		if (patroni_is_set(json_object_get(section, names[i])))
			return json_object_get(section, names[i]);
	return NULL;
}

json_t *
patroni_permanent_slots(const json_t *dynamic)
{
	static const char *const names[] = { "permanent_replication_slots",
		"permanent_slots", "slots" };

	return first_set(dynamic, names);
}

bool
patroni_is_standby_cluster(const json_t *dynamic)
{
	static const char *const names[] = { "host", "port", "restore_command" };

	return first_set(json_object_get(dynamic, "standby_cluster"), names) !=
	    NULL;
}

/* ---- its REST interface ---- */

static int
connect_within(const struct addrinfo *address, int timeout_ms)
{
	struct pollfd connected = { .events = POLLOUT };
	int error = 0;
	socklen_t len = sizeof(error);

	connected.fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0);
	if (connected.fd == -1)
		return -1;
	if (connect(connected.fd, address->ai_addr, address->ai_addrlen) == 0 ||
	    (errno == EINPROGRESS && poll(&connected, 1, timeout_ms) == 1 &&
	    getsockopt(connected.fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 &&
	    error == 0))
		return connected.fd;
	(void)close(connected.fd);
	return -1;
}

json_t *
patroni_ask(const char *address)
{
	static const char request[] = "GET /patroni HTTP/1.0\r\n\r\n";
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	char host[ADDRESS_MAX_LEN + 1], port[16], answer[16384];
	struct pollfd readable = { .events = POLLIN };
	struct addrinfo *found = NULL;
	const char *body;
	json_t *said;
	size_t len = 0;
	ssize_t n = 1;

	if (conf_split_address(address, PORT, host, sizeof(host), port,
	    sizeof(port), answer) != 0 || getaddrinfo(host, port, &hints,
	    &found) != 0)
		return NULL;
	readable.fd = connect_within(found, ASK_MS);
	freeaddrinfo(found);
	if (readable.fd == -1)
		return NULL;
	if (send(readable.fd, request, sizeof(request) - 1, MSG_NOSIGNAL) > 0)
		while (n > 0 && len < sizeof(answer) - 1 &&
		    poll(&readable, 1, ASK_MS) == 1) {
			n = read(readable.fd, answer + len, sizeof(answer) - 1 - len);
			len += n > 0 ? (size_t)n : 0;
		}
	(void)close(readable.fd);
	answer[len] = '\0';
	body = strstr(answer, "\r\n\r\n");
	said = body != NULL ? json_loads(body, 0, NULL) : NULL;
	if (json_is_object(json_object_get(said, "patroni")))
		return said;
	json_decref(said);
	return NULL;
}

/* Patroni listens on "*" with both IPv4 and IPv6 if the host has IPv6. */
static const char *
every_address(void)
{
	const struct sockaddr_in6 loopback = { .sin6_family = AF_INET6,
		.sin6_addr = IN6ADDR_LOOPBACK_INIT };
	const int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool has_ipv6 = false;

	if (fd != -1) {
		has_ipv6 = bind(fd, (const struct sockaddr *)&loopback,
		    sizeof(loopback)) == 0;
		(void)close(fd);
	}
	return has_ipv6 ? "[::]" : "0.0.0.0";
}

void
patroni_listen_address(const char *listen, char address[ADDRESS_MAX_LEN + 1])
{
	const char *port = strrchr(listen, ':');
	const size_t size = ADDRESS_MAX_LEN + 1;

	if (port == listen || (listen[0] == '*' && port == listen + 1))
		snprintf(address, size, "%s%s", every_address(), port);
	/* Patroni takes an IPv6 address without brackets too. */
	else if (listen[0] != '[' && strchr(listen, ':') != port)
		snprintf(address, size, "[%.*s]%s", (int)(port - listen), listen,
		    port);
	else
		snprintf(address, size, "%s", listen);
}
