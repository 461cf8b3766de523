/*
 * config_change.c - fetches the cluster-wide configuration and the contents of
 * each node's configuration files, on which the config and hba commands work.
 */
#include "config_change.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "lib/text_buffer.h"
#include "net/control.h"

/* request timeout, longer than any of the agent's own deadlines */
#define REQUEST_MS 75000
/* PostgreSQL reads all its configuration files twice for each request. */
#define NAMES_AT_ONCE 250

int
config_refuse(struct config_change *change, const char *hint,
    const char *format, ...)
{
	char text[2 * ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	answer_set(&change->answer, EXIT_REFUSED, hint, "%s", text);
	return -1;
}

int
config_object(struct config_change *change, int result, const char *key)
{
	if (key == NULL)
		key = answer_text(&change->answer);
	if (result != 0 && json_object_get(change->objections, key) == NULL)
		json_object_set(change->objections, key, change->answer.object);
	return result;
}

void
config_note(struct config_change *change, const char *format, ...)
{
	char text[2 * ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	json_array_append_new(change->notes, control_text(text));
}

int
config_ask(struct config_change *change, const char *node, const char *cmd,
    json_t *args)
{
	if (node != NULL)
		json_object_set_new(args, "node", json_string(node));
	if (cli_call(change->cli, cmd, args, NULL, &change->answer) ==
	    ANSWER_INTERRUPTED)
		exit(cli_finish(change->cli, &change->answer));
	return change->answer.exit == EXIT_DONE ? 0 : -1;
}

char *
config_read_text(struct config_change *change, const char *node,
    const char *cmd, struct config_fetch args)
{
	char hex[CONFIGURATION_HEX_SIZE], *text;
	struct text_buffer out = { 0 };
	struct config_piece got;
	int result;

	do {
		json_t *request = config_fetch_json(&args);

		MESSAGE_SET(config_fetch, request, offset, (json_int_t)out.len);
		result = config_ask(change, node, cmd, request);
		got = config_piece_read(answer_data(&change->answer));
		text_add(&out, "%s", got.piece);
	} while (result == 0 && !out.failed && got.piece[0] != '\0' &&
	    (json_int_t)out.len < got.size);
	if ((text = text_finish(&out, NULL)) == NULL)
		result = config_refuse(change, NULL, "out of memory");
	else if (result == 0 &&
	    strcmp(configuration_digest(text, hex), got.digest) != 0)
		result = config_refuse(change, NULL,
		    "a configuration file was edited while it was being read");
	if (result == 0)
		return text;
	free(text);
	return NULL;
}

int
config_await_install(struct config_change *change, const char *node,
    json_int_t version)
{
	return config_ask(change, node, "config-install",
	    MESSAGE_JSON_OF(config_install, .version = version));
}

json_t *
config_read_document(struct config_change *change, const char *node,
    const json_t *id)
{
	struct configuration_id parsed;
	SCOPED_FREE char *text = NULL;
	char errmsg[ERRMSG_MAX];
	json_auto_t *wanted = NULL;

	if (!configuration_id_parse(id, &parsed) || parsed.version == 0)
		return NULL;
	wanted = configuration_id_json(&parsed);
	text = config_read_text(change, node, "config-read",
	    (struct config_fetch){ .id = wanted });
	return text != NULL ? configuration_load(text, &parsed, errmsg) : NULL;
}

/*
 * Asks for the first names, and takes them off the list.  A name returns to the
 * list if the answer had no room for it.
 */
static int
ask_some_parameters(struct config_change *change, const char *node,
    json_t *left, json_t *found)
{
	json_auto_t *some = json_array();
	json_t *value;
	const char *name;

	while (json_array_size(some) < NAMES_AT_ONCE &&
	    json_array_append(some, json_array_get(left, 0)) == 0)
		json_array_remove(left, 0);
	if (config_ask(change, node, "config-parameters",
		MESSAGE_JSON_OF(config_query, .names = some)) != 0)
		return -1;
	json_object_foreach(answer_data(&change->answer), name, value)
		if (json_is_null(value))
			json_array_append_new(left, json_string(name));
		else
			json_object_set(found, name, value);
	return 0;
}

json_t *
config_ask_parameters(struct config_change *change, const char *node,
    json_t *names)
{
	json_t *found = json_object(), *left = json_array(), *value;
	const char *name;

	json_object_foreach(names, name, value)
		json_array_append_new(left, json_string(name));
	while (found != NULL && json_array_size(left) > 0)
		if (ask_some_parameters(change, node, left, found) != 0) {
			json_decref(found);
			found = NULL;
		}
	json_decref(left);
	return found;
}

int
config_check_node(struct config_change *change, const char *node, bool running)
{
	static const char hint[] = "Run failoverctl status to see the nodes.";

	for (const struct config_member *member = change->members;
	     member->name != NULL; member++) {
		if (strcmp(member->name, node) != 0)
			continue;
		if (!member->has_data)
			return config_refuse(change, hint,
			    "%s runs no PostgreSQL: it is a witness, or has "
			    "stayed behind in an upgrade",
			    node);
		if (running && json_object_get(change->facts, node) == NULL)
			return config_refuse(change, hint,
			    "PostgreSQL on %s is not running or not reachable",
			    node);
		return 0;
	}
	return config_refuse(change, hint, "\"%s\" is not a member", node);
}

json_t *
config_stamp(const struct config_change *change)
{
	return json_pack("{s:I,s:I}", "version",
	    json_number_of(change->next, "version"), "next_member",
	    change->state.next_member);
}

/* ---- loading the current configuration ---- */

/*
 * Reads one node's configuration into change->facts.  A node that does not
 * answer is treated as unreachable for the rest of the command.
 */
static int
read_facts(struct config_change *change, struct config_member *member,
    bool with_rules)
{
	const char *name = member->name;
	char *text = NULL;

	if (member->is_observed)
		return config_refuse(change,
		    "Adopt every node first, with failoverctl adopt.",
		    "%s is only observed (monitored), so failoverd does not "
		    "manage its PostgreSQL configuration",
		    name);
	if (!member->is_running)
		return 0;
	/*
	 * Wait until the node has installed the current configuration version;
	 * it may still be applying the previous command.
	 */
	if (config_await_install(change, name,
		json_number_of(change->state.id, "version")) == 0 ||
	    change->answer.exit != EXIT_CANNOT_TELL)
		text = config_read_text(change, name, "config-read",
		    (struct config_fetch){ .rules = { true, with_rules } });
	if (text == NULL && change->answer.exit != EXIT_CANNOT_TELL)
		return config_refuse(change, NULL, "%s: %s", name,
		    answer_text(&change->answer));
	if (text == NULL) {
		member->is_reachable = false;
		return 0;
	}
	json_object_set_new(change->facts, name, json_loads(text, 0, NULL));
	free(text);
	if (change->reference[0] == '\0' ||
	    strcmp(name, change->state.primary) == 0)
		change->reference = name;
	return 0;
}

static bool
patroni_set_everywhere(const struct config_change *change, const char *name,
    const json_t *value)
{
	const char *node;
	json_t *facts;

	json_object_foreach(change->facts, node, facts)
		if (!json_equal(value,
			configuration_scope(facts, "patroni", name)))
			return false;
	return true;
}

/* The first change takes over the parameters that Patroni had set. */
static void
add_values_of_patroni(struct config_change *change, json_t *document)
{
	json_t *facts = json_object_get(change->facts, change->reference),
	       *value;
	const char *name;
	bool has_added = false;

	json_object_foreach(json_object_get(facts, "patroni"), name, value)
		if (patroni_set_everywhere(change, name, value) &&
		    configuration_value(document, CONFIGURATION_ALL, name) ==
			NULL &&
		    config_reserved(change, name, json_string_value(value)) ==
			NULL) {
			configuration_set(document, CONFIGURATION_ALL, name,
			    json_string_value(value));
			has_added = true;
		}
	if (has_added)
		config_note(change,
		    "The parameters that Patroni had set are now the cluster's "
		    "values; failoverctl config export lists them.");
}

/*
 * Builds a configuration document from the nodes' files, for a cluster that has
 * no committed document.  The values come from a restored backup or from the
 * parameters that Patroni had set.
 */
static json_t *
document_from_files(struct config_change *change)
{
	json_t *document = json_object(), *facts, *value;
	const char *node, *name;

	add_values_of_patroni(change, document);
	facts = json_object_get(change->facts, change->reference);
	json_object_foreach(json_object_get(facts, "cluster"), name, value)
		configuration_set(document, CONFIGURATION_ALL, name,
		    json_string_value(value));
	json_object_foreach(change->facts, node, facts)
		json_object_foreach(json_object_get(facts, "own"), name, value)
			configuration_set(document, node, name,
			    json_string_value(value));
	return document;
}

/*
 * Fetches the committed configuration document from any node that has it.  The
 * document is considered lost only if every member confirms that it has no
 * copy.
 */
static int
read_committed_document(struct config_change *change)
{
	const json_t *id = change->state.id;
	bool all_asked = true;

	change->next = config_read_document(change, NULL, id);
	for (const struct config_member *member = change->members;
	     member->name != NULL; member++) {
		if (change->next != NULL || json_number_of(id, "version") == 0)
			return 0;
		change->next = config_read_document(change, member->name, id);
		all_asked = all_asked &&
		    change->answer.exit != EXIT_CANNOT_TELL;
	}
	if (change->next != NULL)
		return 0;
	if (!all_asked || change->reference[0] == '\0')
		return config_refuse(change,
		    "Bring the missing nodes back, or remove them.",
		    "no reachable node has a copy of the cluster's "
		    "configuration");
	change->text_lost = true;
	config_note(change,
	    "WARNING: no node has the latest version of the configuration, so "
	    "the values on %s are used instead.",
	    change->reference);
	return 0;
}

static int
read_cluster(struct config_change *change, struct cli *cli, bool with_rules)
{
	const json_t *node;

	*change = (struct config_change){ .cli = cli,
		.reference = "",
		.facts = json_object(),
		.changes = json_array(),
		.notes = json_array(),
		.objections = json_object(),
		.holders = json_object() };
	if (config_ask(change, NULL, "config-state", NULL) != 0)
		return -1;
	if (cli->timeout_ms == 0)
		cli->timeout_ms = REQUEST_MS;
	change->state_json = json_incref(answer_data(&change->answer));
	change->state = config_state_read(change->state_json);
	for (size_t i = 0; i < MEMBERS_MAX &&
	     (node = json_array_get(change->state.nodes, i)) != NULL;
	     i++) {
		change->members[i] = config_member_read(node);
		if (read_facts(change, &change->members[i], with_rules) != 0)
			return -1;
	}
	if (read_committed_document(change) != 0)
		return -1;
	if (change->next == NULL)
		change->next = document_from_files(change);
	else if (json_object_del(change->next, "only_for_rules") == 0)
		add_values_of_patroni(change, change->next);
	/*
	 * The timestamp ensures that two identical commands produce different
	 * documents.
	 */
	json_object_update_new(change->next,
	    json_pack("{s:i,s:I,s:I}", "format", CONFIGURATION_FORMAT, "time",
		(json_int_t)clock_wall_us(), "version",
		json_number_of(change->state.id, "version") + 1));
	return 0;
}

int
config_open(struct config_change *change, struct cli *cli, bool with_rules)
{
	const int result = read_cluster(change, cli, with_rules);

	/* The primary may have shared an edit of its rules in the meantime. */
	if (result != 0 ||
	    config_ask(change, NULL, "config-state", NULL) != 0 ||
	    json_equal(change->state.id,
		config_state_read(answer_data(&change->answer)).id))
		return result;
	config_close(change);
	return read_cluster(change, cli, with_rules);
}

void
config_close(struct config_change *change)
{
	answer_clear(&change->answer);
	json_decref(change->state_json);
	json_decref(change->facts);
	json_decref(change->next);
	json_decref(change->own.set);
	json_decref(change->own.unset);
	json_decref(change->changes);
	json_decref(change->notes);
	json_decref(change->holders);
	json_decref(change->objections);
	json_decref(change->proposals);
}
