/*
 * haproxy.c - writes HAProxy's configuration, and keeps HAProxy running with it.
 *
 * The file names no node: its servers are disabled until haproxy_steer.c gives them
 * an address.  They all depend on a check of this program, so that new connections
 * wait if it is dead or frozen.
 */
#include "gateway.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/arguments.h"
#include "lib/child.h"
#include "lib/child_process.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/text_buffer.h"
#include "net/server_ca.h"

#define ADMIN_SOCKET   "haproxy.sock"
#define CHECK_SOCKET   "gateway.sock"
#define CANCEL_SOCKET  "cancel.sock"
#define CHECK_EVERY_MS 1000
#define RETRY_MS       10000
/* This is also how often a waiting connection looks for a primary. */
#define CONNECT_MIN_MS 100
#define CONNECT_MAX_MS 1600

/* ---- the file ---- */

static const char *
first_line(const struct gateway_conf *conf, char line[PATH_BUFFER_SIZE])
{
	return path_format(line,
	    "# failover-gateway wrote this for %s, ports %u %u %u %u.\n",
	    conf->host.text, conf->port, conf->read_port, conf->direct_port,
	    conf->health_port);
}

bool
haproxy_has_other_ports(const struct gateway *g,
    const struct gateway_conf *conf)
{
	char wanted[PATH_BUFFER_SIZE], head[256];

	(void)file_read_head(STATE_PATH(g, g->haproxy.file), head,
	    sizeof(head));
	return !text_starts(head, first_line(conf, wanted)) &&
	    proxy_signal(g, &g->haproxy, 0, 0) +
		proxy_signal(g, &g->pgbouncer, 0, 0) >
	    0;
}

static bool
needs_pool_address(const struct gateway_conf *conf)
{
	return conf->pool && strcmp(conf->host.text, "0.0.0.0") != 0 &&
	    strcmp(conf->host.text, "::") != 0;
}

static void
add_listener(struct text_buffer *out, const struct gateway_conf *conf,
    enum gateway_backend backend, unsigned port, unsigned servers)
{
	int len;

	text_add(out,
	    "\nlisten %s\n"
	    "\tbind %s:%u%s\n"
	    "\tserver-template s %u 127.0.0.1:1 disabled "
	    "track gateway/gateway\n",
	    backend_names[backend], conf->host.text, port,
	    strcmp(conf->host.text, "::") == 0 ? " v4v6" : "", servers);
	if (backend == BACKEND_HEALTH) {
		text_add(out,
		    "\tmode http\n"
		    "\tmaxconn 50\n"
		    "\ttimeout client 5s\n"
		    "\thttp-request return status 200 "
		    "if { nbsrv(health) gt 0 }\n"
		    "\thttp-request return status 503\n");
		return;
	}
	LIST_EACH(conf->allow, network, len) {
		text_add(out, "\tacl allowed src %.*s\n", len, network);
	}
	text_add(out,
	    "\ttcp-request connection reject unless allowed\n"
	    "\t# Without a server, clients wait while this closed port is "
	    "retried.\n"
	    "\tserver HOLD 127.0.0.1:1 backup\n");
}

