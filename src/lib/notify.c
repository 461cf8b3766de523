/*
 * notify.c - what the service manager is told.
 *
 * Must never wait: a manager that does not read is no reason to stand still.
 */
#include "lib/notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/log.h"

static int
notify(const char *text)
{
	const char *path = getenv("NOTIFY_SOCKET");
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	size_t len = path != NULL ? strlen(path) : 0;
	ssize_t sent;
	int fd;

	if (len == 0 || len >= sizeof(address.sun_path))
		return 0;
	memcpy(address.sun_path, path, len);
	if (path[0] == '@')
		address.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -1;
	sent = sendto(fd, text, strlen(text), MSG_NOSIGNAL,
	    (struct sockaddr *)&address, (socklen_t)(offsetof(
	    struct sockaddr_un, sun_path) + len));
	close(fd);
	return sent < 0 ? -1 : 0;
}

void
notify_ready(void)
{
	if (notify("READY=1") != 0)
		log_warning("start", "could not notify the service manager: "
		    "%s", strerror(errno));
}

static void
on_timer(uv_timer_t *timer)
{
	(void)timer;
	(void)notify("WATCHDOG=1");
}

void
notify_alive(uv_loop_t *loop)
{
	static uv_timer_t timer;
	const char *limit = getenv("WATCHDOG_USEC");
	const char *pid = getenv("WATCHDOG_PID");
	uint64_t ms = limit != NULL ? strtoull(limit, NULL, 10) / 3000 : 0;

	if (ms == 0 || (pid != NULL && strtol(pid, NULL, 10) != getpid()))
		return;
	if (uv_timer_init(loop, &timer) != 0 ||
	    uv_timer_start(&timer, on_timer, 0, ms) != 0)
		return;
	uv_unref((uv_handle_t *)&timer);
}
