/*
 * check_live.c - after the faults: a primary that acknowledges, and every
 * standby behind it.
 */
#include "sim.h"

#include <stdio.h>

#include "core/sites.h"
#include "core/tags.h"

/*
 * Left to the operator, to be cloned again, where that is to be asked for: a
 * rewind that broke off half-way, a timeline that is in no ledger.
 */
bool
check_is_stranded(const struct node *node)
{
	if (sim.truth->settings.reclone == RECLONE_AUTOMATIC)
		return false;
	return node->pgdisk.broken || !node->pgdisk.exists ||
	    state_epoch_of_timeline(sim.truth,
	    wal_get(node->pgdisk.flushed)->timeline) == 0;
}

static bool
is_following(const struct node *node)
{
	const struct member *member = member_of_node(node);

	return node->pg.run == PG_RECOVERY && node->pg.consistent &&
	    node->pg.receiver == RECEIVER_STREAMING &&
	    node->pg.receiver_from == tag_upstream_of(sim.truth, member) &&
	    node->agent->server.execute->result == ORDER_DONE;
}

/* `required`, and fewer standbys than that, by the operator's own doing. */
static bool
waits_by_rule(const struct state *state)
{
	uint32_t i, count = 0;

	for (i = 0; i < state->member_count; i++)
		count += state->members[i].has_data &&
		    state->members[i].phase == MEMBER_READY &&
		    !state->members[i].leaving && ((tag_may_acknowledge(
		    &state->members[i]) && sites_prefer_to_list(state,
		    &state->members[i])) || state->members[i].id ==
		    state_reign(state)->primary_id);
	return state->settings.durability == DURABILITY_REQUIRED &&
	    state_data_members(state) > 1 &&
	    count - 1 < state->settings.sync_standbys;
}

bool
check_is_healthy(void)
{
	const struct reign *reign = state_reign(sim.truth);
	const struct node *primary;
	uint32_t i, stranded = 0, voters = 0;

	if (reign == NULL || state_phase(sim.truth) != REIGN_OPEN)
		return false;
	primary = node_of(reign->primary_id);
	if (primary->pg.run != PG_OPEN ||
	    primary->pg.epoch != reign->epoch)
		return false;
	for (i = 0; i < sim.node_count; i++) {
		const struct node *node = sim.nodes[i];

		if (node->has_data && node != primary &&
		    member_of_node(node) != NULL &&
		    !is_following(node)) {
			if (!check_is_stranded(node) ||
			    (!sim.options.plain && !sim.options.quiet))
				return false;
			stranded++;
		}
	}
	for (i = 0; i < sim.truth->member_count; i++)
		voters += sim.truth->members[i].voter;
	if (!sim.options.plain && (voters % 2 == 0 ||
	    state_running_job(sim.truth, 0) != NULL))
		return false;
	sim.counts.stranded = stranded;
	/* `required` waits for the standby that the operator must mend. */
	if (stranded > 0 && durability_in_force(sim.truth) ==
	    DURABILITY_REQUIRED)
		return true;
	if ((!sim.options.plain || sim.options.sites || sim.options.machines) &&
	    waits_by_rule(sim.truth))
		return true;
	return sim.last_ack != 0 && sim.now - sim.last_ack <= SECOND;
}

void
check_say_sick(void)
{
	const struct reign *reign = state_reign(sim.truth);
	char text[600];
	int len = 0;
	uint32_t i, voters = 0;

	for (i = 0; i < sim.truth->member_count; i++)
		voters += sim.truth->members[i].voter;

	for (i = 0; i < sim.node_count && len < 500; i++) {
		const struct node *n = sim.nodes[i];

		if (!n->agent_up) {
			len += snprintf(text + len, sizeof(text) - (size_t)len,
			    "%sn%u: no agent", i > 0 ? "; " : "", i + 1);
			continue;
		}
		len += snprintf(text + len, sizeof(text) - (size_t)len,
		    "%sn%u (%u): %s, %s, %.60s", i > 0 ? "; " : "", i + 1,
		    member_of_node(n) != NULL ? member_of_node(n)->id : 0,
		    order_name(n->agent->server.execute->order.kind), n->has_data ?
		    pg_state_name(guarded_state(&n->agent->server)) : "witness",
		    n->agent->server.execute->message);
	}
	sim_fail("liveness", "epoch %llu (%s), %u voters, last "
	    "acknowledgement %.3f s: %s", (unsigned long long)(reign != NULL ? reign->epoch : 0),
	    state_phase(sim.truth) == REIGN_OPEN ? "open" :
	    state_phase(sim.truth) == REIGN_SEALING ? "sealing" :
	    "promoting", voters, (double)sim.last_ack / 1e9, text);
}
