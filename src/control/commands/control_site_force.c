/*
 * control_site_force.c - force-quorum in a cluster with sites.
 *
 * The agent that was asked collects an answer from every member that it reaches
 * ("force-look"), lets force_plan.c judge the answers, and has the chosen member
 * begin the new generation ("force-run").
 */
#include "control_sites.h"

#include <string.h>

#include "core/shorten.h"
#include "core/sites.h"
#include "core/texts.h"
#include "lib/fail.h"
#include "membership/link_ping.h"
#include "membership/links.h"
#include "membership/peer_list.h"
#include "membership/site_force.h"

/* keys in the request's args */
#define ROUNDS "rounds"
#define ORDER  "order"

/* in the answer of an agent that has no state, with its name */
#define STATELESS "stateless"

#define ASK_AGAIN_MS 250
#define DEADLINE_MS  120000
#define STATUS_HINT  "Run failoverctl status."

static bool
can_take_part(const struct local *local)
{
	return site_force_has_state(local) && sites_in_effect(&local->state);
}

/* ---- the chosen member ---- */

void
control_force_look(struct request *r)
{
	if (site_force_has_state(r->local))
		request_data(r, force_answer_json(r));
	else if (state_member(&r->local->state, local_self(r->local)) != NULL)
		request_not_member(r);
	else
		request_result(r, EXIT_CANNOT_TELL,
		    "this node has no state of the cluster", NULL,
		    json_pack("{s:s}", STATELESS, r->local->conf.node));
}

static json_t *
order_json(const struct command *command)
{
	json_t *lost = json_array();

	for (uint32_t i = 0; i < command->u.generation.lost_count; i++)
		json_array_append_new(lost,
		    json_integer(command->u.generation.lost[i]));
	return json_pack("{s:I,s:I,s:o,s:o}", "generation",
	    (json_int_t)command->u.generation.generation, "last_heard_us",
	    (json_int_t)command->u.generation.last_heard_us, "lost", lost,
	    "why", control_text(command->why));
}

static int
run_order(struct local *local, const json_t *order, char *errmsg)
{
	const json_t *lost = json_object_get(order, "lost");
	struct command command;

	request_new_command(&command, CMD_SITE_GENERATION);
	command.u.generation.generation = (uint64_t)json_number_of(order,
	    "generation");
	command.u.generation.survivor_id = local_self(local);
	command.u.generation.last_heard_us = json_number_of(order,
	    "last_heard_us");
	for (size_t i = 0; i < json_array_size(lost) && i < MEMBERS_MAX; i++)
		command.u.generation.lost[command.u.generation.lost_count++] =
		    (uint32_t)json_integer_value(json_array_get(lost, i));
	shorten_copy(command.why, sizeof(command.why), json_text(order, "why"));
	if (can_take_part(local) &&
	    command.u.generation.generation > local->state.generation &&
	    command.u.generation.generation >
		raftio_superseded_by(local->raftio))
		return site_force_run(local, &command, errmsg);
	return fail(errmsg,
	    "another force-quorum has been run in the meantime");
}

static void
drop_links(struct local *local)
{
	links_drop_all(local, "force-quorum has begun a new generation");
}

void
control_force_run(struct request *r)
{
	struct local *local = r->local;
	char errmsg[ERRMSG_MAX];
	int result;

	if (r->remote_node[0] == '\0') {
		request_answer(r, EXIT_NOT_PERMITTED,
		    "Run failoverctl force-quorum.",
		    "only another agent can send this request");
		return;
	}
	result = run_order(local, r->args, errmsg);
	if (result == RAFT_E_BUSY) {
		request_wait(r, control_force_run);
		return;
	}
	request_result(r, result == 0 ? EXIT_DONE : EXIT_REFUSED,
	    result == 0 ? "" : errmsg, NULL, NULL);
	if (result == 0)
		drop_links(local);
}

/* ---- waiting for the new primary ---- */

