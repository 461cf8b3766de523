/*
 * scenario_sweep.c - one thing dies at every moment of another: a world for
 * every point of time, so that no step can be forgotten.
 */
#include "scenario.h"

#include <string.h>

enum victim { HOST, AGENT, POSTGRES };

static void
strike(struct node *node, enum victim victim)
{
	expect(node != NULL, "somebody to strike");
	if (node == NULL)
		return;
	if (victim == HOST)
		node_crash_host(node);
	else if (victim == AGENT)
		node_kill_agent(node);
	else
		kill_postgres(node);
}

/* Whoever it was stays away; the others must do without. */
static void
goes_on(int64_t ms)
{
	run_ms(100);
	until(is_serving, ms, "the others go on");
	end_well();
}

/* ---- the seal ---- */

#define SEAL_POINTS	160	/* every millisecond from the order on, and
				 * one victim or the other */

static void
seal_host_dies(uint32_t point)
{
	struct node *node;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node = point % 2 == 0 ? spare_standby() : primary();
	order_failover(0);
	run_ms(point / 2);
	strike(node, HOST);
	goes_on(8000);
}

void
scenario_seal_host_dies(void)
{
	sweep(SEAL_POINTS, seal_host_dies);
}

static void
seal_agent_dies(uint32_t point)
{
	struct node *node;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node = point % 2 == 0 ? spare_standby() : primary();
	order_failover(0);
	run_ms(point / 2);
	strike(node, AGENT);
	goes_on(8000);
}

void
scenario_seal_agent_dies(void)
{
	sweep(SEAL_POINTS, seal_agent_dies);
}

static void
seal_coordinator_dies(uint32_t point)
{
	struct node *leader;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	leader = coordinator();
	order_failover(0);
	run_ms(point / 2);
	strike(leader, point % 2 == 0 ? HOST : AGENT);
	goes_on(8000);
}

void
scenario_seal_coordinator_dies(void)
{
	sweep(SEAL_POINTS, seal_coordinator_dies);
}

/* ---- the promotion ---- */

#define PROMOTION_POINTS 80	/* every millisecond, from the entry on */

/* Five nodes: the old primary is dead, the candidate dies as well. */
static void
promotion_dies(uint32_t point, enum victim victim)
{
	struct node *candidate;

	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	candidate = primary();
	run_ms(point);
	strike(candidate, victim);
	goes_on(12000);
}

static void
promotion_host_dies(uint32_t point)
{
	promotion_dies(point, HOST);
}

void
scenario_promotion_host_dies(void)
{
	sweep(PROMOTION_POINTS, promotion_host_dies);
}

static void
promotion_agent_dies(uint32_t point)
{
	promotion_dies(point, AGENT);
}

void
scenario_promotion_agent_dies(void)
{
	sweep(PROMOTION_POINTS, promotion_agent_dies);
}

static void
promotion_postgres_dies(uint32_t point)
{
	promotion_dies(point, POSTGRES);
}

void
scenario_promotion_postgres_dies(void)
{
	sweep(PROMOTION_POINTS, promotion_postgres_dies);
}

static void
promotion_coordinator_dies(uint32_t point)
{
	struct node *leader;

	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	leader = coordinator();
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	run_ms(point);
	strike(leader, HOST);
	goes_on(12000);
}

void
scenario_promotion_coordinator_dies(void)
{
	sweep(PROMOTION_POINTS, promotion_coordinator_dies);
}

/* ---- the synchronous list ---- */

/*
 * k rises and the list changes under it, one walsender slow; the primary dies
 * at every step, and another standby with it.
 */
static void
list_primary_dies(uint32_t point)
{
	struct node *old, *slow;

	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	slow = spare_standby();
	old->pg.senders[slow->index].reload_takes = 60 * MS;
	set("sync_standbys", 2);
	run_ms(point * 2);
	node_crash_host(old);
	if (point % 2 == 0)
		hang_postgres(slow, 300);
	run_ms(3000);
	end_well();
}

void
scenario_list_primary_dies(void)
{
	sweep(100, list_primary_dies);
}

/* The set shrinks, k with it; the primary dies at every step of that. */
static void
list_shrinks_primary_dies(uint32_t point)
{
	struct node *old, *out;

	world(3, point % 2 == 0 ? DURABILITY_PREFERRED : DURABILITY_REQUIRED,
	    FAILOVER_WAIT_SEAL);
	old = primary();
	out = spare_standby();
	hang_postgres(out, 700);
	run_ms(480 + point * 2);
	node_crash_host(old);
	run_ms(3000);
	end_well();
}

void
scenario_list_shrinks_primary_dies(void)
{
	sweep(100, list_shrinks_primary_dies);
}

/* ---- the switchover ---- */

#define SWITCH_POINTS	120	/* every 3 ms, from the order on */

/* Before the seal the old primary goes on in place. */
static void
switchover_target_dies_early(uint32_t point)
{
	struct node *old, *target;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	target = spare_standby();
	order_switchover(target->id);
	run_ms(point * 3);
	strike(target, HOST);
	run_ms(100);
	until(is_serving, 15000, "the others go on");
	expect(primary() != target, "without the target");
	expect(sim.truth->seal != 0 || primary() == old,
	    "before the seal the old primary goes on");
	end_well();
}

void
scenario_switchover_target_dies_early(void)
{
	sweep(SWITCH_POINTS, switchover_target_dies_early);
}

static void
switchover_primary_dies(uint32_t point)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	order_switchover(spare_standby()->id);
	run_ms(point * 3);
	strike(primary(), point % 2 == 0 ? HOST : POSTGRES);
	goes_on(15000);
}

void
scenario_switchover_primary_dies(void)
{
	sweep(SWITCH_POINTS, switchover_primary_dies);
}

static void
switchover_coordinator_dies(uint32_t point)
{
	struct node *leader;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	leader = coordinator();
	order_switchover(spare_standby()->id);
	run_ms(point * 3);
	strike(leader, point % 2 == 0 ? HOST : AGENT);
	goes_on(15000);
}

void
scenario_switchover_coordinator_dies(void)
{
	sweep(SWITCH_POINTS, switchover_coordinator_dies);
}
