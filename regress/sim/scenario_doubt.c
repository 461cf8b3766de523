/*
 * scenario_doubt.c - somebody changes the files of stopped servers.  The sound
 * nodes win, no commit is lost, and nothing is overwritten from a node in doubt.
 */
#include "scenario.h"

static struct node *old, *first, *second;

static void
begin(int durability)
{
	world(3, durability, FAILOVER_WAIT_SEAL);
	run_ms(3500);
	old = primary();
	first = standby(0);
	second = standby(1);
}

static void
cut_power(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		node_crash_host(sim.nodes[i]);
}

static void
boot_all_but(const struct node *away)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != away && !sim.nodes[i]->host_up)
			node_boot_host(sim.nodes[i]);
}

static void
change(struct node *node, enum doubt_kind kind)
{
	node->doubt = (struct report_doubt){ .kind = kind,
		.id = 0xd0b70000 + node->index };
	node->is_outdated = kind != DOUBT_TOUCHED;
}

static bool
all_are_mended(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->doubt.kind != DOUBT_NONE)
			return false;
	return true;
}

static void
end_mended(void)
{
	until(all_are_mended, 60000, "the doubts end");
	expect(!old->is_outdated && !first->is_outdated && !second->is_outdated,
	    "every outdated node was compared");
	end_well();
}

static void
one_changed_at(uint32_t point)
{
	static const int modes[] = { DURABILITY_PREFERRED,
		DURABILITY_REQUIRED };
	struct node *changed;

	begin(modes[point % 2]);
	changed = point / 2 % 2 == 0 ? old : first;
	cut_power();
	change(changed, DOUBT_TOUCHED + point / 4);
	boot_all_but(NULL);
	until(is_serving, 30000, "a node serves");
	expect(primary() != changed, "which is a sound one");
	end_mended();
	expect(member_of_node(changed)->reclone_us == 0, "without a clone");
}

void
scenario_files_changed(void)
{
	sweep(12, one_changed_at);
}

/* pg_resetwal runs on the primary while its agent waits for a majority. */
void
scenario_changed_while_stopped(void)
{
	begin(DURABILITY_PREFERRED);
	cut_power();
	node_boot_host(old);
	run_ms(5000);
	change(old, DOUBT_RUN);
	run_ms(3000);
	expect(old->agent->server.files.doubt.kind == DOUBT_RUN,
	    "the waiting agent notices");
	boot_all_but(NULL);
	until(is_serving, 20000, "a node serves");
	expect(primary() != old, "which is another one");
	end_mended();
}

/* The sound node alone cannot prove that it has every commit. */
static void
two_changed_at(uint32_t point)
{
	begin(point % 2 == 0 ? DURABILITY_REQUIRED : DURABILITY_ASYNC);
	run_ms((int64_t)point * 130);
	cut_power();
	change(old, DOUBT_CHANGED);
	change(first, DOUBT_CHANGED);
	boot_all_but(NULL);
	until(is_serving, 40000, "a node serves");
	expect(primary() == second, "which is the sound one");
	expect(point % 2 != 0 || acknowledged_without(second) == 0,
	    "with every commit");
	end_mended();
}

void
scenario_two_changed(void)
{
	sweep(6, two_changed_at);
}

static void
sound_away_at(uint32_t point)
{
	begin(DURABILITY_REQUIRED);
	cut_power();
	change(old, DOUBT_CHANGED);
	if (point == 1)
		change(first, DOUBT_CHANGED);
	boot_all_but(second);
	run_ms(40000);
	expect(!is_serving() && old->doubt.kind != DOUBT_NONE,
	    "the cluster waits for the node that is away");
	boot_all_but(NULL);
	end_mended();
}

void
scenario_sound_node_away(void)
{
	sweep(2, sound_away_at);
}

/* The only sound node may not be promoted, which is no reason to use the others. */
void
scenario_sound_node_barred(void)
{
	begin(DURABILITY_REQUIRED);
	tag(second, TAG_NO_FAILOVER, 1);
	run_ms(1000);
	cut_power();
	change(old, DOUBT_CHANGED);
	change(first, DOUBT_CHANGED);
	boot_all_but(NULL);
	run_ms(40000);
	expect(!is_serving(), "the cluster waits");
	tag(second, TAG_NO_FAILOVER, 0);
	end_mended();
}

/* All volumes were moved.  At point 1, the primary's is an old one too. */
static void
all_changed_at(uint32_t point)
{
	uint32_t incarnation;

	begin(DURABILITY_REQUIRED);
	incarnation = member_of_node(first)->incarnation;
	cut_power();
	change(old, point == 0 ? DOUBT_TOUCHED : DOUBT_CHANGED);
	change(first, DOUBT_TOUCHED);
	change(second, DOUBT_TOUCHED);
	boot_all_but(NULL);
	until(is_serving, 40000, "a node serves");
	expect(!primary()->is_outdated, "which has the best files");
	end_mended();
	expect(point != 0 || member_of_node(first)->incarnation == incarnation,
	    "equal nodes are not overwritten");
}

void
scenario_all_changed(void)
{
	sweep(2, all_changed_at);
}

/* The sound node is away, and pg_resetwal has given the primary the most WAL. */
void
scenario_changed_loss_accepted(void)
{
	begin(DURABILITY_REQUIRED);
	cut_power();
	old->pgdisk.flushed = wal_append(old->pgdisk.flushed,
	    old->pgdisk.timeline, 50000000, 0, 0);
	change(old, DOUBT_RUN);
	change(first, DOUBT_TOUCHED);
	boot_all_but(second);
	run_ms(10000);
	order_lossy_failover();
	run_ms(20000);
	expect(primary() == first, "the least changed node takes over");
	boot_all_but(NULL);
	end_mended();
}

/* The primary was run by hand, with commits that no standby has. */
void
scenario_commits_by_hand(void)
{
	begin(DURABILITY_REQUIRED);
	cut_power();
	change(old, DOUBT_RUN);
	old->is_outdated = false;
	old->doubt.last_commit.value = wal_lsn(old->pgdisk.flushed) + 1;
	boot_all_but(NULL);
	run_ms(40000);
	expect(epoch_now() == 1 && !is_serving(), "the cluster waits");
	old->doubt.kind = DOUBT_NONE;
	end_well();
}

/*
 * A standby has WAL beyond the primary's.  That is no reason to distrust the
 * primary, but is kept for the operator.
 */
static void
standby_run_at(uint32_t point)
{
	uint64_t end;

	begin(DURABILITY_PREFERRED);
	sim.conflict_expected = true;
	cut_power();
	first->pgdisk.flushed = first->pgdisk.min_recovery =
	    wal_append(old->pgdisk.flushed, old->pgdisk.timeline, 50000000, 0,
		0);
	end = wal_lsn(first->pgdisk.flushed);
	change(first, DOUBT_RUN);
	if (point == 0)
		node_boot_host(first);
	else
		boot_all_but(first);
	run_ms(5000);
	boot_all_but(NULL);
	run_ms(30000);
	expect(is_serving() && epoch_now() == 1, "the primary goes on");
	expect(first->pg.run == PG_OFF && wal_lsn(first->pgdisk.flushed) == end,
	    "the standby is neither started nor overwritten");
}

void
scenario_standby_run_by_hand(void)
{
	sweep(2, standby_run_at);
}
