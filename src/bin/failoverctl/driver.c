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

static char
print_uri(const struct client_target *target)
{
	uri_put_base(stdout, target);
	return '?';
}

static char
print_uri_with_query(const struct client_target *target)
{
	uri_put_scheme(stdout, target, "postgresql");
	putchar('/');
	uri_put_escaped(stdout, target->dbname, "");
	put_servers_as_query(target);
	return '&';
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
	    "A container has settings of its own: give it these with --sysctl, "
	    "or under \"sysctls\" in compose.yaml. They also make its other "
	    "connections, or the host's, time out within seconds. They are not "
	    "needed with failover-gateway(8) or HAProxy on the application's "
	    "host.");
}

static void
advise_retries(const struct client_target *target)
{
	if (target->unacknowledged_ms > 0)
		advise_kernel(target, false);
}

static void
advise_keepalives(const struct client_target *target)
{
	advise_kernel(target, true);
}

/* ---- The drivers ---- */

static void
advise_libpq(const struct client_target *target)
{
	advise_bulk(target);
	if (!target->read_only && target->libpq < 14)
		cli_say(stderr,
		    "A role that is read-only by default needs "
		    "target_session_attrs=primary; add --libpq 14 if the "
		    "client has that version or a later one.");
	if (target->read_only && target->route == ROUTE_NODES &&
	    target->libpq < 16)
		cli_say(stderr,
		    "All readers go to the first standby. To spread them, use "
		    "failover-gateway(8), or add --libpq 16 for "
		    "load_balance_hosts=random.");
}

static char
print_jdbc(const struct client_target *target)
{
	printf("jdbc:postgresql://");
	uri_put_servers(stdout, target, false);
	putchar('/');
	uri_put_escaped(stdout, target->dbname, "");
	if (target->user == NULL)
		return '?';
	printf("?user=");
	uri_put_escaped(stdout, target->user, "");
	return '&';
}

/*
 * JDBC's connectTimeout covers only the TCP handshake, so it can be shorter
 * than the timeout of other drivers, which includes authentication.
 */
