/*
 * scenario_tags.c - what an operator says of a node: from whom it streams,
 * whether it may acknowledge, and whether it may lead.
 */
#include "scenario.h"

static struct node *old, *above, *below;

static bool
streams_from(const struct node *node, const struct node *upstream)
{
	return node->pg.receiver == RECEIVER_STREAMING &&
	    node->pg.receiver_from == upstream->id;
}

static bool
in_list(const struct node *node)
{
	uint8_t i;

	for (i = 0; i < sim.truth->sync.count; i++)
		if (sim.truth->sync.names[i].member_id == node->id)
			return true;
	return false;
}

static bool is_below(void) { return streams_from(below, above); }
static bool is_direct(void) { return streams_from(below, primary()); }
static bool is_out(void) { return !in_list(below) && sim.truth->sync_settled; }
static bool is_in(void) { return in_list(below) && sim.truth->sync_settled; }
static bool is_second(void) { return epoch_now() == 2 && is_serving(); }

static void
cascade(uint32_t nodes)
{
	world(nodes, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	above = standby(0);
	below = standby(1);
	tag(below, TAG_UPSTREAM, above->id);
}

void
scenario_cascade_leaves_set(void)
{
	cascade(4);
	until(is_below, 20000, "it streams from its upstream");
	expect(!in_list(below), "and had left the synchronous set before");
	run_ms(3000);
	expect(!in_list(below) && is_below(), "which stays so");
	expect(acknowledged_without(below) < sim.commit_count / 2,
	    "and gets what is written");
	end_well();
}

void
scenario_upstream_dies(void)
{
	cascade(4);
	until(is_below, 20000, "it streams from its upstream");
	node_crash_host(above);
	until(is_direct, 8000, "its upstream dies: it streams from the "
	    "primary");
	until(is_in, 15000, "and acknowledges, now that it can");
	node_boot_host(above);
	until(is_below, 30000, "the upstream is well again: back to it");
	expect(!in_list(below), "after it has left the set");
	end_well();
}

static bool
has_sealed(void)
{
	return epoch_now() > 1 || below->agent->server.seal.sealed_epoch == 2;
}

/* What it answers must be all that it will ever have of that epoch. */
static void
sealed_at(uint32_t point)
{
	cascade(point % 2 == 0 ? 4 : 5);
	until(is_below, 20000, "it streams from its upstream");
	run_ms(point * 37);
	node_crash_host(old);
	until(has_sealed, 8000, "it keeps the seal as well");
	expect(epoch_now() > 1 || below->pg.receiver == RECEIVER_NONE,
	    "and has no walreceiver any more");
	until(is_second, 8000, "a second epoch");
	until(is_direct, 5000, "it follows the new primary itself");
	end_well();
}

void
scenario_cascade_sealed(void)
{
	sweep(8, sealed_at);
}

/* There are too few without it: commits come before the wish. */
void
scenario_cascade_needed(void)
{
	cascade(3);
	set("sync_standbys", 2);
	run_ms(15000);
	expect(is_direct() && is_in(), "it stays with the primary");
	set("sync_standbys", 1);
	until(is_below, 20000, "until others are enough");
	set("sync_standbys", 2);
	until(is_in, 20000, "and comes back when they are not");
	end_well();
}

void
scenario_no_sync_primary_dies(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	above = standby(0);
	below = standby(1);
	tag(below, TAG_NO_SYNC, 1);
	until(is_out, 5000, "it leaves the synchronous set");
	run_ms(1000);
	node_crash_host(old);
	until(is_second, 8000, "a second epoch");
	expect(primary() == above, "whoever has acknowledged leads it");
	expect(!in_list(below), "and no commit waits for the other");
	node_boot_host(old);
	tag(below, TAG_NO_SYNC, 0);
	until(is_in, 20000, "untagged it acknowledges again");
	end_well();
}

static void
not_named_at(uint32_t point)
{
	world(4, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	below = standby(point % 3);
	tag(below, TAG_APPLY_DELAY, 3600000);
	tag(below, TAG_PRIORITY, 100);
	until(is_out, 5000, "no commit waits for one that is delayed");
	run_ms(500 + point * 41);
	node_crash_host(old);
	until(is_second, 8000, "a second epoch");
	expect(primary() != below, "which the delayed one does not lead");
	end_well();
}

void
scenario_delayed_not_named(void)
{
	sweep(12, not_named_at);
}

void
scenario_delayed_named(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	below = standby(1);
	tag(below, TAG_APPLY_DELAY, 3600000);
	until(is_out, 5000, "no commit waits for one that is delayed");
	order_switchover(below->id);
	until(is_second, 15000, "a second epoch");
	expect(primary() == below, "named it leads");
	end_well();
}

void
scenario_paused_leaves_set(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	above = standby(0);
	below = standby(1);
	pg_set_replay(below, true, 0);
	until(is_out, 5000, "its replay is paused: it leaves the set");
	pg_set_replay(above, true, 0);
	run_ms(5000);
	expect(!is_degraded(), "one that is paused is better than none");
	pg_set_replay(above, false, 0);
	pg_set_replay(below, false, 0);
	run_ms(2000);
	expect(in_list(above) && in_list(below), "both are back by "
	    "themselves");
	end_well();
}
