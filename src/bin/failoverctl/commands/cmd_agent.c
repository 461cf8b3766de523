/*
 * cmd_agent.c - agent-restart and set: the agents, and the tags of nodes.
 *
 * Owns the order of a rolling restart.  It goes on only when the agent before
 * is back and every voter is reached again, so that no majority is lost.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../argument.h"
#include "../cli.h"
#include "../interrupt.h"
#include "core/limits.h"
#include "core/sites.h"
#include "core/tags.h"
#include "core/typed.h"
#include "lib/version.h"
#include "net/control.h"

#define BACK_MS		60000	/* until a restarted agent must be back */
#define LOOK_MS		200

static json_t *
node_args(const char *node)
{
	return json_pack("{s:s*}", "node", node);
}

/* Not answering is no failure here.  0, or -1 with the answer set. */
static int
await_back(struct cli *cli, const char *node, json_int_t old_start,
    struct answer *answer)
{
	struct polling polling = { LOOK_MS, .limit_ms = BACK_MS };

	while (cli_poll(cli, &polling)) {
		if (cli_call(cli, "ping", node_args(node), NULL, answer) ==
		    ANSWER_INTERRUPTED)
			return -1;
		if (answer->exit != EXIT_DONE)
			continue;
		if (json_number_of(answer_data(answer), "start") != old_start)
			return 0;
		if (json_text(answer_data(answer), "failure")[0] == '\0')
			continue;
		answer_set(answer, EXIT_BEGUN_FAILED,
		    "The agent keeps running as before, and PostgreSQL was not "
		    "affected.",
		    "the agent of %s was not restarted: %s", node,
		    json_text(answer_data(answer), "failure"));
		return -1;
	}
	answer_set(answer, EXIT_BEGUN_FAILED,
	    "Check that agent's log, and run failoverctl status.",
	    "the agent of %s was asked to restart but has not come back", node);
	return -1;
}

static int
restart_one(struct cli *cli, const char *node, struct answer *answer)
{
	json_t *before = cli_fetch(cli, "ping", node_args(node), answer);
	const char *name = json_text(before, "node");
	const char *version = json_text(before, "version");
	int result = -1;

	if (before != NULL && version_is_too_old(version))
		answer_set(answer, EXIT_REFUSED, NULL, "the agent of %s has version "
		    "%s, which " FAILOVERD_VERSION " cannot replace in a running "
		    "cluster; " VERSION_WAY_ON, name, version);
	else if (before != NULL &&
	    cli_call(cli, "agent-restart", node_args(name), "status", answer) ==
		EXIT_DONE)
		result = cli->wait ?
		    await_back(cli, name, json_number_of(before, "start"),
			answer) :
		    0;
	if (result == 0)
		cli_note("%s: %s", name,
		    cli->wait ? "the agent was restarted" :
				"restart requested");
	json_decref(before);
	return result;
}

/* Is every agent heard, and a coordinator there? */
static bool
is_complete(const json_t *status)
{
	const json_t *node;
	size_t i;

	if (!json_is_false(json_object_get(status, "stale")) ||
	    !json_is_string(json_object_get(status, "coordinator")))
		return false;
	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (!json_flag(node, "reachable"))
			return false;
	return true;
}

/* 0 with the status in answer, or -1. */
static int
await_complete(struct cli *cli, struct answer *answer)
{
	struct polling polling = { LOOK_MS, .limit_ms = BACK_MS };

	while (cli_poll(cli, &polling)) {
		if (cli_call(cli, "status", NULL, NULL, answer) ==
		    ANSWER_INTERRUPTED)
			return -1;
		if (is_complete(answer_data(answer)))
			return 0;
	}
	answer_set(answer, EXIT_REFUSED, "Run failoverctl status to see which "
	    "node is missing.",
	    "not every agent is reporting to a coordinator, so the rolling "
	    "restart cannot proceed");
	return -1;
}

/* While it is being promoted it is a standby, the only one without a slot. */
static bool
is_next_primary(const json_t *node)
{
	return strcmp(json_text(node, "role"), "standby") == 0 &&
	    json_is_null(json_object_get(node, "slot"));
}

static int
role_rank(const json_t *status, const json_t *node)
{
	const char *name = json_text(node, "name");

	if (strcmp(json_text(status, "primary"), name) == 0 ||
	    is_next_primary(node))
		return 2;
	return strcmp(json_text(status, "coordinator"), name) == 0 ? 1 : 0;
}

/* The others, the coordinator, the primary: as they were at the beginning. */
static json_t *
rolling_order(const json_t *status)
{
	json_t *order = json_array(), *node;
	size_t i;
	int rank;

	for (rank = 0; rank <= 2; rank++)
		json_array_foreach(json_object_get(status, "nodes"), i, node)
			if (role_rank(status, node) == rank)
				json_array_append(order, json_object_get(node,
				    "name"));
	return order;
}

static int
restart_all(struct cli *cli, struct answer *answer)
{
	json_auto_t *order = NULL;
	json_t *name;
	size_t i;

	if (await_complete(cli, answer) == -1)
		return -1;
	order = rolling_order(answer_data(answer));
	json_array_foreach(order, i, name)
		if (restart_one(cli, json_string_value(name), answer) != 0 ||
		    await_complete(cli, answer) != 0)
			return -1;
	return 0;
}

