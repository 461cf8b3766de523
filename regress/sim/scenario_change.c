/*
 * scenario_change.c - an operator who heeds the forecast of a command stops no
 * writes and loses no commit.
 */
#include "scenario.h"

#include "core/forecast_change.h"

static bool
is_harmless(struct command *command)
{
	struct consequence consequence;
	struct decide_input input;

	until(has_coordinator, 10000, "a coordinator");
	if (sim.failed)
		return false;
	coordinator_input(&coordinator()->agent->coordinator, &input);
	command->based_on = input.state->version;
	forecast_change(&input, &(struct change){ .command = command },
	    &consequence);
	sim_say(coordinator(), "forecasts harm %u: %s", consequence.harm,
	    consequence.text);
	return consequence.harm == HARM_NONE;
}

static struct command
maintenance_of(const struct node *node, bool on)
{
	return (struct command){ .type = CMD_MEMBER_MAINTENANCE,
		.u.maintenance = { node->id, on ? INT64_MAX : 0 } };
}

/*
 * The first node is well, down or in maintenance.  The second one is stopped for
 * maintenance whatever the forecast says, so that a false alarm is noticed too.
 */
static void
stop_second(uint32_t point)
{
	static const uint32_t sizes[] = { 3, 5 };
	const bool is_down = point % 3 == 1, is_maintained = point % 3 == 2;
	struct node *first, *second;
	struct command command;
	bool harmless;

	world(sizes[point / 3 % 2],
	    point % 4 == 0 ? DURABILITY_REQUIRED : DURABILITY_PREFERRED,
	    FAILOVER_WAIT_SEAL);
	first = standby(0);
	second = point < 6 ? standby(1) : primary();
	command = maintenance_of(first, true);
	if (is_maintained)
		propose(&command);
	if (is_down)
		node_crash_host(first);
	run_ms(8000);
	command = maintenance_of(second, true);
	harmless = is_harmless(&command);
	propose(&command);
	run_ms(8000);
	if (is_maintained)
		node_crash_host(first);
	node_crash_host(second);
	run_ms(15000);
	expect(is_serving() == harmless, "writes go on or stop, as forecast");
}

void
scenario_change_stops_writes(void)
{
	sweep(12, stop_second);
}

/* The primary is lost during a pause, and one standby has all its commits. */
void
scenario_change_takes_last_copy(void)
{
	struct command command = { .type = CMD_PAUSE,
		.u.paused_until_us = INT64_MAX };
	struct node *last;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	last = standby(0);
	propose(&command);
	run_ms(1000);
	node_crash_host(primary());
	run_ms(8000);
	command = (struct command){ .type = CMD_MEMBER_RECLONE,
		.u.reclone = { .id = last->id } };
	tag(last, TAG_NO_FAILOVER, 1);
	run_ms(1000);
	if (is_harmless(&command))
		propose(&command);
	run_ms(1000);
	tag(last, TAG_NO_FAILOVER, 0);
	command = (struct command){ .type = CMD_PAUSE };
	propose(&command);
	until(is_serving, 20000, "the standby to take over with its commits");
	end_well();
}
