/*
 * scenario_site_force.c - force-quorum with sites, and attempts to make two
 * primaries acknowledge or to lose a commit that was promised.
 */
#include "scenario_site.h"

#include "membership/site_force.h"

#include "model.h"

void
force_on(struct node *node)
{
	expect(site_force_patiently(node) == FORCE_ALLOWED,
	    "force-quorum to be allowed");
}

static bool
all_count_again(void)
{
	for (uint32_t i = 0; i < sim.truth->member_count; i++)
		if (sim.truth->members[i].given_up)
			return false;
	return sim.truth->member_count == sim.node_count;
}

void
end_whole(void)
{
	end_well();
	until(all_count_again, 10000, "every member to be back");
}

/* ---- when it is refused ---- */

void
scenario_site_force_refused(void)
{
	struct force_plan plan;

	site_world("eeww", DURABILITY_PREFERRED, true);
	coordinate_from(N(2));
	/* n4 reaches only n3, which is still part of the cluster. */
	isolate(N(4), true);
	sim.cut[2][3] = sim.cut[3][2] = false;
	N(4)->ports_cut = true;
	run_ms(8000);
	expect(!site_force(N(4), &plan) &&
		plan.verdict == FORCE_HAS_COORDINATOR,
	    "a refusal beside a coordinator");
	end_well();
}

/* Only the agents' port is cut off, and the primary goes on. */
static bool
is_not_between_agents(struct net_message *m)
{
	return m->kind > NET_RESET ||
	    sim.nodes[m->from]->site[0] == sim.nodes[m->to]->site[0];
}

void
scenario_site_force_primary_answers(void)
{
	struct force_plan plan;

	site_world("eew", DURABILITY_PREFERRED, true);
	sim.script = is_not_between_agents;
	node_kill_agent(N(3));
	node_start_agent(N(3));
	run_ms(8000);
	expect(!site_force(N(3), &plan) &&
		plan.verdict == FORCE_PRIMARY_ANSWERS,
	    "a refusal while the primary's port answers");
	end_well();
}

/* ---- the lost site does not resume alone ---- */

/* The site gets its power back before its link. */
void
scenario_site_power_before_link(void)
{
	int64_t since;

	site_world("eeww", DURABILITY_PREFERRED, true);
	site_power_off('e');
	site_cut('e', true);
	force_on(N(4));
	until_serves(N(3), 8000);
	since = sim.now;
	site_power_on('e');
	run_ms(20000);
	expect(acknowledged_by(N(1), since) + acknowledged_by(N(2), since) == 0,
	    "no commit in the lost site");
	expect(N(1)->state->seal == 0, "no failover in the lost site");
	end_whole();
}

/* The lost site has a majority again, but its primary stays off. */
void
scenario_site_waits_without_primary(void)
{
	site_world("eeew", DURABILITY_PREFERRED, false);
	tag(N(4), TAG_NO_SYNC, 1);
	site_settle();
	site_power_off('e');
	site_cut('e', true);
	force_on(N(4));
	until_serves(N(4), 8000);
	node_boot_host(N(2));
	node_boot_host(N(3));
	run_ms(20000);
	expect(N(2)->state->seal == 0, "no failover in the lost site");
	end_whole();
}

