/*
 * failoverctl.c - the operator's command.
 *
 * Owns the table of commands.  Decides nothing about a cluster: it asks an
 * agent over the control socket (control.h) and shows the answer.
 */
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli.h"
#include "control.h"
#include "paste.h"
#include "text.h"
#include "typed.h"

#define TIMEOUT_MAX_S	86400
#define PING_MS		2000
#define HELP_WIDTH	79

static int	cmd_version(struct cli *cli);
static int	cmd_help(struct cli *cli);

#define PROMOTE_OPTIONS	(OPTION_BIT(DRY_RUN) |			\
	OPTION_BIT(ACCEPT_DATA_LOSS))
#define COPY_OPTIONS	(OPTION_BIT(WAL_DIR) |				\
	OPTION_BIT(TABLESPACE_MAPPING) | OPTION_BIT(SOURCE) |		\
	OPTION_BIT(MAX_RATE) | OPTION_BIT(COMPRESS) | OPTION_BIT(VIA) |	\
	OPTION_BIT(VERIFY))
#define NODE_OPTIONS	(OPTION_BIT(ADVERTISE) |			\
	OPTION_BIT(PG_ADVERTISE) | OPTION_BIT(DATA_DIR) |		\
	OPTION_BIT(CONF) | OPTION_BIT(DRY_RUN))
#define ACCESS_OPTIONS	(OPTION_BIT(KEY_FILE) | OPTION_BIT(CREDENTIALS) | \
	OPTION_BIT(OPTION) | OPTION_BIT(STANZA))

