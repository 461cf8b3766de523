/*
 * losses.c - determines what is lost in a change of the primary, and describes
 * it for the operator.
 *
 * Anything that could not be checked must never be counted as safe.
 */
#include "losses.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "lib/text_buffer.h"

/*
 * A message lists names up to this length, and only counts the remaining ones.
 */
#define MESSAGE_BYTES 2500

static const char *const method_names[] = { [LOSSES_SWITCHOVER] = "switchover",
	[LOSSES_SCHEDULED] = "switchover",
	[LOSSES_FAILOVER] = "failover",
	[LOSSES_RESTORE] = "restore",
	[LOSSES_UPGRADE] = "upgrade",
	[LOSSES_COPIES] = "failover",
	[LOSSES_IN_PLACE] = "in-place",
	[LOSSES_RESTART] = "in-place" };

static const struct item_kind {
	const char *name;
	const char *lost;
	/*
	 * names the items that a restart without a switchover preserves; NULL
	 * if such a restart loses them too
	 */
	const char *kept;
} kinds[] = {
	{ "logical_slot",
	    "these logical replication slots will be lost, and their consumers "
	    "must be synchronized again",
	    "these logical replication slots" },
	{ "physical_slot",
	    "these physical replication slots may be lost, and their consumers "
	    "may miss WAL",
	    "these physical replication slots" },
	{ "unlogged_table", "all rows of these unlogged tables will be lost",
	    "the rows of these unlogged tables" },
	{ "unlogged_sequence", "these unlogged sequences will be reset",
	    "the values of these unlogged sequences" },
	{ "unchecked",
	    "unlogged data will be lost in these databases, which could not be "
	    "checked",
	    "the unlogged data in these databases, which could not be "
	    "checked" },
	{ "backup", "these running backups will fail", NULL },
	{ "replication_client",
	    "these replication clients will be disconnected", NULL },
};

#define KINDS_END (kinds + sizeof(kinds) / sizeof(kinds[0]))

/* ---- what is lost ---- */

static bool
is_kind(const json_t *item, const char *kind)
{
	return strcmp(json_text(item, "kind"), kind) == 0;
}

static bool
is_copied_slot(const json_t *item)
{
	return (is_kind(item, "logical_slot") ||
		   is_kind(item, "physical_slot")) &&
	    json_object_get(item, "detail") == NULL;
}

bool
losses_depend_on_standbys(const json_t *inventory)
{
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(inventory, "items"), i, item)
		if (is_copied_slot(item))
			return true;
	return false;
}

bool
losses_replace_standbys(enum losses_method method)
{
	return method == LOSSES_RESTORE || method == LOSSES_UPGRADE;
}

/*
 * A copy is about to be dropped if its slot has gained or lost failover = true
 * since.
 */
static bool
has_lasting_copy(const json_t *inventory, const json_t *item,
    const json_t *primary)
{
	const json_t *name = json_object_get(item, "name");
	const json_t *copies = json_object_get(inventory, "failover_slots");
	const json_t *slots = json_object_get(primary, "failover_slots");

	return json_contains(json_object_get(inventory, "items"), item) &&
	    (RULE_OFF("copy-lasts") ||
		json_contains(copies, name) == json_contains(slots, name));
}

/*
 * Returns a copy of an inventory item (a slot, a table, etc.)  if the change of
 * the primary would lose it, otherwise NULL.
 */
static json_t *
judge_item(enum losses_method method, const json_t *item, const json_t *primary,
    json_t *inventories)
{
	json_t *lost, *inventory;
	const char *node;

	if (method == LOSSES_UPGRADE &&
	    (is_kind(item, "logical_slot") || is_kind(item, "physical_slot")))
		return NULL;
	if (method == LOSSES_COPIES &&
	    !(is_kind(item, "logical_slot") && is_copied_slot(item)))
		return NULL;
	lost = json_deep_copy(item);
	/*
	 * A backup contains no replication slots at all, so omit the detail of
	 * why this particular slot is lost.
	 */
	if (method == LOSSES_RESTORE && is_kind(item, "logical_slot"))
		json_object_del(lost, "detail");
	if (method == LOSSES_RESTORE || !is_copied_slot(item))
		return lost;
	json_object_foreach(inventories, node, inventory) {
		if (has_lasting_copy(inventory, item, primary))
			continue;
		json_object_set_new(lost, "detail",
		    json_sprintf(json_object_get(inventory, "error") != NULL ?
			    "the slot's copy on %s could not be checked" :
			    "%s has no usable copy of the slot yet",
			node));
		return lost;
	}
	json_decref(lost);
	return NULL;
}

