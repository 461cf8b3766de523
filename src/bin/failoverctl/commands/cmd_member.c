/*
 * cmd_member.c - remove, pause, resume, rotate, maintenance, restart: short
 * orders to the cluster.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../cli.h"
#include "../primary_change.h"
#include "core/typed.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "net/control.h"
#include "net/tls.h"

static int
cmd_remove(struct cli *cli)
{
	struct answer answer = { 0 };
	const char *node = cli_argument(cli, 1);
	char question[ADDRESS_MAX_LEN + 160];

	if (strchr(node, ':') != NULL)
		snprintf(question, sizeof(question), "Stop calling %.255s? A "
		    "node that force-quorum gave up could then run there as a "
		    "second primary. Continue?", node);
	else if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	else
		snprintf(question, sizeof(question), "Remove %s from the "
		    "cluster? Its key will no longer be accepted; its data is "
		    "kept. Continue?", node);
	cli_call_confirmed(cli, "remove", json_pack("{s:s,s:b}", "node", node,
	    "wait", cli->wait), question, &answer);
	return cli_finish_settled(cli, NULL, &answer);
}

/* The time of --for in seconds, 0 = not given; -1 = it is none. */
static json_int_t
seconds_given(const struct cli *cli)
{
	const char *text = cli_value(cli, "--for");
	int64_t ms = 0;

	return text != NULL && (typed_time(text, 0, &ms) != 0 || ms < 1000) ?
	    -1 : (json_int_t)(ms / 1000);
}

static int
wrong_time(struct cli *cli)
{
	return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--for needs a time such "
	    "as 90s, 30min, 2h or 1d, not \"%.100s\"",
	    cli_value(cli, "--for"));
}

static int
cmd_pause(struct cli *cli)
{
	json_int_t seconds = seconds_given(cli);
	struct answer answer = { 0 };

	if (seconds < 0)
		return wrong_time(cli);
	cli_call(cli, cli->command->name, seconds > 0 ? json_pack("{s:I}",
	    "for", seconds) : NULL, "status", &answer);
	return cli_finish(cli, &answer);
}

static json_t *
maintenance_args(const struct cli *cli, const char *node, bool on,
    bool dry_run)
{
	return primary_change_args(cli, json_pack("{s:s,s:b,s:I,s:b,s:b}",
	    "node", node, "on", on, "for", seconds_given(cli), "dry_run",
	    dry_run, "wait", cli->wait));
}

/*
 * What interrupts service, or leaves one copy only, is asked before: a dry run
 * with these arguments says so.  0 go on, -1 with the answer set, as it is
 * after --dry-run.
 */
static int
confirm_work(struct cli *cli, json_t *args, struct answer *answer)
{
	char question[ERRMSG_MAX + 16];
	const char *text;
	bool asks;

	if (cli_call(cli, cli->command->name, args, NULL, answer) !=
		EXIT_DONE ||
	    cli_has(cli, "--dry-run"))
		return -1;
	asks = json_flag(answer_data(answer), "asks");
	/* The first line is the plan, and the others are the losses. */
	text = answer_text(answer);
	snprintf(question, sizeof(question), "%.*s. Continue?",
	    (int)strcspn(text, "\n"), text);
	if (cli->yes && cli->losses != NULL)
		cli_say(stderr, text);
	else
		primary_change_show(cli);
	answer_clear(answer);
	return asks ? cli_confirm(cli, question, answer) : 0;
}

static int
cmd_maintenance(struct cli *cli)
{
	struct answer answer = { 0 };
	const char *node;
	bool on;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if (typed_flag(cli_argument(cli, 2), &on) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "\"failoverctl "
		    "maintenance\" expects \"on\" or \"off\", not \"%.100s\"",
		    cli_argument(cli, 2));
	if (seconds_given(cli) < 0)
		return wrong_time(cli);
	if (cli_has(cli, "--dry-run") && !on)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--dry-run can "
		    "only be used with \"on\"; ending maintenance causes no "
		    "interruption");
	if (!on ||
	    confirm_work(cli, maintenance_args(cli, node, true, true),
		&answer) == 0)
		cli_call(cli, "maintenance", maintenance_args(cli, node, on,
		    false), "status", &answer);
	return cli_finish_settled(cli, node, &answer);
}