static const struct command commands[] = {
	{ "init", cmd_init,
	    "--cluster NAME --node NAME --advertise HOST [options]",
	    "create a cluster with this host as its first node",
	    "Writes failoverd.conf if there is none, starts the agent where "
	    "no service manager does, and creates a new PostgreSQL or, with "
	    "--adopt, takes over a running primary (one restart, asks "
	    "first); with --observe it only watches one. "
	    "Run it as the user of PostgreSQL. When it cannot be "
	    "done, nothing is left behind.",
	    OPTION_BIT(CLUSTER) | OPTION_BIT(NODE) | OPTION_BIT(ADOPT) |
	    OPTION_BIT(OBSERVE) | OPTION_BIT(FROM_BACKUP) | OPTION_BIT(EXTERNAL_CA) |
	    OPTION_BIT(FROM_REPOSITORY) | OPTION_BIT(TO) | ACCESS_OPTIONS |
	    OPTION_BIT(SET) | NODE_OPTIONS, 0, 0 },
	{ "clone-standby", cmd_clone_standby,
	    "[USER@]HOST[:PORT] [--name NAME] [options]",
	    "bring up a standby on a new host, over SSH",
	    "The host needs PostgreSQL, failoverd and the line in "
	    "authorized_keys that \"init\" printed. ^C stops only the "
	    "waiting; \"failoverctl jobs\" shows how far it is. A failure "
	    "before the new standby streams undoes everything.",
	    OPTION_BIT(NAME) | OPTION_BIT(ACCEPT_HOST_KEY) |
	    OPTION_BIT(REPLACE) | OPTION_BIT(REPLACE_NODE) |
	    OPTION_BIT(ADOPT) | OPTION_BIT(CANCEL) | COPY_OPTIONS |
	    OPTION_BIT(OBSERVE) | NODE_OPTIONS, 0, 1 },
	{ "adopt", cmd_adopt, "NODE [--dry-run] [--undo]",
	    "take over a node that is observed, or give it back",
	    "The primary first, then each standby; --undo goes the other way. "
	    "Says what is kept and what is not, asks, waits until the other "
	    "manager has ended everywhere, and restarts PostgreSQL once. See "
	    "failover-takeover(7).",
	    OPTION_BIT(DRY_RUN) | OPTION_BIT(UNDO) | OPTION_BIT(SET) |
	    OPTION_BIT(FORCE), 1, 1 },
	{ "add-witness", cmd_add_witness,
	    "[USER@]HOST[:PORT] [--name NAME] [options]",
	    "bring up an agent that only votes, over SSH",
	    "With two data nodes and a witness every single failure is "
	    "survived. The host needs failoverd and the line in "
	    "authorized_keys that \"init\" printed, but no PostgreSQL. A "
	    "failure before its agent has joined undoes everything.",
	    OPTION_BIT(NAME) | OPTION_BIT(ACCEPT_HOST_KEY) |
	    OPTION_BIT(ADVERTISE) | OPTION_BIT(CONF) | OPTION_BIT(DRY_RUN) |
	    OPTION_BIT(REPLACE_NODE) | OPTION_BIT(CANCEL), 0, 1 },
	{ "invite", cmd_invite, "[NAME] [--witness]",
	    "a token with which a new host joins by itself, without SSH",
	    "It is good once, for an hour. On the new host, as the user of "
	    "PostgreSQL, put it into a file and run failover-provision "
	    "--target --token-file FILE; it takes the options of "
	    "clone-standby for the copy, --adopt and --observe. The ports 7432 "
	    "and 5432 must be open in both directions.",
	    OPTION_BIT(WITNESS), 0, 1 },
	{ "status", cmd_status, "[--watch] [--verbose]",
	    "how the cluster is, and each node of it",
	    "A line for the cluster, a table of the nodes, a line for each "
	    "warning with the command that helps. \"?\" means unknown. See "
	    "failover(7) on how to read it. Exit status: 0 healthy, 1 "
	    "degraded, 2 no primary, 5 cannot tell.",
	    OPTION_BIT(WATCH) | OPTION_BIT(VERBOSE), 0, 0 },
	{ "promote", cmd_promote, "[NODE] [options]",
	    "switchover or failover, whichever fits; says which",
	    "Asks on a terminal, needs --yes elsewhere. Without NODE the best "
	    "candidate becomes primary. With --at it is a switchover that "
	    "waits for its time; see jobs.",
	    PROMOTE_OPTIONS | OPTION_BIT(AT) | OPTION_BIT(FORCE), 0, 1 },
	{ "switchover", cmd_promote, "[NODE] [options]",
	    "hand over from a primary that is well",
	    "Refused unless the primary is well. Asks on a terminal, needs "
	    "--yes elsewhere. With --at it waits for its time; see jobs.",
	    OPTION_BIT(DRY_RUN) | OPTION_BIT(AT) | OPTION_BIT(FORCE), 0, 1 },
	{ "failover", cmd_promote, "[NODE] [options]",
	    "replace a primary that is not well",
	    "Refused while the primary is well. Asks on a terminal, needs "
	    "--yes elsewhere.",
	    PROMOTE_OPTIONS, 0, 1 },
	{ "explain", cmd_explain, "[NODE]",
	    "why the coordinator does what it does, or does nothing",
	    "With NODE: why this node is or is not a candidate.",
	    0, 0, 1 },
	{ "events", cmd_events, "[--after ID] [--follow]",
	    "what happened, and when",
	    "The last events that the cluster remembers, oldest first.",
	    OPTION_BIT(AFTER) | OPTION_BIT(FOLLOW), 0, 0 },
	{ "history", cmd_history, "[EPOCH]",
	    "failovers and switchovers: why, and how long each took",
	    "Newest first, times in milliseconds; \"?\" was not measured. "
	    "With EPOCH: all that is known of that one.",
	    0, 0, 1 },
	{ "graph", cmd_graph, "",
	    "lag and outages of the last day, as curves",
	    "Each column has the highest value of its minutes; a blank is "
	    "not known. The page /ui on the agent's HTTP port has the same.",
	    0, 0, 0 },
	{ "jobs", cmd_jobs, "[--cancel JOB]",
	    "clones, restarts and switchovers, running and ended",
	    "A job goes on when the failoverctl that began it is gone. "
	    "--cancel takes back all that a clone has done so far, and "
	    "returns when its host is as it was; or calls off a switchover "
	    "that waits for its time; or ends a restart, where it is.",
	    OPTION_BIT(CANCEL), 0, 0 },
	{ "check", cmd_check, "[--nagios] [--verbose] [NODE]",
	    "what replication and failover need, and which node lacks it",
	    "Every agent looks at its settings, pg_hba.conf, passwords, "
	    "disks, certificates and clock, and tries the ports of the "
	    "others. What is wrong comes first, each with its fix; --verbose "
	    "shows what passed, too. Exit status: 0 all passed, 1 warnings, "
	    "2 something failed; with --nagios also 3, cannot tell.",
	    OPTION_BIT(NAGIOS) | OPTION_BIT(VERBOSE), 0, 1 },
	{ "config", cmd_config,
	    "show|diff|set|unset [NAME[=VALUE]...]",
	    "the settings of the cluster",
	    "show: every setting with its value, bounds and meaning. diff: "
	    "those that are not the default. set and unset change several "
	    "together; --dry-run says what would change. Settings of one "
	    "node are in failoverd.conf(5).",
	    OPTION_BIT(DRY_RUN), 1, ARGUMENTS_MAX - 1 },
	{ "backup", cmd_backup,
	    "[full|test|list|off] | setup REPOSITORY [options]",
	    "take one now, list them, or say where they are kept",
	    "REPOSITORY is NODE:/directory, a /directory that every data node "
	    "has mounted, or s3://bucket/path (also azure, gcs, sftp). setup "
	    "looks at every node, asks before a restart, and takes the first "
	    "backup; from then on backups run and are tested by themselves. "
	    "Given again, it changes what is named. See failover-backup(7).",
	    OPTION_BIT(KEEP) | OPTION_BIT(FULL) | OPTION_BIT(INCREMENTAL) |
	    OPTION_BIT(TEST) | OPTION_BIT(TEST_QUERY) | OPTION_BIT(DBNAME) |
	    OPTION_BIT(ENCRYPT) | OPTION_BIT(ALSO) | OPTION_BIT(ADOPT) |
	    OPTION_BIT(DRY_RUN) | ACCESS_OPTIONS, 0, 3 },
	{ "restore", cmd_restore, "--to POINT [options] | --accept | --cancel",
	    "a copy of the database as it was; look, then decide",
	    "--to takes \"2026-03-01 02:30:07\", 02:30, \"10 min ago\", latest, "
	    "an LSN or a transaction id (the copy ends just before those), or "
	    "a restore point. The cluster is not touched before --accept, "
	    "which asks first. Without options: shows the copy.",
	    OPTION_BIT(TO) | OPTION_BIT(NODE) | OPTION_BIT(DATA_DIR) |
	    OPTION_BIT(ACCEPT) | OPTION_BIT(CANCEL) | PROMOTE_OPTIONS, 0, 0 },
	{ "uri", cmd_uri, "[--read-only] [--dbname NAME]",
	    "a connection string with every node in it",
	    "libpq and drivers that understand it find the primary by "
	    "themselves, also after a failover.",
	    OPTION_BIT(READ_ONLY) | OPTION_BIT(DBNAME), 0, 0 },
	{ "pause", cmd_pause, "[--for TIME]",
	    "no automatic failover until resume",
	    "Everything that keeps data safe goes on. Ends by itself after "
	    "two hours, or after the time given, 30 days at most.",
	    OPTION_BIT(FOR), 0, 0 },
	{ "resume", cmd_pause, "",
	    "automatic failover again",
	    "Ends a pause.",
	    0, 0, 0 },
	{ "maintenance", cmd_maintenance, "NODE on|off [--for TIME]",
	    "a node may be stopped and rebooted without alarm",
	    "It is no candidate, and commits do not wait for it; a primary "
	    "hands over first, which is asked before. Returns when the node "
	    "may be stopped. Ends by itself after two hours, or after the "
	    "time given, 30 days at most.",
	    OPTION_BIT(FOR), 2, 2 },
	{ "restart", cmd_restart, "NODE | --rolling [--pending]",
	    "restart PostgreSQL on a node, or on one after the other",
	    "With --rolling the standbys come first, each when the one before "
	    "streams and acknowledges commits again; then a switchover, by "
	    "which the old primary is restarted. A primary that is named is "
	    "restarted in place. What interrupts service is asked before. It "
	    "is a job, which goes on without failoverctl; see jobs.",
	    OPTION_BIT(ROLLING) | OPTION_BIT(PENDING) | OPTION_BIT(DRY_RUN),
	    0, 1 },
	{ "reload", cmd_reload, "[NODE]",
	    "PostgreSQL reads its configuration again",
	    "On every node, or on one. What is wrong in postgresql.conf or "
	    "pg_hba.conf is shown with its file and line, and then the exit "
	    "status is 4. A change of pg_hba.conf is taken over by itself; "
	    "this says at once whether it is right.",
	    0, 0, 1 },
	{ "remove", cmd_remove, "NODE",
	    "take a node out of the cluster",
	    "Asks on a terminal, needs --yes elsewhere. Returns when the "
	    "node is no member any more: it votes no more, and nothing that "
	    "it acknowledged is counted on. Its data are kept.",
	    0, 1, 1 },
	{ "rejoin", cmd_rejoin, "NODE [--dry-run]",
	    "how a node gets back to the primary, and why",
	    "Prints the plan, attach, rewind, re-clone, wait or refuse, with "
	    "where the node's WAL ends and what the cluster's ledger knows. "
	    "All but a re-clone happens by itself; that too where the setting "
	    "reclone is automatic. Without --dry-run it is ordered.",
	    OPTION_BIT(DRY_RUN), 1, 1 },
	{ "reclone", cmd_reclone, "NODE",
	    "replace a standby's data directory by a new copy",
	    "Asks on a terminal, needs --yes elsewhere. Returns when it is "
	    "agreed upon; the node gets a new incarnation. What it held is "
	    "kept once, where there is room.",
	    0, 1, 1 },
	{ "rotate", cmd_rotate,
	    "certificate|ca|replication-password|ssh-key [NODE]",
	    "new secrets and keys, without an interruption",
	    "Every node that answers has the new one before it is in force; "
	    "one that is away gets it when it is back. certificate: a new key "
	    "and certificate, for NODE or for all. Certificates are renewed "
	    "by themselves at two thirds of their life. With a CA of your "
	    "own, \"rotate certificate NODE\" prints what that has to sign, "
	    "and --certificate brings what it has signed.",
	    OPTION_BIT(CERTIFICATE), 1, 2 },
	{ "agent-restart", cmd_agent_restart, "[NODE | --rolling]",
	    "execute the installed failoverd in place",
	    "Of this node, of NODE, or of all. PostgreSQL, its clients and "
	    "the lease are not touched; this is what an upgrade of the "
	    "package needs. With --rolling the next agent is restarted when "
	    "the one before is back, the primary's last.",
	    OPTION_BIT(ROLLING), 0, 1 },
	{ "set", cmd_set, "[NODE] KEY=VALUE",
	    "what a node may be used for, and how much its agent logs",
	    "Tags of a node, which the cluster remembers: priority=NUMBER, "
	    "of two equally good candidates the higher one wins; "
	    "no_failover=on|off, it never becomes primary; no_sync=on|off, "
	    "no commit waits for it; upstream=NODE|primary, whom it streams "
	    "from; apply_delay=TIME, it replays that much later. And "
	    "log_level=error|warning|info|debug, until its agent is restarted "
	    "or reads its configuration again (SIGHUP).",
	    0, 1, 4 },
	{ "support-bundle", cmd_support_bundle, "[--output FILE]",
	    "what somebody else needs to help, without secrets",
	    "A tar archive with what the agents say of the cluster, and the "
	    "configuration and last log lines of every node that answers. "
	    "The secrets of each node are searched for and taken out.",
	    OPTION_BIT(OUTPUT), 0, 0 },
	{ "detach", cmd_detach, "[--dry-run]",
	    "the way back: this node's PostgreSQL without failoverd",
	    "For a node that was removed, or the last one of a cluster. "
	    "Stops PostgreSQL, takes failoverd's line out of its "
	    "configuration, restores start.conf, and ends the agent for "
	    "good. The data stay. Asks on a terminal, needs --yes elsewhere.",
	    OPTION_BIT(DRY_RUN), 0, 0 },
	{ "completion", cmd_completion, "bash|zsh",
	    "a script that completes commands in that shell",
	    "For bash: failoverctl completion bash > "
	    "/etc/bash_completion.d/failoverctl. For zsh: failoverctl "
	    "completion zsh > _failoverctl in a directory of $fpath.",
	    0, 1, ARGUMENTS_MAX - 1 },
	{ "force-quorum", cmd_force_quorum, "[--cluster NAME] [--dry-run]",
	    "go on with this node alone, after a disaster",
	    "For the survivor of a disaster that took a majority of the "
	    "agents. Shows what is given up and asks for the name of the "
	    "cluster; needs --yes and --cluster where there is no terminal. "
	    "Acknowledged commits may be lost, and a member that was given "
	    "up can come back only by clone-standby.",
	    OPTION_BIT(CLUSTER) | OPTION_BIT(DRY_RUN), 0, 0 },
	{ "version", cmd_version, "",
	    "the version of failoverctl and of the agent here",
	    "",
	    0, 0, 0 },
	{ "help", cmd_help, "[COMMAND]",
	    "this list, or more about a command",
	    "",
	    0, 0, 1 },
};

