/*
 * cmd_support.c - support-bundle: what somebody else needs to help.
 *
 * Collects what the agents say of the cluster, and of every node that answers
 * its log, configuration and own view.  Each agent takes out the secrets of
 * its node, this program those of this one; a node that is silent is named.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "../bundle.h"
#include "../cli.h"
#include "configuration/configuration_messages.h"
#include "host/support.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/harmless.h"
#include "lib/owner.h"
#include "lib/text_buffer.h"
#include "membership/node_defaults.h"
#include "net/control.h"

#define FILE_MAX	(4 * 1024 * 1024)	/* of a log file: its end */

struct support {
	struct cli *cli;
	struct bundle *bundle;
	struct secrets *secrets;
	struct conf conf;
	struct text_buffer contents;	/* the entry that lists the others */
	unsigned hidden;
	json_t *missing;		/* names of nodes */
};

static void
add(struct support *s, const char *name, const char *text, size_t len,
    unsigned hidden)
{
	int found = bundle_add(s->bundle, name, text, len);

	if (found > 0)
		hidden += (unsigned)found;
	text_add(&s->contents, "%s: %zu bytes", name, len);
	if (hidden > 0)
		text_add(&s->contents, ", %u secrets removed", hidden);
	text_end_line(&s->contents);
	s->hidden += hidden;
}

static void
add_json(struct support *s, const char *name, const json_t *object)
{
	char *text = json_dumps(object, JSON_INDENT(1) | JSON_ENCODE_ANY);

	if (text != NULL)
		add(s, name, text, strlen(text), 0);
	free(text);
}

/* ---- of a node ---- */

/* One request; the answer is there either way. */
static int
ask_node(struct support *s, const char *node, const char *file,
    json_int_t from, struct answer *answer)
{
	return cli_call(s->cli, "support", json_pack("{s:s,s:s,s:I}", "node",
	    node, "file", file, "from", from), NULL, answer);
}

static void
add_node_file(struct support *s, const char *node, const char *file)
{
	SCOPED_ANSWER struct answer answer = { 0 };
	const char *text;
	char name[128];

	snprintf(name, sizeof(name), "%s/%s", node, file);
	if (ask_node(s, node, file, 0, &answer) == EXIT_DONE) {
		text = json_text_or(answer_data(&answer), "text", NULL);
		if (text != NULL)
			add(s, name, text, strlen(text),
			    (unsigned)json_number_of(answer_data(&answer),
				"hidden"));
	} else
		text_add(&s->contents, "%s: not included: %s\n", name,
		    answer_text(&answer));
}

/* Its last lines, piece by piece; false: the node does not answer. */
static bool
add_node_log(struct support *s, const char *node)
{
	json_int_t from = 0, next;
	SCOPED_ANSWER struct answer answer = { 0 };
	unsigned hidden = 0;
	char name[128], *all;
	const char *text;
	bool more = true;
	struct text_buffer lines = { 0 };

	while (more && ask_node(s, node, "recent.log", from,
	    &answer) == EXIT_DONE) {
		const json_t *data = answer_data(&answer);

		text = json_string_value(json_object_get(data, "text"));
		next = json_number_of(data, "next");
		hidden += (unsigned)json_number_of(data, "hidden");
		more = text != NULL && text[0] != '\0' && next > from;
		if (more)
			text_add(&lines, "%s", text);
		from = next;
	}
	if ((all = text_finish(&lines, NULL)) == NULL)
		return false;
	if (more)
		text_add(&s->contents, "%s: %s, %s\n", node, from == 0 ?
		    "MISSING" : "log is incomplete", answer_text(&answer));
	snprintf(name, sizeof(name), "%s/recent.log", node);
	if (from != 0)
		add(s, name, all, lines.len, hidden);
	free(all);
	return from != 0;
}

static void
add_own_file(struct support *s, const char *file)
{
	char name[128], *text;
	const bool has_changed = owner_assume_agent(s->conf.state_dir);
	size_t len;

	snprintf(name, sizeof(name), "%s/%s", s->conf.node, file);
	text = support_read(&s->conf, file, FILE_MAX, &len);
	owner_return(has_changed);
	if (text != NULL)
		add(s, name, text, len, 0);
	else
		text_add(&s->contents, "%s: not included: %s\n", name,
		    strerror(errno));
	free(text);
}

/*
 * Under systemd the log is there, also that of an agent that cannot start.  The unit
 * also has PostgreSQL's log if that goes to syslog, so our programs are named.
 */
static void
add_journal(struct support *s)
{
	static const char *const argv[] = { "journalctl", "--unit=failoverd*",
		"--identifier=systemd", "--identifier=failoverd",
		"--identifier=failover-ip", "--identifier=prepare-host",
		"--identifier=reboot-step",
		"--lines=20000", "--no-pager", "--quiet", NULL };
	char name[128], *output[2], errmsg[ERRMSG_MAX];

	snprintf(name, sizeof(name), "%s/journal.log", s->conf.node);
	if (child_capture(argv, output, errmsg) >= 0 && output[0][0] != '\0')
		add(s, name, output[0], strlen(output[0]), 0);
	free(output[0]);
	free(output[1]);
}

static void
add_node(struct support *s, const char *node)
{
	struct answer answer = { 0 };
	char name[128];
	const char *file;
	unsigned i;

	if (!add_node_log(s, node)) {
		json_array_append_new(s->missing, json_string(node));
		return;
	}
	if (ask_node(s, node, "status.json", 0, &answer) == EXIT_DONE) {
		snprintf(name, sizeof(name), "%s/status.json", node);
		add_json(s, name, json_object_get(answer_data(&answer),
		    "status"));
	}
	answer_clear(&answer);
	for (i = 0; (file = support_file(i)) != NULL; i++)
		if (strcmp(node, s->conf.node) != 0)
			add_node_file(s, node, file);
}

