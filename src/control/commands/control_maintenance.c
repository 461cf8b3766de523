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
#include "net/control.h"

#define MAINTENANCE_S	(2 * 3600)
#define MAINTENANCE_MAX_S (30 * 24 * 3600)
#define SHOWN_MS	5000	/* until this node knows what was agreed */
#define FREE_MS		60000	/* until others have taken its place */

static bool
is_primary(const struct state *state, const struct member *member)
{
	return state_reign(state)->primary_id == member->id;
}

static bool
is_counted_on(const struct state *state, const struct member *member)
{
	uint8_t i;

	for (i = 0; i < state->sync.count; i++)
		if (state->sync.names[i].member_id == member->id)
			return true;
	return !state->sync_settled;
}

/* A required standby stays listed while no other can take its place. */
static bool
stays_listed(const struct state *state)
{
	return state->settings.durability == DURABILITY_REQUIRED &&
	    state->sync_settled && state->sync.count <= state->sync.k;
}

static void
say_time(int64_t seconds, char *text, size_t size)
{
	if (seconds % 3600 == 0)
		snprintf(text, size, "%lld h", (long long)(seconds / 3600));
	else if (seconds % 60 == 0)
		snprintf(text, size, "%lld min", (long long)(seconds / 60));
	else
		snprintf(text, size, "%lld s", (long long)seconds);
}

/* ---- until it may be stopped ---- */

static void
answer_maintenance(struct request *r, const char *danger)
{
	const bool is_safe = danger[0] == '\0';
	char text[ERRMSG_MAX];

	snprintf(text, sizeof(text), "%s is in maintenance%s%s",
	    state_name(r->job_id, &r->local->state), is_safe ?
	    ": it may be stopped and rebooted" :
	    ", but it is not safe to stop it: ", danger);
	request_result(r, is_safe || request_flag_arg(r, "force") ? EXIT_DONE :
	    EXIT_BEGUN_FAILED, text, is_safe ? NULL :
	    "Run failoverctl status to see which nodes are missing.", NULL);
}

static void
watch_maintenance(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = state_member(state, r->job_id);
	int64_t waited_ms = monotime_diff_ms(r->local->now, r->waiting_since);
	char text[ERRMSG_MAX];

	if (member == NULL || (member->maintenance_us == 0 &&
	    (r->committed > 0 || waited_ms > SHOWN_MS))) {
		r->waiting = NULL;
		request_result(r, EXIT_BEGUN_FAILED, "maintenance was "
		    "cancelled",
		    "Run failoverctl events to see why.", NULL);
		return;
	}
	if (member->maintenance_us == 0)
		return;
	r->committed = 1;
	if (!is_primary(state, member) && state_phase(state) == REIGN_OPEN &&
	    (!is_counted_on(state, member) ||
	    (request_flag_arg(r, "force") && stays_listed(state)))) {
		request_await_votes(r, json_pack("{s:s}", "node", member->name),
		    answer_maintenance);
		return;
	}
	snprintf(text, sizeof(text), is_primary(state, member) ?
	    "another node is taking over from %s" : "removing %s from the "
	    "synchronous standbys", member->name);
	request_progress(r, text);
	if (waited_ms < FREE_MS)
		return;
	r->waiting = NULL;
	snprintf(text, sizeof(text), "%s is in maintenance, but commits still "
	    "wait for it", member->name);
	request_result(r, EXIT_BEGUN_FAILED, text, "Run failoverctl status to "
	    "see which standbys are missing.", NULL);
}

void
control_await_maintenance(struct request *r, uint32_t member_id)
{
	r->job_id = member_id;
	r->committed = 0;
	r->waiting = watch_maintenance;
	r->waiting_since = r->local->now;
}