static json_t *
restart_args(const struct cli *cli, const char *node, bool dry_run)
{
	json_t *args = json_pack("{s:s*,s:b,s:b,s:b}", "node", node, "pending",
	    cli_has(cli, "--pending"), "dry_run", dry_run, "wait", cli->wait);

	if (cli_has(cli, "--switchover"))
		json_object_set_new(args, "switchover", json_true());
	return primary_change_args(cli, args);
}

static int
cmd_restart(struct cli *cli)
{
	struct answer answer = { 0 };
	const char *node;

	if (!cli_node(cli, 1, &node))
		return EXIT_USAGE_ERROR;
	if ((node != NULL) == cli_has(cli, "--rolling"))
		return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl "
		    "status\" to list the nodes.",
		    "\"failoverctl restart\" needs either a node name or "
		    "--rolling");
	if (node != NULL && cli_has(cli, "--switchover"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--switchover "
		    "requires --rolling");
	if (confirm_work(cli, restart_args(cli, node, true), &answer) == 0)
		cli_call(cli, "restart", restart_args(cli, node, false),
		    "jobs", &answer);
	return cli_finish_settled(cli, node, &answer);
}

/*
 * What the CA has signed, as text to be freed; NULL with errmsg.  In front of
 * it many programs write in words what it says.
 */
static char *
read_certificate(const char *path, char *errmsg)
{
	const char *begin;
	char *text;

	if (file_load(path, &text, errmsg) != 0)
		return NULL;
	begin = strstr(text, "-----BEGIN CERTIFICATE-----");
	if (begin != NULL && strlen(begin) < PEM_MAX - 1)
		return memmove(text, begin, strlen(begin) + 1);
	fail(errmsg, "file \"%.300s\" %s", path, begin != NULL ?
	    "is longer than 8 kB" : "is not a certificate in PEM format");
	free(text);
	return NULL;
}

static int
print_request(const struct answer *answer, const char *request,
    const char *node)
{
	/* Alone on stdout, so that it can go into a file. */
	printf("%s", request);
	fflush(stdout);
	cli_note("%s, for use as both TLS client and server. Then run:",
	    answer_text(answer));
	cli_note("  failoverctl rotate certificate %s --certificate FILE",
	    node);
	return EXIT_DONE;
}

static int
cmd_rotate(struct cli *cli)
{
	char what[32];
	const char *file = cli_value(cli, "--certificate");
	char errmsg[ERRMSG_MAX], *certificate = NULL;
	const char *line, *node;
	SCOPED_ANSWER struct answer answer = { 0 };
	json_t *args;

	typed_word(cli_argument(cli, 1), what, sizeof(what));
	if (!cli_node(cli, 2, &node))
		return EXIT_USAGE_ERROR;
	if (file != NULL && (node == NULL || strcmp(what, "certificate") != 0))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--certificate "
		    "can only be used with \"rotate certificate NODE\"");
	if (cli_has(cli, "--revoke") && strcmp(what, "join-secret") != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--revoke can only "
		    "be used with \"rotate join-secret\"");
	if (strcmp(what, "server-ca") == 0 && cli_confirm(cli, "Applications "
	    "that verify the server cannot connect until they have the new CA "
	    "file. Replace the server CA?", &answer) != 0)
		return cli_finish(cli, &answer);
	if (file != NULL &&
	    (certificate = read_certificate(file, errmsg)) == NULL)
		return cli_fail(cli, EXIT_REFUSED, NULL, "%s", errmsg);
	args = json_pack("{s:s,s:s,s:b}", "what", what, "node", node != NULL ?
	    node : "", "wait", cli->wait);
	if (certificate != NULL)
		json_object_set_new(args, "certificate",
		    json_string(certificate));
	free(certificate);
	if (cli_has(cli, "--revoke"))
		json_object_set_new(args, "revoke", json_true());
	cli_call(cli, "rotate", args, "events", &answer);
	line = json_text_or(answer_data(&answer), "request", NULL);
	if (line != NULL && !cli->json)
		return print_request(&answer, line, node);
	line = json_text_or(answer_data(&answer), "authorized_keys", NULL);
	if (line == NULL || cli->json)
		return cli_finish(cli, &answer);
	printf("%s\n\n"
	    "Every member updates the SSH key in its ~/.ssh/authorized_keys "
	    "automatically.\n"
	    "On a host that has not joined yet, add this line to "
	    "~/.ssh/authorized_keys:\n"
	    "  %s\n", answer_text(&answer), line);
	return EXIT_DONE;
}

