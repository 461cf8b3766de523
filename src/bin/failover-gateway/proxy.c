/*
 * proxy.c - finds, signals and configures the processes of HAProxy and PgBouncer.
 *
 * A process is this gateway's if its user runs the proxy's program with the file
 * in state_dir.  A process ID on disk could be another's after a reboot.
 */
#include "gateway.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/shorten.h"
#include "guard/procfs.h"
#include "haproxy_front.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/fail.h"

#define STOP_MS 2000

int
proxy_find(struct proxy *proxy, char *errmsg)
{
	if (path_find_program(proxy->name, proxy->program) ||
	    access(path_format(proxy->program, "/usr/sbin/%s", proxy->name),
		X_OK) == 0)
		return 0;
	return fail(errmsg,
	    "could not find the program %s in PATH or /usr/sbin; install the "
	    "package %s",
	    proxy->name, proxy->name);
}

unsigned
proxy_signal(const struct gateway *g, const struct proxy *proxy, int signal,
    pid_t spared)
{
	struct walk walk = directory_walk("/proc", MATCH_NUMBER, NULL);
	const char *file = STATE_PATH(g, proxy->file);
	const uid_t user = geteuid();
	char line[PATH_BUFFER_SIZE];
	unsigned count = 0;

	while (walk_next(&walk)) {
		const pid_t pid = (pid_t)strtol(walk.name, NULL, 10);
		const ssize_t len = pid != spared && procfs_runs_as(pid, user) ?
		    file_read_proc(pid, "cmdline", line, sizeof(line)) :
		    0;

		if (len <= 0 || strcmp(basename(line), proxy->name) != 0)
			continue;
		for (const char *word = line; word < line + len;
		     word += strlen(word) + 1)
			count += strcmp(word, file) == 0 &&
			    kill(pid, signal) == 0;
	}
	return count;
}

/* What SIGTERM means to PgBouncer depends on its version, and neither proxy has data. */
void
proxy_stop(const struct gateway *g, const struct proxy *proxy)
{
	const int64_t until_ms = clock_now_ms() + STOP_MS;
	/* The pool's port stays open for as long as its front is running. */
	const struct proxy *front = proxy == &g->pgbouncer ? &haproxy_front :
							     proxy;

	while (proxy_signal(g, proxy, SIGKILL, 0) +
		    proxy_signal(g, front, SIGKILL, 0) >
		0 &&
	    clock_now_ms() < until_ms)
		clock_pause_ms(50);
}

int
proxy_write(const struct gateway *g, const char *name, const char *text,
    char *errmsg)
{
	if (text == NULL)
		return fail(errmsg, "out of memory");
	if (file_has_text(STATE_PATH(g, name), text))
		return 0;
	return file_replace_unsynced(STATE_PATH(g, name), text, 0600, errmsg) ==
		0 ?
	    1 :
	    -1;
}

/* The proxies' own messages would not name the key to change. */
int
proxy_check_port(const char *ip, unsigned port, const char *key, char *errmsg)
{
	struct sockaddr_storage storage;
	const struct sockaddr *address = socket_address(ip, port, &storage);
	const int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC,
	    0);
	int result = 0;

	if (fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 },
		sizeof(int)) != 0 ||
	    bind(fd, address, sizeof(storage)) != 0)
		result = fail(errmsg,
		    "could not listen on port %u of %s: %m; %schange the key "
		    "\"%s\"",
		    port, ip,
		    errno == EADDRINUSE ?
			"stop the program that has the port, or " :
			"",
		    errno == EADDRNOTAVAIL ? "listen" : key);
	file_close(fd);
	return result;
}

int
proxy_connect(const struct gateway *g, const char *name)
{
	const struct timeval limit = { .tv_sec = 1 };
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	shorten_copy(address.sun_path, sizeof(address.sun_path),
	    STATE_PATH(g, name));
	if (fd >= 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) ==
		0 &&
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) ==
		0 &&
	    connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
		return fd;
	file_close(fd);
	return -1;
}

static void
accept_one(uv_poll_t *poll, int status, int events)
{
	const struct proxy_listener *listener = poll->data;
	const int fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC);

	(void)status;
	(void)events;
	if (fd >= 0)
		listener->take(fd);
}

int
proxy_listen(const struct gateway *g, struct proxy_listener *listener,
    char *errmsg)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	shorten_copy(address.sun_path, sizeof(address.sun_path),
	    STATE_PATH(g, listener->name));
	(void)unlink(address.sun_path);
	listener->fd = fd;
	listener->poll.data = listener;
	if (fd < 0 ||
	    bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    listen(fd, 64) != 0 ||
	    uv_poll_init(g->loop, &listener->poll, fd) != 0 ||
	    uv_poll_start(&listener->poll, UV_READABLE, accept_one) != 0)
		return file_fail(errmsg, "listen on socket", address.sun_path);
	return 0;
}
