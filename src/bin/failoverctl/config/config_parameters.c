/*
 * config_parameters.c - sets and unsets PostgreSQL parameters in the new
 * configuration document, and rejects changes that would break failoverd's
 * guarantees.
 */
#include <string.h>

#include "config_change.h"
#include "core/settings.h"
#include "core/texts.h"
#include "host/postgres_value.h"
#include "lib/harmless.h"
#include "lib/json_text.h"
#include "postgres/postgres.h"

#define USE_DURABILITY "Use failoverd's settings durability and sync_standbys."
#define USE_BACKUP     "Use failoverctl backup setup, or set archive_command."
#define IS_MANAGED                                                             \
	"failoverd sets this parameter on each node, as "                      \
	"required for replication and failover."
#define IS_PATH                                                                \
	"This path is specific to each host; see "                             \
	"failoverd.conf(5)."
#define IS_SESSION "This parameter can only be set in a session."
#define RISKS_DATA                                                             \
	"A power failure could then corrupt the database. "                    \
	"For faster commits, set durability=async."

/*
 * PostgreSQL parameters that users must not set.  A name that ends in "*" is a
 * prefix.  values lists the forbidden values; NULL forbids all values.
 */
static const struct {
	const char *name, *values, *instead;
} reserved[] = {
	{ "synchronous_standby_names", NULL, USE_DURABILITY },
	{ "synchronous_commit", " off local remote_write ", USE_DURABILITY },
	{ "fsync", " off ", RISKS_DATA },
	{ "full_page_writes", " off ", RISKS_DATA },
	{ "wal_level", " minimal ",
	    "Standbys require wal_level replica or logical." },
	{ "archive_library", NULL, USE_BACKUP },
	{ "archive_command", NULL, USE_BACKUP },
	{ "restore_command", NULL, USE_BACKUP },
	{ "recovery_min_apply_delay", NULL,
	    "Use failoverctl set NODE apply_delay=TIME." },
	{ "primary_conninfo", NULL, "Use failoverctl set NODE upstream=NODE." },
	{ "recovery_target*", NULL, "Use failoverctl restore." },
	{ "promote_trigger_file", NULL, "Use failoverctl promote." },
	{ "port", NULL, "Use postgresql.advertise in failoverd.conf." },
	{ "primary_slot_name", NULL, IS_MANAGED },
	{ "hot_standby", NULL, IS_MANAGED },
	{ "wal_log_hints", NULL, IS_MANAGED },
	{ "restart_after_crash", NULL, IS_MANAGED },
	{ "synchronized_standby_slots", NULL, IS_MANAGED },
	{ "sync_replication_slots", NULL, IS_MANAGED },
	{ "wal_receiver_status_interval", NULL, IS_MANAGED },
	{ "idle_replication_slot_timeout", NULL, IS_MANAGED },
	{ "failoverd.*", NULL, IS_MANAGED },
	{ "data_directory", NULL, IS_PATH },
	{ "config_file", NULL, IS_PATH },
	{ "hba_file", NULL, IS_PATH },
	{ "ident_file", NULL, IS_PATH },
	{ "transaction_isolation", NULL, IS_SESSION },
	{ "transaction_read_only", NULL, IS_SESSION },
	{ "transaction_deferrable", NULL, IS_SESSION },
};

bool
config_is_own_setting(const char *name)
{
	return setting_named(name) != NULL || strcmp(name, "profile") == 0;
}

const char *
config_reserved(const struct config_change *change, const char *name,
    const char *value)
{
	char word[32];
	size_t i, len;

	snprintf(word, sizeof(word), " %.20s ",
	    postgres_boolean(value) == 0 ? "off" : value);
	for (i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++) {
		len = strcspn(reserved[i].name, "*");
		if (strncmp(name, reserved[i].name, len) == 0 &&
		    (name[len] == '\0' || reserved[i].name[len] == '*') &&
		    (reserved[i].values == NULL ||
			strcasestr(reserved[i].values, word) != NULL))
			return reserved[i].instead;
	}
	if (strcmp(name, "archive_mode") == 0 && postgres_boolean(value) == 0 &&
	    change->state.archives)
		return "Use failoverctl backup off, or unset archive_command.";
	return NULL;
}

