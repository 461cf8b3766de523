/*
 * site_forecast.c - runs the forecast for the loss of a site, and works out
 * which command an operator would need.
 */
#include "core/site_forecast.h"

#include <string.h>

#include "core/lag.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "core/sites.h"
#include "core/texts.h"
#include "decide_internal.h"

const char *
site_outcome_name(unsigned outcome)
{
	static const char *const names[] = {
#define X(symbol, name) name,
		SITE_OUTCOME_LIST(X)
#undef X
	};

	return outcome < sizeof(names) / sizeof(names[0]) ? names[outcome] :
							    "unknown";
}

static bool
survives_with_data(const struct decide_input *input, const char *site,
    const struct member *member)
{
	return !site_has(site, member) && member->has_data &&
	    member->phase == MEMBER_READY &&
	    liveness_is_reporting(input->state, input->view, member->id,
		input->now);
}

/* Sets the surviving standby with the least lag, and that lag. */
static void
find_least_lag(const struct decide_input *input, const char *site,
    struct site_forecast *forecast)
{
	struct lag lag;

	for (uint32_t i = 0; i < input->state->member_count; i++) {
		const struct member *member = &input->state->members[i];

		if (!survives_with_data(input, site, member))
			continue;
		lag_of(input->state, input->view, member->id, &lag);
		/* The LSNs of a node that has not rejoined are of another history. */
		lag.known = lag.known && !member->given_up;
		if (forecast->member_id != 0 &&
		    (!lag.known || lag.flush.bytes >= forecast->lag_bytes))
			continue;
		forecast->member_id = member->id;
		forecast->lag_bytes = lag.known ? lag.flush.bytes :
						  BYTES_UNKNOWN;
		forecast->lag_ms = lag.known ? lag.flush.ms : MS_UNKNOWN;
	}
}

bool
site_survivors_have_commits(const struct state *state,
    const bool is_lost[MEMBERS_MAX])
{
	struct sealed_node survivors[MEMBERS_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		if (!is_lost[i] && state->members[i].has_data)
			survivors[count++] = (struct sealed_node){
				.member_id = state->members[i].id,
				.incarnation = state->members[i].incarnation
			};
	for (uint32_t i = 0; i < state->cover_count; i++)
		if (!quorum_cover_is_met(&state->covers[i], survivors, count,
			NULL, state_name, state))
			return false;
	return state->settings.durability != DURABILITY_ASYNC;
}

static void
take_failover(const struct forecast *run, struct site_forecast *forecast)
{
	forecast->outcome = SITE_FAILOVER;
	forecast->member_id = run->member_id;
	forecast->commits_wait = run->commits_wait;
	if (!run->commits_wait)
		forecast->in_ms = run->in_ms != MS_UNKNOWN ? run->in_ms :
							     run->waited_ms;
}

static void
lose_primary(const struct decide_input *input, const char *site,
    const struct forecast_fault *fault, struct site_forecast *forecast,
    struct trace *trace)
{
	bool is_lost[MEMBERS_MAX] = { false };
	struct forecast run;

	forecast_run(input, fault, &run, trace);
	if (run.incomplete && run.outcome != FORECAST_FAILOVER)
		return;
	find_least_lag(input, site, forecast);
	for (uint32_t i = 0; i < input->state->member_count; i++)
		is_lost[i] = !survives_with_data(input, site,
		    &input->state->members[i]);
	forecast->loses_nothing = site_survivors_have_commits(input->state,
				      is_lost) &&
	    !decide_some_commits_do_not_wait(input);
	memcpy(forecast->reason, run.reason, sizeof(forecast->reason));
	if (run.outcome == FORECAST_FAILOVER) {
		take_failover(&run, forecast);
		forecast->loses_nothing = input->state->settings.durability !=
			DURABILITY_ASYNC &&
		    !run.risks_unawaited;
	} else if (forecast->member_id == 0)
		forecast->outcome = SITE_NO_DATA_LEFT;
	else if (run.obstacle == OBSTACLE_NO_MAJORITY)
		forecast->outcome = SITE_NEEDS_FORCE;
	else if (run.obstacle == OBSTACLE_UNPROVEN ||
	    run.obstacle == OBSTACLE_LAG)
		forecast->outcome = SITE_NEEDS_ACCEPTED_LOSS;
	else
		forecast->outcome = SITE_NO_FAILOVER;
}

static void
trace_commits(const struct state *state, const struct forecast_commits *commits,
    struct trace *trace)
{
	char names[SITE_TEXT_MAX] = "";

	trace_add(trace, "the primary is in another site, and %s",
	    commits->has_majority ?
		"a majority of the voters is left" :
		"stops because it reaches no majority of the voters");
	if (!commits->has_majority || commits->list.k == 0)
		return;
	for (uint8_t i = 0; i < commits->list.count; i++)
		text_join(names, SITE_TEXT_MAX, ", ", "%s",
		    state_name(commits->list.names[i].member_id, state));
	trace_add(trace, "synchronous standbys %s: any %u of {%s}",
	    commits->wait_ms != 0 ? "after sync_leave" : "as now",
	    commits->list.k, names);
}

static void
lose_others(const struct decide_input *input,
    const struct forecast_fault *fault, struct site_forecast *forecast,
    struct trace *trace)
{
	struct forecast_commits commits;

	forecast_others_lost(input, fault, &commits);
	trace_commits(input->state, &commits, trace);
	forecast->member_id = state_reign(input->state)->primary_id;
	forecast->loses_nothing = true;
	forecast->is_synchronous = commits.list.k > 0;
	if (!commits.has_majority)
		forecast->outcome = SITE_NEEDS_FORCE;
	else if (commits.list.count < commits.list.k)
		forecast->outcome = SITE_COMMITS_STOP;
	else {
		forecast->in_ms = commits.wait_ms;
		forecast->outcome = commits.wait_ms != 0 ? SITE_COMMITS_PAUSE :
							   SITE_NOTHING_STOPS;
	}
}

void
site_forecast_run(const struct decide_input *input, const char *site,
    struct site_forecast *forecast, struct trace *trace)
{
	const struct state *state = input->state;
	struct forecast_fault fault = { 0 };

	*forecast = (struct site_forecast){ .in_ms = MS_UNKNOWN,
		.lag_bytes = BYTES_UNKNOWN,
		.lag_ms = MS_UNKNOWN };
	if (state_phase(state) != REIGN_OPEN ||
	    !primary_is_healthy(state, input->view, input->now))
		return;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (site_has(site, &state->members[i]))
			fault.lost[fault.lost_count++] = state->members[i].id;
	if (site_has(site, state_member(state, state_reign(state)->primary_id)))
		lose_primary(input, site, &fault, forecast, trace);
	else
		lose_others(input, &fault, forecast, trace);
}
