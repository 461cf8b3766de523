/*
 * cmd_promote.c - promote, switchover, failover: a new primary.
 *
 * The three are one request with three names; which of them fits is the
 * coordinator's to say.  Never sends one that interrupts service unless the
 * operator has said yes to it.
 */
#include <stdio.h>
#include <string.h>

#include "../cli.h"
#include "../primary_change.h"
#include "../when.h"
#include "net/control.h"

#define REINDEX_LATER_HELP \
	"promote NODE although it has another version of a collation"

static json_t *
request_args(const struct cli *cli, const char *node, int64_t at_us)
{
	json_t *args = json_pack("{s:s*,s:b}", "node", node, "dry_run",
	    cli_has(cli, "--dry-run"));

	if (options_find(cli->command, "--accept-data-loss") != NULL)
		json_object_set_new(args, "accept_data_loss", json_boolean(
		    cli_has(cli, "--accept-data-loss")));
	if (cli_has(cli, "--reindex-later"))
		json_object_set_new(args, "reindex_later", json_true());
	if (at_us != 0)
		json_object_set_new(args, "at", json_integer(at_us));
	/* Nobody waits here for what begins tomorrow. */
	json_object_set_new(args, "wait", json_boolean(cli->wait &&
	    at_us == 0));
	return primary_change_args(cli, args);
}

static int
cmd_promote(struct cli *cli)
{
	const char *cmd = cli->command->name, *node;
	char question[200], when[WHEN_TEXT_MAX] = "";
	struct answer answer = { 0 };
	int64_t at_us = 0;

	if (!cli_node(cli, 1, &node) || !cli_time_at(cli, &at_us))
		return EXIT_USAGE_ERROR;
	if (cli_has(cli, "--reindex-later") && (node == NULL || at_us != 0))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--reindex-later needs a node, and cannot be scheduled");
	if (cli_has(cli, "--dry-run")) {
		cli_call(cli, cmd, request_args(cli, node, at_us), NULL,
		    &answer);
		return cli_finish(cli, &answer);
	}
	if (cli_is_asking(cli) && cli_preview(cli, cmd,
	    request_args(cli, node, at_us), &answer) == -1)
		return cli_finish(cli, &answer);
	snprintf(question, sizeof(question), "%s%s: make %s the primary%s%s%s?",
	    cli_has(cli, "--accept-data-loss") ?
	    "Commits may be lost permanently. " : "", cmd,
	    node != NULL ? node : "the best candidate",
	    strcmp(cmd, "switchover") == 0 ?
	    ", briefly interrupting writes" : "",
	    at_us != 0 ? ", at " : "", at_us != 0 ? when_text(at_us, when) :
	    "");
	if (cli_confirm(cli, question, &answer) == 0)
		cli_call(cli, cmd, request_args(cli, node, at_us), "jobs",
		    &answer);
	return at_us != 0 ? cli_finish(cli, &answer) :
	    cli_finish_settled(cli, NULL, &answer);
}

static const struct option_rule promote_options[] = {
	{ "--at", "TIME", .kind = VALUE_DATE,
	    .help = "schedule the switchover: 02:30, \"2026-03-01 02:30\", "
	    "or a delay such as 2h" },
	{ "--force", .help = "allow promoting a standby that clients cannot "
	    "reach, or whose commits would wait" },
	{ "--accept-data-loss",
	    .help = "promote even if acknowledged commits may be lost" },
	{ "--reindex-later", .help = REINDEX_LATER_HELP },
	{ "--dry-run", .help = "only show what would be done" },
	{ 0 }
};

const struct cli_command command_promote = {
	.name = "promote",
	.run = cmd_promote,
	.usage = "[NODE] [options]",
	.help = "change the primary, by switchover or failover as needed",
	.example = "promote n2",
	.about = "Acts as \"switchover\" if the primary is healthy, and "
	    "otherwise as \"failover\". "
	    "Asks for confirmation; without a terminal, --yes is "
	    "required. Without NODE, the best candidate becomes the primary. "
	    "--at schedules a switchover for later; see \"failoverctl jobs\".",
	.options = promote_options,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule switchover_options[] = {
	{ "--at", "TIME", .kind = VALUE_DATE,
	    .help = "schedule the switchover: 02:30, \"2026-03-01 02:30\", "
	    "or a delay such as 2h" },
	{ "--force", .help = "allow switching over to a standby that clients "
	    "cannot reach, or whose commits would wait" },
	{ "--reindex-later", .help = REINDEX_LATER_HELP },
	{ "--dry-run", .help = "only show what would be done" },
	{ 0 }
};

const struct cli_command command_switchover = {
	.name = "switchover",
	.run = cmd_promote,
	.usage = "[NODE] [options]",
	.help = "switch over from a healthy primary to a standby",
	.example = "switchover n2",
	.about = "Refused unless the primary is healthy. Asks for "
	    "confirmation; without a terminal, --yes is required. --at "
	    "schedules the switchover for later; see \"failoverctl jobs\". "
	    "Without --at and --force, the standbys first warm their caches, "
	    "for at most warm_timeout.",
	.options = switchover_options,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule failover_options[] = {
	{ "--accept-data-loss",
	    .help = "promote even if acknowledged commits may be lost" },
	{ "--reindex-later", .help = REINDEX_LATER_HELP },
	{ "--dry-run", .help = "only show what would be done" },
	{ 0 }
};

const struct cli_command command_failover = {
	.name = "failover",
	.run = cmd_promote,
	.usage = "[NODE] [options]",
	.help = "replace a primary that is not healthy",
	.example = "failover n2 --dry-run",
	.about = "Refused while the primary is healthy. Asks for confirmation; "
	    "without a terminal, --yes is required.",
	.options = failover_options,
	.args_max = 1,
	.first = "NODE",
};
