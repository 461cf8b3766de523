/*
 * scenario_replace.c - a node is lost during an upgrade, a rollback, its end or a
 * restore.  The advice of `status` must lead to a cluster that serves.
 */
#include "scenario.h"

#include <stdlib.h>

#include "database_orders.h"
#include "model_archive.h"
#include "model_upgrade.h"

enum operation {
	UPGRADES,
	ROLLS_BACK,
	FINISHES,
	RESTORES,
	OPERATIONS
};
enum mishap {
	DIES,
	LOSES_DATA,
	LOSES_PROGRAMS,
	IS_REMOVED,
	IS_MAINTAINED,
	MISHAPS
};

#define VICTIM_SETS  6 /* one or two of the three data nodes */
#define MOMENTS	     12
#define DURABILITIES 3
#define POINTS	     (OPERATIONS * MISHAPS * VICTIM_SETS * MOMENTS * DURABILITIES)
#define POINT_STEP   1013 /* It has no factor in common with POINTS. */

/* The last one is kept, or has the restored copy. */
static struct node *old, *follower, *chosen;

static bool
is_quiet(void)
{
	return state_running_job(sim.truth, 0) == NULL && is_serving();
}

static bool
has_archive(void)
{
	return lsn_is_known(sim.truth->archived.from) && is_settled();
}

static bool
has_gone_back(void)
{
	return sim.truth->upgrade.went_back;
}

static bool
is_chosen_open(void)
{
	return is_open() && primary() == chosen;
}

/* Two witnesses keep the majority when two data nodes are lost. */
static void
prepare(enum operation operation, int durability)
{
	world_with(5, 2, durability, FAILOVER_WAIT_SEAL);
	model_archive_start();
	set_line("archive_command", "push %p");
	until(has_archive, 20000, "an archive");
	run_ms(200);
	old = primary();
	follower = standby(0);
	chosen = standby(1);
	if (operation == UPGRADES)
		return;
	expect(operation == RESTORES ? order_restore_begin(chosen) :
				       order_upgrade_start(chosen->name),
	    "the first command is accepted");
	run_ms(1000);
	until(is_quiet, 30000, "its end");
	run_ms(1000);
}

static void
remove_member(uint32_t id)
{
	propose(&(struct command){
	    .type = CMD_MEMBER_REMOVE, .u.member_id = id });
}

/* A commit that only lost disks had is no fault of a command. */
static void
forget_commits_of(const struct node *node)
{
	for (uint32_t i = 0; i < sim.commit_count; i++) {
		bool is_elsewhere = false;

		for (uint32_t j = 0; j < sim.node_count; j++)
			is_elsewhere |= sim.nodes[j] != node &&
			    sim.nodes[j]->pgdisk.exists &&
			    wal_contains(sim.nodes[j]->pgdisk.flushed,
				sim.commits[i].wal);
		sim.commits[i].lost_allowed |= !is_elsewhere;
	}
}

static void
strike(struct node *node, enum mishap mishap)
{
	sim_say(node, "has mishap %d", (int)mishap);
	if (mishap == IS_REMOVED)
		remove_member(node->id);
	else if (mishap == IS_MAINTAINED)
		propose(&(struct command){ .type = CMD_MEMBER_MAINTENANCE,
		    .u.maintenance = { node->id,
			node->world.wall_us(&node->world) + 20000000 } });
	else
		node_crash_host(node);
	if (mishap == LOSES_DATA) {
		forget_commits_of(node);
		pg_no_data(&node->pgdisk);
		node->rewound_at = sim.now;
		node->stage.exists = model_host(node)->copy.exists = false;
	}
	if (mishap == LOSES_PROGRAMS)
		model_upgrade(node)->lost_major = model_upgrade_major(node);
	if (mishap == LOSES_DATA || mishap == LOSES_PROGRAMS)
		node_boot_host(node);
}

static bool
is_usable(const struct node *node)
{
	return node->host_up && member_of_node(node) != NULL &&
	    !member_of_node(node)->leaving &&
	    model_upgrade(node)->lost_major != model_upgrade_major(node) &&
	    model_upgrade(node)->lost_major != sim.truth->pg_major;
}

/* Returns true if every usable node is the primary or streams from it. */
static bool
is_recovered(void)
{
	if (!is_open() || primary()->pg.run != PG_OPEN ||
	    state_running_job(sim.truth, 0) != NULL)
		return false;
	for (uint32_t i = 0; i < sim.node_count; i++) {
		const struct node *node = sim.nodes[i];

		if (node->has_data && node != primary() && is_usable(node) &&
		    (node->pg.receiver != RECEIVER_STREAMING ||
			member_of_node(node)->reclone != 0))
			return false;
	}
	return true;
}

static bool
has_data_left(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (is_usable(sim.nodes[i]) &&
		    (sim.nodes[i]->stage.exists ||
			(sim.nodes[i]->pgdisk.exists &&
			    !sim.nodes[i]->pgdisk.broken)))
			return true;
	return false;
}

static void
promote_with_loss(void)
{
	propose(&(struct command){ .type = CMD_JOB_START,
	    .u.job = { .kind = JOB_FAILOVER,
		.step = JOB_STEP_SEAL,
		.accept_data_loss = true } });
}

