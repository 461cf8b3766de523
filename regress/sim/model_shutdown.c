/*
 * model_shutdown.c - SIGTERM for a simulated agent, which then runs the shutdown
 * that ships.
 *
 * The linker sends the calls that would leave the simulated world to the
 * functions at the end of this file; see SIM_WRAPPED in regress/tests.mk.
 */
#include "operator.h"

#include <stdlib.h>

#include "agent/services.h"
#include "agent/shutdown.h"

static struct services services[NODES_MAX];

void
model_shutdown_begin(struct node *node)
{
	struct services *own = &services[node->index];

	if (!node_agent_runs(node) || node->agent->local.leaving)
		return;
	free(own->leave);
	own->control = model_control_of(node);
	own->leave = leave_new(own, node->agent, NULL);
	sim.running = node;
	leave_begin(own->leave, "Terminated");
	sim.running = NULL;
}

static void
exits(struct sim_event *event)
{
	node_kill_agent(event->node);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__typeof__(services_end) __wrap_services_end;

void
__wrap_services_end(struct services *own, int exit_status)
{
	struct node *node = sim.nodes[own - services];

	if (exit_status != 0)
		sim_fail("shutdown", "the agent of %s exits with status %d",
		    node->name, exit_status);
	node->agent->local.stopping = true;
	sim_plan(0, exits, node, LAYER_HOST);
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
