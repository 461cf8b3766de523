/*
 * request_wait.c - the ways in which a request waits: for a condition, for a log
 * entry, for the end of its work, for other nodes and for a thread.
 */
#include <string.h>

#include "control_internal.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/path.h"

#define PROPOSAL_TRIES 5
#define RECONNECT_MS   3000
#define RESTART_MS     30000

/* ---- a condition ---- */

void
request_wait(struct request *r, request_fn *step)
{
	r->waiting = step;
	r->waiting_since = r->local->now;
}

bool
request_has_waited(const struct request *r, int64_t ms)
{
	return monotime_diff_ms(r->local->now, r->waiting_since) >= ms;
}

void
request_still_waits(struct request *r, int64_t limit_ms, const char *hint,
    const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	request_progress(r, text);
	if (request_has_waited(r, limit_ms))
		request_fail(r, hint, "%s", text);
}

bool
request_retries(struct request *r, int64_t limit_ms)
{
	if (monotime_is_never(r->retrying_since))
		r->retrying_since = r->local->now;
	if (monotime_diff_ms(r->local->now, r->retrying_since) >= limit_ms)
		return false;
	request_wait(r, request_run);
	return true;
}

bool
request_awaits_restart(struct request *r)
{
	const struct job *job = state_running_job(&r->local->state,
	    JOB_RESTART);

	/* A command that outwaited a failover would act on another primary. */
	if (job == NULL || job->primary != RESTART_STUCK ||
	    !request_primary_is_healthy(r) || !request_retries(r, RESTART_MS))
		return false;
	request_progress(r,
	    PATH_FORMAT("waiting for the automatic restart of %s (job %u)",
		job->name, job->id));
	return true;
}

static bool
is_reconnecting(const struct request *r, uint32_t id)
{
	const struct report *report = request_report(r, id);

	return report != NULL && report->pg_state == PG_RUNNING &&
	    report->pg_role == PG_ROLE_STANDBY && !report->receiver_streaming &&
	    monotime_diff_ms(r->local->now,
		view_of(&r->coordinator->view, id)->unhealthy_since) <
	    RECONNECT_MS;
}

bool
request_awaits_reconnection(struct request *r, uint32_t id)
{
	const struct state *state = &r->local->state;

	/* A command that outwaited a switchover would start a second one. */
	if (state_running_job(state, 0) != NULL)
		return request_awaits_restart(r);
	for (uint32_t i = 0; i < state->member_count; i++)
		if ((id == 0 || id == state->members[i].id) &&
		    is_reconnecting(r, state->members[i].id))
			return request_retries(r, RECONNECT_MS);
	return false;
}

/* ---- a log entry ---- */

/*
 * Returns true if another entry came first, and the command may be judged again.
 * Most commands may not, because they could come to mean something other than
 * what was confirmed: a second switchover, or the loss of other commits.
 */
static bool
may_try_again(const struct request *r)
{
	const uint8_t type = r->proposal.command.type;

	return (type == CMD_MEMBER_RECLONE || type == CMD_MEMBER_ADMIT ||
		   type == CMD_HANDOVER || type == CMD_CONFIGURATION) &&
	    (r->local->state.version != r->proposal.version ||
		r->local->state.applied > r->proposal.applied + 1);
}

static void
proposal_ended(void *arg, enum proposal_result result, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	r->proposal.result = result;
	if (result == PROPOSAL_APPLIED)
		r->then(r);
	else if (r->proposal.otherwise != NULL)
		r->proposal.otherwise(r, why);
	else if (result == PROPOSAL_REFUSED && may_try_again(r) &&
	    ++r->proposal.tries < PROPOSAL_TRIES)
		request_run(r);
	else if (result != PROPOSAL_REFUSED ||
	    r->proposal.command.type != CMD_JOB_START ||
	    !request_awaits_restart(r))
		request_not_agreed(r, why);
}

