/*
 * cmd_alarm.c - failoverctl alarm test: runs the alarm hook of each node with a
 * test alarm, and shows the outcome.
 */
#include <string.h>

#include "../cli.h"
#include "core/typed.h"
#include "lib/json_text.h"
#include "net/control.h"

/* The numbers of nodes whose hook was run, sent the alarm, and had failures. */
struct alarm_totals {
	unsigned nodes, sent, failed;
};

static void
print_program(const char *node, const json_t *program)
{
	const char *output = json_text(program, "output");
	size_t len;

	if (json_flag(program, "ok"))
		printf("%s: %s succeeded\n", node, json_text(program, "name"));
	else
		printf("%s: %s\n", node, json_text(program, "error"));
	for (; *output != '\0'; output += len + (output[len] == '\n')) {
		len = strcspn(output, "\n");
		printf("    %.*s\n", (int)len, output);
	}
}

/* Counts and prints the answer of one node.  Returns its entry for JSON. */
static json_t *
take_answer(const struct cli *cli, const char *node,
    const struct answer *answer, struct alarm_totals *totals)
{
	json_t *programs = json_object_get(answer_data(answer), "programs");
	const char *problem = json_text(answer_data(answer), "problem");
	bool sent = false, failed = false;
	const json_t *program;
	size_t i;

	if (answer->exit != EXIT_DONE)
		problem = answer_text(answer);
	json_array_foreach(programs, i, program) {
		if (json_flag(program, "ok"))
			sent = true;
		else
			failed = true;
		if (!cli->json)
			print_program(node, program);
	}
	if (!cli->json && problem[0] != '\0')
		printf("%s: %s\n", node, problem);
	fflush(stdout);
	totals->nodes++;
	totals->sent += sent;
	totals->failed += failed;
	return json_pack("{s:s,s:b,s:o,s:s?}", "name", node, "sent", sent,
	    "programs", programs != NULL ? json_incref(programs) : json_array(),
	    "problem", problem[0] != '\0' ? problem : NULL);
}

static void
conclude(const struct alarm_totals *totals, struct answer *answer)
{
	if (totals->sent == 0)
		answer_set(answer, EXIT_BEGUN_FAILED,
		    "Install or repair the hook as described under HOOKS in "
		    "failoverd(8).",
		    "no test alarm could be sent");
	else if (totals->failed > 0)
		answer_set(answer, EXIT_DEGRADED,
		    "Repair the program, and run this command again.",
		    "%u of %u nodes sent a test alarm, but a program failed on "
		    "%u",
		    totals->sent, totals->nodes, totals->failed);
	else
		answer_set(answer, EXIT_DONE, NULL,
		    "%u of %u nodes sent a test alarm%s", totals->sent,
		    totals->nodes,
		    totals->sent < totals->nodes ?
			"; the others cannot report a lost majority by "
			"themselves" :
			"");
}

/* Returns the nodes to test as objects with a "name", or NULL. */
static json_t *
find_nodes(struct cli *cli, const char *only, struct answer *answer)
{
	json_t *nodes;

	if (only != NULL)
		return json_pack("[{s:s}]", "name", only);
	cli_call(cli, "status", NULL, NULL, answer);
	nodes = json_incref(json_object_get(answer_data(answer), "nodes"));
	if (nodes != NULL)
		answer_clear(answer);
	return nodes;
}

static int
cmd_alarm(struct cli *cli)
{
	struct alarm_totals totals = { 0 };
	struct answer answer = { 0 };
	json_auto_t *nodes = NULL;
	json_auto_t *results = NULL;
	json_t *node;
	const char *only;
	size_t i;

	if (!typed_is(cli_argument(cli, 1), "test"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "command \"alarm\" needs \"test\", not \"%.100s\"",
		    cli_argument(cli, 1));
	if (!cli_node(cli, 2, &only))
		return EXIT_USAGE_ERROR;
	nodes = find_nodes(cli, only, &answer);
	if (nodes == NULL)
		return cli_finish(cli, &answer);
	results = json_array();
	json_array_foreach(nodes, i, node) {
		const char *name = json_text(node, "name");

		cli_call(cli, "alarm-test", json_pack("{s:s}", "node", name),
		    "status", &answer);
		if (answer.exit == ANSWER_INTERRUPTED ||
		    (only != NULL && answer.exit != EXIT_DONE))
			break;
		json_array_append_new(results,
		    take_answer(cli, name, &answer, &totals));
		answer_clear(&answer);
	}
	if (i == json_array_size(nodes)) {
		conclude(&totals, &answer);
		json_object_set_new(answer.object, "data",
		    json_pack("{s:O}", "nodes", results));
	}
	return cli_finish(cli, &answer);
}

static void
complete_node(struct cli *cli)
{
	complete_choices(cli, "NODE");
}

const struct cli_command command_alarm = {
	.name = "alarm",
	.run = cmd_alarm,
	.usage = "test [NODE]",
	.help = "send a test alarm through the alarm hook",
	.example = "alarm test",
	.about =
	    "Runs the alarm hook on every node, or on NODE, and shows what its "
	    "programs print. The exit status is 4 if no alarm could be sent, "
	    "and 1 if one was sent but a program failed. HOOKS in failoverd(8) "
	    "explains how to get alarms by mail or through a webhook.",
	.args_min = 1,
	.args_max = 2,
	.first = "test",
	.complete = complete_node,
};
