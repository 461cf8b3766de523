/*
 * cmd_uri.c - uri: the connection string by which clients reach the cluster.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "control.h"

/* What may stand in a URI as it is. */
static void
put_escaped(const char *text)
{
	for (; *text != '\0'; text++)
		if (isalnum((unsigned char)*text) != 0 ||
		    strchr("-._~", *text) != NULL)
			putchar(*text);
		else
			printf("%%%02X", (unsigned char)*text);
}

static void
put_host(const json_t *node)
{
	const char *host = json_string_value(json_object_get(node, "host"));

	if (strchr(host, ':') != NULL)
		printf("[%s]", host);
	else
		put_escaped(host);
	printf(":%lld", (long long)json_integer_value(json_object_get(node,
	    "port")));
}

static int
cmd_uri(struct cli *cli)
{
	const char *dbname = cli_value(cli, "--dbname");
	bool first = true;
	struct answer answer;
	json_t *nodes, *node;
	size_t i;

	if (cli->json)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Hosts and ports are "
		    "in \"failoverctl status --format json\".",
		    "uri has no JSON form");
	cli_call(cli, "status", NULL, NULL, &answer);
	nodes = json_object_get(answer_data(&answer), "nodes");
	if (json_array_size(nodes) == 0)
		return cli_finish(cli, &answer);
	printf("postgresql://");
	json_array_foreach(nodes, i, node) {
		if (!json_is_string(json_object_get(node, "host")) ||
		    strcmp(json_string_value(json_object_get(node, "role")),
		    "witness") == 0)
			continue;
		if (!first)
			putchar(',');
		first = false;
		put_host(node);
	}
	putchar('/');
	put_escaped(dbname != NULL ? dbname : "postgres");
	/* prefer-standby is of libpq 14; an older one refuses it in words. */
	printf("?target_session_attrs=%s\n", cli_has(cli,
	    "--read-only") ? "prefer-standby" : "read-write");
	answer_clear(&answer);
	return EXIT_DONE;
}

static const struct option_rule uri_options[] = {
	{ "--read-only", .help = "prefer a standby" },
	{ "--dbname", "NAME",
	    .help = "the database to connect to (default: postgres)" },
	{ 0 }
};

const struct command command_uri = {
	.name = "uri",
	.run = cmd_uri,
	.usage = "[--read-only] [--dbname NAME]",
	.help = "a connection string with every node in it",
	.about = "libpq and drivers that understand it find the primary by "
	    "themselves, also after a failover.",
	.options = uri_options,
	.synonyms = (const struct synonym[]){
		{ "dsn", "uri" },
		{ "query", "uri" },
		{ 0 }
	},
};
