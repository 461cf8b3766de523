/*
 * cmd_turn.c - failoverctl turn: waits until this host may be worked on, and tells
 * the cluster when the work is over.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../cli.h"
#include "../interrupt.h"
#include "core/report.h"
#include "core/shorten.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "net/control.h"
#include "window/window_messages.h"

#define POLL_MS	 1000
#define BACK_MS	 300000
#define QUIET_MS 2000

struct host_turn {
	struct cli *cli;
	struct turn_wish wish;
	struct answer answer;
	int64_t
	    failed_ticket; /* of the first answer; -1 = there was none yet */
};

/* The result lasts until the next request, and is all 0 without an answer. */
static struct turn_answer
ask(struct host_turn *turn, enum turn_wish_kind wish)
{
	turn->wish.wish = wish;
	cli_call(turn->cli, "turn", turn_wish_json(&turn->wish), NULL,
	    &turn->answer);
	return turn_answer_read(answer_data(&turn->answer));
}

/* After a signal no request would be sent, but the agent must still be told. */
static void
forget_signal(void)
{
	(void)interrupt_poll(-1, 0, 0);
	interrupt_end();
	interrupt_begin();
}

/* Tells the agent that the turn is no longer wanted, and keeps the answer. */
static void
withdraw(const struct host_turn *turn)
{
	struct host_turn last = { .cli = turn->cli, .wish = turn->wish };

	forget_signal();
	turn->cli->timeout_ms = POLL_MS;
	(void)ask(&last, WISH_NONE);
	answer_clear(&last.answer);
}

/* Ends the turn, and waits until the node is back. */
static void
end_turn(struct host_turn *turn, enum turn_wish_kind wish)
{
	struct polling polling = { .every_ms = POLL_MS / 4,
		.limit_ms = turn->cli->until_ms == 0 ? BACK_MS : 0 };
	bool had_turn = false;

	forget_signal();
	turn->wish.needs_reboot = false;
	while (cli_poll(turn->cli, &polling))
		if (ask(turn, wish).has_turn)
			had_turn = true;
		else if (turn->answer.exit == EXIT_DONE) {
			answer_set(&turn->answer, EXIT_DONE, NULL, "%s",
			    had_turn ? "the turn has ended" :
				       "this host has no turn");
			return;
		} else if (turn->answer.exit > EXIT_CANNOT_TELL)
			return;
	answer_set(&turn->answer, EXIT_DEGRADED, "Run \"failoverctl status\".",
	    "gave up waiting until this node is back");
}

/*
 * Begins the maintenance, which waits until the node may be stopped.  Returns false
 * if something has come in between, such as a backup.
 */
static bool
take_turn(struct host_turn *turn, json_t *args)
{
	struct answer taken = { 0 };

	turn->cli->timeout_ms = 0;
	cli_call(turn->cli, "maintenance", json_incref(args), "status", &taken);
	if (taken.exit != EXIT_DONE && taken.exit != EXIT_REFUSED) {
		turn->cli->until_ms = 0;
		end_turn(turn, WISH_FAILED);
	}
	answer_clear(&turn->answer);
	turn->answer = taken;
	turn->wish.ticket++;
	return taken.exit != EXIT_REFUSED;
}

static void
note_obstacle(struct cli *cli, struct polling *polling)
{
	json_t *status = cli_peek(cli, "status");
	const json_t *window = json_object_get(status, "window");
	const char *held = json_text_or(window, "held",
	    "other steps come first");

	cli_poll_note(polling, "waiting for this host's turn: %s",
	    cli_has(cli, "--now") ? held :
				    json_text_or(window, "stopped", held));
	json_decref(status);
}

/* Returns false, with the answer set, unless there is a window or none is needed. */
static bool
may_wait(struct host_turn *turn, bool is_on)
{
	if (turn->answer.exit != EXIT_DONE || is_on ||
	    cli_has(turn->cli, "--now"))
		return turn->answer.exit <= EXIT_CANNOT_TELL;
	answer_set(&turn->answer, EXIT_REFUSED, "Set one, or add --now.",
	    "this cluster has no maintenance_window");
	return false;
}

/* Returns true, with the answer set, if work has failed since the first answer. */
static bool
has_other_failed(struct host_turn *turn, const struct turn_answer *got)
{
	if (turn->answer.exit != EXIT_DONE)
		return false;
	if (turn->failed_ticket < 0)
		turn->failed_ticket = got->failed_ticket;
	if (turn->failed_ticket == got->failed_ticket)
		return false;
	answer_set(&turn->answer, EXIT_REFUSED,
	    "Find the cause, and then run this command again.",
	    "the work on %s has failed, so this host gets no turn",
	    got->failed_node);
	return true;
}

