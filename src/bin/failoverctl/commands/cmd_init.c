/*
 * cmd_init.c - failoverctl init: the first node of a cluster.
 *
 * Has failoverd.conf written if there is none, sees to it that an agent runs and
 * asks it to create the cluster.  Must never leave anything half done: when
 * the agent cannot be started or refuses, what was written is removed and
 * what was started is stopped again; but never once the outcome is unknown.
 */
#include "init.h"

#include <ctype.h>
#include <errno.h>
#include <libconfig.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../argument.h"
#include "../backup_cli.h"
#include "../config/config_change.h"
#include "../interrupt.h"
#include "../point.h"
#include "host/launch.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "net/control.h"
#include "net/tls_stranger.h"
#include "takeover/manager_account.h"

#define START_MS	30000
#define STOP_MS		15000
#define SETTLE_MS	3000	/* for an agent that is starting or exiting */

static int
ensure_agent(struct init *init)
{
	char errmsg[ERRMSG_MAX], unit[UNIT_NAME_MAX];
	char hint[UNIT_NAME_MAX + 128];

	snprintf(init->cli->socket, sizeof(init->cli->socket),
	    "%s/control.sock", init->conf.run_dir);
	if (agent_pid(init->conf.run_dir) != -1)
		return 0;
	if (launch_is_service_managed(init->path)) {
		init->started = init->wrote;
		if (launch_wait_socket(&init->conf, START_MS, errmsg) == 0)
			return 0;
		/* What we wrote goes again, so there is nothing to start. */
		launch_unit(init->path, unit);
		snprintf(hint, sizeof(hint), init->wrote ? "Run \"systemctl "
		    "enable --now %s.path\" as root, then run this command "
		    "again." :
		    "Run \"systemctl start %s\" as root.", unit);
		return init_fail(init, EXIT_CANNOT_TELL, hint, errmsg);
	}
	init->started = true;
	if (launch_agent(&init->conf, START_MS, errmsg) == 0)
		return 0;
	return init_fail(init, EXIT_REFUSED, access(init->conf.state_dir,
	    W_OK | X_OK) == 0 ? NULL : "state_dir must exist and belong to "
	    "this user. The package creates it; use --conf state_dir=DIR for "
	    "another location.", errmsg);
}

/* A rebuilt host that runs its first script again must create no second cluster. */
static int
check_peers(struct init *init)
{
	const struct conf *conf = &init->conf;
	struct answer status = { 0 };
	struct tls_stranger found;
	bool is_member;
	unsigned i = 0;

	if (cli_has(init->cli, "--ignore-peers"))
		return 0;
	while (i < conf->peer_count &&
	    (address_is_same(conf->peers[i], conf->advertise, PORT_AGENT) ||
	    !tls_stranger_find(conf->peers[i], &found)))
		i++;
	if (i == conf->peer_count)
		return 0;
	/* The agent of a member has a better answer. */
	(void)cli_call(init->cli, "status", NULL, NULL, &status);
	is_member = json_object_get(answer_data(&status), "nodes") != NULL;
	answer_clear(&status);
	if (is_member)
		return 0;
	answer_set(&init->answer, EXIT_REFUSED, "To add this host to that "
	    "cluster, run \"failoverctl clone-standby\" on a member, with "
	    "--replace-node if this host was rebuilt. If that cluster is lost "
	    "for good, or you want a second one, add --ignore-peers.",
	    "the peer %s already runs as node \"%s\" of cluster \"%s\", so no "
	    "new cluster was created", conf->peers[i], found.node, found.cluster);
	return -1;
}

/* Returns a descriptor that is readable once the agent has exited, or -1. */
static int
watch_agent(long pid)
{
	return pid <= 1 || pid == getpid() ? -1 :
	    (int)syscall(SYS_pidfd_open, (pid_t)pid, 0);
}