/* The agents run on, but the switch of their site is off for a while. */
static void
switch_returns(uint32_t point)
{
	struct force_plan plan;

	site_world("eeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	site_cut_inside('e', true);
	/* A primary that hangs runs until its lease ends. */
	if (point == 2)
		N(1)->pg.hung_until = sim.now + 10 * SECOND;
	run_ms(1500);
	/* The operator is quicker than any agent could begin to wait. */
	if (point == 0 && !site_force(N(3), &plan))
		expect(plan.verdict == FORCE_TOO_EARLY, "a delay");
	if (sim.generation == 1)
		force_on(N(3));
	expect(!sim.split_excused, "no majority runs");
	site_cut_inside('e', false);
	run_ms(10000);
	end_whole();
}

void
scenario_site_switch_returns(void)
{
	sweep(3, switch_returns);
}

/* Two agents without a coordinator restart in turn, until a third one is back. */
void
scenario_site_waits_are_not_renewed(void)
{
	site_world("eeeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	node_crash_host(N(3));
	for (uint32_t i = 0; i < 6; i++) {
		run_ms(1500);
		node_kill_agent(N(1 + i % 2));
		node_start_agent(N(1 + i % 2));
	}
	force_on(N(4));
	expect(!sim.split_excused, "no majority runs");
	node_boot_host(N(3));
	run_ms(15000);
	end_whole();
}

/* The forced node loses its state, and then meets the site that waits. */
void
scenario_site_forgetful_visitor(void)
{
	site_world("eew", DURABILITY_PREFERRED, true);
	site_power_off('e');
	site_cut('e', true);
	run_ms(1000);
	site_power_on('e');
	run_ms(5000);
	member_wipe(N(3), false, false);
	site_cut('e', false);
	node_start_agent(N(3));
	run_ms(8000);
	expect(N(1)->pg.run != PG_OPEN && N(2)->pg.run != PG_OPEN,
	    "the site to go on waiting");
	force_on(N(2));
	until_serves(N(1), 10000);
	end_whole();
}

/* A site that waits can be forced, and then waits for nobody. */
void
scenario_site_forced_while_waiting(void)
{
	site_world("eeww", DURABILITY_REQUIRED, true);
	site_power_off('w');
	site_power_off('e');
	site_power_on('e');
	run_ms(5000);
	expect(N(1)->pg.run != PG_OPEN, "no primary");
	force_on(N(2));
	until_serves(N(1), 10000);
	site_power_off('e');
	site_power_on('e');
	until_serves(N(1), 15000);
	end_whole();
}

/* Commits do not wait for standbys that were given up. */
void
scenario_site_last_node_required(void)
{
	site_world("eew", DURABILITY_REQUIRED, true);
	site_power_off('e');
	force_on(N(3));
	until_serves(N(3), 8000);
	end_whole();
	site_settle();
	expect(sites_list_is_remote(sim.truth), "remote commits again");
}

/* Restarts within a site that never stopped need no other site. */
void
scenario_site_runs_on_alone(void)
{
	site_world("eeew", DURABILITY_PREFERRED, true);
	site_power_off('w');
	run_ms(6000);
	for (uint32_t i = 1; i <= 3; i++) {
		node_crash_host(N(i));
		run_ms(4000);
		node_boot_host(N(i));
		run_ms(6000);
	}
	until_serves(primary(), 3000);
	end_well();
}

/* ---- no commit that was promised is lost ---- */

/* n4 alone has acknowledged the last commits, and n3 is the one that is asked. */
static void
greatest_survivor(uint32_t point)
{
	int64_t lost_at;

	site_world("eeww", DURABILITY_REQUIRED, true);
	tag(N(3), TAG_UPSTREAM, N(2)->id);
	site_settle();
	if (point == 1)
		tag(N(4), TAG_NO_FAILOVER, 1);
	run_ms(200);
	cut_link(N(2), N(3));
	run_ms(300);
	site_power_off('e');
	lost_at = sim.now;
	expect(acknowledged_without(N(3)) > 0, "n3 lacks commits");
	force_on(N(3));
	expect(node_generation(point == 0 ? N(4) : N(3)) == 2,
	    "the command to run on the best node");
	until_serves(point == 0 ? N(4) : N(3), 12000);
	expect(check_site_has_commits(0, lost_at), "every commit");
	expect(state_reign(sim.truth)->lossy, "no claim that nothing was lost");
	end_whole();
}

void
scenario_site_greatest_survivor(void)
{
	sweep(2, greatest_survivor);
}

/* n4 streams from n3 through a failover, of which its agent hears nothing. */
void
scenario_site_unknown_timeline(void)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	deafen(N(4));
	kill_postgres(N(1));
	until_serves(N(2), 8000);
	run_ms(3000);
	site_power_off('e');
	node_crash_host(N(3));
	run_ms(8000);
	sim.script = NULL;
	force_on(N(4));
	until_serves(N(4), 8000);
	expect(state_reign(sim.truth)->parent == 0,
	    "an epoch of unknown origin");
	end_with_rejoin();
}

/* The forecast cannot know what the lost site did after it was cut off. */
void
scenario_site_forced_claims_nothing(void)
{
	site_world("eew", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	run_ms(1900);
	site_power_off('e');
	expect(acknowledged_without(N(3)) > 0, "commits after a fallback");
	force_on(N(3));
	until_serves(N(3), 8000);
	expect(state_reign(sim.truth)->record.lost_bytes != 0,
	    "the history to show a possible loss");
	end_whole();
}

/* With remote and required, even a site that still runs acknowledges nothing. */
void
scenario_site_forced_beside_required(void)
{
	int64_t cut_at;

	site_world("eeww", DURABILITY_REQUIRED, true);
	site_cut('e', true);
	cut_at = sim.now;
	force_on(N(3));
	until_serves(N(3), 8000);
	run_ms(5000);
	expect(acknowledged_by(N(1), cut_at + 100 * MS) == 0 &&
		check_site_has_commits(0, sim.now - 200 * MS),
	    "every commit on the new primary");
	sim.script = NULL;
	net_heal();
	run_ms(8000);
	site_discard_late_commits();
	end_whole();
}

/* ---- a site that ran on by itself ---- */

static bool
east_holds(void)
{
	return site_holds_late_commits(N(1)) && site_holds_late_commits(N(2)) &&
	    N(1)->pg.run == PG_RECOVERY && N(2)->pg.run == PG_RECOVERY &&
	    !N(1)->pg.gated && !N(2)->pg.gated;
}

static void
expect_east_kept(void)
{
	const uint32_t last = N(2)->pgdisk.flushed;

	site_cut('e', false);
	until(east_holds, 15000, "both nodes to be readable and kept");
	run_ms(20000);
	expect(east_holds() && wal_contains(N(1)->pgdisk.flushed, last) &&
		wal_contains(N(2)->pgdisk.flushed, last),
	    "their commits to stay");
}

static void
ran_on(uint32_t point)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	if (point == 1) {
		/* The lost site goes on to a timeline of its own. */
		kill_postgres(N(1));
		run_ms(5000);
	}
	sim.clients_rest = true;
	run_ms(500);
	model_host(N(1))->wal_recycled = point == 2;
	expect_east_kept();
	sim.clients_rest = false;
	site_discard_late_commits();
	end_whole();
}

void
scenario_site_ran_on(void)
{
	sweep(3, ran_on);
}

/* The west does not learn that the clone of n2 was finished. */
void
scenario_site_ran_on_with_clone(void)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	propose(&(struct command){ .type = CMD_MEMBER_RECLONE,
	    .based_on = sim.truth->version,
	    .u.reclone.id = N(2)->id });
	run_ms(200);
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	expect(member_of_node(N(2))->reclone != 0, "the order to stand");
	run_ms(5000);
	end_with_rejoin();
}

