/*
 * cmd_gateway.c - failoverctl gateway: the file, the list and the secrets of
 * gateways.
 */
#include <string.h>

#include "../cli.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/json_text.h"
#include "net/control.h"

static void
print_gateway(const json_t *one)
{
	printf("%s at %s, port %lld%s%s: %s\n", json_text(one, "name"),
	    json_text(one, "address"), json_number_of(one, "port"),
	    json_number_of(one, "pool_size") > 0 ? ", pooling" : "",
	    json_flag(one, "old_secret") ? ", old secret" : "",
	    json_text_or(one, "problem",
		json_text_or(one, "path", "unchecked")));
}

static void
print_file(const json_t *data)
{
	char peers[CONF_LIST_MAX];

	cli_protect_output();
	printf(
	    "# This file holds a secret.  failover-gateway(8) lists the other "
	    "keys.\n"
	    "cluster = \"%s\";\n"
	    "peers = [ \"%s\" ];\n"
	    "secret = \"%s\";\n"
	    "cluster_key = \"%s\";\n"
	    "%s",
	    json_text(data, "cluster"),
	    json_join(json_object_get(data, "peers"), "\", \"", peers,
		sizeof(peers)),
	    json_text(data, "secret"), json_text(data, "cluster_key"),
	    json_flag(data, "pool") ? "pool = true;\n" : "");
	cli_note(
	    "Install this as /etc/failoverd/gateway/%s.conf, with mode 600, on "
	    "each application\n"
	    "host. Then run there: systemctl enable --now failover-gateway@%s",
	    json_text(data, "cluster"), json_text(data, "cluster"));
}

static int
cmd_gateway(struct cli *cli)
{
	static const char *const actions[] = { "config", "rotate", "revoke" };
	const char *typed = cli_argument(cli, 1);
	char action[NAME_MAX_LEN + 1];
	SCOPED_ANSWER struct answer answer = { 0 };

	if (typed == NULL || typed_is(typed, "list"))
		return cli_list_status(cli, "gateway", print_gateway);
	if (!text_is_among(typed_word(typed, action, sizeof(action)), actions,
		COUNT_OF(actions)))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "\"%s\" is not one of list, config, rotate and revoke",
		    typed);
	if (cli_call(cli, "gateway",
		json_pack("{s:s,s:b}", "action", action, "pool",
		    cli_has(cli, "--pool")),
		"events", &answer) != EXIT_DONE ||
	    cli->json || strcmp(action, "config") != 0)
		return cli_finish(cli, &answer);
	print_file(answer_data(&answer));
	return EXIT_DONE;
}

static const struct option_rule gateway_options[] = {
	{ "--pool", .only = "config",
	    .help = "print the file for a gateway that pools connections" },
	{ "--force", .only = "revoke",
	    .help = "also shut out gateways that still use the old secret" },
	{ 0 },
};

const struct cli_command command_gateway = {
	.name = "gateway",
	.run = cmd_gateway,
	.usage = "[list|config|rotate|revoke] [options]",
	.help = "give applications one plain address",
	.example = "gateway config --pool",
	.about =
	    "\"config\" prints the file for failover-gateway(8), and \"list\" "
	    "shows the gateways "
	    "that are connected. \"rotate\" makes new secrets, and \"revoke\" "
	    "then ends the old ones.",
	.options = gateway_options,
	.args_max = 1,
	.first = "list|config|rotate|revoke",
};