json_t *
config_shown_value(const char *name, const char *value)
{
	char shown[HARMLESS_SIZE];

	if (value == NULL)
		return json_null();
	return control_text(harmless_setting(name, value, shown));
}

/* ---- changing one parameter ---- */

struct parameter_edit {
	const char *scope, *name;
	const char *value; /* new value, or NULL to unset the parameter */
	struct config_parameter known; /* the context is "" if it is unknown */
	/* value set with ALTER SYSTEM that this change removes, or NULL */
	const char *altered;
};

static const char *
value_now(const struct parameter_edit *edit)
{
	return edit->known.value != NULL ? edit->known.value : "";
}

static json_t *
scope_of(struct config_change *change, const char *part, const char *scope)
{
	return json_child(json_child(change->next, part), scope);
}

static void
reset_hiding_values(struct config_change *change, struct parameter_edit *edit)
{
	const bool for_all = strcmp(edit->scope, CONFIGURATION_ALL) == 0;
	const char *node, *altered;
	json_t *facts, *shown;

	json_object_foreach(change->facts, node, facts) {
		altered = json_string_value(configuration_scope(facts,
		    "altered", edit->name));
		if (altered == NULL ||
		    (for_all ? configuration_value(change->next, node,
				   edit->name) != NULL :
			       strcmp(node, edit->scope) != 0))
			continue;
		if (edit->altered == NULL ||
		    strcmp(node, change->reference) == 0)
			edit->altered = altered;
		shown = config_shown_value(edit->name, altered);
		config_note(change,
		    "This removes %s = '%s', which was set with ALTER SYSTEM "
		    "on %s and would override the new value.",
		    edit->name, json_string_value(shown), node);
		json_decref(shown);
	}
}

/*
 * Saves a parameter's previous value, which is restored if PostgreSQL fails to
 * start with the new value.
 */
static void
remember_former(struct config_change *change, const struct parameter_edit *edit)
{
	json_t *former = scope_of(change, "before_restart", edit->scope);
	const bool pending = edit->known.pending.value;
	const char *value = edit->altered == NULL ?
	    configuration_value(change->next, edit->scope, edit->name) :
	    pending ? value_now(edit) :
		      edit->altered;

	if (json_object_get(former, edit->name) == NULL)
		json_object_set_new(former, edit->name,
		    value != NULL ? json_string(value) : json_null());
}

static void
note_exceptions(struct config_change *change, const struct parameter_edit *edit)
{
	const char *scope;
	json_t *values;

	if (edit->value != NULL && edit->known.context[0] == '\0' &&
	    json_array_size(change->notes) < 20)
		config_note(change,
		    "No loaded extension defines %s, so its name and value may "
		    "not have been checked.",
		    edit->name);
	if (edit->value != NULL && postgres_boolean(edit->value) == 1 &&
	    strcmp(edit->name, "default_transaction_read_only") == 0)
		config_note(change,
		    "WARNING: On a primary, this stops all writes, except in "
		    "sessions that override it.");
	json_object_foreach(json_object_get(change->next, "settings"), scope,
	    values)
		if (strcmp(edit->scope, CONFIGURATION_ALL) == 0 &&
		    strcmp(scope, CONFIGURATION_ALL) != 0 &&
		    json_object_get(values, edit->name) != NULL)
			config_note(change,
			    "%s keeps its own value of %s, which was set with "
			    "--node.",
			    scope, edit->name);
}

