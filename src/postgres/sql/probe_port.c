/*
 * probe_port.c - does a PostgreSQL answer there?
 *
 * Decides it by one byte that only a server sends.  Must never take an open
 * port for an answer: the kernel accepts for a stopped postmaster, and a
 * router for a dead host.  Only probe_listener() asks for no more than that.
 */
#include "lib/workers.h"
#include "lib/allocate.h"
#include "postgres/probe.h"

#include <linux/sockios.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

/*
 * A GSSENCRequest, which gets one byte.  So does an SSLRequest; but whoever
 * leaves after that is a line in the log of every server that offers TLS.
 */
static const char gss_request[8] = { 0, 0, 0, 8, 4, (char)0xd2, 22, 48 };

/* A name may have addresses of both families; the server listens on one. */
#define ADDRESSES_MAX	4

struct port;

struct attempt {
	union {
		uv_handle_t handle;
		uv_stream_t stream;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	} socket;
	uv_connect_t connect;
	struct port *port;
	bool over;
	int sent;		/* bytes */
	char byte[1];
};

struct port {
	uv_loop_t *loop;
	uv_timer_t timer;
	uv_getaddrinfo_t resolve;
	bool resolving;		/* its callback is still to come */
	bool told;
	bool listener;		/* an open port is answer enough */
	const char *filler;	/* is sent instead of the request, or NULL */
	bool unasked;		/* this host had nothing to ask it with */
	unsigned handles;	/* not closed yet */
	unsigned count, refused;
	struct attempt attempts[ADDRESSES_MAX];
	probe_port_fn *done;
	void *arg;
};

static void
free_if_over(struct port *port)
{
	if (port->handles == 0 && !port->resolving)
		free(port);
}

static void
on_closed(uv_handle_t *handle)
{
	struct port *port = handle->data;

	port->handles--;
	free_if_over(port);
}

static void
on_attempt_closed(uv_handle_t *handle)
{
	struct attempt *attempt = handle->data;

	attempt->port->handles--;
	free_if_over(attempt->port);
}

static void
end_attempt(struct attempt *attempt)
{
	attempt->over = true;
	if (!uv_is_closing(&attempt->socket.handle))
		uv_close(&attempt->socket.handle, on_attempt_closed);
}

static void
tell(struct port *port, enum port_answer answer)
{
	unsigned i;

	if (port->told)
		return;
	port->told = true;
	uv_close((uv_handle_t *)&port->timer, on_closed);
	for (i = 0; i < port->count; i++)
		end_attempt(&port->attempts[i]);
	if (port->resolving)
		(void)workers_cancel(&port->resolve);
	port->done(port->arg, (int)answer);
}

/* The kernel of a process that hangs still acknowledges the filler. */
static enum port_answer
fate_of_filler(struct port *port)
{
	for (unsigned i = 0; i < port->count; i++) {
		struct attempt *attempt = &port->attempts[i];
		uv_os_fd_t fd;
		int unacknowledged;

		if (attempt->sent > 0 && !attempt->over &&
		    uv_fileno(&attempt->socket.handle, &fd) == 0 &&
		    ioctl(fd, SIOCOUTQ, &unacknowledged) == 0)
			return unacknowledged < attempt->sent ? PORT_ANSWERS :
			    PORT_SILENT;
	}
	return PORT_NOT_TRIED;
}

static void
on_timer(uv_timer_t *timer)
{
	struct port *port = timer->data;

	tell(port, port->filler != NULL ? fate_of_filler(port) :
	    port->unasked ? PORT_NOT_TRIED : PORT_SILENT);
}

/*
 * One address has said no, or nothing more will come from it.  Silence of
 * any of them is silence, told at the deadline; a refusal by all is one.
 */
static void
fail_attempt(struct attempt *attempt, int error)
{
	struct port *port = attempt->port;

	if (attempt->over || port->told)
		return;
	end_attempt(attempt);
	switch (error) {
	case UV_ECONNREFUSED:
	case UV_ECONNRESET:
	case UV_EPIPE:
	case UV_ENOENT:
	case UV_EOF:
		port->refused++;
		break;
	/* No silence of theirs: a primary is deposed for that. */
	case UV_EMFILE:
	case UV_ENFILE:
	case UV_ENOMEM:
	case UV_ENOBUFS:
	case UV_EADDRNOTAVAIL:
		port->unasked = true;
		break;
	default:
		break;
	}
	if (port->refused == port->count)
		tell(port, PORT_REFUSED);
}

static void
on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
	struct attempt *attempt = handle->data;

	(void)suggested;
	*buf = uv_buf_init(attempt->byte, sizeof(attempt->byte));
}

static void
on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buf)
{
	struct attempt *attempt = stream->data;
	char byte = attempt->byte[0];

	(void)buf;
	if (attempt->port->filler != NULL &&
	    (count == UV_EOF || count == UV_ECONNRESET))
		tell(attempt->port, PORT_ANSWERS);
	else if (count < 0)
		fail_attempt(attempt, (int)count);
	/* Yes, no, or an error message of a server that cannot fork. */
	else if (count > 0 && (byte == 'G' || byte == 'N' || byte == 'E'))
		tell(attempt->port, PORT_ANSWERS);
	else if (count > 0)
		fail_attempt(attempt, UV_EPROTO);
}

