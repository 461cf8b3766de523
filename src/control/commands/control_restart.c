/*
 * control_restart.c - planned restarts of PostgreSQL, as the operator orders
 * them.
 *
 * Finds out who is to be restarted and in which order, and says what that
 * interrupts; the job is the coordinator's to carry through.
 */
#include <stdio.h>

#include "../control_forecast.h"
#include "../control_internal.h"
#include "../control_losses.h"
#include "../warm_cache.h"
#include "../control_pending.h"
#include "core/checksum_rule.h"
#include "core/copies.h"
#include "core/node_commands.h"
#include "core/pending.h"
#include "core/shorten.h"
#include "core/tags.h"
#include "core/texts.h"
#include "window/window_messages.h"

/* What is to be restarted. */
struct restart {
	const struct request *request;
	const struct member *only;	/* NULL: --rolling */
	bool pending;			/* only where settings wait for it */
	bool of_window;			/* a step of the maintenance window */
	bool for_checksums;		/* such a step, also without a window */
	uint32_t window_id;		/* its only node; 0 = all */
	bool with_primary;
	bool with_sync;			/* a standby that may acknowledge */
	char error[ERRMSG_MAX];
	struct job job;
};

/* What a restart would change there: by its files, else as it was heard. */
static const char *
pending_there(const struct restart *restart, const struct member *member)
{
	const struct report *report = request_report(restart->request,
	    member->id);
	const char *error;
	const char *pending = pending_of(restart->request, member->name,
	    &error);

	return pending != NULL ? pending : report != NULL ? report->pending :
	    "";
}

/*
 * A standby keeps as much of some settings as its primary has.  So a value that
 * is lowered for the whole cluster does not yet show as pending on a standby.
 */
static bool
cluster_lowers(const struct coordinator *coordinator,
    const struct restart *restart)
{
	const struct state *state = &coordinator->local->state;
	const struct member *primary = state_member(state,
	    state_reign(state)->primary_id);
	bool raises, lowers = false;

	if (state->configuration.version != 0 && restart->only == NULL &&
	    primary != NULL)
		pending_direction(pending_there(restart, primary), &raises,
		    &lowers);
	return lowers;
}

/* A refusal, or NULL with that node taken in or left out. */
static const char *
take_node(const struct coordinator *coordinator, struct restart *restart,
    const struct member *member)
{
	bool primary = member->id ==
	    state_reign(&coordinator->local->state)->primary_id;
	const struct report *report = request_report(restart->request,
	    member->id);
	const char *error;

	if (!member->has_data || member->leaving || (restart->only != NULL &&
	    restart->only != member) || (restart->only == NULL &&
	    member->maintenance_us != 0) ||
	    (restart->window_id != 0 && restart->window_id != member->id))
		return NULL;
	if (restart->of_window && pending_there(restart, member)[0] != '\0' &&
	    !coordinator->local->state.settings.maintenance_pending)
		return "has changed settings that its restart would apply, but "
		    "maintenance_pending is off";
	if (member->phase != MEMBER_READY)
		return "is still being cloned";
	if (report == NULL)
		return "is not reporting";
	if (restart->pending && pending_there(restart, member)[0] == '\0' &&
	    !cluster_lowers(coordinator, restart))
		return NULL;
	(void)pending_of(restart->request, member->name, &error);
	if (error != NULL) {
		shorten_format(restart->error, sizeof(restart->error),
		    "would not "
		    "start again, because of an error in %s", error);
		return restart->error;
	}
	if (restart->only == NULL && !primary && !report->receiver_streaming)
		return "is not streaming, and must be healthy before other "
		    "nodes are restarted";
	restart->job.left[restart->job.left_count++] = member->id;
	restart->with_primary = restart->with_primary || primary;
	restart->with_sync |= !primary && tag_may_acknowledge(member);
	return NULL;
}

/* Does a setting that standbys must have as much of rise on any of them? */
static bool
is_raised_there(const struct coordinator *coordinator,
    const struct restart *restart, const struct member *primary)
{
	const struct state *state = &coordinator->local->state;
	bool raises, lowers;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		if (primary == &state->members[i])
			continue;
		pending_direction(pending_there(restart, &state->members[i]),
		    &raises, &lowers);
		if (raises)
			return true;
	}
	return false;
}

