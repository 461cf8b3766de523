/*
 * haproxy_text.c - the configurations of the gateway's two HAProxies.
 *
 * The main one names no node: its servers are disabled until haproxy_steer.c gives
 * them an address.  They all depend on a check of this program, so that new
 * connections wait if it is dead or frozen.
 */
#include "haproxy_text.h"

#include <string.h>

#include "clients/haproxy_file.h"
#include "lib/text_buffer.h"
#include "net/server_ca.h"

#define HEALTH_MAX 500
/* Linux has about 28,000 ports for the connections from one address to another. */
#define PORTS_PER_SOURCE 20000

const char *
haproxy_first_line(const struct gateway_conf *conf, char line[PATH_BUFFER_SIZE])
{
	return path_format(line,
	    "# failover-gateway wrote this for %s, ports %u %u %u %u.\n",
	    conf->host.text, conf->port, conf->read_port, conf->direct_port,
	    conf->health_port);
}

/* HAProxy pauses for at most a second between two attempts. */
static unsigned
retries(const struct gateway *g, unsigned hold_ms)
{
	return hold_ms / (g->connect_ms < 1000 ? g->connect_ms : 1000);
}

/* Clients cannot use up the room for the pool's servers and the health check. */
static void
add_head(struct text_buffer *out, const struct gateway *g,
    const char *socket_name, bool shares_port)
{
	const unsigned most = 2 * g->conf.all_clients + 2 * HEALTH_MAX;
	char line[PATH_BUFFER_SIZE];

	text_add(out,
	    "%sglobal\n"
	    "\tmaxconn %u\n"
	    "\tno strict-limits\n%s"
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
	    "backend hosts\n"
	    "\tstick-table type ipv6 size %u expire 1s store conn_cur\n",
	    haproxy_first_line(&g->conf, line), most,
	    shares_port ? "" : "\tnoreuseport\n", STATE_PATH(g, socket_name),
	    g->connect_ms, retries(g, GATEWAY_HOLD_MS), most);
}

static void
add_listener(struct text_buffer *out, const struct gateway_conf *conf,
    const char *name, unsigned port)
{
	int len;

	text_add(out, "\nlisten %s\n\tbind %s:%u%s\n", name, conf->host.text,
	    port, strcmp(conf->host.text, "::") == 0 ? " v4v6" : "");
	LIST_EACH(conf->allow, network, len) {
		text_add(out, "\tacl allowed src %.*s\n", len, network);
	}
}

/* The entry for the address "::" counts the clients of all hosts. */
static void
add_limits(struct text_buffer *out, const struct gateway_conf *conf)
{
	text_add(out,
	    "\ttcp-request connection reject unless allowed\n"
	    "\ttcp-request connection track-sc0 src table hosts\n"
	    "\ttcp-request connection track-sc1 ipv6(::) table hosts\n"
	    "\ttcp-request connection reject "
	    "if { sc0_conn_cur gt %u } || { sc1_conn_cur gt %u }\n",
	    conf->max_host_clients, conf->all_clients);
}

/* Until a server gets an address, it has one that TCP cannot reach. */
static void
add_servers(struct text_buffer *out, unsigned count)
{
	text_add(out,
	    "\tserver-template s %u 255.255.255.255:1 disabled "
	    "track gateway/gateway\n" HAPROXY_HOLD_LINES,
	    count);
}

/*
 * After one failed login PgBouncer turns requests away instead of letting them wait,
 * so its connections wait longer than requests do.  Far more retries would stall
 * HAProxy if there is no route to the server, because it then does not pause.
 */
