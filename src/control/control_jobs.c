/*
 * control_jobs.c - starts jobs, follows them until they finish, and lists them.
 *
 * The node that received the request follows the job in its own copy of the
 * replicated state, so the answer is not lost when the coordinator changes.
 */
#include <stdio.h>
#include <string.h>

#include "control_forecast.h"
#include "core/sites.h"
#include "net/control.h"

static void
answer_switchover(struct request *r, const char *danger)
{
	const json_t *hosts = json_object_get(r->args, "hosts");
	const struct job *job = state_job(&r->local->state, r->job_id);
	const char *site = json_text(hosts, "site");
	char hint[ERRMSG_MAX];

	snprintf(hint, sizeof(hint), "Do not switch off %s%s: %s.",
	    site[0] != '\0' ? "site " : "",
	    site[0] != '\0' ? site : json_text(hosts, "node"), danger);
	request_result(r, EXIT_DONE, job != NULL ? job->text : "done",
	    danger[0] != '\0' ? hint : NULL,
	    json_pack("{s:i}", "job", (int)r->job_id));
}

/*
 * After a switchover, an operator expects that the old primary, or the site that
 * was left, may be switched off.  Returns true if the request waits for that.
 */
static bool
awaits_votes(struct request *r, const struct job *job)
{
	const struct state *state = &r->local->state;
	const struct member *old = state_member(state,
	    state_reign(state)->record.from_id);

	if (job->status != JOB_DONE || job->kind != JOB_SWITCHOVER ||
	    r->done != NULL || old == NULL ||
	    (strcmp(r->cmd, "switchover") != 0 &&
		strcmp(r->cmd, "promote") != 0))
		return false;
	request_await_votes(r,
	    sites_in_effect(state) && !site_has(sites_of_primary(state), old) ?
		json_pack("{s:s}", "site", old->site) :
		json_pack("{s:s}", "node", old->name),
	    answer_switchover);
	return true;
}

static void
watch_job(struct request *r)
{
	const struct job *job = state_job(&r->local->state, r->job_id);
	char text[JOB_TEXT_MAX + 1], *hint;
	json_t *data;

	if (job == NULL) {
		if (monotime_diff_ms(r->local->now, r->waiting_since) > 5000)
			request_result(r, EXIT_BEGUN_FAILED,
			    "this node no longer has a record of the job, so "
			    "its result is unknown",
			    "Run failoverctl jobs.", NULL);
		return;
	}
	/* The second line of the job's text, if any, is the hint. */
	memcpy(text, job->text, sizeof(text));
	hint = strchr(text, '\n');
	if (hint != NULL)
		*hint++ = '\0';
	if (job->status == JOB_RUNNING) {
		request_progress(r, text);
		return;
	}
	if (awaits_votes(r, job))
		return;
	r->waiting = NULL;
	data = json_pack("{s:i}", "job", (int)job->id);
	request_result(r,
	    job->status == JOB_DONE ? EXIT_DONE :
		job->kind == JOB_CLONE && job->member_id == 0 ?
				      EXIT_REFUSED :
				      EXIT_BEGUN_FAILED,
	    text, hint, data);
}

void
request_watch_job(struct request *r, uint32_t job_id)
{
	r->job_id = job_id;
	r->waiting = watch_job;
	r->waiting_since = r->local->now;
}

/*
 * Finds the job that a request started.  Other jobs may have started since, so
 * a clone job is identified by its node name.
 */
static const struct job *
job_of(const struct request *r)
{
	const struct state *state = &r->local->state;
	const char *name = request_text_arg(r, "name");
	uint32_t i;

	for (i = state->job_count; i > 0; i--) {
		const struct job *job = &state->jobs[i - 1];

		if (job->kind == JOB_CLONE ? strcmp(job->name, name) == 0 :
					     name[0] == '\0')
			return job;
	}
	return NULL;
}

/* Called when the log entry that starts a job was applied or had no effect. */
static void
job_started(void *arg, bool effect, const char *why)
{
	struct request *r = arg;
	const struct job *job;
	json_t *data;

	if (request_release(r))
		return;
	if (!effect) {
		request_not_agreed(r, why);
		return;
	}
	job = job_of(r);
	if (job == NULL) {
		request_result(r, EXIT_BEGUN_FAILED, "outcome unknown", NULL,
		    NULL);
		return;
	}
	if (request_awaits_end(r)) {
		request_watch_job(r, job->id);
		return;
	}
	data = json_pack("{s:i}", "job", (int)job->id);
	request_result(r, EXIT_DONE, job->text, NULL, data);
}

void
request_start_job(struct request *r, const struct command *command)
{
	r->pending++;
	raftio_propose(r->local->raftio, command, job_started, r);
}

static const char *
job_kind_name(const struct job *job)
{
	if (job->kind == JOB_CLONE)
		return job->witness ? "witness" : "clone";
	if (job->kind == JOB_RESTART)
		return "restart";
	if (job_is_upgrade(job) || strcmp(job->args, ROLLBACK_JOB) == 0)
		return "upgrade";
	if (strcmp(job->args, RESTORE_JOB) == 0)
		return "restore";
	return job->kind == JOB_SWITCHOVER ? "switchover" : "failover";
}

static const char *
job_step_name(unsigned step)
{
	static const char *const names[] = { "", "ssh", "join", "copy",
		"stream", "undo", "at", "prepare", "pause", "stop", "seal",
		"promote", "next", "leave", "down", "back", "hand-over",
		"end" };

	return step < sizeof(names) / sizeof(names[0]) ? names[step] : "";
}

void
control_jobs(struct request *r)
{
	const struct state *state = &r->local->state;
	json_t *jobs = json_array();
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];

		json_array_append_new(jobs,
		    json_pack("{s:i,s:s,s:s,s:s,s:s,s:o,s:I}", "id",
			(int)job->id, "kind", job_kind_name(job), "node",
			job->kind == JOB_CLONE ?
			    job->name :
			    state_name(job->member_id, state),
			"step", job_step_name(job->step), "state",
			job->step == JOB_STEP_AT       ? "waiting" :
			    job->status == JOB_RUNNING ? "running" :
			    job->status == JOB_DONE    ? "done" :
							 "failed",
			"text", control_text(job->text), "at_us",
			(json_int_t)job->at_us));
	}
	request_result(r, EXIT_DONE, "", NULL,
	    json_pack("{s:o}", "jobs", jobs));
}
