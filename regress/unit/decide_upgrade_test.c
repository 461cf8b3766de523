/*
 * decide_upgrade_test.c - the coordinator's steps in a major upgrade of n1 and n2,
 * in which n3 stays behind.
 */
#include "archive_cluster.h"
#include "core/database_commands.h"
#include "core/forecast_change.h"
#include "core/upgrade_phase.h"

#define END	 (AT(5) + 0x98)
#define NEXT_END (AT(7) + 0x98)

static const struct job *
job(void)
{
	return &w.state.jobs[w.state.job_count - 1];
}

static bool
order(enum upgrade_change change)
{
	struct command c = command_of(CMD_UPGRADE);

	c.u.upgrade = (struct upgrade_update){ .change = (uint8_t)change,
		.plan = { 18, 3, 60000, "" },
		.progress = w.state.upgrade.progress };
	return apply(&c);
}

static void
reaches(uint32_t id, enum upgrade_phase phase)
{
	report_of(id)->more.upgrade = (struct report_upgrade){
		.job_id = job()->id,
		.phase = (uint8_t)phase,
		.checkpoint = { END - 120 },
		.next_identifier = 43,
		.next_checkpoint = { NEXT_END - 120 }
	};
	view_see_steps(&w.view, &w.state, w.now);
	report_of(1)->order_index = job()->step_index;
	report_of(1)->order_result = ORDER_DONE;
	say_all();
}

static void
start(void)
{
	struct command c;

	archive_start();
	note(segments(1, 1, 4), false);
	order(UPGRADE_PLAN);
	c = command_of(CMD_JOB_START);
	c.u.job = (struct job){
		.kind = JOB_UPGRADE, .step = JOB_STEP_PREPARE, .member_id = 1
	};
	apply(&c);
}

/* Brings the upgrade to the end of pg_upgrade. */
static void
convert(void)
{
	struct report *primary = report_of(1);

	start();
	for (uint32_t id = 1; id <= 3; id++)
		reaches(id, UPGRADING_PREPARED);
	carry_out(CMD_JOB_STEP);
	primary->pg_state = PG_STOPPED;
	primary->pg_role = PG_ROLE_UNKNOWN;
	primary->stopped_clean = true;
	primary->shutdown_lsn = LSN(END);
	primary->walsender_count = 0;
	reaches(1, UPGRADING_PREPARED);
	carry_out(CMD_UPGRADE);
	reaches(1, UPGRADING_READY);
	carry_out(CMD_UPGRADE);
}

/* Meets the conditions of the point of no return, except for one. */
static void
get_ready(uint32_t except)
{
	convert();
	if (except != 1)
		note(segments(1, 4, 5), false);
	if (except != 2)
		reaches(2, UPGRADING_READY);
	if (except != 3)
		reaches(3, UPGRADING_SETTLED);
}

static void
test_conditions(void)
{
	static const char *const names[] = { "the archive", "the standby",
		"the kept standby" };

	start();
	reaches(1, UPGRADING_PREPARED);
	reaches(2, UPGRADING_PREPARED);
	is_int(wanted(), CMD_NONE, "the primary serves until all are prepared");
	for (uint32_t except = 1; except <= 3; except++) {
		get_ready(except);
		pass_ms(40000);
		say_all();
		ok(wanted() == CMD_NONE, "%s is waited for", names[except - 1]);
		pass_ms(30000);
		say_all();
		ok(carry_out(CMD_JOB_END) && job()->status == JOB_FAILED &&
			w.state.pg_major == 15,
		    "but no longer than --max-pause");
	}
}

static void
test_ready_first(void)
{
	start();
	report_of(3)->wal_needed = 2;
	report_of(3)->space[SPACE_WAL] = (struct space){ 1, 100, 0, SPACE_OUT };
	for (uint32_t id = 1; id <= 3; id++)
		reaches(id, UPGRADING_PREPARED);
	ok(carry_out(CMD_JOB_STEP) && job()->step == JOB_STEP_PREPARE &&
		strstr(job()->text, "n3") != NULL,
	    "a node without room is named before the stop");
	is_int(wanted(), CMD_NONE, "... once");
	pass_ms(31000);
	say_all();
	is_int(wanted(), CMD_JOB_END, "... and is not waited for long");
}

