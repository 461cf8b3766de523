/*
 * host_guard.c - watches the guard's socket and process with libuv.
 *
 * This file only delivers events; guard_watch.c interprets them.
 */
#include "agent/host_world.h"

#include <errno.h>
#include <stdlib.h>

#include "execute/guard_link.h"
#include "lib/allocate.h"

#define ENDED_AGAIN_MS 100

/*
 * The libuv handles for one guard.  Each guard gets a new set, because a handle
 * cannot be reused until it has finished closing.
 */
struct guard_polls {
	/* NULL after detaching from the guard */
	struct guard_link *link;
	const struct guard_callbacks *callbacks;
	void *arg;
	uv_poll_t socket, process;
	uv_timer_t timer;
	bool has_socket, has_process;
	unsigned open; /* number of handles not yet closed */
};

static void
on_closed(uv_handle_t *handle)
{
	struct guard_polls *polls = handle->data;

	if (--polls->open == 0)
		free(polls);
}

/*
 * Polls for the guard's exit, because kernels without pidfds give no
 * notification.
 */
static void
on_timer(uv_timer_t *timer)
{
	const struct guard_polls *polls = timer->data;

	if (guard_ended(polls->link))
		polls->callbacks->lost(polls->arg, true);
}

static void
on_readable(uv_poll_t *poll, int status, int events)
{
	struct guard_polls *polls = poll->data;
	struct guard_message message;
	int got = 0;

	(void)status;
	(void)events;
	while (polls->link != NULL &&
	    (got = guard_receive(polls->link, &message)) > 0)
		polls->callbacks->status(polls->arg, &message.status);
	if (polls->link == NULL || got == 0)
		return;
	uv_poll_stop(poll);
	uv_timer_start(&polls->timer, on_timer, ENDED_AGAIN_MS, ENDED_AGAIN_MS);
	polls->callbacks->lost(polls->arg, guard_ended(polls->link));
}

static void
on_ended(uv_poll_t *poll, int status, int events)
{
	const struct guard_polls *polls = poll->data;

	(void)status;
	(void)events;
	uv_poll_stop(poll);
	polls->callbacks->lost(polls->arg, guard_ended(polls->link));
}

static bool
start_poll(struct guard_polls *polls, uv_poll_t *poll, int fd,
    uv_poll_cb callback)
{
	if (fd < 0 || uv_poll_init(polls->timer.loop, poll, fd) != 0)
		return false;
	poll->data = polls;
	polls->open++;
	uv_poll_start(poll, UV_READABLE, callback);
	return true;
}

int
host_attach_guard(struct world *world, const char *socket_path,
    struct guard_link *link, const struct guard_callbacks *callbacks, void *arg,
    char *errmsg)
{
	struct host_world *host = (struct host_world *)world;
	struct guard_polls *polls;

	if (guard_attach(socket_path, link, errmsg) != 0)
		return errno == ENOENT || errno == ECONNREFUSED ? 1 : -1;
	polls = allocate(sizeof(*polls));
	polls->link = link;
	polls->callbacks = callbacks;
	polls->arg = arg;
	uv_timer_init(host->loop, &polls->timer);
	polls->timer.data = polls;
	polls->open = 1;
	polls->has_socket = start_poll(polls, &polls->socket, link->fd,
	    on_readable);
	polls->has_process = start_poll(polls, &polls->process, link->pidfd,
	    on_ended);
	host->guard = polls;
	return 0;
}

int
host_tell_guard(struct world *world, struct guard_link *link, unsigned type,
    char *errmsg)
{
	(void)world;
	return guard_send(link, (enum guard_message_type)type, errmsg);
}

void
host_detach_guard(struct world *world, struct guard_link *link)
{
	struct host_world *host = (struct host_world *)world;
	struct guard_polls *polls = host->guard;

	if (polls != NULL) {
		polls->link = NULL;
		if (polls->has_socket)
			uv_close((uv_handle_t *)&polls->socket, on_closed);
		if (polls->has_process)
			uv_close((uv_handle_t *)&polls->process, on_closed);
		uv_close((uv_handle_t *)&polls->timer, on_closed);
	}
	host->guard = NULL;
	guard_detach(link);
}
