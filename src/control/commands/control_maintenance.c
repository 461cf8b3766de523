/*
 * control_maintenance.c - planned work on a node, as the operator orders it.
 *
 * Refuses what would leave nobody to write to, or commits waiting; all the
 * rest is agreed, and the coordinator's to carry through.
 */
#include <stdio.h>

#include "../control_forecast.h"
#include "../control_internal.h"
#include "../control_losses.h"
#include "../warm_cache.h"
#include "core/durability.h"
#include "core/quantity.h"
#include "core/window_rule.h"
#include "lib/path.h"

#define MAINTENANCE_S	(2 * 3600)
#define MAINTENANCE_MAX_S (30 * 24 * 3600)
#define SHOWN_MS	5000	/* until this node knows what was agreed */
#define FREE_MS		60000	/* until others have taken its place */

static bool
is_counted_on(const struct state *state, const struct member *member)
{
	return sync_list_names(&state->sync, member->id) ||
	    !state->sync_settled;
}

/* A required standby stays listed while no other can take its place. */
static bool
stays_listed(const struct state *state)
{
	return durability_in_force(state) == DURABILITY_REQUIRED &&
	    state->sync_settled &&
	    state->sync.count <= durability_fewest_standbys(state);
}

/* ---- until it may be stopped ---- */

static uint32_t
followed_member(const struct request *r)
{
	return (uint32_t)json_number_of(r->begun, "maintenance");
}

static void
answer_maintenance(struct request *r, const char *danger)
{
	const bool is_safe = danger[0] == '\0';

	request_answer(r,
	    is_safe || request_flag_arg(r, "force") ? EXIT_DONE :
						      EXIT_BEGUN_FAILED,
	    is_safe ? NULL :
		      "Run failoverctl status to see which nodes are missing.",
	    "%s is in maintenance%s%s",
	    state_name(followed_member(r), &r->local->state),
	    is_safe ? ": it may be stopped and rebooted" :
		      ", but it is not safe to stop it: ",
	    danger);
}

void
follow_maintenance(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = state_member(state, followed_member(r));

	if (member == NULL ||
	    (member->maintenance_us == 0 &&
		(r->has_seen_effect || request_has_waited(r, SHOWN_MS)))) {
		request_fail(r, "Run failoverctl events to see why.",
		    "maintenance was cancelled");
		return;
	}
	if (member->maintenance_us == 0)
		return;
	r->has_seen_effect = true;
	if (!request_is_primary(r, member) &&
	    state_phase(state) == REIGN_OPEN &&
	    (!is_counted_on(state, member) ||
		(request_flag_arg(r, "force") && stays_listed(state)))) {
		request_await_votes(r, json_pack("{s:s}", "node", member->name),
		    answer_maintenance);
		return;
	}
	request_progress(r, PATH_FORMAT(request_is_primary(r, member) ?
	    "another node is taking over from %s" :
	    "removing %s from the synchronous standbys", member->name));
	if (!request_has_waited(r, FREE_MS))
		return;
	request_fail(r,
	    "Run failoverctl status to see which standbys are missing.",
	    "%s is in maintenance, but commits still wait for it",
	    member->name);
}

static void
maintenance_begun(struct request *r)
{
	request_begun(r,
	    "maintenance requested; \"failoverctl status\" shows when the node "
	    "may be stopped",
	    json_pack("{s:i}", "maintenance",
		(int)r->proposal.command.u.maintenance.id));
}

static void
maintenance_ended(struct request *r)
{
	request_done(r, NULL, "maintenance has ended");
}

/* ---- ordering it ---- */

/* A primary needs a successor, and nothing else under way. */
static bool
may_hand_over(struct request *r, const struct member *member)
{
	const struct job *job = state_blocking_job(&r->local->state);
	struct decide_input input;

	coordinator_input(r->coordinator, &input);
	if (job != NULL)
		return request_refuse(r,
		    "Run failoverctl jobs to see its progress.",
		    "%s is the primary, and no standby can take over while job "
		    "%u is running",
		    member->name, job->id);
	if (decide_planned_successor(&input) != 0)
		return true;
	return request_refuse(r, "Run failoverctl status to see why.",
	    "%s is the primary, and no standby can take over", member->name);
}

/* What it will cost, which is asked before. */
static void
answer_preview(struct request *r, const struct member *member,
    const char *time)
{
	request_answer_dry_run(r, PATH_FORMAT("%s would be in maintenance for "
	    "%s%s", member->name, time, request_is_primary(r, member) ?
	    "; a standby takes over from it first, which briefly interrupts "
	    "writes" : ""),
	    json_pack("{s:b}", "asks",
		r->forecast.warning[0] != '\0' ||
		    request_is_primary(r, member)));
}

static void
begin_maintenance(struct request *r, const struct member *member)
{
	const bool is_turn = json_object_get(r->args, "window") != NULL;
	int64_t seconds = json_number_of(r->args, "for");
	struct window_record record;
	struct command command;
	char time[32];

	if (seconds <= 0)
		seconds = MAINTENANCE_S;
	if (seconds > MAINTENANCE_MAX_S) {
		request_refuse(r, NULL,
		    "maintenance must not be longer than 30 days");
		return;
	}
	if (request_is_primary(r, member) &&
	    (request_awaits_reconnection(r, 0) || !may_hand_over(r, member) ||
		request_awaits_losses(r, LOSSES_SWITCHOVER, 0)))
		return;
	text_span(time, seconds);
	request_new_command(&command, CMD_MEMBER_MAINTENANCE);
	command.u.maintenance.id = member->id;
	command.u.maintenance.until_us = clock_wall_us() + seconds * 1000000;
	/* The window's rule knows the maintenance of a turn by its end. */
	window_read_record(&r->local->state, &record);
	if (is_turn && record.turn.member_id == member->id)
		command.u.maintenance.until_us = record.turn.until_s * 1000000;
	snprintf(command.why, sizeof(command.why), "%s was put into "
	    "maintenance for %s %s", member->name, time,
	    is_turn ? "for its turn" : "by the operator");
	if (!request_may_propose(r, &command))
		return;
	if (request_flag_arg(r, "dry_run")) {
		answer_preview(r, member, time);
		return;
	}
	if (request_is_primary(r, member) && request_awaits_warm_cache(r, 0))
		return;
	request_announce_losses(r);
	request_propose(r, &command, maintenance_begun);
}

void
control_maintenance(struct request *r)
{
	const char *node = request_text_arg(r, "node");
	const struct member *member = state_member_named(&r->local->state,
	    node);
	struct command command;

	if (member == NULL || member->phase != MEMBER_READY) {
		request_refuse(r, "Run failoverctl status to list the nodes.",
		    "\"%.64s\" is not a member%s", node,
		    member != NULL ? " yet" : "");
		return;
	}
	if (request_flag_arg(r, "on")) {
		begin_maintenance(r, member);
		return;
	}
	request_new_command(&command, CMD_MEMBER_MAINTENANCE);
	command.u.maintenance.id = member->id;
	snprintf(command.why, sizeof(command.why), "maintenance of %s was "
	    "ended by the operator", member->name);
	request_propose(r, &command, maintenance_ended);
}
