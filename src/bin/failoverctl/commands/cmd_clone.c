/*
 * cmd_clone.c - failoverctl clone-standby, add-witness and join: a new node on
 * a new host.
 *
 * Only turns the command line into a request; who connects where, and every
 * check, is the coordinator's.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../adopt_tls.h"
#include "../argument.h"
#include "../cli.h"
#include "clone/clone_job.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/arguments.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "net/control.h"
#include "net/token.h"

#define PORT_SSH	"22"
#define USER_DEFAULT	"postgres"

/* What only a copy has a use for. */
#define NO_COPY	"--replace", "--wal-dir", "--tablespace-mapping", "--source", \
	"--max-rate", "--compress", "--via", "--verify"

struct target {
	char user[64];
	char host[ADDRESS_MAX_LEN + 1];
	int port;
};

/* [USER@]HOST[:PORT] */
static int
parse_target(const char *text, struct target *target, char *errmsg)
{
	const char *at = strrchr(text, '@');
	char port[16];

	memset(target, 0, sizeof(*target));
	if (at == text ||
	    (at != NULL && (size_t)(at - text) >= sizeof(target->user)))
		return fail(errmsg, "\"%.200s\" has no user name before \"@\"",
		    text);
	if (at != NULL)
		snprintf(target->user, sizeof(target->user), "%.*s",
		    (int)(at - text), text);
	else
		snprintf(target->user, sizeof(target->user), USER_DEFAULT);
	if (argument_host_port(at != NULL ? at + 1 : text, PORT_SSH,
	    target->host, sizeof(target->host), port, sizeof(port),
	    errmsg) == -1)
		return -1;
	target->port = (int)strtol(port, NULL, 10);
	return 0;
}

/* --name, else the first label of the host if that can be a name. */
static int
choose_name(const struct cli *cli, const struct target *target,
    char name[NAME_MAX_LEN + 1], char *errmsg)
{
	const char *given = cli_value(cli, "--name");
	size_t len = strcspn(target->host, ".");
	char label[ADDRESS_MAX_LEN + 1];

	name[0] = '\0';
	if (given != NULL) {
		if (typed_name(given, name) != 0)
			return fail(errmsg,
			    "\"%.200s\" is not a valid node name: it must be a "
			    "lower case letter followed by at most 30 of a-z, "
			    "0-9 and \"-\"",
			    given);
		return 0;
	}
	snprintf(label, sizeof(label), "%.*s", (int)len, target->host);
	if (typed_name(label, name) == 0)
		return 0;
	return fail(errmsg,
	    "could not derive a name for the new node from \"%.200s\"",
	    target->host);
}

/* An option that is a key of the new node's failoverd.conf. */
static int
add_key(json_t *conf, const char *key, const char *value, char *errmsg)
{
	if (value == NULL)
		return 0;
	if (json_object_get(conf, key) != NULL)
		return fail(errmsg,
		    "\"%s\" is given twice, by an option and by --conf", key);
	return json_object_set_new(conf, key, json_string(value));
}

/*
 * cluster, node and peers follow from the cluster; others must exist, and a
 * witness has none of PostgreSQL.
 */
static int
check_keys(const struct cli *cli, json_t *conf, bool witness, char *errmsg)
{
	static const char *const ours[] = { "cluster", "node", "peers" };
	struct conf scratch;
	const char *key;
	json_t *value;

	conf_init(&scratch);
	json_object_foreach(conf, key, value) {
		if (text_is_among(key, ours, COUNT_OF(ours)))
			return fail(errmsg,
			    "key \"%s\" cannot be specified, because "
			    "\"failoverctl %s\" sets it automatically",
			    key, cli->command->name);
		if (witness && strncmp(key, "postgresql.", 11) == 0)
			return fail(errmsg,
			    "key \"%.100s\" does not apply to a witness, which "
			    "runs no PostgreSQL",
			    key);
		if (conf_set(&scratch, key, json_string_value(value),
		    errmsg) == -1)
			return -1;
	}
	return 0;
}

