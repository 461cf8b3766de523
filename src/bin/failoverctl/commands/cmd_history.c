/*
 * cmd_history.c - failovers, switchovers and outages: why, and how long.
 *
 * Read only.  Prints what the cluster remembers; computes nothing.
 */
#include "../cli.h"
#include "core/typed.h"
#include "net/control.h"

static int
cmd_history(struct cli *cli)
{
	const char *text = cli_argument(cli, 1);
	struct table_style style = cli_style(cli, stdout);
	json_t *args = NULL, *history, *observed;
	SCOPED_ANSWER struct answer answer = { 0 };
	int64_t epoch;

	if (text != NULL) {
		if (typed_number(text, &epoch) != 0 || epoch < 1)
			return cli_fail(cli, EXIT_USAGE_ERROR, "Run "
			    "\"failoverctl history\" to list the epochs.",
			    "\"%.100s\" is not a valid epoch number", text);
		args = json_pack("{s:I}", "epoch", (json_int_t)epoch);
	}
	if (cli_call(cli, "history", args, NULL, &answer) != EXIT_DONE ||
	    cli->json)
		return cli_finish(cli, &answer);
	history = json_object_get(answer_data(&answer), "history");
	observed = json_object_get(answer_data(&answer), "observed");
	if (text != NULL)
		table_epoch(stdout, json_array_get(history, 0), &style);
	else if (json_array_size(history) == 0)
		table_observed(stdout, observed, &style);
	else {
		table_history(stdout, history, &style);
		if (json_array_size(observed) > 0) {
			fputs("\n"
			    "While the cluster was only observed:\n", stdout);
			table_observed(stdout, observed, &style);
		}
		table_outages(stdout, answer_data(&answer), &style);
	}
	return EXIT_DONE;
}

const struct cli_command command_history = {
	.name = "history",
	.run = cmd_history,
	.usage = "[EPOCH]",
	.help = "list failovers and outages, and the availability",
	.example = "history",
	.about = "Lists the failovers and switchovers with their phases in "
	    "milliseconds, where \"?\" means not measured. Then lists every "
	    "time in which clients could not commit, and the availability over "
	    "the last 30 days. With EPOCH, shows all details of that epoch.",
	.args_max = 1,
};
