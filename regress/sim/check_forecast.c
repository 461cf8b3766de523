/*
 * check_forecast.c - compares the coordinator's forecast with what the cluster
 * then does.
 *
 * A random run ends here: the healed cluster is brought into some lasting
 * condition, the forecast is taken, and that one fault is injected.
 */
#include "scenario.h"

#include <string.h>

#include "../../src/core/decide/decide_internal.h"
#include "core/forecast_run.h"
#include "core/reach.h"

#define STEP_MS 50

static const char *const outcomes[] = { [FORECAST_NO_FAILOVER] = "no failover",
	[FORECAST_RESTART] = "a restart",
	[FORECAST_FAILOVER] = "a failover" };

/* ---- the condition ---- */

/* A freeze or a hang from the time of the faults may still be going on. */
static bool
is_any_frozen(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->host_frozen > sim.now ||
		    sim.nodes[i]->agent_frozen > sim.now ||
		    sim.nodes[i]->pg.hung_until > sim.now)
			return true;
	return false;
}

/* The agents take a while to find that a restarted node's port answers. */
static bool
is_any_thought_unreachable(const struct node *leader)
{
	for (uint32_t i = 0; i < sim.node_count; i++) {
		const struct node *node = sim.nodes[i];

		if (node->agent_up && node->pg.run != PG_OFF &&
		    !reach_is_given(leader->state, leader->view, node->id,
			leader->agent->local.now))
			return true;
		for (uint32_t j = 0; j < sim.node_count; j++)
			if (node->agent_up && sim.nodes[j]->agent_up &&
			    reach_is_cut(leader->view, sim.nodes[j]->id,
				node->id))
				return true;
	}
	return false;
}

/* Waits until no decision has been made for longer than any would take. */
bool
check_forecast_settle(void)
{
	const struct settings *settings = &sim.truth->settings;
	const int64_t quiet = MS *
	    (settings->sync_join_ms + settings->sync_leave_ms +
		settings->lease_ms);
	int64_t since = sim.now, end = sim.now + 10 * quiet;
	const struct node *leader = NULL;
	uint64_t version = 0, voters = 0;

	while (!sim.failed && sim.now < end && sim.now - since < quiet) {
		run_ms(STEP_MS);
		if (leader != NULL && leader == coordinator() &&
		    version == sim.truth->version &&
		    voters == sim.truth->voters_index && is_open() &&
		    state_running_job(sim.truth, 0) == NULL &&
		    !is_any_frozen() && !is_any_thought_unreachable(leader))
			continue;
		since = sim.now;
		leader = coordinator();
		version = sim.truth->version;
		voters = sim.truth->voters_index;
	}
	return !sim.failed && sim.now - since >= quiet;
}

static void
change_standby(const struct node *node)
{
	struct command work = { .type = CMD_MEMBER_MAINTENANCE };

	if (sim_chance(150))
		tag(node, TAG_NO_FAILOVER, 1);
	if (sim_chance(150))
		tag(node, TAG_NO_SYNC, 1);
	if (sim_chance(200))
		tag(node, TAG_PRIORITY, sim_between(1, 3));
	/* An earlier maintenance must not expire in the middle of the check. */
	if (sim_chance(100) || member_of_node(node)->maintenance_us != 0) {
		work.u.maintenance.id = node->id;
		work.u.maintenance.until_us = INT64_MAX;
		propose(&work);
	}
}

static void
change_settings(void)
{
	struct command pause = { .type = CMD_PAUSE,
		.u.paused_until_us = INT64_MAX };

	if (sim_chance(300))
		set("on_crash",
		    sim_chance(500) ? ON_CRASH_RESTART : ON_CRASH_FAILOVER);
	if (sim_chance(50))
		propose(&pause);
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->has_data && sim.nodes[i] != primary() &&
		    member_of_node(sim.nodes[i]) != NULL)
			change_standby(sim.nodes[i]);
}

/* Stops some hosts or agents, but leaves the primary and a majority. */
static void
stop_some(void)
{
	uint32_t voters = 0, spare;

	for (uint32_t i = 0; i < sim.truth->member_count; i++)
		voters += sim.truth->members[i].voter;
	spare = voters - quorum_majority(voters);
	for (uint32_t i = 0; i < sim.node_count; i++) {
		struct node *node = sim.nodes[i];
		const struct member *member = member_of_node(node);

		if (member == NULL || node == primary() || !sim_chance(250) ||
		    (member->voter && spare == 0))
			continue;
		spare -= member->voter;
		if (sim_chance(700))
			node_crash_host(node);
		else
			node_kill_agent(node);
	}
}

/* ---- the comparison ---- */

/* Returns a time after which a promotion that has not come will never come. */
static int64_t
patience(void)
{
	const struct settings *s = &sim.truth->settings;

	return MS *
	    (6 * s->election_ms + s->detect_ms + 2 * s->lease_ms +
		(s->on_crash == ON_CRASH_RESTART ? s->promote_timeout_ms : 0));
}

