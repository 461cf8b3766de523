/*
 * cmd_wait.c - failoverctl wait: lets a script go on when the cluster or this
 * node is ready.
 */
#include <string.h>
#include <unistd.h>

#include "../cli.h"
#include "../interrupt.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/clock.h"
#include "net/control.h"

#define DEFAULT_MS 300000
#define POLL_MS	   250
#define ANSWER_MS  10000
#define NOTE_MS	   5000

enum wait_goal {
	GOAL_HEALTHY,
	GOAL_PRIMARY,
	GOAL_STREAMING,
	GOAL_READY
};

static const struct {
	const char *word, *text;
} goals[] = {
	[GOAL_HEALTHY] = { "healthy", "the cluster is healthy" },
	[GOAL_PRIMARY] = { "primary", "a primary accepts writes" },
	[GOAL_STREAMING] = { "streaming", "this node streams" },
	[GOAL_READY] = { "ready", "this node is ready" },
};

static const json_t *
find_degrading(const json_t *status)
{
	const json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(status, "warnings"), i, warning)
		if (json_flag(warning, "degrades"))
			return warning;
	return NULL;
}

static bool
has_text(const json_t *object, const char *key, const char *value)
{
	return strcmp(json_text(object, key), value) == 0;
}

static void
set_obstacle(struct answer *answer, const json_t *finding,
    const char *otherwise)
{
	answer_set(answer, EXIT_DEGRADED, "Run \"failoverctl status\".", "%s",
	    json_text_or(finding, "text", otherwise));
}

/* A node that does not start is the likely reason why forming does not end. */
static void
explain_forming(const json_t *status, const json_t *forming,
    struct answer *answer)
{
	const json_t *node;
	size_t i;

	set_obstacle(answer, forming, "");
	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (json_text(node, "message")[0] != '\0' &&
		    !has_text(node, "state", "streaming"))
			answer_set(answer, EXIT_DEGRADED,
			    "Run \"failoverctl status\".", "%s %s: %s",
			    json_text(forming, "text"), json_text(node, "name"),
			    json_text(node, "message"));
}

static void
judge_writes(const json_t *status, struct answer *answer)
{
	const json_t *writes = json_object_get(status, "writes");

	if (writes != NULL && !json_flag(writes, "possible"))
		set_obstacle(answer, writes, "");
	else if (has_text(status, "health", "no-primary"))
		set_obstacle(answer, NULL, "there is no primary");
}

static void
judge_node(enum wait_goal goal, const json_t *status, const char *name,
    struct answer *answer)
{
	const json_t *node = json_find(json_object_get(status, "nodes"), "name",
	    name);
	const bool is_witness = has_text(node, "role", "witness");
	const char *message = json_text(node, "message");

	if (node == NULL)
		answer_set(answer, EXIT_DEGRADED, NULL, "%s is not a member",
		    name);
	else if (goal == GOAL_STREAMING && is_witness)
		answer_set(answer, EXIT_REFUSED,
		    "Run \"failoverctl wait ready\".",
		    "%s is a witness, which never streams", name);
	else if (goal == GOAL_READY && has_text(node, "role", "primary"))
		judge_writes(status, answer);
	else if (is_witness ||
		    (goal == GOAL_READY && has_text(node, "role", "kept")) ?
		!json_flag(node, "reachable") :
		!has_text(node, "state", "streaming"))
		answer_set(answer, EXIT_DEGRADED, NULL,
		    "%s is a %s in the state \"%s\"%s%s", name,
		    json_text(node, "role"), json_text(node, "state"),
		    message[0] != '\0' ? ": " : "", message);
}

/*
 * The standbys need a second to notice a new logical slot, so the servers are
 * asked.
 */
static void
judge_slot_copies(struct cli *cli, struct answer *answer)
{
	SCOPED_ANSWER struct answer copies = { 0 };
	const json_t *losses, *slot;

	cli_call(cli, "slot-copies", NULL, NULL, &copies);
	losses = json_object_get(answer_data(&copies), "losses");
	slot = json_array_get(json_object_get(losses, "lost"), 0);
	if (slot != NULL)
		answer_set(answer, EXIT_DEGRADED, "Run \"failoverctl status\".",
		    "logical replication slot \"%s\": %s",
		    json_text(slot, "name"), json_text(slot, "detail"));
	else if (copies.exit != EXIT_DONE)
		answer_set(answer, EXIT_CANNOT_TELL, NULL, "%s",
		    answer_text(&copies));
}

