/*
 * decide_damage_test.c - when a primary that is missing files or refuses
 * sessions is replaced, and by which standby.
 */
#include "cluster.h"
#include "core/primary_health.h"

static struct report_health *
health_of(uint32_t id)
{
	return &report_of(id)->more.health;
}

static void
damage(uint32_t id, enum damage_kind kind)
{
	health_of(id)->damage = (uint8_t)kind;
	health_of(id)->barred = kind != DAMAGE_SUSPECTED;
	snprintf(health_of(id)->damage_text, TEXT_MAX_LEN, "base is missing");
	say_all();
}

static void
begin(void)
{
	cluster_start(3);
	pass_ms(5000);
	say_all();
}

static void
test_files(void)
{
	begin();
	damage(1, DAMAGE_SUSPECTED);
	is_int(wanted(), CMD_NONE, "a suspicion changes nothing");
	damage(1, DAMAGE_REMOVED);
	is_int(primary_health(&w.state, &w.view, w.now), PRIMARY_BARRED,
	    "a primary without its files is not well");
	is_int(wanted(), CMD_SEAL, "... and is replaced by a failover");
	damage(2, DAMAGE_SUSPECTED);
	is_int(wanted(), CMD_NONE, "... once the standbys are sure of theirs");
	damage(2, DAMAGE_REMOVED);
	damage(3, DAMAGE_INACCESSIBLE);
	is_int(wanted(), CMD_NONE, "it stays if they are no better off");

	begin();
	pause_until(INT64_MAX);
	damage(1, DAMAGE_REMOVED);
	is_int(wanted(), CMD_NONE, "it stays while failover is paused");
}

static void
refuse(void)
{
	begin();
	report_of(1)->more.clients = CLIENTS_REFUSED;
	health_of(1)->refused_lsn.value = HERE;
	health_of(2)->admitted_lsn.value = HERE - 1;
	health_of(3)->admitted_lsn.value = HERE - 1;
	say_all();
}

static void
test_refusals(void)
{
	struct command end;

	refuse();
	is_int(wanted(), CMD_NONE,
	    "the cause may be in WAL that the standbys have not tried");
	report_of(1)->more.logins.refused_until_lsn.value = HERE;
	health_of(3)->admitted_lsn.value = HERE + 1;
	say_all();
	is_int(wanted(), CMD_NONE,
	    "... or may have ended in WAL that the primary has not tried");
	health_of(3)->admitted_lsn.value = HERE;
	say_all();
	ok(carry_out(CMD_SECTION) && carry_out(CMD_JOB_START),
	    "it is not: that is recorded, and a switchover begins");
	end = command_of(CMD_JOB_END);
	end.u.job_step.id = w.state.jobs[w.state.job_count - 1].id;
	end.u.job_step.status = JOB_FAILED;
	apply(&end);
	say_all();
	is_int(wanted(), CMD_SEAL, "a failover follows if that fails");
}

static void
leave_free(uint32_t id, uint64_t mb, int64_t ms)
{
	report_of(id)->space[SPACE_DATA] = (struct space){ mb << 20, 1 << 30, 0,
		mb < 30 ? SPACE_OUT : SPACE_ENOUGH };
	say_all();
	pass_ms(ms);
	say_all();
}

/* A replacement is recorded before it begins. */
static int
wanted_after_record(void)
{
	return carry_out(CMD_SECTION) ? (int)wanted() : -1;
}

static void
test_full_disk(void)
{
	begin();
	leave_free(1, 0, 600);
	leave_free(1, 500, 100);
	leave_free(1, 0, 600);
	is_int(wanted(), CMD_NONE, "a disk that is full for moments is borne");
	leave_free(1, 0, 600);
	is_int(wanted_after_record(), CMD_SEAL,
	    "one that stays full causes a failover");
	leave_free(2, 20, 0);
	leave_free(3, 20, 0);
	is_int(wanted(), CMD_NONE, "... but not to a nearly full standby");

	begin();
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	leave_free(1, 0, 1200);
	is_int(wanted_after_record(), CMD_SEAL,
	    "a switchover's checkpoint is not awaited");
}

/* The restart waits for n3, which is lost. */
static void
test_beside_restart(int durability)
{
	struct command c;

	begin();
	w.state.settings.durability = durability;
	c = command_of(CMD_JOB_START);
	c.u.job = (struct job){ .kind = JOB_RESTART,
		.step = JOB_STEP_BACK,
		.member_id = 3,
		.left = { 3 },
		.left_count = 1 };
	report_of(3)->receiver_streaming = false;
	ok(apply(&c), "a restart waits for a standby");
	leave_free(1, 0, 1200);
	if (durability != DURABILITY_ASYNC) {
		is_int(wanted_after_record(), CMD_SEAL,
		    "  but a full disk does not");
		return;
	}
	ok(carry_out(CMD_SECTION) && carry_out(CMD_JOB_END),
	    "  and ends if a failover could lose commits");
	is_int(wanted(), CMD_JOB_START, "  so that a switchover can begin");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_files();
	test_refusals();
	test_full_disk();
	test_beside_restart(DURABILITY_PREFERRED);
	test_beside_restart(DURABILITY_ASYNC);
	return done_testing();
}
