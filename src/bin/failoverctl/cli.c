/*
 * cli.c - what every command of failoverctl shares: finding the agent,
 * reporting its answer, asking the operator.
 *
 * Owns what goes to stdout and what to stderr.  It must never print
 * anything on stdout with --format json but the one object.
 */
#include "cli.h"

#include <errno.h>
#include <langinfo.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/typed.h"
#include "interrupt.h"
#include "lib/clock.h"
#include "net/control.h"
#include "paste.h"
#include "text.h"
#include "when.h"

#define LOOK_TIMEOUT_MS	10000	/* for requests that change nothing */
#define CHECK_TIMEOUT_MS 120000	/* dry runs ask other hosts */
#define LINE_SIZE	4096
#define WIDTH_DEFAULT	80
#define WIDTH_MIN	40
#define WIDTH_MAX	1000

/* Progress on a terminal: lines that differ in numbers overwrite. */
struct progress {
	struct cli *cli;
	bool terminal;
	size_t width;
	char last[LINE_SIZE];
	bool open;		/* the cursor stands behind the last line */
};

static size_t
terminal_width(int fd)
{
	const char *columns = getenv("COLUMNS");
	struct winsize size;
	long width = columns != NULL ? strtol(columns, NULL, 10) : 0;

	if (width <= 0 && ioctl(fd, TIOCGWINSZ, &size) == 0)
		width = size.ws_col;
	if (width <= 0)
		width = WIDTH_DEFAULT;
	if (width < WIDTH_MIN)
		width = WIDTH_MIN;
	return width > WIDTH_MAX ? WIDTH_MAX : (size_t)width;
}

struct table_style
cli_style(const struct cli *cli, FILE *out)
{
	struct table_style style = { .width = terminal_width(fileno(out)) };
	const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");

	style.color = isatty(fileno(out)) && term != NULL &&
	    strcmp(term, "dumb") != 0 &&
	    (no_color == NULL || no_color[0] == '\0');
	style.utf8 = strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
	style.verbose = cli_has(cli, "--verbose");
	return style;
}

void
cli_protect_output(void)
{
	struct stat st;

	/* A shell creates the file of a redirection for everybody to read. */
	if (fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode) &&
	    (st.st_mode & S_IROTH) != 0)
		(void)fchmod(STDOUT_FILENO, st.st_mode & S_IRWXU);
}

void
cli_note(const char *format, ...)
{
	char line[LINE_SIZE];
	va_list ap;

	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	text_clean(line);
	fprintf(stderr, "%s\n", line);
}

/* How long the first line is; no line of ours begins with a control. */
static size_t
line_length(const char *text)
{
	size_t len = strcspn(text, "\n");

	while (text[len] == '\n' && (unsigned char)text[len + 1] < ' ')
		len += 1 + strcspn(text + len + 1, "\n");
	return len;
}

void
cli_say(FILE *out, const char *text)
{
	char line[LINE_SIZE];
	size_t len;

	for (;; text += len + 1) {
		len = line_length(text);
		snprintf(line, sizeof(line), "%.*s", (int)len, text);
		text_clean(line);
		if (isatty(fileno(out)) == 1)
			text_wrap(out, terminal_width(fileno(out)), 0, line);
		else
			fprintf(out, "%s\n", line);
		if (text[len] == '\0')
			return;
	}
}

static bool
look_again(struct cli *cli, int64_t wait_ms)
{
	int64_t left_ms = cli->until_ms - clock_now_ms();

	if (cli->until_ms != 0 && left_ms < wait_ms)
		wait_ms = left_ms > 0 ? left_ms : 0;
	if (interrupt_signal() == 0)
		interrupt_poll(-1, 0, wait_ms);
	if (cli->until_ms != 0) {
		left_ms = cli->until_ms - clock_now_ms();
		if (left_ms <= 0)
			return false;
		/* A look has a second, however little is left. */
		cli->timeout_ms = left_ms < 1000 ? 1000 :
		    left_ms < LOOK_TIMEOUT_MS ? (int)left_ms :
		    LOOK_TIMEOUT_MS;
	}
	return interrupt_signal() == 0 && !ferror(stdout);
}

