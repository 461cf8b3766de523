/*
 * cmd_server_ca.c - failoverctl server-ca: prints the CA file for applications.
 */
#include "../cli.h"
#include "lib/json_text.h"
#include "net/control.h"

static int
cmd_server_ca(struct cli *cli)
{
	SCOPED_ANSWER struct answer answer = { 0 };

	if (cli_call(cli, "server-ca", json_object(), NULL, &answer) !=
		EXIT_DONE ||
	    cli->json)
		return cli_finish(cli, &answer);
	fputs(json_text(answer_data(&answer), "certificate"), stdout);
	return EXIT_DONE;
}

const struct cli_command command_server_ca = {
	.name = "server-ca",
	.run = cmd_server_ca,
	.usage = "",
	.help = "print the CA file for applications",
	.example = "server-ca",
	.about =
	    "Use the file as sslrootcert, with sslmode=verify-full. It holds "
	    "no secret.",
};
