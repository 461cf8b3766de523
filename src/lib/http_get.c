/*
 * http_get.c - a minimal HTTP/1.0 client, which reads until the server closes
 * the connection.
 *
 * Asynchronous requests resolve host names one at a time, so that a hung
 * resolver cannot tie up the threads that the links between members need.
 */
#include "lib/http_get.h"

#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/conf.h"
#include "lib/ip_address.h"
#include "lib/workers.h"

#define DEFAULT_PORT "8008" /* used by both the agent and Patroni */
/* ten times the size of the status response of a cluster with 64 members */
#define ANSWER_MAX  1048576
#define ANSWER_STEP 16384

struct get_request {
	char host[ADDRESS_MAX_LEN + 1], port[8];
	char text[ADDRESS_MAX_LEN + 256];
};

struct get {
	/* next request in the name resolution queue */
	struct get *next;
	uv_getaddrinfo_t lookup;
	uv_timer_t timer;
	uv_tcp_t tcp;
	uv_connect_t connect;
	uv_write_t write;
	/* reference count: the two handles and the name resolution queue */
	unsigned refcount;
	/* NULL once the callback has been called */
	http_get_fn *done;
	void *arg;
	struct get_request request;
	char *answer;
	size_t len, size;
};

/* Requests that wait for name resolution.  The first is being resolved. */
static struct get *resolve_queue;

/* An agent refuses a Host header with a name that it does not know. */
static int
make_request(struct get_request *request, const char *address, const char *path,
    bool names_host)
{
	char errmsg[ERRMSG_MAX];

	snprintf(request->text, sizeof(request->text),
	    "GET %.100s HTTP/1.0\r\n%s%s%s\r\n", path,
	    names_host ? "Host: " : "", names_host ? address : "",
	    names_host ? "\r\n" : "");
	return conf_split_address(address, DEFAULT_PORT, request->host,
	    sizeof(request->host), request->port, sizeof(request->port),
	    errmsg);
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

/* ---- requests in the event loop ---- */

static void
release(struct get *get)
{
	if (--get->refcount > 0)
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
	done(get->arg, error, body,
	    body == NULL ? 0 : get->len - (size_t)(body - get->answer));
}

static void
take_answer(struct get *get)
{
	const char *body = find_body(get->answer, get->len);
	char error[32];

	if (get->len == 0)
		finish(get, "connection closed without a response", NULL);
	else if (body == NULL)
		finish(get, "not an HTTP server", NULL);
	else if (strncmp(get->answer + 8, " 200", 4) != 0) {
		snprintf(error, sizeof(error), "HTTP status %.3s",
		    get->answer + 9);
		finish(get, error, NULL);
	} else
		finish(get, NULL, body);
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
		finish(get,
		    got == UV_ENOBUFS ? "response is too long" :
					uv_strerror((int)got),
		    NULL);
}

static void
connected(uv_connect_t *connect, int status)
{
	struct get *get = connect->handle->data;
	uv_buf_t buf = uv_buf_init(get->request.text,
	    (unsigned)strlen(get->request.text));

	if (status == 0)
		status = uv_write(&get->write, connect->handle, &buf, 1, NULL);
	if (status == 0)
		status = uv_read_start(connect->handle, on_alloc, on_read);
	if (status != 0)
		finish(get, uv_strerror(status), NULL);
}

/* Connects to the host.  Prefers IPv4, because most agents listen on IPv4. */
static int
dial(struct get *get, const struct addrinfo *found)
{
	const struct addrinfo *chosen = found;

	while (chosen->ai_family != AF_INET && chosen->ai_next != NULL)
		chosen = chosen->ai_next;
	if (chosen->ai_family != AF_INET)
		chosen = found;
	return uv_tcp_connect(&get->connect, &get->tcp, chosen->ai_addr,
	    connected);
}

static void
on_timer(uv_timer_t *timer)
{
	struct get *get = timer->data;

	finish(get,
	    get->refcount > 2 ? "host name lookup timed out" :
				"request timed out",
	    NULL);
}

static void
on_unreachable(uv_timer_t *timer)
{
	finish(timer->data, "no route to host", NULL);
}

static void look_up_next(void);

static void
resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
	struct get *get = lookup->data;

	resolve_queue = get->next;
	look_up_next();
	if (status == 0 && get->done != NULL)
		status = dial(get, found);
	if (status != 0)
		finish(get, uv_strerror(status), NULL);
	uv_freeaddrinfo(found);
	release(get);
}

/*
 * Starts resolving the next queued host name.  A request whose lookup cannot be
 * started fails when its timer expires.
 */
static void
look_up_next(void)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICSERV };
	struct get *get;

	while ((get = resolve_queue) != NULL &&
	    (get->done == NULL ||
		workers_resolve(get->timer.loop, &get->lookup, resolved,
		    get->request.host, get->request.port, &hints) != 0)) {
		resolve_queue = get->next;
		release(get);
	}
}

static void
begin(struct get *get)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICSERV | AI_NUMERICHOST };
	struct get **at = &resolve_queue;
	struct addrinfo *found;

	if (getaddrinfo(get->request.host, get->request.port, &hints, &found) ==
	    0) {
		if (dial(get, found) != 0)
			uv_timer_start(&get->timer, on_unreachable, 0, 0);
		freeaddrinfo(found);
		return;
	}
	while (*at != NULL)
		at = &(*at)->next;
	*at = get;
	get->refcount++;
	if (resolve_queue == get)
		look_up_next();
}

int
http_get(uv_loop_t *loop, const char *address, const char *path,
    uint32_t timeout_ms, http_get_fn *done, void *arg)
{
	struct get *get = allocate(sizeof(*get));

	if (make_request(&get->request, address, path, false) != 0 ||
	    uv_tcp_init(loop, &get->tcp) != 0) {
		free(get);
		return -1;
	}
	uv_timer_init(loop, &get->timer);
	get->tcp.data = get->timer.data = get->lookup.data = get;
	get->refcount = 2;
	get->done = done;
	get->arg = arg;
	uv_timer_start(&get->timer, on_timer, timeout_ms, 0);
	begin(get);
	return 0;
}

/* ---- blocking requests ---- */

const char *
http_get_blocking(const char *address, const char *path, int timeout_ms,
    char *response, size_t size)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct pollfd readable = { .events = POLLIN };
	struct get_request request;
	struct addrinfo *found;
	size_t len = 0;
	ssize_t n;

	if (make_request(&request, address, path, true) != 0 ||
	    getaddrinfo(request.host, request.port, &hints, &found) != 0)
		return NULL;
	readable.fd = ip_connect(found, timeout_ms);
	freeaddrinfo(found);
	if (readable.fd == -1)
		return NULL;
	n = send(readable.fd, request.text, strlen(request.text), MSG_NOSIGNAL);
	while (n > 0 && len < size - 1 && poll(&readable, 1, timeout_ms) == 1) {
		n = read(readable.fd, response + len, size - 1 - len);
		len += n > 0 ? (size_t)n : 0;
	}
	(void)close(readable.fd);
	response[len] = '\0';
	return find_body(response, len);
}
