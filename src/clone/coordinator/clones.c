/*
 * clones.c - takes the steps of a clone job that happen on the new host, and
 * commits their results.  decide_job.c takes the others.
 *
 * A new coordinator starts a worker of its own, and the host continues with what it
 * finds done.
 */
#include "clone/clones.h"

#include <string.h>

#include "clone/clone_options.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/path.h"
#include "lib/progress.h"

#define UNDO_WAIT_MS  15000 /* for the new agent to remove its copy */
#define UNDO_AGAIN_MS 3000 /* between attempts on a host that was not reached */
#define UNDO_LIMIT_MS 60000 /* until that host is given up */
#define TOKEN_JOB_MS  10000 /* from the start of a job to its member */
#define AGAIN_MS      1000 /* until the last worker's entry is surely applied */
#define PROGRESS_MS   2000 /* between two entries about a copy */
#define PROGRESS_STEP 25   /* per cent between two events */

#define AGENT_STARTED "agent started, waiting for it to connect"

/* ---- entries ---- */

/* With step 0, only the text changes. */
static struct command
step_entry(const struct job *job, uint8_t step, const char *text)
{
	struct command command = { .type = CMD_JOB_STEP,
		.time_us = clock_wall_us(),
		.u.job_step = { .id = job->id, .step = step } };

	shorten_copy(command.u.job_step.text, sizeof(command.u.job_step.text),
	    text);
	return command;
}

static void
propose(const struct clones *clones, struct command command)
{
	raftio_propose(clones->server->local->raftio, &command, NULL, NULL);
}

static void
fail_job(const struct clones *clones, const struct job *job, const char *text)
{
	struct command command = step_entry(job, 0, text);

	command.type = CMD_JOB_END;
	command.u.job_step.status = JOB_FAILED;
	shorten_format(command.why, sizeof(command.why), "job %u failed: %.*s",
	    job->id, (int)strcspn(text, "\n"), text);
	propose(clones, command);
}

/* decide_job.c ends a job whose member is gone. */
static void
give_up(const struct clones *clones, const struct job *job, const char *text)
{
	struct command command = { .type = CMD_MEMBER_REMOVE,
		.time_us = clock_wall_us(),
		.u.member_id = job->member_id };

	if (job->member_id == 0) {
		fail_job(clones, job, text);
		return;
	}
	if (text != job->text)
		propose(clones, step_entry(job, 0, text));
	shorten_format(command.why, sizeof(command.why),
	    "%s could not be added as a member", job->name);
	propose(clones, command);
}

static int64_t
step_age_ms(const struct clones *clones, const struct job *job)
{
	const monotime_t since = view_step_since(&clones->coordinator->view,
	    job);

	return monotime_is_never(since) ?
	    0 :
	    monotime_diff_ms(clones->server->local->now, since);
}

static void
rest(const struct clones *clones, struct followed_clone *run, int64_t ms)
{
	run->resting_until = monotime_add_ms(clones->server->local->now, ms);
}

/* ---- over SSH ---- */

static void
worker_tells(struct clone_worker *worker, const json_t *line)
{
	struct followed_clone *run = worker->arg;
	const char *type = json_text(line, "type"),
		   *text = json_text(line, "text");

	if (strcmp(type, "tunnel") == 0) {
		run->has_tunnel = true;
		if (worker->operation == CLONE_PROVISION)
			propose(worker->clones,
			    step_entry(&worker->job, JOB_STEP_JOIN,
				AGENT_STARTED));
	} else if (strcmp(type, "finding") == 0)
		log_info("clone", "%s: %s: %s", worker->job.name,
		    json_text(line, "level"), text);
	else {
		log_info("clone", "%s: %s", worker->job.name, text);
		/* While a job is undone, its text keeps the reason. */
		if (worker->operation != CLONE_UNDO)
			propose(worker->clones,
			    step_entry(&worker->job, 0, text));
	}
}

