/*
 * cmd_clone.c - failoverctl clone-standby and add-witness: a new node on a
 * new host.
 *
 * Only turns the command line into a request; who connects where, and every
 * check, is the coordinator's.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli.h"
#include "conf.h"
#include "control.h"
#include "argument.h"
#include "typed.h"

#define PORT_SSH	"22"
#define USER_DEFAULT	"postgres"

/* What only a copy has a use for. */
#define NO_COPY	(OPTION_BIT(REPLACE) | OPTION_BIT(WAL_DIR) |		\
	OPTION_BIT(TABLESPACE_MAPPING) | OPTION_BIT(SOURCE) |		\
	OPTION_BIT(MAX_RATE) | OPTION_BIT(COMPRESS) | OPTION_BIT(VIA) |	\
	OPTION_BIT(VERIFY))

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
	if (at == text || (at != NULL &&
	    (size_t)(at - text) >= sizeof(target->user))) {
		snprintf(errmsg, ERRMSG_MAX,
		    "\"%.200s\" has no user name before \"@\"", text);
		return -1;
	}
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
	const char *given = cli->options.value[OPTION_NAME];
	size_t len = strcspn(target->host, ".");
	char label[ADDRESS_MAX_LEN + 1];

	name[0] = '\0';
	if (given != NULL) {
		if (typed_name(given, name) != 0) {
			snprintf(errmsg, ERRMSG_MAX, "\"%.200s\" cannot be "
			    "the name of a node: a lower case letter, then "
			    "at most 30 of a-z, 0-9 and \"-\"", given);
			return -1;
		}
		return 0;
	}
	snprintf(label, sizeof(label), "%.*s", (int)len, target->host);
	if (typed_name(label, name) == 0)
		return 0;
	snprintf(errmsg, ERRMSG_MAX,
	    "no name for the new node follows from \"%.200s\"",
	    target->host);
	return -1;
}

/* An option that is a key of the new node's failoverd.conf. */
static int
add_key(json_t *conf, const char *key, const char *value, char *errmsg)
{
	if (value == NULL)
		return 0;
	if (json_object_get(conf, key) != NULL) {
		snprintf(errmsg, ERRMSG_MAX,
		    "\"%s\" is given twice, by an option and by --conf", key);
		return -1;
	}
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
	size_t i;

	conf_init(&scratch);
	json_object_foreach(conf, key, value) {
		for (i = 0; i < sizeof(ours) / sizeof(*ours); i++)
			if (strcmp(key, ours[i]) == 0) {
				snprintf(errmsg, ERRMSG_MAX, "key \"%s\" is "
				    "set by %s itself", key,
				    cli->command->name);
				return -1;
			}
		if (witness && strncmp(key, "postgresql.", 11) == 0) {
			snprintf(errmsg, ERRMSG_MAX, "a witness runs no "
			    "PostgreSQL and has no key \"%.100s\"", key);
			return -1;
		}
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
	const char *const *value = cli->options.value;
	json_t *conf = argument_object(&cli->options.conf, errmsg);
	char agent[ADDRESS_MAX_LEN + 1], postgres[ADDRESS_MAX_LEN + 1];

	if (conf == NULL)
		return NULL;
	if (value[OPTION_ADVERTISE] != NULL && argument_address(
	    value[OPTION_ADVERTISE], PORT_AGENT, agent, errmsg) == -1)
		goto failed;
	if (value[OPTION_PG_ADVERTISE] != NULL && argument_address(
	    value[OPTION_PG_ADVERTISE], PORT_POSTGRES, postgres,
	    errmsg) == -1)
		goto failed;
	if (add_key(conf, "advertise", value[OPTION_ADVERTISE] != NULL ?
	    agent : NULL, errmsg) == -1 ||
	    add_key(conf, "postgresql.advertise",
	    value[OPTION_PG_ADVERTISE] != NULL ? postgres : NULL,
	    errmsg) == -1 ||
	    add_key(conf, "postgresql.data_dir", value[OPTION_DATA_DIR],
	    errmsg) == -1 ||
	    add_key(conf, "postgresql.data_dir", value[OPTION_ADOPT],
	    errmsg) == -1 ||
	    add_key(conf, "postgresql.data_dir", value[OPTION_OBSERVE],
	    errmsg) == -1 || check_keys(cli, conf, witness, errmsg) == -1)
		goto failed;
	return conf;
failed:
	json_decref(conf);
	return NULL;
}

/* How the data are to be copied, as clone_options.h has it. */
static json_t *
make_copy(const struct cli *cli, char *errmsg)
{
	static const struct { enum option option; const char *key; } texts[] = {
		{ OPTION_WAL_DIR, "wal_dir" }, { OPTION_SOURCE, "source" },
		{ OPTION_MAX_RATE, "max_rate" },
		{ OPTION_COMPRESS, "compress" }, { OPTION_VIA, "via" },
	};
	json_t *copy = json_object(), *mappings;
	const char *text;
	size_t i;

	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		text = cli->options.value[texts[i].option];
		if (text != NULL)
			json_object_set_new(copy, texts[i].key,
			    json_string(text));
	}
	mappings = argument_object(&cli->options.mapping, errmsg);
	if (mappings == NULL) {
		json_decref(copy);
		return NULL;
	}
	if (json_object_size(mappings) > 0)
		json_object_set(copy, "tablespaces", mappings);
	json_decref(mappings);
	if (cli_has(cli, OPTION_BIT(VERIFY)))
		json_object_set_new(copy, "verify", json_true());
	return copy;
}