#define COMMAND_COUNT	(sizeof(commands) / sizeof(*commands))

const struct command *
cli_command(unsigned number)
{
	return number < COMMAND_COUNT ? &commands[number] : NULL;
}

static const struct command *
find_command(const char *name)
{
	size_t i;

	for (i = 0; i < COMMAND_COUNT; i++)
		if (typed_is(name, commands[i].name))
			return &commands[i];
	return NULL;
}

static void
print_overview(FILE *out)
{
	size_t i;

	fprintf(out, "failoverctl: replication and failover of a PostgreSQL "
	    "cluster\n\nUsage: failoverctl [options] COMMAND [arguments]\n\n");
	for (i = 0; i < COMMAND_COUNT; i++)
		fprintf(out, "  %-14s  %s\n", commands[i].name,
		    commands[i].help);
	fprintf(out, "\nOptions, before or after the command:\n");
	options_print(out, OPTIONS_GLOBAL);
	fprintf(out, "\nExit status: 0 done or healthy, 1 degraded, 2 no "
	    "primary, 3 refused,\n4 begun and failed or outcome unknown, "
	    "5 cannot tell, 64 usage,\n77 not permitted, 78 bad "
	    "configuration.  Manual: failoverctl(1), failover(7).\n");
}

static void
print_command(const struct command *command)
{
	printf("failoverctl %s: %s\n\nUsage: failoverctl %s%s%s\n",
	    command->name, command->help, command->name,
	    command->usage[0] != '\0' ? " " : "", command->usage);
	if (command->about[0] != '\0') {
		putchar('\n');
		text_wrap(stdout, HELP_WIDTH, 0, command->about);
	}
	if (command->options != 0) {
		printf("\nOptions:\n");
		options_print(stdout, command->options);
	}
	printf("\nOptions of every command:\n");
	options_print(stdout, OPTIONS_GLOBAL & ~OPTION_BIT(VERSION));
}

