/*
 * backup_messages_test.c - the JSON of each backup message is the JSON that
 * released agents and programs send and expect.
 */
#include "pgbackrest/messages.h"

#include <stdlib.h>
#include <string.h>

#include "tap.h"

/* The texts in this file use ' for ", to be easier to read. */
static json_t *
parse(const char *text)
{
	char copy[1024] = "";

	for (size_t i = 0; text[i] != '\0' && i + 1 < sizeof(copy); i++)
		copy[i] = (char)(text[i] == '\'' ? '"' : text[i]);
	return json_loads(copy, 0, NULL);
}

/* Compares actual with the expected text, and releases it. */
static void
is_json(json_t *actual, const char *expected)
{
	json_t *wanted = parse(expected);

	ok(json_equal(actual, wanted) == 1, "%.60s", expected);
	json_decref(wanted);
	json_decref(actual);
}

#define WRITES(name, expected, ...)                                            \
	is_json(name##_json(&(struct name){ __VA_ARGS__ }), expected)

/* The text must survive being read into the struct and written again. */
#define KEEPS(name, text)                                                      \
	do {                                                                   \
		json_t *object = parse(text);                                  \
		const struct name message = name##_read(object);               \
                                                                               \
		is_json(name##_json(&message), text);                          \
		json_decref(object);                                           \
	} while (0)

static void
test_requests(void)
{
	json_t *empty = json_object();

	WRITES(backup_request,
	    "{'verb':'walk','number':0,'full':false,'source':'','known':''}",
	    .verb = VERB_WALK, .source = "", .known_damage = "");
	WRITES(backup_request, "{'verb':'open','timeline':2,'plan':null}",
	    .verb = VERB_OPEN, .timeline = 2);
	WRITES(backup_request, "{'verb':'discard','marker':'m'}",
	    .verb = VERB_DISCARD, .marker = "m");
	WRITES(backup_request, "{'verb':'feed','from':'0/1','to':'0/2'}",
	    .verb = VERB_FEED, .from_lsn = "0/1", .to_lsn = "0/2");
	WRITES(backup_request, "{'verb':'plan','to':{},'on':null,'dir':null}",
	    .verb = VERB_PLAN, .target = empty);
	WRITES(backup_request, "{'verb':'room','dir':'','bytes':0}",
	    .verb = VERB_ROOM, .dir = "");
	WRITES(backup_request,
	    "{'verb':'find','pattern':'t','since_us':0,'until_us':0}",
	    .verb = VERB_FIND, .pattern = "t");
	WRITES(backup_request, "{'verb':'look','spec':{}}", .verb = VERB_LOOK,
	    .spec = empty);
	WRITES(backup_request, "{'verb':'probe','witness':'','read':false}",
	    .verb = VERB_PROBE, .shared_file = "");
	WRITES(backup_request, "{'verb':'prepare','server':true}",
	    .verb = VERB_PREPARE, .needs_server = true);
	WRITES(backup_request, "{'verb':'pages','files':{}}",
	    .verb = VERB_PAGES, .files = empty);
	WRITES(backup_request, "{'verb':'engine','command':'c'}",
	    .verb = VERB_ENGINE, .command = "c");
	WRITES(backup_request,
	    "{'verb':'try-start','alone':true,'to':null,'settings':null,"
	    "'again':false,'dry_run':false}",
	    .verb = VERB_TRY_START, .stdin_closes = true);
	KEEPS(backup_request,
	    "{'verb':'plan','to':{'xid':'7'},'on':null,'dir':'/d',"
	    "'repositories':[],'no_data_node':false,'of_a_later_release':1}");
	KEEPS(backup_request, "{'verb':'of-a-later-release'}");
	json_decref(empty);
}

static void
test_replies(void)
{
	KEEPS(backup_reply, "{'data':{},'warnings':['w']}");
	KEEPS(backup_reply, "{'error':'e','hint':'','nearest_us':1}");
	KEEPS(backup_reply, "{'progress':''}");
	KEEPS(backup_result, "{'full':false,'broken':false,'text':''}");
	KEEPS(backup_result, "{'parent':0,'fork':'0/1','lsn':'0/2'}");
	KEEPS(backup_facts, "{'node':'w1','version':'2.45'}");
	KEEPS(backup_facts,
	    "{'server':{},'schedules':[],'free_bytes':0,'bytes':0,"
	    "'archives':false}");
	KEEPS(backup_server,
	    "{'path':'/d','socket-path':'/s','port':'1','user':'u',"
	    "'database':'d'}");
	KEEPS(backup_preview,
	    "{'nodes':{},'encrypted':false,'backups':0,'archive_command':'',"
	    "'adopted':{},'also':{}}");
	KEEPS(backup_expiry,
	    "{'expiring':[],'expiring_wal':[],'retention':'r','warnings':[]}");
	KEEPS(wal_expiry,
	    "{'archive':'15-1','before_backup':'b','before_file':'f'}");
	KEEPS(repository_list, "{'repositories':[]}");
	KEEPS(repository_contents,
	    "{'backups':[],'windows':[],'warnings':[],'estimated':true}");
	KEEPS(repository_contents, "{'error':'e'}");
	KEEPS(page_check, "{'corrupt':''}");
	KEEPS(drop_search,
	    "{'commits':[],'more_commits':0,'from_us':0,'to_us':0,"
	    "'has_older':false,'gaps':0}");
	KEEPS(restore_plan,
	    "{'label':'l','timeline':1,'taken_us':2,'line':0,'kind':'end',"
	    "'value':'','at_us':0,'newest':3,'bytes':4,'damaged':true,"
	    "'commit_us':0,'skipped':5,'xid':6,'missing_wal':'w','number':1,"
	    "'major':15,'system_identifier':7,'archive_end':8}");
	KEEPS(restore_location, "{'node':'n1','dir':'/d','socket':'/s'}");
	KEEPS(restore_summary,
	    "{'notes':[],'label':'l','taken_us':1,'last_commit_us':2,"
	    "'witnesses':{},'settings':{},'repositories':[]}");
	KEEPS(backup_report,
	    "{'chore_change':3,'number':0,'run':1,'chore':2,'epoch':0,"
	    "'lsn':'0/0','text':''}");
	KEEPS(backup_report,
	    "{'restore_change':2,'timeline':1,'job':0,'parent':0,'fork':''}");
	KEEPS(backup_report, "{'event':'e'}");
}

static void
test_single_fields(void)
{
	json_t *object = parse("{'label':'l'}");
	const struct backup_reply reply = backup_reply_read(NULL);

	ok(reply.error == NULL && strcmp(reply.hint, "") == 0,
	    "only an optional text is NULL when it is missing");
	MESSAGE_SET(restore_plan, object, number, 0);
	MESSAGE_SET(restore_plan, object, damaged, false);
	MESSAGE_SET(restore_plan, object, label, NULL);
	is_json(object, "{'number':0,'damaged':false}");
}

int
main(void)
{
	test_requests();
	test_replies();
	test_single_fields();
	return done_testing();
}
