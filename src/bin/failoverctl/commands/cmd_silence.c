/*
 * cmd_silence.c - failoverctl silence: begins, ends and lists silences.
 */
#include "../cli.h"
#include "../text.h"
#include "../when.h"
#include "core/shorten.h"
#include "core/typed.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "net/control.h"

static void
print_silence(const json_t *one)
{
	char line[ERRMSG_MAX], until[WHEN_TEXT_MAX];
	const char *reason = json_text(one, "reason");

	shorten_format(line, sizeof(line), "%s %s until %s%s%s",
	    json_text(one, "code"), json_text(one, "subject"),
	    when_text(json_number_of(one, "until") * 1000000, until),
	    reason[0] != '\0' ? ": " : "", reason);
	text_clean(line);
	puts(line);
}

static int
cmd_silence(struct cli *cli)
{
	const char *option = cli_has(cli, "--for") ? "--for" : "--until";
	const char *until = cli_value(cli, option),
		   *reason = cli_value(cli, "--reason");
	const int actions = cli_has(cli, "--for") + cli_has(cli, "--until") +
	    cli_has(cli, "--end");
	char code[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];
	struct answer answer = { 0 };
	int64_t until_us = 0, ms;

	if (cli_argument(cli, 1) == NULL && actions == 0 && reason == NULL)
		return cli_list_status(cli, "silence", print_silence);
	if (cli_argument(cli, 2) == NULL || actions != 1)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "Run failoverctl status --verbose for the codes and "
		    "subjects.",
		    "command \"silence\" needs a code, a subject, and one of "
		    "--for, --until and --end");
	if (cli_has(cli, "--for") && typed_time(until, 0, &ms) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "For a time of day, use --until.",
		    "--for needs a time with a unit, such as 30min, 2h or 7d");
	if (until != NULL &&
	    when_read(until, WHEN_FUTURE, clock_wall_us(), &until_us, errmsg) !=
		0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s: %s", option,
		    errmsg);
	if (until != NULL)
		when_explain(option, until_us, clock_wall_us());
	cli_call(cli, "silence",
	    json_pack("{s:o,s:o,s:I,s:o}", "code",
		control_text(typed_key(cli_argument(cli, 1), code,
		    sizeof(code))),
		"subject", control_text(cli_argument(cli, 2)), "until_us",
		(json_int_t)until_us, "reason",
		control_text(reason != NULL ? reason : "")),
	    "silence", &answer);
	return cli_finish(cli, &answer);
}

static const struct option_rule silence_options[] = {
	{ "--for", "TIME", .kind = VALUE_DURATION,
	    .help = "how long the silence lasts: 30min, 7d" },
	{ "--until", "TIME", .kind = VALUE_DATE,
	    .help = "when it ends: 08:00, \"2026-03-01 08:00\"" },
	{ "--reason", "TEXT", .help = "a note for your colleagues" },
	{ "--end", .help = "end the silence now" },
	{ 0 },
};

const struct cli_command command_silence = {
	.name = "silence",
	.run = cmd_silence,
	.usage = "[CODE SUBJECT] [options]",
	.help = "keep a finding from raising alarms for a while",
	.example = "silence disk n2 --for 2h --reason 'a new disk is ordered'",
	.about =
	    "Without arguments, lists the silences. A silenced finding still "
	    "counts in status and check. \"failoverctl status --verbose\" "
	    "shows codes and subjects; see failover-findings(7).",
	.options = silence_options,
	.args_max = 2,
};