static int
unknown_command(struct cli *cli, const char *name)
{
	const char *best = NULL;
	char hint[128];
	unsigned distance, least = 4;
	size_t i;

	for (i = 0; i < COMMAND_COUNT; i++) {
		distance = name[0] != '\0' && strncmp(commands[i].name, name,
		    strlen(name)) == 0 ? 1 :
		    text_distance(name, commands[i].name);
		if (distance < least && distance < strlen(name)) {
			least = distance;
			best = commands[i].name;
		}
	}
	if (best != NULL)
		snprintf(hint, sizeof(hint), "Did you mean \"failoverctl "
		    "%s\"?", best);
	else
		snprintf(hint, sizeof(hint),
		    "Run \"failoverctl help\" for the list.");
	return cli_fail(cli, EXIT_USAGE_ERROR, hint,
	    "unknown command \"%.100s\"", name);
}

static int
cmd_help(struct cli *cli)
{
	const char *name = cli_argument(cli, 1);
	const struct command *command;

	if (name == NULL) {
		print_overview(stdout);
		return EXIT_DONE;
	}
	command = find_command(name);
	if (command == NULL)
		return unknown_command(cli, name);
	print_command(command);
	return EXIT_DONE;
}

/* The agent's part is an extra: no agent is no failure here. */
static int
cmd_version(struct cli *cli)
{
	struct answer answer = { 0 };
	json_t *data = NULL, *object;

	if (cli->timeout_ms == 0)
		cli->timeout_ms = PING_MS;
	if (cli_call(cli, "ping", NULL, NULL, &answer) == EXIT_DONE)
		data = answer_data(&answer);
	if (cli->json) {
		object = json_pack("{s:i, s:s, s:n, s:{s:s, s:O?}}", "exit",
		    EXIT_DONE, "text", "failoverctl " FAILOVERD_VERSION,
		    "hint", "data", "version", FAILOVERD_VERSION, "agent",
		    data);
		cli_print_json(object);
		json_decref(object);
	} else {
		printf("failoverctl %s\n", FAILOVERD_VERSION);
		if (json_is_string(json_object_get(data, "version")))
			printf("failoverd %s, running here as node %s of "
			    "cluster %s\n", json_string_value(json_object_get(
			    data, "version")),
			    json_is_string(json_object_get(data, "node")) ?
			    json_string_value(json_object_get(data, "node")) :
			    "?", json_is_string(json_object_get(data,
			    "cluster")) ? json_string_value(json_object_get(
			    data, "cluster")) : "?");
	}
	answer_clear(&answer);
	return EXIT_DONE;
}

