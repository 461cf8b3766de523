/*
 * cli_settle.c - lets a command return only when `status` agrees that the
 * command is done.
 */
#include "cli.h"
#include "interrupt.h"
#include "net/control.h"
#include "net/settle.h"

/*
 * Timeout for one status request, so that a hung agent cannot block a command
 * that has already succeeded.
 */
#define ANSWER_MS 3000

static json_t *
ask_status(void *arg)
{
	struct cli *cli = arg;

	cli->timeout_ms = ANSWER_MS;
	return cli_peek(cli, "status");
}

static bool
pause_unless_interrupted(void *arg, int64_t ms)
{
	return cli_poll(arg, &(struct polling){ ms, .waits = true });
}

static void
say(const char *text)
{
	cli_note("%s", text);
}

json_t *
cli_settled_status(struct cli *cli, const char *node)
{
	const struct settle settle = { .begun_ms = cli->begun_ms,
		.node = node,
		.ask = ask_status,
		.pause = pause_unless_interrupted,
		.say = say,
		.arg = cli };
	const int timeout_ms = cli->timeout_ms;
	json_t *status;

	if (!cli->wait || cli_has(cli, "--dry-run"))
		return NULL;
	interrupt_begin();
	status = settle_wait(&settle);
	interrupt_end();
	cli->timeout_ms = timeout_ms;
	return status;
}

int
cli_finish_settled(struct cli *cli, const char *node, struct answer *answer)
{
	if (answer->exit == EXIT_DONE)
		json_decref(cli_settled_status(cli, node));
	return cli_finish(cli, answer);
}
