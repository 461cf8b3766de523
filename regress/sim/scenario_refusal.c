/*
 * scenario_refusal.c - a primary rejects its configuration, and therefore every
 * change of synchronous_standby_names.
 */
#include "scenario.h"

#include "../../src/execute/start_internal.h"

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

/* When the standby is lost, commits wait only as long as a restart takes. */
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

/*
 * Without writers, the primary is not restarted.  It accepts the new
 * synchronous_standby_names once its configuration is corrected.
 */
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

/*
 * Empties synchronous_standby_names while the probe's session keeps showing the
 * old value.
 */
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

/*
 * The probe's session read the files only after they became invalid, so its old
 * value is no reason for a repair.
 */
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

/*
 * The probe's session has loaded a value that the postmaster has not.  Other
 * processes may have loaded it too, so the agent must repair it.
 */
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

static bool
is_list_written_empty(void)
{
	return slipped->pg.postmaster_ssn.kind == SSN_EMPTY;
}

/*
 * A tool replaces postgresql.conf after the first reload of a new list.  The
 * second reload is refused, so the agent must restore the include to go on.
 */
void
scenario_include_lost_between_reloads(void)
{
	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	slipped = primary();
	node_crash_host(standby(0));
	until(is_list_written_empty, 15000, "the list is written");
	slipped->pgdisk.lacks_include = true;
	until(is_alone, 15000, "the list is confirmed");
	expect(!slipped->pgdisk.lacks_include,
	    "the include was restored first");
	end_well();
}
