/*
 * maintenance_window_test.c - the times of the maintenance window, and the steps and turns of
 * its rule.
 */
#include "cluster.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "window/window_keeper.h"

#define YEAR_2027 INT64_C(1798761600)

static char errmsg[ERRMSG_MAX];

/* Checks the next opening, as UTC and its length in minutes. */
static void
opens(const char *setting, double day_of_2027, const char *expected)
{
	const struct window_times times = window_look_times(setting,
	    YEAR_2027 + (int64_t)(day_of_2027 * 86400), errmsg);
	char text[64];

	clock_utc_text(text, sizeof(text), "%a %m-%d %H:%M", times.opens_s);
	text_append(text, sizeof(text), " %d",
	    (int)(times.closes_s - times.opens_s) / 60);
	is_text(text, expected, setting);
}

static void
refused(const char *setting, const char *cause)
{
	ok(window_look_times(setting, YEAR_2027, errmsg).opens_s == 0 &&
		strstr(errmsg, cause) != NULL,
	    "\"%s\" is refused: %s", setting, cause);
}

static void
test_times(void)
{
	opens("Sun 02:00-04:00 Europe/Berlin", 0, "Sun 01-03 01:00 120");
	opens("sunday 2am Europe/Berlin", 180, "Sun 07-04 00:00 120");
	opens("Sun 02:15-02:45 Europe/Berlin", 84, "Sun 03-28 00:15 30");
	opens("Sun 02:15-02:45 Europe/Berlin", 300, "Sun 10-31 00:15 30");
	/* An opening that has ended does not come again as the clocks go back. */
	opens("Sat 02:00-04:00 Europe/Berlin", 302 + 2.5 / 24,
	    "Sat 11-06 01:00 120");
	opens("02:15-02:45 Europe/Berlin", 303 + 1.3 / 24,
	    "Mon 11-01 01:15 30");
	/* Nor is one cut short by a change that follows, or that it contains. */
	opens("Sat 02:00-04:00 Europe/Berlin", 85 + 2.5 / 24,
	    "Sat 03-27 01:00 120");
	opens("Sun 01:00-04:00 Europe/Berlin", 86 + 2.5 / 24,
	    "Sun 03-28 00:00 180");
	opens("Mon 02:00 Europe/Berlin", 84, "Mon 03-29 00:00 120");
	opens("02:00 America/St_Johns", 0, "Fri 01-01 05:30 120");
	opens("Sun 04:00-02:00 UTC", 0, "Sun 01-03 04:00 1320");
	opens("Thu 23:00 - 01:00 UTC", 0, "Thu 12-31 23:00 120");
	opens("mon-fri 14:00-14:03, 09:00-24:00 America/New_York", 1,
	    "Fri 01-01 14:00 900");
	opens("daily 00:10-00:13 00:05-00:08 utc", 0, "Fri 01-01 00:05 3");
	ok(!window_is_on("") && !window_is_on("Off"), "off");
	refused("Sun 02:00-04:00", "time zone");
	refused("Sun 02:00 CET", "Area/City");
	refused("Sun 02:00 Europe/Berlim", "not known");
	refused("Sun 02:00 ../../etc/passwd", "time zone");
	refused("Sun 02:00-02:00 UTC", "never");
	refused("Sun 02:00-02:02 UTC", "too short");
	refused("Sat 02:00 Sun 04:00 UTC", "expected");
	refused("Sun 02:00 Europe/", "not known");
	refused("Sun Etc/GMT+5", "expected");
	refused("Sun UTC", "expected");
	refused("Feb 30 02:00 UTC", "expected");
	refused("25:00 UTC", "expected");
	refused("02:00- UTC", "expected");
}

/* ---- the rule ---- */

static struct window_facts facts;
static struct window_move move;

static struct report_window *
host(uint32_t id)
{
	return &report_of(id)->more.window;
}

/* Lets time pass, has everybody report, and applies what the rule decides. */
static bool
moves(void)
{
	say_all();
	for (int second = 0; second < 6; second++) {
		pass_ms(1000);
		say_all();
	}
	window_decide(&w.input, &facts, &move);
	return move.command.type != CMD_NONE && apply(&move.command);
}

static struct window_record
record(void)
{
	struct window_record found;

	window_read_record(&w.state, &found);
	return found;
}

static void
open_window(void)
{
	cluster_start(3);
	w.state.level = LEVEL_RECOVERY;
	w.input.time_us = YEAR_2027 * 1000000;
	facts = (struct window_facts){ .times = {
					   YEAR_2027, YEAR_2027 + 3600 } };
	for (uint32_t id = 1; id <= 3; id++)
		host(id)->is_known = true;
}