/* This agent may give up its state and get a new identity meanwhile. */
static void
watch_generation(struct request *r)
{
	const struct state *state = &r->local->state;
	const json_t *order = json_object_get(r->args, ORDER);
	const json_t *line =
	    json_object_iter_value(json_object_iter(request_answers(r,
		"force-run")));

	/* The chosen agent closes its links at once, so its answer may be lost. */
	if (strcmp(json_text(line, "type"), "result") == 0 &&
	    json_number_of(line, "exit") != EXIT_DONE)
		request_refuse(r, STATUS_HINT, "%s", json_text(line, "text"));
	else if (state->generation ==
		(uint64_t)json_number_of(order, "generation") &&
	    state_phase(state) == REIGN_OPEN)
		request_done(r,
		    "Run failoverctl remove NODE for each host that will never "
		    "be back.",
		    "%s is primary of epoch %llu. The lost nodes stay members, "
		    "and rejoin by themselves when they are back",
		    state_reign(state)->name,
		    (unsigned long long)state_reign(state)->epoch);
	else if (request_has_waited(r, DEADLINE_MS))
		request_fail(r, STATUS_HINT,
		    "force-quorum was started, but this node has not seen a "
		    "new primary yet");
}

static void
run_here(struct request *r)
{
	char errmsg[ERRMSG_MAX];
	const int result = run_order(r->local, json_object_get(r->args, ORDER),
	    errmsg);

	if (result == RAFT_E_BUSY && !request_has_waited(r, DEADLINE_MS))
		return;
	if (result != 0)
		request_refuse(r, NULL, "%s", errmsg);
	else {
		request_wait(r, watch_generation);
		drop_links(r->local);
	}
}

static void
carry_out(struct request *r, const struct force_plan *plan)
{
	const struct state *state = &r->local->state;
	const char *chosen = state_name(plan->chosen->member_id, state);
	char lost[SITE_TEXT_MAX] = "";
	struct command command;

	for (uint32_t i = 0; i < state->member_count; i++)
		if (plan->is_lost[i])
			text_join(lost, SITE_TEXT_MAX, ", ", "%s",
			    state->members[i].name);
	force_plan_command(state, plan, &command);
	shorten_format(command.why, sizeof(command.why),
	    "force-quorum: %s begins generation %llu; given up: %s", chosen,
	    (unsigned long long)command.u.generation.generation,
	    lost[0] != '\0' ? lost : "no member");
	json_object_set_new(r->args, ORDER, order_json(&command));
	if (plan->chosen->member_id == local_self(r->local)) {
		request_wait(r, run_here);
		run_here(r);
	} else {
		request_wait(r, watch_generation);
		request_ask(r, chosen, "force-run", order_json(&command));
	}
}

/* ---- judging the answers ---- */

void
control_force_refuse_superseded(struct request *r)
{
	const char *node = local_other_side(r->local,
	    &r->local->generations.successor);

	request_refuse(r,
	    "Run failoverctl status there. To go on from this node instead, "
	    "stop the agents of that generation, and repeat this command after "
	    "15 seconds.",
	    "the cluster has continued in a later generation, in which %s "
	    "still answers",
	    node != NULL && node[0] != '\0' ? node : "a member");
}

static void
refuse_plan(struct request *r, const struct force_plan *plan)
{
	const struct state *state = &r->local->state;
	const char *name = plan->chosen != NULL ?
	    state_name(plan->chosen->member_id, state) :
	    "";

	if (plan->verdict == FORCE_HAS_SUCCESSOR)
		control_force_refuse_superseded(r);
	else if (plan->verdict == FORCE_HAS_COORDINATOR)
		request_refuse(r, STATUS_HINT,
		    "a majority is available: %s still hears a coordinator",
		    name);
	else if (plan->verdict == FORCE_HAS_MAJORITY)
		request_refuse(r, STATUS_HINT,
		    "a majority is available: enough voters have answered to "
		    "elect a coordinator");
	else if (plan->verdict == FORCE_PRIMARY_ANSWERS)
		request_refuse(r,
		    "Start the agents of that site, or repair the network "
		    "to them. To go on without the site, switch it off.",
		    "the primary is not lost: %s still gets an answer from "
		    "PostgreSQL on %s",
		    name, state_reign(state)->name);
	else
		request_refuse(r,
		    state_kept_member(state) != NULL ?
			"See IF SOMETHING FAILS in failover-upgrade(7)." :
			"Try another node. If no node with data is left, "
			"follow "
			"ALL DATA NODES ARE LOST in failover-backup(7).",
		    "no reachable member has a complete data directory");
}

