/*
 * checksum_rule_test.c - which node gets data checksums next, and when.
 */
#include "core/checksum_rule.h"

#include "cluster.h"
#include "core/handover.h"
#include "core/node_commands.h"
#include "core/shorten.h"

/* A Friday; verify_schedule is on Saturday at 02:00. */
#define YEAR_2027 INT64_C(1798761600)
#define HOUR	  INT64_C(3600)
#define DAY	  (24 * HOUR)

static struct window_facts facts;
static struct window_move move;
/* An entry for the record resets a setting that no row has. */
static struct settings settings;

static struct report_checksums *
checksums(uint32_t id)
{
	return &report_of(id)->more.checksums;
}

static void
begin(uint32_t count, const char *lacking)
{
	cluster_start(count);
	w.state.level = LEVEL_RECOVERY;
	facts = (struct window_facts){ 0 };
	settings = w.state.settings;
	for (uint32_t id = 1; id <= count; id++) {
		report_of(id)->more.window.is_known = true;
		checksums(id)->state = strchr(lacking, (int)('0' + id)) !=
			NULL ?
		    CHECKSUMS_OFF :
		    CHECKSUMS_ON;
	}
}

/* Returns the member whose step begins at that time of the year, or 0. */
static uint32_t
step_at(int64_t time_s)
{
	for (int second = 0; second < 6; second++) {
		pass_ms(1000);
		say_all();
	}
	w.input.time_us = (YEAR_2027 + time_s) * 1000000;
	do {
		w.state.settings = settings;
		window_decide(&w.input, &facts, &move);
	} while (move.command.type != CMD_NONE && apply(&move.command) &&
	    !move.has_step);
	return move.has_step ? move.step.member_id : 0;
}

static int64_t
of_all(void)
{
	struct window_record record;

	window_read_record(&w.state, &record);
	return record.checksums.of_all;
}

static void
test_hand_back(void)
{
	struct hindrance hindrance;
	struct command command;

	begin(3, "2");
	step_at(0);
	ok(of_all() == CHECKSUMS_OFF &&
		handover_may_give(&w.input, member_of(2), false, &command,
		    &hindrance),
	    "while one node lacks checksums, all are handed back without");
	checksums(2)->state = CHECKSUMS_UNKNOWN;
	step_at(0);
	is_int(of_all(), CHECKSUMS_OFF, "... also if that node is down");
	checksums(2)->state = CHECKSUMS_OFF;
	settings.add_checksums = ADD_CHECKSUMS_OFF;
	step_at(0);
	ok(!handover_may_give(&w.input, member_of(2), false, &command,
	       &hindrance) &&
		strstr(hindrance.text, "pg_rewind") != NULL,
	    "... or not at all, if failoverd is to leave checksums alone");
}

static void
test_order(void)
{
	begin(3, "123");
	checksums(3)->state = CHECKSUMS_UNREPORTED;
	is_int(step_at(0), 0, "nothing begins while an agent is old");
	is_int(of_all(), CHECKSUMS_UNREPORTED, "... and no clone gets them");
	checksums(3)->state = CHECKSUMS_OFF;
	is_int(step_at(0), 2, "a standby is first");
	is_int(of_all(), CHECKSUMS_OFF, "all nodes know that one lacks them");
	is_int(step_at(60), 0, "a step that has not helped is not repeated");
	is_int(step_at(HOUR), 2, "... for an hour");
	shorten_copy(checksums(2)->error, sizeof(checksums(2)->error), "bad");
	is_int(step_at(HOUR), 3, "a standby that cannot get them is skipped");
	checksums(3)->state = CHECKSUMS_ON;
	settings.add_checksums = ADD_CHECKSUMS_AT_ONCE;
	is_int(step_at(HOUR), 0, "... and keeps the primary waiting");
	checksums(2)->state = CHECKSUMS_ON;
	is_int(step_at(HOUR), 1, "the primary is last");
	settings.add_checksums = ADD_CHECKSUMS_OFF;
	is_int(step_at(DAY), 0, "the operator can do without them");
}

