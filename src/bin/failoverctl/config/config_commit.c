/*
 * config_commit.c - validates a new configuration, commits it and waits until
 * it takes effect.
 *
 * Nothing changes on any node before the commit.  After the commit the agents
 * complete the change on their own, and failoverctl only waits and checks the
 * result.
 */
#include <stdlib.h>
#include <string.h>

#include "config_change.h"
#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "lib/text_buffer.h"
#include "net/control.h"
#include "postgres/postgres_cluster_files.h"

#define COMMIT_TRIES 4
/* This key marks an objection until it is shown. */
#define NO_ADVICE	"no_advice"
#define NOTHING_CHANGED "Nothing was changed on any node."

static bool
is_dry_run(const struct config_change *change)
{
	return cli_has(change->cli, "--dry-run") ||
	    json_object_size(change->objections) > 0;
}

void
config_object_without_advice(struct config_change *change, const char *key)
{
	json_object_set_new(change->answer.object, NO_ADVICE, json_true());
	config_object(change, -1, key);
}

/* ---- before the commit ---- */

static int
store_on(struct config_change *change, const char *node, json_t *id,
    const char *text)
{
	char piece[CONFIGURATION_PIECE_MAX + 1];
	struct config_store args = { .id = id,
		.size = (json_int_t)strlen(text),
		.piece = piece,
		.check = json_object_get(change->facts, node) != NULL,
		.dry_run = is_dry_run(change) };

	for (; args.offset < args.size;
	     args.offset += CONFIGURATION_PIECE_MAX) {
		snprintf(piece, sizeof(piece), "%.*s", CONFIGURATION_PIECE_MAX,
		    text + args.offset);
		if (config_ask(change, node, "config-store",
			config_store_json(&args)) != 0)
			return -1;
	}
	return 0;
}

/* A failure to store the text has no list, and counts as one objection. */
static void
take_objections(struct config_change *change, const char *node)
{
	const json_t *data = answer_data(&change->answer);
	json_t *list = json_incref(config_objections_read(data).texts), *one;
	size_t i;

	if (json_array_size(list) == 0)
		list = json_pack("[s]", answer_text(&change->answer));
	json_array_foreach(list, i, one) {
		config_refuse(change, NOTHING_CHANGED, "%s: %s", node,
		    json_string_value(one));
		config_object_without_advice(change, json_string_value(one));
	}
	json_decref(list);
}

/* Returns 0, -1, or 1 if there are objections. */
static int
store_everywhere(struct config_change *change, json_t *id, const char *text)
{
	json_t *holders = change->holders;
	const char *node, *first = NULL;

	for (const struct config_member *member = change->members;
	     member->name != NULL; member++) {
		node = member->name;
		if (!member->is_reachable)
			continue;
		if (store_on(change, node, id, text) == 0)
			json_object_set(holders, node,
			    answer_data(&change->answer));
		else if (json_flag(answer_data(&change->answer),
			     "mixed_versions"))
			return -1;
		else if (change->answer.exit == EXIT_CANNOT_TELL)
			json_object_del(change->facts, node);
		else if (json_object_get(change->facts, node) != NULL)
			take_objections(change, node);
		if (json_object_get(change->facts, node) == NULL ||
		    json_object_get(holders, node) == NULL)
			continue;
		if (first == NULL)
			first = node;
		if (!json_equal(json_object_get(holders, first),
			json_object_get(holders, node)))
			return config_refuse(change,
			    "Copy the included files to every node, or move "
			    "their lines into the main file.",
			    "the rules include other files, which differ "
			    "between %s and %s",
			    first, node);
	}
	if (json_object_size(change->objections) > 0)
		return 1;
	if (first == NULL && change->reference[0] != '\0')
		return config_refuse(change,
		    "Run failoverctl status to see why.",
		    "could not validate the change, because no node answered");
	return 0;
}

/* Drops the setting of failoverd's that has just been refused. */
static bool
drop_refused(struct config_change *change)
{
	const char *refused =
	    config_refusal_read(answer_data(&change->answer)).setting;
	char name[64];

	shorten_copy(name, sizeof(name), refused);
	/* The field is not part of the command's output. */
	if (name[0] != '\0')
		json_object_del(change->answer.object, "data");
	return json_object_del(change->own.set, name) == 0 &&
	    json_object_size(change->own.set) > 0;
}

/*
 * Validates the changes to failoverd's own settings with a dry run, and adds
 * them to the list of changes.
 */
static void
check_own(struct config_change *change)
{
	json_t *changes;

	if (change->own.set == NULL)
		return;
	change->own.dry_run = change->own.name_refused = true;
	while (config_object(change,
		   config_ask(change, NULL, "config-set",
		       config_set_json(&change->own)),
		   NULL) != 0)
		if (!drop_refused(change))
			return;
	changes = config_preview_read(answer_data(&change->answer)).changes;
	change->own.name_refused = false;
	change->own.dry_run = json_array_size(changes) == 0;
	json_array_extend(change->changes, changes);
}