/* SIGTERM to whoever listens, and wait until it is gone. */
static void
stop_agent(struct init *init)
{
	long pid = agent_pid(init->conf.run_dir);
	struct pollfd ended = { .fd = watch_agent(pid), .events = POLLIN };

	if (ended.fd == -1)
		return;
	if (kill((pid_t)pid, SIGTERM) == 0 &&
	    poll(&ended, 1, STOP_MS) == 1)
		cli_note("stopped the agent (pid %ld)", pid);
	else
		cli_note("could not stop the agent (pid %ld)", pid);
	close(ended.fd);
}

/* Leaves this host as we found it. */
static void
undo(struct init *init)
{
	/* The file first: a service manager would start the agent again. */
	if (init->wrote && unlink(init->path) == 0)
		cli_note("removed \"%s\"", init->path);
	else if (init->wrote)
		cli_note("could not remove file \"%s\": %s", init->path,
		    strerror(errno));
	if (init->started)
		stop_agent(init);
}

static json_t *
request_args(const struct init *init, json_t *settings)
{
	const struct cli *cli = init->cli;
	const char *until = cli_value(cli, "--from-backup");
	json_t *args = json_pack("{s:O, s:b, s:b}", "settings", settings,
	    "adopt", cli_has(cli, "--adopt"), "dry_run",
	    cli_has(cli, "--dry-run"));

	if (cli_has(cli, "--observe"))
		json_object_set_new(args, "observe", json_true());
	if (until != NULL)
		json_object_set_new(args, "from_backup", json_string(until));
	json_object_set(args, "from_repository", init->repository);
	json_object_set(args, "to", init->to);
	if (cli_has(cli, "--staging"))
		json_object_set_new(args, "staging", json_true());
	if (init->to != NULL)
		json_object_set_new(args, "to_text",
		    control_text(cli_value(cli, "--to")));
	if (cli_has(cli, "--external-ca"))
		json_object_set_new(args, "external_ca", json_true());
	if (init->conf.site[0] != '\0')
		json_object_set_new(args, "site", json_string(init->conf.site));
	return cli_add_site(cli, args);
}

/*
 * An agent that died in between starts PostgreSQL again as it ran, unless the
 * cluster was founded by then: then it goes on.
 */
static void
look_after(struct init *init)
{
	SCOPED_ANSWER struct answer now = { 0 };

	if (init->answer.exit != EXIT_BEGUN_FAILED ||
	    agent_pid(init->conf.run_dir) != -1)
		return;
	cli_note("the agent has exited; starting it again");
	answer_clear(&init->answer);
	if (ensure_agent(init) == -1)
		return;
	(void)cli_call(init->cli, "status", NULL, NULL, &now);
	if (json_is_object(answer_data(&now)))
		answer_set(&init->answer, EXIT_BEGUN_FAILED, "Run failoverctl "
		    "status.", "the agent exited while the cluster was being "
		    "created; the agent was restarted and is resuming the "
		    "work");
	else
		answer_set(&init->answer, EXIT_REFUSED, "Check the agent's "
		    "log, then run the same command again.",
		    "the agent exited before the "
		    "cluster was created, so nothing was changed");
}

/* Ends the cluster of a staging copy.  The next agent belongs to no cluster. */
static int
end_staging_cluster(struct init *init)
{
	struct pollfd ended = { .fd = watch_agent(agent_pid(init->conf.run_dir)),
	    .events = POLLIN };
	const int status = cli_call(init->cli, "detach",
	    json_pack("{s:b}", "refresh", true), "status", &init->answer);

	if (status == EXIT_DONE)
		(void)poll(&ended, 1, STOP_MS);
	file_close(ended.fd);
	if (status != EXIT_DONE)
		return -1;
	answer_clear(&init->answer);
	return ensure_agent(init);
}

static bool
is_refresh(const struct init *init)
{
	return cli_has(init->cli, "--staging") &&
	    access(PATH_JOIN(init->conf.data_dir, STAGING_FILE), F_OK) == 0;
}

