/*
 * scenario_admit.c - machines without state come with the join secret.
 *
 * The proof and the certificate are left out.  The real rule judges each machine
 * on the coordinator, and the real agents do the rest.
 */
#include "scenario.h"

#include <stdio.h>
#include <string.h>

#include "core/admit_rule.h"
#include "model_archive.h"
#include "scenario_site.h"

#define ASK_MS	500
#define LONG_MS (ADMIT_SILENCE_MS + 10000)

static struct node *machine;

static void
begin(uint32_t nodes, uint32_t witnesses)
{
	world_with(nodes, witnesses, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	propose(&(struct command){
	    .type = CMD_LEVEL, .u.level = LEVEL_RECOVERY });
	run_ms(500);
}

/* A machine asks under the node's name.  Returns true once it has been admitted. */
static bool
ask_as(const struct node *node, bool with_data, int64_t limit_ms)
{
	struct applicant applicant = { .member.has_data = node->has_data,
		.is_empty = !with_data,
		.system_identifier = with_data ? sim.truth->system_identifier :
						 0 };
	struct member *new = &applicant.member;
	const uint64_t key = sim_random();
	struct admit_ruling ruling;
	struct decide_input in;

	memcpy(new->name, node->name, sizeof(node->name));
	memcpy(new->address, node->address, sizeof(node->address));
	memcpy(new->key_hash, &key, sizeof(key));
	if (node->has_data)
		snprintf(new->pg_address, sizeof(new->pg_address),
		    "10.0.0.%u:5432", node->index + 1);
	for (; limit_ms > 0 && !sim.failed; limit_ms -= ASK_MS) {
		if (coordinator() != NULL) {
			coordinator_input(&coordinator()->agent->coordinator,
			    &in);
			if (admit_judge(&in, &applicant, &ruling) < ADMIT_WAIT)
				propose(&ruling.command);
		}
		run_ms(ASK_MS);
		if (member_of_node(node) != NULL &&
		    state_key_is_known(member_of_node(node), new->key_hash))
			return true;
	}
	return false;
}

static void
rebuild(struct node *node, bool with_data)
{
	machine = node;
	node_crash_host(node);
	member_wipe(node, !with_data, true);
	memset(node->wal_position, 0, sizeof(node->wal_position));
	memset(node->member_hosts, 0, sizeof(node->member_hosts));
	expect(ask_as(node, with_data, LONG_MS), "the machine is admitted");
	if (sim.failed)
		return;
	memcpy(node->key_hash, member_of_node(node)->key_hash, KEY_HASH_LEN);
	node->installed = true;
	node_boot_host(node);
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
	propose(&(struct command){
	    .type = CMD_LEVEL, .u.level = LEVEL_RECOVERY });
	run_ms(500);
	site_power_off('e');
	site_power_off('w');
	site_power_on('e');
	expect(!ask_as(N(3), true, LONG_MS), "an awaited member stays");
	site_power_on('w');
	end_whole();
}
