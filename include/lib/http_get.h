/*
 * http_get.h - a minimal HTTP client, for querying other agents and Patroni.
 */
#ifndef FAILOVERD_HTTP_GET_H
#define FAILOVERD_HTTP_GET_H

#include <stddef.h>

struct http_fetch {
	const char *address; /* "host:port"; the port defaults to 8008 */
	const char *path;
	/* An agent refuses a Host header with a name that it does not know. */
	bool names_host;
	/* This limits each attempt to connect, and then the whole response. */
	int timeout_ms;
};

/*
 * Sends a GET request and blocks until the server has closed the connection.
 * Redirects are not followed.  The response is stored as a string and is
 * truncated to fit size.  Returns the body within response, or NULL if no HTTP
 * response was received.  errmsg is "" only if the response is complete and has
 * status 200.
 */
const char *http_get(const struct http_fetch *query, char *response,
    size_t size, char *errmsg);

#endif