/*
 * A standby must not have less of some settings than its primary: what is
 * lowered takes effect on the primary first.  That is done in place, as it is
 * with what was raised there alone, because a standby that takes over keeps
 * what it had.  Where others are raised at the same time, replay stands still
 * on a standby until its turn comes.  NULL, or why not like this.
 */
static const char *
choose_order(const struct coordinator *coordinator, struct restart *restart)
{
	const struct state *state = &coordinator->local->state;
	const struct member *primary = state_member(state,
	    state_reign(state)->primary_id);
	const struct report *report = primary != NULL ?
	    request_report(restart->request, primary->id) :
	    NULL;
	bool raises, lowers, there;

	if (report == NULL || !restart->with_primary)
		return NULL;
	pending_direction(pending_there(restart, primary), &raises, &lowers);
	there = raises && is_raised_there(coordinator, restart, primary);
	if (there && restart->only != NULL)
		return "the standbys must be restarted first: a setting is "
		    "being increased, and PostgreSQL requires it to be at "
		    "least as high on the standbys as on the primary";
	restart->job.primary = lowers ? RESTART_IN_PLACE_FIRST :
	    restart->only != NULL || raises != there ?
	    RESTART_IN_PLACE : RESTART_HAND_OVER;
	return NULL;
}

static void
say_what(const struct state *state, const struct restart *restart, char *text,
    size_t size)
{
	uint32_t primary = state_reign(state)->primary_id;
	bool first = true;
	uint8_t i, pass;

	snprintf(text, size,
	    "PostgreSQL would be "
	    "restarted on ");
	/* The primary where its turn is. */
	for (pass = 0; pass < 2; pass++)
		for (i = 0; i < restart->job.left_count; i++) {
			if ((restart->job.left[i] == primary) !=
			    (pass == (restart->job.primary !=
			    RESTART_IN_PLACE_FIRST)))
				continue;
			text_append(text, size, "%s%s", first ? "" : ", ",
			    state_name(restart->job.left[i], state));
			first = false;
		}
	if (restart->with_primary)
		text_append(text, size,
		    restart->job.primary != RESTART_HAND_OVER ?
			"; %s is the primary and is restarted in place: all "
			"its "
			"connections are closed, and writes are unavailable "
			"during "
			"the restart" :
			"; a standby takes over from %s first, which briefly "
			"interrupts writes",
		    state_name(primary, state));
	if (restart->job.alone && restart->with_sync)
		text_append(text, size,
		    "; commits wait while a "
		    "standby restarts, because no other standby can "
		    "acknowledge them");
}

/*
 * Chooses a restart in place where a switchover would lose data, unless the
 * operator insists on one.  False: the nodes are still being asked.
 */
static bool
choose_method(struct request *r, struct restart *restart)
{
	enum losses_method method = request_flag_arg(r, "switchover") ?
	    LOSSES_SWITCHOVER : LOSSES_RESTART;
	struct decide_input input;

	coordinator_input(r->coordinator, &input);
	if (restart->of_window && method == LOSSES_RESTART &&
	    decide_planned_successor(&input) == 0)
		method = LOSSES_IN_PLACE;
	if (restart->job.primary != RESTART_HAND_OVER ||
	    request_flag_arg(r, "in_place"))
		method = LOSSES_IN_PLACE;
	if (request_awaits_losses(r, method, 0))
		return false;
	if (restart->job.primary == RESTART_HAND_OVER &&
	    losses_in_place(r->losses.report))
		restart->job.primary = RESTART_IN_PLACE;
	return true;
}

/* False: the request has its answer, or waits. */
static bool
find_nodes(struct request *r, struct restart *restart)
{
	const struct state *state = &r->local->state;
	struct decide_input input;
	const char *why;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		why = take_node(r->coordinator, restart, &state->members[i]);
		if (why == NULL)
			continue;
		return request_refuse(r,
		    why == restart->error ?
			"Correct the error and run the command again." :
			"Run failoverctl status to see why.",
		    "%s %s", state->members[i].name, why);
	}
	if (restart->job.left_count == 0)
		return request_done(r, NULL,
		    "no setting is waiting for a restart");
	if (restart->job.left_count > 1 &&
	    state->paused_until_us > clock_wall_us())
		return request_refuse(r, "Run failoverctl resume first.",
		    "the cluster is paused, so a rolling restart cannot "
		    "proceed");
	why = choose_order(r->coordinator, restart);
	if (why != NULL)
		return request_refuse(r, "Run failoverctl restart --rolling.",
		    "%s", why);
	if (restart->with_primary && !choose_method(r, restart))
		return false;
	coordinator_input(r->coordinator, &input);
	if (restart->job.primary == RESTART_HAND_OVER &&
	    decide_planned_successor(&input) == 0)
		return request_refuse(r,
		    "Run failoverctl restart NODE to restart it in place.",
		    "no standby can take over from the primary");
	restart->job.alone = restart->job.left_count > restart->with_primary &&
	    decide_is_alone(state);
	return true;
}

