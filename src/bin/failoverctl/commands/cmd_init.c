/*
 * cmd_init.c - failoverctl init: the first node of a cluster.
 *
 * Writes failoverd.conf if there is none, sees to it that an agent runs and
 * asks it to create the cluster.  Must never leave anything half done: when
 * the agent cannot be started or refuses, what was written is removed and
 * what was started is stopped again; but never once the outcome is unknown.
 */
#include <ctype.h>
#include <errno.h>
#include <libconfig.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../argument.h"
#include "../backup_cli.h"
#include "../cli.h"
#include "../config/config_change.h"
#include "../interrupt.h"
#include "../point.h"
#include "core/shorten.h"
#include "core/typed.h"
#include "host/launch.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "membership/node_defaults.h"
#include "net/control.h"
#include "net/tls_stranger.h"
#include "takeover/manager_account.h"

#define START_MS	30000
#define STOP_MS		15000
#define SETTLE_MS	3000	/* for an agent that is starting or exiting */

struct init {
	struct cli *cli;
	struct conf conf;
	char path[CONF_PATH_MAX];	/* of failoverd.conf, absolute */
	bool wrote;			/* we wrote it */
	bool started;			/* we started the agent, or the
					 * file we wrote did */
	json_t *repository, *to;	/* --from-repository */
	struct answer answer;
};

static int
fail(struct init *init, int exit, const char *hint, const char *text)
{
	answer_set(&init->answer, exit, hint, "%s", text);
	return -1;
}

/* The agent changes its directory, so the path must be absolute. */
static int
find_path(struct init *init)
{
	const char *path = conf_default_path(
	    cli_value(init->cli, "-c"));
	char *here = path[0] == '/' ? NULL : getcwd(NULL, 0);
	int len = snprintf(init->path, sizeof(init->path), "%s%s%s",
	    here != NULL ? here : "", here != NULL ? "/" : "", path);

	free(here);
	if (len < (int)sizeof(init->path))
		return 0;
	return fail(init, EXIT_USAGE_ERROR, NULL,
	    "the path of the configuration file is too long");
}

/* Of the data, by whichever option; NULL: by none. */
static const char *
directory_given(const struct init *init)
{
	const struct cli *cli = init->cli;

	if (cli_has(cli, "--observe"))
		return cli_value(cli, "--observe");
	return cli_has(cli, "--adopt") ? cli_value(cli, "--adopt") :
	    cli_value(cli, "--data-dir");
}

/* The value of a key as the file has it, for an error message. */
static void
value_in_file(const struct init *init, const char *key, char *out,
    size_t size)
{
	const char *text;
	config_t config;

	snprintf(out, size, "another value");
	config_init(&config);
	if (config_read_file(&config, init->path) &&
	    config_lookup_string(&config, key, &text))
		snprintf(out, size, "\"%s\"", text);
	else if (config_lookup(&config, key) == NULL)
		snprintf(out, size, "the default");
	config_destroy(&config);
}

/* An option against the file that is there: both values, by name. */
static int
compare_key(struct init *init, const char *key, const char *value)
{
	struct conf changed;
	char errmsg[ERRMSG_MAX], have[CONF_PATH_MAX];
	char text[ERRMSG_MAX + 2 * CONF_PATH_MAX];

	memcpy(&changed, &init->conf, sizeof(changed));
	if (conf_set(&changed, key, value, errmsg) == -1)
		return fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	if (memcmp(&changed, &init->conf, sizeof(changed)) == 0)
		return 0;
	if (conf_takes_defaults(&init->conf))
		return fail(init, EXIT_USAGE_ERROR, "Omit the option, or set the "
		    "key in the file or the environment and restart the agent. "
		    "\"failoverd -T\" shows its value.", PATH_FORMAT("this "
		    "node's key \"%s\" is not \"%s\"", key, value));
	value_in_file(init, key, have, sizeof(have));
	snprintf(text, sizeof(text), "\"%s\" exists and has %s for \"%s\", but "
	    "the command line specifies \"%.400s\"", init->path, have, key,
	    value);
	return fail(init, EXIT_USAGE_ERROR, "Omit the option, or change the "
	    "configuration file.", text);
}

