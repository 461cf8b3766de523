/*
 * control_switchover.c - the commands that change the primary at the operator's
 * request: switchover, failover and promote.
 *
 * Each command reports what would happen, what prevents it and what would be
 * lost, and then proposes the job.  The decision about which node may be
 * promoted is made in core/decide, not here.
 */
#include <stdio.h>
#include <string.h>

#include "../control_forecast.h"
#include "../control_losses.h"
#include "../warm_cache.h"
#include "checks/check_tls.h"
#include "control_sites.h"
#include "core/liveness.h"
#include "core/node_commands.h"
#include "core/texts.h"
#include "status/explain.h"

#define AHEAD_MAX_S (30 * 24 * 3600)

/*
 * Sets *target to the member that the request names, or to 0 if it names none.
 * Returns false if the request was refused.
 */
static bool
resolve_target(struct request *r, uint32_t *target)
{
	const char *node = request_text_arg(r, "node");
	const bool will_reindex = request_flag_arg(r, "force") ||
	    request_flag_arg(r, "reindex_later");
	struct database_verdict verdict;
	const struct member *member;
	struct decide_input input;

	*target = 0;
	if (node[0] == '\0')
		return true;
	member = request_named_member(r);
	if (member == NULL)
		return false;
	coordinator_input(r->coordinator, &input);
	if (!node_judge_named(&input, member, &verdict) ||
	    (!will_reindex && !node_judge_collation(&input, member, &verdict)))
		return request_refuse_verdict(r, &verdict);
	*target = member->id;
	return true;
}

/*
 * Appends to text how long the previous switchover or failover took, according
 * to the epoch history.
 */
static void
add_estimate(const struct state *state, bool switchover, char *text,
    size_t size)
{
	uint32_t i, outage;

	for (i = state->reign_count; i > 0; i--) {
		const struct record *record = &state->reigns[i - 1].record;
		bool was = record->cause == CAUSE_SWITCHOVER;

		outage = record_outage_ms(record);
		if (was != switchover || outage == MS_UNKNOWN ||
		    record->cause == CAUSE_FOUNDED)
			continue;
		text_append(text, size,
		    "; last time, writes were interrupted for %u ms", outage);
		return;
	}
	text_append(text, size,
	    "; the interruption of writes has not been measured in this "
	    "cluster yet");
}

/*
 * Appends a note about PgBouncer's pause to text.  Which transactions would be
 * terminated is not known until the switchover happens.
 */
static void
add_pause(const struct coordinator *coordinator, char *text, size_t size)
{
	const struct local *local = coordinator->local;
	long long wait_ms = local->state.settings.pause_wait_ms;
	uint32_t i;

	for (i = 0; i < local->state.member_count && wait_ms > 0; i++) {
		const struct hearing *hearing = view_of(&coordinator->view,
		    local->state.members[i].id);

		if (hearing == NULL || !hearing->report.has_poolers)
			continue;
		text_append(text, size,
		    "; transactions running through PgBouncer are first given "
		    "%lld ms to finish",
		    wait_ms);
		return;
	}
}

/*
 * Returns the scheduled time of a switchover, or 0 for now.  Refuses the
 * request and returns -1 if the time is in the past or too far ahead.
 */
static int64_t
time_arg(struct request *r)
{
	int64_t at_us = json_number_of(r->args, "at");
	int64_t now_us = clock_wall_us();

	/*
	 * The scheduled time may have passed while the nodes were asked about
	 * possible losses; it is still accepted then.
	 */
	if (at_us == 0 || r->losses.epoch != 0 ||
	    (at_us > now_us &&
		at_us - now_us <= (int64_t)AHEAD_MAX_S * 1000000))
		return at_us;
	request_refuse(r, NULL,
	    "the time must be in the future, at most 30 days from now");
	return -1;
}

/* No standby could follow a target that cannot serve the required TLS. */
static bool
check_target_tls(struct request *r, uint32_t target)
{
	const char *name = state_name(target, &r->local->state);
	const char *failure = check_tls_failure(r->parts->checker, name);

	return failure == NULL ||
	    request_refuse(r,
		"Fix the problem and wait until the warning in failoverctl "
		"status clears, or choose another node.",
		"%s cannot take over: %s", name, failure);
}

