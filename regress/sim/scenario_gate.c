/*
 * scenario_gate.c - a restart makes unacknowledged commits visible.  No client
 * may read them until it is certain that they will be kept.
 */
#include "scenario.h"

static struct node *lost;

static bool
is_led_alone(void)
{
	return is_serving() && primary() != lost && is_degraded();
}

static bool
is_streaming_again(void)
{
	return lost->pg.run == PG_RECOVERY &&
	    lost->pg.receiver == RECEIVER_STREAMING && !lost->pg.gated;
}

static bool
is_gated(void)
{
	return lost->pg.run != PG_OFF && lost->pg.gated;
}

static bool
has_its_port(void)
{
	return pg_answers(lost) && !lost->pg.portless;
}

/*
 * The primary of a pair is cut off with waiting commits and loses power.  It
 * returns when the other node is primary without a synchronous standby, which
 * proves nothing about the returning node's commits.  The agent cannot find the
 * end of its WAL, so the node is recovered before it is rewound.
 */
static void
come_back_with_more(int durability)
{
	world_with(3, 1, durability, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	lost = primary();
	isolate(lost, true);
	run_ms(150);
	expect(lost->pg.waiter_count > 0, "commits wait");
	node_crash_host(lost);
	until(is_led_alone, 15000, "the other one leads, and waits for nobody");
	isolate(lost, false);
	lost->hides_crash_end = true;
	node_boot_host(lost);
	until(is_gated, 30000, "it starts behind the gate");
	expect(lost->pg.portless, "where clients find nobody, and go on");
	until(is_streaming_again, 30000, "it follows, and lets readers in");
	expect(sim.counts.shown == 0, "who have not seen what waited");
	end_well();
}

void
scenario_shown_by_a_return(void)
{
	come_back_with_more(DURABILITY_PREFERRED);
}

/* A node recovers while it is cut off, and its WAL is needed afterwards. */
void
scenario_portless_is_needed(void)
{
	uint32_t i;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	lost = primary();
	isolate(lost, true);
	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->has_data && sim.nodes[i] != lost)
			node_crash_host(sim.nodes[i]);
	guard_kill(lost);
	until(is_gated, 30000, "it starts behind the gate");
	expect(lost->pg.portless, "without its port");
	isolate(lost, false);
	until(has_its_port, 30000, "which it gets back");
	until(is_serving, 30000, "and leads again");
	end_well();
}
