/*
 * config_show.c - config show and config diff, for failoverd's own settings and
 * for PostgreSQL's parameters.
 */
#include <string.h>

#include "config_change.h"
#include "core/shorten.h"
#include "core/typed.h"
#include "lib/json_text.h"
#include "net/control.h"

#define LINE_SIZE 4096

/*
 * Filters failoverd's own settings in data down to the requested ones, and
 * removes their names from names.
 */
static void
choose_own(json_t *data, json_t *names, bool changed_only)
{
	const bool all = json_object_size(names) == 0;
	json_t *chosen = json_array(), *row;
	size_t i;

	json_array_foreach(config_listing_read(data).settings, i, row) {
		const struct config_row one = config_row_read(row);

		if ((json_object_del(names, one.name) == 0 || all) &&
		    (!changed_only ||
			strcmp(one.value, one.default_value) != 0))
			json_array_append(chosen, row);
	}
	MESSAGE_SET(config_listing, data, settings, chosen);
	json_decref(chosen);
}

/* Appends a row for each PostgreSQL parameter in the configuration document. */
static void
list_committed(const json_t *document, json_t *rows)
{
	const char *scope, *name;
	json_t *values, *value;

	json_object_foreach(json_object_get(document, "settings"), scope,
	    values) {
		const char *node = strcmp(scope, CONFIGURATION_ALL) != 0 ?
		    scope :
		    NULL;

		json_object_foreach(values, name, value) {
			json_t *shown = config_shown_value(name,
			    json_string_value(value));

			json_array_append_new(rows,
			    json_pack("{s:s,s:s*,s:o}", "name", name, "node",
				node, "value", shown));
		}
	}
}

static json_t *
row_in_force(const char *node, const char *name, const json_t *found)
{
	const struct config_parameter now = config_parameter_read(found);

	return json_pack("{s:s,s:s,s:o,s:s,s:b}", "name", name, "node", node,
	    "value",
	    config_shown_value(name, now.value != NULL ? now.value : ""),
	    "file", now.file, "needs_restart", now.pending.value);
}

/*
 * Appends a row for the current value of each named parameter on each running
 * node.
 */
static void
list_in_force(struct config_change *change, json_t *names, json_t *rows)
{
	json_t *asked = json_copy(names), *facts, *found, *row;
	const char *node, *name;

	json_object_foreach(change->facts, node, facts) {
		found = config_ask_parameters(change, node, asked);
		json_object_foreach(found, name, row) {
			json_array_append_new(rows,
			    row_in_force(node, name, row));
			json_object_del(names, name);
		}
		json_decref(found);
	}
	json_decref(asked);
}

static void
print_parameter(const json_t *row)
{
	const char *node = json_text(row, "node"),
		   *file = json_text(row, "file");
	char line[LINE_SIZE];

	shorten_format(line, sizeof(line), "%s = '%s' on %s%s%s%s",
	    json_text(row, "name"), json_text(row, "value"),
	    node[0] != '\0' ? node : "all nodes",
	    file[0] != '\0' ? ", set in " : "", file,
	    json_flag(row, "needs_restart") ?
		"; a new value is pending a restart" :
		"");
	cli_say(stdout, line);
}

static void
print_all(const struct cli *cli, const json_t *data)
{
	const struct table_style style = cli_style(cli, stdout);
	const json_t *settings = config_listing_read(data).settings, *row;
	const json_t *rows = json_object_get(data, "parameters");
	size_t i;

	if (json_array_size(settings) + json_array_size(rows) == 0)
		puts("All settings have their default values.");
	if (json_array_size(settings) > 0)
		table_settings(stdout, settings, &style);
	if (json_array_size(settings) > 0 && json_array_size(rows) > 0)
		puts("\nPostgreSQL:");
	json_array_foreach(rows, i, row)
		print_parameter(row);
}

/*
 * Adds the cluster-wide PostgreSQL parameters to rows.  Only the local node is
 * asked, so that the command works without a coordinator.
 */
static void
add_committed(struct cli *cli, json_t *data, json_t *rows)
{
	const json_t *id = config_listing_read(data).configuration;
	struct config_change change = { .cli = cli };

	change.next = config_read_document(&change, NULL, id);
	if (change.next == NULL && json_number_of(id, "version") > 0)
		cli_note(
		    "WARNING: this node does not have the cluster's PostgreSQL "
		    "configuration; run the command on another node.");
	list_committed(change.next, rows);
	config_close(&change);
}

/*
 * Adds the named PostgreSQL parameters to rows.  If any name is not found,
 * replaces the answer with an error.
 */
static void
add_named(struct cli *cli, json_t *names, json_t *rows, struct answer *answer)
{
	struct config_change change;

	if (config_open(&change, cli, false) == 0)
		list_in_force(&change, names, rows);
	if (json_object_size(names) > 0) {
		answer_set(answer, EXIT_USAGE_ERROR,
		    "Run \"failoverctl config show\" to list the settings.",
		    "\"%.100s\" is not the name of a setting%s%s",
		    json_string_value(
			json_object_iter_value(json_object_iter(names))),
		    change.answer.exit != EXIT_DONE ?
			" of failoverd, and PostgreSQL could not be queried: " :
			"",
		    answer_text(&change.answer));
	}
	config_close(&change);
}

int
config_show(struct cli *cli, bool changed_only)
{
	char name[CONFIGURATION_NAME_MAX + 1];
	json_auto_t *names = NULL;
	json_auto_t *rows = NULL;
	json_t *data;
	SCOPED_ANSWER struct answer answer = { 0 };
	unsigned i;

	if (cli_call(cli, "config-show", NULL, NULL, &answer) != EXIT_DONE)
		return cli_finish(cli, &answer);
	data = answer_data(&answer);
	names = json_object();
	rows = json_array();
	for (i = 2; cli_argument(cli, i) != NULL; i++)
		json_object_set_new_nocheck(names,
		    typed_key(cli_argument(cli, i), name, sizeof(name)),
		    control_text(cli_argument(cli, i)));
	json_object_set(data, "parameters", rows);
	choose_own(data, names, changed_only);
	if (i == 2)
		add_committed(cli, data, rows);
	else if (json_object_size(names) > 0)
		add_named(cli, names, rows, &answer);
	if (answer.exit != EXIT_DONE || cli->json)
		return cli_finish(cli, &answer);
	print_all(cli, data);
	return EXIT_DONE;
}