static void
edit_parameter(struct config_change *change, struct parameter_edit *edit)
{
	const char *from = configuration_value(change->next, edit->scope,
	    edit->name);
	const bool postmaster = strcmp(edit->known.context, "postmaster") == 0;
	const bool is_for_all = strcmp(edit->scope, CONFIGURATION_ALL) == 0;

	if (edit->value != NULL)
		reset_hiding_values(change, edit);
	if (edit->altered == NULL &&
	    (from == NULL || edit->value == NULL ?
		    from == edit->value :
		    strcmp(from, edit->value) == 0))
		return;
	if (from == NULL || edit->altered != NULL)
		from = edit->known.value;
	json_array_append_new(change->changes,
	    json_pack("{s:s,s:s,s:s*,s:o,s:o,s:b,s:[]}", "kind", "parameter",
		"name", edit->name, "node", is_for_all ? NULL : edit->scope,
		"from", config_shown_value(edit->name, from), "to",
		config_shown_value(edit->name, edit->value), "postmaster",
		postmaster, "in_force"));
	if (postmaster)
		remember_former(change, edit);
	note_exceptions(change, edit);
	configuration_set(change->next, edit->scope, edit->name, edit->value);
	if (edit->value != NULL)
		json_object_set_new(scope_of(change, "resets", edit->scope),
		    edit->name, config_stamp(change));
	else
		json_object_del(scope_of(change, "resets", edit->scope),
		    edit->name);
}

/*
 * Validates parameters whose values name catalog objects, such as
 * default_tablespace.  Only a database session can check these.
 */
static int
check_in_session(struct config_change *change,
    const struct parameter_edit *edit)
{
	static const char *const names[] = { "default_table_access_method",
		"default_tablespace", "default_text_search_config",
		"temp_tablespaces" };
	json_auto_t *tried = NULL;

	if (edit->value == NULL || strcmp(edit->value, value_now(edit)) == 0 ||
	    !text_is_among(edit->name, names, COUNT_OF(names)))
		return 0;
	tried = json_pack("{s:s}", edit->name, edit->value);
	if (config_ask(change, change->reference, "config-parameters",
		MESSAGE_JSON_OF(config_query, .tried = tried)) != 0)
		return config_refuse(change, NULL, "%s: %s", change->reference,
		    answer_text(&change->answer));
	return 0;
}

static int
check_parameter(struct config_change *change, const struct parameter_edit *edit)
{
	const char *instead = edit->value == NULL ?
	    NULL :
	    config_reserved(change, edit->name, edit->value);
	char errmsg[ERRMSG_MAX];

	if (edit->value == NULL &&
	    configuration_value(change->next, edit->scope, edit->name) != NULL)
		return 0;
	if (configuration_check_syntax(edit->name,
		edit->value != NULL ? edit->value : "", errmsg) != 0)
		return config_refuse(change, NULL, "%s", errmsg);
	if (instead != NULL)
		return config_refuse(change, instead,
		    "%s cannot be set to this value, because failoverd depends "
		    "on it",
		    edit->name);
	if (edit->value != NULL &&
	    strcmp(edit->name, "listen_addresses") == 0 &&
	    strlen(edit->value) >= POSTGRES_LISTEN_MAX / 2)
		return config_refuse(change, "Shorten the list.",
		    "the value of listen_addresses is longer than %d bytes",
		    POSTGRES_LISTEN_MAX / 2 - 1);
	if (change->reference[0] == '\0')
		return config_refuse(change,
		    "Run failoverctl status to see why.",
		    "could not check \"%s\", because PostgreSQL is not running "
		    "on any reachable node",
		    edit->name);
	if (edit->known.context[0] == '\0' && strchr(edit->name, '.') == NULL)
		return config_refuse(change,
		    "Run failoverctl config show to list failoverd's settings.",
		    "unrecognized configuration parameter \"%s\": neither "
		    "failoverd nor PostgreSQL has such a setting",
		    edit->name);
	return check_in_session(change, edit);
}

/*
 * Returns true if failoverd manages a parameter and it has this value already.
 * A file was written for one host, so then one node with the value is enough,
 * and it may also have an unsafe value such as fsync = off.
 */
