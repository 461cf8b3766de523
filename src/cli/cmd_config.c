/*
 * cmd_config.c - config: the settings of the cluster.
 */
#include <stdio.h>
#include <string.h>

#include "argument.h"
#include "cli.h"
#include "control.h"
#include "fail.h"
#include "setting.h"
#include "typed.h"

static bool
is_named(const struct cli *cli, const json_t *setting)
{
	const char *name = json_string_value(json_object_get(setting, "name"));
	char wanted[64];
	unsigned i;

	for (i = 2; cli_argument(cli, i) != NULL; i++)
		if (name != NULL && strcmp(typed_key(cli_argument(cli, i),
		    wanted, sizeof(wanted)), name) == 0)
			return true;
	return i == 2;
}

/* The first name given that no setting has; NULL: there is none. */
static const char *
unknown_name(const struct cli *cli, const json_t *settings)
{
	const char *wanted, *name;
	const json_t *setting;
	char key[64];
	unsigned n;
	size_t i;

	for (n = 2; (wanted = cli_argument(cli, n)) != NULL; n++) {
		json_array_foreach(settings, i, setting) {
			name = json_string_value(json_object_get(setting,
			    "name"));
			if (name != NULL && strcmp(name, typed_key(wanted,
			    key, sizeof(key))) == 0)
				break;
		}
		if (i == json_array_size(settings))
			return wanted;
	}
	return NULL;
}

/* Leaves those that were asked for; -1 when one of them is none. */
static int
choose(const struct cli *cli, struct answer *answer, bool changed_only)
{
	json_t *settings = json_object_get(answer_data(answer), "settings");
	const char *unknown = unknown_name(cli, settings);
	json_t *chosen, *setting;
	size_t i;

	if (unknown != NULL) {
		answer_set(answer, EXIT_USAGE_ERROR, "Run \"failoverctl config "
		    "show\" for all of them.", "\"%.100s\" is not the name of "
		    "a setting", unknown);
		return -1;
	}
	chosen = json_array();
	json_array_foreach(settings, i, setting)
		if (is_named(cli, setting) && (!changed_only ||
		    !json_equal(json_object_get(setting, "value"),
		    json_object_get(setting, "default"))))
			json_array_append(chosen, setting);
	json_object_set_new(answer_data(answer), "settings", chosen);
	return 0;
}

static int
show(struct cli *cli, bool changed_only)
{
	struct table_style style = cli_style(cli, stdout);
	struct answer answer;
	json_t *settings;

	if (cli_call(cli, "config-show", NULL, NULL, &answer) != EXIT_DONE ||
	    choose(cli, &answer, changed_only) == -1 || cli->json)
		return cli_finish(cli, &answer);
	settings = json_object_get(answer_data(&answer), "settings");
	if (json_array_size(settings) == 0)
		printf("Every setting has its default.\n");
	else
		table_settings(stdout, settings, &style);
	answer_clear(&answer);
	return EXIT_DONE;
}

/* What would change, one line a setting. */
static int
say_changes(struct cli *cli, struct answer *answer)
{
	json_t *changes, *change;
	size_t i;

	if (answer->exit != EXIT_DONE || cli->json)
		return cli_finish(cli, answer);
	changes = json_object_get(answer_data(answer), "changes");
	if (json_array_size(changes) == 0)
		printf("Nothing would change.\n");
	json_array_foreach(changes, i, change)
		printf("%s would change from %s to %s.\n",
		    json_string_value(json_object_get(change, "name")),
		    json_string_value(json_object_get(change, "from")),
		    json_string_value(json_object_get(change, "to")));
	answer_clear(answer);
	return EXIT_DONE;
}

/* "detect 2s" and "detect = 2s", as others write it. */
static int
refuse_word(const struct cli *cli, unsigned i, char *errmsg)
{
	const char *word = cli_argument(cli, i), *next = cli_argument(cli,
	    i + 1);
	char form[512], pasted[600];

	if (next != NULL && strcmp(next, "=") == 0)
		next = cli_argument(cli, i + 2);
	if (word[0] == '=' || next == NULL || strchr(next, '=') != NULL)
		return fail(errmsg, "\"%.100s\" is not NAME=VALUE", word);
	snprintf(form, sizeof(form), "%.100s=%.300s", word, next);
	return fail(errmsg, "\"%.100s\" is not NAME=VALUE; write %s", word,
	    typed_quote(form, pasted, sizeof(pasted)));
}

/* What is to be set and unset, or a usage error in errmsg. */
static int
read_changes(const struct cli *cli, bool set, json_t *values, json_t *names,
    char *errmsg)
{
	char name[64], text[SETTING_PLAIN_MAX];
	const char *word, *value;
	unsigned i;

	for (i = 2; (word = cli_argument(cli, i)) != NULL; i++) {
		if (set && (strchr(word, '=') == NULL || word[0] == '='))
			return refuse_word(cli, i, errmsg);
		if (!set && strchr(word, '=') != NULL)
			return fail(errmsg, "\"%.100s\" is not the name of a "
			    "setting", word);
		value = argument_split(word, name, sizeof(name));
		if (!set)
			json_array_append_new(names, json_string(name));
		else if (argument_add(values, name, setting_plain(name,
		    value, text), errmsg) != 0)
			return -1;
	}
	return 0;
}

static int
change(struct cli *cli, bool set)
{
	json_t *values = json_object(), *names = json_array();
	bool dry_run = cli_has(cli, "--dry-run");
	struct answer answer;
	char errmsg[ERRMSG_MAX];

	if (read_changes(cli, set, values, names, errmsg) != 0) {
		json_decref(values);
		json_decref(names);
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	}
	cli_call(cli, "config-set", json_pack("{s:o,s:o,s:b}", "set", values,
	    "unset", names, "dry_run", dry_run), dry_run ? NULL :
	    "config show", &answer);
	return dry_run ? say_changes(cli, &answer) : cli_finish(cli,
	    &answer);
}

static int
cmd_config(struct cli *cli)
{
	bool more = cli_argument(cli, 2) != NULL, changes;
	char verb[16];

	typed_word(cli_argument(cli, 1), verb, sizeof(verb));
	changes = strcmp(verb, "set") == 0 || strcmp(verb, "unset") == 0;
	if (strcmp(verb, "show") == 0)
		return show(cli, false);
	if (strcmp(verb, "diff") == 0 && !more)
		return show(cli, true);
	if (changes && more)
		return change(cli, strcmp(verb, "set") == 0);
	return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl config "
	    "--help\".", changes ? "config %s needs a setting" :
	    "there is no \"config %.100s\"", verb);
}

static void
complete_config(struct cli *cli)
{
	complete_names(cli, "config-show", "settings");
}

static const struct option_rule config_options[] = {
	{ "--dry-run", .only = "set|unset",
	    .help = "only show what would change" },
	{ 0 }
};

const struct command command_config = {
	.name = "config",
	.run = cmd_config,
	.usage = "show|diff|set|unset [NAME[=VALUE]...]",
	.help = "the settings of the cluster",
	.about = "show: every setting with its value, bounds and meaning. "
	    "diff: those that are not the default. set and unset change "
	    "several together; --dry-run says what would change. Settings of "
	    "one node are in failoverd.conf(5).",
	.options = config_options,
	.synonyms = (const struct synonym[]){
		{ "edit-config", "config set NAME=VALUE" },
		{ "show-config", "config show" },
		{ 0 }
	},
	.args_min = 1,
	.args_max = ARGUMENTS_ANY,
	.first = "show|diff|set|unset",
	.complete = complete_config,
};