/* {KEY: VALUE} for the new node's failoverd.conf, or NULL with errmsg. */
static json_t *
make_conf(const struct cli *cli, bool witness, char *errmsg)
{
	json_auto_t *conf = argument_object(cli, "--conf", errmsg);
	char agent[ADDRESS_MAX_LEN + 1], postgres[ADDRESS_MAX_LEN + 1];

	if (conf == NULL)
		return NULL;
	if (cli_has(cli, "--advertise") && argument_address(
	    cli_value(cli, "--advertise"), PORT_AGENT, agent, errmsg) == -1)
		return NULL;
	if (cli_has(cli, "--pg-advertise") && argument_address(
	    cli_value(cli, "--pg-advertise"), PORT_POSTGRES, postgres,
	    errmsg) == -1)
		return NULL;
	if (add_key(conf, "advertise", cli_has(cli, "--advertise") ?
	    agent : NULL, errmsg) == -1 ||
	    add_key(conf, "postgresql.advertise",
	    cli_has(cli, "--pg-advertise") ? postgres : NULL,
	    errmsg) == -1 ||
	    add_key(conf, "postgresql.data_dir", cli_value(cli, "--data-dir"),
	    errmsg) == -1 ||
	    add_key(conf, "postgresql.data_dir", cli_value(cli, "--adopt"),
	    errmsg) == -1 ||
	    add_key(conf, "postgresql.data_dir", cli_value(cli, "--observe"),
	    errmsg) == -1 || check_keys(cli, conf, witness, errmsg) == -1)
		return NULL;
	return json_incref(conf);
}

/* Returns the clone_job of the command line, or NULL with errmsg. */
static json_t *
make_job(const struct cli *cli, const struct target *target, bool witness,
    char *errmsg)
{
	json_auto_t *conf = make_conf(cli, witness, errmsg);
	json_auto_t *mappings = conf == NULL ? NULL :
	    argument_object(cli, "--tablespace-mapping", errmsg);
	json_auto_t *copy = MESSAGE_JSON_OF(clone_copy,
	    .wal_dir = cli_value(cli, "--wal-dir"),
	    .tablespaces = json_object_size(mappings) > 0 ? mappings : NULL,
	    .source = cli_value(cli, "--source"),
	    .max_rate = cli_value(cli, "--max-rate"),
	    .compress = cli_value(cli, "--compress"),
	    .via = cli_value(cli, "--via"), .verify = cli_has(cli, "--verify"));

	if (mappings == NULL)
		return NULL;
	return MESSAGE_JSON_OF(clone_job, .host = target->host,
	    .port = target->port, .user = target->user,
	    .accept_host_key = cli_value(cli, "--accept-host-key"), .conf = conf,
	    .copy = copy, .replace = cli_has(cli, "--replace"),
	    .adopt = cli_has(cli, "--adopt"),
	    .observe = cli_has(cli, "--observe"));
}

/* ---- a host that is not known yet ---- */

/*
 * As ssh does: who sits there can compare the key.  True: it is the host's
 * own, and stands in args.  Others get the command that accepts it.
 */
static bool
ask_for_key(struct cli *cli, json_t *args, struct answer *answer)
{
	struct answer shown = { 0 };
	json_auto_t *data = NULL;
	struct refused_key key;

	(void)cli_call(cli, "host-key", json_pack("{s:s}", "name",
	    json_text(args, "name")), NULL, &shown);
	key = refused_key_read(data = answer_take_data(&shown));
	if (key.fingerprint[0] == '\0')
		return false;
	if (key.has_changed || !cli_is_asking(cli)) {
		json_object_set_new(answer->object, "hint", json_sprintf(
		    "%s Then run \"%s --accept-host-key %s\".",
		    json_text(answer->object, "hint"), cli->line,
		    key.fingerprint));
		return false;
	}
	answer_clear(answer);
	if (cli_confirm(cli, PATH_FORMAT("The host \"%s\" is not known yet. Its "
	    "%s key fingerprint is %s. Accept this host key?",
	    clone_job_read(args).host, key.key_type, key.fingerprint),
	    answer) != 0)
		return false;
	MESSAGE_SET(clone_job, args, accept_host_key, key.fingerprint);
	return true;
}

static int
request_clone(struct cli *cli, json_t *args, struct answer *answer)
{
	if (cli_has(cli, "--adopt"))
		return adopt_tls_clone(cli, args, answer);
	return cli_call(cli, cli->command->name, json_incref(args),
	    cli_has(cli, "--dry-run") ? NULL : "jobs", answer);
}

/* Whether a witness votes depends on the number of members. */
static int
finish_witness(struct cli *cli, struct answer *answer)
{
	struct table_style style = cli_style(cli, stdout);
	json_t *status = cli_settled_status(cli, NULL);
	int exit_status = cli_finish(cli, answer);

	if (!cli->json)
		table_voters(stdout, status, &style);
	json_decref(status);
	return exit_status;
}

