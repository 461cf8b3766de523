/*
 * scenario_tls.c - the sslmode of replication follows the members' certificates,
 * and no failure lowers it.
 */
#include "core/offered_tls.h"
#include "scenario.h"

static unsigned
mode(void)
{
	return replication_tls_mode(&sim.truth->settings.tls);
}

void
scenario_tls_outlasts_failures(void)
{
	struct node *last, *old;

	world(3, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	last = standby(1);
	last->tls.is_unknown = true;
	run_ms(1000);
	primary()->tls.mode = standby(0)->tls.mode = SSLMODE_VERIFY_FULL;
	run_ms(5000);
	expect(mode() == SSLMODE_PREFER, "a node may yet lack a certificate");
	last->tls = primary()->tls;
	run_ms(2000);
	expect(mode() == SSLMODE_VERIFY_FULL, "all nodes have the cluster's");
	old = primary();
	node_crash_host(old);
	run_ms(6000);
	node_boot_host(old);
	for (int i = 0; i < 500; i++) {
		expect(mode() == SSLMODE_VERIFY_FULL,
		    "a failure lowers nothing");
		run_ms(20);
	}
	old->tls.hour = 500000;
	last->tls.hour = old->tls.hour + 24;
	run_ms(2000);
	expect(mode() == SSLMODE_REQUIRE, "a wrong clock could not verify");
	last->tls.hour = old->tls.hour + 1;
	run_ms(2000);
	expect(mode() == SSLMODE_VERIFY_FULL, "until it is corrected");
	last->tls.mode = SSLMODE_REQUIRE;
	run_ms(2000);
	expect(mode() == SSLMODE_REQUIRE, "a certificate of the user's does");
	end_well();
}
