/*
 * cmd_force.c - force-quorum: the last resort after a disaster.
 *
 * Shows first what would be given up, and goes on only for somebody who can
 * write the name of the cluster.
 */
#include <stdio.h>

#include "../cli.h"
#include "core/typed.h"
#include "lib/conf.h"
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
		    "NAME to do it, or --dry-run to see what would be given "
		    "up.", "\"%s\" gives up members for ever and there is no "
		    "terminal to ask on", cmd);
	if (cli_is_asking(cli)) {
		if (cli_preview(cli, cmd, json_object(), &answer) == -1)
			return cli_finish(cli, &answer);
		if (cli_ask("Data may be lost, and a node that still runs "
		    "would be a second cluster. Type the name of the cluster "
		    "to go on:", typed, sizeof(typed)) != 0)
			return cli_fail(cli, EXIT_REFUSED, NULL,
			    "not confirmed, nothing was changed");
		name = typed_word(typed, word, sizeof(word));
	}
	cli_call(cli, cmd, json_pack("{s:s}", "cluster", name), "status",
	    &answer);
	return cli_finish(cli, &answer);
}

static const struct option_rule force_quorum_options[] = {
	{ "--cluster", "NAME", .kind = VALUE_WORD,
	    .help = "the cluster's name, as confirmation" },
	{ "--dry-run", .help = "only show what would be given up" },
	{ 0 }
};

const struct cli_command command_force_quorum = {
	.name = "force-quorum",
	.run = cmd_force_quorum,
	.usage = "[--cluster NAME] [--dry-run]",
	.help = "go on with this node alone, after a disaster",
	.about = "For the survivor of a disaster that took a majority of the "
	    "agents. Shows what is given up and asks for the name of the "
	    "cluster; needs --yes and --cluster where there is no terminal. "
	    "Acknowledged commits may be lost, and a member that was given "
	    "up can come back only by clone-standby.",
	.options = force_quorum_options,
};