static void
ask_again(struct request *r)
{
	if (request_has_waited(r, ASK_AGAIN_MS))
		control_site_force(r);
}

static void
wait_for_silence(struct request *r, int64_t wait_ms)
{
	request_progress(r,
	    PATH_FORMAT("waiting %lld s, until the lost nodes can no longer "
			"start a primary by themselves",
		(long long)(wait_ms + 999) / 1000));
	request_wait(r, ask_again);
}

/*
 * An agent believes in a coordinator that has just died for up to an election
 * timeout.  Returns true if the members will be asked again.
 */
static bool
doubts_coordinator(struct request *r, const struct force_plan *plan)
{
	const struct state *state = &r->local->state;
	const json_int_t rounds = json_number_of(r->args, ROUNDS);
	bool lacks_voter = false;

	for (uint32_t i = 0; i < state->member_count; i++)
		lacks_voter = lacks_voter ||
		    (plan->is_lost[i] && state->members[i].voter);
	if (plan->verdict != FORCE_HAS_COORDINATOR || !lacks_voter ||
	    rounds * ASK_AGAIN_MS > 2 * state->settings.election_ms)
		return false;
	json_object_set_new(r->args, ROUNDS, json_integer(rounds + 1));
	request_wait(r, ask_again);
	return true;
}

static void
follow_plan(struct request *r, const struct force_plan *plan)
{
	const struct state *state = &r->local->state;
	struct trace trace;

	if (doubts_coordinator(r, plan))
		return;
	if (plan->verdict != FORCE_ALLOWED &&
	    plan->verdict != FORCE_TOO_EARLY) {
		refuse_plan(r, plan);
		return;
	}
	trace_reset(&trace);
	peer_list_trace_foreign(r->local, &trace);
	site_loss_of_force(state, plan, &trace);
	if (request_flag_arg(r, "dry_run")) {
		request_set_data(r, control_trace(&trace));
		request_done(r, NULL,
		    "would make %s the primary, and keep all members; nothing "
		    "was changed",
		    state_name(plan->chosen->member_id, state));
		return;
	}
	site_loss_announce(r, &trace);
	json_object_set_new(r->args, "shown", json_true());
	if (plan->verdict == FORCE_TOO_EARLY)
		wait_for_silence(r, plan->wait_ms);
	else
		carry_out(r, plan);
}

/* An agent without a state never falls silent, but cannot start a primary either. */
static void
forget_stateless(const struct state *state, const json_t *data,
    struct force_answer *answers, uint32_t count)
{
	const struct member *member = state_member_named(state,
	    json_text(data, STATELESS));

	for (uint32_t i = 0; i < count && member != NULL; i++)
		answers[i].silence_ms[member - state->members] = -1;
}

static void
judge_answers(struct request *r)
{
	const struct state *state = &r->local->state;
	json_t *lines = request_answers(r, "force-look"), *line;
	const char *node;
	struct force_answer *answers;
	struct force_plan plan;
	struct report report;
	uint32_t count = 0;

	if (!can_take_part(r->local)) {
		request_refuse(r, STATUS_HINT,
		    "another force-quorum has been run in the meantime");
		return;
	}
	answers = request_memory(r,
	    (json_object_size(lines) + 1) * sizeof(*answers));
	json_object_foreach(lines, node, line)
		if (json_number_of(line, "exit") == EXIT_DONE)
			count += force_answer_read(r->local,
			    json_object_get(line, "data"), &answers[count]);
	r->parts->calls->report(r->parts->calls->arg, &report);
	site_force_answer(r->local, &report, &answers[count++]);
	json_object_foreach(lines, node, line)
		forget_stateless(state, json_object_get(line, "data"), answers,
		    count);
	force_plan_make(state, answers, count, clock_wall_us(), &plan);
	follow_plan(r, &plan);
}

void
control_site_force(struct request *r)
{
	request_forget_answers(r, "force-look");
	for (unsigned i = 0; i < r->local->link_count; i++)
		if (link_ping_reaches(r->local, r->local->links[i].node))
			request_ask(r, r->local->links[i].node, "force-look",
			    json_object());
	request_await_answers(r, "force-look", INT64_MAX, judge_answers);
}