static bool
is_in_force(struct config_change *change, const struct parameter_edit *edit)
{
	json_t *names, *facts;
	const char *node, *same = NULL;
	bool everywhere = true;

	if (edit->value == NULL ||
	    config_reserved(change, edit->name,
		change->from_file ? edit->value : "") == NULL)
		return false;
	names = json_pack("{s:b}", edit->name, 1);
	json_object_foreach(change->facts, node, facts) {
		const char *value = json_string_value(configuration_scope(facts,
		    "paths", edit->name));
		json_t *found;

		if (strcmp(edit->scope, CONFIGURATION_ALL) != 0 &&
		    strcmp(edit->scope, node) != 0)
			continue;
		found = config_ask_parameters(change, node, names);
		if (value == NULL)
			value = config_parameter_read(json_object_get(found,
							  edit->name))
				    .value;
		if (value != NULL &&
		    postgres_same_value(value, edit->value, edit->known.unit))
			same = node;
		else
			everywhere = false;
		json_decref(found);
	}
	json_decref(names);
	if (same == NULL || (!everywhere && !change->from_file))
		return false;
	/* "" is reserved only if every value is. */
	config_note(change, "%s already has this value%s%s; %s.", edit->name,
	    everywhere ? "" : " on ", everywhere ? "" : same,
	    config_reserved(change, edit->name, "") != NULL ?
		"failoverd keeps managing it on each node" :
		"it is unsafe, and is not stored for the cluster");
	return true;
}

/* ---- changing several parameters ---- */

/*
 * Fetches the current state of the named parameters, from the node that scope
 * names if possible, and otherwise from any running node.
 */
static json_t *
ask_for_scope(struct config_change *change, const char *scope, json_t *names)
{
	const char *node = json_object_get(change->facts, scope) != NULL ?
	    scope :
	    change->reference;
	json_t *found = node[0] == '\0' ?
	    json_object() :
	    config_ask_parameters(change, node, names),
	       *facts;

	json_object_foreach(change->facts, node, facts)
		if (found == NULL)
			found = config_ask_parameters(change, node, names);
	return found;
}

/*
 * Discards the saved previous values of parameters that no longer wait for a
 * restart.  PostgreSQL has started with the new values, so they must not be
 * rolled back later.
 */
static void
forget_restarted(struct config_change *change)
{
	json_t *former, *found, *value;
	const char *scope, *name;
	struct config_parameter now;
	void *next;

	json_object_foreach(json_object_get(change->next, "before_restart"),
	    scope, former) {
		found = ask_for_scope(change, scope, former);
		json_object_foreach_safe(former, next, name, value) {
			now = config_parameter_read(json_object_get(found,
			    name));
			if (now.pending.present && !now.pending.value)
				json_object_del(former, name);
		}
		json_decref(found);
	}
}

static int
check_count(struct config_change *change, size_t count)
{
	return count <= CONFIGURATION_SETTINGS_MAX ?
	    0 :
	    config_refuse(change, NULL,
		"the cluster would have %zu PostgreSQL settings, and the limit "
		"is %d",
		count, CONFIGURATION_SETTINGS_MAX);
}

static size_t
count_after(const struct config_change *change, const char *scope,
    json_t *values)
{
	const char *name;
	size_t count = 0;
	json_t *value;

	json_object_foreach(json_object_get(change->next, "settings"), name,
	    value)
		count += json_object_size(value);
	json_object_foreach(values, name, value) {
		count += json_is_string(value);
		count -= configuration_value(change->next, scope, name) != NULL;
	}
	return count;
}

int
config_set_parameters(struct config_change *change, const char *scope,
    json_t *values)
{
	struct parameter_edit edit;
	json_t *known, *value;
	const char *name;
	char exact[64];

	if (check_count(change, count_after(change, scope, values)) != 0)
		return -1;
	if (json_array_size(change->changes) == 0)
		forget_restarted(change);
	known = ask_for_scope(change, scope, values);
	if (known == NULL)
		return -1;
	json_object_foreach(values, name, value) {
		edit = (struct parameter_edit){ scope, name,
			json_string_value(value),
			config_parameter_read(json_object_get(known, name)),
			NULL };
		if (is_in_force(change, &edit) ||
		    config_object(change, check_parameter(change, &edit),
			NULL) != 0 ||
		    config_object(change,
			config_check_tls(change, scope, name, edit.value),
			NULL) != 0)
			continue;
		if (edit.value != NULL && edit.known.unit[0] != '\0')
			edit.value = postgres_exact_unit(edit.value, exact,
			    sizeof(exact));
		edit_parameter(change, &edit);
	}
	json_decref(known);
	return 0;
}