/* ---- all of it ---- */

static void
hide_commands(struct support *s, const struct answer *listing)
{
	json_t *rows = config_listing_read(answer_data(listing)).settings, *row;
	char room[HARMLESS_SIZE];
	size_t i;

	json_array_foreach(rows, i, row) {
		const struct config_row one = config_row_read(row);
		const char *shown = harmless_setting(one.name, one.value, room);

		if (strcmp(shown, one.value) == 0)
			continue;
		secrets_learn_command(s->secrets, one.value);
		MESSAGE_SET(config_row, row, value, shown);
		s->hidden++;
	}
}

/* What the agent answers, its errors too; of status the names of the nodes. */
static json_t *
add_answers(struct support *s)
{
	/* The settings come first, because they tell what else to hide. */
	static const char *const commands[] = { "config-show", "ping", "status",
		"explain", "events", "history", "jobs", "check" };
	json_t *nodes = json_array();
	SCOPED_ANSWER struct answer answer = { 0 };
	char name[64];
	size_t i;

	for (i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		cli_call(s->cli, commands[i], NULL, NULL, &answer);
		if (i == 0)
			hide_commands(s, &answer);
		snprintf(name, sizeof(name), "%s.json", commands[i]);
		add_json(s, name, answer.object);
		if (strcmp(commands[i], "status") == 0)
			json_array_extend(nodes, json_object_get(answer_data(
			    &answer), "nodes"));
	}
	return nodes;
}

static void
collect(struct support *s)
{
	json_t *nodes = add_answers(s), *node;
	const char *file;
	size_t i;

	/* Of this node also without its agent. */
	for (i = 0; (file = support_file((unsigned)i)) != NULL; i++)
		add_own_file(s, file);
	add_journal(s);
	if (json_array_size(nodes) == 0)
		add_node(s, s->conf.node);
	json_array_foreach(nodes, i, node)
		add_node(s, json_string_value(json_object_get(node, "name")));
	json_decref(nodes);
}

static void
default_name(const struct support *s, char *name, size_t size)
{
	char stamp[32] = "";

	clock_local_text(stamp, sizeof(stamp), "%Y%m%d-%H%M%S", time(NULL));
	snprintf(name, size, "failoverd-%s-%s-%s.tar", s->conf.cluster,
	    s->conf.node, stamp);
}

static int
report(struct support *s, const char *file)
{
	struct answer answer = { 0 };
	json_t *name;
	size_t i;

	if (s->cli->json) {
		answer_set(&answer, EXIT_DONE, NULL, "%s", file);
		json_object_set_new(answer.object, "data", json_pack(
		    "{s:s,s:O,s:i}", "file", file, "missing", s->missing,
		    "hidden", (int)s->hidden));
		return cli_finish(s->cli, &answer);
	}
	printf("%s\n"
	    "%u secrets were removed; review the archive before you share it\n",
	    file, s->hidden);
	fflush(stdout);
	json_array_foreach(s->missing, i, name)
		cli_note("%s is missing from the archive because its agent "
		    "does not answer; run \"failoverctl support-bundle\" on "
		    "that node too", json_string_value(name));
	return EXIT_DONE;
}

static int
cmd_support_bundle(struct cli *cli)
{
	const char *file = cli_value(cli, "--output");
	struct support s = { .cli = cli };
	char name[256], errmsg[ERRMSG_MAX] = "";
	int result = EXIT_REFUSED;
	bool has_changed;

	if (conf_load(&s.conf, conf_default_path(
	    cli_value(cli, "-c")), NULL, errmsg) != 0)
		return cli_fail(cli, EXIT_BAD_CONFIG, "The configuration file "
		    "is needed to find the secrets that must be removed. "
		    "Specify it with -c.",
		    "%s", errmsg);
	/* A machine that is not a member may have stored no name yet. */
	(void)node_defaults_fill(&s.conf, NULL, 0, errmsg);
	if (file == NULL) {
		default_name(&s, name, sizeof(name));
		file = name;
	}
	has_changed = owner_assume_agent(s.conf.state_dir);
	s.secrets = secrets_learn(&s.conf, errmsg);
	owner_return(has_changed);
	if (s.secrets == NULL)
		return cli_fail(cli, EXIT_REFUSED, "Run this command as root "
		    "or as the agent's user.", "%s", errmsg);
	s.bundle = bundle_open(file, "failoverd-support", s.secrets, errmsg);
	if (s.bundle != NULL) {
		s.missing = json_array();
		collect(&s);
		bundle_add(s.bundle, "CONTENTS", s.contents.text,
		    s.contents.len);
		free(s.contents.text);
		if (bundle_close(s.bundle, errmsg) == 0)
			result = report(&s, file);
		json_decref(s.missing);
	}
	secrets_free(s.secrets);
	return result == EXIT_DONE ? EXIT_DONE : cli_fail(cli, EXIT_REFUSED,
	    "Specify another file with --output.", "%s", errmsg);
}

static const struct option_rule support_bundle_options[] = {
	{ "--output", "FILE", .letter = "-o",
	    .help = "the archive to write (default: "
	    "failoverd-CLUSTER-NODE-DATE.tar)" },
	{ 0 }
};

const struct cli_command command_support_bundle = {
	.name = "support-bundle",
	.run = cmd_support_bundle,
	.usage = "[--output FILE]",
	.help = "collect logs and configuration, without secrets",
	.example = "support-bundle --output sales.tar",
	.about = "Writes a tar archive with the state of the cluster as the "
	    "agents report it, and the configuration and recent log lines of "
	    "every reachable node. Keys and passwords are removed, and so is "
	    "every word of a command that is not known to be harmless.",
	.options = support_bundle_options,
};
