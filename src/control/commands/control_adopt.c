/*
 * control_adopt.c - the requests behind `failoverctl adopt`: ordering an
 * adoption, inspecting a node, and reporting progress.
 *
 * handover.c decides whether an adoption is allowed.  No request here waits for
 * the adoption: the order is in the replicated state and is carried out even if
 * the client goes away.
 */

#include "../control_forecast.h"
#include "../control_internal.h"
#include "core/handover.h"
#include "lib/stop_point.h"

/*
 * Returns the member that the request names.  If there is none, answers the
 * request with an error and returns NULL.
 */
static const struct member *
requested_member(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    request_text_arg(r, "node"));

	if (member == NULL)
		request_refuse(r,
		    "Run failoverctl status to list the members. To add one, "
		    "run failoverctl clone-standby HOST --observe DIR.",
		    "\"%.64s\" is not a member", request_text_arg(r, "node"));
	return member;
}

static void
ordered(struct request *r)
{
	STOP_POINT(r->local->conf.state_dir, "handover-ordered");
	request_done(r, NULL, "begun");
}

void
control_adopt(struct request *r)
{
	const bool dry_run = request_flag_arg(r, "dry_run");
	/* requested_member() frees the request if the node is unknown. */
	const struct member *member = requested_member(r);
	struct decide_input input;
	struct hindrance hindrance;
	struct command command;

	if (member == NULL || request_awaits_restart(r))
		return;
	coordinator_input(r->coordinator, &input);
	if (!(request_flag_arg(r, "undo") ?
		    handover_may_give(&input, member,
			request_flag_arg(r, "force"), &command, &hindrance) :
		    handover_may_take(&input, member, dry_run, &command,
			&hindrance))) {
		request_result(r, EXIT_REFUSED, hindrance.text, hindrance.hint,
		    json_pack("{s:b}", "passes", hindrance.passes));
		return;
	}
	if (command.u.handover.change == CHANGE_LEAVE &&
	    !request_may_propose(r, &command))
		return;
	if (dry_run) {
		request_data(r, NULL);
		return;
	}
	command.time_us = clock_wall_us();
	request_propose(r, &command, ordered);
}

static void
inspection_done(void *arg, json_t *preview)
{
	struct request *r = arg;

	if (request_release(r))
		json_decref(preview);
	else
		request_result(r,
		    preview != NULL ? EXIT_DONE : EXIT_CANNOT_TELL,
		    preview != NULL ? "" : "out of memory", NULL, preview);
}

void
control_adopt_look(struct request *r)
{
	if (!r->local->conf.has_postgresql) {
		request_refuse(r, NULL,
		    "this node is a witness and runs no PostgreSQL");
		return;
	}
	r->pending++;
	former_inspect(&r->membership->former,
	    request_flag_arg(r, "whole") && r->server->watched.on,
	    inspection_done, r);
}

/*
 * Lists the data nodes with the standbys first, which is the order in which
 * their previous cluster managers must be stopped.
 */
static json_t *
data_nodes(const struct state *state)
{
	json_t *nodes = json_array();
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].has_data)
			json_array_insert_new(nodes,
			    state->members[i].id ==
				    state_reign(state)->primary_id ?
				json_array_size(nodes) :
				0,
			    json_string(state->members[i].name));
	return nodes;
}

static json_t *
next_observed(const struct state *state)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].phase == MEMBER_WATCHED)
			return json_string(state->members[i].name);
	return json_null();
}

void
control_adopt_state(struct request *r)
{
	static const char *const words[] = { [HANDOVER_NONE] = "",
		[HANDOVER_TAKE] = "adopted",
		[HANDOVER_LEAVE] = "given back",
		[HANDOVER_GIVE] = "given back" };
	const struct state *state = &r->local->state;
	const struct member *member = requested_member(r);

	if (member == NULL)
		return;
	request_data(r,
	    json_pack("{s:b,s:b,s:s,s:I,s:o,s:o,s:o}", "observed",
		member->phase == MEMBER_WATCHED, "primary",
		member->id == state_reign(state)->primary_id, "being",
		words[member->handover], "index",
		(json_int_t)member->handover_index, "outcome",
		control_text(state->watch.outcome), "nodes", data_nodes(state),
		"next", next_observed(state)));
}
