/*
 * scenario_upgrade.c - faults during a major upgrade and its rollback.  In the
 * end, all nodes run one version, and only a rollback has lost commits.
 */
#include "scenario.h"

#include <stdlib.h>

#include "model.h"
#include "model_archive.h"
#include "model_upgrade.h"

#define MAX_PAUSE_MS 20000
#define VICTIMS	     8	/* the agent or the host of four nodes */
#define MOMENTS	     18 /* at intervals of 100 ms */

static struct node *old, *follower, *kept;
static uint32_t max_pause_ms = MAX_PAUSE_MS;

static bool
has_job(void)
{
	return state_running_job(sim.truth, JOB_UPGRADE) != NULL;
}

static bool
is_decided(void)
{
	return !has_job() && is_serving();
}

static bool
is_upgraded(void)
{
	return sim.truth->pg_major == MODEL_NEW_MAJOR;
}

static bool
is_rolled_back(void)
{
	return !is_upgraded() && is_serving() && primary() == kept;
}

static bool
has_converted(void)
{
	return sim.truth->upgrade.progress.next.major != 0;
}

static bool
is_finished(void)
{
	return state_kept_member(sim.truth) == NULL;
}

static bool
has_archive(void)
{
	return lsn_is_known(sim.truth->archived.from) && is_settled();
}

static void
order(enum upgrade_change change)
{
	struct command c = { .type = CMD_UPGRADE,
		.based_on = sim.truth->version };

	c.u.upgrade = (struct upgrade_update){ .change = (uint8_t)change,
		.plan = { .major = MODEL_NEW_MAJOR,
		    .keep_id = kept != NULL ? kept->id : 0,
		    .max_pause_ms = max_pause_ms },
		.progress = sim.truth->upgrade.progress };
	if (change == UPGRADE_CANCEL)
		c.u.upgrade.progress.job_id =
		    state_running_job(sim.truth, JOB_UPGRADE)->id;
	propose(&c);
}

static void
propose_upgrade(void)
{
	struct command c = { .type = CMD_JOB_START };

	order(UPGRADE_PLAN);
	c.u.job = (struct job){ .kind = JOB_UPGRADE,
		.step = JOB_STEP_PREPARE,
		.member_id = primary()->id };
	propose(&c);
}

static void
order_upgrade(void)
{
	propose_upgrade();
	until(has_job, 5000, "the job of the upgrade");
}

static void
choose_roles(bool keeps)
{
	old = primary();
	follower = standby(0);
	kept = keeps ? standby(1) : NULL;
}

static void
begin_with(uint32_t nodes, int durability, bool keeps)
{
	world(nodes, durability, FAILOVER_WAIT_SEAL);
	model_archive_start();
	set_line("archive_command", "push %p");
	until(has_archive, 20000, "an archive");
	run_ms(200);
	choose_roles(keeps);
}

static void
begin(void)
{
	begin_with(3, DURABILITY_PREFERRED, true);
}

static void
upgrade_well(void)
{
	order_upgrade();
	until(is_decided, 30000, "the cluster serves again");
	expect(is_upgraded(), "on the new version");
}

/* Heals every fault, and finishes an upgrade that has succeeded. */
static void
ends_alike(void)
{
	net_heal();
	nemesis_end();
	until(is_decided, 120000, "the cluster serves again");
	run_ms(3000);
	if (!is_finished())
		order(UPGRADE_FINISH);
	until(is_finished, 5000, "the end of the upgrade");
	end_well();
	run_ms(3000);
	for (uint32_t i = 0; i < sim.node_count; i++)
		expect(model_upgrade_major(sim.nodes[i]) ==
			    sim.truth->pg_major &&
			model_upgrade_identifier(&sim.nodes[i]->pgdisk) ==
			    sim.truth->system_identifier &&
			model_upgrade(sim.nodes[i])->marker.phase ==
			    UPGRADING_NOT,
		    "every node has the cluster's version, and no marker");
	expect(model_archive_lacks(true) == 0, "the archive has all WAL");
}

/* Expects that the upgrade is abandoned, and that the next one succeeds. */
static void
is_abandoned(void)
{
	until(is_decided, 2LL * MAX_PAUSE_MS, "the cluster serves again");
	expect(!is_upgraded() && primary() == old,
	    "with its old version and primary");
	for (uint32_t i = 0; i < sim.node_count; i++) {
		model_upgrade(sim.nodes[i])->fails = UPGRADE_WORK_NONE;
		pg_set_replay(sim.nodes[i], false, 0);
	}
	model_archive.away = false;
	ends_alike();
	upgrade_well();
	ends_alike();
}

static void
succeeds(uint32_t point)
{
	static const int durabilities[] = { DURABILITY_PREFERRED,
		DURABILITY_REQUIRED, DURABILITY_ASYNC };

	begin_with(2 + point / 3, durabilities[point % 3], point >= 3);
	upgrade_well();
	expect(primary() == old && member_of_node(follower)->reclone == 0,
	    "with the same primary, and a standby that needs no copy");
	run_ms(2000);
	expect(kept == NULL ||
		(kept->pg.run == PG_OFF && kept->pgdisk.upgraded_in == 0 &&
		    !model_upgrade(kept)->control_renamed),
	    "the kept node is stopped, and has the old data");
	ends_alike();
}