/* Returns true if another node than the forecast's was rightly promoted. */
static bool
is_as_good(const struct forecast *forecast, uint32_t before, uint32_t promoted)
{
	const struct member *member = state_member(sim.truth, promoted);
	const struct member *named = state_member(sim.truth,
	    forecast->member_id);

	/*
	 * The simulated network reorders messages, so a voter can receive the
	 * last renewal of a lease after its release, and then waits for the lease
	 * to expire.  By then the crashed primary is a candidate again.
	 */
	if (named != NULL && promoted == before &&
	    state_waits_for_lease(sim.truth) &&
	    state_reign(sim.truth)->record.seal_ms >=
		sim.truth->settings.lease_ms)
		return true;
	if (member == NULL || named == NULL || promoted == before ||
	    member->no_failover || member->maintenance_us != 0)
		return false;
	/* A standby may turn out to have all the WAL of the crashed primary. */
	if (forecast->outcome == FORECAST_RESTART)
		return forecast->obstacle == OBSTACLE_UNPROVEN ||
		    forecast->obstacle == OBSTACLE_LAG;
	/*
	 * While clients write, chance decides which node has the last byte of
	 * WAL.  A node that is slow to answer the seal is not waited for.
	 */
	return member->priority == named->priority || !sim.clients_rest ||
	    forecast->needs_recovery ||
	    state_reign(sim.truth)->record.seal_ms >= STANDBY_WAIT_MS;
}

/* No forecast counts on a standby without its agent, which may yet reconnect. */
static bool
lists_unheard_standby(void)
{
	for (uint8_t i = 0; i < sim.truth->sync.count; i++)
		if (!node_of(sim.truth->sync.names[i].member_id)->agent_up)
			return true;
	return false;
}

static void
check_commits(const struct forecast *forecast)
{
	int64_t end = sim.now + (forecast->commits_wait ? 3 : 60) * SECOND;
	int64_t since = sim.now;

	sim.clients_rest = false;
	while (!sim.failed && sim.now < end && sim.last_ack <= since)
		run_ms(STEP_MS);
	if ((sim.last_ack <= since) != forecast->commits_wait &&
	    !(forecast->commits_wait && lists_unheard_standby()))
		sim_fail("forecast", "commits were to %s, but they do not",
		    forecast->commits_wait ? "wait" : "go on");
}

int64_t
check_forecast_of(bool host_lost, struct forecast *forecast)
{
	const uint32_t before = primary()->id;
	const uint64_t epoch = epoch_now();
	const int64_t began = sim.now, end = sim.now + patience();
	struct decide_input input;
	struct trace trace = { 0 };
	uint32_t promoted;
	int64_t took;

	coordinator_input(&coordinator()->agent->coordinator, &input);
	(host_lost ? forecast_host_lost : forecast_crash)(&input, forecast,
	    &trace);
	sim_say(coordinator(), "forecasts %s (%s) %s",
	    outcomes[forecast->outcome],
	    state_name(forecast->member_id, sim.truth), forecast->reason);
	for (char *line = trace.text, *next; *line != '\0'; line = next + 1) {
		next = strchr(line, '\n');
		sim_say(coordinator(), "  %.*s", (int)(next - line), line);
	}
	if (host_lost)
		node_crash_host(primary());
	else
		kill_postgres(primary());
	while (!sim.failed && sim.now < end && epoch_now() == epoch)
		run_ms(5);
	took = sim.now - began;
	promoted = epoch_now() != epoch ? primary()->id : 0;
	sim.counts.forecasts[forecast->outcome]++;
	if (promoted != forecast->member_id &&
	    !is_as_good(forecast, before, promoted))
		sim_fail("forecast",
		    "for %s of %s, %s (%s) was forecast, but %s was promoted; "
		    "%s",
		    host_lost ? "the loss" : "a crash",
		    state_name(before, sim.truth), outcomes[forecast->outcome],
		    state_name(forecast->member_id, sim.truth),
		    state_name(promoted, sim.truth), forecast->reason);
	else if (promoted != 0 && promoted == forecast->member_id)
		check_commits(forecast);
	return took / MS;
}

void
check_forecast(void)
{
	struct forecast forecast;

	sim_say(NULL, "the forecast is checked");
	sim.operator_left = true;
	for (int i = 0; i < 100 && !has_coordinator(); i++)
		run_ms(STEP_MS);
	if (!has_coordinator())
		return;
	change_settings();
	run_ms(500);
	stop_some();
	sim.clients_rest = sim_chance(600);
	if (check_forecast_settle() && primary()->pg.run == PG_OPEN)
		(void)check_forecast_of(sim_chance(500), &forecast);
}
