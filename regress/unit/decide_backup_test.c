/*
 * decide_backup_test.c - when backups are due, and which node takes them.
 */
#include <stdlib.h>

#include "archive_cluster.h"
#include "core/backup_outcome.h"

#define MINUTE_US INT64_C(60000000)
#define HOUR_US	  (60 * MINUTE_US)
#define SUNDAY_US INT64_C(1798329600000000) /* 2026-12-27 00:00 UTC */

static void
test_schedule(void)
{
	static const char *const good[][2] = { { "02:00", "daily 02:00" },
		{ " Sun 2:00 ", "sun 02:00" }, { "OFF", "off" },
		{ "every Sunday at 2:30 PM", "sun 14:30" },
		{ "2am daily", "daily 02:00" }, { "02:00:00", "daily 02:00" },
		{ "fri-sun noon", "sun,fri,sat 12:00" },
		{ "mon,thursday 23:30", "mon,thu 23:30" } };
	static const char *const bad[] = { "", "sun", "24:00", "2:60",
		"often 02:00", "02:00 x", "02:00 UTC", "02:00:30",
		"02:00,14:00", "every 02:00" };
	char text[SCHEDULE_TEXT_MAX];
	struct schedule schedule;
	size_t i;

	for (i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		is_text(schedule_parse(good[i][0], &schedule) == 0 ?
			schedule_format(schedule, text) :
			"",
		    good[i][1], good[i][0]);
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		ok(schedule_parse(bad[i], &schedule) != 0, "not \"%s\"",
		    bad[i]);
	schedule = (struct schedule){ 1, 120 };
	is_int(schedule_last_us(schedule, SUNDAY_US + 2 * HOUR_US, 0),
	    SUNDAY_US + 2 * HOUR_US, "on the minute");
	is_int(schedule_last_us(schedule, SUNDAY_US + 2 * HOUR_US - 1, 0),
	    SUNDAY_US - 166 * HOUR_US, "before it, a week ago");
	is_int(schedule_last_us(schedule, SUNDAY_US + HOUR_US, 3600),
	    SUNDAY_US + HOUR_US, "by the local clock");
}

static const struct backup_job_run *
run(void)
{
	return &w.state.repositories[0].run;
}

static bool
end_with(enum backup_job_change change, const char *text)
{
	struct command c = command_of(CMD_BACKUP_JOB);

	c.time_us = w.input.time_us;
	c.u.backup_job = (struct backup_job_update){ .change = (uint8_t)change,
		.run = *run() };
	snprintf(c.u.backup_job.text, sizeof(c.u.backup_job.text), "%s", text);
	return apply(&c);
}

static bool
end(enum backup_job_change change)
{
	return end_with(change, "");
}

/*
 * Returns the job started at the given time, finishing verifications at once.
 */
static unsigned
begun_at(int64_t time_us)
{
	w.input.time_us = time_us;
	say_all();
	while (carry_out(CMD_BACKUP_JOB) &&
	    run()->backup_job == BACKUP_JOB_VERIFY)
		end(BACKUP_JOB_DONE);
	return run()->backup_job;
}

/* Configures a repository on a Saturday at noon. */
static void
set_repository(const char *place)
{
	struct command c;
	struct repository_spec *spec = &c.u.repository.spec;

	archive_start();
	c = command_of(CMD_REPOSITORY);
	c.time_us = SUNDAY_US - 12 * HOUR_US;
	*spec = (struct repository_spec){ .stanza = "sales",
		.full = { 1, 120 },
		.incremental = { SCHEDULE_DAILY, 120 },
		.test = { 1, 300 } };
	snprintf(spec->place, sizeof(spec->place), "%s", place);
	apply(&c);
	is_int(begun_at(c.time_us), BACKUP_JOB_NONE,
	    "none before WAL is archived");
	w.state.archived.trial = TRIAL_PASSED;
	is_int(begun_at(c.time_us), BACKUP_JOB_FULL, "the first is a full one");
}

static void
test_week(void)
{
	set_repository("/mnt/backups");
	ok(strstr(w.state.settings.archive_command, "--stanza=sales") != NULL,
	    "WAL goes there");
	ok(run()->source_id != 1 &&
		run()->source_id != decide_successor(&w.input) &&
		run()->runner_id == run()->source_id,
	    "by the standby that is not the next primary");
	end(BACKUP_JOB_DONE);
	is_int(begun_at(w.input.time_us), BACKUP_JOB_TEST,
	    "it is tested at once");
	end(BACKUP_JOB_DONE);
	is_int(begun_at(SUNDAY_US + HOUR_US), BACKUP_JOB_NONE,
	    "nothing before its time");
	is_int(begun_at(SUNDAY_US + 2 * HOUR_US), BACKUP_JOB_FULL,
	    "Sunday: a full one");
	end(BACKUP_JOB_DONE);
	is_int(begun_at(SUNDAY_US + 3 * HOUR_US), BACKUP_JOB_NONE,
	    "... and no other");
	is_int(begun_at(SUNDAY_US + 5 * HOUR_US), BACKUP_JOB_TEST,
	    "then the test");
	end(BACKUP_JOB_DONE);
	is_int(begun_at(SUNDAY_US + 60 * HOUR_US), BACKUP_JOB_INCREMENTAL,
	    "one that was missed is made up for");
	end(BACKUP_JOB_DONE);
	is_int(begun_at(SUNDAY_US + 61 * HOUR_US), BACKUP_JOB_NONE, "... once");
	w.input.time_us += HOUR_US;
	ok(carry_out(CMD_BACKUP_JOB) && run()->backup_job == BACKUP_JOB_VERIFY,
	    "a walk every hour");
	end(BACKUP_JOB_BROKEN);
	is_int(begun_at(w.input.time_us), BACKUP_JOB_INCREMENTAL,
	    "a gap is closed");
}

static void
test_failures(void)
{
	uint32_t first;

	set_repository("n1:/srv/backups");
	is_int(run()->runner_id, 1, "the engine runs where the repository is");
	first = run()->source_id;
	end(BACKUP_JOB_FAILED);
	is_int(begun_at(w.input.time_us), BACKUP_JOB_NONE,
	    "a pause after a failure");
	ok(begun_at(w.input.time_us + MINUTE_US) == BACKUP_JOB_FULL &&
		run()->source_id != first && run()->source_id != 1,
	    "then another");
	end(BACKUP_JOB_FAILED);
	begun_at(w.input.time_us + MINUTE_US);
	is_int(run()->source_id, 1, "the primary last");
	fork_from(1, HERE);
	be_well_all();
	while (wanted() != CMD_NONE && wanted() != CMD_BACKUP_JOB &&
	    apply(&w.decision.command))
		be_well_all();
	is_int(w.decision.command.u.backup_job.change, BACKUP_JOB_INTERRUPTED,
	    "a failover ends it");
}

static void
want(enum backup_job backup_job)
{
	w.state.repositories[0].wanted |= (uint8_t)(1U << backup_job);
}

static unsigned
begun_next(void)
{
	w.input.time_us += MINUTE_US;
	say_all();
	(void)carry_out(CMD_BACKUP_JOB);
	return run()->backup_job;
}

static void
test_first_test(void)
{
	unsigned tried = 0, count = 0;

	set_repository("/mnt/backups");
	end(BACKUP_JOB_DONE);
	w.state.repositories[0].spec.test.days = 0;
	is_int(begun_next(), BACKUP_JOB_NONE, "no first test with --test off");
	w.state.repositories[0].spec.test.days = 1;
	for (; count < 9 && begun_next() == BACKUP_JOB_TEST; count++) {
		tried |= 1U << run()->runner_id;
		end_with(BACKUP_JOB_FAILED, OUTCOME_NO_ROOM "1 MB");
	}
	ok(count == 3 && tried == 0xe, "without room, each node is tried once");
	ok(!outcome_test_failed(&w.state.repositories[0].test),
	    "... and no test has failed");
	want(BACKUP_JOB_INCREMENTAL);
	begun_next();
	end(BACKUP_JOB_DONE);
	is_int(begun_next(), BACKUP_JOB_TEST,
	    "it is tried again after a backup");
	end(BACKUP_JOB_FAILED);
	is_int(begun_next(), BACKUP_JOB_NONE, "a failed test is not repeated");
}

static void
test_giving_way(void)
{
	set_repository("/mnt/backups");
	end(BACKUP_JOB_DONE);
	begun_next();
	want(BACKUP_JOB_FULL);
	ok(begun_next() == BACKUP_JOB_NONE && begun_next() == BACKUP_JOB_FULL,
	    "a backup that is asked for interrupts a test");
	end(BACKUP_JOB_DONE);
	is_int(begun_next(), BACKUP_JOB_TEST, "... which then starts again");
	w.state.restore.step = RESTORE_MAKING;
	w.state.restore.member_id = run()->runner_id;
	is_int(begun_next(), BACKUP_JOB_NONE, "so does a restore on its node");
	is_int(begun_next(), BACKUP_JOB_NONE, "... until the copy is ready");
	w.state.restore.step = RESTORE_READY;
	is_int(begun_next(), BACKUP_JOB_TEST, "... and no longer");
}

static void
test_beside_checksums(void)
{
	struct command start = command_of(CMD_JOB_START);
	uint32_t usual;

	set_repository("/mnt/backups");
	usual = run()->source_id;
	end(BACKUP_JOB_DONE);
	start.based_on = 0;
	start.u.job = (struct job){ .kind = JOB_RESTART,
		.step = JOB_STEP_DOWN,
		.primary = RESTART_CHECKSUMS,
		.member_id = usual,
		.left_count = 1,
		.left = { usual } };
	apply(&start);
	view_see_steps(&w.view, &w.state, w.now);
	say_all();
	while (wanted() == CMD_SYNC_BEGIN && carry_out(CMD_SYNC_BEGIN))
		sync_done();
	want(BACKUP_JOB_FULL);
	ok(begun_next() == BACKUP_JOB_FULL && run()->source_id != usual &&
		state_running_job(&w.state, JOB_RESTART) != NULL,
	    "while a standby gets checksums, another node is backed up");
}

static void
test_two_repositories(void)
{
	struct repository *second = &w.state.repositories[1];

	set_repository("/mnt/backups");
	second->spec = w.state.repositories[0].spec;
	second->set_us = w.input.time_us;
	begun_next();
	is_int(second->run.backup_job, BACKUP_JOB_NONE, "one backup at a time");
	end(BACKUP_JOB_DONE);
	begun_next();
	begun_next();
	is_int(second->run.backup_job, BACKUP_JOB_FULL,
	    "the second follows the first");
	second->run.backup_job = BACKUP_JOB_NONE;
	second->full_us = second->backup.good_us = w.input.time_us;
	ok(begun_next() == BACKUP_JOB_TEST &&
		second->run.backup_job == BACKUP_JOB_NONE,
	    "one test at a time");
}

static void
test_reported_pages(void)
{
	set_repository("/mnt/backups");
	report_of(2)->more.integrity.pages = PAGES_CORRUPT;
	report_of(3)->more.integrity.pages = PAGES_CORRUPT;
	w.state.repositories[0].spec.test.days = 0;
	end(BACKUP_JOB_FAILED);
	ok(begun_at(w.input.time_us + MINUTE_US) == BACKUP_JOB_FULL &&
		run()->source_id == 1,
	    "even after a failure, the only sound node is backed up");
}

static void
test_corrupt_pages(void)
{
	static const char standbys[] = OUTCOME_CORRUPT "n2, n3: base/5/1";

	ok(outcome_finds_corrupt(&w.state, standbys, "n3") &&
		!outcome_finds_corrupt(&w.state, standbys, "n"),
	    "whole names are compared");
	set_repository("/mnt/backups");
	w.state.repositories[0].spec.test.days = 0;
	end_with(BACKUP_JOB_DONE, OUTCOME_CORRUPT "n3: base/5/1");
	is_int(begun_next(), BACKUP_JOB_VERIFY,
	    "after corrupt pages the nodes are read");
	end_with(BACKUP_JOB_BROKEN, standbys);
	ok(begun_next() == BACKUP_JOB_INCREMENTAL && run()->source_id == 1,
	    "the next backup comes from the node that is sound");
	end_with(BACKUP_JOB_DONE, OUTCOME_CORRUPT "n1: base/5/2");
	begun_next();
	end_with(BACKUP_JOB_DONE, OUTCOME_CORRUPT "n1, n2, n3: base/5/1");
	is_int(begun_next(), BACKUP_JOB_NONE,
	    "none follows if no node is sound");
	is_int(begun_at(SUNDAY_US + 2 * HOUR_US), BACKUP_JOB_FULL,
	    "... but the schedule goes on");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_schedule();
	test_week();
	test_failures();
	test_first_test();
	test_giving_way();
	test_beside_checksums();
	test_two_repositories();
	test_corrupt_pages();
	test_reported_pages();
	return done_testing();
}
