/*
 * node.c - one host: its clock, and what may happen to it and to its agent.
 */
#include "sim.h"

#include <string.h>

/* ---- clock ---- */

int64_t
node_local(const struct node *node)
{
	int64_t passed = sim.now - node->clock_at;

	return node->clock_local + passed + passed / 1000000 *
	    node->clock_ppm;
}

int64_t
node_until(const struct node *node, int64_t local)
{
	int64_t left = local - node_local(node);

	if (left <= 0)
		return 0;
	return left - left / 1000000 * node->clock_ppm + MS / 100;
}

bool
node_agent_runs(const struct node *node)
{
	return node->host_up && node->agent_up &&
	    node->host_frozen <= sim.now && node->agent_frozen <= sim.now;
}

static struct node *
node_in(const struct state *state, uint32_t member_id)
{
	if (sim.generation > 1 && state_member(state, member_id) != NULL)
		return member_node(state_member(state, member_id)->name);
	return member_id < IDS_MAX && sim.owners[member_id] != 0 ?
	    sim.nodes[sim.owners[member_id] - 1] : NULL;
}

struct node *
node_of(uint32_t member_id)
{
	return node_in(sim.truth, member_id);
}

struct node *
node_seen_by(const struct node *node, uint32_t member_id)
{
	return node_in(node->state, member_id);
}

/* ---- life and death ---- */

void
node_start_agent(struct node *node)
{
	if (!node->host_up || node->agent_up || !node->installed)
		return;
	sim_say(node, "agent starts");
	consensus_free(node);
	node->agent_up = true;
	node->agent_life++;
	node->agent_frozen = 0;
	node->started_at = sim.now;
	memset(node->workers, 0, sizeof(node->workers));
	consensus_start(node);
}

void
node_kill_agent(struct node *node)
{
	if (!node->agent_up)
		return;
	sim_say(node, "agent dies");
	node->agent_up = false;
	node->agent_life++;
	consensus_stop(node);
}

void
node_crash_host(struct node *node)
{
	if (!node->host_up)
		return;
	sim_say(node, "host crashes");
	node->host_up = false;
	node_kill_agent(node);
	node->host_life++;
	node->host_frozen = 0;
	pg_power_cut(node);
	node->guard.run = GUARD_NONE;
	node->guard.life++;
}

void
node_boot_host(struct node *node)
{
	if (node->host_up)
		return;
	node->host_up = true;
	node->host_life++;
	node->clock_at = sim.now;
	node->clock_local = sim_between(SECOND, 100 * SECOND);
	sim_say(node, "host boots");
	node_start_agent(node);
}

void
node_freeze_agent(struct node *node, int64_t duration)
{
	sim_say(node, "agent freezes for %.3f s", (double)duration / 1e9);
	node->agent_frozen = sim.now + duration;
}

void
node_freeze_host(struct node *node, int64_t duration, bool clock_too)
{
	sim_say(node, "host freezes for %.3f s%s", (double)duration / 1e9,
	    clock_too ? ", its clock as well" : "");
	if (clock_too) {
		node->clock_local = node_local(node) - duration;
		node->clock_at = sim.now;
		sim.clocks_lie = true;
	}
	node->host_frozen = sim.now + duration;
}
