/*
 * failoverctl.c - the operator's command.
 *
 * Runs the command that is named.  Decides nothing about a cluster: it asks
 * an agent over the control socket (control.h) and shows the answer.
 */
#include <locale.h>
#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "core/typed.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "net/control.h"
#include "paste.h"

#define TIMEOUT_MAX_S	86400

/* The values of the global options. */
static int
take_globals(struct cli *cli, char *errmsg)
{
	const char *format = cli_value(cli, "--format");
	const char *timeout = cli_value(cli, "--timeout");
	int64_t ms;

	cli->yes = cli_has(cli, "--yes");
	cli->wait = !cli_has(cli, "--no-wait");
	if (format != NULL && strcmp(format, "json") == 0)
		cli->json = true;
	else if (format != NULL && strcmp(format, "table") != 0 &&
	    strcmp(format, "text") != 0)
		return fail(errmsg,
		    "--format must be \"table\" or \"json\", not \"%.100s\"",
		    format);
	if (timeout == NULL)
		return 0;
	if (typed_time(timeout, 1000, &ms) != 0 || ms < 1000 ||
	    ms > TIMEOUT_MAX_S * 1000)
		return fail(errmsg,
		    "--timeout needs a number of seconds from 1 to %d, or a "
		    "time such as 2min, not \"%.100s\"",
		    TIMEOUT_MAX_S, timeout);
	cli->timeout_ms = (int)ms;
	cli->until_ms = clock_now_ms() + cli->timeout_ms;
	return 0;
}

static int
run(struct cli *cli, int argc, char **argv)
{
	static const char hint[] = "Run \"failoverctl help\".";
	char errmsg[ERRMSG_MAX];
	const char *name;
	int i, result;

	/* Known before the rest is, so that its errors have the form too. */
	for (i = 1; i < argc; i++)
		if (typed_is(argv[i], "--format=json") ||
		    (strcmp(argv[i], "--format") == 0 && i + 1 < argc &&
		    typed_is(argv[i + 1], "json")))
			cli->json = true;
	result = options_read(&cli->options, (const char *const *)argv + 1,
	    argc > 0 ? (unsigned)argc - 1 : 0, errmsg);
	cli->command = cli->options.command;
	name = cli_argument(cli, 0);
	if (name != NULL && cli->command == NULL && !cli_has(cli, "--version"))
		return help_unknown(cli, name);
	if (result != 0 || take_globals(cli, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    cli->command != NULL ? NULL : hint, "%s", errmsg);
	if (cli_has(cli, "--version"))
		return command_find("version")->run(cli);
	if (name == NULL && cli_has(cli, "--help"))
		return command_find("help")->run(cli);
	if (name == NULL) {
		if (cli->json)
			return cli_fail(cli, EXIT_USAGE_ERROR, hint,
			    "no command specified");
		help_overview(stderr);
		return EXIT_USAGE_ERROR;
	}
	if (cli_has(cli, "--help")) {
		help_command(cli->command);
		return EXIT_DONE;
	}
	if (options_check(&cli->options, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	return cli->command->run(cli);
}

int
main(int argc, char **argv)
{
	static struct cli cli;
	int status;

	/* Characters only: numbers and messages stay as they are. */
	setlocale(LC_CTYPE, "");
	cli.begun_ms = clock_now_ms();
	paste_line(argc, argv, cli.line, sizeof(cli.line));
	status = run(&cli, argc, argv);
	options_free(&cli.options);
	json_decref(cli.losses);
	if (fflush(stdout) != 0 || ferror(stdout)) {
		cli_note("failoverctl: could not write to standard output");
		if (status == EXIT_DONE)
			status = EXIT_CANNOT_TELL;
	}
	return status;
}
