/*
 * http_limiter.h - limits HTTP connections by closing an old one when a new one
 * arrives.
 *
 * A client can avoid the idle timeout by sending a byte now and then.  If new
 * connections were refused at the limit, such clients would lock out the health
 * checks of a load balancer.  An old connection is therefore closed instead.
 */
#ifndef FAILOVERD_HTTP_LIMITER_H
#define FAILOVERD_HTTP_LIMITER_H

#include <netinet/in.h>
#include <sys/socket.h>

#define HTTP_CONNECTIONS_MAX 64
#define HTTP_PER_HOST_MAX    16

struct http_limiter { /* initially all zero */
	unsigned count;
	struct http_client {
		int fd;
		/* an IPv4 address uses the first four bytes */
		struct in6_addr host;
	} clients[HTTP_CONNECTIONS_MAX]; /* oldest first */
};

/*
 * Registers a new connection.  If a limit is reached, shuts down the oldest
 * connection of the host with the most connections.  The owner of that socket
 * must still close it.
 */
void http_limiter_add(struct http_limiter *limiter, int fd,
    const struct sockaddr *from);
/* Unregisters a connection.  Must be called before its socket is closed. */
void http_limiter_remove(struct http_limiter *limiter, int fd);

#endif