/* An agent that has just started needs a moment to read its log. */
static size_t
count_members(struct init *init)
{
	json_auto_t *agent = cli_fetch(init->cli, "ping", NULL, &init->answer);
	size_t members = 0;

	for (int waited_ms = 0; json_flag(agent, "initialized") && members == 0 &&
	    waited_ms < SETTLE_MS; waited_ms += 100) {
		(void)poll(NULL, 0, waited_ms > 0 ? 100 : 0);
		(void)cli_call(init->cli, "status", NULL, NULL, &init->answer);
		members = json_array_size(json_object_get(
		    answer_data(&init->answer), "nodes"));
	}
	answer_clear(&init->answer);
	return members;
}

/*
 * Prepares the refresh of a staging copy, if there is one.  The copy keeps running
 * unless the repository has a backup to replace it with.
 */
static int
prepare_refresh(struct init *init)
{
	struct cli *cli = init->cli;
	json_auto_t *plan = NULL;
	size_t members;
	int result;

	if (!is_refresh(init))
		return 0;
	members = count_members(init);
	if (members > 1)
		return init_fail(init, EXIT_REFUSED, "Remove the others with "
		    "\"failoverctl remove\".", "a staging copy can be refreshed "
		    "only while it has one member");
	plan = members == 0 ? json_object() : backup_work(cli,
	    &(struct backup_request){ .verb = VERB_FOUND, .dry_run = true,
	    .is_retry = true, .spec = init->repository, .target = init->to },
	    &init->answer);
	result = plan == NULL ? -1 : cli_confirm_plan(cli, &init->answer,
	    "The staging copy in \"%s\" will be replaced, and all changes to it "
	    "will be lost.", init->conf.data_dir);
	return result == 0 && members > 0 ? end_staging_cluster(init) : result;
}

/* Asks the agent, and first the operator where service is interrupted. */
static void
ask_agent(struct init *init, json_t *settings)
{
	struct cli *cli = init->cli;
	bool dry_run = cli_has(cli, "--dry-run");

	if (cli_has(cli, "--adopt") && !dry_run) {
		/* What is found and not in the way is said before it. */
		if (!cli->json && cli_preview(cli, "init",
		    request_args(init, settings), &init->answer) == -1)
			return;
		if (cli_confirm(cli, "PostgreSQL will be restarted once to "
		    "adopt it. Continue?", &init->answer) == -1)
			return;
	}
	cli_call(cli, "init", request_args(init, settings),
	    dry_run ? NULL : "status", &init->answer);
	if (init->repository != NULL && init->answer.exit == EXIT_BEGUN_FAILED &&
	    !cli_has(cli, "--external-ca"))
		json_object_set_new(init->answer.object, "hint", json_string(
		    "Run the same command again. If the restore is still "
		    "running, the command waits for it to finish. If the "
		    "restore was stopped, the command starts it again."));
	else if (!dry_run)
		look_after(init);
	if (init->repository != NULL && init->answer.exit == EXIT_DONE && !dry_run)
		config_share_restored(cli);
	if (init->answer.exit == EXIT_DONE)
		json_decref(cli_settled_status(cli, NULL));
}

static int
read_repository(struct init *init)
{
	struct cli *cli = init->cli;
	char errmsg[ERRMSG_MAX];

	if (!cli_has(cli, "--from-repository"))
		return !cli_has_any(cli, "--to", "--key-file",
		    "--credentials", "--option",
		    "--stanza", "--staging", NULL) ? 0 :
		    init_fail(init, EXIT_USAGE_ERROR, NULL,
		    "--staging, --to and the repository options require "
		    "--from-repository");
	if (cli_has_any(cli, "--adopt", "--from-backup", NULL))
		return init_fail(init, EXIT_USAGE_ERROR, NULL, "--from-repository "
		    "cannot be used with --adopt or --from-backup");
	if (cli_has(cli, "--to") && (init->to =
	    point_read_aloud(cli_value(cli, "--to"),
	    clock_wall_us(), errmsg)) == NULL)
		return init_fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	init->repository = json_pack("{s:o}", "place",
	    control_text(cli_value(cli, "--from-repository")));
	return backup_read_access(cli, init->repository, &init->answer);
}