bool
cli_poll(struct cli *cli, struct polling *polling)
{
	const bool waits = polling->waits;

	polling->waits = true;
	if (polling->begun_ms == 0)
		polling->begun_ms = clock_now_ms();
	else if (polling->limit_ms != 0 &&
	    clock_now_ms() - polling->begun_ms >= polling->limit_ms)
		return false;
	return !waits || look_again(cli, polling->every_ms);
}

void
cli_poll_note(struct polling *polling, const char *format, ...)
{
	char line[sizeof(polling->said)];
	va_list ap;

	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	if (strcmp(line, polling->said) != 0)
		cli_note("%s", line);
	memcpy(polling->said, line, sizeof(line));
}

/* Same words, other numbers? */
static bool
is_same_but_numbers(const char *a, const char *b)
{
	static const char number[] = "0123456789.";

	for (;;) {
		a += strspn(a, number);
		b += strspn(b, number);
		if (*a != *b)
			return false;
		if (*a == '\0')
			return true;
		a++;
		b++;
	}
}

static void
progress_end(struct progress *progress)
{
	if (progress->open)
		fputc('\n', stderr);
	progress->open = false;
}

static void
progress_line(void *context, const char *text)
{
	struct progress *progress = context;
	char line[LINE_SIZE];

	/* A command repeats the warning of its dry run. */
	if (strncmp(text, "WARNING: ", 9) == 0) {
		if (strcmp(text, progress->cli->last_warning) == 0)
			return;
		snprintf(progress->cli->last_warning,
		    sizeof(progress->cli->last_warning), "%s", text);
	}
	snprintf(line, sizeof(line), "%s", text);
	text_clean(line);
	if (!progress->terminal) {
		fprintf(stderr, "%s\n", line);
		return;
	}
	if (progress->open && is_same_but_numbers(line, progress->last) &&
	    text_columns(progress->last) < progress->width)
		fputs("\r\033[K", stderr);
	else
		progress_end(progress);
	fputs(line, stderr);
	fflush(stderr);
	progress->open = true;
	memcpy(progress->last, line, sizeof(progress->last));
}

static void
progress_quiet(void *context, unsigned seconds)
{
	struct progress *progress = context;
	char line[80];

	if (!progress->terminal)
		return;
	snprintf(line, sizeof(line), "(still waiting for the agent, %u s; ^C "
	    "only stops waiting)", seconds);
	progress_line(progress, line);
}

/*
 * Would a command without our -c or -S ask another agent?  Only then it stands
 * in the commands that we suggest.
 */
static void
find_paste(struct cli *cli)
{
	const char *file = cli_value(cli, "-c");
	const char *here = conf_default_path(NULL);
	char errmsg[ERRMSG_MAX], other[sizeof(cli->socket)];
	char word[sizeof(cli->socket)];
	struct conf conf;

	if ((file == NULL && !cli_has(cli, "-S")) ||
	    conf_load(&conf, here, NULL, errmsg) != 0)
		return;
	snprintf(other, sizeof(other), "%s/control.sock", conf.run_dir);
	if (strcmp(other, cli->socket) == 0)
		return;
	snprintf(cli->paste, sizeof(cli->paste), " %s %s",
	    cli_has(cli, "-S") ? "-S" : "-c",
	    typed_quote(cli_has(cli, "-S") ? cli->socket :
	    file, word, sizeof(word)));
}

