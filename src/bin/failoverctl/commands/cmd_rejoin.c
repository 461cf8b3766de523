/*
 * cmd_rejoin.c - rejoin, reclone: how a node gets back to the primary.
 */
#include <stdio.h>
#include <string.h>

#include "../cli.h"
#include "lib/json_text.h"
#include "net/control.h"

/*
 * Waits for the node to follow the primary.  An answer without a plan says that
 * a copy has begun, which is out of date once the node streams.
 */
static void
await_streaming(struct cli *cli, const char *node, struct answer *answer)
{
	json_auto_t *status = cli_settled_status(cli, node);
	const json_t *line = json_find(json_object_get(status, "nodes"), "name",
	    node);

	if (strcmp(json_text(line, "state"), "streaming") == 0 &&
	    json_object_get(answer_data(answer), "plan") == NULL)
		json_object_set_new(answer->object, "text", json_sprintf(
		    "%s was cloned again and is a streaming standby", node));
}

/* Returns -1 with the answer set if the operator wants to keep late commits. */
static int
confirm_discard(struct cli *cli, const char *node, struct answer *answer)
{
	char question[512] = "";

	cli_call(cli, "rejoin", json_pack("{s:s,s:b}", "node", node, "dry_run",
	    1), NULL, answer);
	if (json_flag(answer_data(answer), "holds_commits"))
		snprintf(question, sizeof(question), "%s. Discard those "
		    "commits?", json_string_value(json_array_get(json_object_get(
		    answer_data(answer), "trace"), 0)));
	answer_clear(answer);
	return question[0] != '\0' ? cli_confirm(cli, question, answer) : 0;
}

static int
cmd_rejoin(struct cli *cli)
{
	bool dry_run = cli_has(cli, "--dry-run");
	struct answer answer = { 0 };
	const char *node;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if (!dry_run && cli_is_asking(cli) && confirm_discard(cli, node,
	    &answer) != 0)
		return cli_finish(cli, &answer);
	if (cli_call(cli, "rejoin", json_pack("{s:s,s:b}", "node", node,
	    "dry_run", dry_run), "status", &answer) == EXIT_DONE)
		await_streaming(cli, node, &answer);
	return cli_finish(cli, &answer);
}

static int
cmd_reclone(struct cli *cli)
{
	struct answer answer = { 0 };
	const char *node, *source = cli_value(cli, "--source");
	const bool restores = source != NULL && strcmp(source, "backup") == 0;
	char question[512];

	if (source != NULL && !restores && strcmp(source, "auto") != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--source must be "
		    "auto or backup, not \"%.64s\"", source);
	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	snprintf(question, sizeof(question), "Stop %s and replace its data "
	    "directory with %s Replication slots that "
	    "you have created on it will be lost. Continue?", node, restores ?
	    "a restored backup? The old data is removed first, unless it can "
	    "be set aside." : "a new copy of the primary?");
	if (cli_call_confirmed(cli, source == NULL ? "reclone" : "reclone-from",
	    json_pack("{s:s,s:s*}", "node", node, "source", source),
	    question, &answer) == EXIT_DONE)
		await_streaming(cli, node, &answer);
	return cli_finish(cli, &answer);
}

static const struct option_rule rejoin_options[] = {
	{ "--force", .help = FORCE_HELP },
	{ "--dry-run", .help = "only show the plan" },
	{ 0 }
};

const struct cli_command command_rejoin = {
	.name = "rejoin",
	.run = cmd_rejoin,
	.usage = "NODE [--dry-run]",
	.help = "show how a node will rejoin the primary, and why",
	.example = "rejoin n1 --dry-run",
	.about = "Prints the plan (attach, rewind, re-clone, wait or refuse), "
	    "the end of the node's WAL, and the cluster's epoch history. Plans "
	    "are carried out automatically, except for a re-clone when the "
	    "setting reclone is not \"automatic\". This command then starts "
	    "the re-clone, unless --dry-run is given. It also lets a node "
	    "discard what it committed after force-quorum had given it up, or "
	    "before it joined with data but without state.",
	.options = rejoin_options,
	.args_min = 1,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule reclone_options[] = {
	{ "--source", "auto|backup", .kind = VALUE_WORD,
	    .help = "copy the primary, or restore a backup (default: the "
	    "setting clone_source)" },
	{ "--force", .help = FORCE_HELP },
	{ "--dry-run", .help = "only show what would follow from the command" },
	{ 0 }
};

const struct cli_command command_reclone = {
	.name = "reclone",
	.run = cmd_reclone,
	.usage = "NODE",
	.help = "replace a standby's data directory with a new copy",
	.example = "reclone n3",
	.about = "Asks for confirmation; without a terminal, --yes is "
	    "required. Waits briefly for the node to stream again; a longer "
	    "copy continues after the command has returned. One copy of the "
	    "old data is kept if there is enough free space.",
	.synonyms = (const struct synonym[]){
		{ "reinit", "reclone NODE" },
		{ 0 }
	},
	.options = reclone_options,
	.args_min = 1,
	.args_max = 1,
	.first = "NODE",
};
