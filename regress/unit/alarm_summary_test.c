/*
 * alarm_summary_test.c - tests which findings of a status are news for an alarm.
 */
#include "../../src/alarms/alarm_internal.h"

#include "cluster_agent.h"
#include "health/status_warn.h"

static struct assessment now;

static void
clear(void)
{
	assessment_free(&now);
	now = (struct assessment){ .parts = &agent.parts,
		.local = &agent.local,
		.state = &w.state,
		.reign = state_reign(&w.state) };
}

/* Adds a present finding, which stays valid until the next one. */
static struct found_warning *
finds(const char *code, const char *subject, const char *text)
{
	status_add(&now,
	    (struct warning){
		.id = finding_find(code), .topic = subject, .is_mild = true },
	    "%s", text);
	return &now.warnings[now.warning_count - 1];
}

static struct found_warning *
degrading(struct found_warning *warning)
{
	warning->severity = SEVERITY_DEGRADED;
	return warning;
}

static struct found_warning *
silenced(struct found_warning *warning)
{
	warning->silenced_until_s = 1;
	return warning;
}

/* Returns a finding of the last alarm. */
static json_t *
finding(const char *code, const char *subject, const char *text)
{
	return json_pack("{s:s*,s:s*,s:s}", "code", code, "subject", subject,
	    "text", text);
}

/* Returns the numbers of new and of ended findings as two digits. */
static int
news(json_t *announced, const struct found_warning *current)
{
	json_t *last = json_pack("{s:[o*]}", "warnings", announced);
	json_t *summary, *begun, *ended;
	struct alarm_facts facts;
	size_t count;

	if (current != now.warnings)
		return -1;
	alarm_current_facts(&now, last, &facts);
	summary = alarm_summary_next(&facts, last, &now);
	begun = alarm_summary_difference(summary, last);
	ended = alarm_summary_difference(last, summary);
	count = 10 * json_array_size(begun) + json_array_size(ended);
	json_decref(json_pack("[oooo]", last, summary, begun, ended));
	clear();
	return (int)count;
}

static void
test_subject(void)
{
	char text[400], subject[ALARM_SUBJECT_MAX];
	json_t *last;

	snprintf(text, sizeof(text),
	    "n1: replication slot orders_to_warehouse is %0300d", 0);
	last = json_pack("{s:s,s:[o]}", "health", "healthy", "warnings",
	    finding("other_slots", "n1", text));
	alarm_subject("shop", last, NULL, subject);
	ok(strstr(subject, "slot orders_to_warehouse is ...") != NULL,
	    "a long subject keeps the name of the slot");
	json_decref(last);
}

int
main(void)
{
	cluster_start(3);
	agent_start();
	clear();
	is_int(news(finding("agent", "n2", "a"), finds("agent", "n2", "b")), 0,
	    "another text is no news");
	is_int(news(finding("archive_gap", "000000010000000000000003", "a"),
		   finds("archive_gap", "000000010000000000000009", "a")),
	    11, "a second gap is");
	is_int(news(finding("disk", "n2", "a"), finds("clock", "n2", "a")), 11,
	    "so is another code");
	is_int(news(finding("disk", "n2", "a"),
		   degrading(finds("disk", "n2", "a"))),
	    11, "and a finding that gets worse");
	is_int(news(NULL, finds("job", "3", "a")), 0, "a notice is not");
	is_int(news(NULL, silenced(finds("disk", "n2", "a"))), 0,
	    "nor is a silenced finding");
	is_int(news(finding("disk", "n2", "a"),
		   degrading(silenced(finds("disk", "n2", "a")))),
	    0, "a silence gives no all-clear");
	is_int(news(finding(NULL, NULL, "n2 is not streaming"),
		   finds("paused", "a", "failover is paused")),
	    11, "a stored warning without a code can end");

	degrading(silenced(finds("disk", "n2", "a")));
	ok(alarm_summary_is_silenced(&now),
	    "a verdict is silenced with its cause");
	degrading(finds("agent", "n3", "a"));
	ok(!alarm_summary_is_silenced(&now), "... unless it has another");
	test_subject();
	return done_testing();
}
