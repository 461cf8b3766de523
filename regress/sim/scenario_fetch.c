/*
 * scenario_fetch.c - whoever may be promoted lacks what was acknowledged, and
 * whoever has it may not: the rest is fetched under the seal.
 */
#include "scenario.h"

static struct node *old, *source, *target;

/* What is acknowledged from now on the source has alone. */
static void
leave_behind(int64_t ms)
{
	cut_link(old, target);
	run_ms(ms);
	expect(acknowledged_without(target) > 0 &&
	    acknowledged_without(source) == 0,
	    "one that may not be promoted acknowledges alone");
}

static void
two_of_a_kind(void)
{
	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	old = primary();
	source = standby(0);
	target = standby(1);
	tag(source, TAG_NO_FAILOVER, 1);
	set("sync_leave", 600000);
	run_ms(100);
}

static bool
is_target_primary(void)
{
	return epoch_now() > 1 && is_open() && primary() == target;
}

static bool
is_fetching(void)
{
	return sim.truth->fetch.target_id == target->id &&
	    target->pg.receiver == RECEIVER_STREAMING;
}

static void
goes_on_by_itself(void)
{
	until(is_target_primary, 20000, "it is promoted all the same");
	expect(acknowledged_without(target) == 0,
	    "with everything that was acknowledged");
	end_well();
}

void
scenario_rest_is_fetched(void)
{
	two_of_a_kind();
	leave_behind(300);
	node_crash_host(old);
	until(is_fetching, 3000, "it streams from the sealed one");
	expect(target->pg.receiver_from == source->id,
	    "and from nobody else");
	expect(target->agent->server.seal.sealed_epoch == 0,
	    "its answer does not stand meanwhile");
	goes_on_by_itself();
}

static bool is_second(void) { return epoch_now() == 2 && is_serving(); }

/* The target has not even followed the epoch that was acknowledged in. */
void
scenario_rest_of_a_later_epoch(void)
{
	struct node *first;

	world_with(7, 3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	first = primary();
	old = standby(0);
	source = standby(1);
	target = standby(2);
	tag(source, TAG_NO_FAILOVER, 1);
	run_ms(100);
	cut_link(target, old);
	node_crash_host(first);
	order_failover(old->id);
	until(is_second, 8000, "a second epoch");
	run_ms(200);
	expect(acknowledged_without(target) > 0 &&
	    wal_get(target->pgdisk.flushed)->timeline == 1,
	    "the target has nothing of it");
	node_crash_host(old);
	net_heal();
	until(is_target_primary, 30000, "it is promoted all the same");
	expect(acknowledged_without(target) == 0,
	    "with everything that was acknowledged");
	end_well();
}

static void
interrupted(uint32_t point, void (*strike)(void))
{
	two_of_a_kind();
	leave_behind(300);
	node_crash_host(old);
	until(is_sealing, 3000, "a seal");
	run_ms(100 + point * 12);
	strike();
	run_ms(4000);
	if (!is_target_primary()) {
		node_boot_host(source);
		node_boot_host(target);
		node_start_agent(source);
		node_start_agent(target);
	}
	goes_on_by_itself();
}

static void kill_source(void) { node_crash_host(source); }
static void kill_target(void) { kill_postgres(target); }

static void
kill_agents(void)
{
	node_kill_agent(source);
	node_kill_agent(target);
}

static void
kill_coordinator(void)
{
	struct node *node = coordinator();

	if (node != NULL && node != source && node != target)
		node_crash_host(node);
}

static void
source_dies_at(uint32_t point)
{
	interrupted(point, kill_source);
}

static void
target_dies_at(uint32_t point)
{
	interrupted(point, kill_target);
}

static void
agents_die_at(uint32_t point)
{
	interrupted(point, kill_agents);
}

static void
coordinator_dies_at(uint32_t point)
{
	interrupted(point, kill_coordinator);
}

void
scenario_fetch_source_dies(void)
{
	sweep(16, source_dies_at);
}

void
scenario_fetch_target_dies(void)
{
	sweep(16, target_dies_at);
}

void
scenario_fetch_agents_die(void)
{
	sweep(16, agents_die_at);
}

void
scenario_fetch_coordinator_dies(void)
{
	sweep(16, coordinator_dies_at);
}

/*
 * The first of those that could lead does not reach the one that has the rest;
 * another one does.
 */
void
scenario_fetch_link_cut(void)
{
	struct node *first;

	world_with(7, 3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	old = primary();
	source = standby(0);
	first = standby(1);
	target = standby(2);
	tag(source, TAG_NO_FAILOVER, 1);
	set("sync_leave", 600000);
	run_ms(100);
	cut_link(old, first);
	leave_behind(300);
	cut_link(source, first);
	node_crash_host(old);
	goes_on_by_itself();
}
