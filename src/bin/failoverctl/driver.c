/*
 * driver.c - prints connection strings in the syntax of each PostgreSQL driver.
 *
 * A connection string must not limit how long a query may run, so a failed host
 * is detected by TCP and never by a read timeout.  Indented lines in the advice
 * are code for the user to paste; the tests run that code exactly as it is
 * printed.
 */
#include "driver.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cli.h"

/* ---- Parts of connection strings ---- */

static bool
has_ipv6(const struct client_target *target)
{
	size_t i;

	for (i = 0; i < json_array_size(target->servers); i++)
		if (strchr(client_server_host(target, i), ':') != NULL)
			return true;
	return false;
}

/*
 * Prints the server list as URI parameters, as in "?host=a,::1&port=5432,5432".
 */
static void
put_servers_as_query(const struct client_target *target)
{
	size_t i;

	for (i = 0; i < json_array_size(target->servers); i++) {
		fputs(i > 0 ? "," : "?host=", stdout);
		uri_put_escaped(stdout, client_server_host(target, i), ":");
	}
	for (i = 0; i < json_array_size(target->servers); i++)
		printf("%s%d",
		    i > 0 ? "," : "&port=", client_server_port(target, i));
}

/* ---- Advice that several drivers share ---- */

/*
 * Warns that a large COPY may time out, because Linux also applies
 * TCP_USER_TIMEOUT while the server's receive window is closed.
 */
static void
advise_bulk(const struct client_target *target)
{
	if (target->unacknowledged_ms > 0)
		fprintf(stderr,
		    "Query duration is not limited, but a large COPY FROM "
		    "fails if the server reads\n"
		    "nothing for %.1f s. For loads and restores, use the "
		    "string from \"uri --bulk\".\n",
		    target->unacknowledged_ms / 1000.0);
}

/*
 * Prints sysctl settings for drivers that cannot set keepalive or timeout
 * options on their own sockets.
 */
static void
advise_kernel(const struct client_target *target, bool keepalives)
{
	int retries = 3;

	cli_say(stderr,
	    "This driver relies on the kernel to detect a failed host. On the "
	    "application's host, put these lines into "
	    "/etc/sysctl.d/60-postgresql.conf and run \"sysctl --system\":");
	if (keepalives)
		fprintf(stderr,
		    "    net.ipv4.tcp_keepalive_time = %d\n"
		    "    net.ipv4.tcp_keepalive_intvl = %d\n"
		    "    net.ipv4.tcp_keepalive_probes = %d\n",
		    target->probe_s, target->probe_s, CLIENT_KEEPALIVE_COUNT);
	/*
	 * Linux retransmits after 200 ms at first, and doubles the delay with
	 * each retry.
	 */
	while (200 * ((2 << retries) - 1) < target->unacknowledged_ms)
		retries++;
	if (target->unacknowledged_ms > 0)
		fprintf(stderr, "    net.ipv4.tcp_retries2 = %d\n", retries);
	cli_say(stderr,
	    "These settings also make other connections from that host or "
	    "container time out within seconds. They are not needed with "
	    "HAProxy on the application's host; see failover-clients(7).");
}

/* ---- The drivers ---- */

static void
print_libpq(const struct client_target *target)
{
	uri_put_libpq(stdout, target);
}

/*
 * JDBC's connectTimeout covers only the TCP handshake, so it can be shorter
 * than the timeout of other drivers, which includes authentication.
 */
static void
print_jdbc(const struct client_target *target)
{
	printf("jdbc:postgresql://");
	uri_put_servers(stdout, target, false);
	putchar('/');
	uri_put_escaped(stdout, target->dbname, "");
	printf("?targetServerType=%s&connectTimeout=%d&tcpKeepAlive=true",
	    target->read_only ? "preferSecondary" : "primary",
	    target->connect_s / 2);
	if (target->route == ROUTE_NODES)
		printf("&hostRecheckSeconds=2");
	if (target->user != NULL) {
		printf("&user=");
		uri_put_escaped(stdout, target->user, "");
	}
}

