/*
 * config_apply.c - config export and config apply, which write and read the
 * whole configuration as one file.  Applying a file that was just exported
 * changes nothing.
 */
#include <stdlib.h>
#include <string.h>

#include "config_change.h"
#include "configuration/configuration_file.h"
#include "core/settings.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "net/control.h"

/*
 * Returns true for archive_command and restore_command while backups are set
 * up, because the backup setup then controls these two settings.
 */
static bool
belongs_to_backups(const struct config_change *change, const char *name)
{
	return change->state.has_repository &&
	    (strcmp(name, "archive_command") == 0 ||
		strcmp(name, "restore_command") == 0);
}

/*
 * Returns those of failoverd's own settings that differ from their defaults, or
 * NULL if the request fails.
 */
static json_t *
own_settings(struct config_change *change)
{
	json_t *values, *row;
	size_t i;

	if (config_ask(change, NULL, "config-show", NULL) != 0)
		return NULL;
	values = json_object();
	json_array_foreach(config_listing_read(answer_data(&change->answer))
			       .settings,
	    i, row) {
		const struct config_row one = config_row_read(row);

		if (strcmp(one.value, one.default_value) != 0 &&
		    !belongs_to_backups(change, one.name))
			json_object_set_new(values, one.name,
			    json_string(one.value));
	}
	return values;
}

/* ---- export ---- */

/* Prints one section of the exported file, and frees text. */
static void
print_section(const char *title, const char *node, char *text)
{
	printf("\n[%s%s%s]\n%s", title, node[0] != '\0' ? " " : "", node,
	    text != NULL ? text : "");
	free(text);
}

static char *
lines_of(json_t *values)
{
	struct text_buffer out = { 0 };

	postgres_put_settings(&out, values);
	return text_finish(&out, NULL);
}

int
config_export(struct cli *cli)
{
	struct config_change change;
	json_t *own = NULL, *values;
	const char *scope;
	int ident;

	if (cli->json)
		return cli_fail(cli, EXIT_USAGE_ERROR,
		    "Use \"failoverctl config show --format json\".",
		    "\"failoverctl config export\" does not support --format "
		    "json");
	if (config_open(&change, cli, true) == 0 &&
	    config_check_same_rules(&change, false) == 0 &&
	    config_check_same_rules(&change, true) == 0)
		own = own_settings(&change);
	if (own == NULL)
		return config_finish(&change, -1);
	cli_protect_output();
	printf(
	    "# The configuration of cluster %s, for \"failoverctl config "
	    "apply\".\n"
	    "# Passwords in values and rules are not masked here.\n",
	    change.state.cluster);
	print_section("failoverd", "", lines_of(own));
	print_section("postgresql", "",
	    lines_of(configuration_scope(change.next, "settings",
		CONFIGURATION_ALL)));
	json_object_foreach(json_object_get(change.next, "settings"), scope,
	    values)
		if (strcmp(scope, CONFIGURATION_ALL) != 0)
			print_section("postgresql", scope, lines_of(values));
	for (ident = 0; ident < 2; ident++)
		print_section(RULES_FILE(ident), "",
		    config_rules_of(&change, change.reference, ident));
	json_decref(own);
	config_close(&change);
	return EXIT_DONE;
}

/* ---- apply ---- */

/*
 * Unsets every setting that the cluster has but the file omits, because each
 * section of the file is a complete list.
 */
static void
unset_others(json_t *wanted, json_t *present)
{
	const char *name;
	json_t *value;

	json_object_foreach(present, name, value)
		if (json_object_get(wanted, name) == NULL)
			json_object_set_new(wanted, name, json_null());
}

static int
complete_sections(struct config_change *change, json_t *file)
{
	json_t *scopes = json_child(file, "settings"), *values;
	const bool all = json_object_get(scopes, CONFIGURATION_ALL) != NULL;
	const char *name;

	json_object_foreach(json_object_get(change->next, "settings"), name,
	    values)
		if (all || json_object_get(scopes, name) != NULL)
			unset_others(json_child(scopes, name), values);
	if (json_object_get(file, "failoverd") != NULL) {
		values = own_settings(change);
		if (values == NULL)
			return -1;
		unset_others(json_object_get(file, "failoverd"), values);
		json_decref(values);
	}
	json_object_foreach(json_object_get(file, "loose"), name, values)
		json_object_set(config_is_own_setting(name) ?
			json_child(file, "failoverd") :
			json_child(scopes, CONFIGURATION_ALL),
		    name, values);
	return 0;
}