static void
test_times(void)
{
	begin(3, "1");
	is_int(step_at(3 * HOUR), 0, "a switchover is announced");
	is_int(step_at(DAY + 2 * HOUR), 0, "... at least a day ahead");
	is_int(step_at(8 * DAY + HOUR), 0, "it waits for verify_schedule");
	is_int(step_at(8 * DAY + 5 * HOUR), 0, "... and does not come late");
	is_int(step_at(15 * DAY + 2 * HOUR), 1, "it begins on schedule");

	begin(3, "1");
	shorten_copy(settings.maintenance_window,
	    sizeof(settings.maintenance_window), "Mon 00:00 UTC");
	facts.times = (struct window_times){ YEAR_2027 + 10 * DAY,
		YEAR_2027 + 10 * DAY + 2 * HOUR };
	is_int(step_at(0) + step_at(8 * DAY + 2 * HOUR), 0,
	    "a window takes the place of the schedule");
	is_int(step_at(10 * DAY), 1, "... and has the switchover");

	begin(2, "12");
	is_int(checksum_time_of(&w.state, 2), CHECKSUMS_WITH_CONSENT,
	    "the only standby is not taken from the commits unasked");
	is_int(checksum_time_of(&w.state, 1), CHECKSUMS_WITH_CONSENT,
	    "nor is the primary switched over to become that standby");
}

static void
begin_job(void)
{
	struct command start = command_of(CMD_JOB_START);

	begin(3, "2");
	start.based_on = 0;
	start.u.job = (struct job){ .kind = JOB_RESTART,
		.step = JOB_STEP_DOWN,
		.primary = RESTART_CHECKSUMS,
		.member_id = 2,
		.left_count = 1,
		.left = { 2 },
		.name = "n2" };
	apply(&start);
	view_see_steps(&w.view, &w.state, w.now);
	say_all();
	carry_out(CMD_SYNC_BEGIN);
	sync_done();
}

static bool
ends_because(const char *cause)
{
	return wanted() == CMD_JOB_END &&
	    strstr(w.decision.command.u.job_step.text, cause) != NULL;
}

static void
test_job(void)
{
	struct database_verdict verdict;
	struct hindrance hindrance;
	struct command command;
	struct order order;

	begin_job();
	state_order(&w.state, 2, &order);
	ok(order.kind == ORDER_RESTART && order.adds_checksums,
	    "the standby is told to add them");
	pass_ms(3600000);
	say_all();
	ok(wanted() != CMD_JOB_END, "it may take hours");
	report_of(3)->receiver_streaming = false;
	say_all();
	ok(ends_because("needs the node"), "but not if commits need it");

	begin_job();
	set_setting("sync_standbys", 2);
	while (wanted() == CMD_SYNC_BEGIN && carry_out(CMD_SYNC_BEGIN))
		sync_done();
	ok(ends_because("needs the node"), "... also by a new setting");

	begin_job();
	w.state.members[0].maintenance_us = INT64_MAX;
	ok(ends_because("needs the node"), "... or if the primary is to leave");

	begin_job();
	report_of(2)->order_index = w.state.jobs[0].step_index;
	report_of(2)->order_result = ORDER_FAILED;
	shorten_copy(checksums(2)->error, sizeof(checksums(2)->error), "bad");
	say_all();
	ok(ends_because("bad"), "a failure ends the job with its cause");

	begin_job();
	report_of(2)->receiver_streaming = false;
	say_all();
	ok(!node_judge_target(&w.input, 2, true, false, &verdict) &&
		strstr(verdict.text, "gets data checksums (job 1)") != NULL,
	    "a switchover to that standby is refused with the cause");
	ok(start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 3, false) &&
		state_running_job(&w.state, JOB_RESTART) == NULL,
	    "any other job takes its place");

	begin_job();
	checksums(1)->state = CHECKSUMS_OFF;
	say_all();
	ok(handover_may_give(&w.input, member_of(2), false, &command,
	       &hindrance) &&
		apply(&command) && state_running_job(&w.state, 0) == NULL,
	    "... as does a hand-back");
}

static void
test_clone_source(void)
{
	begin(3, "2");
	ok(!checksum_allows_clone(report_of(2)),
	    "a standby without checksums is no source for a clone");
	ok(checksum_allows_clone(report_of(3)), "one with them is");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_order();
	test_times();
	test_job();
	test_hand_back();
	test_clone_source();
	return done_testing();
}