/* Returns true if only the promotion rule stands in the way, as in any failover. */
static bool
is_unproven(void)
{
	struct decide_input in;
	struct trace trace;

	if (coordinator() == NULL || primary()->pg.run == PG_OPEN)
		return false;
	coordinator_input(&coordinator()->agent->coordinator, &in);
	trace_reset(&trace);
	return decide_dry_run(&in, 0, false, &trace) == 0 &&
	    decide_dry_run(&in, 0, true, &trace) != 0;
}

static void
follow_advice(void)
{
	struct database_advice advice;

	for (int i = 0; i < 40 && !sim.failed; i++) {
		run_ms(5000);
		if (is_recovered()) {
			check_end();
			return;
		}
		switch (order_advised(&advice)) {
		case ADVICE_FINISH:
			(void)order_upgrade_finish();
			break;
		case ADVICE_REMOVE:
			remove_member(advice.member->id);
			break;
		case ADVICE_ROLL_BACK:
			(void)order_upgrade_rollback();
			break;
		case ADVICE_PROMOTE:
			promote_with_loss();
			break;
		case ADVICE_NONE:
			if (!has_data_left())
				return;
			if (is_unproven())
				promote_with_loss();
		}
	}
	if (!sim.failed)
		check_say_sick();
}

static uint32_t
take_digit(uint32_t *number, uint32_t base)
{
	const uint32_t digit = *number % base;

	*number /= base;
	return digit;
}

static void
node_is_lost(uint32_t point)
{
	uint32_t rest = point * POINT_STEP % POINTS;
	const enum operation operation = take_digit(&rest, OPERATIONS);
	const enum mishap mishap = take_digit(&rest, MISHAPS);
	const uint32_t victims = take_digit(&rest, VICTIM_SETS) + 1;
	const int64_t moment = take_digit(&rest, MOMENTS);

	prepare(operation, (int)rest);
	expect(operation == UPGRADES	? order_upgrade_start(chosen->name) :
		operation == ROLLS_BACK ? order_upgrade_rollback() :
		operation == FINISHES	? order_upgrade_finish() :
					  order_restore_accept(false),
	    "the command is accepted");
	run_ms(moment * 150);
	for (uint32_t i = 0; i < 3; i++)
		if (victims & 1U << i)
			strike(i == 0  ? old :
				i == 1 ? follower :
					 chosen,
			    mishap);
	follow_advice();
}

/* SIM_UPGRADE_SEEDS=4320 tries every combination. */
void
scenario_replace_loses_nodes(void)
{
	const char *seeds = getenv("SIM_UPGRADE_SEEDS");

	sweep(seeds != NULL ? (uint32_t)strtoul(seeds, NULL, 10) : 60,
	    node_is_lost);
}

/* The kept node's last report does not show the loss yet. */
void
scenario_rollback_node_unusable(void)
{
	prepare(ROLLS_BACK, DURABILITY_PREFERRED);
	pg_no_data(&chosen->pgdisk);
	expect(order_upgrade_rollback(), "the rollback begins");
	run_ms(3000);
	expect(!has_gone_back() && is_quiet() && primary() == old,
	    "it is abandoned");
	expect(!order_upgrade_rollback(), "and refused from then on");
	follow_advice();
	end_well();
}

void
scenario_rollback_is_undone(void)
{
	uint32_t last;

	prepare(ROLLS_BACK, DURABILITY_REQUIRED);
	chosen->pgdisk.damaged = true;
	expect(order_upgrade_rollback(), "the rollback begins");
	until(has_gone_back, 5000, "its point of no return");
	expect(old->pgdisk.shut_down,
	    "the primary has stopped cleanly, and so archived its WAL");
	last = old->pgdisk.flushed;
	run_ms(2000);
	expect(!order_upgrade_rollback(),
	    "repeating the command does not undo it yet");
	follow_advice();
	expect(sim.truth->pg_major == MODEL_NEW_MAJOR &&
		wal_contains(primary()->pgdisk.flushed, last),
	    "the newer version is back with every commit");
	end_well();
}

void
scenario_finish_without_primary(void)
{
	prepare(FINISHES, DURABILITY_PREFERRED);
	strike(old, DIES);
	strike(follower, DIES);
	run_ms(10000);
	expect(!order_upgrade_finish(), "the last data is not given up");
	follow_advice();
	expect(is_chosen_open(), "the kept node serves");
}

static void
restored_node_dies(uint32_t durability)
{
	struct database_advice advice;

	prepare(RESTORES, (int)durability);
	model_host(old)->copies_break = model_host(follower)->copies_break =
	    true;
	expect(order_restore_accept(false), "the copy is accepted");
	until(is_chosen_open, 10000, "its promotion");
	run_ms(1000);
	strike(chosen, DIES);
	model_host(old)->copies_break = model_host(follower)->copies_break =
	    false;
	run_ms(40000);
	expect(primary() == chosen,
	    "the previous database does not return unasked");
	expect(order_advised(&advice) == ADVICE_PROMOTE,
	    "a promotion is advised");
	follow_advice();
	expect(is_serving(), "the cluster serves again");
}

void
scenario_restored_node_dies(void)
{
	sweep(DURABILITIES, restored_node_dies);
}

void
scenario_restored_node_barred(void)
{
	prepare(RESTORES, DURABILITY_PREFERRED);
	expect(order_restore_accept(false), "the copy is accepted");
	tag(chosen, TAG_NO_FAILOVER, 1);
	run_ms(5000);
	expect(sim.truth->restore.epoch == 0 && is_quiet(),
	    "the primary goes on");
}