/* A standby loses its own logical slots when its database is replaced. */
static void
add_standby_slots(json_t *lost, json_t *inventories)
{
	json_t *inventory, *item;
	const char *node;
	size_t i;

	json_object_foreach(inventories, node, inventory)
		json_array_foreach(json_object_get(inventory, "items"), i, item)
			if (is_kind(item, "standby_slot"))
				json_array_append_new(lost,
				    json_pack("{s:s,s:s,s:s,s:s+}", "kind",
					"logical_slot", "name",
					json_text(item, "name"), "database",
					json_text(item, "database"), "detail",
					"on standby ", node));
}

static json_t *
judge_kind(enum losses_method method, const struct item_kind *kind,
    const json_t *primary, json_t *inventories)
{
	json_t *lost = json_array(), *item, *judged;
	size_t i;

	json_array_foreach(json_object_get(primary, "items"), i, item) {
		judged = is_kind(item, kind->name) ?
		    judge_item(method, item, primary, inventories) :
		    NULL;
		if (judged != NULL)
			json_array_append_new(lost, judged);
	}
	if (losses_replace_standbys(method) &&
	    strcmp(kind->name, "logical_slot") == 0)
		add_standby_slots(lost, inventories);
	return lost;
}

/* ---- the messages ---- */

static void
add_message(json_t *report, json_t *text)
{
	json_array_append_new(json_object_get(report, "messages"), text);
}

/*
 * Prints a list of items.  For consecutive items with the same database and
 * detail, those two are printed only once.
 */
static void
print_items(struct text_buffer *out, const json_t *items, json_int_t omitted)
{
	size_t i, count = json_array_size(items);

	for (i = 0; i < count; i++) {
		const json_t *item = json_array_get(items, i);
		const json_t *next = json_array_get(items, i + 1);
		const char *database = json_text(item, "database");
		const char *detail = json_text(item, "detail");

		text_add(out, "%s", json_text(item, "name"));
		if (json_number_of(item, "more") > 0)
			text_add(out, " and %lld more",
			    (long long)json_number_of(item, "more"));
		if (out->len > MESSAGE_BYTES)
			count = i + 1;
		if (i + 1 < count &&
		    strcmp(database, json_text(next, "database")) == 0 &&
		    strcmp(detail, json_text(next, "detail")) == 0) {
			text_add(out, ", ");
			continue;
		}
		if (database[0] != '\0')
			text_add(out, " in database \"%s\"", database);
		if (detail[0] != '\0')
			text_add(out, " (%s)", detail);
		if (i + 1 < count)
			text_add(out, "; ");
	}
	for (; i < json_array_size(items); i++)
		omitted += 1 + json_number_of(json_array_get(items, i), "more");
	if (omitted > 0)
		text_add(out,
		    count > 0 ? "; and %lld more" :
				"up to %lld, too many to check",
		    (long long)omitted);
}

static void
report_kind(json_t *report, const struct item_kind *kind, bool kept,
    json_t *items, json_int_t omitted)
{
	SCOPED_FREE char *text = NULL;
	struct text_buffer out = { 0 };

	json_array_extend(json_object_get(report, kept ? "kept" : "lost"),
	    items);
	if (omitted > 0)
		json_object_set_new(json_object_get(report, "omitted"),
		    kind->name, json_integer(omitted));
	if (kept)
		text_add(&out,
		    "NOTICE: %s is restarted in place, because a switchover "
		    "would lose %s: ",
		    json_text(report, "primary"), kind->kept);
	else
		text_add(&out, "WARNING: %s: ", kind->lost);
	print_items(&out, items, omitted);
	if ((text = text_finish(&out, NULL)) != NULL)
		add_message(report, json_message(text));
}

static void
report_error(json_t *report, enum losses_method method, const json_t *inventory)
{
	const char *slots = json_text(inventory, "reported_slots");
	const char *effect =
	    "any unlogged tables will be emptied, and logical replication "
	    "slots without a copy on the new primary will be lost";

	if (method == LOSSES_RESTART)
		effect =
		    "the primary is restarted in place, in case it has "
		    "replication slots or unlogged tables";
	else if (method == LOSSES_IN_PLACE)
		effect = "any open transactions will be rolled back";
	json_object_set(report, "error", json_object_get(inventory, "error"));
	add_message(report,
	    json_sprintf("WARNING: could not check what %s would lose (%s); %s",
		json_text(report, "primary"), json_text(inventory, "error"),
		effect));
	if (slots[0] != '\0' && !losses_in_place(report))
		add_message(report,
		    json_sprintf("WARNING: %s: %s (as last reported)",
			kinds[0].lost, slots));
}

