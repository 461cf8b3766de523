/*
 * cmd_config.c - config: the settings of the cluster.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../argument.h"
#include "../config/config_change.h"
#include "core/settings.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "net/control.h"

/* What would change, one line a setting. */
static int
say_changes(struct cli *cli, struct answer *answer)
{
	json_t *changes, *change;
	size_t i;

	if (answer->exit != EXIT_DONE || cli->json)
		return cli_finish(cli, answer);
	changes = config_preview_read(answer_data(answer)).changes;
	if (json_array_size(changes) == 0)
		printf("Nothing would change.\n");
	json_array_foreach(changes, i, change) {
		const struct config_difference row =
		    config_difference_read(change);

		printf("%s would change from %s to %s.\n", row.name, row.from,
		    row.to);
	}
	return cli_finish(cli, answer);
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
		return fail(errmsg, "argument \"%.100s\" is not of the form "
		    "NAME=VALUE", word);
	snprintf(form, sizeof(form), "%.100s=%.300s", word, next);
	return fail(errmsg, "argument \"%.100s\" is not of the form "
	    "NAME=VALUE; write %s", word,
	    typed_quote(form, pasted, sizeof(pasted)));
}

/* In a value of PostgreSQL's, double quotes mean something. */
static int
add_parameter(json_t *values, const char *name, const char *value, char *errmsg)
{
	const json_t *before = json_object_get(values, name);
	SCOPED_FREE char *bare = allocate_text(value);
	json_t *text = json_string(bare[0] == '\'' ?
	    typed_bare(bare) : bare);
	const bool twice = before != NULL && !json_equal(before, text);

	if (json_object_set_new(values, name, text) != 0)
		return fail(errmsg, "\"%s\" is not valid UTF-8", name);
	return twice ? fail(errmsg, "\"%s\" is given twice, with different "
	    "values", name) : 0;
}

/* Turns "32 m" into "32MB".  The coordinator refuses an invalid value. */
static const char *
setting_plain(const char *name, const char *value, char out[SETTING_TEXT_MAX])
{
	char errmsg[ERRMSG_MAX];
	int64_t number;

	return settings_parse(name, value, &number, errmsg) == 0 ?
	    settings_format(name, number, out) : value;
}

/*
 * Sorts the arguments into failoverd's own settings and PostgreSQL's parameters;
 * null unsets.  -1 is a usage error, in errmsg.
 */
static int
read_changes(const struct cli *cli, bool set, json_t *own, json_t *parameters,
    char *errmsg)
{
	char name[CONFIGURATION_NAME_MAX + 2], text[SETTING_TEXT_MAX];
	const char *word, *value;
	bool is_own;
	unsigned i;

	for (i = 2; (word = cli_argument(cli, i)) != NULL; i++) {
		if (set && (strchr(word, '=') == NULL || word[0] == '='))
			return refuse_word(cli, i, errmsg);
		value = argument_split(word, name, sizeof(name));
		is_own = config_is_own_setting(name);
		if (!set && (strchr(word, '=') != NULL || json_object_set_new(
		    is_own ? own : parameters, name, json_null()) != 0))
			return fail(errmsg, "\"%.100s\" is not the name of a "
			    "setting", word);
		if (is_own && cli_has(cli, "--node"))
			return fail(errmsg, "%s is a cluster-wide setting and "
			    "cannot be used with --node", name);
		if (set && (is_own ? argument_add(own, name, setting_plain(name,
		    value, text), errmsg) :
		    add_parameter(parameters, name, value, errmsg)) != 0)
			return -1;
	}
	return 0;
}

static int
change_own(struct cli *cli, json_t *own)
{
	const bool dry_run = cli_has(cli, "--dry-run");
	struct config_change change = { .cli = cli };
	struct answer answer = { 0 };

	config_set_own(&change, own);
	change.own.dry_run = dry_run;
	cli_call(cli, "config-set", config_set_json(&change.own),
	    dry_run ? NULL : "config show", &answer);
	config_close(&change);
	return dry_run ? say_changes(cli, &answer) : cli_finish(cli,
	    &answer);
}