/* The values of the global options. */
static int
take_globals(struct cli *cli, char *errmsg)
{
	const char *format = cli->options.value[OPTION_FORMAT];
	const char *timeout = cli->options.value[OPTION_TIMEOUT];
	int64_t ms;

	cli->yes = cli_has(cli, OPTION_BIT(YES));
	cli->wait = !cli_has(cli, OPTION_BIT(NO_WAIT));
	if (format != NULL && strcmp(format, "json") == 0)
		cli->json = true;
	else if (format != NULL && strcmp(format, "table") != 0 &&
	    strcmp(format, "text") != 0) {
		snprintf(errmsg, ERRMSG_MAX, "--format is \"table\" or "
		    "\"json\", not \"%.100s\"", format);
		return -1;
	}
	if (timeout == NULL)
		return 0;
	if (typed_time(timeout, 1000, &ms) != 0 || ms < 1000 ||
	    ms > TIMEOUT_MAX_S * 1000) {
		snprintf(errmsg, ERRMSG_MAX, "--timeout needs a number of "
		    "seconds from 1 to %d, or a time such as 2min, not "
		    "\"%.100s\"", TIMEOUT_MAX_S, timeout);
		return -1;
	}
	cli->timeout_ms = (int)ms;
	cli->until_ms = client_now_ms() + cli->timeout_ms;
	return 0;
}

