/*
 * scenario_pair.c - the pairs that once held up writes; see pair.h.
 */
#include "pair.h"

#include "lib/json_text.h"
#include "operator.h"
#include "scenario.h"

static void
expect_clean_with(const char *name, int durability)
{
	struct pair_cluster cluster;
	struct pair_result result;
	struct pair pair;

	if (sim.failed)
		return;
	if (!pair_parse(name, &pair)) {
		sim_fail("pair", "there is no pair %s", name);
		return;
	}
	cluster = *pair.cluster;
	cluster.durability = durability;
	pair.cluster = &cluster;
	pair_run(&pair, &result);
	if (result.failed > 0)
		sim_fail("pair", "%s: %s", name, result.failure);
}

static void
expect_clean(const char *name)
{
	expect_clean_with(name, DURABILITY_AUTO);
}

void
scenario_stop_meets_job(void)
{
	expect_clean("three/switchover/stop-primary");
	expect_clean("three/restart-primary/stop-primary");
}

void
scenario_repair_beside_job(void)
{
	expect_clean("three/primary-port-shut/clone");
	expect_clean("three/clone/primary-disk-full");
	expect_clean("three/restart-all/primary-disk-full");
}

void
scenario_candidate_loses_agent(void)
{
	expect_clean("witness/switchover/primary-agent-dies");
}

void
scenario_hangs_in_transition(void)
{
	expect_clean("three/primary-hangs/stop-primary");
	expect_clean("three/restart-primary/primary-hangs");
}

void
scenario_restore_meets_stop(void)
{
	expect_clean("three/stop-coordinator/restore");
	expect_clean("three/restore/stop-coordinator");
}

void
scenario_upgrade_meets_others(void)
{
	expect_clean("three/upgrade/maintain-primary");
	expect_clean("three/upgrade/standby-crashes");
}

void
scenario_port_meets_job(void)
{
	expect_clean("three/restart-primary/primary-port-cut");
	expect_clean("five/switchover/primary-port-cut");
}

void
scenario_failover_meets_upgrade(void)
{
	expect_clean("three/primary-port-cut/upgrade");
	expect_clean_with("three/primary-port-cut/upgrade",
	    DURABILITY_PREFERRED);
}

void
scenario_lost_after_switchover(void)
{
	expect_clean("three/switchover/primary-off");
	expect_clean("three/switchover/coordinator-off");
	expect_clean("witness/switchover/primary-off");
}

void
scenario_stop_meets_hung_standby(void)
{
	expect_clean_with("three/stop-coordinator/standby-hangs",
	    DURABILITY_PREFERRED);
	expect_clean_with("three/stop-primary/standby-hangs",
	    DURABILITY_PREFERRED);
}

/* The standbys leave the list one by one, which must not weaken the cover. */
void
scenario_stop_meets_cut_port(void)
{
	expect_clean("five/stop-primary/primary-port-cut");
}

void
scenario_restart_meets_hung_standby(void)
{
	expect_clean("three/standby-hangs/restart-all");
}

void
scenario_promoted_while_stopping(void)
{
	expect_clean("witness/stop-primary/primary-hangs");
	expect_clean("witness/primary-loses-files/stop-standby");
	expect_clean("three/stop-primary/primary-crashes");
}

static bool
is_serving_second(void)
{
	return epoch_now() == 2 && is_serving();
}

/* With automatic failover paused, only the operator can end the outage. */
void
scenario_unreachable_is_failed_over(void)
{
	const json_t *answer;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	propose(&(struct command){
	    .type = CMD_PAUSE, .u.paused_until_us = INT64_MAX });
	primary()->port_shut = true;
	run_ms(20000);
	expect(epoch_now() == 1, "the primary stays during the pause");
	answer = operator_type(standby(0), "failover");
	expect(answer != NULL && json_number_of(answer, "exit") == 0,
	    "the failover is not refused");
	until(is_serving_second, 5000, "a second epoch");
	end_well();
}