int
cli_find_socket(struct cli *cli, struct answer *answer)
{
	const char *option = cli_value(cli, "-c");
	const char *path = conf_default_path(option);
	const char *variable = getenv("FAILOVERD_CONFIG");
	char errmsg[ERRMSG_MAX], hint[sizeof(cli->line) + 128];
	struct conf conf;

	launch_unit(path, cli->unit);
	if (cli->socket[0] != '\0')
		return 0;
	if (cli_has(cli, "-S")) {
		snprintf(cli->socket, sizeof(cli->socket), "%s",
		    cli_value(cli, "-S"));
		return 0;
	}
	if (conf_load(&conf, path, NULL, errmsg) == 0) {
		snprintf(cli->socket, sizeof(cli->socket),
		    "%s/control.sock", conf.run_dir);
		return 0;
	}
	if (access(path, R_OK) == -1 && errno == EACCES) {
		/* Members of control_group need not see the file. */
		if (option == NULL && (variable == NULL ||
		    variable[0] == '\0')) {
			conf_init(&conf);
			snprintf(cli->socket, sizeof(cli->socket),
			    "%s/control.sock", conf.run_dir);
			return 0;
		}
		snprintf(hint, sizeof(hint), "Run \"sudo -u postgres %s\", run "
		    "the command as the agent's user, or specify the socket "
		    "with -S.",
		    cli->line);
		answer_set(answer, EXIT_NOT_PERMITTED, hint, "%s", errmsg);
		return -1;
	}
	answer_set(answer, EXIT_BAD_CONFIG, access(path, F_OK) == 0 ?
	    "Run \"failoverd -T\" to check the file, or specify the control "
	    "socket with -S." : "If the configuration file is elsewhere, "
	    "specify it with -c.",
	    "%s", errmsg);
	return -1;
}

/* A restart that was ordered in place does not look at the data again. */
static void
remember_losses(struct cli *cli, const json_t *args, const struct answer *answer)
{
	json_t *losses = json_object_get(answer_data(answer), "losses");

	if (losses == NULL || json_object_get(args, "in_place") != NULL)
		return;
	json_decref(cli->losses);
	cli->losses = json_incref(losses);
}

int
cli_call(struct cli *cli, const char *cmd, json_t *args, const char *look,
    struct answer *answer)
{
	struct progress progress = {
		.cli = cli,
		.terminal = isatty(STDERR_FILENO) == 1,
		.width = terminal_width(STDERR_FILENO),
	};
	struct client_request request = {
		.cmd = cmd, .args = args,
		.timeout_ms = cli->timeout_ms, .look = look,
		.progress = progress_line, .quiet = progress_quiet,
		.context = &progress,
	};

	answer_clear(answer);
	if (args != NULL && cli_has(cli, "--force"))
		json_object_set_new(args, "force", json_true());
	if (request.timeout_ms == 0 && look == NULL)
		request.timeout_ms = json_flag(args, "dry_run") ?
		    CHECK_TIMEOUT_MS :
		    LOOK_TIMEOUT_MS;
	if (cli_find_socket(cli, answer) == 0) {
		request.socket = cli->socket;
		request.unit = cli->unit;
		request.line = cli->line;
		client_call(&request, answer);
		find_paste(cli);
	}
	if (!cli->json)
		paste_answer(answer->object, cli->paste);
	progress_end(&progress);
	remember_losses(cli, args, answer);
	json_decref(args);
	return answer->exit;
}

json_t *
cli_fetch(struct cli *cli, const char *cmd, json_t *args, struct answer *answer)
{
	cli_call(cli, cmd, args, NULL, answer);
	return answer_take_data(answer);
}

json_t *
cli_peek(struct cli *cli, const char *cmd)
{
	SCOPED_ANSWER struct answer answer = { 0 };

	cli_call(cli, cmd, NULL, NULL, &answer);
	return json_incref(answer_data(&answer));
}

/* The text, the reasons behind it, and last what to do. */
static void
print_answer(const struct cli *cli, const struct answer *answer)
{
	struct table_style style;
	FILE *out = answer->exit == EXIT_DONE ? stdout : stderr;
	const char *hint = answer_hint(answer);
	const char *text = answer_text(answer);
	size_t len = line_length(text);
	char line[LINE_SIZE];

	snprintf(line, sizeof(line), "%.*s", (int)len, text);
	text_clean(line);
	if (out == stdout && text[0] != '\0')
		cli_say(out, text);
	else if (out == stderr)
		fprintf(out, "failoverctl: %s\n", line[0] != '\0' ? line :
		    "the agent refused without giving a reason");
	if (out == stderr && text[len] == '\n')
		cli_say(out, text + len + 1);
	if (!cli->json) {
		style = cli_style(cli, out);
		table_trace(out, json_object_get(answer_data(answer),
		    "trace"), 2, &style);
	}
	if (hint == NULL)
		return;
	snprintf(line, sizeof(line), "%s", hint);
	text_clean(line);
	fprintf(out, "HINT: %s\n", line);
}