/* With --yes there is no dry run to say what the restart means for commits. */
static void
warn_of_commits(struct request *r, const struct restart *restart)
{
	const struct state *state = &r->local->state;
	int64_t others = 0;

	if (!restart->with_sync || state->settings.durability == DURABILITY_ASYNC)
		return;
	for (uint32_t i = 0; i < state->member_count; i++)
		others += &state->members[i] != restart->only &&
		    tag_may_acknowledge(&state->members[i]) &&
		    copies_is_current(state, &r->coordinator->view,
		    &state->members[i], r->local->now);
	if (restart->job.alone && !request_flag_arg(r, "dry_run"))
		request_notice(r, "WARNING: commits wait while a standby "
		    "restarts, because no other standby can acknowledge them.");
	else if (!restart->job.alone && others < state->settings.sync_standbys)
		request_notice(r, "WARNING: commits would wait, so the standby "
		    "is restarted only if another one returns within "
		    "clone_timeout.");
}

static void
begin_restart(struct request *r, const struct restart *restart)
{
	struct command command;
	char text[ERRMSG_MAX];

	request_new_command(&command, CMD_JOB_START);
	command.u.job = restart->job;
	command.u.job.kind = JOB_RESTART;
	command.u.job.step = JOB_STEP_NEXT;
	if (restart->for_checksums && !restart->with_primary) {
		command.u.job.primary = RESTART_CHECKSUMS;
		command.u.job.alone = !checksum_can_spare(&r->local->state,
		    restart->window_id);
	}
	if (restart->job.left_count == 1)
		snprintf(command.u.job.name, sizeof(command.u.job.name), "%s",
		    state_name(restart->job.left[0], &r->local->state));
	snprintf(command.u.job.text, sizeof(command.u.job.text),
	    "choosing the first node to restart");
	snprintf(command.why, sizeof(command.why), "restart of %s started %s",
	    command.u.job.name[0] != '\0' ?
	    command.u.job.name : "one node at a time",
	    restart->for_checksums ? "for data checksums" : restart->of_window ?
	    "by the maintenance window" : "by the operator");
	if (!request_may_propose(r, &command))
		return;
	if (restart->with_primary && restart->job.primary == RESTART_HAND_OVER &&
	    !request_flag_arg(r, "dry_run") && request_awaits_warm_cache(r, 0))
		return;
	warn_of_commits(r, restart);
	if (request_flag_arg(r, "dry_run")) {
		say_what(&r->local->state, restart, text, sizeof(text));
		request_answer_dry_run(r, text, json_pack("{s:b}", "asks",
		    restart->with_primary ||
		    (restart->job.alone && restart->with_sync)));
		return;
	}
	request_announce_losses(r);
	request_start_job(r, &command);
}

void
control_restart(struct request *r)
{
	const struct member *only = NULL;
	struct database_verdict verdict;
	struct decide_input input;
	const json_t *window = json_object_get(r->args, "window");
	struct restart restart = { .request = r,
		.pending = request_flag_arg(r, "pending"),
		.of_window = window != NULL,
		.for_checksums = window_order_read(window).kind ==
		    WINDOW_CHECKSUMS };

	if (!restart.pending)
		restart.window_id = (uint32_t)window_order_read(window).member_id;
	if (request_text_arg(r, "node")[0] != '\0' &&
	    (only = request_named_member(r)) == NULL)
		return;
	restart.only = only;
	coordinator_input(r->coordinator, &input);
	if (!node_judge_restart(&input, only, &verdict))
		request_refuse_verdict(r, &verdict);
	else if (!request_awaits_reconnection(r, 0) && !pending_ask(r) &&
	    find_nodes(r, &restart))
		begin_restart(r, &restart);
}
