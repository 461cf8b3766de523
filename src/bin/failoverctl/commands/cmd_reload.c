/*
 * cmd_reload.c - PostgreSQL reads its configuration again, on every node.
 *
 * Each node is asked for itself, and one that fails keeps none of the others
 * from it.
 */
#include <string.h>

#include "../cli.h"
#include "core/texts.h"
#include "net/control.h"

/* One more line for people, one more object for programs. */
static void
take_answer(struct cli *cli, const char *node, const struct answer *answer,
    json_t *nodes)
{
	json_t *errors = json_object_get(answer_data(answer), "errors");
	json_t *row, *error;
	size_t i;

	row = json_pack("{s:s,s:i,s:s}", "name", node, "exit", answer->exit,
	    "text", answer_text(answer));
	json_object_set(row, "errors", errors != NULL ? errors : json_null());
	json_array_append_new(nodes, row);
	if (cli->json)
		return;
	if (json_array_size(errors) == 0)
		cli_note("%s%s%s",
		    text_starts(answer_text(answer), node) ? "" : node,
		    text_starts(answer_text(answer), node) ? "" : ": ",
		    answer_text(answer));
	json_array_foreach(errors, i, error)
		cli_note("%s: %s, line %d: %s", node,
		    json_string_value(json_object_get(error, "file")),
		    (int)json_number_of(error, "line"),
		    json_string_value(json_object_get(error, "error")));
}

static bool
is_witness(const json_t *node)
{
	const char *role = json_text(node, "role");

	return strcmp(role, "witness") == 0 || strcmp(role, "kept") == 0;
}

/* Of an observed primary the refusal is to be heard. */
static bool
is_observed_standby(const json_t *node)
{
	return json_flag(node, "observed") &&
	    strcmp(json_text(node, "role"), "standby") == 0;
}

int
cli_find_data_nodes(struct cli *cli, const char *node, json_t *names,
    struct answer *answer)
{
	json_t *row;
	size_t i;

	if (node != NULL) {
		json_array_append_new(names, json_string(node));
		return 0;
	}
	cli_call(cli, "status", NULL, NULL, answer);
	if (!json_is_array(json_object_get(answer_data(answer), "nodes")))
		return -1;
	json_array_foreach(json_object_get(answer_data(answer), "nodes"), i,
	    row)
		if (!is_witness(row) && !is_observed_standby(row))
			json_array_append(names, json_object_get(row, "name"));
	answer_clear(answer);
	return 0;
}

static int
cmd_reload(struct cli *cli)
{
	json_auto_t *names = json_array();
	json_auto_t *nodes = json_array();
	json_t *name;
	struct answer answer = { 0 };
	unsigned failed = 0;
	const char *node;
	size_t i;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if (cli_find_data_nodes(cli, node, names, &answer) == -1)
		return cli_finish(cli, &answer);
	json_array_foreach(names, i, name) {
		failed += cli_call(cli, "reload", json_pack("{s:O}", "node",
		    name), "status", &answer) != EXIT_DONE;
		/* There is no such node, or it is not ours: nobody was asked. */
		if (json_array_size(names) == 1 && answer.exit == EXIT_REFUSED)
			return cli_finish(cli, &answer);
		take_answer(cli, json_string_value(name), &answer, nodes);
	}
	/* The warnings come as progress. */
	if (failed == 0 && cli_call(cli, "config-differences", NULL, NULL,
	    &answer) == ANSWER_INTERRUPTED)
		return cli_finish(cli, &answer);
	if (failed == 0)
		answer_set(&answer, EXIT_DONE, NULL, "done");
	else
		answer_set(&answer, EXIT_BEGUN_FAILED, "The invalid settings "
		    "are not in effect. Correct them and run this command "
		    "again.",
		    "%u of %zu nodes could not apply all of their "
		    "configuration",
		    failed, json_array_size(names));
	json_object_set_new(answer.object, "data", json_pack("{s:O}", "nodes",
	    nodes));
	return cli_finish(cli, &answer);
}

const struct cli_command command_reload = {
	.name = "reload",
	.run = cmd_reload,
	.usage = "[NODE]",
	.help = "make PostgreSQL reload its configuration",
	.example = "reload n2",
	.about = "Reloads the configuration on all nodes, or on NODE. Errors "
	    "in postgresql.conf or pg_hba.conf are shown with their file and "
	    "line, and the exit status is then 4. Changes to pg_hba.conf also "
	    "take effect without this command, but it shows immediately "
	    "whether they are valid.",
	.args_max = 1,
	.first = "NODE",
};