static void
put_jdbc_options(FILE *out, const struct client_target *target, char separator)
{
	fprintf(out,
	    "%ctargetServerType=%s&connectTimeout=%d&tcpKeepAlive=true",
	    separator, target->read_only ? "preferSecondary" : "primary",
	    target->connect_s / 2);
	if (target->route == ROUTE_NODES)
		fprintf(out, "&hostRecheckSeconds=2%s",
		    target->read_only ? "&loadBalanceHosts=true" : "");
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

static char
print_npgsql(const struct client_target *target)
{
	printf("Host=");
	uri_put_servers(stdout, target, false);
	put_ado_pair("Database", target->dbname);
	if (target->user != NULL)
		put_ado_pair("Username", target->user);
	return ';';
}

/*
 * Npgsql rejects Target Session Attributes if there is only one host.  Host
 * Recheck Seconds keeps its default, because every request waits for a lost host
 * while that host is checked again.
 */
static void
put_npgsql_options(FILE *out, const struct client_target *target,
    char separator)
{
	fputc(separator, out);
	if (json_array_size(target->servers) > 1)
		fprintf(out, "Target Session Attributes=%s;",
		    target->read_only ?
			"prefer-standby;Load Balance Hosts=true" :
			"primary");
	fprintf(out,
	    "Timeout=%d;Tcp Keepalive=true;Tcp Keepalive Time=%d;"
	    "Tcp Keepalive Interval=%d",
	    target->connect_s, target->probe_s, target->probe_s);
}

static void
advise_npgsql(const struct client_target *target)
{
	cli_say(stderr,
	    "The Timeout parameter also limits how long to wait for a free "
	    "connection when the pool is full.");
	if (target->route == ROUTE_NODES)
		cli_say(stderr,
		    "Npgsql checks the hosts every 10 s. It may find a new "
		    "primary "
		    "that late, and requests wait for a lost host at each "
		    "check. "
		    "failover-gateway(8) avoids both.");
	advise_retries(target);
}

/*
 * The string for pgx omits libpq's keepalive options, because pgx would send
 * them to the server as settings.  IPv6 hosts go into the query part, because
 * Go's URL parser rejects some host lists that contain them.
 */
static char
print_pgx(const struct client_target *target)
{
	if (has_ipv6(target))
		return print_uri_with_query(target);
	return print_uri(target);
}

/* pgx chooses its server as libpq 14 does. */
static void
put_pgx_options(FILE *out, const struct client_target *target, char separator)
{
	struct client_target like_libpq = *target;

	like_libpq.libpq = 14;
	uri_put_search(out, &like_libpq, separator);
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
	advise_retries(target);
}

/*
 * SQLAlchemy 1.4 and 2.0 percent-decode the query of a URL but not its path, so
 * a database name with special characters goes into the query.
 */
static char
print_sqlalchemy(const struct client_target *target)
{
	uri_put_scheme(stdout, target, "postgresql+psycopg2");
	if (target->route == ROUTE_GATEWAY &&
	    uri_is_unreserved(target->dbname)) {
		uri_put_servers(stdout, target, true);
		printf("/%s", target->dbname);
		return '?';
	}
	printf("/%s", uri_is_unreserved(target->dbname) ? target->dbname : "");
	put_servers_as_query(target);
	if (!uri_is_unreserved(target->dbname)) {
		printf("&dbname=");
		uri_put_escaped(stdout, target->dbname, "");
	}
	return '&';
}

static void
advise_sqlalchemy(const struct client_target *target)
{
	fputs(
	    "To replace idle connections after a failover, create the engine "
	    "like this:\n"
	    "    engine = sqlalchemy.create_engine(url, pool_pre_ping=True)\n",
	    stderr);
	advise_libpq(target);
}

/*
 * node-pg decodes the path with decodeURI(), which leaves reserved characters
 * encoded, so those are printed as they are.  Some versions fail to strip the
 * brackets of an IPv6 address, but all versions prefer a host given in the
 * query.
 */
static char
print_node_pg(const struct client_target *target)
{
	uri_put_scheme(stdout, target, "postgresql");
	uri_put_servers(stdout, target, true);
	putchar('/');
	uri_put_escaped(stdout, target->dbname, ";/:@&=+$,");
	if (has_ipv6(target))
		put_servers_as_query(target);
	return has_ipv6(target) ? '&' : '?';
}

static bool
node_pg_reads(const char *dbname)
{
	return strpbrk(dbname, "?#") == NULL;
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
	advise_retries(target);
}

/* dj-database-url cannot parse a list of hosts, but passes the query to libpq. */
static char
print_django(const struct client_target *target)
{
	if (target->route == ROUTE_NODES)
		return print_uri_with_query(target);
	return print_uri(target);
}

static void
put_connect_timeout(FILE *out, const struct client_target *target,
    char separator)
{
	fprintf(out, "%cconnect_timeout=%d", separator, target->connect_s);
}

static void
advise_gateway(const struct client_target *target)
{
	if (target->route == ROUTE_VIRTUAL_IP || target->unacknowledged_ms > 0)
		cli_say(stderr,
		    "This driver's string cannot set keepalives, so a query "
		    "may hang "
		    "when a host is lost. failover-gateway(8) prevents that.");
}

/* postgres.js sends every option that it does not know to the server. */
static void
put_postgres_js_options(FILE *out, const struct client_target *target,
    char separator)
{
	put_connect_timeout(out, target, separator);
	fprintf(out, "&keep_alive=%d", target->probe_s);
}

static void
advise_postgres_js(const struct client_target *target)
{
	if (has_ipv6(target))
		cli_say(stderr,
		    "Before version 4, postgres.js cannot read an IPv6 "
		    "address from a URL. Give a name to --host.");
	advise_retries(target);
}

#define ONE_HOST "accepts only one host"
#define GIVES_UP "can give up at the first host that does not answer"

static const struct driver drivers[] = {
	{ "libpq", " libpq psql psycopg psycopg2 psycopg3 ",
	    .pool_advice = "give Psycopg 3 the argument prepare_threshold=None",
	    .address = print_uri, .options = uri_put_options,
	    .advise = advise_libpq },
	{ "JDBC", " jdbc pgjdbc java ",
	    .one_host =
		"uses up its whole connection timeout on one failed host "
		"from version 42.7.11 on",
	    .lists_on_request = true, .pool_option = "prepareThreshold=0",
	    .address = print_jdbc, .options = put_jdbc_options,
	    .advise = advise_keepalives },
	{ "Npgsql", " npgsql net dotnet csharp ",
	    .pool_option = "Max Auto Prepare=0;No Reset On Close=true",
	    .address = print_npgsql, .options = put_npgsql_options,
	    .advise = advise_npgsql },
	{ "pgx", " pgx pgxv5 pgxpool go golang ",
	    .pool_option = "default_query_exec_mode=exec", .address = print_pgx,
	    .options = put_pgx_options, .advise = advise_pgx },
	{ "asyncpg", " asyncpg ",
	    .one_host =
		"can use up its whole connection timeout on one failed host in "
		"a host list",
	    .pool_advice = "give asyncpg the argument statement_cache_size=0",
	    .address = print_uri, .advise = advise_asyncpg },
	{ "SQLAlchemy", " sqlalchemy ", .address = print_sqlalchemy,
	    .options = uri_put_options, .advise = advise_sqlalchemy },
	{ "node-pg", " nodepg nodepostgres node nodejs pg ",
	    .one_host = ONE_HOST, .reads_dbname = node_pg_reads,
	    .pool_advice = "do not give queries a name",
	    .address = print_node_pg, .advise = advise_node_pg },
	{ "Django", " django djdatabaseurl ",
	    .any_pool_advice = "set DISABLE_SERVER_SIDE_CURSORS",
	    .address = print_django, .options = uri_put_options,
	    .advise = advise_libpq },
	{ "Rails", " rails activerecord rubyonrails ", .one_host = GIVES_UP,
	    .pool_option = "prepared_statements=false", .address = print_uri,
	    .options = uri_put_options, .advise = advise_libpq },
	{ "ruby-pg", " ruby rubypg ", .one_host = GIVES_UP,
	    .address = print_uri, .options = uri_put_options,
	    .advise = advise_libpq },
	{ "Prisma", " prisma ", .one_host = ONE_HOST,
	    .reads_dbname = uri_is_unreserved, .pool_option = "pgbouncer=true",
	    .address = print_uri, .options = put_connect_timeout,
	    .advise = advise_gateway },
	{ "postgres.js", " postgresjs ", .one_host = GIVES_UP,
	    .reads_dbname = uri_is_unreserved, .pool_option = "prepare=false",
	    .address = print_uri, .options = put_postgres_js_options,
	    .advise = advise_postgres_js },
	{ "sqlx", " sqlx ", .one_host = ONE_HOST,
	    .pool_advice =
		"sqlx does not work reliably; use a port without pooling",
	    .address = print_uri, .advise = advise_gateway },
};

void
driver_print(const struct driver *driver, const struct client_target *target,
    bool pool)
{
	char separator = driver->address(target);

	if (target->route != ROUTE_GATEWAY && driver->options != NULL) {
		driver->options(stdout, target, separator);
		if (separator == '?')
			separator = '&';
	}
	if (pool && driver->pool_option != NULL)
		printf("%c%s", separator, driver->pool_option);
	putchar('\n');
	fflush(stdout);
}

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
