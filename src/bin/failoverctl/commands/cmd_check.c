/*
 * cmd_check.c - failoverctl check: does every node have what it needs?
 *
 * Owns the exit status that a monitor gets.  Judges nothing; must never call
 * a cluster well of which no answer came.
 */

#include "../cli.h"
#include "net/control.h"

#define NAGIOS_UNKNOWN	3

static int
cmd_check(struct cli *cli)
{
	bool nagios = cli_has(cli, "--nagios");
	struct table_style style = cli_style(cli, stdout);
	SCOPED_ANSWER struct answer answer = { 0 };
	json_t *args, *data;
	const char *node;
	int status;

	if (nagios && cli->json)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--nagios cannot be used with --format json");
	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	args = json_pack("{s:s*}", "node", node);
	status = cli_call(cli, "check", args, NULL, &answer);
	data = answer_data(&answer);
	if (!json_is_array(json_object_get(data, "nodes"))) {
		if (!nagios)
			return cli_finish(cli, &answer);
		printf("FAILOVERD UNKNOWN - %s\n", answer_text(&answer));
		return NAGIOS_UNKNOWN;
	}
	if (cli->json)
		cli_print_json(answer.object);
	else if (nagios)
		table_check_line(stdout, data);
	else {
		table_check(stdout, data, &style);
		printf("%s\n", answer_text(&answer));
		if (answer_hint(&answer) != NULL)
			printf("HINT: %s\n", answer_hint(&answer));
	}
	return status;
}

static const struct option_rule check_options[] = {
	{ "--nagios",
	    .help = "print one line and exit like a Nagios plugin" },
	{ "--verbose", .letter = "-v",
	    .help = "also list the checks that passed" },
	{ 0 }
};

const struct cli_command command_check = {
	.name = "check",
	.run = cmd_check,
	.usage = "[--nagios] [--verbose] [NODE]",
	.help = "check that every node is ready for replication and failover",
	.example = "check --verbose",
	.about = "Every agent checks its settings, pg_hba.conf, passwords, "
	    "disks, certificates and clock, and tries to connect to the other "
	    "nodes' ports. Problems are listed first, each with its fix; "
	    "--verbose also lists the checks that passed. Exit status: 0 all "
	    "passed, 1 warnings, 2 failures; with --nagios also 3, unknown.",
	.options = check_options,
	.args_max = 1,
	.first = "NODE",
};