/* ---- a host that is not known yet ---- */

#define ACCEPT	"--accept-host-key"

static void
put_word(FILE *out, const char *word)
{
	if (word[0] != '\0' && word[strspn(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789_-+=:,./@%")] == '\0') {
		fputs(word, out);
		return;
	}
	fputc('\'', out);
	for (; *word != '\0'; word++)
		if (*word == '\'')
			fputs("'\\''", out);
		else
			fputc(*word, out);
	fputc('\'', out);
}

/*
 * The command as it was typed, for a shell, without the option that is to be
 * added.  To be freed; NULL: it cannot be told.
 */
static char *
typed_command(void)
{
	FILE *file = fopen("/proc/self/cmdline", "re"), *out;
	char *text = NULL, *word = NULL;
	size_t size = 0, room = 0;
	bool skip = false;

	out = file != NULL ? open_memstream(&text, &size) : NULL;
	while (out != NULL && getdelim(&word, &room, '\0', file) > 0) {
		if (!skip && strncmp(word, ACCEPT, strlen(ACCEPT)) != 0) {
			if (ftell(out) > 0)
				fputc(' ', out);
			put_word(out, word);
		}
		skip = !skip && strcmp(word, ACCEPT) == 0;
	}
	free(word);
	if (file != NULL)
		fclose(file);
	if (out != NULL && fclose(out) != 0) {
		free(text);
		text = NULL;
	}
	return text;
}

/* The coordinator knows of the command only what the new node needs. */
static void
say_as_typed(struct answer *answer, const char *key, const char *command)
{
	const char *text = json_string_value(json_object_get(answer->object,
	    key));
	const char *end = text != NULL ? strstr(text, " " ACCEPT " ") : NULL;
	const char *begin = end;
	char *whole;

	if (end == NULL)
		return;
	while (begin > text && strncmp(begin, "failoverctl ", 12) != 0)
		begin--;
	if (begin == text || asprintf(&whole, "%.*s%s%s", (int)(begin - text),
	    text, command, end) < 0)
		return;
	json_object_set_new(answer->object, key, json_string(whole));
	free(whole);
}

/*
 * As ssh does: who sits there can compare the key.  True: it is the host's
 * own, and stands in args.
 */
static bool
ask_for_key(struct cli *cli, const struct target *target, json_t *args,
    struct answer *answer)
{
	static const char unknown[] = "unknown host ";
	const char *text = answer_text(answer), *key, *type;
	char question[512], fingerprint[128];

	key = strstr(text, " " ACCEPT " SHA256:");
	type = strstr(text, "it shows the ");
	if (!cli_is_asking(cli) || strncmp(text, unknown,
	    strlen(unknown)) != 0 || key == NULL || type == NULL ||
	    json_object_get(args, "accept_host_key") != NULL)
		return false;
	key += strlen(" " ACCEPT " ");
	snprintf(fingerprint, sizeof(fingerprint), "%.*s",
	    (int)strcspn(key, "\" "), key);
	type += strlen("it shows the ");
	snprintf(question, sizeof(question), "The host \"%.200s\" is not known "
	    "yet. It shows the %.*s key %s. Is that its own?", target->host,
	    (int)strcspn(type, " "), type, fingerprint);
	answer_clear(answer);
	if (cli_confirm(cli, question, answer) != 0)
		return false;
	json_object_set_new(args, "accept_host_key",
	    json_string(fingerprint));
	return true;
}

/* Takes args over. */
static int
call(struct cli *cli, const struct target *target, json_t *args,
    struct answer *answer)
{
	const char *look = cli_has(cli, OPTION_BIT(DRY_RUN)) ? NULL : "jobs";
	char *command;

	if (cli_call(cli, cli->command->name, json_incref(args), look,
	    answer) != EXIT_DONE && ask_for_key(cli, target, args, answer))
		cli_call(cli, cli->command->name, json_incref(args), look,
		    answer);
	json_decref(args);
	command = answer->exit != EXIT_DONE ? typed_command() : NULL;
	if (command != NULL) {
		say_as_typed(answer, "text", command);
		say_as_typed(answer, "hint", command);
	}
	free(command);
	return cli_finish(cli, answer);
}

/* A coordinator of before would pass over the option. */
static bool
is_too_old_to_observe(struct cli *cli)
{
	struct answer answer = { 0 };
	bool old;

	(void)cli_call(cli, "status", NULL, NULL, &answer);
	old = json_object_get(answer_data(&answer), "nodes") != NULL &&
	    json_object_get(answer_data(&answer), "observed") == NULL;
	answer_clear(&answer);
	return old;
}

static int
ask_for_node(struct cli *cli, bool witness)
{
	const char *fingerprint = cli->options.value[OPTION_ACCEPT_HOST_KEY];
	struct answer answer = { 0 };
	struct target target;
	char name[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];
	json_t *conf, *copy, *args;

	if (cli_has(cli, OPTION_BIT(CANCEL)))
		return cli_cancel(cli);
	if (cli_argument(cli, 1) == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "%s needs an argument: %s", cli->command->name,
		    cli->command->usage);
	if (parse_target(cli_argument(cli, 1), &target, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	if (choose_name(cli, &target, name, errmsg) == -1)
		return cli_fail(cli, EXIT_USAGE_ERROR, witness ?
		    "Give a name with --name, for example --name w1." :
		    "Give a name with --name, for example --name n2.", "%s",
		    errmsg);
	if (fingerprint != NULL && strncmp(fingerprint, "SHA256:", 7) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"ssh-keygen -lf "
		    "/etc/ssh/ssh_host_ed25519_key.pub\" on the new host to "
		    "see it.", "--accept-host-key needs a fingerprint that "
		    "begins with \"SHA256:\"");
	if (cli_has(cli, OPTION_BIT(ADOPT)) && cli_has(cli, NO_COPY))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--adopt copies "
		    "nothing: no option of a copy goes with it");
	if (cli_has(cli, OPTION_BIT(OBSERVE)) && cli_has(cli, NO_COPY |
	    OPTION_BIT(ADOPT)))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--observe leaves the "
		    "data as they are: no other option about them goes with it");
	if (cli_has(cli, OPTION_BIT(OBSERVE)) && is_too_old_to_observe(cli))
		return cli_fail(cli, EXIT_REFUSED, "Run failoverctl status --verbose to "
		    "see which.", "not every member runs this version of failoverd");
	conf = make_conf(cli, witness, errmsg);
	if (conf == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	copy = make_copy(cli, errmsg);
	if (copy == NULL) {
		json_decref(conf);
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	}
	args = json_pack("{s:s, s:i, s:s, s:s, s:o, s:o, s:b, s:b, s:b, s:b}",
	    "host", target.host, "port", target.port, "user", target.user,
	    "name", name, "conf", conf, "copy", copy, "replace",
	    cli_has(cli, OPTION_BIT(REPLACE)), "replace_node",
	    cli_has(cli, OPTION_BIT(REPLACE_NODE)), "dry_run",
	    cli_has(cli, OPTION_BIT(DRY_RUN)), "wait",
	    cli->wait);
	if (args == NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "the user name is not UTF-8");
	if (cli_has(cli, OPTION_BIT(ADOPT)))
		json_object_set_new(args, "adopt", json_true());
	if (cli_has(cli, OPTION_BIT(OBSERVE)))
		json_object_set_new(args, "observe", json_true());
	if (fingerprint != NULL)
		json_object_set_new(args, "accept_host_key",
		    json_string(fingerprint));
	return call(cli, &target, args, &answer);
}

int
cmd_clone_standby(struct cli *cli)
{
	return ask_for_node(cli, false);
}

int
cmd_add_witness(struct cli *cli)
{
	return ask_for_node(cli, true);
}