void
cli_print_json(const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT);

	puts(text != NULL ? text : "{}");
	free(text);
}

int
cli_finish(struct cli *cli, struct answer *answer)
{
	int status = answer->exit, signal_number = answer->signal;

	if (status == ANSWER_INTERRUPTED) {
		answer_clear(answer);
		fflush(stdout);
		interrupt_die(signal_number);
	}
	if (cli->losses != NULL) {
		if (answer_data(answer) == NULL)
			json_object_set_new(answer->object, "data", json_object());
		json_object_set(answer_data(answer), "losses", cli->losses);
	}
	if (cli->json && answer->object != NULL)
		cli_print_json(answer->object);
	if (!cli->json || status != EXIT_DONE) {
		fflush(stdout);
		print_answer(cli, answer);
	}
	answer_clear(answer);
	return status;
}

int
cli_preview(struct cli *cli, const char *cmd, json_t *args,
    struct answer *answer)
{
	struct table_style style = cli_style(cli, stderr);

	json_object_set_new(args, "dry_run", json_true());
	json_object_set_new(args, "preview", json_true());
	if (cli_call(cli, cmd, args, NULL, answer) != EXIT_DONE)
		return -1;
	if (answer_text(answer)[0] != '\0')
		cli_say(stderr, answer_text(answer));
	table_trace(stderr, json_object_get(answer_data(answer), "trace"), 2,
	    &style);
	answer_clear(answer);
	return 0;
}

int
cli_fail(struct cli *cli, int exit, const char *hint, const char *format,
    ...)
{
	struct answer answer = { 0 };
	char text[LINE_SIZE], usage[64];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	/* Whoever got the words wrong is told where the right ones are. */
	if (exit == EXIT_USAGE_ERROR && hint == NULL && cli->command != NULL) {
		snprintf(usage, sizeof(usage), "Run \"failoverctl %s "
		    "--help\".", cli->command->name);
		hint = usage;
	}
	answer_set(&answer, exit, hint, "%s", text);
	return cli_finish(cli, &answer);
}

bool
cli_node(struct cli *cli, unsigned number, const char **node)
{
	const char *text = cli_argument(cli, number);

	*node = NULL;
	if (text == NULL)
		return true;
	if (typed_name(text, cli->node) != 0) {
		cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl status\" to "
		    "list the nodes.", "\"%.100s\" is not a valid node name",
		    text);
		return false;
	}
	*node = cli->node;
	return true;
}

bool
cli_time_at(struct cli *cli, int64_t *at_us)
{
	const int64_t now_us = clock_wall_us() / 1000000 * 1000000;
	char errmsg[ERRMSG_MAX];

	*at_us = 0;
	if (!cli_has(cli, "--at"))
		return true;
	if (when_read(cli_value(cli, "--at"), WHEN_FUTURE, now_us, at_us,
		errmsg) != 0) {
		cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--at: %s", errmsg);
		return false;
	}
	when_explain("--at", *at_us, now_us);
	return true;
}

