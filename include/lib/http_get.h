/*
 * http_get.h - one GET of another agent's HTTP port, in the loop.
 */
#ifndef FAILOVERD_HTTP_GET_H
#define FAILOVERD_HTTP_GET_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* error is NULL when the status was 200; both texts are borrowed. */
typedef void http_get_fn(void *arg, const char *error, const char *body,
	    size_t len);

/*
 * address is "host:port".  done comes once, from the loop, by timeout_ms.  -1 (no
 * address, no memory): it does not.  Follows no redirection.
 */
int	http_get(uv_loop_t *loop, const char *address, const char *path,
	    uint32_t timeout_ms, http_get_fn *done, void *arg);

/*
 * Sends a GET request and blocks until the server has closed the connection.
 * Needs no event loop and may be called in any thread.  timeout_ms limits the
 * connection attempt and each wait for data.  The response is stored as a string
 * and is truncated to fit size.  Returns the body within response, whatever the
 * HTTP status is, or NULL if no HTTP response was received.
 */
const char *http_get_blocking(const char *address, const char *path,
	    int timeout_ms, char *response, size_t size);

#endif
