/*
 * http_get.c - a minimal HTTP/1.0 client, which reads until the server closes
 * the connection.
 */
#include "lib/http_get.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/ip_address.h"

#define DEFAULT_PORT "8008" /* used by both the agent and Patroni */

/* Returns a socket that does not block, or -1 with errmsg. */
static int
dial(const struct http_fetch *query, char *errmsg)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	char host[ADDRESS_MAX_LEN + 1], port[8];
	struct addrinfo *found;
	int error, fd;

	if (conf_split_address(query->address, DEFAULT_PORT, host, sizeof(host),
		port, sizeof(port), errmsg) != 0)
		return -1;
	error = getaddrinfo(host, port, &hints, &found);
	if (error != 0)
		return fail(errmsg, "%s", gai_strerror(error));
	fd = ip_connect(found, query->timeout_ms);
	if (fd < 0)
		fail(errmsg, "%s", strerror(errno));
	freeaddrinfo(found);
	return fd;
}

/* Returns the number of bytes read.  Sets errmsg unless that was all of them. */
static size_t
receive(int fd, int timeout_ms, char *bytes, size_t size, char *errmsg)
{
	const int64_t until_ms = clock_now_ms() + timeout_ms;
	struct pollfd readable = { .fd = fd, .events = POLLIN };
	size_t len = 0;

	while (errmsg[0] == '\0') {
		const ssize_t n = read(fd, bytes + len, size - len);
		const int64_t left_ms = until_ms - clock_now_ms();

		len += n > 0 ? (size_t)n : 0;
		if (n == 0)
			break;
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			fail(errmsg, "%s", strerror(errno));
		else if (len == size)
			fail(errmsg, "response is too long");
		else if (left_ms <= 0)
			fail(errmsg, "request timed out");
		else
			(void)poll(&readable, 1, (int)left_ms);
	}
	return len;
}

/* Returns the body of a response, or NULL if the response is not HTTP. */
static const char *
find_body(const char *response, size_t len)
{
	const char *end = len < sizeof("HTTP/1.x 200") ?
	    NULL :
	    memmem(response, len, "\r\n\r\n", 4);

	return end != NULL && strncmp(response, "HTTP/1.", 7) == 0 ? end + 4 :
								     NULL;
}

const char *
http_get(const struct http_fetch *query, char *response, size_t size,
    char *errmsg)
{
	const int fd = dial(query, errmsg);
	char request[ADDRESS_MAX_LEN + 256];
	const char *body;
	size_t len;

	if (fd < 0)
		return NULL;
	errmsg[0] = '\0';
	snprintf(request, sizeof(request), "GET %.100s HTTP/1.0\r\n%s%s%s\r\n",
	    query->path, query->names_host ? "Host: " : "",
	    query->names_host ? query->address : "",
	    query->names_host ? "\r\n" : "");
	if (send(fd, request, strlen(request), MSG_NOSIGNAL) < 0)
		fail(errmsg, "%s", strerror(errno));
	len = receive(fd, query->timeout_ms, response, size - 1, errmsg);
	(void)close(fd);
	response[len] = '\0';
	body = find_body(response, len);
	if (errmsg[0] != '\0')
		return body;
	if (len == 0)
		fail(errmsg, "connection closed without a response");
	else if (body == NULL)
		fail(errmsg, "not an HTTP server");
	else if (strncmp(response + 8, " 200", 4) != 0)
		fail(errmsg, "HTTP status %.3s", response + 9);
	return body;
}