static void
test_early(void)
{
	archive_start();
	(void)wanted();
	ok(!upgrade_is_early(&w.input),
	    "a command need not wait in a quiet cluster");
	report_of(1)->lease_epoch = 0;
	say_all();
	ok(upgrade_is_early(&w.input),
	    "it waits for a restarted agent's lease");
	fall_silent(1, 6000);
	(void)wanted();
	ok(!upgrade_is_early(&w.input), "... but not for a lost primary");
}

static void
test_last_wal(void)
{
	struct report_archive *archive = &report_of(1)->more.archive;
	struct archive_gaps overdue;

	get_ready(1);
	archived_overdue(&w.state, &overdue);
	ok(archived_file_count(&overdue) == 1 &&
		overdue.list[0].wal.from.value == AT(4),
	    "the file that the stopped primary did not archive is overdue");
	archive->looked_for = archived_mark(&overdue);
	archive->offer = segments(1, 4, 5);
	say_all();
	ok(carry_out(CMD_PUSHER) && w.state.archived.pusher_id == 1,
	    "a node is chosen to archive it");
	order(UPGRADE_CANCEL);
	archived_overdue(&w.state, &overdue);
	is_int(overdue.count, 0,
	    "after the job, it is left to the primary again");
}

static void
test_never_heard(void)
{
	start();
	view_reset(&w.view, w.now);
	view_see_steps(&w.view, &w.state, w.now);
	fall_silent(3, 6000);
	for (int i = 0;
	     i < 5 && wanted() != CMD_JOB_END && wanted() != CMD_NONE; i++)
		apply(&w.decision.command);
	ok(carry_out(CMD_JOB_END) && job()->status == JOB_FAILED,
	    "a new coordinator does not wait for a node that it has never "
	    "heard");
}

static void
test_entry(void)
{
	struct command take;
	struct order kept;

	get_ready(0);
	is_int(wanted(), CMD_UPGRADE, "then the version changes");
	take = w.decision.command;
	order(UPGRADE_CANCEL);
	take.based_on = w.state.version;
	ok(!apply(&take), "but not after the job's end");

	get_ready(0);
	carry_out(CMD_UPGRADE);
	ok(w.state.pg_major == 18 && w.state.system_identifier == 43 &&
		w.state.upgrade.previous.system_identifier == 42,
	    "the entry changes the version and the system identifier");
	ok(!order(UPGRADE_CANCEL), "it cannot be cancelled");
	ok(member_of(1)->reclone == 0 && member_of(2)->reclone == 0,
	    "the upgraded nodes need no copy");
	state_order(&w.state, 3, &kept);
	ok(!member_of(3)->has_data && kept.reclone == 0,
	    "the kept node is neither a candidate nor copied over");
	ok(w.state.least_timeline > 1, "no timeline is used a second time");
}