static void
plans(const char *expected)
{
	struct window_step steps[WINDOW_STEPS_MAX];
	char all[ERRMSG_MAX] = "", text[TEXT_MAX_LEN + 1];
	unsigned count;

	say_all();
	count = window_plan(&w.input, &facts, steps);
	for (unsigned i = 0; i < count; i++)
		text_join(all, sizeof(all), "; ", "%s",
		    window_step_text(&w.input, steps[i], text));
	is_text(all, expected, expected);
}

static void
test_plan(void)
{
	open_window();
	report_of(2)->pending_restart = true;
	plans("");
	w.state.settings.maintenance_drill = true;
	plans("switch over, as a drill, from n1");
	host(1)->server_is_old = host(2)->server_is_old = true;
	host(1)->agent_is_old = true;
	*host(3) = (struct report_window){ .is_known = true,
		.server_is_old = true,
		.needs_reboot = true,
		.wish = WISH_WINDOW };
	plans(
	    "restart the agent of n1; reboot n3; restart PostgreSQL on n2; "
	    "restart PostgreSQL on n1");
	w.state.settings.maintenance_pending = true;
	plans(
	    "restart the agent of n1; reboot n3; apply pending settings by a "
	    "rolling restart; restart PostgreSQL on n1");
}

static void
is_held(const char *reason)
{
	ok(!moves() && strstr(move.held, reason) != NULL, "held: %s (%s)",
	    reason, move.held);
}

static void
test_holds(void)
{
	open_window();
	host(2)->server_is_old = true;
	ok(moves() && !move.has_step && record().nodes[1].windows == 1,
	    "the round begins, and counts the window of a patch");
	w.state.repositories[1].run.backup_job = 1;
	is_held("backup");
	w.state.repositories[1].run.backup_job = 0;
	report_of(2)->pending_restart = true;
	is_held("maintenance_pending");
	report_of(2)->pending_restart = false;
	host(1)->is_installing = true;
	is_held("installing");
	host(1)->is_installing = false;
	strcpy(report_of(3)->more.libraries.collations, "en_US");
	is_held("sort text");
	report_of(3)->more.libraries.collations[0] = '\0';
	facts.times.opens_s--;
	ok(moves() && record().nodes[1].windows == 2, "the second window");
	ok(moves() && move.has_step && move.step.kind == WINDOW_RESTART,
	    "the step");
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 3, false);
	is_held("job");
	w.state.jobs[0].status = JOB_FAILED;
	strcpy(w.state.jobs[0].text, "7; it failed\nA hint.");
	moves();
	is_text(record().stopped, "7; it failed",
	    "a job that fails stops the round");
	host(2)->server_is_old = false;
	ok(moves() && record().nodes[1].windows == 0,
	    "a patch that is in is forgotten");
}

static void
maintain(uint32_t id, int64_t until_us)
{
	struct command command = command_of(CMD_MEMBER_MAINTENANCE);

	command.u.maintenance.id = id;
	command.u.maintenance.until_us = until_us;
	apply(&command);
}

static void
test_turns(void)
{
	open_window();
	facts.times = (struct window_times){ 0 };
	host(1)->wish = host(3)->wish = WISH_WINDOW;
	ok(!moves(), "no turn outside the window");
	host(1)->wish = host(3)->wish = WISH_NOW;
	host(3)->ticket = 7;
	host(3)->needs_reboot = true;
	ok(moves() && record().turn.member_id == 3,
	    "--now, and the primary is last");
	is_text(move.command.why, "turn --now: going to give a turn to n3",
	    "... which is not the reboot that the host needs");
	maintain(3, record().turn.until_s * 1000000 - 1);
	ok(!moves(), "the operator's maintenance does not take the turn");
	host(3)->ticket = 8;
	ok(moves() && record().turn.member_id == 0 &&
		state_member(&w.state, 3)->maintenance_us != 0,
	    "a turn that nobody takes ends, and leaves that maintenance alone");
	maintain(3, 0);
	moves();
	maintain(3, record().turn.until_s * 1000000);
	ok(moves() && record().turn.is_taken, "the next one is taken");
	maintain(3, INT64_MAX);
	host(3)->wish = WISH_NONE;
	host(3)->boot++;
	w.input.time_us += INT64_C(86400000000);
	is_held("turn of n3");
	host(3)->wish = WISH_FAILED;
	ok(moves() && record().failed_member_id == 3 &&
		record().failed_ticket == 8 && record().stopped[0] == '\0',
	    "work that fails with --now is recorded, and stops no round");
	ok(moves() && moves() && record().turn.member_id == 0 &&
		state_member(&w.state, 3)->maintenance_us != 0,
	    "it ends when told, and leaves a longer maintenance alone");
}

int
main(void)
{
	test_times();
	test_plan();
	test_holds();
	test_turns();
	return done_testing();
}