/* Sets the answer to what is in the way.  Its exit status is 0 if nothing is. */
static void
look(struct cli *cli, enum wait_goal goal, struct answer *answer)
{
	json_auto_t *agent = cli_fetch(cli, "ping", NULL, answer);
	json_auto_t *status = NULL;
	const json_t *forming;

	if (agent == NULL)
		return;
	cli_call(cli, "status", NULL, NULL, answer);
	if (answer->exit < EXIT_DONE || answer->exit > EXIT_NO_PRIMARY) {
		/* A refusal, such as that of an agent that stops, will pass. */
		if (answer->exit == EXIT_REFUSED)
			answer->exit = EXIT_CANNOT_TELL;
		return;
	}
	status = json_incref(answer_data(answer));
	answer_clear(answer);
	if ((forming = json_find(json_object_get(status, "warnings"), "code",
		 "forming")) != NULL)
		explain_forming(status, forming, answer);
	else if (goal == GOAL_STREAMING || goal == GOAL_READY)
		judge_node(goal, status, json_text(agent, "node"), answer);
	else if (goal == GOAL_HEALTHY && has_text(status, "health", "degraded"))
		set_obstacle(answer, find_degrading(status),
		    "the cluster is degraded");
	else
		judge_writes(status, answer);
	if (goal == GOAL_HEALTHY && answer->exit == EXIT_DONE)
		judge_slot_copies(cli, answer);
}

/* A file that is missing may be about to be written, but a wrong one stays so. */
static bool
is_final(const struct answer *answer, bool had_file)
{
	return answer->exit != EXIT_DEGRADED &&
	    answer->exit != EXIT_CANNOT_TELL &&
	    answer->exit != EXIT_BEGUN_FAILED &&
	    (answer->exit != EXIT_BAD_CONFIG || had_file);
}

static int
cmd_wait(struct cli *cli)
{
	const char *word = cli_argument(cli, 1);
	const char *file = conf_default_path(cli_value(cli, "-c"));
	struct polling polling = { .every_ms = POLL_MS };
	struct answer answer = { 0 }, timeout = { 0 };
	int64_t note_at_ms = 0;
	unsigned goal = 0;

	while (word != NULL && !typed_is(word, goals[goal].word))
		if (++goal == COUNT_OF(goals))
			return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
			    "\"%.100s\" is not one of healthy, primary, "
			    "streaming, "
			    "ready",
			    word);
	if (cli->until_ms == 0)
		cli->until_ms = cli->begun_ms + DEFAULT_MS;
	if (cli->timeout_ms > ANSWER_MS)
		cli->timeout_ms = ANSWER_MS;
	while (cli_poll(cli, &polling)) {
		const bool had_file = access(file, F_OK) == 0;

		look(cli, goal, &answer);
		if (answer.exit == EXIT_DONE)
			answer_set(&answer, EXIT_DONE, NULL, "%s",
			    goals[goal].text);
		if (is_final(&answer, had_file))
			return cli_finish(cli, &answer);
		if (!cli->wait)
			break;
		if (clock_now_ms() >= note_at_ms) {
			cli_poll_note(&polling, "waiting until %s: %s",
			    goals[goal].text, answer_text(&answer));
			note_at_ms = clock_now_ms() + NOTE_MS;
		}
	}
	if (interrupt_signal() != 0)
		interrupt_die(interrupt_signal());
	answer_set(&timeout, EXIT_DEGRADED, answer_hint(&answer),
	    "gave up waiting until %s: %s", goals[goal].text,
	    answer_text(&answer));
	answer_clear(&answer);
	return cli_finish(cli, &timeout);
}

const struct cli_command command_wait = {
	.name = "wait",
	.run = cmd_wait,
	.usage = "[healthy|primary|streaming|ready]",
	.help = "wait until the cluster or this node is ready",
	.example = "wait healthy --timeout 2min",
	.about =
	    "Waits until the cluster is healthy (the default), a primary "
	    "accepts writes, this node streams, or this node is ready in "
	    "whichever role it has. The agent need not be running yet. After "
	    "--timeout, by default 5min, the exit status is 1. With --no-wait "
	    "it looks only once.",
	.args_max = 1,
	.first = "healthy|primary|streaming|ready",
};