static void
test_rollback(void)
{
	get_ready(0);
	ok(!order(UPGRADE_ROLL_BACK), "there is no rollback before the entry");
	carry_out(CMD_UPGRADE);
	ok(!state_is_rolling_back(&w.state), "an upgrade keeps logical slots");
	ok(order(UPGRADE_ROLL_BACK) && w.state.pg_major == 15 &&
		w.state.system_identifier == 42,
	    "a rollback returns to the previous database system");
	ok(member_of(1)->kept && member_of(2)->reclone != 0 &&
		member_of(3)->has_data && member_of(3)->reclone == 0,
	    "the last primary stays behind, and the standby is copied");
	ok(!order(UPGRADE_ROLL_BACK), "it cannot be repeated");
	for (uint32_t id = 1; id <= 3; id++)
		report_of(id)->incarnation = member_of(id)->incarnation;
	new_phase();
	keep_seal(2, 0, 0);
	keep_seal(3, w.state.upgrade.epoch, END);
	fall_silent(1, 6000);
	ok(wanted() != CMD_PROMOTE, "the last primary's lease is waited for");
	report_of(2)->clear = report_of(3)->clear = true;
	fall_silent(1, 100);
	ok(wanted() == CMD_PROMOTE &&
		w.decision.command.u.promote.primary_id == 3,
	    "then the kept node is promoted");
	carry_out(CMD_PROMOTE);
	ok(state_is_rolling_back(&w.state),
	    "a start drops logical slots until that node accepts writes");
	w.state.reigns[w.state.reign_count - 1].opened = true;
	ok(!state_is_rolling_back(&w.state), "and not afterwards");
}

static void
test_force_quorum(void)
{
	struct command force = { .type = CMD_GENERATION };

	get_ready(0);
	carry_out(CMD_UPGRADE);
	force.u.generation.generation = w.state.generation + 1;
	force.u.generation.survivor_id = 3;
	ok(apply(&force) && w.state.member_count == 1,
	    "the kept node can go on alone");
	ok(member_of(3)->kept &&
		state_running_job(&w.state, JOB_FAILOVER) == NULL,
	    "force-quorum does not promote it");
	ok(order(UPGRADE_ROLL_BACK) && member_of(3)->has_data,
	    "a rollback does");
}

static void
has_checked(uint32_t id, uint64_t system, const char *error)
{
	struct report *report = report_of(id);

	report->incarnation = member_of(id)->incarnation;
	report->pg_state = PG_STOPPED;
	report->more.way_back = (struct report_way_back){ w.state.applied, "",
		system, 1, { END } };
	snprintf(report->more.way_back.error, TEXT_MAX_LEN, "%s", error);
	say_all();
	(void)wanted();
}

static void
test_way_back(void)
{
	struct command c = command_of(CMD_LEVEL);
	struct database_verdict verdict;
	struct database_advice advice;
	struct consequence consequence;

	get_ready(0);
	carry_out(CMD_UPGRADE);
	c.u.level = LEVEL_RECOVERY;
	apply(&c);
	has_checked(3, 0, "no data");
	ok(!upgrade_judge_rollback(&w.input, &verdict),
	    "a rollback needs a kept node that can start");
	has_checked(3, 42, "");
	ok(!upgrade_judge_finish(&w.input, &verdict),
	    "without a primary, that node is not overwritten");
	c = command_of(CMD_MEMBER_REMOVE);
	c.u.member_id = 3;
	forecast_change(&w.input, &(struct change){ .command = &c },
	    &consequence);
	is_int(consequence.harm, HARM_LAST_COPY, "nor removed");
	ok(upgrade_judge_rollback(&w.input, &verdict) &&
		apply(&verdict.command) && w.state.pg_major == 15,
	    "but it can be promoted");
	new_phase();
	has_checked(1, 43, "");
	has_checked(2, 43, "");
	ok(!upgrade_judge_rollback(&w.input, &verdict),
	    "that is not undone while it may still start");
	has_checked(1, 0, "no data");
	fall_silent(3, 6000);
	(void)wanted();
	ok(database_advise(&w.input, &advice) &&
		advice.remedy == ADVICE_ROLL_BACK && advice.member->id == 2,
	    "once it is lost, the last node with data is advised");
	ok(upgrade_judge_rollback(&w.input, &verdict) &&
		apply(&verdict.command) && w.state.system_identifier == 43 &&
		member_of(2)->reclone == 0 && member_of(3)->kept,
	    "and the cluster returns to the newer version");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_conditions();
	test_ready_first();
	test_early();
	test_last_wal();
	test_never_heard();
	test_entry();
	test_rollback();
	test_way_back();
	test_force_quorum();
	return done_testing();
}
