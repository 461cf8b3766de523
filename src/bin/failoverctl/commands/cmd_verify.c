/*
 * cmd_verify.c - has the nodes verify their pages, and compare them.
 */
#include <string.h>

#include "../cli.h"
#include "lib/json_text.h"
#include "net/control.h"

/* Returns the exit status.  The caller clears the answer. */
static int
run_step(struct cli *cli, const char *node, const char *step, bool waits,
    struct answer *answer)
{
	return cli_call(cli, "verify",
	    json_pack("{s:s,s:s,s:b}", "node", node, "step", step, "waits",
		waits),
	    "status", answer);
}

/*
 * Has all nodes read their pages at the same time, and keeps the answers of those
 * that fail or find something.  The primary begins first, because the standbys' restartpoints need
 * its checkpoint.  Returns false, with the answer set, after an interruption.
 */
static bool
read_everywhere(struct cli *cli, const json_t *names, json_t *failures,
    struct answer *answer)
{
	json_t *status = cli_peek(cli, "status"), *name;
	const char *primary = json_text(status, "primary");
	size_t i;

	for (int pass = 0; pass < 3; pass++)
		json_array_foreach(names, i, name) {
			const char *node = json_string_value(name);

			if (answer->signal != 0 ||
			    json_object_get(failures, node) != NULL ||
			    (pass < 2 &&
				(strcmp(node, primary) == 0) != (pass == 0)))
				continue;
			if (run_step(cli, node, pass < 2 ? "begin" : "read",
				pass == 0, answer) != EXIT_DONE)
				json_object_set(failures, node, answer->object);
		}
	json_decref(status);
	return answer->signal == 0;
}

/* Gives a node's result: that of its comparison, unless its read has failed. */
static int
find_result(struct cli *cli, const char *node, const json_t *failures,
    struct answer *answer)
{
	json_t *failure = json_object_get(failures, node);

	answer_clear(answer);
	if (failure == NULL)
		return run_step(cli, node, "compare", true, answer);
	answer->object = json_incref(failure);
	answer->exit = (int)json_number_of(failure, "exit");
	return answer->exit;
}

static int
report_results(struct cli *cli, const json_t *names, const json_t *failures,
    bool is_named)
{
	struct answer answer = { 0 };
	json_auto_t *nodes = json_array();
	json_t *name;
	bool has_corrupt = false;
	int worst = EXIT_DONE;
	size_t i;

	json_array_foreach(names, i, name) {
		const int status = find_result(cli, json_string_value(name),
		    failures, &answer);

		if (answer.signal != 0 || (is_named && status > EXIT_DEGRADED))
			return cli_finish(cli, &answer);
		has_corrupt |= status == EXIT_DEGRADED;
		worst = status > worst ? status : worst;
		json_array_append_new(nodes,
		    json_pack("{s:O,s:i,s:s}", "name", name, "exit", status,
			"text", answer_text(&answer)));
		if (!cli->json)
			cli_note("%s", answer_text(&answer));
	}
	/* The repair of that node may be what has kept the others from it. */
	if (has_corrupt)
		worst = EXIT_DEGRADED;
	answer_set(&answer, worst,
	    worst == EXIT_DONE ? NULL : "Run failoverctl status.", "%s",
	    has_corrupt		   ? "corrupt pages were found" :
		worst == EXIT_DONE ? "done" :
				     "not every node was verified");
	json_object_set_new(answer.object, "data",
	    json_pack("{s:O}", "nodes", nodes));
	return cli_finish(cli, &answer);
}

static int
verify_nodes(struct cli *cli, const char *node)
{
	json_auto_t *names = json_array();
	json_auto_t *named = json_array();
	json_auto_t *failures = json_object();
	SCOPED_ANSWER struct answer answer = { 0 };
	const bool is_listed = cli_find_data_nodes(cli, NULL, names, &answer) ==
	    0;

	if (node != NULL)
		(void)cli_find_data_nodes(cli, node, named, &answer);
	/* No other node reads for a name that the agent is going to refuse. */
	if ((!is_listed && node == NULL) ||
	    !read_everywhere(cli,
		node == NULL || json_contains(names, json_array_get(named, 0)) ?
		    names :
		    named,
		failures, &answer))
		return cli_finish(cli, &answer);
	return report_results(cli, node != NULL ? named : names, failures,
	    node != NULL);
}

static int
cmd_verify(struct cli *cli)
{
	struct answer answer = { 0 };
	const char *node;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if (cli_has(cli, "--accept-indexes") && node != NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--accept-indexes cannot be used with a node");
	if (cli_has(cli, "--accept-pages") && node == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--accept-pages needs the node that status names");
	if (cli_has(cli, "--accept-pages"))
		cli_call(cli, "accept-pages", json_pack("{s:s}", "node", node),
		    NULL, &answer);
	else if (cli_has(cli, "--accept-indexes"))
		cli_call(cli, "accept-indexes", NULL, NULL, &answer);
	else
		return verify_nodes(cli, node);
	return cli_finish(cli, &answer);
}

static const struct option_rule verify_options[] = {
	{ "--accept-indexes",
	    .help = "end the warning about indexes and another collation" },
	{ "--accept-pages",
	    .help = "end the warning that NODE has written to corrupt pages" },
	{ 0 }
};

const struct cli_command command_verify = {
	.name = "verify",
	.run = cmd_verify,
	.usage = "[NODE] | --accept-indexes | --accept-pages NODE",
	.help = "read all tables and indexes, and report corrupt pages",
	.example = "verify n2",
	.about =
	    "All data nodes run a checkpoint, read their pages at "
	    "verify_rate and compare them. With NODE, only its result is "
	    "shown. The exit status is 1 if a page is corrupt. The work "
	    "goes on if the command is interrupted.",
	.options = verify_options,
	.args_max = 1,
	.first = "NODE",
};
