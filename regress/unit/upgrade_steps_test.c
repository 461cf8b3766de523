/*
 * upgrade_steps_test.c - a node's next step in a major upgrade.
 */
#include "core/upgrade_steps.h"
#include "tap.h"

static bool
does(struct upgrade_facts facts, enum upgrade_work work, bool holds_order)
{
	const struct upgrade_step step = upgrade_next(&facts);

	return step.work == work && step.holds_order == holds_order;
}

static struct upgrade_facts
in_job(enum upgrade_phase phase, bool is_primary)
{
	return (struct upgrade_facts){ .phase = (uint8_t)phase,
		.job_open = true,
		.takes_part = true,
		.is_primary = is_primary,
		.guarded = !is_primary,
		.primary_stopped = true,
		.state_current = true };
}

static void
test_primary(void)
{
	struct upgrade_facts f = in_job(UPGRADING_PREPARED, true);

	ok(does(f, UPGRADE_WORK_CONVERT, true), "a stopped primary converts");
	f.guarded = true;
	ok(does(f, UPGRADE_WORK_NONE, false), "a running one does not");
	f = in_job(UPGRADING_CONVERTING, true);
	is_int(upgrade_next(&f).action, UPGRADE_DO_FAIL,
	    "an interrupted pg_upgrade is not repeated");
	f = in_job(UPGRADING_READY, true);
	ok(does(f, UPGRADE_WORK_NONE, true), "a ready primary decides nothing");
	f.job_open = f.takes_part = false;
	ok(does(f, UPGRADE_WORK_NONE, true),
	    "nor does it with a state from before the job");
	f.job_over = true;
	ok(does(f, UPGRADE_WORK_UNDO, true), "it undoes a job that has failed");
	f.committed = true;
	ok(does(f, UPGRADE_WORK_SWITCH, true), "and switches after the entry");
}

static void
test_standby(void)
{
	struct upgrade_facts f = in_job(UPGRADING_PREPARED, false);

	f.primary_converted = true;
	ok(does(f, UPGRADE_WORK_SETTLE, false),
	    "a standby first writes the shutdown checkpoint, and serves reads");
	f.phase = UPGRADING_SETTLED;
	ok(does(f, UPGRADE_WORK_FETCH, false), "then it fetches the catalogs");
	f.stays_behind = true;
	ok(does(f, UPGRADE_WORK_NONE, false), "unless it stays behind");
	f.working = UPGRADE_WORK_FETCH;
	f.job_open = false;
	f.job_over = true;
	is_int(upgrade_next(&f).action, UPGRADE_DO_CANCEL,
	    "its work ends with the job");
}

static void
test_other_version(void)
{
	struct upgrade_facts f = { .other_version = true,
		.kept = true,
		.guarded = true,
		.armed = true,
		.state_current = true };

	is_int(upgrade_next(&f).action, UPGRADE_DO_KILL,
	    "a primary of the other version is killed");
	f.armed = false;
	is_int(upgrade_next(&f).action, UPGRADE_DO_STOP,
	    "a standby is stopped");
	f.guarded = false;
	ok(does(f, UPGRADE_WORK_KEEP, true), "a kept node becomes a standby");
	f.checked = true;
	ok(does(f, UPGRADE_WORK_NONE, true),
	    "and then its data are left alone");
	f.kept = false;
	f.copy_wanted = true;
	ok(does(f, UPGRADE_WORK_ADAPT, true), "until a copy is ordered");
	f.state_current = false;
	ok(does(f, UPGRADE_WORK_NONE, true), "by a state that is up to date");
}

int
main(void)
{
	test_primary();
	test_standby();
	test_other_version();
	return done_testing();
}
