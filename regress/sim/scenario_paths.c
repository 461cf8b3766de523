/*
 * scenario_paths.c - a primary whose WAL does not arrive is replaced, but only if
 * the fault is at its end.
 */
#include "scenario.h"

#include "core/paths.h"

#define SETTLE_MS 12000
#define OUTAGE_MS 3000

static struct node *old;

static bool
is_serving_later(void)
{
	return epoch_now() > 1 && primary() != old && is_serving();
}

static void
begin(uint32_t nodes, uint32_t point)
{
	world(nodes, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	run_ms(SETTLE_MS + (int64_t)point * 70);
	old = primary();
}

static void
lose_large_at(uint32_t point)
{
	begin(point % 2 == 0 ? 3 : 5, point);
	old->large_loss_permille = 1000;
	until(is_serving_later, OUTAGE_MS, "another primary");
	run_ms(30000);
	expect(epoch_now() == 2, "and it stays");
	old->large_loss_permille = 0;
	end_well();
}

void
scenario_large_packets_lost(void)
{
	sweep(10, lose_large_at);
}

void
scenario_wal_port_cut(void)
{
	begin(3, 0);
	old->port_cut = true;
	until(is_serving_later, OUTAGE_MS, "another primary");
	old->port_cut = false;
	end_well();
}

static bool
is_stuck_one_sealed(void)
{
	return is_sealing() && primary() == old;
}

/* The next primary has the fault too, and it has been the coordinator. */
void
scenario_coordinating_primary_stuck(void)
{
	begin(5, 0);
	coordinate_from(standby(0));
	standby(0)->large_loss_permille = 1000;
	order_switchover(standby(0)->id);
	old = standby(0);
	until(is_sealing, 5000, "the switchover");
	until(is_stuck_one_sealed, 2 * (int64_t)OUTAGE_MS, "its failover");
	/* The candidate has that primary's history file, and has to restart. */
	until(is_serving_later, OUTAGE_MS, "a third primary");
	old->large_loss_permille = 0;
	end_well();
}

/* The old primary follows its successor well, and has the best priority. */
void
scenario_failed_path_not_chosen(void)
{
	struct node *second;

	begin(5, 0);
	tag(old, TAG_PRIORITY, 100);
	old->large_loss_permille = 1000;
	until(is_serving_later, OUTAGE_MS, "another primary");
	until(is_settled, 60000, "the old one is a standby");
	second = primary();
	coordinate_from(standby(0) != old ? standby(0) : standby(1));
	expect(decide_successor(&(struct decide_input){ .state = sim.truth,
		   .view = &coordinator()->agent->coordinator.view,
		   .config = &node_raft(coordinator())->config,
		   .now = coordinator()->agent->local.now }) != old->id,
	    "it is no target of a switchover");
	sim.clients_rest = true;
	run_ms(2000);
	node_crash_host(second);
	run_ms(8000);
	expect(epoch_now() == 3 && primary() != old, "nor of a failover");
	sim.clients_rest = false;
	old->large_loss_permille = 0;
	run_ms(8000);
	expect(!paths_fail_at(sim.truth,
		   &coordinator()->agent->coordinator.view, old->id,
		   coordinator()->agent->local.now),
	    "until its path works again");
	end_well();
}

/* Nothing that a standby sends is large, until it is promoted. */
void
scenario_standby_path_fails(void)
{
	struct node *faulty;

	begin(3, 0);
	faulty = standby(0);
	tag(faulty, TAG_PRIORITY, 100);
	faulty->large_loss_permille = 1000;
	run_ms(20000);
	sim.clients_rest = true;
	run_ms(1000);
	kill_postgres(old);
	run_ms(1000);
	expect(epoch_now() == 2 && primary() != faulty,
	    "another one is chosen");
	sim.clients_rest = false;
	faulty->large_loss_permille = 0;
	end_well();
}

void
scenario_large_packets_lost_everywhere(void)
{
	begin(3, 0);
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->large_loss_permille = 1000;
	run_ms(20000);
	expect(epoch_now() == 1, "the primary stays");
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->large_loss_permille = 0;
	end_well();
}

void
scenario_standbys_write_slowly(void)
{
	begin(3, 0);
	standby(0)->pg.receiver_stands = standby(1)->pg.receiver_stands = true;
	run_ms(10000);
	expect(epoch_now() == 1, "the primary stays");
	standby(0)->pg.receiver_stands = standby(1)->pg.receiver_stands = false;
	end_well();
}