static void
preview_switchover(struct request *r, uint32_t target,
    const struct trace *trace)
{
	const struct state *state = &r->local->state;
	const struct report *there =
	    &view_of(&r->coordinator->view, target)->report;
	char text[ERRMSG_MAX];

	snprintf(text, sizeof(text),
	    "would perform a switchover from %s to %s: checkpoints, clean "
	    "shutdown, promotion; %s has %llu bytes of WAL to replay; nothing "
	    "was changed",
	    state_name(state_reign(state)->primary_id, state),
	    state_name(target, state), state_name(target, state),
	    (unsigned long long)(lsn_max(there->receive_lsn, there->replay_lsn)
				     .value -
		there->replay_lsn.value));
	add_estimate(state, true, text, sizeof(text));
	add_pause(r->coordinator, text, sizeof(text));
	request_answer_dry_run(r, text, control_trace(trace));
}

static void
do_switchover(struct request *r, uint32_t target)
{
	const struct reign *reign = state_reign(&r->local->state);
	struct database_verdict verdict;
	struct decide_input input;
	struct command command;
	struct trace trace;
	char named[NAME_MAX_LEN + 1] = "";
	int64_t at_us = time_arg(r);

	if (at_us < 0 || request_awaits_reconnection(r, target))
		return;
	trace_reset(&trace);
	coordinator_input(r->coordinator, &input);
	if (target != 0)
		snprintf(named, sizeof(named), "%s",
		    state_name(target, &r->local->state));
	else {
		target = decide_successor(&input);
		trace_add(&trace, "best standby: %s",
		    state_name(target, &r->local->state));
	}
	request_set_data(r, control_trace(&trace));
	if (!node_judge_target(&input, target, at_us == 0,
		request_flag_arg(r, "force"), &verdict)) {
		request_refuse_verdict(r, &verdict);
		return;
	}
	if (at_us == 0 && !request_flag_arg(r, "force") &&
	    !check_target_tls(r, target))
		return;
	request_set_data(r, NULL);
	if (request_awaits_losses(r,
		at_us != 0 ? LOSSES_SCHEDULED : LOSSES_SWITCHOVER,
		named[0] != '\0' ? target : 0))
		return;
	request_new_command(&command, CMD_JOB_START);
	command.u.job.kind = JOB_SWITCHOVER;
	command.u.job.step = JOB_STEP_PREPARE;
	command.u.job.member_id = target;
	command.u.job.at_us = at_us;
	command.u.job.alone = request_flag_arg(r, "force");
	memcpy(command.u.job.name, named, sizeof(named));
	snprintf(command.u.job.text, sizeof(command.u.job.text),
	    at_us != 0 ? "waiting for the scheduled time" :
			 "running checkpoints on %s and %s",
	    state_name(reign->primary_id, &r->local->state),
	    state_name(target, &r->local->state));
	snprintf(command.why, sizeof(command.why),
	    "switchover from %s to %s %s",
	    state_name(reign->primary_id, &r->local->state),
	    state_name(target, &r->local->state),
	    at_us != 0 ? "scheduled" : "started");
	if (!request_may_propose(r, &command))
		return;
	if (request_flag_arg(r, "dry_run")) {
		preview_switchover(r, target, &trace);
		return;
	}
	if (at_us == 0 &&
	    request_awaits_warm_cache(r, named[0] != '\0' ? target : 0))
		return;
	request_announce_losses(r);
	request_start_job(r, &command);
}

/*
 * Refuses a failover, and explains what --accept-data-loss would do and what
 * would be lost.
 */
static void
refuse_failover(struct request *r, const struct decide_input *input,
    uint32_t target, struct trace *trace)
{
	char loss[TEXT_MAX_LEN + 1];
	uint32_t best = explain_loss(input, target, loss);

	if (best == 0) {
		request_result(r, EXIT_REFUSED,
		    "no reachable node can be promoted, even if data loss is "
		    "accepted",
		    "See the reasons above, and start the missing nodes.",
		    control_trace(trace));
		return;
	}
	site_loss_of_failover(r->coordinator, best, trace);
	request_set_data(r, control_trace(trace));
	request_refuse(r,
	    "Start the missing nodes. If they are permanently lost, add "
	    "--accept-data-loss.",
	    "no reachable node can be promoted without risking acknowledged "
	    "commits; %s could be promoted with data loss: %s",
	    state_name(best, &r->local->state), loss);
}

