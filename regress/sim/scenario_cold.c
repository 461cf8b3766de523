/*
 * scenario_cold.c - everything is off and comes back in every order: nobody
 * is primary by being first.
 */
#include "scenario.h"

static const uint8_t orders[6][3] = { { 0, 1, 2 }, { 0, 2, 1 }, { 1, 0, 2 },
	{ 1, 2, 0 }, { 2, 0, 1 }, { 2, 1, 0 } };

static void
power_off(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		node_crash_host(sim.nodes[i]);
	run_ms(200);
}

static void
power_on(const uint8_t *order, uint32_t count)
{
	uint32_t i;

	for (i = 0; i < count; i++) {
		node_boot_host(sim.nodes[order[i]]);
		run_ms(1000);
	}
}

static void
reboot_whole(uint32_t point)
{
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	power_off();
	power_on(orders[point], 3);
	until(is_settled, 40000, "a whole cluster after a reboot");
	end_well();
	expect(orders[point][2] == old->index || primary() == old,
	    "the old primary has its reign back");
}

void
scenario_reboot_whole(void)
{
	sweep(6, reboot_whole);
}

/* A seal is open: it is carried through by those who come back. */
static void
reboot_sealed(uint32_t point)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	order_failover(0);
	until(is_sealing, 2000, "a seal");
	run_ms(point / 6 * 4);
	power_off();
	power_on(orders[point % 6], 3);
	until(is_settled, 40000, "a whole cluster after a reboot");
	expect(epoch_now() >= 2, "the seal was carried through");
	end_well();
}

void
scenario_reboot_sealed(void)
{
	sweep(60, reboot_sealed);
}

/* A promotion was never confirmed. */
static void
reboot_promoting(uint32_t point)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	kill_postgres(primary());
	until(is_promoting, 3000, "a promotion");
	run_ms(point / 6 * 4);
	power_off();
	power_on(orders[point % 6], 3);
	until(is_settled, 40000, "a whole cluster after a reboot");
	expect(epoch_now() >= 2, "somebody was promoted");
	end_well();
}

void
scenario_reboot_promoting(void)
{
	sweep(90, reboot_promoting);
}

/* One does not come back, with and without an open seal. */
static void
reboot_two(uint32_t point)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	if (point >= 6) {
		order_failover(0);
		until(is_sealing, 2000, "a seal");
		run_ms(point / 6 * 4 - 4);
	}
	power_off();
	power_on(orders[point % 6], 2);
	until(is_serving, 30000, "two of three serve");
	node_boot_host(sim.nodes[orders[point % 6][2]]);
	until(is_settled, 40000, "a whole cluster");
	end_well();
}

void
scenario_reboot_one_missing(void)
{
	sweep(48, reboot_two);
}

/*
 * The primary's host is back, the disk with its data is not: its agent has the
 * lease and nothing to start, and the others have it all.
 */
static void
reboot_without(uint32_t point)
{
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	power_off();
	pg_no_data(&old->pgdisk);
	power_on(orders[point], 3);
	until(is_serving, 20000, "somebody else is primary");
	expect(primary() != old, "of those that have the data");
	end_well();
}

void
scenario_reboot_without_data(void)
{
	sweep(6, reboot_without);
}
