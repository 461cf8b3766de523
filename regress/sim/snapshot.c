/*
 * snapshot.c - disks and machines that are reverted to an earlier moment.
 */
#include "snapshot.h"

#include <string.h>

static struct snapshot {
	struct pg_disk data;
	char wal_position[WAL_MEMORY_TEXT_MAX];
	uint32_t incarnation;
	bool planned; /* snapshot_strike() has scheduled a revert */
	/* end of the WAL before the revert; 0 = not reverted */
	uint64_t lost_lsn;
} snapshots[NODES_MAX];

void
snapshot_reset(void)
{
	memset(snapshots, 0, sizeof(snapshots));
}

void
snapshot_take(struct node *node)
{
	struct snapshot *snapshot = &snapshots[node->index];

	snapshot->data = node->pgdisk;
	if (node->pg.run != PG_OFF && node->pg.run != PG_BOOTING)
		snapshot->data.shut_down = false;
	memcpy(snapshot->wal_position, node->wal_position,
	    sizeof(node->wal_position));
	if (!snapshot->planned)
		store_model_back_up(node);
	sim_say(node, "a snapshot is taken, with WAL up to %llu",
	    (unsigned long long)wal_lsn(node->pgdisk.flushed));
}

void
snapshot_revert_data(struct node *node)
{
	struct snapshot *snapshot = &snapshots[node->index];

	sim_say(node, "its data go back from %llu to %llu",
	    (unsigned long long)wal_lsn(node->pgdisk.flushed),
	    (unsigned long long)wal_lsn(snapshot->data.flushed));
	snapshot->lost_lsn = wal_lsn(node->pgdisk.flushed);
	node->pgdisk = snapshot->data;
	node->rewound_at = sim.now;
	node->was_reverted = true;
	sim.counts.reverted++;
}

void
snapshot_revert_machine(struct node *node)
{
	snapshot_revert_data(node);
	memcpy(node->wal_position, snapshots[node->index].wal_position,
	    sizeof(node->wal_position));
	store_model_roll_back(node);
}

bool
snapshot_is_felt(void)
{
	bool felt = false;
	uint32_t i;

	for (i = 0; i < sim.node_count; i++) {
		const struct node *node = sim.nodes[i];

		if (node->pg.receiver == RECEIVER_STREAMING &&
		    wal_lsn(node->pgdisk.flushed) > snapshots[i].lost_lsn)
			snapshots[i].lost_lsn = 0;
		felt = felt || snapshots[i].lost_lsn != 0;
	}
	return felt;
}

/* ---- the fault of the random runs ---- */

static bool
is_plain_copy(const struct node *node)
{
	return member_of_node(node) != NULL && node->pgdisk.exists &&
	    !node->pgdisk.broken && !node->rewind_marker &&
	    !node->clone_marker && !node->stage.exists;
}

/*
 * Returns true if all synchronous standbys are still members.  A standby that
 * has left may have had the only other copy of a commit.
 */
static bool
are_listed_members(void)
{
	const struct sync_list *list = &sim.truth->sync;
	uint32_t i;

	for (i = 0; i < list->count; i++)
		if (state_member(sim.truth, list->names[i].member_id) == NULL)
			return false;
	return true;
}

/*
 * Returns true if failover(7) promises that this revert is survived: another
 * node has the acknowledged commits, and the snapshot is older than the
 * position in the node's state directory.
 */
static bool
may_revert(const struct node *node)
{
	const struct snapshot *snapshot = &snapshots[node->index];
	struct wal_memory memory;

	return is_plain_copy(node) && member_may_wipe(node, true) &&
	    are_listed_members() &&
	    member_of_node(node)->incarnation == snapshot->incarnation &&
	    wal_memory_parse(node->wal_position, &memory) == 0 &&
	    memory.incarnation == snapshot->incarnation &&
	    memory.own.position.lsn.value > wal_lsn(snapshot->data.flushed);
}

static void
boots(struct sim_event *event)
{
	if (!sim.operator_left)
		node_boot_host(event->node);
}

static void
reverts(struct sim_event *event)
{
	struct node *node = event->node;
	const bool all = sim_chance(500);
	uint32_t i;

	if (sim.calm)
		return;
	if (!may_revert(node)) {
		sim_plan(SECOND / 2, reverts, node, LAYER_WORLD);
		return;
	}
	for (i = 0; i < sim.node_count; i++) {
		if (!all && sim.nodes[i] != node)
			continue;
		node_crash_host(sim.nodes[i]);
		sim_plan(sim_between(SECOND / 4, 5 * SECOND), boots,
		    sim.nodes[i], LAYER_WORLD);
	}
	snapshot_revert_data(node);
	snapshots[node->index].planned = false;
}

void
snapshot_strike(struct node *node)
{
	struct snapshot *snapshot = &snapshots[node->index];

	if (snapshot->planned || !is_plain_copy(node))
		return;
	snapshot->planned = true;
	snapshot->incarnation = member_of_node(node)->incarnation;
	snapshot_take(node);
	sim_plan(sim_between(SECOND, 8 * SECOND), reverts, node, LAYER_WORLD);
}
