/*
 * primary_change.c - warns about the replication slots and unlogged data that
 * would be lost when a command replaces or restarts the primary.
 */
#include "primary_change.h"

#include <string.h>

#include "lib/json_text.h"
#include "net/control.h"

void
primary_change_show(const struct cli *cli)
{
	const json_t *message;
	size_t i;

	json_array_foreach(json_object_get(cli->losses, "messages"), i, message)
		if (json_is_string(message))
			cli_say(stderr, json_string_value(message));
}

json_t *
primary_change_args(const struct cli *cli, json_t *args)
{
	if (cli->losses == NULL)
		return args;
	json_object_set(args, "shown",
	    json_object_get(cli->losses, "messages"));
	json_object_set_new(args, "sessions_shown",
	    json_boolean(json_number_of(cli->losses, "sessions") > 0));
	if (strcmp(json_text(cli->losses, "method"), "in-place") == 0)
		json_object_set_new(args, "in_place", json_true());
	return args;
}

/*
 * Finishes a preview of the losses.  A failed preview only prints a warning,
 * because the real request is validated later.
 */
static int
end_preview(const struct cli *cli, const char *change, struct answer *answer)
{
	if (answer->exit == ANSWER_INTERRUPTED)
		return -1;
	if (cli->losses == NULL)
		cli_note(
		    "WARNING: could not check whether the %s would lose "
		    "logical replication slots or unlogged tables: %s",
		    change, answer_text(answer));
	answer_clear(answer);
	return 0;
}

int
primary_change_preview_restore(struct cli *cli, struct answer *answer)
{
	cli_call(cli, "restore-losses", NULL, NULL, answer);
	primary_change_show(cli);
	return end_preview(cli, "restore", answer);
}

/*
 * Builds the arguments for restarting all nodes.  A rolling restart needs a
 * standby, so if there is only one data node, the request names that node.
 */
static json_t *
restart_all_args(struct cli *cli)
{
	json_t *args = json_pack("{s:b}", "wait", 1), *node;
	json_t *status = cli_peek(cli, "status");
	size_t i, count = 0;

	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (strcmp(json_text(node, "role"), "witness") != 0 &&
		    strcmp(json_text(node, "role"), "kept") != 0 &&
		    count++ == 0)
			json_object_set(args, "node",
			    json_object_get(node, "name"));
	if (count != 1)
		json_object_del(args, "node");
	json_decref(status);
	return args;
}

int
primary_change_preview_restart(struct cli *cli, struct answer *answer)
{
	answer_clear(answer);
	(void)cli_preview(cli, "restart", restart_all_args(cli), answer);
	return end_preview(cli, "restart", answer);
}

int
primary_change_restart(struct cli *cli, bool only_pending,
    struct answer *answer)
{
	json_t *args = restart_all_args(cli);

	json_object_set_new(args, "pending", json_boolean(only_pending));
	if (cli_call(cli, "restart", primary_change_args(cli, args), "jobs",
		answer) != EXIT_DONE)
		return -1;
	answer_clear(answer);
	return 0;
}
