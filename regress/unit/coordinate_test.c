/*
 * coordinate_test.c - what is proposed in vain is not proposed without end.
 */
#include "../../src/agent/coordinate.c"

#include "agent/host_world.h"
#include "tap.h"

static void
ignore_turn(void *arg, enum turn_cause cause)
{
	(void)arg;
	(void)cause;
}

int
main(void)
{
	static struct agent agent;
	struct host_world host;
	int i;

	log_init("coordinate_test", LOG_LEVEL_ERROR);
	host_world_init(&host, NULL);
	agent.local.world = &host.world;
	agent.local.ask_turn = ignore_turn;
	settings_init(&agent.local.state.settings);
	agent.proposal_pending = true;
	agent.local.now = monotime_now();
	ok(!may_propose(&agent), "one at a time");
	for (i = 1; i < VAIN_MOST; i++)
		proposed(&agent, false, "it is so already");
	agent.local.now = agent.proposed;
	ok(may_propose(&agent), "the next at once, when %d had no effect",
	    VAIN_MOST - 1);
	proposed(&agent, false, "it is so already");
	agent.local.now = monotime_add_ms(agent.proposed,
	    agent.local.state.settings.heartbeat_ms - 1);
	ok(!may_propose(&agent), "after %d there is a beat to wait", VAIN_MOST);
	agent.local.now = monotime_add_ms(agent.local.now, 1);
	ok(may_propose(&agent), "and no longer");
	proposed(&agent, true, "");
	agent.local.now = agent.proposed;
	ok(may_propose(&agent), "none after one that has an effect");
	return done_testing();
}
