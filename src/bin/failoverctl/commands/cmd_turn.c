/*
 * cmd_turn.c - failoverctl turn: waits until this host may be worked on, in every
 * cluster that it belongs to.
 *
 * All hosts take their clusters in the order of the names, so that no two of them
 * wait for each other.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../cli.h"
#include "../interrupt.h"
#include "core/report.h"
#include "core/shorten.h"
#include "core/typed.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/path.h"
#include "lib/window_messages.h"
#include "net/control.h"

#define CLUSTERS_MAX 64
#define POLL_MS	     1000
#define BACK_MS	     300000

struct host_turn {
	struct cli *cli;
	struct turn_wish wish;
	struct host_cluster {
		char name[NAME_MAX_LEN + 1], socket[CONF_PATH_MAX + 16];
	} clusters[CLUSTERS_MAX];
	unsigned count;
	unsigned held; /* The host has its turn in so many of them. */
	struct answer answer;
};

static int
compare_clusters(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Without a file, the one socket is "", and cli_call() finds it. */
static int
find_clusters(struct host_turn *turn)
{
	const char *variable = getenv("FAILOVERD_CONFIG");
	const bool is_named = cli_has_any(turn->cli, "-c", "-S", NULL) ||
	    (variable != NULL && variable[0] != '\0');
	char errmsg[ERRMSG_MAX] = "this host has more than 64 clusters";
	struct walk walk = { 0 };
	struct conf conf;

	if (!is_named)
		walk = directory_walk(PATH_PARENT(conf_default_path(NULL)),
		    "*.conf", errmsg);
	while (walk_next(&walk)) {
		struct host_cluster *cluster = &turn->clusters[turn->count];

		walk.result = turn->count < CLUSTERS_MAX ?
		    conf_read(&conf, walk.path, errmsg) :
		    -1;
		if (walk.result != 0)
			continue;
		strcpy(cluster->name, conf.cluster);
		shorten_format(cluster->socket, sizeof(cluster->socket),
		    "%s/control.sock", conf.run_dir);
		turn->count++;
	}
	qsort(turn->clusters, turn->count, sizeof(turn->clusters[0]),
	    compare_clusters);
	turn->count += turn->count == 0;
	if (walk.result != 0)
		answer_set(&turn->answer, EXIT_BAD_CONFIG, NULL, "%s", errmsg);
	return walk.result;
}

/* The result lasts until the next request, and is all 0 without an answer. */
static struct turn_answer
ask(struct host_turn *turn, unsigned number, enum turn_wish_kind wish)
{
	struct cli *cli = turn->cli;

	memcpy(cli->socket, turn->clusters[number].socket, sizeof(cli->socket));
	turn->wish.wish = wish;
	answer_clear(&turn->answer);
	cli_call(cli, "turn", turn_wish_json(&turn->wish), NULL, &turn->answer);
	return turn_answer_read(answer_data(&turn->answer));
}

/* Ends the turns in the first clusters, and waits until the nodes are back. */
static int
end_turns(struct host_turn *turn, unsigned count, enum turn_wish_kind wish)
{
	struct polling polling = { .every_ms = POLL_MS / 4,
		.limit_ms = turn->cli->until_ms == 0 ? BACK_MS : 0 };
	bool is_over = false;

	turn->wish.needs_reboot = false;
	while (!is_over && cli_poll(turn->cli, &polling)) {
		is_over = true;
		for (unsigned i = 0; i < count; i++)
			if (ask(turn, i, wish).has_turn ||
			    turn->answer.exit != EXIT_DONE)
				is_over = false;
	}
	answer_set(&turn->answer, is_over ? EXIT_DONE : EXIT_DEGRADED,
	    is_over ? NULL : "Run \"failoverctl status\".", "%s",
	    is_over ? "the turn has ended" :
		      "gave up waiting until this node is back");
	return turn->answer.exit;
}

/*
 * Begins the maintenance, which waits until the node may be stopped.  Returns an
 * exit status, or -1 while the host has to wait for another turn.
 */
static int
take_turn(struct host_turn *turn, json_t *args)
{
	const int64_t left_ms = json_number_of(args, "for") * 1000;
	struct cli *cli = turn->cli;

	cli->timeout_ms = 0;
	json_incref(args);
	answer_clear(&turn->answer);
	cli_call(cli, "maintenance", args, "status", &turn->answer);
	/* Something has come in between, such as a backup. */
	if (turn->answer.exit == EXIT_REFUSED && turn->held == 0) {
		turn->wish.ticket++;
		return -1;
	}
	if (turn->answer.exit != EXIT_DONE)
		return turn->answer.exit;
	/* The other clusters must leave time for the work itself. */
	if (turn->held++ == 0)
		cli->until_ms = clock_now_ms() + left_ms / 2;
	return turn->held == turn->count ? EXIT_DONE : -1;
}

static void
note_obstacle(struct host_turn *turn, struct polling *polling, bool is_due)
{
	json_t *status = is_due ? cli_peek(turn->cli, "status") : NULL;
	const json_t *window = json_object_get(status, "window");

	cli_poll_note(polling, "waiting for %s",
	    is_due ? PATH_FORMAT("this host's turn: %s",
			 json_text_or(window, "stopped",
			     json_text_or(window, "held",
				 "other steps come first"))) :
		     "the maintenance window");
	json_decref(status);
}

/* Asks each cluster once.  Returns -1 while the host has to wait. */
static int
ask_clusters(struct host_turn *turn, struct polling *polling, bool *is_open)
{
	const bool is_now = cli_has(turn->cli, "--now");
	const bool asks = is_now || *is_open || turn->count == 1 ||
	    turn->held > 0;
	const unsigned next = turn->held;
	unsigned off = 0;

	*is_open = true;
	for (unsigned i = next; i < turn->count; i++) {
		const struct turn_answer answer = ask(turn, i,
		    i != next || !asks ? WISH_NONE :
			is_now	       ? WISH_NOW :
					 WISH_WINDOW);

		if (turn->answer.exit > EXIT_CANNOT_TELL)
			return turn->answer.exit;
		if (json_is_object(answer.maintenance))
			return take_turn(turn, answer.maintenance);
		off += turn->answer.exit == EXIT_DONE && !answer.is_on;
		*is_open = *is_open && answer.is_open;
	}
	/* A cluster with a window is told of a reboot that another one prevents. */
	if (!is_now && off >= (turn->wish.needs_reboot ? turn->count : 1)) {
		answer_set(&turn->answer, EXIT_REFUSED,
		    "Set one, or add --now.",
		    "this host has a cluster without a maintenance_window");
		return EXIT_REFUSED;
	}
	note_obstacle(turn, polling, is_now || *is_open);
	return -1;
}

static int
begin_turns(struct host_turn *turn)
{
	struct polling polling = { .every_ms = POLL_MS };
	struct answer failure;
	bool is_open = false;
	int status = -1;

	while (status == -1 && cli_poll(turn->cli, &polling))
		status = ask_clusters(turn, &polling, &is_open);
	if (status == -1)
		answer_set(&turn->answer, EXIT_DEGRADED, NULL,
		    "gave up waiting for this host's turn");
	if (status == EXIT_DONE ||
	    (turn->held == 0 && status != EXIT_BEGUN_FAILED))
		return turn->answer.exit;
	failure = turn->answer;
	turn->answer = (struct answer){ 0 };
	turn->cli->until_ms = 0;
	end_turns(turn, turn->held + (status == EXIT_BEGUN_FAILED),
	    status == EXIT_BEGUN_FAILED ? WISH_FAILED : WISH_END);
	answer_clear(&turn->answer);
	turn->answer = failure;
	return failure.exit;
}

static void
find_window(struct host_turn *turn)
{
	bool is_on = false;

	turn->wish.needs_reboot = false;
	for (unsigned i = 0; i < turn->count && !is_on; i++)
		is_on = ask(turn, i, WISH_NONE).is_on;
	if (turn->answer.exit == EXIT_DONE)
		answer_set(&turn->answer, is_on ? EXIT_DONE : EXIT_REFUSED,
		    NULL, "this host has %s maintenance window",
		    is_on ? "a" : "no");
}

static bool
host_goes_down(void)
{
	const char *const argv[] = { "systemctl", "is-system-running", NULL };
	char *output[2], errmsg[ERRMSG_MAX];
	const bool stops = child_capture(argv, output, errmsg) >= 0 &&
	    strcmp(output[0], "stopping\n") == 0;

	free(output[0]);
	free(output[1]);
	return stops || access("/run/systemd/shutdown/scheduled", F_OK) == 0;
}

/* If the work reboots the host, the turn ends by itself afterwards. */
static void
run_work(struct host_turn *turn)
{
	struct cli *cli = turn->cli;
	const char **argv = calloc(cli->options.count, sizeof(*argv));
	const struct child_process process = { .argv = argv,
		.fds = { 0, 1, 2 } };
	char errmsg[ERRMSG_MAX] = "out of memory";
	int status = -1;

	for (unsigned i = 2; argv != NULL && i < cli->options.count; i++)
		argv[i - 2] = cli_argument(cli, i);
	if (argv != NULL)
		status = child_wait(child_spawn(&process, errmsg));
	free(argv);
	cli->until_ms = 0;
	if (host_goes_down() || (status == 0 && cli_has(cli, "--reboot")))
		answer_set(&turn->answer, EXIT_DONE, NULL,
		    "the turn ends when this host has booted");
	else
		end_turns(turn, turn->count,
		    status == 0 ? WISH_END : WISH_FAILED);
	if (status > 0)
		shorten_format(errmsg, sizeof(errmsg),
		    "the command exited with status %d", status);
	if (status != 0)
		answer_set(&turn->answer, EXIT_BEGUN_FAILED, NULL, "%s",
		    errmsg);
}

static int
cmd_turn(struct cli *cli)
{
	const char *verb = cli_argument(cli, 1);
	const bool runs = typed_is(verb, "run"), ends = typed_is(verb, "end");
	struct host_turn turn = { .cli = cli,
		.wish = { .ticket = clock_wall_us(),
		    .needs_reboot = cli_has(cli, "--reboot"),
		    .ends_with_boot = runs || cli_has(cli, "--reboot"),
		    .has_gateway = cli_has(cli, "--gateway") } };

	if ((!runs && !ends && !typed_is(verb, "begin")) ||
	    runs != (cli->options.count > 2))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "\"failoverctl turn\" expects begin, end, or run with a "
		    "command");
	if (find_clusters(&turn) != 0)
		return cli_finish(cli, &turn.answer);
	interrupt_begin();
	if (ends)
		end_turns(&turn, turn.count,
		    cli_has(cli, "--failed") ? WISH_FAILED : WISH_END);
	else if (cli_has(cli, "--dry-run"))
		find_window(&turn);
	else if (begin_turns(&turn) == EXIT_DONE && runs)
		run_work(&turn);
	interrupt_end();
	return cli_finish(cli, &turn.answer);
}

static const struct option_rule turn_options[] = {
	{ "--now", .only = "begin|run",
	    .help = "do not wait for the maintenance window" },
	{ "--reboot", .only = "begin|run",
	    .help = "the turn ends when the host has booted again" },
	{ "--gateway", .only = "begin|run",
	    .help = "with --reboot: wait unless maintenance_gateways is on" },
	{ "--failed", .only = "end", .help = "stop the round of this window" },
	{ "--dry-run", .only = "begin",
	    .help = "only check that there is a window" },
	{ 0 }
};

const struct cli_command command_turn = {
	.name = "turn",
	.run = cmd_turn,
	.usage = "begin | end | run -- COMMAND...",
	.help = "work on this host when it is its turn",
	.example = "turn run --now -- apt-get -y upgrade",
	.about =
	    "Waits for the maintenance window and for a healthy cluster, and "
	    "puts this host's nodes into maintenance. One host has its turn at "
	    "a time, and the primary's is last. \"end\" waits until the nodes "
	    "are back, and \"run\" does both around a command.",
	.options = turn_options,
	.args_min = 1,
	.args_max = ARGUMENTS_ANY,
	.first = "begin|end|run",
};
