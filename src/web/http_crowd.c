/*
 * http_crowd.c - chooses which HTTP connection to close in favor of a new one.
 */
#include "http_crowd.h"

#include <stdbool.h>
#include <string.h>

static struct in6_addr
host_of(const struct sockaddr *from)
{
	struct in6_addr host = IN6ADDR_ANY_INIT;
	const void *any = from;

	if (from->sa_family == AF_INET6)
		host = ((const struct sockaddr_in6 *)any)->sin6_addr;
	else if (from->sa_family == AF_INET)
		memcpy(&host, &((const struct sockaddr_in *)any)->sin_addr,
		    sizeof(struct in_addr));
	return host;
}

static unsigned
count_from(const struct http_crowd *crowd, const struct in6_addr *host)
{
	unsigned count = 0;

	for (unsigned i = 0; i < crowd->count; i++)
		count += memcmp(&crowd->clients[i].host, host,
		    sizeof(*host)) == 0;
	return count;
}

/*
 * Returns the socket to close before the host may open another connection, or
 * -1 if no limit has been reached.
 */
static int
choose(const struct http_crowd *crowd, const struct in6_addr *host)
{
	const bool at_own_limit = count_from(crowd, host) >= HTTP_PER_HOST_MAX;
	unsigned most = 0;
	int fd = -1;

	if (!at_own_limit && crowd->count < HTTP_CONNECTIONS_MAX)
		return -1;
	for (unsigned i = 0; i < crowd->count; i++) {
		const struct http_client *client = &crowd->clients[i];
		const unsigned count = count_from(crowd, &client->host);

		if (count > most && (!at_own_limit ||
		    memcmp(&client->host, host, sizeof(*host)) == 0)) {
			most = count;
			fd = client->fd;
		}
	}
	return fd;
}

void
http_crowd_add(struct http_crowd *crowd, int fd, const struct sockaddr *from)
{
	const struct http_client client = { fd, host_of(from) };
	const int old = choose(crowd, &client.host);

	if (old != -1) {
		(void)shutdown(old, SHUT_RDWR);
		http_crowd_remove(crowd, old);
	}
	if (crowd->count < HTTP_CONNECTIONS_MAX)
		crowd->clients[crowd->count++] = client;
}

void
http_crowd_remove(struct http_crowd *crowd, int fd)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < crowd->count; i++)
		if (crowd->clients[i].fd != fd)
			crowd->clients[kept++] = crowd->clients[i];
	crowd->count = kept;
}