static void
provision_ended(const struct clone_worker *worker, const struct job *job)
{
	const struct followed_clone *run = worker->arg;
	char text[JOB_TEXT_MAX + 1];

	/* A long text must leave room for the hint. */
	shorten_copy(text,
	    worker->hint[0] != '\0' ? sizeof(text) / 2 : sizeof(text),
	    worker->text);
	if (worker->hint[0] != '\0')
		text_append(text, sizeof(text), "\n%.*s", JOB_TEXT_MAX / 2 - 1,
		    worker->hint);
	/* A tunnel ends before the copy only if it breaks. */
	if (!worker->has_failed && !run->has_tunnel)
		propose(worker->clones,
		    step_entry(job, JOB_STEP_JOIN, AGENT_STARTED));
	else if (job->member_id != 0 || worker->has_changed_host)
		propose(worker->clones, step_entry(job, JOB_STEP_UNDO, text));
	else
		fail_job(worker->clones, job, text);
}

/* A host that cannot be reached may be back soon, so it is tried for a while. */
static void
undo_ended(const struct clone_worker *worker, const struct job *job)
{
	char text[JOB_TEXT_MAX + 1];

	if (!worker->has_failed) {
		give_up(worker->clones, job, job->text);
		return;
	}
	log_warning("clone", "%s: could not undo all changes: %s", job->name,
	    worker->text);
	rest(worker->clones, worker->arg, UNDO_AGAIN_MS);
	if (step_age_ms(worker->clones, job) < UNDO_LIMIT_MS)
		return;
	shorten_format(text, sizeof(text),
	    "%.*s; could not undo the changes on its host: %s\n"
	    "Run the same command again; the new attempt removes the leftover "
	    "files first.",
	    (int)strcspn(job->text, "\n"), job->text, worker->text);
	give_up(worker->clones, job, text);
}

static void
worker_ended(struct clone_worker *worker)
{
	const struct local *local = worker->clones->server->local;
	const struct job *job = state_job(&local->state, worker->job.id);

	rest(worker->clones, worker->arg, AGAIN_MS);
	if (!raftio_is_leader(local->raftio) || job == NULL ||
	    job->status != JOB_RUNNING)
		return;
	if (worker->operation == CLONE_UNDO)
		undo_ended(worker, job);
	else
		provision_ended(worker, job);
}

/* Returns the member whose data goes through SSH, or 0 if there is no tunnel. */
static uint32_t
tunnel_source(const struct state *state, const struct job *job)
{
	const struct member *named;
	struct clone_options options;

	clone_options_read(job->args, &options);
	if (options.tunnel_port == 0 || state_reign(state) == NULL ||
	    job->step > JOB_STEP_COPY)
		return 0;
	named = state_member_named(state, options.source);
	return named != NULL ? named->id : state_reign(state)->primary_id;
}

/* A new agent that is silent may be back in a moment, with half a copy to remove. */
static bool
may_undo(const struct clones *clones, const struct job *job)
{
	const struct hearing *hearing = view_of(&clones->coordinator->view,
	    job->member_id);

	return job->step == JOB_STEP_UNDO &&
	    (job->member_id == 0 || hearing == NULL ||
		(hearing->report.pg_state == PG_ABSENT &&
		    monotime_diff_ms(clones->server->local->now, hearing->at) <=
			2000) ||
		step_age_ms(clones, job) > UNDO_WAIT_MS);
}

static void
start_worker(struct clones *clones, struct followed_clone *run,
    const struct job *job)
{
	const uint32_t source_id = tunnel_source(&clones->server->local->state,
	    job);
	enum clone_operation operation;

	if (job->step == JOB_STEP_SSH)
		operation = CLONE_PROVISION;
	else if (source_id != 0)
		operation = CLONE_TUNNEL;
	else if (may_undo(clones, job))
		operation = CLONE_UNDO;
	else
		return;
	run->has_tunnel = false;
	run->worker = (struct clone_worker){ .clones = clones,
		.operation = operation,
		.job = *job,
		.source_id = source_id,
		.tell = worker_tells,
		.ended = worker_ended,
		.arg = run };
	rest(clones, run, AGAIN_MS);
	clone_worker_start(&run->worker);
}

/* The job was cancelled, the copy is over, or the source is another node now. */
static bool
is_outdated(const struct followed_clone *run, const struct job *job)
{
	const struct clone_worker *worker = &run->worker;

	return (job->step == JOB_STEP_UNDO &&
		   worker->operation != CLONE_UNDO) ||
	    (run->has_tunnel &&
		tunnel_source(&worker->clones->server->local->state, job) !=
		    worker->source_id);
}