static json_t *
sessions_message(const json_t *report)
{
	const long long sessions = json_number_of(report, "sessions");
	const long long open = json_number_of(report, "transactions");
	char transactions[128] = "; no transaction is open";

	if (open > 0)
		snprintf(transactions, sizeof(transactions),
		    ", and %lld open transaction%s rolled back; the oldest "
		    "began %lld s ago",
		    open, open == 1 ? "" : "s",
		    (long long)json_number_of(report, "oldest_transaction_s"));
	return json_sprintf("NOTICE: %lld session%s on %s will be closed%s",
	    sessions, sessions == 1 ? "" : "s", json_text(report, "primary"),
	    transactions);
}

static void
report_sessions(json_t *report, const json_t *inventory)
{
	static const char *const keys[] = { "sessions", "transactions",
		"oldest_transaction_s" };

	for (size_t i = 0; i < COUNT_OF(keys); i++) {
		json_t *value = json_object_get(inventory, keys[i]);

		json_object_set(report, keys[i],
		    value != NULL ? value : json_null());
	}
	if (json_number_of(report, "sessions") > 0)
		add_message(report, sessions_message(report));
}

/* Every standby runs with at least the primary's limits, and most with just those. */
static void
report_limits(json_t *report, const json_t *primary, json_t *inventories)
{
	const json_t *present = json_object_get(primary, "limits");
	json_t *inventory, *value;
	const char *node, *name;

	json_object_foreach(inventories, node, inventory)
		json_object_foreach(json_object_get(inventory, "limits"), name,
		    value)
			if (present != NULL &&
			    json_integer_value(value) >
				json_number_of(present, name))
				add_message(report,
				    json_sprintf("WARNING: when %s takes over, "
						 "each standby whose %s is "
						 "below %lld will be restarted",
					node, name,
					(long long)json_integer_value(value)));
}

/* ---- the report ---- */

bool
losses_in_place(const json_t *report)
{
	return strcmp(json_text(report, "method"),
		   method_names[LOSSES_IN_PLACE]) == 0;
}

json_t *
losses_report(enum losses_method method, const char *primary,
    json_t *inventories)
{
	const json_t *inventory = json_object_get(inventories, primary);
	json_t *report = json_pack("{s:s,s:s,s:[],s:[],s:{},s:n,s:[]}",
	    "primary", primary, "method", method_names[method], "lost", "kept",
	    "omitted", "error", "messages");
	bool risks_data = json_object_get(inventory, "error") != NULL;
	const struct item_kind *kind;

	if (risks_data)
		report_error(report, method, inventory);
	for (kind = kinds; kind < KINDS_END; kind++) {
		const bool is_data = kind->kept != NULL;
		const json_int_t omitted =
		    json_number_of(json_object_get(inventory, "omitted"),
			kind->name);
		json_t *items;

		if (is_data && method == LOSSES_IN_PLACE)
			continue;
		items = judge_kind(method, kind, inventory, inventories);
		if (json_array_size(items) > 0 || omitted > 0) {
			report_kind(report, kind,
			    is_data && method == LOSSES_RESTART, items,
			    omitted);
			risks_data = risks_data || is_data;
		}
		json_decref(items);
	}
	report_sessions(report, inventory);
	if (method == LOSSES_SWITCHOVER || method == LOSSES_SCHEDULED)
		report_limits(report, inventory, inventories);
	if (method == LOSSES_RESTART &&
	    (!risks_data || RULE_OFF("restart-keeps-data")))
		json_object_set_new(report, "method",
		    json_string(method_names[LOSSES_SWITCHOVER]));
	if (method == LOSSES_SCHEDULED)
		add_message(report,
		    json_string("NOTICE: possible losses were checked now, and "
				"will not be checked again at the scheduled "
				"time of the switchover"));
	return report;
}

bool
losses_was_shown(const json_t *report, const json_t *message,
    const json_t *args)
{
	json_auto_t *about_sessions = sessions_message(report);

	return json_equal(message, about_sessions) ?
	    json_flag(args, "sessions_shown") :
	    json_contains(json_object_get(args, "shown"), message);
}
