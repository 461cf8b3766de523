/*
 * haproxy.c - keeps the gateway's HAProxy running with its configuration.
 *
 * A second HAProxy stands in front of a pool that other hosts can reach, because
 * PgBouncer cannot limit them.  It needs no steering, so the processes that a
 * reload has left are never ended, and pooled clients outlive every switchover.
 */
#include "gateway.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "haproxy_front.h"
#include "haproxy_text.h"
#include "lib/arguments.h"
#include "lib/child.h"
#include "lib/child_process.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "net/server_ca.h"

#define CHECK_EVERY_MS 1000
#define RETRY_MS       10000
/* This is also how often a waiting connection looks for a primary. */
#define CONNECT_MIN_MS 100
#define CONNECT_MAX_MS 1600

struct proxy haproxy_front = { .name = "haproxy", .file = "front.cfg" };

bool
haproxy_has_other_ports(const struct gateway *g,
    const struct gateway_conf *conf)
{
	char wanted[PATH_BUFFER_SIZE], head[256];

	(void)file_read_head(STATE_PATH(g, g->haproxy.file), head,
	    sizeof(head));
	return !text_starts(head, haproxy_first_line(conf, wanted)) &&
	    proxy_signal(g, &g->haproxy, 0, 0) +
		proxy_signal(g, &g->pgbouncer, 0, 0) >
	    0;
}

static char *
ask_at(const struct gateway *g, const char *socket_name, const char *command)
{
	static char answer[131072];
	const int fd = proxy_connect(g, socket_name);
	ssize_t len = -1;

	if (fd >= 0 && file_write_all(fd, command, strlen(command)) == 0)
		len = file_read_all(fd, answer, sizeof(answer) - 1);
	file_close(fd);
	if (len < 0)
		return NULL;
	answer[len] = '\0';
	return answer;
}

char *
haproxy_ask(const struct gateway *g, const char *command)
{
	return ask_at(g, ADMIN_SOCKET, command);
}

static pid_t
current_pid(const struct gateway *g, const char *socket_name)
{
	const char *info = ask_at(g, socket_name, "show info\n");
	const char *line = info != NULL ? strstr(info, "\nPid: ") : NULL;

	return line != NULL ?
	    (pid_t)strtol(line + strlen("\nPid: "), NULL, 10) :
	    0;
}

void
haproxy_end_former(struct gateway *g)
{
	const pid_t pid = g->has_former_haproxy ? current_pid(g, ADMIN_SOCKET) :
						  0;

	if (pid <= 0)
		return;
	(void)proxy_signal(g, &g->haproxy, SIGTERM, pid);
	g->has_former_haproxy = false;
}

/*
 * Takes a line of "show sess", such as "0x55d0: proto=tcpv4 src=127.0.0.1:40112".
 * Another client may have the same port, but it connects to another address.
 */
static bool
end_if_pooled(const struct gateway *g, const char *line, const json_t *ports)
{
	char id[32], source[SERVER_TEXT_SIZE];
	const char *port, *details;

	if (sscanf(line, "%31[0-9a-fx]: proto=%*s src=%63s", id, source) != 2)
		return false;
	port = strrchr(source, ':');
	if (port == NULL || json_object_get(ports, port + 1) == NULL)
		return false;
	details = haproxy_ask(g, PATH_FORMAT("show sess %s\n", id));
	return details != NULL && strstr(details, source) != NULL &&
	    strstr(details, SERVER_ONLY_ADDRESS ":") != NULL &&
	    haproxy_ask(g, PATH_FORMAT("shutdown session %s\n", id)) != NULL;
}

/* The list of sessions can be too long for haproxy_ask(). */
void
haproxy_end_pooled(struct gateway *g, const json_t *ports)
{
	static const char command[] = "show sess\n";
	const int fd = proxy_connect(g, ADMIN_SOCKET);
	FILE *list = fd >= 0 ? fdopen(fd, "r") : NULL;
	char line[1024];
	size_t count = 0;

	if (list == NULL) {
		file_close(fd);
		return;
	}
	(void)file_write_all(fd, command, strlen(command));
	while (fgets(line, sizeof(line), list) != NULL)
		count += end_if_pooled(g, line, ports);
	(void)fclose(list);
	/* The rest are in a former process, which takes no commands. */
	if (count < json_object_size(ports))
		haproxy_end_former(g);
}

static int
check_ports(const struct gateway_conf *conf, char *errmsg)
{
	const char *ip = conf->host.text;

	if (proxy_check_port(ip, conf->direct_port,
		conf->pool ? "direct_port" : "listen", errmsg) != 0 ||
	    (conf->pool && !conf->is_wildcard &&
		proxy_check_port(SERVER_ONLY_ADDRESS, conf->direct_port,
		    "direct_port", errmsg) != 0) ||
	    proxy_check_port(ip, conf->read_port, "read_port", errmsg) != 0)
		return -1;
	return proxy_check_port(ip, conf->health_port, "health_port", errmsg);
}

/* A running process hands over its ports, and keeps its sessions. */
static int
launch(const struct gateway *g, const char *file, const char *socket_name,
    pid_t running, char *errmsg)
{
	const char *log = STATE_PATH(g, "haproxy.log");
	const char *const env[] = { CHILD_PLAIN_ENV, NULL };
	struct arguments args = { 0 };
	char reason[ERRMSG_MAX];
	pid_t pid;

	ARGUMENTS_ADD(&args, g->haproxy.program, "-D", "-f",
	    STATE_PATH(g, file));
	if (running > 0)
		ARGUMENTS_ADD(&args, "-x", STATE_PATH(g, socket_name), "-sf",
		    PATH_FORMAT("%d", running));
	log_info("gateway", "%s HAProxy on %s with %s",
	    running > 0 ? "reloading" : "starting", g->conf.host.text, file);
	pid = child_spawn_logged((struct child_process){ .argv = args.argv,
				     .env = env },
	    log, errmsg);
	if (pid < 0)
		return -1;
	return child_wait(pid) == 0 ?
	    0 :
	    fail(errmsg, "could not start HAProxy: %s; see \"%s\"",
		child_log_reason(log, 0, reason), log);
}

