/*
 * cmd_adopt.c - failoverctl adopt: takes over an observed node, or hands it
 * back.
 *
 * The command inspects the nodes, prints a preview, asks for confirmation,
 * waits for the previous manager (such as Patroni) to stop, and then sends one
 * request.  It must never repeat that request once the cluster has committed
 * it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../adopt_tls.h"
#include "../argument.h"
#include "../cli.h"
#include "../interrupt.h"
#include "../text_adopt.h"
#include "configuration/configuration_messages.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "net/control.h"

#define POLL_MS		50
#define MANAGER_POLL_MS 100
/* how long to wait for the previous manager to stop, without --timeout */
#define MANAGER_MS 600000
/* how long to retry after a temporary refusal */
#define RETRY_MS 5000
/* how long to wait while no agent or coordinator answers */
#define NO_ANSWER_MS 60000

struct adopt_command {
	struct cli *cli;
	const char *node;
	bool undo;
	json_t *state;	  /* answer to "adopt-state" before any change */
	json_t *previews; /* answers to "adopt-look", by node name */
	struct answer answer;
};

static json_t *
ask_state(struct adopt_command *a)
{
	return cli_fetch(a->cli, "adopt-state",
	    json_pack("{s:s}", "node", a->node), &a->answer);
}

static int
send_request(struct adopt_command *a, bool dry_run)
{
	return cli_call(a->cli, "adopt",
	    json_pack("{s:s,s:b,s:b,s:b}", "node", a->node, "undo", a->undo,
		"force", cli_has(a->cli, "--force"), "dry_run", dry_run),
	    dry_run ? NULL : "status", &a->answer);
}

/*
 * Returns true if the request was refused for a temporary reason, such as an
 * agent that has just started or a report that has not arrived yet, and there
 * is still time to retry.
 */
static bool
should_retry(const struct adopt_command *a, int64_t since_ms)
{
	return a->answer.exit == EXIT_REFUSED &&
	    json_flag(answer_data(&a->answer), "passes") &&
	    clock_now_ms() - since_ms < RETRY_MS;
}

/* ---- checks before the adoption ---- */

static bool
is_allowed(struct adopt_command *a)
{
	struct polling polling = { .every_ms = MANAGER_POLL_MS };

	while (cli_poll(a->cli, &polling) &&
	    send_request(a, true) != EXIT_DONE &&
	    should_retry(a, polling.begun_ms))
		continue;
	return a->answer.exit == EXIT_DONE;
}

/*
 * Fetches the adoption preview of every node.  Other nodes that do not answer
 * are skipped, because the coordinator has already checked that all required
 * nodes are reporting.
 */
static bool
fetch_previews(struct adopt_command *a, bool whole)
{
	json_t *name, *preview;
	const char *node;
	size_t i;
	bool own;

	json_array_foreach(json_object_get(a->state, "nodes"), i, name) {
		node = json_string_value(name);
		own = strcmp(node, a->node) == 0;
		preview = cli_fetch(a->cli, "adopt-look",
		    json_pack("{s:s,s:b,s:b}", "node", node, "whole",
			whole && (own || json_flag(a->state, "primary")),
			"dry_run", 1),
		    &a->answer);
		if (preview == NULL &&
		    (own || a->answer.exit == ANSWER_INTERRUPTED))
			return false;
		if (preview != NULL &&
		    json_object_get(a->previews, node) == NULL)
			json_object_set(a->previews, node, preview);
		else if (preview != NULL)
			json_object_update(json_object_get(a->previews, node),
			    preview);
		json_decref(preview);
	}
	answer_clear(&a->answer);
	return true;
}

static bool
has_no_blockers(struct adopt_command *a, bool dry_run)
{
	const json_t *own = json_object_get(a->previews, a->node);
	const char *unpaused = text_adopt_unpaused(a->previews);

	if (json_number_of(own, "failed") > 0)
		answer_set(&a->answer, EXIT_REFUSED, json_text(own, "hint"),
		    "%s: %s", a->node, json_text(own, "first"));
	else if (unpaused != NULL && !dry_run)
		answer_set(&a->answer, EXIT_REFUSED,
		    json_flag(json_object_get(a->previews, unpaused), "runs") ?
			"Run \"patronictl pause --wait\" first." :
			"Start Patroni on that node, then run \"patronictl "
			"pause --wait\".",
		    "Patroni on %s is not paused; it would promote another "
		    "node, and stopping Patroni would also stop PostgreSQL",
		    unpaused);
	else
		return true;
	return false;
}

static bool
set_settings(struct adopt_command *a, json_t *values, bool dry_run)
{
	json_auto_t *done = cli_fetch(a->cli, "config-set",
	    MESSAGE_JSON_OF(config_set, .set = values, .dry_run = dry_run),
	    &a->answer);

	return done != NULL;
}

