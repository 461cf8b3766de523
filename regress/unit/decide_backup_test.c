/*
 * decide_backup_test.c - the schedule, and who takes a backup when.
 */
#include "archive_cluster.h"

#define MINUTE_US	INT64_C(60000000)
#define HOUR_US		(60 * MINUTE_US)
#define SUNDAY_US	INT64_C(1798329600000000)	/* 2026-12-27 00:00 UTC */

static void
test_schedule(void)
{
	static const char *const good[][2] = { { "02:00", "daily 02:00" },
		{ " Sun 2:00 ", "sun 02:00" }, { "OFF", "off" },
		{ "mon,thursday 23:30", "mon,thu 23:30" } };
	static const char *const bad[] = { "", "sun", "24:00", "2:60", "often 02:00",
		"02:00 x" };
	char text[SCHEDULE_TEXT_MAX];
	struct schedule schedule;
	size_t i;

	for (i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		is_text(schedule_parse(good[i][0], &schedule) == 0 ?
		    schedule_format(schedule, text) : "", good[i][1], good[i][0]);
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		ok(schedule_parse(bad[i], &schedule) != 0, "not \"%s\"", bad[i]);
	schedule = (struct schedule){ 1, 120 };
	is_int(schedule_last_us(schedule, SUNDAY_US + 2 * HOUR_US, 0),
	    SUNDAY_US + 2 * HOUR_US, "on the minute");
	is_int(schedule_last_us(schedule, SUNDAY_US + 2 * HOUR_US - 1, 0),
	    SUNDAY_US - 166 * HOUR_US, "before it, a week ago");
	is_int(schedule_last_us(schedule, SUNDAY_US + HOUR_US, 3600),
	    SUNDAY_US + HOUR_US, "by the local clock");
}

static const struct chore_run *
run(void)
{
	return &w.state.repositories[0].run;
}

static bool
end(enum chore_change change)
{
	struct command c = command_of(CMD_CHORE);

	c.time_us = w.input.time_us;
	c.u.chore = (struct chore_news){ .change = (uint8_t)change, .run = *run() };
	return apply(&c);
}

/* What is begun at that time; walks are done at once. */
static unsigned
begun_at(int64_t time_us)
{
	w.input.time_us = time_us;
	say_all();
	while (carry_out(CMD_CHORE) && run()->chore == CHORE_WALK)
		end(CHORE_DONE);
	return run()->chore;
}

/* On Saturday at noon. */
static void
set_repository(const char *place)
{
	struct command c;
	struct repository_spec *spec = &c.u.repository.spec;

	archive_start();
	c = command_of(CMD_LEVEL);
	c.u.level = LEVEL_BACKUP;
	apply(&c);
	c = command_of(CMD_REPOSITORY);
	c.time_us = SUNDAY_US - 12 * HOUR_US;
	*spec = (struct repository_spec){ .stanza = "sales", .full = { 1, 120 },
	    .incremental = { SCHEDULE_DAILY, 120 }, .test = { 1, 300 } };
	snprintf(spec->place, sizeof(spec->place), "%s", place);
	apply(&c);
	is_int(begun_at(c.time_us), CHORE_NONE, "none before WAL is archived");
	w.state.archived.trial = TRIAL_PASSED;
	is_int(begun_at(c.time_us), CHORE_FULL, "the first is a full one");
}

static void
test_week(void)
{
	set_repository("/mnt/backups");
	ok(strstr(w.state.settings.archive_command, "--stanza=sales") != NULL,
	    "WAL goes there");
	ok(run()->source_id != 1 && run()->source_id != decide_successor(&w.input) &&
	    run()->runner_id == run()->source_id,
	    "by the standby that is not the next primary");
	end(CHORE_DONE);
	is_int(begun_at(SUNDAY_US + HOUR_US), CHORE_NONE, "nothing before its time");
	is_int(begun_at(SUNDAY_US + 2 * HOUR_US), CHORE_FULL, "Sunday: a full one");
	end(CHORE_DONE);
	is_int(begun_at(SUNDAY_US + 3 * HOUR_US), CHORE_NONE, "... and no other");
	is_int(begun_at(SUNDAY_US + 5 * HOUR_US), CHORE_TEST, "then the test");
	end(CHORE_DONE);
	is_int(begun_at(SUNDAY_US + 60 * HOUR_US), CHORE_INCREMENTAL,
	    "one that was missed is made up for");
	end(CHORE_DONE);
	is_int(begun_at(SUNDAY_US + 61 * HOUR_US), CHORE_NONE, "... once");
	w.input.time_us += HOUR_US;
	ok(carry_out(CMD_CHORE) && run()->chore == CHORE_WALK, "a walk every hour");
	end(CHORE_BROKEN);
	is_int(begun_at(w.input.time_us), CHORE_INCREMENTAL, "a gap is closed");
}

static void
test_failures(void)
{
	uint32_t first;

	set_repository("n1:/srv/backups");
	is_int(run()->runner_id, 1, "the engine runs where the repository is");
	first = run()->source_id;
	end(CHORE_FAILED);
	is_int(begun_at(w.input.time_us), CHORE_NONE, "a pause after a failure");
	ok(begun_at(w.input.time_us + MINUTE_US) == CHORE_FULL &&
	    run()->source_id != first && run()->source_id != 1, "then another");
	end(CHORE_FAILED);
	begun_at(w.input.time_us + MINUTE_US);
	is_int(run()->source_id, 1, "the primary last");
	fork_from(1, HERE);
	be_well_all();
	while (wanted() != CMD_NONE && wanted() != CMD_CHORE &&
	    apply(&w.decision.command))
		be_well_all();
	is_int(w.decision.command.u.chore.change, CHORE_INTERRUPTED,
	    "a failover ends it");
}

int
main(void)
{
	test_schedule();
	test_week();
	test_failures();
	return done_testing();
}
