/*
 * ui_host.c - checks that the Host header of a request is a name that no
 * outsider can control.
 */
#include "ui_host.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

/* Domains that are reserved or will never be assigned in the public DNS. */
#define PRIVATE_NAMES                                                          \
	"*.localhost, *.localdomain, *.local, *.internal, "                    \
	"*.home.arpa"

/*
 * Extracts the host from "host:port", without a trailing dot.  Returns false if
 * the address is invalid.
 */
static bool
host_of(const char *address, char host[ADDRESS_MAX_LEN + 1])
{
	char port[8], errmsg[ERRMSG_MAX];
	size_t len;

	if (conf_split_address(address, "80", host, ADDRESS_MAX_LEN + 1, port,
		sizeof(port), errmsg) != 0)
		return false;
	len = strlen(host);
	if (len > 1 && host[len - 1] == '.')
		host[len - 1] = '\0';
	return true;
}

static bool
is_host_of(const char *host, const char *address)
{
	char other[ADDRESS_MAX_LEN + 1];

	return host_of(address, other) && strcasecmp(host, other) == 0;
}

/* Returns true if host matches a list like "db.example.org, *.example.net". */
static bool
is_listed(const char *host, const char *names)
{
	size_t own = strlen(host), len;

	for (; *names != '\0'; names += len + strspn(names + len, ", ")) {
		len = strcspn(names, ", ");
		if (len == own && strncasecmp(host, names, len) == 0)
			return true;
		if (strncmp(names, "*.", 2) == 0 && own >= len &&
		    strncasecmp(host + own - (len - 1), names + 1, len - 1) ==
			0)
			return true;
	}
	return false;
}

bool
ui_host_is_allowed(const char *header, const char *own_name,
    const struct conf *conf, const struct state *state)
{
	char host[ADDRESS_MAX_LEN + 1];
	struct in_addr address;
	uint32_t i;

	if (header == NULL)
		return true;
	if (!host_of(header, host))
		return false;
	if (header[0] == '[' || strchr(host, '.') == NULL ||
	    inet_pton(AF_INET, host, &address) == 1 ||
	    is_listed(host, PRIVATE_NAMES) ||
	    is_listed(host, conf->http_names) || is_host_of(host, own_name) ||
	    is_host_of(host, conf->http) || is_host_of(host, conf->advertise))
		return true;
	for (i = 0; i < state->member_count; i++)
		if (is_host_of(host, state->members[i].address) ||
		    is_host_of(host, state->members[i].pg_address))
			return true;
	return false;
}