static int
start(struct gateway *g, char *errmsg)
{
	const pid_t running = current_pid(g, ADMIN_SOCKET);
	char *text = haproxy_text(g);
	const int changed = proxy_write(g, g->haproxy.file, text, errmsg);

	free(text);
	g->haproxy.started_ms = g->now_ms;
	g->haproxy.checked_ms = 0;
	if (changed < 0 || (changed == 0 && running > 0 && !g->needs_start))
		return changed;
	/* Nobody can steer a process without its socket, so it gives up its ports. */
	if (access(STATE_PATH(g, ADMIN_SOCKET), W_OK) != 0)
		g->has_former_haproxy |= proxy_signal(g, &g->haproxy, SIGUSR1,
					     0) > 0;
	if (running <= 0 && check_ports(&g->conf, errmsg) != 0)
		return -1;
	g->has_former_haproxy |= running > 0;
	return launch(g, g->haproxy.file, ADMIN_SOCKET, running, errmsg);
}

void
haproxy_keep_front(const struct gateway *g)
{
	static bool is_outdated;
	struct proxy *front = &haproxy_front;
	char *text;
	pid_t running;
	int changed;

	/* Waiting for a frozen process must leave time for the other proxies. */
	if (front->error[0] != '\0' &&
	    g->now_ms - front->checked_ms < 3L * CHECK_EVERY_MS)
		return;
	front->checked_ms = g->now_ms;
	front->error[0] = '\0';
	text = haproxy_front_text(g);
	changed = proxy_write(g, front->file, text, front->error);
	free(text);
	is_outdated |= changed > 0;
	running = current_pid(g, FRONT_SOCKET);
	if (running <= 0 && errno != ECONNREFUSED && errno != ENOENT)
		fail(front->error,
		    "the HAProxy in front of the pool does not answer: %m");
	else if (changed >= 0 && (is_outdated || running <= 0))
		is_outdated = launch(g, front->file, FRONT_SOCKET, running,
				  front->error) != 0;
}

static void
answer_check(int fd)
{
	(void)file_write_all(fd, "alive", strlen("alive"));
	file_close(fd);
}

static unsigned
present_timeout(const struct gateway *g)
{
	char head[1024];
	unsigned ms = CONNECT_MAX_MS;

	(void)file_read_head(STATE_PATH(g, g->haproxy.file), head,
	    sizeof(head));
	while (ms > CONNECT_MIN_MS &&
	    strstr(head, PATH_FORMAT("connect %ums", ms)) == NULL)
		ms /= 2;
	return ms;
}

int
haproxy_open(struct gateway *g, char *errmsg)
{
	static struct proxy_listener check = { CHECK_SOCKET,
		.take = answer_check };
	static struct proxy_listener cancel = { CANCEL_SOCKET,
		.take = cancel_take };
	const unsigned running = proxy_signal(g, &g->haproxy, 0, 0);

	if (proxy_listen(g, &check, errmsg) != 0 ||
	    proxy_listen(g, &cancel, errmsg) != 0)
		return -1;
	g->connect_ms = running > 0 ? present_timeout(g) : CONNECT_MIN_MS;
	g->has_former_haproxy = running > 1;
	if (running == 0)
		return start(g, errmsg);
	g->needs_start = start(g, g->haproxy.error) != 0;
	return 0;
}

/* Returns true if a distant node has made the timeout for connecting longer. */
static bool
lengthen_timeout(struct gateway *g)
{
	const unsigned before = g->connect_ms;

	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++)
		while (f->is_verified && f->postgres.address[0] != '\0' &&
		    g->connect_ms < CONNECT_MAX_MS &&
		    2 * secret_dial_round_trip_ms(&f->dial) > g->connect_ms)
			g->connect_ms *= 2;
	return g->connect_ms != before;
}

void
haproxy_turn(struct gateway *g)
{
	static struct backend_plan done[BACKEND_COUNT];
	static int result;
	struct proxy *proxy = &g->haproxy;

	if (result <= 0 && g->now_ms - proxy->checked_ms < CHECK_EVERY_MS &&
	    memcmp(done, g->plans, sizeof(done)) == 0)
		return;
	/* Connections that wait in a replaced process would never get a server. */
	if (done[BACKEND_PRIMARY].open[0] != '\0' &&
	    memcmp(done, g->plans, sizeof(done)) == 0 &&
	    (lengthen_timeout(g) ||
		(g->needs_start && g->now_ms - proxy->started_ms > RETRY_MS)))
		g->needs_start = start(g, proxy->error) != 0;
	memcpy(done, g->plans, sizeof(done));
	proxy->checked_ms = g->now_ms;
	result = haproxy_steer(g);
	g->is_haproxy_down = result < 0;
	g->is_hurried |= result > 0;
	if (result >= 0 && !g->needs_start)
		proxy->error[0] = '\0';
	if (result >= 0)
		return;
	if (errno != ECONNREFUSED && errno != ENOENT && errno != EACCES)
		fail(proxy->error, "HAProxy does not answer: %m");
	else if (g->now_ms - proxy->started_ms >= CHECK_EVERY_MS)
		g->is_hurried |= start(g, proxy->error) == 0;
}
