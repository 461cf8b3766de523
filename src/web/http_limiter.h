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
#include <stdint.h>
#include <sys/socket.h>

#define HTTP_CONNECTIONS_MAX 64
#define HTTP_PER_HOST_MAX    16
#define HTTP_REQUEST_MS	     30000

struct http_limiter { /* initially all zero */
	unsigned count;
	struct http_client {
		int fd;
		/* an IPv4 address uses the first four bytes */
		struct in6_addr host;
		uint64_t since_ms; /* of the connection, or its last answer */
	} clients[HTTP_CONNECTIONS_MAX]; /* oldest first */
};

/*
 * Registers a new connection.  If a limit is reached, shuts down the oldest
 * connection of the host with the most connections.  The owner of that socket
 * must still close it.
 */
void http_limiter_add(struct http_limiter *limiter, int fd,
    const struct sockaddr *from, uint64_t now_ms);
/*
 * Shuts down the connections that have completed no request for HTTP_REQUEST_MS.
 * answered_fd has just completed one, or is -1.
 */
void http_limiter_expire(struct http_limiter *limiter, int answered_fd,
    uint64_t now_ms);
/* Unregisters a connection.  Must be called before its socket is closed. */
void http_limiter_remove(struct http_limiter *limiter, int fd);

#endif