static int
apply_settings(struct config_change *change, json_t *scopes)
{
	const char *scope;
	json_t *values;

	json_object_foreach(scopes, scope, values) {
		/*
		 * The settings of a removed node may be kept for its
		 * replacement.  A node named in the file therefore has to be a
		 * member only if the cluster has no settings for it yet.
		 */
		if (strcmp(scope, CONFIGURATION_ALL) != 0 &&
		    configuration_scope(change->next, "settings", scope) ==
			NULL &&
		    config_object(change,
			config_check_node(change, scope, false), NULL) != 0)
			continue;
		if (config_set_parameters(change, scope, values) != 0)
			return -1;
	}
	return 0;
}

static int
apply_rules(struct config_change *change, const json_t *file, bool ident)
{
	SCOPED_FREE char *text = json_to_bytes(json_object_get(file,
	    RULES_FILE(ident)));

	if (text != NULL &&
	    (config_check_same_rules(change, ident) != 0 ||
		config_tidy_rules(change, ident, text) != 0 ||
		config_set_rules(change, ident, text) != 0))
		return -1;
	return 0;
}

int
config_apply_file(struct config_change *change, json_t *file)
{
	if (complete_sections(change, file) != 0)
		return -1;
	config_set_own(change, json_object_get(file, "failoverd"));
	if (apply_settings(change, json_object_get(file, "settings")) != 0)
		return -1;
	for (int ident = 0; ident < 2; ident++)
		config_object(change, apply_rules(change, file, ident), NULL);
	return 0;
}

int
config_apply(struct cli *cli)
{
	const char *path = cli_argument(cli, 2);
	char errmsg[ERRMSG_MAX];
	SCOPED_FREE char *text = configuration_file_read(path, errmsg);
	struct config_change change;
	json_auto_t *file = NULL;
	json_t *one;
	int result;
	size_t i;

	if (text == NULL)
		return cli_fail(cli, EXIT_REFUSED, NULL, "%s", errmsg);
	file = configuration_file_parse(path, text);
	if (json_object_size(file) == 0)
		return cli_fail(cli, EXIT_REFUSED,
		    "Start from the output of failoverctl config export.",
		    "file \"%s\" has no settings and no sections", path);
	result = config_open(&change, cli, true);
	change.from_file = true;
	json_array_extend(change.notes, json_object_get(file, "notes"));
	json_array_foreach(json_object_get(file, "errors"), i, one) {
		config_refuse(&change, "Nothing was changed.", "%s",
		    json_string_value(one));
		config_object_without_advice(&change, NULL);
	}
	if (result == 0)
		result = config_apply_file(&change, file);
	return config_finish(&change, result);
}

/* ---- failoverd's own settings ---- */

/*
 * Returns true if the settings profile that is chosen in values changes the
 * named setting.  Such a setting must not be unset, because the agent unsets
 * settings after it has set the others, which would undo the profile.
 */
static bool
is_set_by_profile(const json_t *values, const char *name)
{
	const struct setting_row *row = setting_named(name);
	struct settings profile;
	char errmsg[ERRMSG_MAX];

	settings_init(&profile);
	(void)settings_set_profile(&profile, json_text(values, "profile"),
	    errmsg);
	return row != NULL && !setting_is_default(row, &profile);
}

void
config_set_own(struct config_change *change, json_t *values)
{
	const char *name;
	json_t *value;

	if (json_object_size(values) > 0)
		change->own = (struct config_set){ .set = json_object(),
			.unset = json_array() };
	json_object_foreach(values, name, value) {
		if (belongs_to_backups(change, name))
			config_object(change,
			    config_refuse(change, NULL,
				"%s is controlled by the backup setup until "
				"you "
				"run \"failoverctl backup off\"",
				name),
			    NULL);
		else if (json_is_string(value))
			json_object_set(change->own.set, name, value);
		else if (!is_set_by_profile(values, name))
			json_array_append_new(change->own.unset,
			    json_string(name));
	}
}
