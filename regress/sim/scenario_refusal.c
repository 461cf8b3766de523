/*
 * scenario_refusal.c - a primary that refuses its configuration, and with it
 * every change of its synchronous list.
 */
#include "scenario.h"

#include "../../src/execute/start/start_internal.h"

static struct node *slipped;

static bool
is_alone(void)
{
	return is_degraded() && sim.truth->sync_settled;
}

static bool
is_paired(void)
{
	return sim.truth->sync.k == 1 && sim.truth->sync_settled;
}

/* The standby is lost: commits wait for it no longer than for another start. */
void
scenario_refused_list(void)
{
	uint64_t acks;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	slipped = primary();
	slipped->pgdisk.slip = true;
	node_crash_host(standby(0));
	until(is_alone, 15000, "the list is empty");
	acks = sim.counts.acks;
	run_ms(1000);
	expect(sim.counts.acks > acks, "commits go on");
	expect(primary() == slipped && epoch_now() == 1 && slipped->pg.kept,
	    "on the same primary, started again for that");
	slipped->pgdisk.slip = false;
	end_well();
}

/* Nobody writes, so nobody is disturbed; it takes the list when it can. */
void
scenario_refused_list_awaited(void)
{
	uint64_t life;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	slipped = primary();
	sim.clients_rest = true;
	run_ms(500);
	life = slipped->pg.life;
	slipped->pgdisk.slip = true;
	node_crash_host(standby(0));
	run_ms(8000);
	expect(is_degraded() && !sim.truth->sync_settled,
	    "the list is agreed on, and not in force");
	slipped->pgdisk.slip = false;
	until(is_alone, 2000, "corrected, it is");
	expect(slipped->pg.life == life, "without another start");
	sim.clients_rest = false;
	end_well();
	until(is_paired, 15000, "and so is the next one");
}

static uint32_t
repairs(void)
{
	return slipped->agent->server.execute->start->taken_back;
}

static bool
is_confirmed_empty(void)
{
	const struct execute *ex = slipped->agent->server.execute;

	return ex->order.sync.k == 0 &&
	    ex->in_force.sync.confirmed == ex->order.sync_version;
}

/* The list is emptied, and the session of the looks keeps the old one. */
static void
empty_unseen(void)
{
	struct pg *pg;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	slipped = primary();
	pg = &slipped->pg;
	pg->stale.is = true;
	pg->stale.ssn = pg->session_ssn;
	pg->stale.reloads = pg->reloads;
	node_crash_host(standby(0));
	until(is_confirmed_empty, 15000, "the list is empty");
}

/* It came to read the files only after the slip: there is nothing to repair. */
void
scenario_refused_list_stale(void)
{
	empty_unseen();
	slipped->pgdisk.slip = true;
	run_ms(10000);
	expect(repairs() == 0 && is_alone(), "a list that is right is left so");
	slipped->pgdisk.slip = false;
	end_well();
}

static bool
is_repaired(void)
{
	return repairs() > 0;
}

/* It has read a list that the postmaster has not: who else may have? */
void
scenario_refused_list_misread(void)
{
	empty_unseen();
	slipped->pg.stale.ssn.kind = SSN_DUMMY;
	slipped->pg.stale.reloads++;
	until(is_repaired, 5000, "the session is believed");
	slipped->pg.stale.is = false;
	end_well();
}
