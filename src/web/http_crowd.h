/*
 * http_crowd.h - makes room on the HTTP port for a new connection.
 *
 * A client can keep a connection from being idle with a byte now and then.  If
 * new connections were refused at the limit, such clients would shut out the
 * health checks of a load balancer.  So an old connection is ended instead.
 */
#ifndef FAILOVERD_HTTP_CROWD_H
#define FAILOVERD_HTTP_CROWD_H

#include <netinet/in.h>
#include <sys/socket.h>

#define HTTP_CONNECTIONS_MAX	64
#define HTTP_PER_HOST_MAX	16

struct http_crowd {		/* all zero at first */
	unsigned count;
	struct http_client {
		int fd;
		struct in6_addr host;	/* IPv4 in its first bytes */
	} clients[HTTP_CONNECTIONS_MAX];	/* the oldest first */
};

/*
 * Notes a new connection.  At a limit it shuts down the oldest connection of the
 * host that has most; the owner of that socket still closes it.
 */
void	http_crowd_add(struct http_crowd *crowd, int fd,
	    const struct sockaddr *from);
/* Before a socket is closed. */
void	http_crowd_remove(struct http_crowd *crowd, int fd);

#endif
