/*
 * haproxy_file.c - generates the configuration file that "failoverctl haproxy"
 * prints.
 *
 * The timeouts are chosen for the default value of the setting "detect", and
 * are scaled up if that setting is higher.
 */
#include "clients/haproxy_file.h"

#include <string.h>

#define DETECT_LAN_MS	1500
#define DETECT_CLOUD_MS 4000
/* how long HAProxy lets a new connection wait for a primary */
#define HOLD_MS 30000

/*
 * Scales a timeout for an unresponsive agent in proportion to the setting
 * "detect".  lan_ms is the timeout for the default setting.
 */
static long long
scaled_timeout_ms(const struct haproxy_file *file, long long lan_ms)
{
	return file->detect_ms > DETECT_LAN_MS ?
	    lan_ms * file->detect_ms / DETECT_LAN_MS :
	    lan_ms;
}

/*
 * Scales a timeout that covers one network round trip.  Clients have to wait
 * for such a timeout, so the scaling is capped.
 */
static long long
round_trip_ms(const struct haproxy_file *file, long long lan_ms)
{
	return file->detect_ms > DETECT_CLOUD_MS ?
	    lan_ms * DETECT_CLOUD_MS / DETECT_LAN_MS :
	    scaled_timeout_ms(file, lan_ms);
}

static void
print_defaults(FILE *out, const struct haproxy_file *file)
{
	const long long connect_ms = round_trip_ms(file, 250);

	(void)fprintf(out,
	    "# HAProxy for the PostgreSQL cluster \"%s\".\n"
	    "# Run \"failoverctl haproxy\" again when nodes or their addresses "
	    "change,\n# and after the cluster was created anew with "
	    "\"init\".\n\n"
	    "global\n"
	    "\tuser haproxy\n"
	    "\tgroup haproxy\n"
	    "\tmaxconn 4000\n"
	    "\tmax-spread-checks 200ms\n"
	    "\t# After a reload the old process checks no servers, so its "
	    "sessions\n"
	    "\t# would not notice a lost host.\n"
	    "\thard-stop-after 1m\n\n"
	    "defaults\n"
	    "\tmode tcp\n"
	    "\tbalance roundrobin\n"
	    "\t# Idle sessions and long queries stay open.\n"
	    "\ttimeout client 24d\n"
	    "\ttimeout server 24d\n"
	    "\toption tcpka\n"
	    "\ttimeout connect %lldms\n"
	    "\ttimeout check %lldms\n"
	    "\tretries %lld\n"
	    "\toption redispatch 1\n"
	    "\tdefault-server inter %lldms fastinter %lldms downinter 100ms "
	    "fall 4 rise 1\n"
	    "\tdefault-server on-marked-down shutdown-sessions\n",
	    file->cluster, connect_ms, scaled_timeout_ms(file, 500),
	    HOLD_MS / connect_ms, round_trip_ms(file, 200),
	    scaled_timeout_ms(file, 300));
}

/*
 * Prints the start of a "listen" section.  up_max is the largest number of
 * servers in the section that can pass their health checks at the same time.
 */
static void
print_listener(FILE *out, const struct haproxy_file *file, const char *section,
    long port, unsigned up_max)
{
	unsigned i;

	(void)fprintf(out, "\nlisten %s\n\tbind %s:%ld%s\n", section,
	    file->listen.host, port,
	    strcmp(file->listen.host, "::") == 0 ? " v4v6" : "");
	for (i = 0; i < file->network_count; i++)
		(void)fprintf(out, "\tacl allowed src %s\n", file->networks[i]);
	if (file->network_count > 0)
		(void)fputs("\ttcp-request connection reject unless allowed\n",
		    out);
	if (port == file->listen.port)
		(void)fputs(HAPROXY_HOLD_LINES, out);
	(void)fprintf(out,
	    "\t# At HAProxy's start every server counts as up until it is "
	    "checked.\n"
	    "\ttcp-request inspect-delay %lldms\n"
	    "\ttcp-request content accept if { nbsrv(%s) le %u }\n"
	    "\ttcp-request content accept if WAIT_END\n",
	    round_trip_ms(file, 400), section, up_max);
}

static void
print_servers(FILE *out, const struct haproxy_file *file, const char *path)
{
	unsigned i;

	(void)fprintf(out, "\toption httpchk GET %shaproxy=", path);
	for (i = 0; i < file->server_count; i++)
		(void)fprintf(out, "%s%s", i > 0 ? "," : "",
		    file->servers[i].name);
	for (i = 0; i < file->server_count; i++)
		(void)fprintf(out, "%s%s@%s:%ld",
		    i > 0 ? "," : "&at=", file->servers[i].name,
		    file->servers[i].postgres.host,
		    file->servers[i].postgres.port);
	if (file->cluster_id[0] != '\0')
		(void)fprintf(out, "&cluster_id=%s", file->cluster_id);
	(void)fputs("\n\thttp-check disable-on-404\n", out);
	for (i = 0; i < file->server_count; i++) {
		const struct haproxy_server *server = &file->servers[i];
		const char *http = server->http.host;

		/*
		 * IPv6 addresses need no brackets here: HAProxy reads the text
		 * after the last colon as the port.
		 */
		(void)fprintf(out, "\tserver %s %s:%ld check port %ld",
		    server->name, server->postgres.host, server->postgres.port,
		    server->http.port);
		if (http[0] != '\0' && strcmp(http, server->postgres.host) != 0)
			(void)fprintf(out,
			    strchr(http, ':') != NULL ? " addr [%s]" :
							" addr %s",
			    http);
		(void)fputc('\n', out);
	}
}

void
haproxy_file_print(FILE *out, const struct haproxy_file *file)
{
	print_defaults(out, file);
	print_listener(out, file, "primary", file->listen.port, 1);
	print_servers(out, file, "/primary?");
	print_listener(out, file, "standbys", file->listen.port + 1,
	    file->server_count - 1);
	(void)fputs(
	    "\t# Readers go to the primary while no standby can serve them.\n"
	    "\tuse_backend primary if { nbsrv(standbys) eq 0 }\n",
	    out);
	print_servers(out, file, "/replica?lag=16MB&");
}