static bool
n4_awaits_state(void)
{
	return N(4)->state->member_count == 0 &&
	    local_self(&N(4)->agent->local) != 0;
}

/* The next generation begins when n4 has its new member ID, but no state yet. */
void
scenario_site_forced_before_state(void)
{
	struct command command = { .type = CMD_SITE_GENERATION };
	char errmsg[ERRMSG_MAX];

	site_world("eeww", DURABILITY_PREFERRED, true);
	site_power_off('e');
	force_on(N(3));
	for (int i = 0; i < 5000 && !n4_awaits_state(); i++)
		run_ms(1);
	isolate(N(4), true);
	run_ms(1000);
	expect(n4_awaits_state(), "n4 to lack the state");
	command.u.generation.generation = sim.truth->generation + 1;
	command.u.generation.survivor_id = N(3)->id;
	command.u.generation.last_heard_us = sim.truth->forced.last_heard_us;
	expect(site_force_run(&N(3)->agent->local, &command, errmsg) == 0,
	    "another generation");
	check_forced(N(3));
	links_drop_all(&N(3)->agent->local, "a new generation has begun");
	end_whole();
}

/* The second force-quorum has heard its lost node long after east ran on. */
void
scenario_site_forced_twice(void)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	sim.clients_rest = true;
	run_ms(10000);
	node_crash_host(N(3));
	force_on(N(4));
	run_ms(8000);
	expect_east_kept();
	sim.clients_rest = false;
	node_boot_host(N(3));
	site_discard_late_commits();
	end_whole();
}

/* The lost site fails over, but commits nothing on its new timeline. */
void
scenario_site_foreign_timeline(void)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	sim.clients_rest = true;
	run_ms(500);
	kill_postgres(N(1));
	run_ms(5000);
	expect_east_kept();
	sim.clients_rest = false;
	site_discard_late_commits();
	end_whole();
}

/* ---- both sides are forced ---- */

static bool
both_know(void)
{
	return local_rival(&N(1)->agent->local) != NULL &&
	    local_rival(&N(3)->agent->local) != NULL;
}

static void
both_forced(uint32_t point)
{
	const uint32_t kept = point == 0 ? 3 : 1, other = 4 - kept;
	int64_t since;

	site_world("eeww", DURABILITY_PREFERRED, true);
	site_power_off('e');
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	site_power_on('e');
	force_on(N(1));
	run_ms(8000);
	site_cut('e', false);
	until(both_know, 8000, "each side to know of the other");
	run_ms(sim.truth->settings.lease_ms);
	since = sim.now;
	run_ms(5000);
	expect(acknowledged_by(N(3), since) > 0 &&
		acknowledged_by(N(1), since) + acknowledged_by(N(2), since) ==
		    0,
	    "only one side to go on");
	expect(N(1)->state->least_timeline != N(3)->state->least_timeline,
	    "timelines of their own");
	force_on(N(kept));
	run_ms(15000);
	expect(site_holds_late_commits(N(other)),
	    "the other side's data is kept");
	site_discard_late_commits();
	end_whole();
}

void
scenario_site_both_forced(void)
{
	sweep(2, both_forced);
}

/* The agent of a member dies at one moment after another on its way back. */
static void
interrupted_return(uint32_t point)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	site_power_off('e');
	force_on(N(3));
	until_serves(N(3), 8000);
	site_power_on('e');
	run_ms(4000);
	site_cut('e', false);
	while (!sim.failed && N(1)->superseded_by == 0 && N(1)->joined)
		run_ms(1);
	run_ms(point < 4 ? 5 * (int64_t)point : 300 * (int64_t)(point - 3));
	node_crash_host(N(1));
	node_boot_host(N(1));
	end_whole();
}

void
scenario_site_return_interrupted(void)
{
	sweep(12, interrupted_return);
}