/* What the options alone can tell; nothing is touched before it. */
static int
check_options(struct init *init)
{
	struct cli *cli = init->cli;

	if (cli_has(cli, "-S"))
		return init_fail(init, EXIT_USAGE_ERROR, "Use --conf run_dir=DIR.",
		    "\"failoverctl init\" does not accept -S, because it uses "
		    "the control socket in run_dir");
	if (cli_has(cli, "--adopt") && cli_has(cli, "--data-dir") &&
	    strcmp(cli_value(cli, "--adopt"),
	    cli_value(cli, "--data-dir")) != 0)
		return init_fail(init, EXIT_USAGE_ERROR, NULL,
		    "--adopt and --data-dir name different directories");
	if (cli_has(cli, "--adopt") && cli_has(cli, "--from-backup"))
		return init_fail(init, EXIT_USAGE_ERROR, NULL, "--adopt and "
		    "--from-backup cannot be used together: --adopt needs "
		    "existing data, --from-backup an empty directory");
	if (cli_has(cli, "--observe") && cli_has_any(cli, "--adopt",
	    "--data-dir", "--from-backup",
	    "--from-repository", NULL))
		return init_fail(init, EXIT_USAGE_ERROR, NULL, "--observe leaves "
		    "the data untouched, so it cannot be used with --adopt, "
		    "--data-dir, --from-backup or --from-repository");
	if (geteuid() == 0)
		return init_fail(init, EXIT_NOT_PERMITTED, "Run \"runuser -u "
		    "postgres -- failoverctl init ...\".", "\"failoverctl "
		    "init\" must be run as the PostgreSQL user, not as root");
	if (cli_has(cli, "--adopt") && !cli->yes &&
	    !cli_has(cli, "--dry-run") && !cli_is_asking(cli))
		return cli_confirm(cli, "", &init->answer);
	return read_repository(init) == 0 ? init_find_path(init) : -1;
}

/* As the packages of Debian make one. */
static bool
has_cluster(const char *data_dir)
{
	return access(PATH_JOIN(data_dir, "PG_VERSION"), F_OK) == 0;
}

/* An interrupted refresh may still be ending the agent; the next one is asked then. */
static void
create_cluster(struct init *init, json_t *settings)
{
	struct pollfd ended = { .fd = watch_agent(agent_pid(init->conf.run_dir)),
	    .events = POLLIN };
	bool again;

	if (prepare_refresh(init) == 0)
		ask_agent(init, settings);
	again = (init->answer.exit == EXIT_CANNOT_TELL ||
	    init->answer.exit == EXIT_BEGUN_FAILED) && is_refresh(init) &&
	    interrupt_signal() == 0 && poll(&ended, 1, SETTLE_MS) == 1;
	file_close(ended.fd);
	if (!again)
		return;
	answer_clear(&init->answer);
	if (ensure_agent(init) == 0 && prepare_refresh(init) == 0)
		ask_agent(init, settings);
}

