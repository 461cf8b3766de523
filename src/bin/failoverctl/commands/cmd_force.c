/*
 * cmd_force.c - force-quorum: the last resort after a disaster.
 *
 * Shows first what would be given up, and goes on only for somebody who can
 * write the name of the cluster.
 */

#include "../cli.h"
#include "core/typed.h"
#include "net/control.h"

static int
cmd_force_quorum(struct cli *cli)
{
	const char *cmd = cli->command->name;
	const char *name = cli_value(cli, "--cluster");
	char typed[NAME_MAX_LEN + 2], word[NAME_MAX_LEN + 2];
	struct answer answer = { 0 };

	if (cli_has(cli, "--dry-run")) {
		cli_call(cli, cmd, json_pack("{s:b}", "dry_run", 1), NULL,
		    &answer);
		return cli_finish(cli, &answer);
	}
	if (!cli_is_asking(cli) && (!cli->yes || name == NULL))
		return cli_fail(cli, EXIT_USAGE_ERROR, "Add --yes --cluster "
		    "NAME to confirm, or --dry-run to see which members would "
		    "be abandoned.",
		    "\"%s\" abandons members and needs "
		    "confirmation, but there is no terminal to ask on", cmd);
	if (cli_is_asking(cli)) {
		if (cli_preview(cli, cmd, json_object(), &answer) == -1)
			return cli_finish(cli, &answer);
		if (cli_ask("Data may be lost, and any abandoned node that is "
		    "still running would form a second cluster. Type the name "
		    "of the cluster to continue:", typed, sizeof(typed)) != 0)
			return cli_fail(cli, EXIT_REFUSED, NULL,
			    "not confirmed, nothing was changed");
		name = typed_word(typed, word, sizeof(word));
	}
	cli_call(cli, cmd, json_pack("{s:s,s:o*}", "cluster", name, "shown",
	    cli_is_asking(cli) ? json_true() : NULL), "status", &answer);
	return cli_finish_settled(cli, NULL, &answer);
}

static const struct option_rule force_quorum_options[] = {
	{ "--cluster", "NAME", .kind = VALUE_WORD,
	    .help = "the cluster's name, as confirmation" },
	{ "--dry-run", .help = "only show which members would be abandoned" },
	{ 0 }
};

const struct cli_command command_force_quorum = {
	.name = "force-quorum",
	.run = cmd_force_quorum,
	.usage = "[--cluster NAME] [--dry-run]",
	.help = "continue without a majority, after a disaster",
	.example = "force-quorum --dry-run",
	.about = "Run this on a surviving node after a majority of the agents "
	    "has been lost. It shows which members will be abandoned and asks "
	    "for the name of the cluster; without a terminal, --yes and "
	    "--cluster are required. Acknowledged commits may be lost. In a "
	    "cluster with sites, the abandoned members rejoin by themselves. "
	    "Otherwise they can only be added back with clone-standby.",
	.options = force_quorum_options,
};
