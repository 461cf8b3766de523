/*
 * scenario_late.c - a coordinator that comes late, and a standby that is
 * somebody else from one moment to the next.
 */
#include "scenario.h"

#include <string.h>

/* From everybody but the primary. */
static void
isolate_but_primary(const struct node *node, bool cut)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (i != node->index &&
		    sim.nodes[i]->id != state_reign(sim.truth)->primary_id)
			sim.cut[i][node->index] =
			    sim.cut[node->index][i] = cut;
}

static void
until_settled(void)
{
	int64_t end = sim.now + 30 * SECOND;
	bool settled = false;

	while (!sim.failed && sim.now < end && !settled) {
		sim_run_until(sim.now + MS);
		settled = coordinator() != NULL && check_is_healthy() &&
		    sim.truth->sync_settled && sim.truth->cover_count == 1 &&
		    coordinator()->id != state_reign(sim.truth)->primary_id;
	}
	expect(settled, "a settled cluster");
}

static void
whole_world(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	until_settled();
}

/*
 * The coordinator stands still for less than an election, but for longer than
 * a standby may be silent: what it finds is old through its own fault.
 */
void
scenario_late_coordinator(void)
{
	struct node *node;
	uint64_t before;
	int i;

	whole_world();
	set("election", 2000);
	set("sync_leave", 200);
	before = sim.truth->sync_version;
	for (i = 0; i < 3 && !sim.failed; i++) {
		if ((node = coordinator()) == NULL)
			break;
		/* What the standby sent to it meanwhile is lost. */
		isolate_but_primary(node, true);
		node_freeze_agent(node, 450 * MS);
		sim_run_until(sim.now + 449 * MS);
		isolate_but_primary(node, false);
		sim_run_until(sim.now + 3 * SECOND);
	}
	expect(sim.truth->sync_version == before,
	    "no standby leaves the list for the coordinator's own sleep");
	until_settled();
}

/* Late time and again: somebody else is to decide. */
void
scenario_always_late(void)
{
	struct node *node;
	int64_t end;

	whole_world();
	set("election", 2000);
	sim_run_until(sim.now + 5 * SECOND);
	node = coordinator();
	end = sim.now + 12 * SECOND;
	while (!sim.failed && sim.now < end && coordinator() == node) {
		node_freeze_agent(node, 360 * MS);
		sim_run_until(sim.now + 380 * MS);
	}
	expect(coordinator() != node, "an always late coordinator hands over");
	until_settled();
}

/* A standby is somebody else from now on, and was told so while it streams. */
void
scenario_new_name(void)
{
	const struct node *primary;
	struct command c;
	int64_t end;
	uint32_t id;

	whole_world();
	primary = node_of(state_reign(sim.truth)->primary_id);
	id = sim.truth->sync.names[0].member_id;
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_PHASE;
	c.u.phase.id = id;
	c.u.phase.phase = MEMBER_READY;
	c.u.phase.new_incarnation = true;
	consensus_propose(coordinator(), &c, NULL);
	sim_run_until(sim.now + 500 * MS);
	expect(!state_counts_on(sim.truth, id, state_member(sim.truth,
	    id)->incarnation), "nothing rests on the new one yet");
	/* Long before its files are written anew for any other reason. */
	end = sim.now + 3 * SECOND;
	while (!sim.failed && sim.now < end && (!sim.truth->sync_settled ||
	    sim.truth->sync.count < 2))
		sim_run_until(sim.now + 10 * MS);
	expect(state_counts_on(sim.truth, id, state_member(sim.truth,
	    id)->incarnation) && primary->pg.run == PG_OPEN,
	    "it streams under its new name and is in the list again");
}

static bool is_second(void) { return epoch_now() == 2 && is_serving(); }

/* The primary's host stands still for moments, longer and longer ones. */
void
scenario_uneven_host(void)
{
	static const int64_t still_ms[] = { 300, 400, 650, 650, 900 };
	struct node *old;
	unsigned i;

	whole_world();
	set("lease", 5000);
	set("election", 1000);
	set("detect", 1500);
	set("heartbeat", 200);
	run_ms(15000);
	old = primary();
	for (i = 0; i < sizeof(still_ms) / sizeof(still_ms[0]); i++) {
		isolate(old, true);
		run_ms(still_ms[i]);
		isolate(old, false);
		run_ms(2000);
	}
	expect(epoch_now() == 1, "nobody takes over");
	node_crash_host(old);
	until(is_second, 5000, "until it is lost");
	end_well();
}

/* One that has always been heard in time is missed sooner than after that. */
void
scenario_even_host(void)
{
	whole_world();
	set("lease", 5000);
	set("election", 1000);
	set("detect", 1500);
	set("heartbeat", 200);
	run_ms(15000);
	node_crash_host(primary());
	until(is_second, 1450, "another one, before `detect`");
	end_well();
}