/* Only the running standby knows which indexes it sorts in another order. */
static void
name_differences(struct cli *cli)
{
	json_auto_t *status = cli_settled_status(cli, NULL);
	SCOPED_ANSWER struct answer answer = { 0 };

	if (json_is_null(json_object_get(status, "observed")))
		(void)cli_call(cli, "config-differences", NULL, NULL, &answer);
}

static int
call(struct cli *cli, json_t *args, struct answer *answer)
{
	if (request_clone(cli, args, answer) == EXIT_REFUSED &&
	    ask_for_key(cli, args, answer))
		request_clone(cli, args, answer);
	if (answer->exit == EXIT_DONE &&
	    strcmp(cli->command->name, "add-witness") == 0)
		return finish_witness(cli, answer);
	if (answer->exit == EXIT_DONE)
		name_differences(cli);
	return cli_finish(cli, answer);
}

static int
ask_for_node(struct cli *cli, bool witness)
{
	const char *fingerprint = cli_value(cli, "--accept-host-key");
	struct answer answer = { 0 };
	struct target target;
	char name[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];
	json_auto_t *args = NULL;

	if (cli_has(cli, "--cancel"))
		return cli_cancel(cli);
	if (cli_argument(cli, 1) == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "command \"%s\" needs an argument: %s", cli->command->name,
		    cli->command->usage);
	if (!cli_check_site(cli))
		return EXIT_USAGE_ERROR;
	if (parse_target(cli_argument(cli, 1), &target, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	if (choose_name(cli, &target, name, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, witness ?
		    "Give a name with --name, for example --name w1." :
		    "Give a name with --name, for example --name n2.", "%s",
		    errmsg);
	if (fingerprint != NULL && strncmp(fingerprint, "SHA256:", 7) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, "To see the "
		    "fingerprint, run \"ssh-keygen -lf "
		    "/etc/ssh/ssh_host_ed25519_key.pub\" on the new host.",
		    "--accept-host-key needs a fingerprint that "
		    "starts with \"SHA256:\"");
	if (cli_has(cli, "--adopt") && cli_has_any(cli, NO_COPY, NULL))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--adopt copies "
		    "nothing, so it cannot be used with options that control "
		    "the copy of the data directory");
	if (cli_has(cli, "--observe") && cli_has_any(cli, NO_COPY,
	    "--adopt", NULL))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--observe leaves "
		    "the data untouched, so it cannot be used with --adopt or "
		    "with options that control the copy of the data directory");
	if ((args = make_job(cli, &target, witness, errmsg)) == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	json_object_update_new(args, json_pack("{s:s, s:b, s:b, s:b}", "name",
	    name, "replace_node", cli_has(cli, "--replace-node"), "dry_run",
	    cli_has(cli, "--dry-run"), "wait", cli->wait));
	return call(cli, cli_add_site(cli, args), &answer);
}

static int
cmd_clone_standby(struct cli *cli)
{
	return ask_for_node(cli, false);
}

static int
cmd_add_witness(struct cli *cli)
{
	return ask_for_node(cli, true);
}

/* ---- this host, with a token ---- */

/* No message quotes the word, because it may be a damaged token. */
static int
read_token(const char *word, char text[TOKEN_TEXT_MAX], struct token *token,
    char *errmsg)
{
	memset(text, 0, TOKEN_TEXT_MAX);
	if (strcmp(word, "-") == 0)
		(void)file_read_all(STDIN_FILENO, text, TOKEN_TEXT_MAX - 1);
	else if (access(word, F_OK) != 0 && strchr(word, '/') == NULL) {
		snprintf(text, TOKEN_TEXT_MAX, "%s", word);
		/* The word is in argv, which other users can read. */
		memset((char *)(uintptr_t)word, 'x', strlen(word));
	} else if (file_read_text(word, text, TOKEN_TEXT_MAX, errmsg) != 0)
		return -1;
	return token_parse(text, token, errmsg);
}

static int
add_join_words(const struct cli *cli, bool witness, struct arguments *args,
    char *errmsg)
{
	static const char *const passed[] = { "--adopt", "--observe", NO_COPY };
	json_t *conf, *value;
	const char *text;

	if (cli_has_any(cli, "-S", "--no-wait", NULL))
		return fail(errmsg, "\"failoverctl join\" does not accept -S "
		    "or --no-wait");
	if (cli_has_any(cli, "--adopt", "--observe", NULL) &&
	    cli_has_any(cli, NO_COPY, NULL))
		return fail(errmsg, "--adopt and --observe copy nothing, so they "
		    "cannot be used with the options of a copy");
	if ((conf = make_conf(cli, witness, errmsg)) == NULL)
		return -1;
	json_object_foreach(conf, text, value)
		arguments_format(args, "%s=%s", text, json_string_value(value));
	json_decref(conf);
	for (const struct option_rule *rule = cli->command->options;
	    rule->name != NULL; rule++) {
		if (!text_is_among(rule->name, passed, COUNT_OF(passed)))
			continue;
		for (unsigned i = 0; (text = cli_value_at(cli, rule->name, i)) !=
		    NULL; i++)
			ARGUMENTS_ADD(args, rule->name, rule->argument == NULL ?
			    NULL : text);
	}
	return 0;
}

static void
relay_line(void *arg, const char *line, bool is_error)
{
	(void)arg;
	if (is_error)
		cli_note("%s", line);
}

static int
cmd_join(struct cli *cli)
{
	char text[TOKEN_TEXT_MAX], program[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	const char *file = conf_default_path(cli_value(cli, "-c"));
	char here[PATH_MAX];
	struct arguments args = { 0 };
	struct answer answer = { 0 };
	struct token token;
	int status;

	if (read_token(cli_argument(cli, 1), text, &token, errmsg) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Give the whole line that "
		    "\"failoverctl invite\" printed, or a file that contains "
		    "it.", "%s", errmsg);
	if (launch_find_program("failover-provision", program, sizeof(program),
	    errmsg) != 0)
		return cli_fail(cli, EXIT_REFUSED, NULL, "%s", errmsg);
	ARGUMENTS_ADD(&args, program, "--target", "--token-file", "-");
	if (add_join_words(cli, token.witness, &args, errmsg) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	if (geteuid() == 0)
		return cli_fail(cli, EXIT_NOT_PERMITTED, "Run \"runuser -u "
		    "postgres -- failoverctl join ...\".", "\"failoverctl join\" "
		    "must be run as the PostgreSQL user, not as root");
	setenv("FAILOVERD_CONFIG", file[0] != '/' && getcwd(here, sizeof(here)) !=
	    NULL ? PATH_JOIN(here, file) : file, 1);
	status = child_run_lines(args.argv, (const char *const *)environ, text,
	    (uint32_t)cli->timeout_ms, relay_line, NULL, errmsg);
	if (status < 0 && cli->until_ms != 0 && clock_now_ms() >= cli->until_ms)
		return cli_fail(cli, EXIT_BEGUN_FAILED, "Nothing was undone. If "
		    "\"failoverctl jobs\" on a member lists the job, it goes on; "
		    "otherwise join again.", "stopped waiting for %s to join "
		    "cluster %s", token.node, token.cluster);
	if (status != 0)
		return cli_fail(cli, EXIT_BEGUN_FAILED, NULL, "%s could not join "
		    "cluster %s%s%s", token.node, token.cluster,
		    cli->json ? ": " : "", cli->json ? errmsg : "");
	answer_set(&answer, EXIT_DONE, NULL, "%s is a member of cluster %s",
	    token.node, token.cluster);
	return cli_finish(cli, &answer);
}

#define DATA_OPTIONS \
	{ "--pg-advertise", "HOST[:PORT]", \
	    .help = "address at which standbys and clients reach the new " \
	    "PostgreSQL server (default port: 5432)" }, \
	{ "--data-dir", "DIR", .help = "the data directory on the new host" }, \
	{ "--adopt", "DIR", \
	    .help = "copy nothing, and take over the standby in this " \
	    "directory" }, \
	{ "--observe", "DIR", \
	    .help = "copy nothing, and monitor the standby in this directory " \
	    "without managing it" }, \
	{ "--replace", \
	    .help = "move an existing, stopped data directory aside" }, \
	{ "--wal-dir", "DIR", \
	    .help = "keep the standby's WAL in this directory" }, \
	{ "--tablespace-mapping", "OLD=NEW", .kind = VALUE_PAIR, \
	    .repeatable = true, \
	    .help = "relocate the tablespace in directory OLD to NEW" }, \
	{ "--source", "auto|NODE|backup|command", .kind = VALUE_WORD, \
	    .help = "where the data comes from (default: the setting " \
	    "clone_source; auto is a standby with little lag, or the primary)" }, \
	{ "--max-rate", "RATE", \
	    .help = "maximum transfer rate per second, such as 32M or 512k" }, \
	{ "--compress", "zstd|gzip|none", .kind = VALUE_WORD, \
	    .help = "compress the base backup in transit (default: none)" }, \
	{ "--verify", .help = "verify every copied byte against the backup " \
	    "manifest" }

static const struct option_rule join_options[] = {
	{ "--advertise", "HOST[:PORT]",
	    .help = "address at which other agents reach this host (default: "
	    "the one from which it reaches them)" },
	{ "--conf", "KEY=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "set a key in this host's failoverd.conf" },
	DATA_OPTIONS,
	{ 0 }
};

const struct cli_command command_join = {
	.name = "join",
	.run = cmd_join,
	.usage = "TOKEN|FILE|- [options]",
	.help = "make this host a member, with a token from \"invite\"",
	.example = "join token.txt --timeout 30min",
	.about = "Run it as the PostgreSQL user. Other users of the host can see "
	    "a command line, so the token may also be in a file, or with \"-\" "
	    "on standard input. If the command fails, its changes are undone.",
	.options = join_options,
	.args_min = 1,
	.args_max = 1,
	.first = "FILE",
};

static const struct option_rule clone_standby_options[] = {
	{ "--name", "NAME", .kind = VALUE_WORD,
	    .help = "name of the standby (default: the first label of HOST)" },
	{ "--accept-host-key", "SHA256:...",
	    .help = "SSH host key to accept if known_hosts has none" },
	{ "--advertise", "HOST[:PORT]",
	    .help = "address at which other agents reach the standby (default "
	    "port: 7432)" },
	{ "--conf", "KEY=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "set a key in the standby's failoverd.conf" },
	{ "--site", "NAME", .help = "the site of the standby" },
	{ "--replace-node",
	    .help = "replace a permanently lost member of the same name" },
	{ "--cancel", "JOB",
	    .help = "cancel the job that adds a standby, and undo its work" },
	{ "--dry-run",
	    .help = "only check whether the host can run a standby" },
	DATA_OPTIONS,
	{ "--via", "direct|ssh", .kind = VALUE_WORD,
	    .help = "transfer the base backup directly (default) or "
	    "through SSH" },
	{ 0 }
};

const struct cli_command command_clone_standby = {
	.name = "clone-standby",
	.run = cmd_clone_standby,
	.usage = "[USER@]HOST[:PORT] [--name NAME] [options]",
	.help = "set up a standby on a new host, over SSH",
	.example = "clone-standby n2.example.org --name n2",
	.about = "The host needs PostgreSQL, failoverd and the authorized_keys "
	    "line that \"init\" printed. ^C only stops waiting; \"failoverctl "
	    "jobs\" shows the progress. If the job fails before the new "
	    "standby is streaming, all changes are undone.",
	.options = clone_standby_options,
	.args_max = 1,
};

static const struct option_rule add_witness_options[] = {
	{ "--name", "NAME", .kind = VALUE_WORD,
	    .help = "name of the witness (default: the first label of HOST)" },
	{ "--accept-host-key", "SHA256:...",
	    .help = "SSH host key to accept if known_hosts has none" },
	{ "--advertise", "HOST[:PORT]",
	    .help = "address at which other agents reach the witness (default "
	    "port: 7432)" },
	{ "--conf", "KEY=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .help = "set a key in the witness's failoverd.conf" },
	{ "--site", "NAME", .help = "the site of the witness" },
	{ "--replace-node",
	    .help = "replace a permanently lost member of the same name" },
	{ "--cancel", "JOB",
	    .help = "cancel the job that adds a witness, and undo its work" },
	{ "--dry-run",
	    .help = "only check whether the host can run a witness" },
	{ 0 }
};

const struct cli_command command_add_witness = {
	.name = "add-witness",
	.run = cmd_add_witness,
	.usage = "[USER@]HOST[:PORT] [--name NAME] [options]",
	.help = "set up a witness, an agent without PostgreSQL, over SSH",
	.example = "add-witness w1.example.org --name w1",
	.about = "With two data nodes and a witness, the cluster survives the "
	    "failure of any one node. The host needs failoverd and the "
	    "authorized_keys line that \"init\" printed, but not PostgreSQL. "
	    "If the job fails before the witness has joined, all changes are "
	    "undone.",
	.options = add_witness_options,
	.args_max = 1,
};