static int
cmd_invite(struct cli *cli)
{
	const char *name, *token;
	SCOPED_ANSWER struct answer answer = { 0 };

	if (!cli_node(cli, 1, &name) || !cli_check_site(cli))
		return EXIT_USAGE_ERROR;
	if (cli_has(cli, "--force") && (name == NULL ||
	    cli_has(cli, "--witness") || cli_has(cli, "--site")))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--force needs a name, and no other option");
	cli_call(cli, "invite", cli_add_site(cli, json_pack("{s:s,s:b}", "name",
	    name != NULL ? name : "", "witness", cli_has(cli, "--witness"))),
	    "events", &answer);
	token = json_string_value(json_object_get(answer_data(&answer),
	    "token"));
	if (token != NULL)
		cli_protect_output();
	if (token == NULL || cli->json)
		return cli_finish(cli, &answer);
	/* The token alone on stdout, so that it can go into a file. */
	printf("%s\n", token);
	fflush(stdout);
	cli_note("%s. On the new host, run as the PostgreSQL user, with the "
	    "token above:", answer_text(&answer));
	cli_note("  echo TOKEN | failoverctl join -");
	if (!json_flag(answer_data(&answer), "witness"))
		cli_note("You can append the copy options of clone-standby, "
		    "such as --max-rate and --source.");
	return EXIT_DONE;
}

static void
complete_maintenance(struct cli *cli)
{
	if (cli->options.count == 2)
		complete_choices(cli, "on|off");
}

static void
complete_rotate(struct cli *cli)
{
	if (cli->options.count == 2)
		complete_choices(cli, "NODE");
}

static const struct option_rule invite_options[] = {
	{ "--witness",
	    .help = "add a witness, which votes but has no PostgreSQL" },
	{ "--site", "NAME", .help = "the site of the new node" },
	{ "--force", .help = "admit a waiting machine that has the join secret" },
	{ 0 }
};

const struct cli_command command_invite = {
	.name = "invite",
	.run = cmd_invite,
	.usage = "[NAME] [--witness] [--site NAME] [--force]",
	.help = "print a token that lets a new host join without SSH",
	.example = "invite n3",
	.about = "The token can be used once, within an hour. On the new host, "
	    "as the PostgreSQL user, run \"echo TOKEN | failoverctl join -\". "
	    "Ports 7432 and 5432 must be open in both directions.",
	.options = invite_options,
	.args_max = 1,
};

static const struct option_rule pause_options[] = {
	{ "--for", "TIME", .kind = VALUE_DURATION,
	    .help = "how long to pause: 90s, 30min, 1d (default: 2h)" },
	{ 0 }
};

const struct cli_command command_pause = {
	.name = "pause",
	.run = cmd_pause,
	.usage = "[--for TIME]",
	.help = "suspend automatic failover",
	.example = "pause --for 30min",
	.about = "Only automatic failover is suspended; all safeguards against "
	    "data loss stay active. The pause ends with \"failoverctl "
	    "resume\", or automatically after two hours or the given time (at "
	    "most 30 days).",
	.options = pause_options,
};

const struct cli_command command_resume = {
	.name = "resume",
	.run = cmd_pause,
	.usage = "",
	.help = "resume automatic failover",
	.example = "resume",
	.about = "Ends a pause that was started with \"failoverctl pause\".",
};

static const struct option_rule maintenance_options[] = {
	{ "--for", "TIME", .kind = VALUE_DURATION,
	    .help = "with \"on\": how long the node is out of service, such as "
	    "90s, 30min or 1d (default: 2h)" },
	{ "--force", .help = FORCE_HELP },
	{ "--dry-run", .help = "with \"on\": only show what would be done and "
	    "what would be lost" },
	{ 0 }
};

