/*
 * http_get.c - asks in HTTP/1.0, and reads until the other side closes.
 *
 * Names are looked up one at a time: with a resolver that hangs, they must never
 * take the threads that the links to the members need.
 */
#include "lib/http_get.h"

#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/conf.h"
#include "lib/workers.h"

#define ANSWER_MAX	1048576		/* the status of 64 members has a tenth */
#define ANSWER_STEP	16384

struct get {
	struct get *next;		/* that waits for its name */
	uv_getaddrinfo_t lookup;
	uv_timer_t timer;
	uv_tcp_t tcp;
	uv_connect_t connect;
	uv_write_t write;
	unsigned holders;		/* both handles, and the queue */
	http_get_fn *done;		/* NULL: it has been called */
	void *arg;
	char host[ADDRESS_MAX_LEN + 1], port[8];
	char request[ADDRESS_MAX_LEN + 256];
	char *answer;
	size_t len, size;
};

static struct get *unnamed;		/* the first is being looked up */

static void
release(struct get *get)
{
	if (--get->holders > 0)
		return;
	free(get->answer);
	free(get);
}

static void
closed(uv_handle_t *handle)
{
	release(handle->data);
}

static void
finish(struct get *get, const char *error, const char *body)
{
	http_get_fn *done = get->done;

	if (done == NULL)
		return;
	get->done = NULL;
	uv_close((uv_handle_t *)&get->timer, closed);
	uv_close((uv_handle_t *)&get->tcp, closed);
	done(get->arg, error, body, body == NULL ? 0 :
	    get->len - (size_t)(body - get->answer));
}

static void
take_answer(struct get *get)
{
	const char *end = get->len < sizeof("HTTP/1.x 200") ? NULL :
	    memmem(get->answer, get->len, "\r\n\r\n", 4);
	char error[32];

	if (get->len == 0)
		finish(get, "closed without an answer", NULL);
	else if (end == NULL || strncmp(get->answer, "HTTP/1.", 7) != 0)
		finish(get, "no HTTP port", NULL);
	else if (strncmp(get->answer + 8, " 200", 4) != 0) {
		snprintf(error, sizeof(error), "HTTP status %.3s", get->answer + 9);
		finish(get, error, NULL);
	} else
		finish(get, NULL, end + 4);
}

static void
on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
	struct get *get = handle->data;
	char *bigger;

	(void)suggested;
	if (get->len == get->size && get->size < ANSWER_MAX &&
	    (bigger = realloc(get->answer, get->size + ANSWER_STEP)) != NULL) {
		get->answer = bigger;
		get->size += ANSWER_STEP;
	}
	*buf = uv_buf_init(get->answer == NULL ? NULL : get->answer + get->len,
	    (unsigned)(get->size - get->len));
}

static void
on_read(uv_stream_t *stream, ssize_t got, const uv_buf_t *buf)
{
	struct get *get = stream->data;

	(void)buf;
	if (got >= 0)
		get->len += (size_t)got;
	else if (got == UV_EOF)
		take_answer(get);
	else
		finish(get, got == UV_ENOBUFS ? "its answer is too long" :
		    uv_strerror((int)got), NULL);
}

static void
connected(uv_connect_t *connect, int status)
{
	struct get *get = connect->handle->data;
	uv_buf_t buf = uv_buf_init(get->request, (unsigned)strlen(get->request));

	if (status == 0)
		status = uv_write(&get->write, connect->handle, &buf, 1, NULL);
	if (status == 0)
		status = uv_read_start(connect->handle, on_alloc, on_read);
	if (status != 0)
		finish(get, uv_strerror(status), NULL);
}

/* By IPv4 where there is both: that is where most agents listen. */
static int
dial(struct get *get, const struct addrinfo *found)
{
	const struct addrinfo *chosen = found;

	while (chosen->ai_family != AF_INET && chosen->ai_next != NULL)
		chosen = chosen->ai_next;
	if (chosen->ai_family != AF_INET)
		chosen = found;
	return uv_tcp_connect(&get->connect, &get->tcp, chosen->ai_addr, connected);
}

static void
on_timer(uv_timer_t *timer)
{
	struct get *get = timer->data;

	finish(get, get->holders > 2 ? "its name was not found in time" :
	    "no answer in time", NULL);
}

static void
on_unreachable(uv_timer_t *timer)
{
	finish(timer->data, "no route to it", NULL);
}

static void	look_up_next(void);

static void
resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
	struct get *get = lookup->data;

	unnamed = get->next;
	look_up_next();
	if (status == 0 && get->done != NULL)
		status = dial(get, found);
	if (status != 0)
		finish(get, uv_strerror(status), NULL);
	uv_freeaddrinfo(found);
	release(get);
}

/* One that cannot be looked up ends by its timer. */
static void
look_up_next(void)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICSERV };
	struct get *get;

	while ((get = unnamed) != NULL &&
	    (get->done == NULL ||
		workers_resolve(get->timer.loop, &get->lookup, resolved,
		    get->host, get->port, &hints) != 0)) {
		unnamed = get->next;
		release(get);
	}
}

static void
begin(struct get *get)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICSERV | AI_NUMERICHOST };
	struct get **at = &unnamed;
	struct addrinfo *found;

	if (getaddrinfo(get->host, get->port, &hints, &found) == 0) {
		if (dial(get, found) != 0)
			uv_timer_start(&get->timer, on_unreachable, 0, 0);
		freeaddrinfo(found);
		return;
	}
	while (*at != NULL)
		at = &(*at)->next;
	*at = get;
	get->holders++;
	if (unnamed == get)
		look_up_next();
}

int
http_get(uv_loop_t *loop, const char *address, const char *path,
    uint32_t timeout_ms, http_get_fn *done, void *arg)
{
	struct get *get = calloc(1, sizeof(*get));
	char errmsg[ERRMSG_MAX];

	if (get == NULL || conf_split_address(address, "8008", get->host,
	    sizeof(get->host), get->port, sizeof(get->port), errmsg) != 0 ||
	    uv_tcp_init(loop, &get->tcp) != 0) {
		free(get);
		return -1;
	}
	uv_timer_init(loop, &get->timer);
	get->tcp.data = get->timer.data = get->lookup.data = get;
	get->holders = 2;
	get->done = done;
	get->arg = arg;
	snprintf(get->request, sizeof(get->request), "GET %.100s HTTP/1.0\r\n"
	    "Host: %s\r\n\r\n", path, address);
	uv_timer_start(&get->timer, on_timer, timeout_ms, 0);
	begin(get);
	return 0;
}