static int
write_file(const struct gateway *g, char *errmsg)
{
	const struct gateway_conf *conf = &g->conf;
	struct text_buffer out = { 0 };
	char line[PATH_BUFFER_SIZE], *text;
	int result;

	/* HAProxy pauses for at most a second between two attempts. */
	text_add(&out,
	    "%sglobal\n"
	    "\tmaxconn %u\n"
	    "\tno strict-limits\n"
	    "\tnoreuseport\n"
	    "\tstats socket %s mode 600 level admin expose-fd listeners\n\n"
	    "defaults\n"
	    "\tmode tcp\n"
	    "\tbalance roundrobin\n"
	    "\ttimeout client 24d\n"
	    "\ttimeout server 24d\n"
	    "\toption tcpka\n"
	    "\tclitcpka-idle 60s\n"
	    "\tsrvtcpka-idle 10s\n"
	    "\tsrvtcpka-intvl 10s\n"
	    "\tsrvtcpka-cnt 12\n"
	    "\ttimeout connect %ums\n"
	    "\tretries %u\n"
	    "\toption redispatch 1\n\n"
	    "backend gateway\n"
	    "\toption tcp-check\n"
	    "\ttcp-check expect string alive\n"
	    "\tserver gateway unix@%s check inter 500ms fastinter 100ms "
	    "downinter 100ms fall 3 rise 1\n",
	    first_line(conf, line), conf->max_clients,
	    STATE_PATH(g, ADMIN_SOCKET), g->connect_ms,
	    GATEWAY_HOLD_MS / (g->connect_ms < 1000 ? g->connect_ms : 1000),
	    STATE_PATH(g, CHECK_SOCKET));
	add_listener(&out, conf, BACKEND_PRIMARY, conf->direct_port, 8);
	if (needs_pool_address(conf))
		text_add(&out, "\tbind " SERVER_ONLY_ADDRESS ":%u\n",
		    conf->direct_port);
	add_listener(&out, conf, BACKEND_STANDBYS, conf->read_port,
	    MEMBERS_MAX);
	text_add(&out,
	    "\ttcp-request inspect-delay 5s\n"
	    "\ttcp-request content accept if { req.len ge 8 }\n"
	    "\tuse_backend cancel if { req.payload(4,4) -m bin 04d2162e }\n\n"
	    "backend cancel\n"
	    "\ttimeout server 30s\n"
	    "\tserver gateway unix@%s\n",
	    STATE_PATH(g, CANCEL_SOCKET));
	if (conf->health_port != 0)
		add_listener(&out, conf, BACKEND_HEALTH, conf->health_port, 1);
	text = text_finish(&out, NULL);
	result = proxy_write(g, g->haproxy.file, text, errmsg);
	free(text);
	return result;
}

/* ---- the process ---- */

char *
haproxy_ask(const struct gateway *g, const char *command)
{
	static char answer[131072];
	const int fd = proxy_connect(g, ADMIN_SOCKET);
	ssize_t len = -1;

	if (fd >= 0 && file_write_all(fd, command, strlen(command)) == 0)
		len = file_read_all(fd, answer, sizeof(answer) - 1);
	file_close(fd);
	if (len < 0)
		return NULL;
	answer[len] = '\0';
	return answer;
}

static pid_t
current_pid(const struct gateway *g)
{
	const char *info = haproxy_ask(g, "show info\n");
	const char *line = info != NULL ? strstr(info, "\nPid: ") : NULL;

	return line != NULL ?
	    (pid_t)strtol(line + strlen("\nPid: "), NULL, 10) :
	    0;
}

void
haproxy_end_former(struct gateway *g)
{
	const pid_t pid = g->has_former_haproxy ? current_pid(g) : 0;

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
	    (needs_pool_address(conf) &&
		proxy_check_port(SERVER_ONLY_ADDRESS, conf->direct_port,
		    "direct_port", errmsg) != 0) ||
	    proxy_check_port(ip, conf->read_port, "read_port", errmsg) != 0)
		return -1;
	return proxy_check_port(ip, conf->health_port, "health_port", errmsg);
}

/* A process with another configuration hands over its ports, and keeps its sessions. */
static int
start(struct gateway *g, char *errmsg)
{
	const char *log = STATE_PATH(g, "haproxy.log");
	const pid_t running = current_pid(g);
	const int changed = write_file(g, errmsg);
	const char *const env[] = { CHILD_PLAIN_ENV, NULL };
	struct arguments args = { 0 };
	char reason[ERRMSG_MAX];
	pid_t pid;

	g->haproxy.started_ms = g->now_ms;
	g->haproxy.checked_ms = 0;
	if (changed < 0 || (changed == 0 && running > 0 && !g->needs_start))
		return changed;
	ARGUMENTS_ADD(&args, g->haproxy.program, "-D", "-f",
	    STATE_PATH(g, g->haproxy.file));
	if (running > 0)
		ARGUMENTS_ADD(&args, "-x", STATE_PATH(g, ADMIN_SOCKET), "-sf",
		    PATH_FORMAT("%d", running));
	else if (check_ports(&g->conf, errmsg) != 0)
		return -1;
	log_info("gateway", "%s HAProxy on %s",
	    running > 0 ? "reloading" : "starting", g->conf.host.text);
	g->has_former_haproxy |= running > 0;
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
	if (errno != ECONNREFUSED && errno != ENOENT)
		fail(proxy->error, "HAProxy does not answer: %m");
	else if (g->now_ms - proxy->started_ms >= CHECK_EVERY_MS)
		g->is_hurried |= start(g, proxy->error) == 0;
}
