/*
 * losses_test.c - tests what is lost in a change of the primary, and when a
 * restart is done in place instead.
 */
#include "../../src/control/losses.h"

#include <stdlib.h>
#include <string.h>

#include "lib/json_text.h"
#include "tap.h"

#define SLOT "{'kind':'logical_slot','name':'cdc','database':'shop'}"
#define PLAIN_SLOT                                                             \
	"{'kind':'logical_slot','name':'cdc','database':'shop',"               \
	"'detail':'why'}"
#define TABLE(name)	 "{'kind':'unlogged_table','name':'" name "','database':'d'}"
#define HAS(node, items) "'" node "':{'items':[" items "]}"
#define LISTS(node, names)                                                     \
	"'" node "':{'items':[" SLOT "],'failover_slots':[" names "]}"

const char *mutant;

static json_t *report;

/*
 * Builds the loss report.  members holds the nodes' inventories as members of a
 * JSON object, written with single quotes.
 */
static void
judge(enum losses_method method, const char *members)
{
	char text[1024], *at;
	json_t *inventories;

	snprintf(text, sizeof(text), "{%s}", members);
	while ((at = strchr(text, '\'')) != NULL)
		*at = '"';
	inventories = json_loads(text, 0, NULL);
	if (inventories == NULL)
		abort();
	json_decref(report);
	report = losses_report(method, "n1", inventories);
	json_decref(inventories);
}

static size_t
count(const char *list)
{
	return json_array_size(json_object_get(report, list));
}

static bool
says(const char *part)
{
	const json_t *message;
	size_t i;

	json_array_foreach(json_object_get(report, "messages"), i, message)
		if (strstr(json_string_value(message), part) != NULL)
			return true;
	return false;
}

static void
test_restart(void)
{
	static const struct {
		const char *name, *inventories, *method;
	} cases[] = {
		{ "nothing to lose", HAS("n1", ""), "switchover" },
		{ "a backup fails either way",
		    HAS("n1", "{'kind':'backup','name':'b'}"), "switchover" },
		{ "a slot with a copy", HAS("n1", SLOT) "," HAS("n2", SLOT),
		    "switchover" },
		{ "a slot that one standby lacks",
		    HAS("n1", SLOT) "," HAS("n2", SLOT) "," HAS("n3", ""),
		    "in-place" },
		{ "a copy that PostgreSQL keeps",
		    LISTS("n1", "'cdc'") "," LISTS("n2", "'cdc'"),
		    "switchover" },
		{ "... of a slot that has lost failover = true",
		    LISTS("n1", "") "," LISTS("n2", "'cdc'"), "in-place" },
		{ "the agent's copy of a slot that has gained it",
		    LISTS("n1", "'cdc'") "," LISTS("n2", ""), "in-place" },
		{ "a slot and a silent standby",
		    HAS("n1", SLOT) ",'n2':{'error':'x'}", "in-place" },
		{ "a slot that is never copied", HAS("n1", PLAIN_SLOT),
		    "in-place" },
		{ "a physical slot without a copy",
		    HAS("n1",
			"{'kind':'physical_slot','name':'p'}") "," HAS("n2",
			""),
		    "in-place" },
		{ "unlogged rows", HAS("n1", TABLE("t")), "in-place" },
		{ "an unlogged sequence",
		    HAS("n1", "{'kind':'unlogged_sequence','name':'s'}"),
		    "in-place" },
		{ "an unchecked database",
		    HAS("n1", "{'kind':'unchecked','name':'d'}"), "in-place" },
		{ "more slots than were listed",
		    "'n1':{'omitted':{'logical_slot':1}}", "in-place" },
		{ "a silent primary", "'n1':{'error':'x'}", "in-place" },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		judge(LOSSES_RESTART, cases[i].inventories);
		is_text(json_text(report, "method"), cases[i].method,
		    cases[i].name);
	}
}

