/*
 * scenario_durability.c - with the default settings, the number of standbys that
 * a commit waits for follows the size of the cluster.
 */
#include "lib/json_text.h"
#include "operator.h"
#include "scenario.h"
#include "scenario_site.h"

#define STALL_MS 6000

static void
stall(struct node *node)
{
	node->pg.hung_until = sim.now + STALL_MS * MS;
}

/* Lets commits that were under way finish, and counts those that follow. */
static uint32_t
commits_in_stall(void)
{
	const int64_t since = sim.now + 200 * MS;

	run_ms(STALL_MS - 1000);
	return acknowledged_by(primary(), since);
}

static bool
waits_for_one(void)
{
	return sim.truth->sync.k == 1 && sim.truth->sync_settled &&
	    is_serving();
}

static bool
waits_for_two(void)
{
	return sim.truth->sync.k == 2 && sim.truth->sync_settled &&
	    is_serving();
}

/* Both standbys stall, and then the primary is lost. */
void
scenario_three_keep_two_copies(void)
{
	struct node *old;

	world(3, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	old = primary();
	stall(standby(0));
	stall(standby(1));
	expect(commits_in_stall() == 0, "no commit with one copy");
	node_crash_host(old);
	run_ms(6000);
	expect(primary() != old && is_serving(), "a failover");
	expect(acknowledged_without(primary()) == 0, "with every commit");
	end_well();
}

/* Of three nodes, one cannot be waited for, or is about to leave. */
static void
two_that_count(uint32_t point)
{
	struct node *third, *second;

	world_with(3 + (point == 3), point == 0 || point == 3, DURABILITY_AUTO,
	    FAILOVER_WAIT_SEAL);
	second = standby(0);
	third = point == 0 ? NULL : standby(1);
	if (point == 1)
		tag(third, TAG_APPLY_DELAY, 3600000);
	else if (point == 2)
		tag(third, TAG_NO_SYNC, 1);
	else if (point == 3)
		expect(member_order_remove(third), "a removal");
	run_ms(8000);
	stall(second);
	expect(commits_in_stall() > 0 && is_degraded(),
	    "the primary goes on alone");
	end_well();
}

void
scenario_two_go_alone(void)
{
	sweep(4, two_that_count);
}

/* A standby in maintenance is the second copy while the other one is away. */
static void
maintenance_with(uint32_t point)
{
	struct node *worked_on;

	world(3, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	set("sync_standbys", 1 + point);
	run_ms(1000);
	worked_on = standby(0);
	propose(&(struct command){ .type = CMD_MEMBER_MAINTENANCE,
	    .based_on = sim.truth->version,
	    .u.maintenance = { .id = worked_on->id, .until_us = INT64_MAX } });
	run_ms(2000);
	expect(!is_listed(worked_on), "it leaves the list");
	stall(standby(1));
	expect(commits_in_stall() > 0 && is_listed(worked_on),
	    "it acknowledges for the other one");
	end_well();
}

void
scenario_maintenance_is_needed(void)
{
	sweep(2, maintenance_with);
}

static void
five_lose_two_at(uint32_t point)
{
	struct node *old, *other;

	world(5, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	old = primary();
	other = standby(point % 4);
	node_crash_host(other);
	run_ms(point < 4 ? 0 : 3000);
	node_crash_host(old);
	run_ms(8000);
	expect(primary() != old && is_serving(), "a failover");
	expect(acknowledged_without(primary()) == 0, "with every commit");
	end_well();
}

/* The primary and each standby in turn are lost, together and one by one. */
void
scenario_five_lose_two(void)
{
	sweep(8, five_lose_two_at);
}

static void
five_stall(uint32_t spared)
{
	world(5, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	for (uint32_t i = spared; i < 4; i++)
		stall(standby(i));
	expect((commits_in_stall() > 0) == (spared > 0),
	    "commits if, and only if, a standby is left");
	until(waits_for_two, 10000, "two standbys again");
	end_well();
}

/* Commits wait for as many standbys as are left, but never for none. */
void
scenario_five_ask_less(void)
{
	sweep(3, five_stall);
}

/* The other site is lost, and then the only local standby stalls. */
void
scenario_remote_then_local(void)
{
	site_world("eewt", DURABILITY_AUTO, true);
	node_crash_host(N(3));
	run_ms(4000);
	expect(is_listed(N(2)) && is_serving(),
	    "the local standby acknowledges");
	stall(N(2));
	expect(commits_in_stall() == 0, "no commit with one copy");
	end_well();
}

/* An upgrade or "config unset" meets a primary that has no standby just now. */
void
scenario_alone_is_not_stopped(void)
{
	struct command command = { 0 };
	struct settings defaults;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	/* A remedy would end the stall. */
	set("clone_timeout", 120000);
	stall(standby(0));
	stall(standby(1));
	until(is_degraded, 3000, "the primary goes on alone");
	settings_init(&defaults);
	command_set_setting(&command, setting_named("durability"),
	    &sim.truth->settings, &defaults);
	propose(&command);
	run_ms(1500);
	expect(durability_in_force(sim.truth) == DURABILITY_REQUIRED &&
		is_degraded() && is_serving(),
	    "writes go on");
	until(waits_for_one, 10000, "until a standby is back");
	stall(standby(0));
	stall(standby(1));
	expect(commits_in_stall() == 0, "and from then on they wait");
	end_well();
}

/* The coordinator is lost with the standbys, so the next has never heard them. */
void
scenario_way_on_with_one_copy(void)
{
	const json_t *answer;

	world_with(5, 2, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	coordinate_from(standby(0));
	node_crash_host(standby(1));
	node_crash_host(coordinator());
	run_ms(5000);
	expect(!is_serving(), "commits wait");
	answer = operator_type(primary(), "config set durability=preferred");
	expect(answer != NULL && json_number_of(answer, "exit") == 0,
	    "the command that status names is not refused");
	until(is_serving, 3000, "commits go on");
	end_well();
}

/* The only standby that streams has lost its agent. */
void
scenario_unheard_is_second_copy(void)
{
	struct node *unheard;

	world(3, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	unheard = spare_standby();
	node_kill_agent(unheard);
	run_ms(2000);
	expect(!is_listed(unheard), "it leaves the list");
	stall(standby(standby(0) == unheard));
	expect(commits_in_stall() > 0 && is_listed(unheard),
	    "it acknowledges for the other one");
	end_well();
}

/* The primary's port is cut, and its walsenders do not notice. */
void
scenario_unheard_is_cut_off(void)
{
	struct node *old, *unheard;

	world(5, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	old = primary();
	unheard = spare_standby();
	node_kill_agent(unheard);
	run_ms(2000);
	/* Otherwise the failover would come before the list changes. */
	propose(&(struct command){
	    .type = CMD_PAUSE, .u.paused_until_us = INT64_MAX });
	old->port_cut = true;
	for (int i = 0; i < 200; i++) {
		if (i == 30)
			propose(&(struct command){ .type = CMD_PAUSE });
		run_ms(100);
		expect(!is_listed(unheard), "it is not listed");
	}
	expect(primary() != old && is_serving(), "a failover");
	old->port_cut = false;
	end_well();
}

/* The coordinator does not reach the standby that the new primary needs. */
void
scenario_first_standby_unheard(void)
{
	struct node *old;

	world_with(5, 2, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	old = primary();
	cut_link(coordinator(), standby(1));
	node_crash_host(old);
	run_ms(20000);
	expect(is_serving() && primary() != old, "a failover");
	end_well();
}
