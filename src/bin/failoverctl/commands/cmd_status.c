/*
 * cmd_status.c - failoverctl status: how is the cluster?
 *
 * Owns the exit status of `status` (the agent's) and the redrawing of
 * --watch.  It must never show an old table as if it were current.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "../cli.h"
#include "../interrupt.h"
#include "lib/clock.h"
#include "lib/text_buffer.h"
#include "net/control.h"

#define WATCH_MS	1000
#define ROWS_DEFAULT	24

static int
ask_status(struct cli *cli, struct answer *answer)
{
	json_t *args = json_pack("{s:b}", "verbose",
	    cli_has(cli, "--verbose"));

	return cli_call(cli, "status", args, NULL, answer);
}

static int
status_once(struct cli *cli)
{
	struct table_style style = cli_style(cli, stdout);
	SCOPED_ANSWER struct answer answer = { 0 };
	int status = ask_status(cli, &answer);
	json_t *data = answer_data(&answer);

	if (data == NULL) {
		/* A monitor that reads .health must not find nothing. */
		json_object_set_new(answer.object, "health",
		    json_string("unknown"));
		return cli_finish(cli, &answer);
	}
	if (cli->json) {
		cli_print_json(data);
	} else {
		table_status(stdout, data, answer_text(&answer), &style);
		if (answer_hint(&answer) != NULL)
			printf("HINT: %s\n", answer_hint(&answer));
	}
	return status;
}

static int
terminal_rows(void)
{
	struct winsize size;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 2)
		return size.ws_row;
	return ROWS_DEFAULT;
}

static size_t
count_lines(const char *text)
{
	size_t count = 0;

	for (; *text != '\0'; text++)
		count += *text == '\n';
	return count;
}

/* Draws over what is there, so that nothing flickers. */
static void
draw(const char *text, bool terminal)
{
	int rows = terminal ? terminal_rows() - 1 : 0;
	const char *line = text;
	size_t len, more;

	if (!terminal) {
		printf("%s\n", text);
		fflush(stdout);
		return;
	}
	fputs("\033[H", stdout);
	for (; *line != '\0' && rows > 0; rows--) {
		/* What does not fit is counted, never just left out. */
		if (rows == 1 && (more = count_lines(line)) > 1) {
			printf("... %zu more lines\033[K\n", more);
			break;
		}
		/* Cleared first: behind a full line the cursor stands on it. */
		len = strcspn(line, "\n");
		fputs("\033[K", stdout);
		fwrite(line, 1, len, stdout);
		fputc('\n', stdout);
		line += line[len] == '\n' ? len + 1 : len;
	}
	fputs("\033[J", stdout);
	fflush(stdout);
}

/* One picture: the time, the table, or the last table and why it is old. */
static void
watch_once(struct cli *cli, bool terminal, char **last, time_t *last_at)
{
	struct table_style style = cli_style(cli, stdout);
	time_t now = time(NULL);
	SCOPED_ANSWER struct answer answer = { 0 };
	struct text_buffer picture = { 0 };
	char stamp[32] = "", *text = NULL;
	size_t size;
	FILE *out;

	if (ask_status(cli, &answer) == ANSWER_INTERRUPTED)
		return;
	if (answer_data(&answer) != NULL &&
	    (out = open_memstream(&text, &size)) != NULL) {
		table_status(out, answer_data(&answer),
		    answer_text(&answer), &style);
		fclose(out);
		free(*last);
		*last = text;
		*last_at = now;
	}
	clock_local_text(stamp, sizeof(stamp), "%F %T", now);
	text_add(&picture, "%s\n", stamp);
	if (answer_data(&answer) == NULL) {
		text_add(&picture, "failoverctl: %s\n", answer_text(&answer));
		if (*last != NULL)
			text_add(&picture, "The status below is %lld s old:\n",
			    (long long)(now - *last_at));
	}
	text_add(&picture, "%s", *last != NULL ? *last : "");
	if (!picture.failed)
		draw(picture.text, terminal);
	free(picture.text);
}

static int
status_watch(struct cli *cli)
{
	bool terminal = isatty(STDOUT_FILENO) == 1;
	struct answer answer = { 0 };
	struct polling polling = { .every_ms = WATCH_MS };
	char *last = NULL;
	time_t last_at = 0;

	if (cli->json)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl "
		    "status --format json\" repeatedly instead.",
		    "--watch cannot be used with --format json");
	if (cli_find_socket(cli, &answer) == -1)
		return cli_finish(cli, &answer);
	interrupt_begin();
	if (terminal)
		fputs("\033[?25l\033[H\033[2J", stdout);
	while (cli_poll(cli, &polling))
		watch_once(cli, terminal, &last, &last_at);
	if (terminal)
		fputs("\033[?25h", stdout);
	fflush(stdout);
	interrupt_end();
	free(last);
	return EXIT_DONE;
}

static int
cmd_status(struct cli *cli)
{
	if (cli_has(cli, "--watch"))
		return status_watch(cli);
	return status_once(cli);
}

static const struct option_rule status_options[] = {
	{ "--watch", .help = "redraw every second until interrupted" },
	{ "--verbose", .letter = "-v",
	    .help = "show details of each node, and which node would take over "
	    "in a failover" },
	{ 0 }
};

const struct cli_command command_status = {
	.name = "status",
	.run = cmd_status,
	.usage = "[--watch] [--verbose]",
	.help = "show the state of the cluster and of each node",
	.example = "status --watch",
	.about = "Prints a summary line, a table of the nodes, and any "
	    "warnings, each with a suggested command. \"?\" means unknown. See "
	    "failover(7) for how to read the output. Exit status: 0 healthy, 1 "
	    "degraded, 2 no primary, 5 state unknown.",
	.options = status_options,
	.synonyms = (const struct synonym[]){
		{ "list", "status" },
		{ "topology", "status" },
		{ 0 }
	},
};