static void
maintenance_begun(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (!effect)
		request_not_agreed(r, why);
	else if (!request_awaits_end(r))
		request_result(r, EXIT_DONE, "maintenance requested; "
		    "\"failoverctl status\" shows when the node may be stopped",
		    NULL, json_pack("{s:i}",
		    "maintenance", (int)r->job_id));
	else
		control_await_maintenance(r, r->job_id);
}

static void
maintenance_ended(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (effect)
		request_result(r, EXIT_DONE, "maintenance has ended",
		    NULL, NULL);
	else
		request_not_agreed(r, why);
}

/* ---- ordering it ---- */

/* A primary needs a successor, and nothing else under way. */
static bool
may_hand_over(struct request *r, const struct member *member)
{
	const struct job *job = state_running_job(&r->local->state, 0);
	struct decide_input input;
	char text[ERRMSG_MAX];

	coordinator_input(r->coordinator, &input);
	if (job != NULL) {
		snprintf(text, sizeof(text), "%s is the primary, and no "
		    "standby can take over while job %u is running",
		    member->name,
		    job->id);
		request_result(r, EXIT_REFUSED, text, "Run failoverctl jobs to "
		    "see its progress.", NULL);
		return false;
	}
	if (decide_planned_successor(&input) != 0)
		return true;
	snprintf(text, sizeof(text), "%s is the primary, and no standby can "
	    "take over", member->name);
	request_result(r, EXIT_REFUSED, text, "Run failoverctl status to see "
	    "why.", NULL);
	return false;
}

/* What it will cost, which is asked before. */
static void
answer_preview(struct request *r, const struct member *member,
    const char *time)
{
	const struct state *state = &r->local->state;
	char text[ERRMSG_MAX];

	snprintf(text, sizeof(text), "%s would be in maintenance for %s%s",
	    member->name, time, is_primary(state, member) ? "; a standby takes "
	    "over from it first, which briefly interrupts writes" :
	    "");
	request_answer_dry_run(r, text, json_pack("{s:b}", "asks",
	    r->forecast.warning[0] != '\0' || is_primary(state, member)));
}

static void
begin_maintenance(struct request *r, const struct member *member)
{
	const struct state *state = &r->local->state;
	int64_t seconds = json_integer_value(json_object_get(r->args, "for"));
	struct command command;
	char time[32];

	if (seconds <= 0)
		seconds = MAINTENANCE_S;
	if (seconds > MAINTENANCE_MAX_S) {
		request_result(r, EXIT_REFUSED, "maintenance must not be "
		    "longer than 30 days", NULL, NULL);
		return;
	}
	if (is_primary(state, member) && (!may_hand_over(r, member) ||
	    request_awaits_losses(r, LOSSES_SWITCHOVER, 0, control_maintenance)))
		return;
	say_time(seconds, time, sizeof(time));
	request_new_command(&command, CMD_MEMBER_MAINTENANCE);
	command.u.maintenance.id = member->id;
	command.u.maintenance.until_us = clock_wall_us() + seconds * 1000000;
	snprintf(command.why, sizeof(command.why), "%s was put into "
	    "maintenance for %s by the operator", member->name, time);
	if (!request_may_propose(r, &command))
		return;
	if (request_flag_arg(r, "dry_run")) {
		answer_preview(r, member, time);
		return;
	}
	request_announce_losses(r);
	r->job_id = member->id;
	r->pending++;
	raftio_propose(r->local->raftio, &command, maintenance_begun, r);
}

void
control_maintenance(struct request *r)
{
	const char *node = request_text_arg(r, "node");
	const struct member *member = state_member_named(&r->local->state,
	    node);
	struct command command;
	char text[ERRMSG_MAX];

	if (member == NULL || member->phase != MEMBER_READY) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member%s",
		    node, member != NULL ? " yet" : "");
		request_result(r, EXIT_REFUSED, text, "Run failoverctl status "
		    "to list the nodes.", NULL);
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
	r->pending++;
	raftio_propose(r->local->raftio, &command, maintenance_ended, r);
}
