/*
 * force_plan_test.c - when force-quorum is allowed with sites, and where it runs.
 */
#include "core/force_plan.h"

#include "core/site_wait.h"
#include "core/tags.h"
#include "site_cluster.h"

#define SILENT_MS 60000

/* the answers of n4 and n5, and then of n3 */
static struct force_answer answers[3];
static struct force_plan plan;

static void
begin(void)
{
	static const uint32_t ids[] = { 4, 5, 3 };

	sites_start("eeeww");
	for (unsigned i = 0; i < 3; i++)
		answers[i] = (struct force_answer){ .member_id = ids[i],
			.has_copy = true,
			.position = { 1, { HERE } },
			.running_ms = SILENT_MS,
			.silence_ms = { SILENT_MS, SILENT_MS, SILENT_MS } };
}

static enum force_verdict
judge(uint32_t count)
{
	force_plan_make(&w.state, answers, count,
	    LAST_HEARD_US + INT64_C(1000) * SILENT_MS, &plan);
	return plan.verdict;
}

static void
test_refusals(void)
{
	begin();
	is_int(judge(2), FORCE_ALLOWED, "two of five may go on");
	is_int(judge(3), FORCE_HAS_MAJORITY, "three of five are a majority");
	answers[0].lacks_majority = answers[1].lacks_majority = true;
	is_int(judge(3), FORCE_HAS_MAJORITY, "... while one log agrees");
	answers[2].lacks_majority = true;
	is_int(judge(3), FORCE_ALLOWED, "... but not if no log does");
	answers[2].lacks_majority = false;
	answers[2].waits = true;
	is_int(judge(3), FORCE_ALLOWED, "... unless they wait for a site");

	begin();
	answers[1].hears_coordinator = true;
	is_int(judge(2), FORCE_HAS_COORDINATOR, "one hears a coordinator");
	begin();
	answers[1].primary_answers = true;
	is_int(judge(2), FORCE_PRIMARY_ANSWERS, "one reaches the primary");
	begin();
	answers[0].has_copy = answers[1].has_copy = false;
	is_int(judge(2), FORCE_NO_DATA, "no data is left");

	begin();
	answers[1].silence_ms[2] = 1000;
	is_int(judge(2), FORCE_TOO_EARLY, "a lost member was just heard");
	is_int(plan.wait_ms, site_wait_silence_ms(&w.state) - 1000,
	    "... so the command waits");
}

static void
test_choice(void)
{
	struct command command;

	begin();
	answers[1].position.lsn.value++;
	judge(2);
	force_plan_command(&w.state, &plan, &command);
	is_int(command.u.generation.survivor_id, 5, "the most WAL is chosen");
	is_int(command.u.generation.lost_count, 3, "the silent ones are lost");
	is_int(command.u.generation.last_heard_us, LAST_HEARD_US, "last heard");
	set_tag(5, TAG_NO_FAILOVER, 1);
	judge(2);
	is_int(plan.chosen->member_id, 4, "no_failover is obeyed if possible");
}

static void
test_forced_again(void)
{
	struct command command;

	begin();
	answers[0].superseded_by = 2;
	is_int(judge(3), FORCE_ALLOWED,
	    "members that have stopped are no majority");
	force_plan_command(&w.state, &plan, &command);
	is_int(command.u.generation.generation, 3,
	    "their successor is outdone");
	is_int(command.u.generation.last_heard_us, 0,
	    "... and its commits are kept");
	answers[1].hears_successor = true;
	is_int(judge(3), FORCE_HAS_SUCCESSOR, "... unless it answers");

	begin();
	answers[1].has_copy = false;
	answers[1].has_unknown_timeline = true;
	judge(2);
	force_plan_command(&w.state, &plan, &command);
	is_int(command.u.generation.lost_count, 4,
	    "a survivor on an unknown timeline is given up, to keep its data");
	ok(!force_plan_lost_could_resume(&w.state, &plan),
	    "one lost site waits");
	set_site(3, "third");
	ok(force_plan_lost_could_resume(&w.state, &plan),
	    "two lost sites do not");
	force(5, 3);
	ok(sites_timeline_offset(&w.state) > 0,
	    "the second node of a site skips the timeline of the first");
}

static void
test_timeline(void)
{
	static struct report report;

	begin();
	ok(force_could_promote(&w.state, &report),
	    "a node that reports no timeline may be tried");
	report.timeline = state_reign(&w.state)->timeline;
	ok(force_could_promote(&w.state, &report), "the timeline is known");
	report.end_timeline = report.timeline + 1;
	ok(!force_could_promote(&w.state, &report),
	    "its WAL ends on a timeline that its agent does not know");
	report.end_timeline = 0;
	report.more.copy = COPY_BROKEN;
	ok(!force_could_promote(&w.state, &report), "its data is damaged");
}

int
main(void)
{
	test_refusals();
	test_choice();
	test_forced_again();
	test_timeline();
	return done_testing();
}