static void
on_connect(uv_connect_t *request, int status)
{
	struct attempt *attempt = request->data;
	const char *filler = attempt->port->filler;
	/* uv_buf_t is not const; it is only read here. */
	uv_buf_t buf = uv_buf_init((char *)(uintptr_t)(filler != NULL ? filler :
	    gss_request), filler != NULL ? PROBE_FILLER_BYTES :
	    sizeof(gss_request));
	int n;

	if (attempt->over)
		return;
	if (status != 0) {
		fail_attempt(attempt, status);
		return;
	}
	if (attempt->port->listener) {
		tell(attempt->port, PORT_ANSWERS);
		return;
	}
	/* Eight bytes always fit at once, and a part of the filler is enough. */
	n = attempt->sent = uv_try_write(&attempt->socket.stream, &buf, 1);
	if (n >= (int)sizeof(gss_request))
		n = uv_read_start(&attempt->socket.stream, on_alloc, on_read);
	else if (n >= 0)
		n = UV_EPROTO;
	if (n < 0)
		fail_attempt(attempt, n);
}

static struct attempt *
new_attempt(struct port *port)
{
	struct attempt *attempt = &port->attempts[port->count++];

	attempt->port = port;
	attempt->connect.data = attempt;
	port->handles++;
	return attempt;
}

static void
on_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
	struct port *port = request->data;
	const struct addrinfo *address;
	struct attempt *attempt;
	unsigned i;
	int error;

	port->resolving = false;
	if (port->told) {
		uv_freeaddrinfo(list);
		free_if_over(port);
		return;
	}
	/* All begin before any can end: count is complete by then. */
	for (address = list; status == 0 && address != NULL &&
	    port->count < ADDRESSES_MAX; address = address->ai_next) {
		attempt = new_attempt(port);
		uv_tcp_init(port->loop, &attempt->socket.tcp);
		attempt->socket.handle.data = attempt;
	}
	for (i = 0, address = list; i < port->count && !port->told;
	    i++, address = address->ai_next) {
		attempt = &port->attempts[i];
		error = uv_tcp_connect(&attempt->connect,
		    &attempt->socket.tcp, address->ai_addr, on_connect);
		if (error != 0)
			fail_attempt(attempt, error);
	}
	/* A name that cannot be resolved is known at the deadline, too: no
	 * sooner, or callers would ask in a circle. */
	uv_freeaddrinfo(list);
}

static int
start_resolving(struct port *port, const char *address, const char *usual_port)
{
	char host[ADDRESS_MAX_LEN + 1], service[16], errmsg[ERRMSG_MAX];
	struct addrinfo hints;

	if (conf_split_address(address, usual_port, host, sizeof(host), service,
	    sizeof(service), errmsg) != 0)
		return -1;
	memset(&hints, 0, sizeof(hints));
	hints.ai_socktype = SOCK_STREAM;
	port->resolve.data = port;
	if (workers_resolve(port->loop, &port->resolve, on_resolved, host,
		service, &hints) != 0)
		return -1;
	port->resolving = true;
	return 0;
}

static int
begin(uv_loop_t *loop, const char *address, const char *usual_port,
    bool listener, const char *filler, uint32_t timeout_ms, probe_port_fn *done,
    void *arg)
{
	struct port *port = allocate(sizeof(*port));
	struct attempt *attempt;

	port->loop = loop;
	port->listener = listener;
	port->filler = filler;
	port->done = done;
	port->arg = arg;
	if (address[0] != '/' &&
	    start_resolving(port, address, usual_port) != 0) {
		free(port);
		return -1;
	}
	uv_timer_init(loop, &port->timer);
	port->timer.data = port;
	port->handles++;
	uv_timer_start(&port->timer, on_timer, timeout_ms, 0);
	if (address[0] == '/') {
		attempt = new_attempt(port);
		uv_pipe_init(loop, &attempt->socket.pipe, 0);
		attempt->socket.handle.data = attempt;
		uv_pipe_connect(&attempt->connect, &attempt->socket.pipe,
		    address, on_connect);
	}
	return 0;
}

int
probe_port(uv_loop_t *loop, const char *address, uint32_t timeout_ms,
    probe_port_fn *done, void *arg)
{
	return begin(loop, address, "5432", false, NULL, timeout_ms, done, arg);
}

int
probe_listener(uv_loop_t *loop, const char *address, const char *usual_port,
    uint32_t timeout_ms, probe_port_fn *done, void *arg)
{
	return begin(loop, address, usual_port, true, NULL, timeout_ms, done,
	    arg);
}

int
probe_path(uv_loop_t *loop, const char *address, const char *usual_port,
    const char filler[PROBE_FILLER_BYTES], uint32_t timeout_ms,
    probe_port_fn *done, void *arg)
{
	return begin(loop, address, usual_port, false, filler, timeout_ms, done,
	    arg);
}