/* ---- with a token ---- */

/* Such a host undoes its own changes, so only the member and the job have to go. */
static void
follow_token(struct clones *clones, struct followed_clone *run,
    const struct job *job)
{
	if (may_undo(clones, job))
		give_up(clones, job, job->text);
	else if (job->member_id == 0 && step_age_ms(clones, job) > TOKEN_JOB_MS)
		fail_job(clones, job,
		    "the coordinator stopped before the node had joined\n"
		    "Run the same command on the joining host again.");
	else
		return;
	rest(clones, run, AGAIN_MS);
}

/* ---- every job ---- */

/* The progress is committed, so that every agent can show it. */
static void
note_progress(struct clones *clones, struct followed_clone *run,
    const struct job *job)
{
	const struct hearing *hearing = view_of(&clones->coordinator->view,
	    job->member_id);
	const struct report *report = hearing != NULL ? &hearing->report : NULL;
	const monotime_t now = clones->server->local->now;
	struct command command;
	int percent;

	if (report == NULL || job->step != JOB_STEP_COPY ||
	    monotime_diff_ms(now, run->progress_said) < PROGRESS_MS ||
	    report->order_index != job->step_index ||
	    report->order_result != ORDER_RUNNING ||
	    report->message[0] == '\0' ||
	    report->progress_bytes == run->progress_bytes)
		return;
	run->progress_said = now;
	run->progress_bytes = report->progress_bytes;
	command = step_entry(job, 0,
	    PATH_FORMAT("%s: %s", job->name, report->message));
	percent = progress_percent(report->progress_bytes, report->total_bytes);
	if (run->progress_index != job->step_index ||
	    percent >= run->next_event_percent) {
		run->progress_index = job->step_index;
		run->next_event_percent = (percent < 0 ? 0 : percent) /
			PROGRESS_STEP * PROGRESS_STEP +
		    PROGRESS_STEP;
		shorten_format(command.why, sizeof(command.why), "job %u: %s",
		    job->id, command.u.job_step.text);
	}
	propose(clones, command);
}

static void
follow(struct clones *clones, struct followed_clone *run, const struct job *job)
{
	json_auto_t *args = json_loads(job->args, 0, NULL);

	run->job_id = job->id;
	if (run->worker.phase != WORKER_IDLE && is_outdated(run, job)) {
		log_info("clone", "job %u: stopping the provision worker",
		    job->id);
		clone_worker_stop(&run->worker);
		rest(clones, run, AGAIN_MS);
	}
	note_progress(clones, run, job);
	if (run->worker.phase != WORKER_IDLE ||
	    monotime_before(clones->server->local->now, run->resting_until))
		return;
	if (clone_job_read(args).has_token)
		follow_token(clones, run, job);
	else
		start_worker(clones, run, job);
}

static struct followed_clone *
find_run(struct clones *clones, uint32_t job_id)
{
	for (int i = 0; i < CLONES_MAX; i++)
		if (clones->runs[i].job_id == job_id)
			return &clones->runs[i];
	return NULL;
}

void
clones_turn(struct clones *clones)
{
	const struct state *state = &clones->server->local->state;

	for (int i = 0; i < CLONES_MAX; i++) {
		struct followed_clone *run = &clones->runs[i];
		const struct job *job = state_job(state, run->job_id);

		if (run->job_id != 0 &&
		    (job == NULL || job->status != JOB_RUNNING)) {
			clone_worker_stop(&run->worker);
			*run = (struct followed_clone){ 0 };
		}
	}
	for (uint32_t i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];
		struct followed_clone *run = find_run(clones, job->id);

		if (job->kind == JOB_CLONE && job->status == JOB_RUNNING &&
		    (run != NULL || (run = find_run(clones, 0)) != NULL))
			follow(clones, run, job);
	}
}

void
clones_retire(struct clones *clones)
{
	for (int i = 0; i < CLONES_MAX; i++)
		clone_worker_stop(&clones->runs[i].worker);
}
