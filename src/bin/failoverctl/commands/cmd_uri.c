/*
 * cmd_uri.c - failoverctl uri: prints a connection string for the cluster.
 *
 * client_uri.c chooses the servers and the timeouts; driver.c formats them for
 * each driver.  Only the connection string is written to standard output.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../argument.h"
#include "../cli.h"
#include "../driver.h"
#include "core/typed.h"
#include "net/control.h"

#define GATEWAY_HOST	      "127.0.0.1"
#define GATEWAY_PORT_STANDBYS "5433"
#define GATEWAY_PORT_UNPOOLED "5434"

/*
 * Returns the cluster's "detect" setting in milliseconds, or 0 for an observed
 * cluster, which has no settings.
 */
static int64_t
ask_detect_ms(struct cli *cli)
{
	json_auto_t *data = cli_peek(cli, "config-show");
	const json_t *row = json_find(json_object_get(data, "settings"), "name",
	    "detect");
	int64_t ms = 0;

	if (row != NULL)
		(void)typed_time(json_text(row, "value"), 1, &ms);
	return ms;
}

/* Bulk work bypasses the pool of a gateway. */
static bool
is_unpooled(struct cli *cli)
{
	return cli_has(cli, "--gateway") && cli_has(cli, "--pool") &&
	    cli_has(cli, "--bulk");
}

static int
choose_proxy(struct cli *cli, struct client_target *target)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	const char *given = cli_value(cli, "--host"), *usual = PORT_POSTGRES;
	const bool gateway = cli_has(cli, "--gateway");

	if (cli_has(cli, "--all-nodes"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "%s and --all-nodes cannot be used together",
		    gateway ? "--gateway" : "--host");
	if (is_unpooled(cli) && target->read_only)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Leave out --read-only.",
		    "the gateway's port without pooling leads to the primary");
	if (is_unpooled(cli))
		usual = GATEWAY_PORT_UNPOOLED;
	else if (gateway && target->read_only)
		usual = GATEWAY_PORT_STANDBYS;
	if (argument_host_port(given != NULL ? given : GATEWAY_HOST, usual,
		host, sizeof(host), port, sizeof(port), errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--host: %s",
		    errmsg);
	target->route = gateway ? ROUTE_GATEWAY : ROUTE_PROXY;
	client_add_server(target, host, strtol(port, NULL, 10));
	return EXIT_DONE;
}

static int
refuse_list(struct cli *cli, const struct driver *driver)
{
	char hint[ERRMSG_MAX];

	snprintf(hint, sizeof(hint),
	    "Run failover-gateway(8) on the application's host, and use "
	    "--gateway%s. failover-clients(7) has other ways.%s",
	    cli_has(cli, "--all-nodes") ? " instead of --all-nodes" : "",
	    driver->lists_on_request ?
		" For an older driver, use --all-nodes." :
		"");
	return cli_fail(cli, EXIT_REFUSED, hint,
	    "driver %s %s, so it needs one address for the whole cluster",
	    driver->name, driver->one_host);
}

/* A script, as in psql "$(failoverctl uri)", gets advice only if it asks. */
static bool
wants_advice(struct cli *cli)
{
	return cli_has_any(cli, "--for", "--pool", NULL) ||
	    isatty(STDOUT_FILENO);
}

/* Any proxy may be a PgBouncer, so its needs are named without --pool too. */
static void
advise_pool(struct cli *cli, const struct driver *driver)
{
	if (driver->any_pool_advice != NULL)
		cli_note("Behind any PgBouncer that pools transactions, %s.",
		    driver->any_pool_advice);
	if (driver->pool_advice != NULL)
		cli_note("Behind a PgBouncer older than 1.21, %s.",
		    driver->pool_advice);
	if (driver->pool_option != NULL && !cli_has(cli, "--pool"))
		cli_note(
		    "Behind a PgBouncer older than 1.21, or one without "
		    "max_prepared_statements, use --pool, which adds \"%s\".",
		    driver->pool_option);
}

static int
print_gateway(struct cli *cli, const struct driver *driver,
    const struct client_target *target)
{
	const bool pool = cli_has(cli, "--pool") && !is_unpooled(cli);

	driver_print(driver, target, pool);
	if (pool)
		advise_pool(cli, driver);
	if (wants_advice(cli) && !is_unpooled(cli) &&
	    cli_has_any(cli, "--pool", "--bulk", NULL))
		cli_note("If the gateway pools, use port " GATEWAY_PORT_UNPOOLED
			 " for migrations, LISTEN and dumps.");
	return EXIT_DONE;
}

static int
print_string(struct cli *cli, const struct driver *driver,
    struct client_target *target)
{
	struct answer answer = { 0 };
	json_t *nodes, *node;
	size_t i;

