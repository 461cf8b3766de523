/*
 * config_share.c - config share: applies one node's manual configuration
 * changes to the whole cluster.
 */
#include <string.h>

#include "config_change.h"
#include "configuration/drift.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "net/control.h"

/*
 * Returns the "settings" object of a node's configuration summary, or NULL on
 * failure.
 */
static json_t *
settings_of(struct config_change *change, const char *node)
{
	SCOPED_FREE char *text = config_read_text(change, node,
	    "config-summary", (struct config_fetch){ 0 });
	json_auto_t *summary = text != NULL ? json_loads(text, 0, NULL) : NULL;
	json_t *settings = json_incref(json_object_get(summary, "settings"));

	if (settings == NULL)
		config_refuse(change, "Run failoverctl check to see why.",
		    "%s: %s", node,
		    text == NULL ? answer_text(&change->answer) :
				   "PostgreSQL's configuration has an error");
	return settings;
}

static int
find_differences(struct config_change *change, const char *source,
    json_t *differences)
{
	json_auto_t *model = settings_of(change, source);
	json_t *other, *facts;
	int result = model != NULL ? 0 : -1;
	const char *node;

	json_object_foreach(change->facts, node, facts) {
		if (result != 0 || strcmp(node, source) == 0)
			continue;
		other = settings_of(change, node);
		result = other != NULL ? 0 : -1;
		drift_compare_settings(model, other, differences);
		json_decref(other);
	}
	return result;
}

static int
share_settings(struct config_change *change, const char *source)
{
	json_t *differences = json_object(), *values = json_object(), *one;
	int result = find_differences(change, source, differences);
	const char *name, *instead;
	size_t i;

	json_object_foreach(differences, name, one) {
		instead = config_reserved(change, name, json_text(one, "to"));
		/* PostgreSQL would not start on a host that lacks the file. */
		if (drift_is_trust_file(name))
			instead =
			    "Put the file on every node first, then use "
			    "failoverctl config set.";
		if (instead != NULL)
			config_note(change,
			    "WARNING: %s is not shared with "
			    "the other nodes. %s",
			    name, instead);
		else
			json_object_set(values, name,
			    json_object_get(one, "to"));
	}
	if (result == 0)
		result = config_set_parameters(change, CONFIGURATION_ALL,
		    values);
	/*
	 * Report the other nodes' value as the old value, since the source node
	 * already has the new one.
	 */
	json_array_foreach(change->changes, i, one) {
		name = json_text(one, "name");
		json_object_set_new(one, "from",
		    config_shown_value(name,
			json_text(json_object_get(differences, name), "from")));
	}
	json_decref(values);
	json_decref(differences);
	return result;
}

static int
share_rules(struct config_change *change, const char *source, bool ident)
{
	SCOPED_FREE char *text = config_rules_of(change, source, ident);

	if (config_check_same_rules(change, ident) == 0)
		return 0;
	return config_set_rules(change, ident, text);
}

int
config_share(struct cli *cli)
{
	struct config_change change;
	const char *source;
	int result = 0;

	if (!cli_node(cli, 2, &source))
		return EXIT_USAGE_ERROR;
	if (config_open(&change, cli, true) != 0 ||
	    config_check_node(&change, source, true) != 0 ||
	    share_settings(&change, source) != 0 ||
	    share_rules(&change, source, false) != 0 ||
	    share_rules(&change, source, true) != 0)
		result = -1;
	change.confirm = true;
	return config_finish(&change, result);
}
