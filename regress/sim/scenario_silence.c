/*
 * scenario_silence.c - nodes that are silent or merely slow: which nodes count,
 * which are waited for, and what the operator is told about a loss of data.
 */
#include "scenario.h"

#include <string.h>

#include "membership/link_ping.h"

/* ---- the last round before a seal ---- */

static void
vanish_together(uint32_t point)
{
	struct node *old, *other;

	world(5, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	coordinate_from(standby(0));
	old = primary();
	other = spare_standby();
	run_ms(1000 + INT64_C(10) * point);
	isolate(old, true);
	run_ms(INT64_C(20) * point);
	isolate(other, true);
	run_ms(3000);
	expect(sim.truth->seal == 0, "no seal that nobody could follow");
	end_well();
}

/* A standby that the cover needs is cut off with the primary, or just after. */
void
scenario_vanished_together(void)
{
	sweep(6, vanish_together);
}

/* ---- the named target ---- */

static struct node *target;

static bool
is_second_epoch(void)
{
	return is_serving() && epoch_now() == 2;
}

/* Starts a switchover whose target takes several times `detect` to seal. */
static void
begin_switchover(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from(standby(0));
	target = spare_standby();
	target->disk_slow = 1200 * MS;
	order_switchover(target->id);
	until(is_sealing, 8000, "the seal of the switchover");
}

void
scenario_target_seals_slowly(void)
{
	begin_switchover();
	until(is_second_epoch, 10000, "a new primary");
	expect(primary() == target, "the target is primary");
	target->disk_slow = 0;
	end_well();
}

/* Clients do not wait promote_timeout for a target that is gone. */
void
scenario_target_lost_under_seal(void)
{
	begin_switchover();
	isolate(target, true);
	until(is_second_epoch, 3000, "another node is promoted soon");
	target->disk_slow = 0;
	end_well();
}

/* ---- open links that are silent ---- */

static uint32_t
reached_by(const struct node *node)
{
	uint32_t i, count = 0;

	for (i = 0; i < sim.node_count; i++)
		count += link_ping_reaches(&node->agent->local,
		    sim.nodes[i]->name);
	return count;
}

/* Three of five nodes are lost without any connection being closed. */
void
scenario_silent_links(void)
{
	struct node *survivor, *neighbour;
	uint32_t i;

	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from(standby(0));
	survivor = standby(1);
	neighbour = standby(2);
	run_ms(3000);
	expect(reached_by(survivor) == 4, "quiet links count");
	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != survivor && sim.nodes[i] != neighbour)
			isolate(sim.nodes[i], true);
	run_ms(1500);
	expect(survivor->agent->local.link_count == 4, "all links are open");
	expect(reached_by(survivor) == 1, "only the link that answers counts");
	end_well();
}

/* ---- the estimate of a loss ---- */

static bool
has_event(const char *words)
{
	uint32_t i;

	for (i = 0; i < EVENTS_MAX; i++)
		if (strstr(sim.truth->events[i].text, words) != NULL)
			return true;
	return false;
}

/*
 * The standbys have all WAL that the voters know of, but the primary
 * acknowledges more commits after it is cut off.
 */
void
scenario_loss_after_last_heard(void)
{
	struct node *old;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
	coordinate_from(standby(0));
	old = primary();
	run_ms(2000);
	sim.clients_rest = true;
	run_ms(500);
	isolate(old, true);
	sim.clients_rest = false;
	until(is_second_epoch, 10000, "a new primary");
	expect(acknowledged_without(primary()) > 0, "commits were lost");
	expect(state_reign(sim.truth)->record.lost_bytes == BYTES_UNKNOWN,
	    "the history says that the loss is unknown");
	expect(has_event("an unknown amount of WAL (the primary was writing "),
	    "an event says how fast the primary was writing");
	end_well();
}