/*
 * Copies the adopted server's command settings, such as archive_command, into
 * the cluster's settings, and then applies the values of --set, which take
 * precedence.
 */
static bool
apply_settings(struct adopt_command *a, json_t *typed, bool dry_run)
{
	const char *name;
	json_t *value;

	json_object_foreach(json_object_get(json_object_get(a->previews,
						a->node),
				"settings"),
	    name, value) {
		json_t *one = json_pack("{s:O}", name, value);

		if (json_object_get(typed, name) == NULL &&
		    !set_settings(a, one, dry_run) && dry_run)
			cli_note("could not make %s a cluster setting: %s",
			    name, answer_text(&a->answer));
		json_decref(one);
	}
	answer_clear(&a->answer);
	value = json_object_get(json_object_get(a->previews, a->node),
	    "durability");
	if (json_object_get(typed, "durability") == NULL &&
	    json_object_get(typed, "sync_standbys") == NULL && value != NULL &&
	    !set_settings(a, value, dry_run))
		return false;
	answer_clear(&a->answer);
	return json_object_size(typed) == 0 || set_settings(a, typed, dry_run);
}

static bool
await_managers(struct adopt_command *a)
{
	char text[ERRMSG_MAX];
	struct polling polling = { MANAGER_POLL_MS,
		a->cli->until_ms == 0 ? MANAGER_MS : 0, .waits = true };

	while (text_adopt_running(a->previews, text, sizeof(text))) {
		if (a->cli->wait)
			cli_poll_note(&polling, "waiting for %s", text);
		if (!a->cli->wait || !cli_poll(a->cli, &polling)) {
			answer_set(&a->answer, EXIT_REFUSED,
			    "Run this command again once the previous failover "
			    "manager has stopped.",
			    "cannot adopt the node yet: still waiting for %s",
			    text);
			return false;
		}
		if (!fetch_previews(a, false) &&
		    a->answer.exit != EXIT_CANNOT_TELL)
			return false;
	}
	return has_no_blockers(a, false);
}

/* ---- sending the request and waiting for the result ---- */

static void
report_outcome(struct adopt_command *a, const json_t *state)
{
	bool succeeded = json_flag(state, "observed") == a->undo;
	char hint[256] = "";

	if (!succeeded)
		snprintf(hint, sizeof(hint),
		    "Run failoverctl status to check the node, and see its "
		    "agent's log for details.");
	else if (a->undo && json_flag(state, "primary"))
		snprintf(hint, sizeof(hint),
		    "There is no automatic failover until the previous manager "
		    "is running again; see failover-takeover(7).");
	else if (!a->undo && json_text(state, "next")[0] != '\0')
		snprintf(hint, sizeof(hint), "Next: failoverctl adopt %s",
		    json_text(state, "next"));
	answer_set(&a->answer, succeeded ? EXIT_DONE : EXIT_BEGUN_FAILED,
	    hint[0] != '\0' ? hint : NULL, "%s", json_text(state, "outcome"));
}

/*
 * Returns true if the requested adoption or hand-back is already in progress.
 */
static bool
is_in_progress(const struct adopt_command *a, const json_t *state)
{
	return strcmp(json_text(state, "being"),
		   a->undo ? "given back" : "adopted") == 0;
}

/*
 * Sends the adoption request until the cluster has committed it.  If the answer
 * is lost because the coordinator failed, the cluster state shows whether the
 * request was committed.  Returns false on failure, with the reason in
 * a->answer.
 */
static bool
send_until_committed(struct adopt_command *a)
{
	int64_t begun = clock_now_ms(), since = begun;
	json_t *state;
	struct polling polling = { POLL_MS, NO_ANSWER_MS, .waits = true };
	bool committed;

	while (send_request(a, false) != EXIT_DONE) {
		if (a->answer.exit == EXIT_BEGUN_FAILED ||
		    a->answer.exit == EXIT_CANNOT_TELL)
			since = clock_now_ms();
		/*
		 * If an answer was lost, a retry may be refused only because
		 * the first request succeeded, so keep checking for a while.
		 */
		else if (since == begun ? !should_retry(a, since) :
					  clock_now_ms() - since > RETRY_MS)
			return false;
		if (!cli_poll(a->cli, &polling))
			return false;
		state = ask_state(a);
		committed = json_number_of(state, "index") >
		    json_number_of(a->state, "index");
		json_decref(state);
		if (committed)
			break;
	}
	return true;
}

/*
 * Waits until the adoption or hand-back has finished.  Agents may restart and
 * the coordinator may change during the wait.
 */