	if (cli_has_any(cli, "--host", "--gateway", NULL) &&
	    choose_proxy(cli, target) != EXIT_DONE)
		return EXIT_USAGE_ERROR;
	if (target->route == ROUTE_GATEWAY)
		return print_gateway(cli, driver, target);
	if (target->route != ROUTE_PROXY && cli_has(cli, "--pool"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--pool needs --gateway or --host");
	cli_call(cli, "status", NULL, NULL, &answer);
	nodes = json_object_get(answer_data(&answer), "nodes");
	if (target->route != ROUTE_PROXY)
		client_choose_servers(target, answer_data(&answer),
		    cli_has_any(cli, "--read-only", "--all-nodes", NULL));
	if (json_array_size(target->servers) == 0 ||
	    json_array_size(nodes) == 0)
		return cli_finish(cli, &answer);
	json_array_foreach(nodes, i, node)
		if (target->route == ROUTE_NODES &&
		    client_why_left_out(target, node) != NULL &&
		    wants_advice(cli))
			cli_note("%s is left out, because %s.",
			    json_text(node, "name"),
			    client_why_left_out(target, node));
	answer_clear(&answer);
	if (target->route == ROUTE_NODES && driver->one_host != NULL) {
		if (!driver->lists_on_request || !cli_has(cli, "--all-nodes"))
			return refuse_list(cli, driver);
		cli_note("%s %s, and then needs failover-gateway(8).",
		    driver->name, driver->one_host);
	}
	client_choose_times(target, ask_detect_ms(cli), cli_has(cli, "--bulk"));
	driver_print(driver, target, cli_has(cli, "--pool"));
	if (!wants_advice(cli))
		return EXIT_DONE;
	driver->advise(target);
	if (target->route == ROUTE_PROXY)
		advise_pool(cli, driver);
	else if (target->route == ROUTE_NODES && !cli_has(cli, "--for"))
		cli_note(
		    "Many drivers and frameworks cannot use this string; name "
		    "yours with --for.");
	return EXIT_DONE;
}

static int
read_libpq(struct cli *cli, const struct driver *driver,
    struct client_target *target)
{
	const char *text = cli_value(cli, "--libpq");
	const int least = target->read_only ? 14 : 12;
	long major;

	if (text == NULL)
		return EXIT_DONE;
	if (driver->options != uri_put_options)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Leave out --libpq.",
		    "driver %s does not use libpq", driver->name);
	major = strtol(text, NULL, 10);
	if (text[strspn(text, "0123456789.")] != '\0' || major < least ||
	    major > 99)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--libpq needs a version from %d on, such as 16", least);
	target->libpq = (int)major;
	return EXIT_DONE;
}

static int
cmd_uri(struct cli *cli)
{
	const char *name = cli_has(cli, "--for") ? cli_value(cli, "--for") :
						   "libpq";
	const char *dbname = cli_value(cli, "--dbname");
	const struct driver *driver = driver_find(name);
	struct client_target target = {
		.dbname = dbname != NULL ? dbname : CLIENT_DEFAULT_DBNAME,
		.user = cli_value(cli, "--user"),
		.read_only = cli_has(cli, "--read-only"),
	};
	int status;

	if (cli->json)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "Run \"failoverctl status --format json\" to get the hosts "
		    "and ports.",
		    "\"failoverctl uri\" does not support --format json");
	if (driver == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "Use one of " DRIVER_NAMES
		    ". Psycopg and the PHP and Perl drivers use libpq.",
		    "unknown driver \"%.100s\"", name);
	if (driver->reads_dbname != NULL &&
	    !driver->reads_dbname(target.dbname))
		return cli_fail(cli, EXIT_REFUSED,
		    "Pass the host, port and database to the driver as "
		    "separate options.",
		    "%s cannot read the database name \"%.100s\" from a URL",
		    driver->name, target.dbname);
	if (read_libpq(cli, driver, &target) != EXIT_DONE)
		return EXIT_USAGE_ERROR;
	target.servers = json_array();
	status = print_string(cli, driver, &target);
	json_decref(target.servers);
	return status;
}

static void
complete_driver(struct cli *cli)
{
	complete_choices(cli, DRIVER_NAMES);
}

static const struct option_rule uri_options[] = {
	{ "--for", "DRIVER", .complete = complete_driver,
	    .help =
		"libpq (default), jdbc, npgsql, pgx, asyncpg, sqlalchemy, "
		"node-pg, django, rails, ruby, prisma, postgres.js or sqlx" },
	{ "--dbname", "NAME",
	    .help = "the database to connect to (default: postgres)" },
	{ "--user", "NAME", .help = "the role to connect as" },
	{ "--read-only",
	    .help = "make the connection string prefer a standby" },
	{ "--libpq", "VERSION",
	    .help = "use the options that this version of libpq has" },
	{ "--gateway", .help = "print the plain address of failover-gateway" },
	{ "--pool",
	    .help = "turn prepared statements off, for a PgBouncer older than "
		    "1.21" },
	{ "--all-nodes",
	    .help = "list all data nodes in the connection string "
		    "instead of the virtual IP" },
	{ "--host", "HOST[:PORT]",
	    .help = "the address of HAProxy, PgBouncer or a load balancer" },
	{ "--bulk",
	    .help = "omit tcp_user_timeout, for bulk loads and restores" },
	{ 0 }
};

const struct cli_command command_uri = {
	.name = "uri",
	.run = cmd_uri,
	.usage = "[--for DRIVER] [--dbname NAME] [OPTION]...",
	.help = "print a connection string that follows the primary",
	.example = "uri --for django --dbname shop --user shop",
	.about =
	    "Without --gateway or --host, the string contains the virtual IP "
	    "if "
	    "there is one, and otherwise "
	    "all data nodes. Driver options that cannot be set in the string "
	    "are printed on standard error. See failover-clients(7).",
	.options = uri_options,
	.synonyms = (const struct synonym[]){ { "dsn", "uri" },
	    { "query", "uri" }, { 0 } },
};
