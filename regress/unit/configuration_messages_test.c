/*
 * configuration_messages_test.c - the config-* requests and their answers have
 * the bytes that released agents and clients send.
 */
#include "configuration/configuration_messages.h"

#include <stdlib.h>

#include "tap.h"

/* The texts in this file use ' for ", to be easier to read. */
static void
is_json(json_t *actual, const char *expected)
{
	char *text = json_dumps(actual, JSON_COMPACT);

	for (char *at = text; (at = strchr(at, '"')) != NULL;)
		*at = '\'';
	is_text(text, expected, expected);
	free(text);
	json_decref(actual);
}

#define WRITES(name, expected, ...)                                            \
	is_json(MESSAGE_JSON_OF(name, __VA_ARGS__), expected)

static void
test_requests(json_t *object, json_t *list)
{
	WRITES(config_set, "{'set':{},'unset':[],'dry_run':false}",
	    .set = object, .unset = list);
	WRITES(config_set, "{'set':{},'dry_run':true}", .set = object,
	    .dry_run = true);
	WRITES(config_fetch, "{'id':{}}", .id = object);
	WRITES(config_fetch, "{'rules':false,'offset':9}",
	    .rules.present = true, .offset = 9);
	WRITES(config_fetch, "{'tuning':true}", .tuning = true);
	WRITES(config_fetch, "{'scan':false}", .scan.present = true);
	WRITES(config_store,
	    "{'id':{},'offset':0,'size':1,'piece':'x','check':true,'dry_run':"
	    "false}",
	    .id = object, .size = 1, .piece = "x", .check = true);
	WRITES(config_commit,
	    "{'events':[],'holders':{},'dry_run':false,'id':{}}",
	    .events = list, .holders = object, .id = object);
	WRITES(config_install, "{'version':0}", .version = 0);
	WRITES(config_query, "{'names':[]}", .names = list);
	WRITES(config_query, "{'try':{}}", .tried = object);
}

static void
test_answers(json_t *object, json_t *list)
{
	WRITES(config_listing, "{'settings':[],'configuration':{}}",
	    .settings = list, .configuration = object);
	WRITES(config_row, "{'name':'n','value':'','default':'','help':'h'}",
	    .name = "n", .value = "", .default_value = "", .help = "h");
	WRITES(config_row,
	    "{'name':'n','value':'v','default':'d','help':'h','min':'-','max':'"
	    "9','unit':''}",
	    "n", "v", "d", "h", "-", "9", "");
	WRITES(config_preview, "{'changes':[]}", .changes = list);
	WRITES(config_state,
	    "{'id':{},'cluster':'c','primary':'n1','next_member':4,'repository'"
	    ":true,'archives':false,'nodes':[]}",
	    .id = object, .cluster = "c", .primary = "n1", .next_member = 4,
	    .has_repository = true, .nodes = list);
	WRITES(config_member,
	    "{'name':'n1','data':true,'heard':true,'observed':"
	    "false,'running':false}",
	    .name = "n1", .has_data = true, .is_reachable = true);
	WRITES(config_piece, "{'piece':'','size':0,'digest':''}", .piece = "",
	    .digest = "");
}

static void
test_parameter(void)
{
	json_t *object = json_pack("{s:s,s:s,s:s,s:s,s:b}", "value", "8",
	    "file", "f", "context", "user", "unit", "kB", "pending", 0);
	struct config_parameter known = config_parameter_read(object);

	is_json(config_parameter_json(&known),
	    "{'value':'8','file':'f','context':'user','unit':'kB','pending':"
	    "false}");
	known = config_parameter_read(NULL);
	ok(known.value == NULL && known.context[0] == '\0' &&
		!known.pending.present,
	    "a parameter that PostgreSQL does not know has no value");
	json_decref(object);
}

int
main(void)
{
	json_t *object = json_object(), *list = json_array();

	test_requests(object, list);
	test_answers(object, list);
	test_parameter();
	json_decref(object);
	json_decref(list);
	return done_testing();
}
