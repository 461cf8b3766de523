/*
 * cmd_verify.c - has the nodes verify their pages, one after the other.
 */
#include "../cli.h"
#include "net/control.h"

static int
cmd_verify(struct cli *cli)
{
	struct answer answer = { 0 };
	json_t *names, *nodes, *name;
	int worst = EXIT_DONE;
	const char *node;
	size_t i;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if (cli_has(cli, "--accept-indexes") && node != NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--accept-indexes cannot be used with a node");
	if (cli_has(cli, "--accept-indexes")) {
		cli_call(cli, "accept-indexes", NULL, NULL, &answer);
		return cli_finish(cli, &answer);
	}
	names = json_array();
	if (cli_find_data_nodes(cli, node, names, &answer) != 0)
		return cli_finish(cli, &answer);
	nodes = json_array();
	json_array_foreach(names, i, name) {
		const int status = cli_call(cli, "verify",
		    json_pack("{s:O}", "node", name), "status", &answer);

		if (status == ANSWER_INTERRUPTED ||
		    (node != NULL && status > EXIT_DEGRADED))
			return cli_finish(cli, &answer);
		worst = status > worst ? status : worst;
		json_array_append_new(nodes,
		    json_pack("{s:O,s:i,s:s}", "name", name, "exit", status,
			"text", answer_text(&answer)));
		if (!cli->json)
			cli_note("%s", answer_text(&answer));
		answer_clear(&answer);
	}
	answer_set(&answer, worst,
	    worst == EXIT_DONE ? NULL : "Run failoverctl status.", "%s",
	    worst == EXIT_DONE	       ? "done" :
		worst == EXIT_DEGRADED ? "corrupt pages were found" :
					 "not every node was verified");
	json_object_set_new(answer.object, "data",
	    json_pack("{s:o}", "nodes", nodes));
	json_decref(names);
	return cli_finish(cli, &answer);
}

static const struct option_rule verify_options[] = {
	{ "--accept-indexes",
	    .help = "end the warning about indexes and another collation" },
	{ 0 }
};

const struct cli_command command_verify = {
	.name = "verify",
	.run = cmd_verify,
	.usage = "[NODE] | --accept-indexes",
	.help = "read all tables and indexes, and report corrupt pages",
	.example = "verify n2",
	.about =
	    "Each data node in turn, or NODE, reads its pages at "
	    "verify_rate. The exit status is 1 if a page is corrupt. A "
	    "read goes on if the command is interrupted.",
	.options = verify_options,
	.args_max = 1,
	.first = "NODE",
};
