/*
 * scenario_lease.c - who may accept writes until when.
 */
#include "scenario.h"

#include <stdlib.h>
#include <string.h>

static void
primary_cut_off(int durability, int failover_wait)
{
	struct node *old;

	world(3, durability, failover_wait);
	old = primary();
	run_ms(500);	/* its voters have heard how far it is */
	isolate(old, true);
	run_ms(9000);
	expect(old->pg.run != PG_OPEN, "the old primary is fenced");
	expect(epoch_now() == 2 && is_open(),
	    "somebody else is primary");
	end_well();
}

void
scenario_cut_off_async(void)
{
	primary_cut_off(DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
}

void
scenario_cut_off_lease(void)
{
	primary_cut_off(DURABILITY_PREFERRED, FAILOVER_WAIT_LEASE);
}

/* A voter that restarts has forgotten what it granted. */
void
scenario_voters_restart(void)
{
	struct node *old;
	uint32_t i;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_LEASE);
	old = primary();
	isolate(old, true);
	node_kill_agent(old);	/* only its guard ends it */
	run_ms(100);
	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != old) {
			node_kill_agent(sim.nodes[i]);
			node_start_agent(sim.nodes[i]);
		}
	run_ms(9000);
	end_well();
}

/* The primary's agent is gone; its guard is not. */
void
scenario_agent_of_primary_dies(void)
{
	struct node *old;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_LEASE);
	old = primary();
	node_kill_agent(old);
	run_ms(8000);
	expect(old->pg.run != PG_OPEN, "its guard has killed it");
	end_well();
}

/*
 * Guard and agent are killed and the postmaster stands still: it hears
 * nobody.  Its agent, back again, ends what nobody guards; otherwise it would
 * go on where it was, beside the next primary.
 */
void
scenario_nobody_guards(void)
{
	struct node *old;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_LEASE);
	old = primary();
	run_ms(200);		/* the others hear how far it is */
	hang_postgres(old, 9000);
	guard_dies(old);
	node_kill_agent(old);
	run_ms(6000);
	expect(epoch_now() == 2 && is_serving() && old->pg.run == PG_OPEN,
	    "another is primary, the old server is still there");
	node_start_agent(old);
	run_ms(5000);
	end_well();
}

/* The guard alone is killed: its agent does what it would have done. */
void
scenario_guard_dies(void)
{
	struct node *old;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_LEASE);
	old = primary();
	hang_postgres(old, 9000);
	guard_dies(old);
	run_ms(300);
	expect(old->pg.run != PG_OPEN, "its agent kills what it has left");
	until(is_serving, 9000, "a failover, or a restart");
	end_well();
}

static struct {
	const struct node *holder;
	uint32_t from;
	struct lease_message lease;
} held;

static bool
hold_grants(struct net_message *m)
{
	const struct lease_message *lease = lease_in(m);

	if (lease == NULL || lease->type != LEASE_GRANT ||
	    m->to != held.holder->index)
		return true;
	held.from = m->from;
	held.lease = *lease;
	return false;
}

/*
 * The newest grant comes when the guard has begun to kill: the lease is
 * valid again, and what the guard has begun it ends all the same.
 */
void
scenario_guard_finishes(void)
{
	uint8_t memory[256];
	struct buf buf;
	struct node *old;
	uint64_t life;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_LEASE);
	held.holder = old = primary();
	life = old->guard.life;
	sim.script = hold_grants;
	/* It cannot be stopped, and takes its time to die. */
	hang_postgres(old, 9000);
	old->guard.stuck = true;
	while (!sim.failed && old->guard.run != GUARD_KILLING)
		run_ms(1);
	sim.script = NULL;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_lease(&buf, &held.lease);
	send_as(sim.nodes[held.from], old, FRAME_LEASE, &buf);
	run_ms(50);
	expect(lease_holder_is_valid(&old->agent->lease.holder,
	    old->agent->local.now),
	    "the lease is valid again");
	guard_stop(old);
	expect(old->guard.run == GUARD_KILLING,
	    "the guard goes on, and takes no other order");
	old->guard.stuck = false;
	run_ms(100);
	expect(old->pg.run != PG_OPEN || old->guard.life > life,
	    "to the end");
	until(is_serving, 9000, "a failover, or a restart");
	end_well();
}

static bool repeating;

static void
repeat(struct sim_event *event)
{
	const struct net_message *m = event->data;

	repeating = true;
	net_send(sim.nodes[m->from], sim.nodes[m->to], m->kind, m->data,
	    m->len, m->a, m->b, m->c, m->d);
	repeating = false;
}

/* Every lease message comes again, and again when it is long over. */
static bool
repeat_leases(struct net_message *m)
{
	static const int64_t later[] = { 90 * MS, 700 * MS, 2300 * MS };
	size_t i, size = sizeof(*m) + m->len;

	if (repeating || lease_in(m) == NULL)
		return true;
	for (i = 0; i < sizeof(later) / sizeof(later[0]); i++) {
		struct sim_event *event = sim_plan(later[i], repeat, NULL,
		    LAYER_WORLD);

		event->data = malloc(size);
		if (event->data == NULL)
			abort();
		memcpy(event->data, m, size);
	}
	return true;
}

/* Late and doubled releases, grants, requests; there and back again. */
static void
late_releases(uint32_t point)
{
	struct node *first, *second;

	world(3, point == 0 ? DURABILITY_ASYNC : DURABILITY_PREFERRED,
	    FAILOVER_WAIT_LEASE);
	sim.script = repeat_leases;
	first = primary();
	second = standby(0);
	order_switchover(second->id);
	until(is_sealing, 5000, "a switchover");
	until(is_serving, 8000, "there");
	expect(primary() == second, "to the other");
	run_ms(1500);
	order_switchover(first->id);
	until(is_sealing, 5000, "a switchover");
	until(is_serving, 8000, "and back");
	expect(primary() == first, "to the first");
	kill_postgres(first);
	until(is_sealing, 3000, "a failover");
	until(is_serving, 8000, "to somebody");
	run_ms(500);
	isolate(primary(), true);
	run_ms(8000);
	expect(epoch_now() == 5 && is_serving(), "and once more");
	end_well();
}

void
scenario_late_releases(void)
{
	sweep(2, late_releases);
}

/* A pause stops failovers, never the lease, the guard or the seal. */
void
scenario_paused_cluster(void)
{
	struct node *old;
	struct command c;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
	old = primary();
	memset(&c, 0, sizeof(c));
	c.type = CMD_PAUSE;
	c.u.paused_until_us = INT64_MAX;
	propose(&c);
	run_ms(100);
	isolate(old, true);
	run_ms(5000);
	expect(old->pg.run != PG_OPEN && sim.truth->seal == 0,
	    "its guard ends the primary, nobody follows");
	order_failover(0);
	run_ms(3000);
	expect(epoch_now() == 2 && is_serving(), "until somebody orders it");
	end_well();
}