static void
advise_jdbc(const struct client_target *target)
{
	advise_kernel(target, true);
}

/*
 * Prints one key=value pair for ADO.NET.  A value with special characters is
 * enclosed in double quotes, and any quotes inside it are doubled.
 */
static void
put_ado_pair(const char *key, const char *value)
{
	const char *quote = uri_is_unreserved(value) ? "" : "\"";

	printf(";%s=%s", key, quote);
	for (; *value != '\0'; value++) {
		if (*value == '"')
			putchar('"');
		putchar(*value);
	}
	fputs(quote, stdout);
}

/* Npgsql rejects Target Session Attributes if there is only one host. */
static void
print_npgsql(const struct client_target *target)
{
	printf("Host=");
	uri_put_servers(stdout, target, false);
	put_ado_pair("Database", target->dbname);
	if (target->user != NULL)
		put_ado_pair("Username", target->user);
	if (json_array_size(target->servers) > 1)
		printf(";Target Session Attributes=%s;Host Recheck Seconds=1",
		    target->read_only ? "prefer-standby" : "primary");
	printf(
	    ";Timeout=%d;Tcp Keepalive=true;Tcp Keepalive Time=%d;"
	    "Tcp Keepalive Interval=%d",
	    target->connect_s, target->probe_s, target->probe_s);
}

static void
advise_npgsql(const struct client_target *target)
{
	cli_say(stderr,
	    "The Timeout parameter also limits how long to wait for a free "
	    "connection when the pool is full.");
	if (target->unacknowledged_ms > 0)
		advise_kernel(target, false);
}

/*
 * The string for pgx omits libpq's keepalive options, because pgx would send
 * them to the server as settings.  IPv6 hosts go into the query part, because
 * Go's URL parser rejects some host lists that contain them.
 */
static void
print_pgx(const struct client_target *target)
{
	if (!has_ipv6(target)) {
		uri_put_base(stdout, target);
		uri_put_search(stdout, target, '?');
		return;
	}
	uri_put_scheme(stdout, target, "postgresql");
	putchar('/');
	uri_put_escaped(stdout, target->dbname, "");
	put_servers_as_query(target);
	uri_put_search(stdout, target, '&');
}

static void
advise_pgx(const struct client_target *target)
{
	fprintf(stderr,
	    "To detect a failed host, set this after "
	    "pgxpool.ParseConfig(url):\n"
	    "    config.ConnConfig.DialFunc = (&net.Dialer{KeepAlive: -1,\n"
	    "      Control: func(_, _ string, c syscall.RawConn) error {\n"
	    "        return c.Control(func(fd uintptr) {\n"
	    "          s, set := int(fd), unix.SetsockoptInt\n"
	    "          set(s, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1)\n"
	    "          set(s, unix.SOL_TCP, unix.TCP_KEEPIDLE, %d)\n"
	    "          set(s, unix.SOL_TCP, unix.TCP_KEEPINTVL, %d)\n"
	    "          set(s, unix.SOL_TCP, unix.TCP_USER_TIMEOUT, %d)\n"
	    "        })\n"
	    "      }}).DialContext\n",
	    target->probe_s, target->probe_s, target->unacknowledged_ms);
	advise_bulk(target);
}

static void
print_asyncpg(const struct client_target *target)
{
	uri_put_base(stdout, target);
}

/*
 * asyncpg has no keepalive option and no public API for its socket, so the
 * advice uses a private attribute.
 */
static void
advise_asyncpg(const struct client_target *target)
{
	fprintf(stderr,
	    "To detect a failed host, create the pool like this:\n"
	    "    async def keepalive(connection):\n"
	    "        s = connection._transport.get_extra_info('socket')\n"
	    "        s.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)\n"
	    "        s.setsockopt(socket.SOL_TCP, socket.TCP_KEEPIDLE, %d)\n"
	    "        s.setsockopt(socket.SOL_TCP, socket.TCP_KEEPINTVL, %d)\n"
	    "    pool = await asyncpg.create_pool(url, min_size=0, "
	    "timeout=%d,\n"
	    "                                     init=keepalive)\n",
	    target->probe_s, target->probe_s, target->connect_s);
}