/* The same for addresses, where a port may be left out on either side. */
static int
compare_address(struct init *init, const char *key, const char *value,
    const char *have, const char *default_port)
{
	char a[ADDRESS_MAX_LEN + 1], b[ADDRESS_MAX_LEN + 1];
	char errmsg[ERRMSG_MAX];

	if (value == NULL)
		return 0;
	if (argument_address(value, default_port, a, errmsg) == -1)
		return fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	if (argument_address(have, default_port, b, errmsg) == 0 &&
	    strcmp(a, b) == 0)
		return 0;
	return compare_key(init, key, a);
}

static int
compare_options(struct init *init)
{
	const struct cli *cli = init->cli;
	const char *data_dir = directory_given(init);
	const char *text;
	char key[128];
	unsigned i;

	if ((cli_has(cli, "--cluster") && compare_key(init, "cluster",
	    cli_value(cli, "--cluster")) == -1) ||
	    (cli_has(cli, "--node") && compare_key(init, "node",
	    cli_value(cli, "--node")) == -1) ||
	    compare_address(init, "advertise", cli_value(cli, "--advertise"),
	    init->conf.advertise, PORT_AGENT) == -1 ||
	    compare_address(init, "postgresql.advertise",
	    cli_value(cli, "--pg-advertise"), init->conf.pg_advertise,
	    PORT_POSTGRES) == -1 ||
	    (data_dir != NULL && compare_key(init, "postgresql.data_dir",
	    data_dir) == -1))
		return -1;
	for (i = 0; (text = cli_value_at(cli, "--conf", i)) != NULL; i++) {
		text = argument_split(text, key, sizeof(key));
		if (compare_key(init, key, text) == -1)
			return -1;
	}
	return 0;
}

static int
set_given(struct init *init, const char *key, const char *value, char *errmsg)
{
	return value != NULL ? conf_set(&init->conf, key, value, errmsg) : 0;
}

static int
set_options(struct init *init, char *errmsg)
{
	const struct cli *cli = init->cli;
	const char *text = cli_value(cli, "--advertise");
	char address[ADDRESS_MAX_LEN + 1], key[128];

	if (set_given(init, "cluster", cli_value(cli, "--cluster"), errmsg) == -1 ||
	    set_given(init, "node", cli_value(cli, "--node"), errmsg) == -1 ||
	    argument_address(text, PORT_AGENT, address, errmsg) == -1 ||
	    set_given(init, "advertise", address, errmsg) == -1 ||
	    (init->conf.peer_count == 0 &&
	    set_given(init, "peers", address, errmsg) == -1) ||
	    set_given(init, "postgresql.data_dir", directory_given(init),
	    errmsg) == -1)
		return -1;
	manager_keep_health_checks(&init->conf, true);
	for (unsigned i = 0; (text = cli_value_at(cli, "--conf", i)) != NULL; i++) {
		text = argument_split(text, key, sizeof(key));
		if (set_given(init, key, text, errmsg) == -1)
			return -1;
	}
	return 0;
}

/* Without a port, --pg-advertise gets that of the default. */
static int
fill_defaults(struct init *init, char *errmsg)
{
	const char *given = cli_value(init->cli, "--pg-advertise");
	char address[ADDRESS_MAX_LEN + 1];
	struct conf *conf = &init->conf;

	conf->has_postgresql = true;
	if (given != NULL)
		conf->pg_advertise[0] = '\0';
	if (node_defaults_fill(conf, NULL, 0, errmsg) == -1)
		return -1;
	if (given != NULL && (argument_address(given,
	    strrchr(conf->pg_advertise, ':') + 1, address, errmsg) == -1 ||
	    conf_set(conf, "postgresql.advertise", address, errmsg) == -1))
		return -1;
	return conf_check(conf, errmsg);
}

