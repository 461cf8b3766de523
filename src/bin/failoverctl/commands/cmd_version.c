/*
 * cmd_version.c - failoverctl version: prints the versions of failoverctl and
 * of the local agent.
 */

#include "../cli.h"
#include "lib/json_text.h"
#include "lib/version.h"
#include "net/control.h"

#define PING_MS 2000

/*
 * The agent's version is optional, so the command succeeds even if no agent is
 * running.
 */
static int
cmd_version(struct cli *cli)
{
	SCOPED_ANSWER struct answer answer = { 0 };
	json_t *data = NULL, *object;
	char text[VERSION_TEXT_MAX];

	if (cli->timeout_ms == 0)
		cli->timeout_ms = PING_MS;
	if (cli_call(cli, "ping", NULL, NULL, &answer) == EXIT_DONE)
		data = answer_data(&answer);
	if (cli->json) {
		object = json_pack("{s:i, s:s, s:n, s:{s:s, s:s?, s:O?}}",
		    "exit", EXIT_DONE, "text", "failoverctl " FAILOVERD_VERSION,
		    "hint", "data", "version", FAILOVERD_VERSION, "commit",
		    version_commit[0] != '\0' ? version_commit : NULL, "agent",
		    data);
		cli_print_json(object);
		json_decref(object);
	} else {
		printf("failoverctl %s\n",
		    version_format(FAILOVERD_VERSION, version_commit, text));
		if (json_is_string(json_object_get(data, "version")))
			printf(
			    "failoverd %s, running here as node %s of cluster "
			    "%s\n",
			    version_format(json_text(data, "version"),
				json_text(data, "commit"), text),
			    json_text(data, "node"),
			    json_text(data, "cluster"));
	}
	return EXIT_DONE;
}

const struct cli_command command_version = {
	.name = "version",
	.run = cmd_version,
	.usage = "",
	.help = "show the versions of failoverctl and the local agent",
	.example = "version",
};