static int
change_parameters(struct cli *cli, bool set, json_t *own, json_t *parameters)
{
	const char *node = cli_value(cli, "--node");
	struct config_change change;
	int result = config_open(&change, cli, false);

	/* The values of a node that was removed can still be unset. */
	if (result == 0 && node != NULL && (set ||
	    configuration_scope(change.next, "settings", node) == NULL))
		result = config_check_node(&change, node, false);
	if (result == 0)
		config_set_own(&change, own);
	if (result == 0)
		result = config_set_parameters(&change, node != NULL ? node :
		    CONFIGURATION_ALL, parameters);
	return config_finish(&change, result);
}

static int
change(struct cli *cli, bool set)
{
	json_auto_t *own = json_object();
	json_auto_t *parameters = json_object();
	char errmsg[ERRMSG_MAX];

	if (read_changes(cli, set, own, parameters, errmsg) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	if (json_object_size(parameters) == 0)
		return change_own(cli, own);
	return change_parameters(cli, set, own, parameters);
}

static int
cmd_config(struct cli *cli)
{
	const unsigned count = cli->options.count - 2;
	const char *needs = NULL;
	char verb[16], name[64];

	typed_word(cli_argument(cli, 1), verb, sizeof(verb));
	if (strcmp(verb, "show") == 0)
		return config_show(cli, false);
	if (strcmp(verb, "diff") == 0) {
		if (count == 0 || !config_is_own_setting(typed_key(
		    cli_argument(cli, 2), name, sizeof(name))))
			return config_show(cli, true);
		needs = "accepts only names of PostgreSQL parameters";
	} else if (strcmp(verb, "set") == 0 || strcmp(verb, "unset") == 0) {
		if (count > 0)
			return change(cli, strcmp(verb, "set") == 0);
		needs = "needs at least one setting";
	} else if (strcmp(verb, "export") == 0) {
		if (count == 0)
			return config_export(cli);
		needs = "takes no argument, and writes to standard output";
	} else if (strcmp(verb, "apply") == 0) {
		if (count == 1)
			return config_apply(cli);
		needs = "needs one file name, or \"-\" for standard input";
	} else if (strcmp(verb, "share") == 0) {
		if (count == 1)
			return config_share(cli);
		needs = "needs the name of one node";
	} else if (strcmp(verb, "tune") == 0) {
		if (count == 0)
			return config_tune(cli);
		needs = "takes no argument";
	}
	return needs != NULL ?
	    cli_fail(cli, EXIT_USAGE_ERROR, NULL, "\"failoverctl config %s\" "
	    "%s", verb, needs) :
	    cli_fail(cli, EXIT_USAGE_ERROR, NULL, "unknown subcommand \"config "
	    "%s\"",
	    verb);
}

static void
complete_config(struct cli *cli)
{
	if (typed_is(cli_argument(cli, 1), "apply"))
		complete_choices(cli, "FILE");
	else if (typed_is(cli_argument(cli, 1), "share"))
		complete_choices(cli, "NODE");
	else if (!typed_is(cli_argument(cli, 1), "tune"))
		complete_names(cli, "config-show", "settings");
}

static const struct option_rule config_options[] = {
	{ "--node", "NODE", .kind = VALUE_WORD, .only = "set|unset",
	    .help = "change a PostgreSQL parameter only on the given node" },
	{ "--force", .only = "set|unset|apply|tune",
	    .help = "go on if commits would wait, or tune misses a node" },
	{ "--dry-run", .only = "set|unset|apply|share|tune",
	    .help = "only show what would change" },
	{ 0 }
};

const struct cli_command command_config = {
	.name = "config",
	.run = cmd_config,
	.usage = "show|diff|set|unset|export|apply|share|tune [ARG...]",
	.help = "show or change failoverd and PostgreSQL settings",
	.example = "config set work_mem=32MB",
	.about = "\"set NAME=VALUE\" and \"unset NAME\" change one or more "
	    "failoverd settings or PostgreSQL parameters. \"show\" lists all "
	    "settings, or the named ones; \"diff\" lists those that have been "
	    "changed. \"export\" prints the configuration as a file, and "
	    "\"apply FILE\" applies such a file. \"share NODE\" copies the "
	    "values and rules that were changed by hand on that node to all "
	    "nodes. \"tune\" proposes memory and checkpoint settings. "
	    "See failover-configuration(7).",
	.options = config_options,
	.synonyms = (const struct synonym[]){
		{ "edit-config", "config set NAME=VALUE" },
		{ "show-config", "config show" },
		{ 0 }
	},
	.args_min = 1,
	.args_max = ARGUMENTS_ANY,
	.first = "show|diff|set|unset|export|apply|share|tune",
	.complete = complete_config,
};