static void
test_messages(void)
{
	judge(LOSSES_SWITCHOVER, HAS("n1", ""));
	ok(count("messages") == 0, "without a loss nothing is said");
	judge(LOSSES_SWITCHOVER, HAS("n1", TABLE("a") "," TABLE("b\\nc")));
	ok(count("lost") == 2 && says("lost: a, b c in database \"d\""),
	    "tables are named on one line, and their database once");
	judge(LOSSES_RESTART, HAS("n1", TABLE("a")));
	ok(count("lost") == 0 && count("kept") == 1 && !says("WARNING"),
	    "a restart in place keeps the rows");
	judge(LOSSES_IN_PLACE, HAS("n1", PLAIN_SLOT));
	ok(count("messages") == 0, "a named primary loses no slot");
	judge(LOSSES_SWITCHOVER, HAS("n1", SLOT) "," HAS("n2", ""));
	ok(says("cdc in database \"shop\" (n2 has no usable copy of the slot "
		"yet)"),
	    "the standby without a copy is named");
	judge(LOSSES_RESTORE, HAS("n1", SLOT) "," HAS("n2", SLOT));
	ok(count("lost") == 1, "a restore loses a copied slot too");
	judge(LOSSES_FAILOVER, "'n1':{'error':'x','reported_slots':'cdc'}");
	ok(says("could not check") && says("cdc (as last reported)") &&
		json_is_null(json_object_get(report, "sessions")),
	    "what is unknown is not reported as nothing");
}

static void
test_shown(void)
{
	json_t *args, *now;

	judge(LOSSES_SWITCHOVER,
	    "'n1':{'sessions':1,'items':[" TABLE("a") "]}");
	args = json_pack("{s:O}", "shown", json_object_get(report, "messages"));
	judge(LOSSES_SWITCHOVER,
	    "'n1':{'sessions':20,'items':[" PLAIN_SLOT "," TABLE("a") "]}");
	now = json_object_get(report, "messages");
	ok(!losses_was_shown(report, json_array_get(now, 0), args),
	    "a slot that was created after the question is announced");
	ok(losses_was_shown(report, json_array_get(now, 1), args),
	    "the table is not announced twice");
	ok(!losses_was_shown(report, json_array_get(now, 2), args),
	    "sessions count as shown only by their field");
	json_object_set_new(args, "sessions_shown", json_true());
	json_object_del(args, "shown");
	ok(losses_was_shown(report, json_array_get(now, 2), args) &&
		!losses_was_shown(report, json_array_get(now, 1), args),
	    "and is only about the sessions");
	json_decref(args);
}

static void
test_standby_slots(void)
{
	static const char members[] = HAS("n1", PLAIN_SLOT) "," HAS("n2",
	    "{'kind':'standby_slot','name':'own','database':'d'}");

	judge(LOSSES_UPGRADE, members);
	ok(count("lost") == 1 && says("on standby n2"),
	    "an upgrade loses only the standby's own slot");
	judge(LOSSES_RESTORE, members);
	ok(count("lost") == 2, "a restore loses the primary's too");
	judge(LOSSES_SWITCHOVER, members);
	ok(count("lost") == 1 && !says("on standby"),
	    "a switchover loses only the primary's");
}

static void
test_limits(void)
{
	judge(LOSSES_SWITCHOVER,
	    "'n1':{'limits':{'max_connections':100,'max_wal_senders':10}},"
	    "'n2':{'limits':{'max_connections':200,'max_wal_senders':10}}");
	ok(count("messages") == 1 && says("max_connections is below 200"),
	    "a higher limit of the successor is announced");
	judge(LOSSES_SWITCHOVER,
	    "'n1':{'items':[]},'n2':{'limits':{'max_connections':200}}");
	ok(count("messages") == 0, "but not if the primary's is unknown");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	test_restart();
	test_messages();
	test_shown();
	test_limits();
	test_standby_slots();
	json_decref(report);
	return done_testing();
}
