/*
 * scenario_copy.c - a rewind must never destroy the last usable copy of an
 * acknowledged commit.
 *
 * In these scenarios a former primary returns and is rewound, and its source is
 * lost permanently.
 */
#include "scenario.h"

#include "../../src/execute/rejoin_internal.h"

static struct node *lost, *other;

/* Gives the node WAL that no other node has, so that it must be rewound. */
static void
diverge(struct node *node)
{
	struct pg_disk *disk = &node->pgdisk;

	disk->flushed = wal_append(disk->flushed,
	    wal_get(disk->flushed)->timeline, 5000000, 0, epoch_now());
	disk->shut_down = false;
}

/* Crashes the primary's host and waits until another node is the primary. */
static struct node *
lose_primary(void)
{
	struct node *node = primary();
	uint64_t epoch = epoch_now();

	node_crash_host(node);
	run_ms(5000);
	expect(epoch_now() > epoch && is_open(), "a failover");
	diverge(node);
	return node;
}

/*
 * Returns true if the current primary has every commit that the former primary
 * acknowledged.
 */
static bool
has_all_of(const struct node *former)
{
	uint32_t i;

	for (i = 0; i < sim.commit_count; i++)
		if (sim.commits[i].acked_at != 0 &&
		    sim.commits[i].node == former->index &&
		    sim.commits[i].epoch == 1 &&
		    !wal_contains(primary()->pgdisk.flushed,
			sim.commits[i].wal))
			return false;
	return true;
}

static bool
is_being_rewound(void)
{
	return lost->rewind_marker;
}

static bool
leads_again(void)
{
	return is_open() && primary() == lost && lost->pg.run == PG_OPEN;
}

/* The only other copy is lost permanently at the given point of the rewind. */
static void
one_of_two(uint32_t point)
{
	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	run_ms(300);
	lost = lose_primary();
	node_boot_host(lost);
	until(is_being_rewound, 20000, "a rewind");
	run_ms(100 * (int64_t)point);
	node_crash_host(primary());
	run_ms(4000);
	if (epoch_now() == 2)
		order_lossy_failover();
	until(leads_again, 40000, "what is left takes over");
	expect(has_all_of(lost), "with all that it had acknowledged");
	end_well();
}

void
scenario_copy_of_two(void)
{
	sweep(12, one_of_two);
}

static bool
is_led_anew(void)
{
	return epoch_now() == 4 && is_open();
}

static bool
waits_or_is_rewound(void)
{
	return lost->agent->server.execute->rejoin->plan == REJOIN_REWIND ||
	    other->agent->server.execute->rejoin->plan == REJOIN_REWIND;
}

/* Both former primaries return at the same time, and their source is lost. */
static void
two_of_three(uint32_t point)
{
	until(waits_or_is_rewound, 20000, "both are back, to be rewound");
	run_ms(100 * (int64_t)point);
	node_crash_host(primary());
	until(is_led_anew, 40000, "one of the two can prove that it has all");
	end_well();
}

static void
lose_two(void)
{
	world_with(5, 2, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	run_ms(300);
	lost = lose_primary();
	other = lose_primary();
	node_boot_host(lost);
	node_boot_host(other);
}

static void
two_staged(uint32_t point)
{
	lose_two();
	two_of_three(point);
}

void
scenario_copies_of_three(void)
{
	sweep(20, two_staged);
}

static bool
is_to_be_rewound(void)
{
	return lost->agent->server.execute->rejoin->plan == REJOIN_REWIND;
}

/*
 * Older releases rewind in place, so an interrupted rewind leaves no usable
 * data.
 */
static void
two_in_place(uint32_t point)
{
	lose_two();
	lost->rewinds_in_place = other->rewinds_in_place = true;
	/*
	 * In half of the runs, one server hangs when it is told to stop, so
	 * that the node with more WAL stops first.
	 */
	if (point % 2 == 1) {
		until(is_to_be_rewound, 20000, "the first is to be rewound");
		hang_postgres(lost, 300);
	}
	two_of_three(point);
}

void
scenario_copies_in_place(void)
{
	sweep(20, two_in_place);
}

/*
 * In a cluster of three, one former primary is being rewound when the other
 * returns.  The first was present, with diverged WAL, when their source was
 * promoted.
 */
static void
one_by_one(uint32_t point)
{
	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	run_ms(300);
	lost = lose_primary();
	other = primary();
	node_boot_host(lost);
	until(is_to_be_rewound, 20000, "the first one is to be rewound");
	node_crash_host(other);
	diverge(other);
	until(is_being_rewound, 20000, "it is, to the third one");
	run_ms(50 * (int64_t)point);
	node_boot_host(other);
	run_ms(100);
	node_crash_host(primary());
	until(is_led_anew, 40000, "one of the two can prove that it has all");
	end_well();
}

void
scenario_copies_required(void)
{
	sweep(20, one_by_one);
}