static int
confirm(struct config_change *change)
{
	if (!change->confirm || change->cli->yes || is_dry_run(change))
		return 0;
	config_print_changes(change, NULL, stderr);
	return cli_confirm(change->cli,
	    "These changes will be applied to all nodes. Continue?",
	    &change->answer);
}

/* ---- the commit ---- */

/*
 * Asks the coordinator to commit the new configuration.  The request is
 * idempotent, so it can safely be repeated if the coordinator changes.
 */
static int
commit(struct config_change *change, const struct config_commit *args)
{
	struct answer *answer = &change->answer;
	int tries;

	for (tries = 0; tries < COMMIT_TRIES; tries++) {
		if (config_ask(change, NULL, "config-commit",
			config_commit_json(args)) == 0)
			return 0;
		if (is_dry_run(change) ||
		    (tries == 0 && answer->exit == EXIT_REFUSED))
			return -1;
	}
	config_refuse(change,
	    "The change is applied to all nodes or to none. Run the command "
	    "again once failoverctl status shows a coordinator.",
	    "it is not known whether the change was committed: %s",
	    answer_text(answer));
	answer->exit = EXIT_BEGUN_FAILED;
	json_object_set_new(answer->object, "exit", json_integer(answer->exit));
	return -1;
}

int
config_commit_document(struct config_change *change)
{
	struct config_commit args = { .events = config_record_changes(change),
		.holders = change->holders,
		.dry_run = is_dry_run(change) };
	char hex[CONFIGURATION_HEX_SIZE],
	    *text = configuration_dump(change->next);
	int result = -1;

	if (text == NULL)
		config_refuse(change, NULL, "out of memory");
	else {
		args.id = json_pack("{s:I,s:s}", "version",
		    json_number_of(change->next, "version"), "digest",
		    configuration_digest(text, hex));
		result = store_everywhere(change, args.id, text);
		if (result == 0)
			result = confirm(change) != 0 ? -1 :
							commit(change, &args);
	}
	free(text);
	json_decref(args.events);
	json_decref(args.id);
	return result;
}

/* ---- after the commit ---- */

static bool
is_managed_file(const char *path)
{
	const char *name = strrchr(path, '/');

	return name != NULL &&
	    (strcmp(name + 1, POSTGRES_CLUSTER_CONF) == 0 ||
		strcmp(name + 1, POSTGRES_NODE_CONF) == 0);
}

/*
 * Records in a parameter change whether the new value is in effect on this
 * node, needs a restart, or is overridden by another file.
 */
static void
note_outcome(struct config_change *change, json_t *one, const char *node,
    struct config_parameter parameter)
{
	const struct config_difference row = config_difference_read(one);

	if (row.node[0] != '\0' && strcmp(row.node, node) != 0)
		return;
	if (row.node[0] == '\0' &&
	    configuration_value(change->next, node, row.name) != NULL)
		return;
	if (parameter.pending.value)
		MESSAGE_SET(config_difference, one, needs_restart, true);
	else if (row.to == NULL || is_managed_file(parameter.file))
		json_array_append_new(row.in_force, json_string(node));
	else if (!row.needs_restart)
		config_note(change,
		    "WARNING: on %s, %s is overridden in \"%s\"; run "
		    "failoverctl check for details.",
		    node, row.name, parameter.file);
}

static int
verify_parameters(struct config_change *change, const char *node)
{
	json_auto_t *names = json_object();
	json_auto_t *found = NULL;
	json_t *one;
	size_t i;

	json_array_foreach(change->changes, i, one)
		if (strcmp(config_difference_read(one).kind, "parameter") == 0)
			json_object_set_new(names,
			    config_difference_read(one).name, json_true());
	found = config_ask_parameters(change, node, names);
	if (found == NULL)
		return -1;
	json_array_foreach(change->changes, i, one)
		if (strcmp(config_difference_read(one).kind, "parameter") == 0)
			note_outcome(change, one, node,
			    config_parameter_read(json_object_get(found,
				config_difference_read(one).name)));
	return 0;
}

/*
 * Verifies that a node has installed the new rules, and has not been edited by
 * hand since.
 */
static int
verify_rules(struct config_change *change, const char *node)
{
	json_t *digests = json_object_get(change->holders, node);
	json_auto_t *facts = NULL;
	json_t *digest;
	const char *file;
	int result = 0;
	SCOPED_FREE char *text = NULL;

	if (json_object_size(digests) == 0)
		return 0;
	text = config_read_text(change, node, "config-read",
	    (struct config_fetch){ .rules = { true, true }, .digests = true });
	if (text == NULL)
		return -1;
	facts = json_loads(text, 0, NULL);
	json_object_foreach(digests, file, digest)
		if (!json_equal(digest,
			configuration_scope(facts, file, "digest"))) {
			result = config_refuse(change, NULL,
			    "the node's %s was edited in the meantime", file);
			change->answer.exit = EXIT_BEGUN_FAILED;
		}
	return result;
}

