/*
 * http_limiter.c - chooses which HTTP connection to close in favor of a new
 * one.
 */
#include "http_limiter.h"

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
count_from(const struct http_limiter *limiter, const struct in6_addr *host)
{
	unsigned count = 0;

	for (unsigned i = 0; i < limiter->count; i++)
		count += memcmp(&limiter->clients[i].host, host,
			     sizeof(*host)) == 0;
	return count;
}

/*
 * Returns the socket to close before the host may open another connection, or
 * -1 if no limit has been reached.
 */
static int
choose(const struct http_limiter *limiter, const struct in6_addr *host)
{
	const bool at_own_limit = count_from(limiter, host) >=
	    HTTP_PER_HOST_MAX;
	unsigned most = 0;
	int fd = -1;

	if (!at_own_limit && limiter->count < HTTP_CONNECTIONS_MAX)
		return -1;
	for (unsigned i = 0; i < limiter->count; i++) {
		const struct http_client *client = &limiter->clients[i];
		const unsigned count = count_from(limiter, &client->host);

		if (count > most &&
		    (!at_own_limit ||
			memcmp(&client->host, host, sizeof(*host)) == 0)) {
			most = count;
			fd = client->fd;
		}
	}
	return fd;
}

void
http_limiter_add(struct http_limiter *limiter, int fd,
    const struct sockaddr *from, uint64_t now_ms)
{
	const struct http_client client = { fd, host_of(from), now_ms };
	const int old = choose(limiter, &client.host);

	if (old != -1) {
		(void)shutdown(old, SHUT_RDWR);
		http_limiter_remove(limiter, old);
	}
	if (limiter->count < HTTP_CONNECTIONS_MAX)
		limiter->clients[limiter->count++] = client;
}

void
http_limiter_expire(struct http_limiter *limiter, int answered_fd,
    uint64_t now_ms)
{
	for (unsigned i = 0; i < limiter->count; i++)
		if (limiter->clients[i].fd == answered_fd)
			limiter->clients[i].since_ms = now_ms;
		else if (now_ms - limiter->clients[i].since_ms >
		    HTTP_REQUEST_MS)
			(void)shutdown(limiter->clients[i].fd, SHUT_RDWR);
}

void
http_limiter_remove(struct http_limiter *limiter, int fd)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < limiter->count; i++)
		if (limiter->clients[i].fd != fd)
			limiter->clients[kept++] = limiter->clients[i];
	limiter->count = kept;
}
