/*
 * patroni.c - reads Patroni's view of a node from the data directory and from
 * Patroni's REST API.
 */
#include "takeover/patroni.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/http_get.h"

#define ASK_MS 1000

json_t *
patroni_dynamic(const char *data_dir)
{
	FILE *file = fopen(PATH_JOIN(data_dir, PATRONI_DYNAMIC), "re");
	json_t *dynamic;

	if (file == NULL)
		return NULL;
	dynamic = json_loadf(file, 0, NULL);
	(void)fclose(file);
	return dynamic;
}

bool
patroni_is_true(const json_t *value)
{
	static const char *const words[] = { "true", "on", "yes", "1",
		"quorum" };
	size_t i;

	for (i = 0;
	     json_is_string(value) && i < sizeof(words) / sizeof(words[0]); i++)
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
	static const char *const names[] = { "host", "port",
		"restore_command" };

	return first_set(json_object_get(dynamic, "standby_cluster"), names) !=
	    NULL;
}

/* ---- Patroni's REST API ---- */

json_t *
patroni_ask(const char *address)
{
	const struct http_fetch query = { .address = address,
		.path = "/patroni",
		.names_host = true,
		.timeout_ms = ASK_MS };
	char response[16384], ignored[ERRMSG_MAX];
	const char *body = http_get(&query, response, sizeof(response),
	    ignored);
	json_t *status = body != NULL ? json_loads(body, 0, NULL) : NULL;

	if (json_is_object(json_object_get(status, "patroni")))
		return status;
	json_decref(status);
	return NULL;
}

/*
 * Returns the wildcard address that corresponds to Patroni's "*", which covers
 * both IPv4 and IPv6 if the host has IPv6.
 */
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
	/* Patroni also accepts an IPv6 address without brackets. */
	else if (listen[0] != '[' && strchr(listen, ':') != port)
		snprintf(address, size, "[%.*s]%s", (int)(port - listen),
		    listen, port);
	else
		snprintf(address, size, "%s", listen);
}

bool
patroni_keeps_logical_slot(const json_t *dynamic, const char *name)
{
	const json_t *slot = json_object_get(patroni_permanent_slots(dynamic),
	    name);

	return json_object_get(slot, "plugin") != NULL;
}
