/*
 * scenario_corruption.c - a node with corrupt pages is the last to be promoted or
 * copied, and a primary with another collation is remembered.
 */
#include "scenario.h"

#include "core/corruption.h"

static struct node *wanted;

static bool
is_serving_second(void)
{
	return epoch_now() >= 2 && is_serving();
}

static bool
is_led_by_wanted(void)
{
	return is_serving() && primary() == wanted;
}

static void
switch_to(struct node *node)
{
	wanted = node;
	order_switchover(node->id);
	until(is_led_by_wanted, 20000, "the switchover");
	run_ms(8000);
}

/* At point 1 only the corrupt standby has all commits; at 2 both are corrupt. */
static void
fail_over_at(uint32_t point)
{
	struct node *old, *corrupt, *other;

	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	old = primary();
	corrupt = standby(0);
	other = standby(1);
	corrupt->has_corrupt_pages = true;
	other->has_corrupt_pages = point == 2;
	sim.clients_rest = point == 0;
	run_ms(2000);
	if (point == 1) {
		cut_link(old, other);
		run_ms(500);
		expect(acknowledged_without(other) > 0,
		    "the sound one is behind");
	}
	node_crash_host(old);
	sim.clients_rest = false;
	until(is_serving_second, 20000, "a second epoch");
	expect(point == 2 || primary() == other, "the sound standby leads");
	expect(acknowledged_without(primary()) == 0, "and has every commit");
	end_well();
}

void
scenario_corrupt_standby(void)
{
	sweep(3, fail_over_at);
}

void
scenario_corrupt_primary(void)
{
	struct node *broken, *sound;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	broken = standby(0);
	sound = standby(1);
	primary()->has_corrupt_pages = true;
	run_ms(1000);
	broken->damage = DAMAGE_REMOVED;
	run_ms(30000);
	expect(broken->damage == DAMAGE_REMOVED, "the primary is not copied");
	switch_to(sound);
	run_ms(20000);
	expect(broken->damage == DAMAGE_NONE, "but its successor is");
	end_well();
}

static uint8_t
lost_on_all(void)
{
	return primary()->lost_pages & standby(0)->lost_pages &
	    standby(1)->lost_pages;
}

static bool
has_all_pages(void)
{
	return is_serving() && primary()->lost_pages == 0 &&
	    standby(0)->lost_pages == 0 && standby(1)->lost_pages == 0;
}

/*
 * The primary has lost a page, and at point 0 every node notices at once.  At 1,
 * only the standby that has it knows of its own damage, at first.  At 2, every node
 * is corrupt, and that standby needs a clone.  At 3, no standby has the page.
 */
static void
lose_pages_at(uint32_t point)
{
	struct node *old, *keeper, *other;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	keeper = standby(0);
	other = standby(1);
	old->lost_pages = 1;
	keeper->lost_pages = point == 0 ? 0 : 2;
	other->lost_pages = point == 0 ? 0 : 1;
	keeper->compares_pages = point != 3;
	old->compares_pages = other->compares_pages = point % 2 == 0;
	if (point == 3) {
		keeper->lost_pages = 1;
		old->has_corrupt_pages = true;
	}
	if (point == 0) {
		until(has_all_pages, 90000, "the repair");
		expect(primary() != old, "a sound node leads");
	} else {
		run_ms(2000);
		if (point == 2)
			keeper->damage = DAMAGE_REMOVED;
		run_ms(60000);
		expect(point == 3 || lost_on_all() == 0, "no page is gone");
		expect(primary() == old, "no worse node takes over");
	}
	old->has_corrupt_pages = false;
	old->lost_pages = keeper->lost_pages = other->lost_pages = 0;
	end_well();
}

/* Both standbys have a page that looks older, but the primary's is the stray one. */
static void
dispute_page(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	primary()->compares_pages = true;
	for (uint32_t i = 0; i < 2; i++) {
		standby(i)->lost_pages = 1;
		standby(i)->compares_pages = standby(i)->disputes_pages = true;
	}
	run_ms(60000);
	expect(standby(0)->lost_pages + standby(1)->lost_pages == 2,
	    "the standbys keep their version");
	standby(0)->lost_pages = standby(1)->lost_pages = 0;
	end_well();
}

static void
spoil_pages_at(uint32_t point)
{
	if (point < 4)
		lose_pages_at(point);
	else
		dispute_page();
}

void
scenario_lost_pages(void)
{
	sweep(5, spoil_pages_at);
}

void
scenario_other_collation(void)
{
	struct collation_damage damage;
	struct node *old, *other;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	other = standby(0);
	other->sorts_otherwise = true;
	run_ms(2000);
	expect(!collation_damage_find(sim.truth, &damage),
	    "a standby is harmless");
	switch_to(other);
	switch_to(old);
	other->sorts_otherwise = false;
	node_crash_host(other);
	run_ms(5000);
	end_well();
	expect(collation_damage_find(sim.truth, &damage),
	    "the damage outlasts the switch back and the repair of the host");
}

/*
 * Only the upgraded standby has all commits.  At point 1 it has just started,
 * and does not know its collations yet.
 */
static void
pass_commits_on_at(uint32_t point)
{
	struct node *old, *upgraded, *other;

	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	old = primary();
	upgraded = standby(0);
	other = standby(1);
	upgraded->sorts_otherwise = true;
	upgraded->checks_collations = point == 1;
	run_ms(2000);
	cut_link(old, other);
	run_ms(500);
	expect(acknowledged_without(other) > 0, "the other one is behind");
	node_crash_host(old);
	until(is_sealing, 20000, "the seal");
	run_ms(2000);
	upgraded->checks_collations = false;
	until(is_serving_second, 20000, "a second epoch");
	expect(primary() == other, "the standby with the old library leads");
	expect(acknowledged_without(other) == 0, "and has every commit");
	end_well();
}

void
scenario_upgraded_standby(void)
{
	sweep(2, pass_commits_on_at);
}

void
scenario_upgraded_standbys(void)
{
	struct node *old, *first, *second;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	first = standby(0);
	second = standby(1);
	first->sorts_otherwise = second->sorts_otherwise = true;
	run_ms(2000);
	node_crash_host(old);
	run_ms(20000);
	expect(primary() == old, "no upgraded standby is promoted by itself");
	wanted = first;
	order_failover(first->id);
	until(is_led_by_wanted, 20000, "the operator's failover");
	node_boot_host(old);
	run_ms(15000);
	node_crash_host(first);
	wanted = second;
	until(is_led_by_wanted, 20000, "a failover to the host that is alike");
	end_well();
}