/*
 * Waits for one node to apply the change.  Returns -1 if the node is reachable
 * but the change has not taken effect there.
 */
static int
await_node(struct config_change *change, const char *node, json_t *in_force)
{
	const bool runs = json_object_get(change->facts, node) != NULL;

	if (runs &&
	    config_await_install(change, node,
		json_number_of(change->next, "version")) == 0 &&
	    config_ask(change, node, "reload", json_object()) == 0 &&
	    verify_rules(change, node) == 0 &&
	    verify_parameters(change, node) == 0)
		return json_array_append_new(in_force, json_string(node));
	if (runs && change->answer.exit == EXIT_BEGUN_FAILED) {
		config_note(change,
		    "WARNING: the change is not in effect on %s: %s", node,
		    answer_text(&change->answer));
		return -1;
	}
	config_note(change,
	    "%s is down or not reachable, and will get the change when it is "
	    "back.",
	    node);
	return 0;
}

/*
 * Waits for all data nodes to apply the change.  The primary is checked first,
 * because it shows most reliably whether a restart is needed.
 */
static int
await_nodes(struct config_change *change, json_t *in_force)
{
	int result = 0;

	for (int pass = 0; pass < 2; pass++)
		for (const struct config_member *member = change->members;
		     member->name != NULL; member++)
			if (member->has_data &&
			    (strcmp(member->name, change->reference) != 0) ==
				pass &&
			    await_node(change, member->name, in_force) != 0)
				result = -1;
	return result;
}

static int
set_own(struct config_change *change)
{
	size_t i = json_array_size(change->changes);

	if (change->own.set == NULL ||
	    config_ask(change, NULL, "config-set",
		config_set_json(&change->own)) == 0) {
		if (change->own.set != NULL &&
		    answer_hint(&change->answer) != NULL)
			config_note(change, "%s", answer_hint(&change->answer));
		return 0;
	}
	while (i-- > 0)
		if (config_difference_read(json_array_get(change->changes, i))
			.kind[0] == '\0')
			json_array_remove(change->changes, i);
	config_note(change,
	    "WARNING: not all of failoverd's own settings were changed: %s",
	    answer_text(&change->answer));
	return -1;
}

/* Makes one answer of all objections, with the exit status of the first. */
static void
answer_objections(struct config_change *change)
{
	const size_t count = json_object_size(change->objections);
	json_t *list = json_array(), *one;
	struct answer *answer = &change->answer;
	struct text_buffer out = { 0 };
	const char *key;

	text_add(&out, "%zu problems were found:", count);
	json_object_foreach(change->objections, key, one) {
		const char *hint = json_text(one, "hint");
		const bool helps = json_object_del(one, NO_ADVICE) != 0 &&
		    hint[0] != '\0';

		if (json_array_size(list) < CONFIGURATION_OBJECTIONS_MAX)
			text_add(&out, "\n- %s%s%s", json_text(one, "text"),
			    helps ? ". " : "", helps ? hint : "");
		json_array_append(list, one);
	}
	if (count > CONFIGURATION_OBJECTIONS_MAX)
		text_add(&out, "\n- and %zu more",
		    count - CONFIGURATION_OBJECTIONS_MAX);
	answer_clear(answer);
	answer->object = json_copy(json_array_get(list, 0));
	answer->exit = (int)json_number_of(answer->object, "exit");
	if (count > 1)
		json_object_update_new(answer->object,
		    json_pack("{s:s,s:s,s:{s:O}}", "text", out.text, "hint",
			NOTHING_CHANGED, "data", "objections", list));
	json_decref(list);
	free(out.text);
}

int
config_finish(struct config_change *change, int result)
{
	const bool changed = json_array_size(change->changes) > 0 ||
	    change->text_lost;
	json_t *in_force = NULL;
	int status = EXIT_DONE;

	if (result == 0)
		check_own(change);
	if (result == 0 && changed)
		result = config_commit_document(change);
	if (json_object_size(change->objections) > 0) {
		config_object(change, result < 0, NULL);
		answer_objections(change);
		result = -1;
	}
	if (result != 0) {
		status = cli_finish(change->cli, &change->answer);
		config_close(change);
		return status;
	}
	if (!is_dry_run(change)) {
		in_force = json_array();
		if (set_own(change) != 0)
			status = EXIT_BEGUN_FAILED;
		if (changed && await_nodes(change, in_force) != 0)
			status = EXIT_BEGUN_FAILED;
	}
	change->answer.exit = status;
	config_report(change, in_force);
	json_decref(in_force);
	config_close(change);
	return status;
}