void
scenario_upgrade_succeeds(void)
{
	sweep(9, succeeds);
}

static void
kill_victim(uint32_t point)
{
	struct node *leader = coordinator();
	struct node *const victims[] = { old, follower, kept,
		leader != NULL ? leader : old };

	run_ms((int64_t)(point / VICTIMS) * 100);
	if (point % 2 == 0)
		node_kill_agent(victims[point % VICTIMS / 2]);
	else
		node_crash_host(victims[point % VICTIMS / 2]);
	/* Some victims return at once, and others after the decision. */
	run_ms(point / VICTIMS % 2 == 0 ? 100 : 8000);
}

static void
interrupted(uint32_t point)
{
	begin();
	if (point / VICTIMS % 3 == 0)
		coordinate_from(old);
	order_upgrade();
	kill_victim(point);
	if (point % 2 == 1 && point / VICTIMS % 2 == 1)
		until(is_decided, 2LL * MAX_PAUSE_MS,
		    "the job ends without that host");
	ends_alike();
	if (is_upgraded())
		return;
	choose_roles(true);
	upgrade_well();
	ends_alike();
}

void
scenario_upgrade_interrupted(void)
{
	sweep(VICTIMS * MOMENTS, interrupted);
}

static void
work_fails(uint32_t point)
{
	static const enum upgrade_work works[] = { UPGRADE_WORK_PREPARE,
		UPGRADE_WORK_SETTLE, UPGRADE_WORK_CONVERT, UPGRADE_WORK_FETCH };

	begin();
	model_upgrade(works[point] == UPGRADE_WORK_CONVERT ? old : follower)
	    ->fails = works[point];
	order_upgrade();
	is_abandoned();
}

void
scenario_upgrade_work_fails(void)
{
	sweep(4, work_fails);
}

/* The standby has all WAL, but its tables do not have it yet. */
void
scenario_upgrade_standby_lags(void)
{
	begin();
	pg_set_replay(follower, false, 3 * SECOND);
	run_ms(500);
	max_pause_ms = 200000;
	upgrade_well();
	max_pause_ms = MAX_PAUSE_MS;
	ends_alike();
}

void
scenario_upgrade_awaits_replay(void)
{
	begin();
	pg_set_replay(kept, true, 0);
	run_ms(3000);
	order_upgrade();
	run_ms(3000);
	expect(has_job() && is_serving(),
	    "clients write while replay is awaited");
	pg_set_replay(kept, false, 0);
	until(is_decided, 30000, "the end of the job");
	expect(is_upgraded(), "on the new version");
	ends_alike();
}

void
scenario_upgrade_kept_lags(void)
{
	begin();
	order_upgrade();
	cut_link(old, kept);
	coordinate_from(follower);
	is_abandoned();
}

/* The entry of a slow coordinator arrives after the old primary's restart. */
void
scenario_upgrade_entry_too_late(void)
{
	begin();
	model_upgrade(follower)->fails = UPGRADE_WORK_FETCH;
	order_upgrade();
	until(has_converted, 10000, "the end of pg_upgrade");
	until(is_decided, 10000, "the old primary serves again");
	order(UPGRADE_TAKE);
	run_ms(1000);
	is_abandoned();
}

static bool
is_shutting_down(void)
{
	return old->pg.run == PG_CLOSING;
}

/* The job ends before the primary's shutdown does.  No failover follows. */
void
scenario_upgrade_stop_is_slow(void)
{
	begin();
	old->stop_slow = 2 * SECOND;
	order_upgrade();
	until(is_shutting_down, 10000, "the shutdown of the primary");
	order(UPGRADE_CANCEL);
	run_ms(1000);
	expect(!has_job() && is_shutting_down(), "the job has ended first");
	old->stop_slow = 0;
	run_ms(3000);
	is_abandoned();
}

void
scenario_upgrade_archive_away(void)
{
	begin();
	set_line("restore_command", "cp /archive/%f %p");
	model_archive.away = true;
	run_ms(300);
	order_upgrade();
	run_ms(MAX_PAUSE_MS / 2);
	expect(has_job(), "the upgrade waits for the archive");
	expect(!model_host(follower)->restores && !model_host(kept)->restores,
	    "no standby turns to the archive while the primary is stopped");
	is_abandoned();
}

/* PostgreSQL stops cleanly even if its archiver has left files behind. */
void
scenario_upgrade_archiver_dead(void)
{
	begin();
	model_archive.archiver_dead = true;
	run_ms(300);
	upgrade_well();
	model_archive.archiver_dead = false;
	ends_alike();
}