static int
check_arguments(struct cli *cli, char *errmsg)
{
	const struct command *command = cli->command;
	unsigned count = cli->options.count - 1;

	if (options_check(&cli->options, command->name, command->options,
	    errmsg) == -1)
		return -1;
	if (count < command->args_min) {
		snprintf(errmsg, ERRMSG_MAX, "%s needs an argument: %s",
		    command->name, command->usage);
		return -1;
	}
	if (count > command->args_max) {
		snprintf(errmsg, ERRMSG_MAX, command->args_max == 0 ?
		    "%s takes no argument, not \"%.100s\"" :
		    "%s takes no more arguments, but has \"%.100s\"",
		    command->name, cli_argument(cli, command->args_max + 1));
		return -1;
	}
	return 0;
}

static int
run(struct cli *cli, int argc, char **argv)
{
	static const char hint[] = "Run \"failoverctl help\".";
	char errmsg[ERRMSG_MAX];
	const char *name;
	int i;

	/* Known before the rest is, so that its errors have the form too. */
	for (i = 1; i < argc; i++)
		if (typed_is(argv[i], "--format=json") ||
		    (strcmp(argv[i], "--format") == 0 && i + 1 < argc &&
		    typed_is(argv[i + 1], "json")))
			cli->json = true;
	if (options_read(&cli->options, argc, argv, errmsg) == -1 ||
	    take_globals(cli, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, hint, "%s", errmsg);
	name = cli_argument(cli, 0);
	if (cli_has(cli, OPTION_BIT(VERSION)))
		return cmd_version(cli);
	if (name == NULL && cli_has(cli, OPTION_BIT(HELP)))
		return cmd_help(cli);
	if (name == NULL) {
		if (cli->json)
			return cli_fail(cli, EXIT_USAGE_ERROR, hint,
			    "no command is given");
		print_overview(stderr);
		return EXIT_USAGE_ERROR;
	}
	cli->command = find_command(name);
	if (cli->command == NULL)
		return unknown_command(cli, name);
	if (cli_has(cli, OPTION_BIT(HELP))) {
		print_command(cli->command);
		return EXIT_DONE;
	}
	if (check_arguments(cli, errmsg) == -1)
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
	paste_line(argc, argv, cli.line, sizeof(cli.line));
	status = run(&cli, argc, argv);
	if (fflush(stdout) != 0 || ferror(stdout)) {
		cli_note("failoverctl: could not write to standard output");
		if (status == EXIT_DONE)
			status = EXIT_CANNOT_TELL;
	}
	return status;
}