static void
add_primary(struct text_buffer *out, const struct gateway *g)
{
	const struct gateway_conf *conf = &g->conf;

	add_listener(out, conf, backend_names[BACKEND_PRIMARY],
	    conf->direct_port);
	if (conf->pool && !conf->is_wildcard)
		text_add(out, "\tbind " SERVER_ONLY_ADDRESS ":%u\n",
		    conf->direct_port);
	if (conf->pool)
		text_add(out,
		    "\tacl pooled dst " SERVER_ONLY_ADDRESS
		    "\n"
		    "\ttcp-request connection accept if allowed pooled\n");
	add_limits(out, conf);
	add_servers(out, 8);
	if (!conf->pool)
		return;
	text_add(out,
	    "\tuse_backend pool if pooled\n\n"
	    "backend pool\n"
	    "\tretries %u\n",
	    retries(g, POOL_HOLD_MS));
	add_servers(out, 8);
}

/* Only a whole cancel request is passed on, since half a one would hold a thread. */
static void
add_standbys(struct text_buffer *out, const struct gateway *g)
{
	add_listener(out, &g->conf, backend_names[BACKEND_STANDBYS],
	    g->conf.read_port);
	add_limits(out, &g->conf);
	add_servers(out, MEMBERS_MAX);
	text_add(out,
	    "\tacl cancels req.payload(4,4) -m bin 04d2162e\n"
	    "\ttcp-request inspect-delay 5s\n"
	    "\ttcp-request content accept unless cancels\n"
	    "\ttcp-request content set-var(txn.size) "
	    "req.payload(0,4),hex,hex2i\n"
	    "\ttcp-request content reject unless { req.len,sub(txn.size) ge 0 "
	    "}\n"
	    "\tuse_backend cancel if cancels\n\n"
	    "backend cancel\n"
	    "\ttimeout server 30s\n"
	    "\tserver gateway unix@%s\n",
	    STATE_PATH(g, CANCEL_SOCKET));
}

/* Any host may ask, but those outside "allow" leave half of the room. */
static void
add_health(struct text_buffer *out, const struct gateway_conf *conf)
{
	add_listener(out, conf, backend_names[BACKEND_HEALTH],
	    conf->health_port);
	text_add(out,
	    "\tserver s1 127.0.0.1:1 disabled track gateway/gateway\n"
	    "\tmode http\n"
	    "\tmaxconn %d\n"
	    "\ttimeout client 5s\n"
	    "\ttimeout http-request 5s\n"
	    "\tstick-table type ipv6 size 1k expire 1s store conn_cur\n"
	    "\ttcp-request connection track-sc0 src\n"
	    "\ttcp-request connection reject "
	    "if { sc0_conn_cur gt %d } || !allowed { fe_conn gt %d }\n"
	    "\thttp-request return status 200 "
	    "if { nbsrv(health) gt 0 }\n"
	    "\thttp-request return status 503\n",
	    HEALTH_MAX, HEALTH_MAX / 10, HEALTH_MAX / 2);
}

char *
haproxy_text(const struct gateway *g)
{
	struct text_buffer out = { 0 };

	add_head(&out, g, ADMIN_SOCKET, false);
	text_add(&out,
	    "\nbackend gateway\n"
	    "\toption tcp-check\n"
	    "\ttcp-check expect string alive\n"
	    "\tserver gateway unix@%s check inter 500ms fastinter 100ms "
	    "downinter 100ms fall 3 rise 1\n",
	    STATE_PATH(g, CHECK_SOCKET));
	add_primary(&out, g);
	add_standbys(&out, g);
	if (g->conf.health_port != 0)
		add_health(&out, &g->conf);
	return text_finish(&out, NULL);
}

char *
haproxy_front_text(const struct gateway *g)
{
	const struct gateway_conf *conf = &g->conf;
	struct text_buffer out = { 0 };

	add_head(&out, g, FRONT_SOCKET, conf->is_wildcard);
	add_listener(&out, conf, "pool", conf->port);
	add_limits(&out, conf);
	for (unsigned i = 1; i <= 1 + conf->all_clients / PORTS_PER_SOURCE; i++)
		text_add(&out, "\tserver s%u %s:%u source 127.0.0.%u\n", i,
		    conf->pool_host, conf->port, i);
	return text_finish(&out, NULL);
}
