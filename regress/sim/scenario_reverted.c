/*
 * scenario_reverted.c - data directories that were reverted or replaced without
 * the cluster's knowledge.
 */
#include "scenario.h"

#include <string.h>

#include "snapshot.h"

/* Long enough for every agent to have stored the acknowledged position. */
#define STORED_MS 2500

static struct node *subject;

static void
power_off(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		node_crash_host(sim.nodes[i]);
	run_ms(200);
	net_heal();
}

static void
power_on_but(const struct node *left_off)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != left_off)
			node_boot_host(sim.nodes[i]);
}

static void
expect_no_primary(void)
{
	uint32_t i, step;

	for (step = 0; step < 200; step++) {
		run_ms(100);
		for (i = 0; i < sim.node_count; i++)
			expect(sim.nodes[i]->pg.run != PG_OPEN,
			    "no node is read-write");
	}
}

static bool
subject_has_more(void)
{
	return acknowledged_without(subject) > 0;
}

/* Waits for a commit that the given node does not have. */
static void
commit_without(struct node *node)
{
	subject = node;
	until(subject_has_more, 1000, "a commit that one standby lacks");
}

static bool
subject_is_kept(void)
{
	return subject->agent_up &&
	    wal_check_has_conflict(&subject->agent->server) &&
	    subject->pg.run == PG_RECOVERY && subject->pg.consistent &&
	    pg_upstream(&subject->pgdisk) == 0 &&
	    (!subject->pg.gated || subject->hba_rescues);
}

/*
 * Expects the node to stay readable and unchanged, and then orders a re-clone.
 */
static void
expect_kept(struct node *node)
{
	const uint32_t flushed = node->pgdisk.flushed;
	struct command clone = { .type = CMD_MEMBER_RECLONE };

	subject = node;
	until(subject_is_kept, 20000, "it runs without an upstream");
	sim.clients_rest = false;
	node_kill_agent(node);
	node_start_agent(node);
	run_ms(20000);
	expect(subject_is_kept() && node->pgdisk.flushed == flushed,
	    "its WAL stays as it is");
	expect(node->pg.refuses_members, "no standby can stream from it");
	clone.based_on = sim.truth->version;
	clone.u.reclone.id = node->id;
	propose(&clone);
}

/* ---- the primary ---- */

/*
 * Reverts the primary.  point selects the boot order, whether the data or the
 * whole machine is reverted, and the durability.
 */
static void
primary_reverted(uint32_t point)
{
	struct node *old;
	uint32_t i;

	world(3, point < 6 ? DURABILITY_PREFERRED : DURABILITY_REQUIRED,
	    FAILOVER_WAIT_SEAL);
	old = primary();
	snapshot_take(old);
	run_ms(STORED_MS);
	power_off();
	if (point / 3 % 2 == 0)
		snapshot_revert_data(old);
	else
		snapshot_revert_machine(old);
	for (i = 0; i < 3; i++) {
		node_boot_host(sim.nodes[(point + i) % 3]);
		run_ms(1000);
	}
	until(is_serving, 30000, "a primary");
	expect(primary() != old, "a standby has taken over");
	end_well();
}

void
scenario_primary_reverted(void)
{
	sweep(12, primary_reverted);
}

/*
 * The primary loses commits that the standbys have but no agent has recorded.
 */
void
scenario_primary_reverted_a_little(void)
{
	struct node *old;
	uint64_t acks;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	sim.clients_rest = true;
	run_ms(STORED_MS);
	snapshot_take(old);
	acks = sim.counts.acks;
	(void)pg_commit(old, false);
	while (!sim.failed && sim.counts.acks == acks && sim.now < 90 * SECOND)
		run_ms(1);
	power_off();
	snapshot_revert_data(old);
	sim.clients_rest = false;
	power_on_but(NULL);
	until(is_serving, 30000, "a primary");
	expect(primary() != old, "a standby has taken over");
	end_well();
}

/* While the standby is off, only the witness knows the primary was reverted. */
void
scenario_witness_remembers(void)
{
	struct node *old, *other;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	other = standby(0);
	snapshot_take(old);
	run_ms(STORED_MS);
	power_off();
	snapshot_revert_machine(old);
	power_on_but(other);
	expect_no_primary();
	node_boot_host(other);
	until(is_serving, 30000, "a primary");
	expect(primary() == other, "the standby has taken over");
	end_well();
}

