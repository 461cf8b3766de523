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

#endif
