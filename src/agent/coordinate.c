/*
 * coordinate.c - what only the coordinator does: keep the soft view, ask the
 * core for a decision while a quorum is fresh, and propose it.
 */
#include <string.h>

#include "agent/agent.h"
#include "core/mutant.h"
#include "lib/log.h"
#include "lib/stop_point.h"
#include "report_hear.h"

void
coordinate_reset(struct agent *agent)
{
	coordinator_reset(&agent->coordinator);
	agent->view_applied = 0;
	agent->proposal_pending = false;
}

/* What others have agreed meanwhile explains one; more come once a beat. */
#define VAIN_MOST	3

static void
proposed(void *arg, enum proposal_result result, const char *why)
{
	struct agent *agent = arg;

	agent->proposal_pending = false;
	agent->proposed = local_clock(&agent->local);
	if (result == PROPOSAL_APPLIED)
		agent->vain = 0;
	else {
		log_info("decide", "the coordinator's decision had no effect: "
		    "%s", why);
		if (agent->vain < VAIN_MOST)
			agent->vain++;
	}
	local_ask_turn(&agent->local, TURN_CHANGE);
}

static void
handover_proposed(void *arg, enum proposal_result result, const char *why)
{
	const struct agent *agent = arg;

	if (result == PROPOSAL_APPLIED)
		STOP_POINT(agent->local.conf.state_dir, "handover-recorded");
	proposed(arg, result, why);
}

static bool
may_propose(const struct agent *agent)
{
	return !agent->proposal_pending && (agent->vain < VAIN_MOST ||
	    monotime_diff_ms(agent->local.now, agent->proposed) >=
	    agent->local.state.settings.heartbeat_ms);
}

static void
log_trace(const struct trace *trace)
{
	for (const char *line = trace->text; *line != '\0';) {
		const size_t len = strcspn(line, "\n");

		log_info("decide", "%.*s", (int)len, line);
		line += len + (line[len] == '\n');
	}
}

static void
act_on(struct agent *agent, const struct decision *decision)
{
	struct local *local = &agent->local;
	enum raft_change change;

	switch (decision->action) {
	case DECIDE_PROPOSE:
		agent->proposal_pending = true;
		raftio_propose(local->raftio, &decision->command,
		    decision->command.type == CMD_HANDOVER ? handover_proposed :
							     proposed,
		    agent);
		return;
	case DECIDE_TRANSFER:
		raftio_transfer(local->raftio, decision->member_id);
		return;
	case DECIDE_ADD_LEARNER:
		change = RAFT_ADD_LEARNER;
		break;
	case DECIDE_PROMOTE_VOTER:
		STOP_POINT(local->conf.state_dir, "voter-adding");
		change = RAFT_PROMOTE_VOTER;
		break;
	case DECIDE_DEMOTE_VOTER:
		STOP_POINT(local->conf.state_dir, "voter-removing");
		change = RAFT_DEMOTE_VOTER;
		break;
	case DECIDE_REMOVE_SERVER:
		change = RAFT_REMOVE;
		break;
	default:
		return;
	}
	raftio_change(local->raftio, change, decision->member_id);
}

/* What is concluded now from how regularly others are heard. */
static void
follow_pace(struct agent *agent)
{
	int64_t ms = pace_detect_ms(
	    &agent->lease.pace, &agent->local.state.settings, agent->local.now);

	if (ms != agent->coordinator.view.detect_ms)
		log_info("decide", "the timeout for detecting a failed primary "
		    "is now %lld ms", (long long)ms);
	agent->coordinator.view.detect_ms = ms;
	agent->coordinator.view.heartbeat_ms =
	    agent->local.state.settings.heartbeat_ms;
}

static bool
has_primary(const struct agent *agent)
{
	const struct reign *reign = state_reign(&agent->local.state);
	const struct hearing *primary = reign == NULL ? NULL :
	    view_of(&agent->coordinator.view, reign->primary_id);

	return primary != NULL && primary->report.pg_role == PG_ROLE_PRIMARY;
}

void
coordinate(struct agent *agent)
{
	struct local *local = &agent->local;
	struct decide_input input;
	struct decision decision;
	struct report own;

	/* Turns come with every beat: a gap is this host's own. */
	if (!monotime_is_never(agent->coordinator.late.turn))
		pace_note(&agent->lease.pace, monotime_diff_ms(local->now,
		    agent->coordinator.late.turn), local->now);
	late_turn(&agent->coordinator.late, &local->state.settings,
	    local->now);
	coordinator_keep_time(&agent->coordinator);
	local->has_primary = has_primary(agent);
	if (!raftio_is_leader(local->raftio))
		agent->services->retire(agent->services);
	if (!raftio_is_leader(local->raftio) || local->stopping ||
	    local_is_shut_out(local))
		return;
	welcome_members(&agent->welcomer);
	/* "I am leader" is no permission: a majority must have answered. */
	if (!raftio_may_decide(local->raftio) && !RULE_OFF("may-decide"))
		return;
	agent->services->coordinate(agent->services);
	if (!may_propose(agent))
		return;
	if (agent->view_applied != local->state.applied) {
		agent->view_applied = local->state.applied;
		view_keep_members(&agent->coordinator.view, &local->state);
	}
	say_report(agent, &own);
	report_hear(&agent->coordinator, &own);
	follow_pace(agent);
	coordinator_input(&agent->coordinator, &input);
	trace_reset(&agent->coordinator.trace);
	decide(&input, &decision, &agent->coordinator.trace);
	if (decision.action == DECIDE_NOTHING)
		return;
	if (decision.action != DECIDE_PROPOSE) {
		/* The consensus answers a change by its log, not to us. */
		if (monotime_diff_ms(local->now, agent->changed) <
		    local->state.settings.election_ms)
			return;
		agent->changed = local->now;
	}
	log_trace(&agent->coordinator.trace);
	act_on(agent, &decision);
}