static void
do_failover(struct request *r, uint32_t target)
{
	struct decide_input input;
	struct command command;
	struct trace trace;
	bool accept = request_flag_arg(r, "accept_data_loss");
	char text[ERRMSG_MAX];
	uint32_t best;

	trace_reset(&trace);
	coordinator_input(r->coordinator, &input);
	best = decide_dry_run(&input, target, accept, &trace);
	if (best == 0) {
		refuse_failover(r, &input, target, &trace);
		return;
	}
	(void)request_awaits_losses(r, LOSSES_FAILOVER, best);
	if (!request_flag_arg(r, "dry_run"))
		trace_reset(&trace);
	if (accept)
		site_loss_of_failover(r->coordinator, best, &trace);
	if (request_flag_arg(r, "dry_run")) {
		snprintf(text, sizeof(text),
		    "would perform a failover: %s would be promoted; nothing "
		    "was changed",
		    state_name(best, &r->local->state));
		add_estimate(&r->local->state, false, text, sizeof(text));
		request_answer_dry_run(r, text, control_trace(&trace));
		return;
	}
	site_loss_announce(r, &trace);
	request_announce_losses(r);
	request_new_command(&command, CMD_JOB_START);
	command.u.job.kind = JOB_FAILOVER;
	command.u.job.step = JOB_STEP_SEAL;
	command.u.job.member_id = target;
	command.u.job.accept_data_loss = accept;
	snprintf(command.u.job.text, sizeof(command.u.job.text),
	    "failover requested");
	snprintf(command.why, sizeof(command.why),
	    "failover requested by the operator%s",
	    accept ? ", data loss accepted" : "");
	request_start_job(r, &command);
}

void
control_switchover(struct request *r)
{
	const struct job *job = state_running_job(&r->local->state,
	    JOB_SWITCHOVER);
	uint32_t target;

	if (!resolve_target(r, &target))
		return;
	if (request_primary_is_healthy(r))
		do_switchover(r, target);
	/* A primary that was stopped on purpose calls for no failover. */
	else if (job != NULL)
		request_refuse(r, "Run failoverctl jobs to see its progress.",
		    "a switchover is already running, as job %u", job->id);
	else
		request_refuse(r, "Run failoverctl failover instead.",
		    "the primary is not healthy, and a switchover requires a "
		    "clean shutdown");
}

/*
 * Refuses a failover from a healthy primary.  An operator who has just seen the
 * primary's host die is told why the primary does not count as lost yet.
 */
static void
refuse_while_healthy(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct view *view = &r->coordinator->view;
	uint32_t primary = state_reign(state)->primary_id;

	if (liveness_of(state, view, primary, r->local->now) ==
	    LIVENESS_FRESH) {
		request_refuse(r, "Run failoverctl switchover instead.",
		    "the primary is healthy: it is responding and holds its "
		    "lease");
		return;
	}
	request_refuse(r, "Try again in a moment.",
	    "the primary is still considered healthy: its agent has been "
	    "silent for %lld ms, but the failure timeout is %lld ms",
	    (long long)monotime_diff_ms(r->local->now,
		view_of(view, primary)->at),
	    (long long)state->settings.detect_ms);
}

void
control_failover(struct request *r)
{
	struct decide_input input;
	uint32_t target;

	if (!resolve_target(r, &target))
		return;
	coordinator_input(r->coordinator, &input);
	if (node_primary_has_failed(&input))
		do_failover(r, target);
	else
		refuse_while_healthy(r);
}

void
control_promote(struct request *r)
{
	uint32_t target;

	if (!resolve_target(r, &target))
		return;
	if (request_primary_is_healthy(r) ||
	    json_object_get(r->args, "at") != NULL)
		do_switchover(r, target);
	else
		do_failover(r, target);
}