const struct cli_command command_maintenance = {
	.name = "maintenance",
	.run = cmd_maintenance,
	.usage = "NODE on|off [--for TIME]",
	.help = "let a node be stopped or rebooted without an alarm",
	.example = "maintenance n2 on --for 30min",
	.about = "A node in maintenance is not a candidate for promotion, and "
	    "commits do not wait for it. If the node is the primary, a "
	    "switchover is done first, after confirmation. The command returns "
	    "once the node can be stopped. Maintenance ends automatically "
	    "after two hours or the given time (at most 30 days).",
	.options = maintenance_options,
	.args_min = 2,
	.args_max = 2,
	.first = "NODE",
	.complete = complete_maintenance,
};

static const struct option_rule restart_options[] = {
	{ "--rolling", .help = "restart PostgreSQL on every node in turn" },
	{ "--pending",
	    .help = "restart only where changed settings require it" },
	{ "--switchover", .help = "with --rolling: switch over even if "
	    "replication slots or unlogged data would be lost" },
	{ "--force", .help = FORCE_HELP },
	{ "--dry-run", .help = "only show what would be done" },
	{ 0 }
};

const struct cli_command command_restart = {
	.name = "restart",
	.run = cmd_restart,
	.usage = "NODE | --rolling [--pending]",
	.help = "restart PostgreSQL on one node, or on all nodes in turn",
	.example = "restart --rolling --pending",
	.about = "With --rolling, the standbys are restarted first, each once "
	    "the previous one is streaming and acknowledging commits again. A "
	    "switchover then restarts the old primary. The primary is "
	    "restarted in place if it is given as NODE, or if a switchover "
	    "would lose replication slots or unlogged data. Any interruption "
	    "of service needs confirmation. The restart runs as a job, which "
	    "continues if failoverctl exits; see \"failoverctl jobs\".",
	.options = restart_options,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule remove_options[] = {
	{ "--force", .help = FORCE_HELP },
	{ "--dry-run", .help = "only show what would follow from the command" },
	{ 0 }
};

const struct cli_command command_remove = {
	.name = "remove",
	.run = cmd_remove,
	.usage = "NODE",
	.help = "remove a node from the cluster",
	.example = "remove n3",
	.about = "Asks for confirmation; without a terminal, --yes is "
	    "required. Returns once the node is no longer a member: it has no "
	    "vote, and the cluster no longer relies on its acknowledgements. "
	    "The node's data is kept.",
	.options = remove_options,
	.args_min = 1,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule rotate_options[] = {
	{ "--certificate", "FILE",
	    .help = "with \"certificate NODE\": install this certificate, "
	    "which your own CA has signed" },
	{ "--revoke", .help = "with \"join-secret\": accept no secret at all" },
	{ 0 }
};

const struct cli_command command_rotate = {
	.name = "rotate",
	.run = cmd_rotate,
	.usage = "WHAT [NODE]",
	.help = "replace certificates, keys or passwords without downtime",
	.example = "rotate certificate n2",
	.about = "WHAT is certificate, ca, replication-password, ssh-key, "
	    "join-secret or server-ca. "
	    "Every reachable node receives the new secret before it takes "
	    "effect; an unreachable node gets it when it is back. \"rotate "
	    "certificate\" creates a new key and certificate for NODE or for "
	    "all nodes. Certificates are also renewed automatically after two "
	    "thirds of their lifetime. With your own CA, \"rotate certificate "
	    "NODE\" prints a signing request, and --certificate installs the "
	    "signed certificate. \"rotate join-secret\" puts the secret in this "
	    "node's join_secret_file into effect, and revokes the previous one. "
	    "After \"rotate server-ca\", applications need the new CA file.",
	.options = rotate_options,
	.args_min = 1,
	.args_max = 2,
	.first = "certificate|ca|replication-password|ssh-key|join-secret|"
	    "server-ca",
	.complete = complete_rotate,
};
