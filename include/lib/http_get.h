/*
 * http_get.h - a minimal HTTP client, for querying other agents and Patroni.
 *
 * An address is "host:port"; the port defaults to 8008.  Redirects are not
 * followed.
 */
#ifndef FAILOVERD_HTTP_GET_H
#define FAILOVERD_HTTP_GET_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/*
 * Receives the result of http_get().  error is NULL if the HTTP status was 200.
 * The strings error and body are borrowed.
 */
typedef void http_get_fn(void *arg, const char *error, const char *body,
    size_t len);

/*
 * Starts an asynchronous GET request.  done is called exactly once, from the
 * event loop, within timeout_ms.  Returns -1 without calling done if the
 * address is invalid or memory is exhausted.
 */
int http_get(uv_loop_t *loop, const char *address, const char *path,
    uint32_t timeout_ms, http_get_fn *done, void *arg);

/*
 * Sends a GET request and blocks until the server has closed the connection.
 * Needs no event loop and may be called in any thread.  timeout_ms limits the
 * connection attempt and each wait for data.  The response is stored as a
 * string and is truncated to fit size.  Returns the body within response,
 * whatever the HTTP status is, or NULL if no HTTP response was received.
 */
const char *http_get_blocking(const char *address, const char *path,
    int timeout_ms, char *response, size_t size);

#endif
