/*
 * scenario_admit.c - machines without state come with the join secret; see
 * machines.h.
 */
#include "scenario.h"

#include "core/admit_rule.h"
#include "machines.h"
#include "model_archive.h"
#include "scenario_site.h"

#define LONG_MS (ADMIT_SILENCE_MS + 10000)

static struct node *machine;

static void
begin(uint32_t nodes, uint32_t witnesses)
{
	world_with(nodes, witnesses, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	run_ms(500);
}

static bool
ask_as(const struct node *node, bool with_data, int64_t limit_ms)
{
	return machines_ask(node, 0, with_data, limit_ms);
}

static void
rebuild_in(char site, struct node *node, bool with_data)
{
	static struct pg_disk data;

	machine = node;
	node_crash_host(node);
	data = node->pgdisk;
	expect(machines_ask(node, site, with_data, LONG_MS),
	    "the machine is admitted");
	if (!sim.failed)
		machines_boot(node, site, with_data ? &data : NULL);
}

static void
rebuild(struct node *node, bool with_data)
{
	rebuild_in(0, node, with_data);
}

static bool
is_full_member(void)
{
	const struct member *member = member_of_node(machine);

	return is_settled() && member->voter && !member->unverified &&
	    member->reclone == 0;
}

static void
rebuild_each(uint32_t witnesses)
{
	begin(3, witnesses);
	for (uint32_t i = 0; i < 3 && !sim.failed; i++) {
		rebuild(sim.nodes[i], false);
		until(is_full_member, 30000,
		    "a replacement that streams and votes");
		run_ms(8000);
	}
	end_well();
}

void
scenario_admit_each_in_turn(void)
{
	sweep(2, rebuild_each);
}

static bool
knows_of_removal(void)
{
	return machine->agent->local.removed &&
	    machine->pg.receiver != RECEIVER_STREAMING;
}

void
scenario_admit_name_in_use(void)
{
	begin(3, 0);
	machine = spare_standby();
	expect(!ask_as(machine, false, LONG_MS), "a running member stays");
	node_crash_host(machine);
	expect(ask_as(machine, false, LONG_MS), "a silent one is replaced");
	expect(!ask_as(machine, false, 15000),
	    "its replacement has time to call");
	node_boot_host(machine);
	until(knows_of_removal, 10000, "the refusal of the old machine");
	expect(machine->pgdisk.exists && is_serving(), "it keeps its data");
}

/* Returns the only standby that has the newest commits.  It is switched off. */
static struct node *
lose_best_standby(void)
{
	struct node *best;

	begin(5, 2);
	coordinate_from_witness();
	set("sync_leave", 60000);
	best = standby(0);
	cut_link(primary(), standby(1));
	run_ms(2000);
	expect(acknowledged_without(standby(1)) > 0,
	    "a standby that is behind");
	node_crash_host(best);
	return best;
}

void
scenario_admit_last_copy(void)
{
	machine = lose_best_standby();
	machines_force(machine);
	node_crash_host(primary());
	expect(!ask_as(machine, false, LONG_MS),
	    "the last copy is not shut out");
	node_boot_host(machine);
	until(is_serving, 30000, "a failover without loss");
	end_well();
}

void
scenario_admit_inherits_nothing(void)
{
	struct member old;
	uint64_t epoch;

	machine = lose_best_standby();
	old = *member_of_node(machine);
	epoch = epoch_now();
	rebuild(machine, false);
	expect(!member_of_node(machine)->voter &&
		member_of_node(machine)->id != old.id,
	    "the replacement has no vote");
	node_crash_host(primary());
	run_ms(15000);
	expect(epoch_now() == epoch, "nor does it vouch for the other standby");
	end_well();
}

static bool
has_failed_job(void)
{
	return sim.truth->job_count > 0 &&
	    sim.truth->jobs[0].status == JOB_FAILED;
}

void
scenario_admit_clone_fails(void)
{
	sim.options.hosts = 3;
	begin(2, 0);
	model_host(sim.nodes[2])->copies_break = true;
	rebuild(sim.nodes[2], false);
	until(has_failed_job, 300000, "a clone that fails");
	expect(member_of_node(machine) != NULL, "the member stays");
	model_host(machine)->copies_break = false;
	until(is_full_member, 60000, "another clone");
	end_well();
}

void
scenario_admit_with_data(void)
{
	begin(3, 0);
	rebuild(spare_standby(), true);
	until(is_full_member, 30000, "a standby that goes on with its data");
	expect(member_of_node(machine)->reclone_us == 0, "it was not cloned");
	end_well();
}

static void
return_diverged(uint32_t has_certificate)
{
	uint32_t last;

	begin(3, 0);
	propose(&(struct command){ .type = CMD_SECTION,
	    .u.row = { .tag = SECTION_JOIN_SECRETS,
		.key = "hash",
		.value = JOIN_SECRET_VALID } });
	run_ms(500);
	machine = primary();
	isolate(machine, true);
	run_ms(500);
	node_crash_host(machine);
	isolate(machine, false);
	last = machine->pgdisk.flushed;
	if (has_certificate) {
		run_ms(10000);
		member_wipe(machine, false, true);
		machine->installed = true;
		node_boot_host(machine);
	} else
		rebuild(machine, true);
	run_ms(LONG_MS);
	expect(!wal_contains(primary()->pgdisk.flushed, last) &&
		wal_contains(machine->pgdisk.flushed, last),
	    "it keeps its own WAL");
	propose(&(struct command){
	    .type = CMD_DISCARD_COMMITS, .u.member_id = machine->id });
	until(is_full_member, 30000, "a rewind by command");
	end_well();
}

void
scenario_admit_diverged(void)
{
	sweep(2, return_diverged);
}

/* With asynchronous replication, no cover stands in the way. */
void
scenario_admit_without_primary(void)
{
	begin(3, 2);
	set("durability", DURABILITY_ASYNC);
	machines_force(primary());
	rebuild(primary(), true);
	run_ms(LONG_MS);
	expect(machine->pg.run != PG_OPEN, "it accepts no writes by itself");
	order_lossy_failover();
	until(is_serving, 30000, "a promotion by command");
	until(is_full_member, 30000, "a whole cluster");
	end_well();
}

/* The waiting site cannot know whether n3 has taken over in the meantime. */
void
scenario_admit_awaited_site(void)
{
	site_world("eew", DURABILITY_PREFERRED, false);
	run_ms(500);
	machines_force(N(3));
	site_power_off('e');
	site_power_off('w');
	site_power_on('e');
	expect(!ask_as(N(3), true, LONG_MS), "an awaited member stays");
	site_power_on('w');
	end_whole();
}

/* The standby misses some commits, and then the primary loses power. */
static void
lose_last_copy(void)
{
	struct node *behind;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	run_ms(500);
	machine = primary();
	behind = standby(0);
	node_crash_host(behind);
	run_ms(5000);
	expect(acknowledged_without(behind) > 0, "a last copy");
	node_crash_host(machine);
	node_boot_host(behind);
}

void
scenario_admit_old_snapshot(void)
{
	lose_last_copy();
	expect(!ask_as(machine, true, LONG_MS), "the primary is not shut out");
	end_well();
}

/* The machine that the operator has admitted is slow to answer the seal. */
void
scenario_admit_forced(void)
{
	lose_last_copy();
	until(has_coordinator, 10000, "a coordinator");
	machines_force(machine);
	rebuild(machine, true);
	run_ms(10000);
	hang_postgres(machine, 1000);
	order_lossy_failover();
	until(is_serving, 30000, "a promotion by command");
	expect(primary() == machine, "the node with every commit is promoted");
	end_well();
}

/* The same for a standby, while the primary is off too. */
void
scenario_admit_snapshot_of_standby(void)
{
	machine = lose_best_standby();
	node_crash_host(primary());
	expect(!ask_as(machine, true, LONG_MS), "the standby is not shut out");
	node_boot_host(machine);
	until(is_serving, 30000, "a failover without loss");
	end_well();
}

void
scenario_admit_other_site(void)
{
	site_world("ewn", DURABILITY_REQUIRED, true);
	run_ms(500);
	rebuild_in('e', N(3), false);
	run_ms(LONG_MS);
	expect(sim.truth->sync.count == 1 &&
		sim.truth->sync.names[0].member_id == N(2)->id,
	    "commits wait for the only other site");
	node_crash_host(N(2));
	expect(!machines_ask(N(2), 'e', false, LONG_MS),
	    "whose last standby stays there");
	end_well();
}

/* An autoscaling group replaces every machine by one with a new name. */
static void
roll_names(uint32_t has_sites)
{
	sim.options.hosts = 6;
	if (has_sites)
		site_world("ewn", DURABILITY_PREFERRED, false);
	else
		world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	run_ms(500);
	for (uint32_t i = 1; i <= 3 && !sim.failed; i++) {
		rebuild_in(N(i)->site[0], N(i + 3), false);
		run_ms(LONG_MS);
		machines_terminate(N(i));
		run_ms(5000);
	}
	until(is_serving, 30000, "writes on the new machines");
	if (!has_sites)
		until(machines_votes_have_moved, LONG_MS,
		    "three living voters");
}

void
scenario_admit_new_names(void)
{
	sweep(2, roll_names);
}

/* A voter that the primary cannot reach grants it no lease. */
void
scenario_admit_unreachable_voters(void)
{
	uint64_t epoch;

	sim.options.hosts = 4;
	begin(3, 0);
	epoch = epoch_now();
	rebuild(N(4), false);
	run_ms(10000);
	cut_link(primary(), N(4));
	for (uint32_t i = 1; i <= 3; i++)
		if (N(i) != primary() && N(i) != coordinator())
			node_crash_host(N(i));
	run_ms(LONG_MS);
	expect(!member_of_node(N(4))->voter && is_serving() &&
		epoch_now() == epoch,
	    "no vote moves beyond the reach of the primary");
	end_well();
}
