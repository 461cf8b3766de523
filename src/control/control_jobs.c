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

static const struct job *
followed_job(const struct request *r)
{
	return state_job(&r->local->state,
	    (uint32_t)json_number_of(r->begun, "job"));
}

static void
answer_switchover(struct request *r, const char *danger)
{
	const json_t *hosts = json_object_get(r->args, "hosts");
	const struct job *job = followed_job(r);
	const char *site = json_text(hosts, "site");
	char hint[ERRMSG_MAX];

	snprintf(hint, sizeof(hint), "Do not switch off %s%s: %s.",
	    site[0] != '\0' ? "site " : "",
	    site[0] != '\0' ? site : json_text(hosts, "node"), danger);
	request_result(r, EXIT_DONE, job != NULL ? job->text : "done",
	    danger[0] != '\0' ? hint : NULL,
	    json_pack("{s:O}", "job", json_object_get(r->begun, "job")));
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

void
follow_job(struct request *r)
{
	const struct job *job = followed_job(r);
	char text[JOB_TEXT_MAX + 1], *hint;

	if (job == NULL) {
		if (request_has_waited(r, 5000))
			request_fail(r, "Run failoverctl jobs.",
			    "this node no longer has a record of the job, so "
			    "its result is unknown");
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
	request_result(r,
	    job->status == JOB_DONE ? EXIT_DONE :
		job->kind == JOB_CLONE && job->member_id == 0 ?
				      EXIT_REFUSED :
				      EXIT_BEGUN_FAILED,
	    text, hint, json_pack("{s:i}", "job", (int)job->id));
}

/* Other jobs may have started since, so a clone is known by its node. */
static void
job_started(struct request *r)
{
	const struct job *wanted = &r->proposal.command.u.job;
	const struct state *state = &r->local->state;

	for (uint32_t i = state->job_count; i > 0; i--) {
		const struct job *job = &state->jobs[i - 1];

		if (job->kind == wanted->kind &&
		    (job->kind != JOB_CLONE ||
			strcmp(job->name, wanted->name) == 0)) {
			request_begun(r, job->text,
			    json_pack("{s:i}", "job", (int)job->id));
			return;
		}
	}
	request_fail(r, NULL, "outcome unknown");
}

void
request_start_job(struct request *r, const struct command *command)
{
	request_propose(r, command, job_started);
}

static const char *
progress_name(const struct job *job)
{
	if (job->step == JOB_STEP_AT)
		return "waiting";
	if (job->status == JOB_RUNNING)
		return "running";
	return job->status == JOB_DONE ? "done" : "failed";
}

void
control_jobs(struct request *r)
{
	const struct state *state = &r->local->state;
	json_t *jobs = json_array();
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];
		const char *node = job->kind == JOB_CLONE ?
		    job->name :
		    state_name(job->member_id, state);

		json_array_append_new(jobs,
		    json_pack("{s:i,s:s,s:s,s:s,s:s,s:o,s:I}", "id",
			(int)job->id, "kind", job_kind_name(job), "node", node,
			"step", job_step_name(job), "state", progress_name(job),
			"text", control_text(job->text), "at_us",
			(json_int_t)job->at_us));
	}
	request_data(r, json_pack("{s:o}", "jobs", jobs));
}