/* A name that was mistyped would be everybody's way to this node. */
static int
resolve(struct init *init, const char *address)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	struct addrinfo *found = NULL;
	int error;

	if (argument_host_port(address, PORT_AGENT, host, sizeof(host), port,
	    sizeof(port), errmsg) == -1)
		return fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	error = getaddrinfo(host, NULL, NULL, &found);
	if (error == 0) {
		freeaddrinfo(found);
		return 0;
	}
	snprintf(errmsg, sizeof(errmsg), "could not resolve \"%.300s\", the "
	    "advertised address of this node: %s", host,
	    gai_strerror(error));
	return fail(init, EXIT_REFUSED, "Use a host name that all hosts can "
	    "resolve, or an IP address.", errmsg);
}

/* A new configuration from the options. */
static int
build_conf(struct init *init)
{
	const struct cli *cli = init->cli;
	char errmsg[ERRMSG_MAX];

	node_defaults_begin(&init->conf);
	strcpy(init->conf.file, init->path);
	if (!cli_has(cli, "--cluster") || !cli_has(cli, "--advertise"))
		return fail(init, EXIT_USAGE_ERROR, "For example: failoverctl "
		    "init --cluster sales --node n1 --advertise 10.0.0.11",
		    "a new cluster needs --cluster and --advertise");
	if (set_options(init, errmsg) == -1 || fill_defaults(init, errmsg) == -1)
		return fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
	return resolve(init, init->conf.advertise) == -1 ||
	    resolve(init, init->conf.pg_advertise) == -1 ? -1 : 0;
}

/* Does the environment stand for the file, as it does in a container? */
static bool
needs_no_file(struct init *init)
{
	char errmsg[ERRMSG_MAX];

	if (conf_load(&init->conf, init->path, NULL, errmsg) == -1)
		return false;
	return init->conf.has_join_secret || !cli_has(init->cli, "--cluster") ||
	    agent_pid(init->conf.run_dir) != -1;
}

