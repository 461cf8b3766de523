/*
 * site_operator.c - the operator's commands in a cluster with sites.
 *
 * The agents' answers, the plan and the new generation come from the code that
 * ships.  Only the requests between the agents are left out.
 */
#include "site.h"

#include <stdio.h>

#include "membership/site_force.h"
#include "scenario.h"

static bool
is_member_now(const struct node *node)
{
	return node_agent_runs(node) &&
	    site_force_has_state(&node->agent->local);
}

static struct local *
report_of(struct node *node, struct report *report)
{
	struct local *local = &node->agent->local;

	local->now = local_clock(local);
	say_report(node->agent, report);
	return local;
}

void
site_force_plan(struct node *asked, struct force_plan *plan)
{
	static struct force_answer list[NODES_MAX];
	struct local *local = &asked->agent->local;
	struct report report;
	uint32_t count = 0;

	*plan = (struct force_plan){ .verdict = FORCE_NO_STATE };
	if (!is_member_now(asked) || asked->state->watch.on)
		return;
	if (!site_force_keeps_members(local)) {
		site_force_plan_alone(report_of(asked, &report), &report, list,
		    plan);
		return;
	}
	for (uint32_t i = 0; i < sim.node_count; i++) {
		struct node *node = sim.nodes[i];

		if (!is_member_now(node) ||
		    links_find(local, node->name) == NULL ||
		    net_is_cut(asked, node) || net_is_cut(node, asked))
			continue;
		site_force_answer(report_of(node, &report), &report,
		    &list[count]);
		count += site_force_takes_answer(local, node->name,
		    &list[count]);
	}
	site_force_answer(report_of(asked, &report), &report, &list[count++]);
	force_plan_make(asked->state, list, count, local_wall_us(local), plan);
}

bool
site_force(struct node *asked, struct force_plan *plan)
{
	static struct state before;
	struct command command;
	char errmsg[ERRMSG_MAX];
	struct node *chosen;

	site_force_plan(asked, plan);
	if (plan->verdict != FORCE_ALLOWED || sim.generation == GENERATIONS_MAX)
		return false;
	chosen = member_node(state_name(plan->chosen->member_id, asked->state));
	force_plan_command(asked->state, plan, &command);
	snprintf(command.why, sizeof(command.why), "force-quorum");
	/* A node that was superseded reads its state anew. */
	before = *chosen->state;
	if (site_force_run(&chosen->agent->local, &command, errmsg) != 0)
		return false;
	sim_say(chosen, "operator: force-quorum");
	sim.counts.forces++;
	check_site_forced(chosen);
	check_forced(chosen);
	*sim.truth = before;
	links_drop_all(&chosen->agent->local, "a new generation has begun");
	return true;
}

enum force_verdict
site_force_patiently(struct node *asked)
{
	struct force_plan plan;

	/* The command first waits for its pings to time out. */
	run_ms(sim.truth->settings.election_ms + sim.truth->settings.detect_ms);
	for (int i = 0; i < 600 && !site_force(asked, &plan) &&
	     (plan.verdict == FORCE_TOO_EARLY || plan.verdict == FORCE_ALLOWED);
	     i++)
		run_ms(50);
	return plan.verdict;
}

struct node *
site_survivor(char site)
{
	const uint32_t first = (uint32_t)(sim_random() % sim.node_count);

	for (uint32_t i = 0; i < sim.node_count; i++) {
		struct node *node = sim.nodes[(first + i) % sim.node_count];

		if (node->site[0] != site && is_member_now(node) &&
		    !node_is_halted(node) && member_of_node(node) != NULL)
			return node;
	}
	return NULL;
}

bool
site_holds_late_commits(const struct node *node)
{
	return node->agent_up &&
	    node->agent->server.execute->late.late == LATE_COMMITS_HELD;
}

void
site_discard_late_commits(void)
{
	for (uint32_t i = 0; i < sim.node_count && has_coordinator(); i++) {
		const struct member *member = member_of_node(sim.nodes[i]);
		struct command command = { .type = CMD_DISCARD_COMMITS };

		if (member == NULL || member->discards_commits ||
		    !site_holds_late_commits(sim.nodes[i]))
			continue;
		sim_say(sim.nodes[i], "operator: rejoin");
		sim.counts.held++;
		command.u.member_id = member->id;
		propose(&command);
	}
}