bool
cli_is_asking(const struct cli *cli)
{
	return !cli->yes && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

int
cli_ask(const char *question, char *line, size_t size)
{
	ssize_t n;

	interrupt_begin();
	fprintf(stderr, "%s ", question);
	fflush(stderr);
	while (interrupt_poll(STDIN_FILENO, POLLIN, -1) != 1)
		if (interrupt_signal() != 0)
			break;
	n = interrupt_signal() == 0 ? read(STDIN_FILENO, line, size - 1) : 0;
	interrupt_end();
	if (n <= 0) {
		fputc('\n', stderr);
		return -1;
	}
	line[n] = '\0';
	line[strcspn(line, "\r\n")] = '\0';
	return 0;
}

/* -1 at ^C, ^D or anything but yes. */
static int
ask(const char *question)
{
	char line[64], text[LINE_SIZE];

	snprintf(text, sizeof(text), "%s [y/N]", question);
	if (text_columns(text) >= terminal_width(STDERR_FILENO)) {
		cli_say(stderr, question);
		strcpy(text, "[y/N]");
	}
	if (cli_ask(text, line, sizeof(line)) != 0)
		return -1;
	return typed_is(line, "y") || typed_is(line, "yes") ? 0 : -1;
}

int
cli_confirm(struct cli *cli, const char *what, struct answer *answer)
{
	int len = (int)strlen(what);

	interrupt_ignore_reader();
	if (cli->yes)
		return 0;
	if (!cli_is_asking(cli)) {
		if (len > 10 && strcmp(what + len - 10, " Continue?") == 0)
			len -= 10;
		answer_set(answer, EXIT_USAGE_ERROR, "Add --yes to confirm, or "
		    "--dry-run to see what would be done.", "\"%s\" needs "
		    "confirmation, but there is no terminal to ask on%s%.*s",
		    cli->command->name, len > 0 ? ": " : "", len, what);
		if (options_find(cli->command, "--dry-run") == NULL)
			json_object_set_new(answer->object, "hint",
			    json_string("Add --yes to confirm."));
		return -1;
	}
	if (ask(what) == 0)
		return 0;
	answer_set(answer, EXIT_REFUSED, NULL,
	    "not confirmed, nothing was changed");
	return -1;
}

int
cli_confirm_plan(struct cli *cli, struct answer *answer, const char *format,
    ...)
{
	char plan[2 * ERRMSG_MAX], question[sizeof(plan) + 16];
	va_list ap;

	va_start(ap, format);
	vsnprintf(plan, sizeof(plan), format, ap);
	va_end(ap);
	snprintf(question, sizeof(question), "%s Continue?", plan);
	if (!cli_has(cli, "--dry-run"))
		return cli_confirm(cli, question, answer);
	answer_set(answer, EXIT_DONE, NULL, "%s Nothing was changed.", plan);
	return -1;
}

int
cli_call_confirmed(struct cli *cli, const char *cmd, json_t *args,
    const char *question, struct answer *answer)
{
	json_auto_t *owned = args;
	char dry_run[32];

	snprintf(dry_run, sizeof(dry_run), "%s-dry-run", cmd);
	if (cli_has(cli, "--dry-run") || cli_is_asking(cli)) {
		json_t *copy = json_copy(owned);

		json_object_set_new(copy, "dry_run", json_true());
		cli_call(cli, dry_run, copy, NULL, answer);
		if (cli_has(cli, "--dry-run") || answer->exit != EXIT_DONE)
			return answer->exit;
		answer_clear(answer);
	}
	if (cli_confirm(cli, question, answer) == 0)
		cli_call(cli, cmd, json_incref(owned), "status", answer);
	return answer->exit;
}

bool
cli_has_any(const struct cli *cli, ...)
{
	const char *name;
	va_list names;

	va_start(names, cli);
	do
		name = va_arg(names, const char *);
	while (name != NULL && !cli_has(cli, name));
	va_end(names);
	return name != NULL;
}

int
cli_list_status(struct cli *cli, const char *noun,
    void (*print)(const json_t *row))
{
	char plural[NAME_MAX_LEN + 1];
	struct answer answer = { 0 };
	json_t *list, *row;
	size_t i;

	cli_call(cli, "status", NULL, NULL, &answer);
	if (answer_data(&answer) == NULL)
		return cli_finish(cli, &answer);
	snprintf(plural, sizeof(plural), "%ss", noun);
	list = json_array();
	json_array_extend(list, json_object_get(answer_data(&answer), plural));
	json_array_foreach(list, i, row)
		if (!cli->json)
			print(row);
	answer_set(&answer, EXIT_DONE, NULL, "%zu %s", i, i == 1 ? noun : plural);
	json_object_set_new(answer.object, "data",
	    json_pack("{s:o}", plural, list));
	return cli_finish(cli, &answer);
}