static void
await_result(struct adopt_command *a)
{
	struct polling polling = { POLL_MS, NO_ANSWER_MS, .waits = true };
	json_t *state;
	bool over = false;

	while (!over && a->cli->wait && cli_poll(a->cli, &polling)) {
		state = ask_state(a);
		if (state != NULL)
			polling.begun_ms = clock_now_ms();
		over = json_number_of(state, "index") >
			json_number_of(a->state, "index") &&
		    json_text(state, "being")[0] == '\0';
		if (over)
			report_outcome(a, state);
		json_decref(state);
	}
	if (over)
		return;
	answer_set(&a->answer, a->cli->wait ? EXIT_BEGUN_FAILED : EXIT_DONE,
	    "Run failoverctl status to see the progress.", "%s is being %s",
	    a->node, a->undo ? "handed back" : "adopted");
}

static bool
prepare(struct adopt_command *a, json_t *settings, bool dry_run)
{
	struct cli *cli = a->cli;
	struct tls_plan tls = { 0 };

	if (!is_allowed(a) || !fetch_previews(a, !a->undo))
		return false;
	if (!cli->json)
		text_adopt_preview(dry_run ? stdout : stderr, a->node,
		    a->previews, json_flag(a->state, "primary"), a->undo);
	if (!a->undo &&
	    (!has_no_blockers(a, dry_run) ||
		!adopt_tls_plan_observed(cli, &tls, a->node,
		    json_flag(a->state, "primary"), a->previews, settings,
		    &a->answer) ||
		!apply_settings(a, settings, true)))
		return false;
	if (dry_run) {
		answer_set(&a->answer, EXIT_DONE, NULL, "nothing was changed");
		json_object_set(a->answer.object, "data", a->previews);
		return false;
	}
	if (cli_confirm_plan(cli, &a->answer,
		"PostgreSQL on %s will be restarted once to %s.", a->node,
		a->undo ? "hand it back" : "adopt it") != 0)
		return false;
	interrupt_begin();
	return a->undo ||
	    (adopt_tls_apply(cli, &tls, &a->answer) &&
		apply_settings(a, settings, false) && await_managers(a));
}

static void
run(struct adopt_command *a, json_t *settings)
{
	bool dry_run = cli_has(a->cli, "--dry-run");

	a->state = ask_state(a);
	if (a->state == NULL)
		return;
	if (json_text(a->state, "being")[0] == '\0' &&
	    json_flag(a->state, "observed") == a->undo)
		answer_set(&a->answer, EXIT_DONE, NULL, "%s is already %s",
		    a->node,
		    a->undo ? "in observed mode" : "managed by failoverd");
	else if (is_in_progress(a, a->state) && dry_run)
		answer_set(&a->answer, EXIT_DONE, NULL,
		    "%s is already being %s", a->node,
		    a->undo ? "handed back" : "adopted");
	else if (is_in_progress(a, a->state) ||
	    (prepare(a, settings, dry_run) && send_until_committed(a)))
		await_result(a);
}

static int
cmd_adopt(struct cli *cli)
{
	struct adopt_command a = { .cli = cli, .undo = cli_has(cli, "--undo") };
	char errmsg[ERRMSG_MAX];
	json_auto_t *settings = NULL;

	if (!cli_node(cli, 1, &a.node))
		return EXIT_USAGE_ERROR;
	if (cli_has(cli, a.undo ? "--set" : "--force"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--force requires --undo, and --set cannot be used with "
		    "--undo");
	settings = argument_object(cli, "--set", errmsg);
	if (settings == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	a.previews = json_object();
	run(&a, settings);
	json_decref(a.previews);
	json_decref(a.state);
	return cli_finish_settled(cli, NULL, &a.answer);
}

static const struct option_rule adopt_options[] = {
	{ "--set", "SETTING=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "change a cluster setting (cannot be used with --undo)" },
	{ "--undo",
	    .help = "hand the node back, so that it is only observed "
		    "(monitored but not managed)" },
	{ "--force",
	    .help = "with --undo: continue even if another node is now the "
		    "primary" },
	{ "--dry-run", .help = "only show what would be done" }, { 0 }
};

const struct cli_command command_adopt = {
	.name = "adopt",
	.run = cmd_adopt,
	.usage = "NODE [--dry-run] [--undo]",
	.help = "take over an observed node, or hand it back",
	.example = "adopt n1 --dry-run",
	.about =
	    "Adopt the primary first, then each standby; use the reverse order "
	    "with --undo. The command shows which settings are kept, asks for "
	    "confirmation, waits until the previous failover manager has "
	    "stopped on all nodes, and restarts PostgreSQL once. See "
	    "failover-takeover(7).",
	.options = adopt_options,
	.args_min = 1,
	.args_max = 1,
	.first = "NODE",
};