/* Reads the file that is there, or writes a new one. */
static int
settle_conf(struct init *init)
{
	char errmsg[ERRMSG_MAX];
	int error;

	if (needs_no_file(init) || access(init->path, F_OK) == 0) {
		if (conf_load(&init->conf, init->path, NULL, errmsg) == -1 ||
		    node_defaults_fill(&init->conf, NULL, 0, errmsg) == -1)
			return fail(init, EXIT_BAD_CONFIG, NULL, errmsg);
		return compare_options(init);
	}
	error = errno;
	if (error != ENOENT) {
		snprintf(errmsg, sizeof(errmsg), "could not access file "
		    "\"%.300s\": %s", init->path, strerror(error));
		return fail(init, error == EACCES ? EXIT_NOT_PERMITTED :
		    EXIT_BAD_CONFIG, NULL, errmsg);
	}
	if (build_conf(init) == -1)
		return -1;
	snprintf(init->cli->socket, sizeof(init->cli->socket),
	    "%s/control.sock", init->conf.run_dir);
	if (agent_pid(init->conf.run_dir) != -1)
		return fail(init, EXIT_REFUSED, "Specify that agent's "
		    "configuration file with -c, or use another run_dir with "
		    "--conf run_dir=DIR.",
		    "another agent is already listening on the control socket "
		    "in run_dir");
	if (conf_write(&init->conf, init->path, errmsg) == -1)
		return fail(init, EXIT_REFUSED, "The directory must exist and "
		    "be writable by this user. The package creates it; use -c "
		    "FILE for another location.", errmsg);
	init->wrote = true;
	cli_note("wrote \"%s\"", init->path);
	return 0;
}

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
		return fail(init, EXIT_CANNOT_TELL, hint, errmsg);
	}
	init->started = true;
	if (launch_agent(&init->conf, START_MS, errmsg) == 0)
		return 0;
	return fail(init, EXIT_REFUSED, access(init->conf.state_dir,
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
		return fail(init, EXIT_REFUSED, "Remove the others with "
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

/* "n1" -> "n2": the name a reader expects next. */
static void
next_name(const char *node, char out[NAME_MAX_LEN + 8])
{
	size_t len = strlen(node), digits = len;

	while (digits > 0 && isdigit((unsigned char)node[digits - 1]))
		digits--;
	if (digits < len && len - digits < 6)
		snprintf(out, NAME_MAX_LEN + 8, "%.*s%ld", (int)digits,
		    node, strtol(node + digits, NULL, 10) + 1);
	else
		snprintf(out, NAME_MAX_LEN + 8, "NAME");
}

/*
 * The line with which a new host takes this cluster's key.  One of several
 * clusters of a host has its file beside the usual one, and so it has there.
 */
static void
print_key(const struct init *init, const char *key, int len)
{
	static const char command[] = "command=\"";
	const char *usual = FAILOVERD_CONF_PATH;
	const char *at = strstr(key, command);
	size_t dir = (size_t)(strrchr(usual, '/') - usual) + 1;
	int before = at != NULL ? (int)(at - key) + (int)strlen(command) : 0;

	if (at == NULL || strcmp(init->path, usual) == 0 ||
	    strncmp(init->path, usual, dir) != 0 ||
	    strpbrk(init->path + dir, "/ \"'\\$`") != NULL)
		printf("%.*s", len, key);
	else
		printf("%.*sFAILOVERD_CONFIG=%s %.*s", before, key, init->path,
		    len - before, key + before);
}

static void
print_next_steps(const struct init *init)
{
	const struct cli *cli = init->cli;
	const char *key = json_string_value(json_object_get(
	    answer_data(&init->answer), "authorized_keys"));
	char name[NAME_MAX_LEN + 8];
	size_t len;

	if (conf_is_single(&init->conf))
		return;
	if (init->conf.has_join_secret) {
		puts("\nThe other peers join by themselves. To wait for them, "
		    "run \"failoverctl wait\".");
		return;
	}
	if (key == NULL)
		return;
	len = strcspn(key, "\r\n");
	next_name(init->conf.node, name);
	printf("\nOn each new host, as postgres:\n"
	    "  install -d -m 700 ~/.ssh\n"
	    "  echo '");
	print_key(init, key, (int)len);
	printf("' >> ~/.ssh/authorized_keys\n\n"
	    "Then, on this host:\n"
	    "  failoverctl%s%s clone-standby HOST --name %s%s%s\n",
	    cli_has(cli, "-c") ? " -c " : "",
	    cli_has(cli, "-c") ?
	    cli_value(cli, "-c") : "", name,
	    cli_has(cli, "--observe") ? " --observe " : "",
	    cli_has(cli, "--observe") ? init->conf.data_dir : "");
}

static void
print_notes(const json_t *result)
{
	const json_t *note;
	size_t i;

	json_array_foreach(json_object_get(result, "notes"), i, note)
		cli_say(stdout, json_string_value(note));
}

static void
print_restored(const json_t *restored)
{
	const int64_t commit_us = json_number_of(restored, "last_commit_us");
	char time[POINT_TEXT_MAX];

	if (restored == NULL)
		return;
	printf("the database is restored up to %s, %s\n", point_text(commit_us != 0 ?
	    commit_us : json_number_of(restored, "taken_us"), time), commit_us != 0 ?
	    "the time of its last commit" : "the end of the backup");
	print_notes(restored);
}

static void
print_steps_to_backups(const struct init *init, const json_t *restored)
{
	struct cli *cli = init->cli;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	char quoted[4 * CONF_PATH_MAX];
	const char *name;
	json_t *one;
	size_t i;

	if (restored == NULL)
		return;
	if (cli_has(cli, "-c"))
		shorten_format(cli->paste, sizeof(cli->paste), " -c %s",
		    typed_quote(cli_value(cli, "-c"), quoted, sizeof(quoted)));
	json_object_foreach(json_object_get(restored, "witnesses"), name, one)
		if (init->conf.has_join_secret)
			printf("\nIf the host of witness %s has survived, run "
			    "\"failoverctl detach --cluster-lost\"\nthere, and "
			    "set it up like a new machine.\n", name);
		else if (json_is_string(one) && argument_host_port(json_string_value(one),
		    PORT_AGENT, host, sizeof(host), port, sizeof(port), errmsg) == 0)
			printf("\n"
			    "If the host of witness %s has survived, log in to "
			    "that host as postgres and\n"
			    "run the \"install\" and \"echo\" commands shown "
			    "above. Also run\n"
			    "\"failoverctl detach --cluster-lost\" there, if "
			    "you have not done so yet.\n"
			    "Then, on this host:\n"
			    "  failoverctl%s add-witness %s --name %s\n", name,
			    cli->paste, typed_quote(host, quoted, sizeof(quoted)), name);
	if (conf_resumes_backups(&init->conf))
		printf("\nBackups to %s resume when all peers have joined, which "
		    "restarts PostgreSQL\nonce. \"failoverctl status\" warns "
		    "until then.\n",
		    init->conf.backup_repository);
	if (conf_resumes_backups(&init->conf) &&
	    json_array_size(json_object_get(restored, "repositories")) < 2)
		return;
	puts("\n"
	    "This cluster is not being backed up yet. Once the old cluster is "
	    "permanently\n"
	    "shut down, you can resume backups to the same repository. On this "
	    "host, run:");
	json_array_foreach(json_object_get(restored, "repositories"), i, one)
		printf("  failoverctl%s backup setup %s%s\n", cli->paste, i > 0 ?
		    "--also " : "", typed_quote(json_text(one, "place"), quoted,
		    sizeof(quoted)));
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
		    fail(init, EXIT_USAGE_ERROR, NULL,
		    "--staging, --to and the repository options require "
		    "--from-repository");
	if (cli_has_any(cli, "--adopt", "--from-backup", NULL))
		return fail(init, EXIT_USAGE_ERROR, NULL, "--from-repository "
		    "cannot be used with --adopt or --from-backup");
	if (cli_has(cli, "--to") && (init->to =
	    point_read_aloud(cli_value(cli, "--to"),
	    clock_wall_us(), errmsg)) == NULL)
		return fail(init, EXIT_USAGE_ERROR, NULL, errmsg);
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
		return fail(init, EXIT_USAGE_ERROR, "Use --conf run_dir=DIR.",
		    "\"failoverctl init\" does not accept -S, because it uses "
		    "the control socket in run_dir");
	if (cli_has(cli, "--adopt") && cli_has(cli, "--data-dir") &&
	    strcmp(cli_value(cli, "--adopt"),
	    cli_value(cli, "--data-dir")) != 0)
		return fail(init, EXIT_USAGE_ERROR, NULL,
		    "--adopt and --data-dir name different directories");
	if (cli_has(cli, "--adopt") && cli_has(cli, "--from-backup"))
		return fail(init, EXIT_USAGE_ERROR, NULL, "--adopt and "
		    "--from-backup cannot be used together: --adopt needs "
		    "existing data, --from-backup an empty directory");
	if (cli_has(cli, "--observe") && cli_has_any(cli, "--adopt",
	    "--data-dir", "--from-backup",
	    "--from-repository", NULL))
		return fail(init, EXIT_USAGE_ERROR, NULL, "--observe leaves "
		    "the data untouched, so it cannot be used with --adopt, "
		    "--data-dir, --from-backup or --from-repository");
	if (geteuid() == 0)
		return fail(init, EXIT_NOT_PERMITTED, "Run \"runuser -u "
		    "postgres -- failoverctl init ...\".", "\"failoverctl "
		    "init\" must be run as the PostgreSQL user, not as root");
	if (cli_has(cli, "--adopt") && !cli->yes &&
	    !cli_has(cli, "--dry-run") && !cli_is_asking(cli))
		return cli_confirm(cli, "", &init->answer);
	return read_repository(init) == 0 ? find_path(init) : -1;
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
	if (settle_conf(&init) == 0 && ensure_agent(&init) == 0 &&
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

		print_restored(restored);
		print_notes(answer_data(&init.answer));
		if (used)
			printf("using the existing PostgreSQL cluster, which "
			    "contains no user objects\n");
		printf("%s\n", answer_text(&init.answer));
		print_next_steps(&init);
		if (!cli_has(cli, "--staging"))
			print_steps_to_backups(&init, restored);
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