void
request_propose_or(struct request *r, const struct command *command,
    request_fn *then, request_failure_fn *otherwise)
{
	r->proposal.command = *command;
	r->proposal.applied = r->local->state.applied;
	r->proposal.version = r->local->state.version;
	r->proposal.otherwise = otherwise;
	r->then = then;
	r->waiting = NULL;
	r->pending++;
	raftio_propose(r->local->raftio, command, proposal_ended, r);
}

void
request_propose(struct request *r, const struct command *command,
    request_fn *then)
{
	request_propose_or(r, command, then, NULL);
}

/* ---- the end of the work ---- */

/* Each step reads only this node's state, so the coordinator may change. */
static const struct {
	const char *key;
	json_type type;
	request_fn *step;
} followers[] = {
	{ "job", JSON_INTEGER, follow_job },
	{ "cancelled", JSON_INTEGER, follow_cancel },
	{ "rotation", JSON_OBJECT, follow_rotation },
	{ "maintenance", JSON_INTEGER, follow_maintenance },
	{ "leaving", JSON_INTEGER, follow_removal },
};

bool
request_follows(struct request *r, json_t *data)
{
	if (r->remote_node[0] != '\0' ||
	    json_is_false(json_object_get(r->args, "wait")))
		return false;
	for (size_t i = 0; i < COUNT_OF(followers); i++) {
		const json_t *value = json_object_get(data, followers[i].key);

		if (value != NULL && json_typeof(value) == followers[i].type) {
			r->begun = json_incref(data);
			request_wait(r, followers[i].step);
			return true;
		}
	}
	return false;
}

void
request_begun(struct request *r, const char *text, json_t *data)
{
	if (request_follows(r, data))
		json_decref(data);
	else
		request_result(r, EXIT_DONE, text, NULL, data);
}

/* ---- other nodes ---- */

json_t *
request_answers(const struct request *r, const char *cmd)
{
	return json_object_get(r->answers, cmd);
}

void
request_forget_answers(struct request *r, const char *cmd)
{
	json_object_del(r->answers, cmd);
}

bool
request_ask(struct request *r, const char *node, const char *cmd, json_t *args)
{
	json_t *line;

	if (json_object_get(request_answers(r, cmd), node) != NULL) {
		json_decref(args);
		return false;
	}
	if (r->answers == NULL)
		r->answers = json_object();
	line = json_pack("{s:s,s:i,s:s}", "type", "awaited", "exit",
	    EXIT_CANNOT_TELL, "text", "the agent is not responding");
	control_ask_into(r->control, node, cmd, args, line);
	json_object_set_new(json_child(r->answers, cmd), node, line);
	return true;
}

bool
request_lacks_answers(const struct request *r, const char *cmd)
{
	const char *node;
	json_t *line;

	json_object_foreach(request_answers(r, cmd), node, line)
		if (strcmp(json_text(line, "type"), "awaited") == 0)
			return true;
	return false;
}

static void
watch_answers(struct request *r)
{
	if (request_lacks_answers(r, r->awaited_cmd) &&
	    !request_has_waited(r, r->patience_ms))
		return;
	r->waiting = NULL;
	r->then(r);
}

void
request_await_answers(struct request *r, const char *cmd, int64_t patience_ms,
    request_fn *then)
{
	r->awaited_cmd = cmd;
	r->patience_ms = patience_ms;
	r->then = then;
	request_wait(r, watch_answers);
	local_ask_turn(r->local, TURN_CHANGE);
}

/* ---- a thread ---- */

static void
work_run(uv_work_t *work)
{
	const struct request *r = work->data;

	r->work_run(r->memory);
}

static void
work_done(uv_work_t *work, int status)
{
	struct request *r = work->data;

	(void)status;
	r->local->now = monotime_now();
	r->then(r);
	(void)request_release(r);
}

bool
request_in_worker(struct request *r, enum workers_kind kind,
    void (*run)(void *memory), request_fn *then)
{
	r->work.data = r;
	r->work_run = run;
	r->then = then;
	r->pending++;
	if (workers_queue(r->local->loop, kind, &r->work, work_run,
		work_done) == 0)
		return true;
	r->pending--;
	return request_answer(r, EXIT_CANNOT_TELL, NULL,
	    "could not start a worker thread");
}