static int
cmd_agent_restart(struct cli *cli)
{
	bool rolling = cli_has(cli, "--rolling");
	struct answer answer = { 0 };
	const char *node;
	int result;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if (node != NULL && rolling)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--rolling "
		    "restarts all nodes and cannot be used with node \"%s\"",
		    node);
	if (rolling && !cli->wait)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--rolling must "
		    "wait for each agent, so it cannot be used with --no-wait");
	interrupt_begin();
	result = rolling ? restart_all(cli, &answer) :
	    restart_one(cli, node, &answer);
	interrupt_end();
	if (result == 0)
		answer_set(&answer, EXIT_DONE, NULL, "%s", !cli->wait ?
		    "requested" : rolling ? "every agent was restarted" :
		    "done");
	return cli_finish_settled(cli, NULL, &answer);
}

/* "priority 5" and "priority = 5", as others write it. */
static int
refuse_words(struct cli *cli)
{
	unsigned last = cli->options.count - 1;
	const char *value = cli_argument(cli, last), *key = last > 1 ?
	    cli_argument(cli, last - 1) : NULL;
	char form[256], pasted[300];

	if (key != NULL && strcmp(key, "=") == 0 && last > 2)
		key = cli_argument(cli, last - 2);
	if (key == NULL || strpbrk(key, "=") != NULL ||
	    strchr(value, '=') != NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl set "
		    "--help\".", "\"failoverctl set\" requires the arguments "
		    "[NODE] KEY=VALUE");
	snprintf(form, sizeof(form), "%.60s=%.180s", key, value);
	return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "\"failoverctl set\" "
	    "expects KEY=VALUE as one argument; write %s",
	    typed_quote(form, pasted, sizeof(pasted)));
}

static int
cmd_set(struct cli *cli)
{
	bool named = cli_argument(cli, 2) != NULL, is_tag;
	const char *word = cli_argument(cli, named ? 2 : 1);
	const char *node = NULL, *value;
	struct answer answer = { 0 };
	char key[64], level[16];
	json_t *args;

	if (strchr(word, '=') == NULL || word[0] == '=' ||
	    cli->options.count > 3)
		return refuse_words(cli);
	if (named && !cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	value = argument_split(word, key, sizeof(key));
	is_tag = tag_find(key) < TAG_COUNT || strcmp(key, SITE_TAG) == 0;
	if (strcmp(key, "log_level") == 0)
		value = typed_word(value, level, sizeof(level));
	if (!is_tag && cli_has(cli, "--dry-run"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--dry-run can "
		    "only be used with a tag");
	args = node_args(node);
	json_object_set_new(args, is_tag ? "tag" : "key", json_string(key));
	json_object_set_new(args, "value", json_string(value));
	if (cli_has(cli, "--dry-run"))
		cli_call(cli, "tag-dry-run", args, NULL, &answer);
	else
		cli_call(cli, is_tag ? "tag" : "set", args, "status --verbose",
		    &answer);
	return cli_finish(cli, &answer);
}

static void
complete_set(struct cli *cli)
{
	const unsigned count = cli->options.count;
	const char *key;
	unsigned tag;

	/* Bash hands KEY=VALUE over as three words. */
	if (strcmp(cli->options.argument[count - 1], "=") != 0) {
		for (tag = 0; tag < TAG_COUNT; tag++)
			puts(tag_name(tag));
		puts(SITE_TAG);
		complete_choices(cli, count == 1 ? "log_level|NODE" :
		    "log_level");
		return;
	}
	key = cli->options.argument[count - 2];
	tag = tag_find(key);
	if (tag == TAG_NO_SYNC || tag == TAG_NO_FAILOVER)
		complete_choices(cli, "on|off");
	else if (tag == TAG_UPSTREAM)
		complete_choices(cli, "primary|NODE");
	else if (strcmp(key, SITE_TAG) == 0)
		complete_names(cli, "status", "sites");
	else if (strcmp(key, "log_level") == 0)
		complete_choices(cli, "error|warning|info|debug");
}

static const struct option_rule agent_restart_options[] = {
	{ "--rolling",
	    .help = "restart every agent in turn, ending with the primary's "
	    "agent" },
	{ 0 }
};

const struct cli_command command_agent_restart = {
	.name = "agent-restart",
	.run = cmd_agent_restart,
	.usage = "[NODE | --rolling]",
	.help = "restart an agent without restarting PostgreSQL",
	.example = "agent-restart --rolling",
	.about = "Restarts the agent on this node, on NODE, or on all nodes. "
	    "PostgreSQL, its clients and the lease are not affected; use this "
	    "after upgrading the package. With --rolling, each agent is "
	    "restarted once the previous one is back, and the primary's agent "
	    "is last.",
	.options = agent_restart_options,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule set_options[] = {
	{ "--force", .help = FORCE_HELP },
	{ "--dry-run", .help = "only show what would follow from the command" },
	{ 0 }
};

const struct cli_command command_set = {
	.name = "set",
	.run = cmd_set,
	.usage = "[NODE] KEY=VALUE",
	.help = "set a node's tags or its agent's log level",
	.example = "set n3 no_failover=on",
	.about = "For settings, use \"failoverctl config set\" instead. "
	    "Tags are stored in the cluster. priority=NUMBER decides "
	    "between equally good candidates; the higher number wins. "
	    "no_failover=on|off prevents the node from becoming primary. "
	    "no_sync=on|off keeps commits from waiting for the node. "
	    "upstream=NODE|primary chooses the node to stream from. "
	    "apply_delay=TIME delays WAL replay. "
	    "site=NAME says in which data centre the node is; see "
	    "failover-sites(7). "
	    "log_level=error|warning|info|debug lasts until the agent is "
	    "restarted or reloads its configuration (SIGHUP).",
	.options = set_options,
	.args_min = 1,
	.args_max = 4,
	.complete = complete_set,
};