/*
 * With async durability too, a standby takes over from a reverted primary if it
 * has all WAL that the agents know of.
 */
void
scenario_async_primary_reverted(void)
{
	struct node *old;

	world(3, DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
	old = primary();
	snapshot_take(old);
	run_ms(STORED_MS);
	sim.clients_rest = true;
	run_ms(500);
	power_off();
	snapshot_revert_data(old);
	sim.clients_rest = false;
	power_on_but(NULL);
	until(is_serving, 30000, "a primary");
	expect(acknowledged_without(primary()) == 0, "with every commit");
	end_well();
}

static void
promote_by_hand(struct pg_disk *disk)
{
	pg_add_history(disk, 7, 1, wal_lsn(disk->flushed));
	disk->timeline = disk->min_recovery_timeline = 7;
	disk->flushed = wal_append(disk->flushed, 7, 48, 0, 0);
	disk->min_recovery = disk->flushed;
}

/*
 * Appends at least one record, and more until the disk's WAL ends beyond lsn.
 */
static void
write_by_hand(struct pg_disk *disk, uint64_t lsn)
{
	do
		disk->flushed = wal_append(disk->flushed, disk->timeline, 120,
		    0, 0);
	while (wal_lsn(disk->flushed) < lsn);
	disk->min_recovery = disk->flushed;
	disk->min_recovery_timeline = disk->timeline;
}

/*
 * A backup was restored on the primary and run by hand.  It has more WAL than
 * any standby, on the cluster's timeline or on a new one; or it has just one
 * record of its own.
 */
static void
primary_replaced(uint32_t point)
{
	struct pg_disk *disk;
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	disk = &old->pgdisk;
	sim.conflict_expected = true;
	snapshot_take(old);
	run_ms(STORED_MS);
	power_off();
	snapshot_revert_data(old);
	if (point == 1)
		promote_by_hand(disk);
	write_by_hand(disk,
	    point == 2 ? 0 : wal_lsn(standby(0)->pgdisk.flushed) + 2400);
	power_on_but(NULL);
	until(is_serving, 30000, "a primary");
	expect(primary() != old, "a standby has taken over");
	expect_kept(old);
	end_well();
}

void
scenario_primary_replaced(void)
{
	sweep(3, primary_replaced);
}

/*
 * Powers off the primary, reverts its data and adds one WAL record by hand.
 * Returns the old primary as soon as the successor is read-write.
 */
static struct node *
replace_during_failover(struct node *successor, bool stopped_cleanly)
{
	struct node *old = primary();

	sim.conflict_expected = true;
	tag(successor, TAG_PRIORITY, 5);
	snapshot_take(old);
	run_ms(STORED_MS);
	sim.clients_rest = true;
	run_ms(500);
	node_crash_host(old);
	snapshot_revert_data(old);
	write_by_hand(&old->pgdisk, 0);
	if (stopped_cleanly) {
		old->pgdisk.shut_down = true;
		old->pgdisk.shutdown_lsn = wal_lsn(old->pgdisk.flushed);
	}
	while (!sim.failed && sim.now < 90 * SECOND &&
	    successor->pg.run != PG_OPEN)
		run_ms(1);
	return old;
}

/* The subject's PostgreSQL can reach the primary, but its agent cannot. */
static bool
passes_unless_between_agents(struct net_message *m)
{
	const uint32_t a = subject->index, b = primary()->index;

	return m->kind > NET_RESET ||
	    !((m->from == a && m->to == b) || (m->from == b && m->to == a));
}

enum {
	PRIMARY_UNAWARE, /* the new primary learns late that its epoch is open */
	PRIMARY_UNREACHABLE,
	OWN_AGENT_RESTARTS, /* the old primary's agent forgets the verdict */
	EARLY_WAYS
};

/* The replaced node could stream before the primary has compared its WAL. */
static void
replaced_asks_early(uint32_t way)
{
	struct node *old, *successor;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	successor = spare_standby();
	old = replace_during_failover(successor, way != OWN_AGENT_RESTARTS);
	subject = old;
	if (way == PRIMARY_UNREACHABLE)
		sim.script = passes_unless_between_agents;
	else
		deafen(successor);
	node_boot_host(old);
	until(is_open, 2000, "the epoch to open");
	run_ms(way == PRIMARY_UNREACHABLE ? 20000 : 200);
	sim.script = NULL;
	expect_kept(old);
	end_well();
}

void
scenario_replaced_asks_early(void)
{
	sweep(EARLY_WAYS, replaced_asks_early);
}

/*
 * The primary can no longer start read-write, because its epoch is sealed or it
 * has released its lease.  It is then reverted and run by hand until it has the
 * most WAL.  It boots before, with or after one standby.
 */
static void
deposed_replaced(uint32_t point)
{
	const uint32_t turn = point % 3;
	struct node *old, *other, *late;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	other = standby(0);
	late = standby(1);
	sim.conflict_expected = true;
	snapshot_take(old);
	run_ms(STORED_MS);
	if (point < 3) {
		node_crash_host(old);
		while (!sim.failed && sim.now < 90 * SECOND &&
		    state_phase(sim.truth) != REIGN_SEALING)
			run_ms(1);
	}
	power_off();
	snapshot_revert_data(old);
	power_on_but(late);
	expect_no_primary();
	node_crash_host(old);
	if (turn != 2)
		node_crash_host(other);
	write_by_hand(&old->pgdisk, wal_lsn(other->pgdisk.flushed) + 2400);
	node_boot_host(old);
	run_ms(turn == 0 ? 10000 : 1);
	if (turn != 2)
		node_boot_host(other);
	expect_no_primary();
	node_boot_host(late);
	until(is_serving, 30000, "a primary");
	expect(primary() != old, "a standby has taken over");
	expect_kept(old);
	end_well();
}

void
scenario_deposed_replaced(void)
{
	sweep(6, deposed_replaced);
}

/*
 * The standby is off, so only the timeline shows that the data were replaced.
 */
void
scenario_primary_on_another_timeline(void)
{
	struct node *old, *other;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	other = standby(0);
	sim.conflict_expected = true;
	snapshot_take(old);
	run_ms(STORED_MS);
	power_off();
	snapshot_revert_data(old);
	promote_by_hand(&old->pgdisk);
	power_on_but(other);
	expect_no_primary();
	node_boot_host(other);
	until(is_serving, 30000, "a primary");
	expect(primary() == other, "the standby has taken over");
	expect_kept(old);
	end_well();
}

/* The snapshot includes memory, so PostgreSQL resumes without being started. */
void
scenario_running_primary_reverted(void)
{
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	snapshot_take(old);
	run_ms(STORED_MS);
	sim.clients_rest = true;
	run_ms(500);
	sim.conflict_expected = true;
	node_kill_agent(old);
	snapshot_revert_data(old);
	old->wal_position[0] = '\0';
	old->pg.inserted = old->pg.written = old->pg.replayed =
	    old->pgdisk.flushed;
	memset(old->pg.senders, 0, sizeof(old->pg.senders));
	node_start_agent(old);
	run_ms(600);
	expect(old->pg.run != PG_OPEN, "it is stopped at once");
	sim.clients_rest = false;
	until(is_serving, 30000, "a primary");
	expect_kept(old);
	end_well();
}

/* ---- a synchronous standby ---- */

/*
 * A synchronous standby is reverted.  The other standby has reached every
 * stored position, but is missing the last commit.
 */
void
scenario_standby_reverted(void)
{
	struct node *old, *reverted;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	reverted = standby(0);
	snapshot_take(reverted);
	run_ms(STORED_MS);
	isolate(standby(1), true);
	commit_without(standby(1));
	power_off();
	snapshot_revert_data(reverted);
	power_on_but(old);
	expect_no_primary();
	node_boot_host(old);
	end_well();
}

/*
 * A reverted standby does not show its old data to readers before it streams.
 */
void
scenario_reverted_standby_is_closed(void)
{
	struct node *old, *reverted;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	reverted = standby(0);
	snapshot_take(reverted);
	run_ms(STORED_MS);
	power_off();
	snapshot_revert_data(reverted);
	node_boot_host(reverted);
	run_ms(10000);
	expect(reverted->pg.run == PG_RECOVERY && reverted->pg.gated,
	    "it runs, and clients stay out");
	node_boot_host(old);
	node_boot_host(standby(1));
	run_ms(15000);
	expect(reverted->pg.receiver == RECEIVER_STREAMING &&
		!reverted->pg.gated && !reverted->pg.portless,
	    "it streams, and lets clients in");
	end_well();
}

/*
 * A reverted standby recovers the WAL up to its stored position, which is less
 * than it had acknowledged.
 */
void
scenario_standby_half_restored(void)
{
	struct node *old, *reverted, *behind;
	const struct wal_check *check;

	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	old = primary();
	reverted = standby(0);
	behind = standby(1);
	snapshot_take(reverted);
	run_ms(STORED_MS);
	isolate(behind, true);
	commit_without(behind);
	node_crash_host(reverted);
	old->pg.senders[reverted->index].used = false;
	snapshot_revert_data(reverted);
	node_boot_host(reverted);
	check = &reverted->agent->server.wal;
	while (!sim.failed && sim.now < 90 * SECOND &&
	    reverted->pg.run != PG_RECOVERY)
		run_ms(1);
	expect(check->primary_flush.epoch != 0, "it has heard the primary");
	node_crash_host(old);
	reverted->pg.written = behind->pgdisk.flushed;
	pg_take_flushed(reverted, behind->pgdisk.flushed);
	node_kill_agent(reverted);
	node_start_agent(reverted);
	net_heal();
	expect_no_primary();
	node_boot_host(old);
	end_well();
}

/*
 * A standby's whole machine is reverted, and only the other standby's agent
 * remembers the acknowledged position.
 */
void
scenario_standby_machine_reverted(void)
{
	struct node *old, *reverted;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	reverted = standby(0);
	snapshot_take(reverted);
	hang_postgres(standby(1), 60000);
	run_ms(1500);
	power_off();
	snapshot_revert_machine(reverted);
	power_on_but(old);
	expect_no_primary();
	node_boot_host(old);
	end_well();
}

/* ---- several nodes ---- */

/* All data disks are reverted, and only the operator can accept the loss. */
void
scenario_all_reverted(void)
{
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	for (i = 0; i < 3; i++)
		snapshot_take(sim.nodes[i]);
	run_ms(STORED_MS);
	power_off();
	for (i = 0; i < 3; i++)
		snapshot_revert_data(sim.nodes[i]);
	power_on_but(NULL);
	expect_no_primary();
	order_lossy_failover();
	until(is_serving, 30000, "a primary");
	expect(state_reign(sim.truth)->lossy, "the loss is on record");
	end_well();
}

enum {
	SHORTER_WAL,
	LONGER_WAL,
	AFTER_SWITCHOVER,
	AFTER_CRASH,
	LATE_WAYS
};

static bool
has_next_epoch(void)
{
	return epoch_now() > 1 && is_open();
}

/*
 * The machines of the primary and of one standby are reverted together, so no
 * running node notices.  The other standby returns later with the lost commits.
 */
static void
late_standby(uint32_t way)
{
	struct node *old, *other, *late;
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	other = standby(0);
	late = standby(1);
	sim.conflict_expected = true;
	if (way == AFTER_CRASH)
		tag(other, TAG_NO_FAILOVER, 1);
	run_ms(500);
	snapshot_take(old);
	snapshot_take(other);
	run_ms(STORED_MS);
	power_off();
	snapshot_revert_machine(old);
	snapshot_revert_machine(other);
	for (i = 0; i < sim.commit_count; i++)
		sim.commits[i].lost_allowed = true;
	sim.clients_rest = way != LONGER_WAL;
	power_on_but(late);
	run_ms(20000);
	if (way == AFTER_SWITCHOVER)
		order_switchover(other->id);
	if (way == AFTER_CRASH) {
		kill_postgres(old);
		late->wal_position[0] = '\0';
	}
	if (way >= AFTER_SWITCHOVER)
		until(has_next_epoch, 20000, "a new epoch");
	node_boot_host(late);
	expect_kept(late);
	end_well();
}

void
scenario_late_standby(void)
{
	sweep(LATE_WAYS, late_standby);
}
