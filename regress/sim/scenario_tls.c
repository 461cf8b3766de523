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
	propose(&(struct command){
	    .type = CMD_LEVEL, .u.level = LEVEL_RECOVERY });
	last = standby(1);
	node_crash_host(last);
	primary()->offered_tls = standby(0)->offered_tls = SSLMODE_VERIFY_FULL;
	run_ms(5000);
	expect(mode() == SSLMODE_PREFER,
	    "an absent node may lack a certificate");
	last->offered_tls = SSLMODE_VERIFY_FULL;
	node_boot_host(last);
	run_ms(10000);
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
	last->offered_tls = SSLMODE_REQUIRE;
	run_ms(2000);
	expect(mode() == SSLMODE_REQUIRE, "a certificate of the user's does");
	end_well();
}