static int
begin_turn(struct host_turn *turn)
{
	const bool is_now = cli_has(turn->cli, "--now");
	struct polling polling = { .every_ms = POLL_MS };

	while (cli_poll(turn->cli, &polling)) {
		const struct turn_answer got = ask(turn,
		    is_now ? WISH_NOW : WISH_WINDOW);

		if (!may_wait(turn, got.is_on) ||
		    has_other_failed(turn, &got) ||
		    (json_is_object(got.maintenance) &&
			take_turn(turn, got.maintenance)))
			return turn->answer.exit;
		if (turn->answer.exit != EXIT_DONE)
			cli_poll_note(&polling, "waiting: %s",
			    json_text(turn->answer.object, "text"));
		else if (!is_now && !got.is_open)
			cli_poll_note(&polling,
			    "waiting for the maintenance window");
		/* At first, the obstacle that status names is another step's. */
		else if (clock_now_ms() - polling.begun_ms >= QUIET_MS)
			note_obstacle(turn->cli, &polling);
	}
	answer_set(&turn->answer, EXIT_DEGRADED, NULL,
	    "gave up waiting for this host's turn");
	return EXIT_DEGRADED;
}

static void
look_at_window(struct host_turn *turn)
{
	const struct turn_answer got = ask(turn, WISH_NONE);
	const bool is_open = got.is_open || cli_has(turn->cli, "--now");

	if (may_wait(turn, got.is_on) && turn->answer.exit == EXIT_DONE)
		answer_set(&turn->answer, is_open ? EXIT_DONE : EXIT_DEGRADED,
		    NULL, "cluster %s gives %s turns now", got.cluster,
		    is_open ? "its hosts" : "no");
}

static bool
prints(const char *const *argv, const char *expected)
{
	char *output[2], errmsg[ERRMSG_MAX];
	const bool does = child_capture(argv, output, errmsg) >= 0 &&
	    strcmp(output[0], expected) == 0;

	free(output[0]);
	free(output[1]);
	return does;
}

/*
 * While a program such as unattended-upgrades delays a shutdown, only logind knows
 * of it.  It is asked first, because it hands the shutdown on to systemd.
 */
static bool
host_goes_down(void)
{
	const char *const logind[] = { "busctl", "get-property",
		"org.freedesktop.login1", "/org/freedesktop/login1",
		"org.freedesktop.login1.Manager", "PreparingForShutdown",
		NULL };
	const char *const systemd[] = { "systemctl", "is-system-running",
		NULL };

	return access("/run/systemd/shutdown/scheduled", F_OK) == 0 ||
	    prints(logind, "b true\n") || prints(systemd, "stopping\n");
}

/* If the work reboots the host, the turn ends by itself afterwards. */
static void
run_work(struct host_turn *turn)
{
	struct cli *cli = turn->cli;
	const char **argv = allocate(cli->options.count * sizeof(*argv));
	const struct child_process process = { .argv = argv,
		.fds = { 0, 1, 2 } };
	char errmsg[ERRMSG_MAX] = "";
	int status;

	for (unsigned i = 2; i < cli->options.count; i++)
		argv[i - 2] = cli_argument(cli, i);
	status = child_wait(child_spawn(&process, errmsg));
	free(argv);
	cli->until_ms = 0;
	if (host_goes_down() || (status == 0 && cli_has(cli, "--reboot")))
		answer_set(&turn->answer, EXIT_DONE, NULL,
		    "the turn ends when this host has booted");
	else
		end_turn(turn, status == 0 ? WISH_END : WISH_FAILED);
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
		.failed_ticket = -1,
		.wish = { .ticket = clock_wall_us(),
		    .needs_reboot = cli_has(cli, "--reboot"),
		    .ends_with_boot = runs || cli_has(cli, "--reboot"),
		    .has_gateway = cli_has(cli, "--gateway") } };

	if ((!runs && !ends && !typed_is(verb, "begin")) ||
	    runs != (cli->options.count > 2))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "\"failoverctl turn\" expects begin, end, or run with a "
		    "command");
	interrupt_begin();
	if (ends)
		end_turn(&turn,
		    cli_has(cli, "--failed") ? WISH_FAILED : WISH_END);
	else if (cli_has(cli, "--dry-run"))
		look_at_window(&turn);
	else if (begin_turn(&turn) != EXIT_DONE)
		withdraw(&turn);
	else if (runs)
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
	{ "--failed", .only = "end",
	    .help = "refuse the waiting hosts, and stop the round" },
	{ "--dry-run", .only = "begin",
	    .help = "only check that the window is open" },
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
	    "puts this node into maintenance. One host has its turn at "
	    "a time, and the primary's is last. \"end\" waits until the node "
	    "is back, and \"run\" does both around a command.",
	.options = turn_options,
	.args_min = 1,
	.args_max = ARGUMENTS_ANY,
	.first = "begin|end|run",
};