/* Only the operator may return to the old version. */
void
scenario_upgrade_ready_nodes_die(void)
{
	begin_with(3, DURABILITY_ASYNC, true);
	upgrade_well();
	run_ms(1000);
	expect(!member_of_node(kept)->has_data,
	    "no failover can choose the kept node");
	old->pgdisk.damaged = follower->pgdisk.damaged = true;
	kill_postgres(old);
	kill_postgres(follower);
	run_ms(20000);
	expect(kept->pg.run == PG_OFF && !is_serving(), "nobody takes over");
	order(UPGRADE_ROLL_BACK);
	until(is_rolled_back, 30000, "the kept node serves after the rollback");
	old->pgdisk.damaged = false;
	ends_alike();
}

/* The majority is lost too, so the rollback needs force-quorum first. */
void
scenario_upgrade_only_kept_is_left(void)
{
	begin();
	upgrade_well();
	run_ms(1000);
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != kept)
			node_crash_host(sim.nodes[i]);
	run_ms(10000);
	expect(consensus_force(kept), "the kept node goes on alone");
	run_ms(10000);
	expect(kept->pg.run == PG_OFF &&
		state_running_job(sim.truth, JOB_FAILOVER) == NULL,
	    "but no promotion of it is begun unasked");
	order(UPGRADE_ROLL_BACK);
	until(is_rolled_back, 30000, "it serves after the rollback");
}

/* A delayed standby takes no part.  It must not go on serving old rows. */
void
scenario_upgrade_node_away(void)
{
	struct node *away;

	begin_with(4, DURABILITY_PREFERRED, true);
	away = standby(2);
	tag(away, TAG_APPLY_DELAY, 60000);
	run_ms(3000);
	node_kill_agent(away);
	upgrade_well();
	node_start_agent(away);
	run_ms(15000);
	expect(away->pgdisk.upgraded_in != 0 && kept->pg.run == PG_OFF,
	    "no server of the old version is left running");
	tag(away, TAG_APPLY_DELAY, 0);
	ends_alike();
}

/* The primary is cut off with a standby, and commits until its lease ends. */
void
scenario_rollback_beside_primary(void)
{
	sim.never_holds = true;
	begin_with(5, DURABILITY_PREFERRED, true);
	set("lease", 8000);
	upgrade_well();
	coordinate_from(kept);
	run_ms(3000);
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != old && sim.nodes[i] != follower) {
			cut_link(old, sim.nodes[i]);
			cut_link(follower, sim.nodes[i]);
		}
	order(UPGRADE_ROLL_BACK);
	until(is_rolled_back, 30000, "the kept node serves");
	run_ms(5000);
	ends_alike();
}

static void
rollback_interrupted(uint32_t point)
{
	begin();
	upgrade_well();
	run_ms(1000);
	order(UPGRADE_ROLL_BACK);
	run_ms(50);
	expect(!is_upgraded(), "the rollback is agreed");
	kill_victim(point);
	ends_alike();
	choose_roles(true);
	upgrade_well();
	ends_alike();
}

void
scenario_rollback_interrupted(void)
{
	sweep(VICTIMS * 6, rollback_interrupted);
}

static void
rollback_with_slot(uint32_t point)
{
	begin();
	model_host(old)->has_slot_copy = model_host(kept)->has_slot_copy = true;
	upgrade_well();
	expect(model_host(old)->has_slot_copy, "the upgrade keeps the slot");
	run_ms(1000);
	order(UPGRADE_ROLL_BACK);
	run_ms(50);
	kill_victim(point);
	ends_alike();
	expect(!model_host(kept)->has_slot_copy, "the rollback drops the slot");
	model_host(kept)->has_slot_copy = true;
	node_crash_host(kept);
	end_well();
	expect(model_host(kept)->has_slot_copy, "a later slot is kept");
}

void
scenario_rollback_drops_slots(void)
{
	sweep(VICTIMS * 3, rollback_with_slot);
}

/* The command refuses an upgrade while a standby has yet to follow the last one. */
static bool
all_have_followed(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (model_upgrade_identifier(&sim.nodes[i]->pgdisk) !=
		    sim.truth->system_identifier)
			return false;
	return true;
}

/* The operator upgrades, rolls back and finishes, whatever else is broken. */
static void
act_as_operator(void)
{
	if (coordinator() == NULL || has_job() || !is_open())
		return;
	if (!is_finished())
		order(is_upgraded() ? UPGRADE_ROLL_BACK : UPGRADE_FINISH);
	else if (all_have_followed()) {
		choose_roles(true);
		propose_upgrade();
	}
}

static void
under_faults(uint32_t point)
{
	const struct sim_options options = { .seed = point + 1,
		.verbose = sim.options.verbose,
		.quick = true,
		.plain = true };

	sim_reset(&options);
	begin_with(3 + point % 2, (int)(point / 2 % 3), true);
	sim.calm = false;
	nemesis_start();
	for (int i = 0; i < 40 && !sim.failed; i++) {
		run_ms(sim_between(200, 3000));
		act_as_operator();
	}
	ends_alike();
}

/* SIM_UPGRADE_SEEDS sets the number of runs, for a long sweep. */
void
scenario_upgrade_under_faults(void)
{
	const char *seeds = getenv("SIM_UPGRADE_SEEDS");

	sweep(seeds != NULL ? (uint32_t)strtoul(seeds, NULL, 10) : 12,
	    under_faults);
}
