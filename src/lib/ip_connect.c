/*
 * ip_connect.c - opens a TCP connection for code that may block.
 */
#include "lib/ip_address.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"

int
ip_connect(const struct addrinfo *list, int timeout_ms)
{
	for (; list != NULL; list = list->ai_next) {
		const int fd = socket(list->ai_family,
		    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
		struct pollfd writable = { .fd = fd, .events = POLLOUT };
		int error = ETIMEDOUT;
		socklen_t len = sizeof(error);

		if (fd < 0)
			continue;
		if (connect(fd, list->ai_addr, list->ai_addrlen) != 0 &&
		    errno != EINPROGRESS)
			error = errno;
		else if (poll(&writable, 1, timeout_ms) == 1)
			(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error,
			    &len);
		if (error == 0)
			return fd;
		close(fd);
		errno = error;
	}
	return -1;
}

int
ip_connect_agent(const char *address, int timeout_ms, char *errmsg)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *list;
	char host[ADDRESS_MAX_LEN + 1], port[16];
	int rc;

	if (conf_split_address(address, "7432", host, sizeof(host), port,
		sizeof(port), errmsg) != 0)
		return -1;
	rc = getaddrinfo(host, port, &hints, &list);
	if (rc != 0)
		return fail(errmsg, "could not resolve \"%s\": %s", host,
		    gai_strerror(rc));
	rc = ip_connect(list, timeout_ms);
	if (rc < 0)
		fail(errmsg, "could not connect to %s: %s", address,
		    strerror(errno));
	freeaddrinfo(list);
	return rc;
}

bool
ip_find_source(const char *to, char *source, socklen_t size)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM,
		.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
	struct addrinfo *one;
	bool found;
	int fd;

	if (getaddrinfo(to, "9", &hints, &one) != 0)
		return false;
	fd = socket(one->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	found = fd >= 0 && connect(fd, one->ai_addr, one->ai_addrlen) == 0 &&
	    getsockname(fd, one->ai_addr, &one->ai_addrlen) == 0 &&
	    getnameinfo(one->ai_addr, one->ai_addrlen, source, size, NULL, 0,
		NI_NUMERICHOST) == 0;
	if (found)
		source[strcspn(source, "%")] = '\0';
	file_close(fd);
	freeaddrinfo(one);
	return found;
}