/*
 * SQLAlchemy 1.4 and 2.0 percent-decode the query of a URL but not its path, so
 * a database name with special characters goes into the query.
 */
static void
print_sqlalchemy(const struct client_target *target)
{
	uri_put_scheme(stdout, target, "postgresql+psycopg2");
	printf("/%s", uri_is_unreserved(target->dbname) ? target->dbname : "");
	put_servers_as_query(target);
	if (!uri_is_unreserved(target->dbname)) {
		printf("&dbname=");
		uri_put_escaped(stdout, target->dbname, "");
	}
	uri_put_search(stdout, target, '&');
	uri_put_keepalives(stdout, target);
}

static void
advise_sqlalchemy(const struct client_target *target)
{
	fputs(
	    "To replace idle connections after a failover, create the engine "
	    "like this:\n"
	    "    engine = sqlalchemy.create_engine(url, pool_pre_ping=True)\n",
	    stderr);
	advise_bulk(target);
}

/*
 * node-pg decodes the path with decodeURI(), which leaves reserved characters
 * encoded, so those are printed as they are.  Some versions fail to strip the
 * brackets of an IPv6 address, but all versions prefer a host given in the
 * query.
 */
static void
print_node_pg(const struct client_target *target)
{
	uri_put_scheme(stdout, target, "postgresql");
	uri_put_servers(stdout, target, true);
	putchar('/');
	uri_put_escaped(stdout, target->dbname, ";/:@&=+$,");
	if (has_ipv6(target))
		put_servers_as_query(target);
}

static void
advise_node_pg(const struct client_target *target)
{
	fprintf(stderr,
	    "To detect a failed host, and to survive the end of an idle "
	    "session, create the\n"
	    "pool like this:\n"
	    "    const pool = new pg.Pool({ connectionString: url,\n"
	    "      keepAlive: true, keepAliveInitialDelayMillis: %d });\n"
	    "    pool.on('error', error => console.error(error.message));\n",
	    target->probe_s * 1000);
}

static const struct driver drivers[] = {
	{ "libpq", " libpq psql psycopg psycopg2 psycopg3 ",
	    .print = print_libpq, .advise = advise_bulk },
	{ "JDBC", " jdbc pgjdbc java ", .print = print_jdbc,
	    .advise = advise_jdbc },
	{ "Npgsql", " npgsql net dotnet csharp ", .print = print_npgsql,
	    .advise = advise_npgsql },
	{ "pgx", " pgx pgxv5 pgxpool go golang ", .print = print_pgx,
	    .advise = advise_pgx },
	{ "asyncpg", " asyncpg ",
	    .one_host =
		"can use up its whole connection timeout on one failed host in "
		"a host list",
	    .print = print_asyncpg, .advise = advise_asyncpg },
	{ "SQLAlchemy", " sqlalchemy ", .print = print_sqlalchemy,
	    .advise = advise_sqlalchemy },
	{ "node-pg", " nodepg nodepostgres node nodejs pg ",
	    .one_host = "accepts only one host", .not_in_dbname = "?#",
	    .print = print_node_pg, .advise = advise_node_pg },
};

const struct driver *
driver_find(const char *name)
{
	char word[32] = " ";
	size_t i, length = 1;

	for (; *name != '\0' && length < sizeof(word) - 2; name++)
		if (isalnum((unsigned char)*name) != 0)
			word[length++] = (char)tolower((unsigned char)*name);
	word[length] = ' ';
	for (i = 0; i < sizeof(drivers) / sizeof(drivers[0]); i++)
		if (strstr(drivers[i].spellings, word) != NULL)
			return &drivers[i];
	return NULL;
}