static int
cmd_init(struct cli *cli)
{
	struct init init = { .cli = cli };
	char errmsg[ERRMSG_MAX];
	json_auto_t *settings = argument_object(cli, "--set", errmsg);
	bool dry_run = cli_has(cli, "--dry-run"), begun, used = false;

	if (settings == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	if (!cli_check_site(cli))
		return EXIT_USAGE_ERROR;
	if (check_options(&init) == -1) {
		json_decref(init.repository);
		json_decref(init.to);
		return cli_finish(cli, &init.answer);
	}
	/* From the first file on, ^C must find its way through undo(). */
	interrupt_ignore_reader();
	interrupt_begin();
	if (init_settle_conf(&init) == 0 && ensure_agent(&init) == 0 &&
	    check_peers(&init) == 0) {
		used = !cli_has_any(cli, "--adopt", "--observe",
		    "--from-repository", NULL) &&
		    has_cluster(init.conf.data_dir);
		create_cluster(&init, settings);
	}
	json_decref(init.repository);
	json_decref(init.to);
	/* Unknown outcome: the agent may be at it, so its file must stay. */
	begun = init.answer.exit == EXIT_BEGUN_FAILED;
	if (dry_run || (init.answer.exit != EXIT_DONE && !begun))
		undo(&init);
	interrupt_end();
	if (init.answer.exit == EXIT_DONE && !cli->json && !dry_run) {
		const json_t *restored = json_object_get(
		    answer_data(&init.answer), "restored");

		init_print_restored(restored);
		init_print_notes(answer_data(&init.answer));
		if (used)
			printf("using the existing PostgreSQL cluster, which "
			    "contains no user objects\n");
		printf("%s\n", answer_text(&init.answer));
		init_print_next_steps(&init);
		if (!cli_has(cli, "--staging"))
			init_print_steps_to_backups(&init, restored);
		answer_clear(&init.answer);
		return EXIT_DONE;
	}
	return cli_finish(cli, &init.answer);
}

static const struct option_rule init_options[] = {
	{ "--cluster", "NAME", .kind = VALUE_WORD,
	    .help = "name of the new cluster" },
	{ "--node", "NAME", .kind = VALUE_WORD,
	    .help = "name of this node (default: the first label of HOST)" },
	{ "--advertise", "HOST[:PORT]",
	    .help = "address at which other agents reach this agent (default "
	    "port: 7432)" },
	{ "--pg-advertise", "HOST[:PORT]",
	    .help = "address at which standbys and clients reach PostgreSQL "
	    "(default port: 5432)" },
	{ "--data-dir", "DIR", .help = "where to create the data directory" },
	{ "--adopt", "DIR",
	    .help = "take over the primary that runs in this directory" },
	{ "--observe", "DIR",
	    .help = "monitor the primary that runs in this directory without "
	    "managing it" },
	{ "--conf", "KEY=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "set a key in this node's failoverd.conf" },
	{ "--set", "SETTING=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "set a cluster setting" },
	{ "--site", "NAME", .help = "the site of this node" },
	{ "--external-ca", .help = "use certificates from your own CA" },
	{ "--from-backup", "end|immediate|TIME",
	    .help = "restore a backup with clone_command, and recover to the "
	    "given recovery target" },
	{ "--from-repository", "REPOSITORY",
	    .help = "restore a lost cluster's data and settings from its "
	    "backups" },
	{ "--staging",
	    .help = "with --from-repository: make or refresh a staging copy, "
	    "which cannot disturb the original" },
	{ "--to", "POINT", .kind = VALUE_PHRASE,
	    .help = "with --from-repository: the recovery target, which is a "
	    "time, \"latest\", an LSN or the label of a backup" },
	{ "--key-file", "FILE",
	    .help = "with --from-repository: the repository's encryption key" },
	{ "--credentials", "FILE",
	    .help = "with --from-repository: the object store's credentials, "
	    "such as s3-key= and s3-key-secret=" },
	{ "--option", "NAME=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "with --from-repository: a pgBackRest option, such as "
	    "endpoint, region or process-max" },
	{ "--stanza", "NAME",
	    .help = "with --from-repository: the name of the pgBackRest stanza "
	    "to restore from" },
	{ "--ignore-peers",
	    .help = "create the cluster even if a peer belongs to another one" },
	{ "--dry-run", .help = "only show what would be done" },
	{ 0 }
};

const struct cli_command command_init = {
	.name = "init",
	.run = cmd_init,
	.usage = "--cluster NAME --advertise HOST [options]",
	.help = "create a cluster with this host as its first node",
	.example = "init --cluster sales --advertise n1.example.org",
	.about = "Writes failoverd.conf if it does not exist, starts the agent "
	    "unless a service manager does, and creates a new PostgreSQL "
	    "instance. With --adopt, it takes over a running primary instead, "
	    "which needs one restart and asks for confirmation; with "
	    "--observe, it only observes the primary. Run it as the PostgreSQL "
	    "user. If the command fails, its changes are undone.",
	.options = init_options,
};
