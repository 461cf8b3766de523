/*
 * scenario_switch.c - switchovers, ordered by the operator.  What dies at
 * every moment of one is in scenario_sweep.c.
 */
#include "scenario.h"

#include <string.h>

void
scenario_switchover(void)
{
	uint32_t target;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	target = standby(0)->id;
	order_switchover(target);
	run_ms(6000);
	expect(primary()->id == target && is_open(),
	    "the target is primary");
	end_well();
}

static struct node *stopping;

static bool
has_stopped(void)
{
	return stopping->pg.run == PG_OFF;
}

static bool
another_leads(void)
{
	return is_serving() && epoch_now() == 2;
}

static bool
goes_on(void)
{
	return is_serving() && primary() == stopping;
}

/* From the moment of the stop on, nothing is heard of the target. */
static void
fall_silent_while_stopping(void)
{
	struct node *target;

	stopping = primary();
	target = spare_standby();
	order_switchover(target->id);
	while (!sim.failed && stopping->pg.run == PG_OPEN)
		run_ms(1);
	node_kill_agent(target);
	until(has_stopped, 2000, "the primary has stopped");
}

static void
target_silent(uint32_t alone)
{
	world_with(3, alone, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	if (alone != 0)
		coordinate_from_witness();
	fall_silent_while_stopping();
	if (alone == 0)
		until(another_leads, 2000, "another one takes over");
	else
		until(goes_on, 2000, "there is none: it is started again");
	expect(epoch_now() == 2 - alone, "nothing else has changed");
	end_well();
}

/*
 * The primary is down for it: another one that has all of its WAL takes over,
 * or it is started again.
 */
void
scenario_switchover_target_silent(void)
{
	sweep(2, target_silent);
}

static void
exits_slowly(uint32_t witnesses)
{
	world_with(3, witnesses, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	stopping = primary();
	stopping->exits_slowly = true;
	stopping->stop_slow = 1200 * MS;
	order_switchover(standby(0)->id);
	until(is_promoting, 8000, "a promotion");
	expect(sim.truth->sync.k == 1, "commits to wait for a standby");
	expect(has_stopped() == (witnesses != 0),
	    "the exit to be awaited only where no other standby is left");
	until(has_stopped, 3000, "the exit");
	expect(stopping->pgdisk.shut_down, "a clean shutdown");
	end_well();
}

/* The primary takes long to exit after its shutdown checkpoint. */
void
scenario_switchover_slow_exit(void)
{
	sweep(2, exits_slowly);
}

/* Its target dies after the seal: the old primary is the next candidate. */
void
scenario_switchover_target_dies(void)
{
	struct node *target;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	target = spare_standby();
	order_switchover(target->id);
	until(is_sealing, 8000, "the seal of the switchover");
	node_crash_host(target);
	run_ms(6000);
	expect(is_open() && primary() != target, "another one is primary");
	end_well();
}

static uint32_t expected;

static bool
leads(void)
{
	return is_serving() && primary()->id == expected;
}

static void
order_switchover_in(uint32_t id, int64_t ms)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = JOB_SWITCHOVER;
	c.u.job.step = JOB_STEP_PREPARE;
	c.u.job.member_id = id;
	c.u.job.at_us = INT64_C(1700000000000000) + sim.now / 1000 +
	    ms * 1000;
	propose(&c);
}

/*
 * The disk of the coordinator stands still, so that it does not learn that
 * another one leads.  What is to be begun meanwhile is not for it to begin.
 */
void
scenario_leader_writes_late(void)
{
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = coordinator();
	expected = standby(0) == old ? standby(1)->id : standby(0)->id;
	order_switchover_in(expected, 700);
	run_ms(100);
	old->disk_slow = 3 * SECOND;
	set("clone_timeout", 9000);
	run_ms(2500);
	old->disk_slow = 0;
	until(leads, 10000, "another one has begun it");
	end_well();
}

/*
 * Whoever led before a switchover streams: where it stopped then says nothing of
 * how far behind it is when the next primary dies.
 */
void
scenario_switchover_there_and_back(void)
{
	struct node *old, *other;

	world_with(5, 2, DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
	set("max_lag_bytes", 1000);
	run_ms(3000);		/* leases of before the start are over */
	old = primary();
	other = standby(1);
	expected = standby(0)->id;
	order_switchover(expected);
	until(leads, 6000, "the switchover");
	run_ms(1000);
	node_crash_host(other);
	run_ms(3000);
	node_crash_host(primary());
	expected = old->id;
	until(leads, 10000, "the old primary leads again");
	end_well();
}

/* One is ordered for later, another one for now; each comes in its time. */
void
scenario_switchover_later(void)
{
	uint32_t now, later;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	later = standby(0)->id;
	now = standby(1)->id;
	order_switchover_in(later, 20000);
	run_ms(100);
	order_switchover(now);
	expected = now;
	until(leads, 6000, "the one for now is not kept waiting");
	expected = later;
	run_ms(5000);
	expect(primary()->id == now, "the other one waits for its time");
	until(leads, 20000, "and comes then");
	end_well();
}
