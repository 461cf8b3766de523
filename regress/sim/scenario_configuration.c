/*
 * scenario_configuration.c - changes of the cluster's PostgreSQL configuration.
 *
 * The simulator has no files, so these scenarios cover only committing the
 * digest.  t/461 and t/462 cover the configuration text.
 */
#include "scenario.h"

/*
 * Proposes a configuration change; mark becomes the first byte of its digest.
 */
static void
change(uint64_t version, uint8_t mark, uint32_t holder_count)
{
	struct command c = { .type = CMD_CONFIGURATION };
	uint32_t i;

	c.u.configuration.id.version = version;
	c.u.configuration.id.digest[0] = mark;
	c.u.configuration.holder_count = holder_count;
	for (i = 0; i < holder_count; i++)
		c.u.configuration.holders[i] = sim.truth->members[i].id;
	propose(&c);
	run_ms(300);
}

static void
configurable_world(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	run_ms(200);
}

void
scenario_configuration_on_minority(void)
{
	configurable_world();
	change(1, 'a', 1);
	expect(sim.truth->configuration.version == 0,
	    "a text that only one of three voters stores is not agreed");
	change(1, 'a', 2);
	expect(sim.truth->configuration.version == 1,
	    "the text is agreed once two voters store it");
	end_well();
}

/* Two operators change the same version through different coordinators. */
void
scenario_configuration_changed_twice(void)
{
	configurable_world();
	change(1, 'a', 3);
	isolate(coordinator(), true);
	run_ms(5000);
	until(has_coordinator, 10000, "another coordinator is elected");
	change(1, 'b', 3);
	expect(sim.truth->configuration.digest[0] == 'a',
	    "the second change does not undo the first one");
	change(2, 'b', 3);
	expect(sim.truth->configuration.digest[0] == 'b',
	    "a change that builds on the first one is agreed");
	end_well();
}

/*
 * Fails over between two standbys that have all WAL.  Even if both differ from
 * the primary in their configuration, one of them is promoted.
 */
static void
fail_over_with_differences(uint32_t both)
{
	struct node *expected;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	expected = standby(1);
	standby(0)->configured_differently = true;
	standby(1)->configured_differently = both;
	sim.clients_rest = true;
	run_ms(2000);
	kill_postgres(primary());
	run_ms(1000);
	expect(epoch_now() == 2 && is_open(), "the failover is not held up");
	expect(both || primary() == expected,
	    "the standby without differences is promoted");
	sim.clients_rest = false;
	end_well();
}

void
scenario_configuration_differs(void)
{
	sweep(2, fail_over_with_differences);
}
