/*
 * cmd_graph.c - failoverctl graph: shows the lag and outages of the last 24
 * hours.
 *
 * The command changes nothing; it prints the samples stored by the local agent.
 */
#include "../cli.h"
#include "net/control.h"

static int
cmd_graph(struct cli *cli)
{
	struct table_style style = cli_style(cli, stdout);
	SCOPED_ANSWER struct answer answer = { 0 };

	if (cli_call(cli, "curves", json_object(), NULL, &answer) !=
		EXIT_DONE ||
	    cli->json)
		return cli_finish(cli, &answer);
	table_curves(stdout, answer_data(&answer), &style);
	return EXIT_DONE;
}

const struct cli_command command_graph = {
	.name = "graph",
	.run = cmd_graph,
	.usage = "",
	.help = "show graphs of lag and outages over the last 24 hours",
	.example = "graph",
	.about =
	    "Each column shows the maximum for the minutes that it covers; a "
	    "blank column means no data. The web UI, at /ui on the agent's "
	    "HTTP port, shows the same graphs.",
};
