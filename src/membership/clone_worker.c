/*
 * clone_worker.c - the provision workers of clone jobs, on the coordinator.
 *
 * Speaks the lines of provision.h with a child; commits what they mean.  A
 * new coordinator starts a worker of its own: the other half continues what
 * it finds done.
 */
#include "membership/clone_worker.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clone_includes.h"
#include "core/released_text.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "execute/clone_options.h"
#include "lib/child.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/owner.h"
#include "lib/progress.h"
#include "membership/admission.h"
#include "membership/certificate.h"
#include "membership/clone_facts.h"
#include "postgres/postgres_tls.h"

#define UNDO_WAIT_MS	15000	/* for the new agent to remove its copy */
#define UNDO_AGAIN_MS	3000	/* a host that could not be reached */
#define UNDO_LIMIT_MS	60000	/* ... is given up after */
#define WORKER_MS	300000
#define TOKEN_JOB_MS	10000	/* from the job to its member */
#define AGAIN_MS	1000	/* what the last worker proposed is applied */
#define PROGRESS_MS	2000	/* between two entries about a copy */
#define PROGRESS_STEP	25	/* per cent: an event each */

struct clone_worker {
	struct clone_watch *watch;
	struct clones *clones;
	struct child *child;
	bool ended;			/* has said done or error */
	bool failed, changed;
	char text[JOB_TEXT_MAX + 1];	/* "what was wrong\nwhat to do" */
	char findings[JOB_TEXT_MAX + 1];	/* every one that failed */
	struct job job;			/* as it was at the start */
	bool asking;			/* the primary what its data need */
	bool admitting;			/* waits for its certificate */
	bool carrying;			/* the copy, through its connection */
	uint32_t source_id;		/* ... from there; 0 = no tunnel */
	/* a check alone, for whoever asked for it */
	json_t *data;			/* for done */
	clone_say_fn *say;
	clone_done_fn *done;
	void *arg;
};

static void
propose_step(struct clones *clones, uint32_t job_id, uint8_t step,
    uint32_t member_id, const char *text, raftio_done_fn *done, void *arg)
{
	struct command command = { .type = CMD_JOB_STEP,
		.time_us = clock_wall_us() };

	command.u.job_step.id = job_id;
	command.u.job_step.step = step;
	command.u.job_step.member_id = member_id;
	shorten_copy(command.u.job_step.text, sizeof(command.u.job_step.text),
	    text);
	raftio_propose(clones->local->raftio, &command, done, arg);
}

static void
propose_end(struct clones *clones, uint32_t job_id, const char *text)
{
	struct command command = { .type = CMD_JOB_END,
		.time_us = clock_wall_us() };

	shorten_format(command.why, sizeof(command.why), "job %u failed: %.*s",
	    job_id, (int)strcspn(text, "\n"), text);
	command.u.job_step.id = job_id;
	command.u.job_step.status = JOB_FAILED;
	shorten_copy(command.u.job_step.text, sizeof(command.u.job_step.text),
	    text);
	raftio_propose(clones->local->raftio, &command, NULL, NULL);
}

static void
say_to_worker(struct clone_worker *worker, json_t *line)
{
	char *text = json_line(line);

	if (text != NULL && worker->child != NULL &&
	    child_write(worker->child, text) != 0)
		log_warning("clone", "could not send a message to the "
		    "provision worker");
	free(text);
}

static void
end_worker(struct clone_watch *watch)
{
	if (watch->worker == NULL)
		return;
	child_free(watch->worker->child);
	json_decref(watch->worker->data);
	free(watch->worker);
	watch->worker = NULL;
	watch->worker_ended = watch->clones->local->now;
}

/* ---- what the worker says ---- */

/*
 * While it is open the host must keep its key: the worker is ended without a
 * word, and the next one asks for the same key.
 */
static void
admitted(void *arg, enum admission_result result, const char *text)
{
	struct clone_watch *watch = arg;
	struct clone_worker *worker = watch->worker;

	/* The one that waited for it may have ended. */
	if (worker == NULL || !worker->admitting)
		return;
	worker->admitting = false;
	if (result == ADMISSION_GRANTED)
		say_to_worker(worker, json_pack("{s:s,s:s}", "type",
		    "certificate", "cert", text));
	else if (result == ADMISSION_REFUSED)
		say_to_worker(worker, json_pack("{s:s,s:s}", "type", "refused",
		    "text", text));
	else {
		log_info("clone", "clone job %u: %s could not be added as a "
		    "member yet: %s",
		    worker->job.id, worker->job.name, text);
		end_worker(watch);
	}
}

/* All that is wrong with a host is said at once, each with what to do. */
static void
remember_finding(struct clone_worker *worker, json_t *line)
{
	if (strcmp(json_text(line, "level"), "fail") == 0)
		text_join(worker->findings, sizeof(worker->findings), ";",
		    " %s. %s", json_text(line, "text"),
		    json_text(line, "hint"));
}

static void
remember_error(struct clone_worker *worker, json_t *line)
{
	const char *hint = json_text(line, "hint");

	worker->ended = worker->failed = true;
	worker->changed = json_flag(line, "changed");
	if (worker->findings[0] != '\0') {
		snprintf(worker->text, sizeof(worker->text), "%.150s:%.600s",
		    json_text(line, "text"), worker->findings);
		return;
	}
	snprintf(worker->text, sizeof(worker->text), "%.390s%s%.400s",
	    json_text(line, "text"), hint[0] != '\0' ? "\n" : "", hint);
}

/* For a person: true when that is all that becomes of a line. */
static bool
say_line(struct clone_worker *worker, json_t *line, const char *type)
{
	char text[ERRMSG_MAX * 3];
	const char *hint = json_text(line, "hint");
	const bool lost = json_flag(line, "not_kept");

	if (worker->data == NULL && (lost || strcmp(type, "tls") == 0))
		worker->data = json_pack("{s:[]}", "not_kept");
	if (lost)
		json_array_append(json_object_get(worker->data, "not_kept"),
		    json_object_get(line, "text"));
	if (strcmp(type, "tls") == 0)
		json_object_set(worker->data, "tls", json_object_get(line, "tls"));
	else if (worker->say == NULL)
		remember_finding(worker, line);
	else if (strcmp(type, "progress") == 0)
		worker->say(worker->arg, json_text(line, "text"));
	else if (strcmp(type, "finding") == 0) {
		snprintf(text, sizeof(text), "%s: %.600s%s%.600s",
		    json_text(line, "level"), json_text(line, "text"),
		    hint[0] != '\0' ? ". " : "", hint);
		worker->say(worker->arg, text);
	}
	return strcmp(type, "done") != 0 && strcmp(type, "error") != 0;
}

static void
worker_line(void *arg, const char *text, bool is_error)
{
	struct clone_worker *worker = arg;
	struct clones *clones = worker->clones;
	const char *type;
	json_t *line;

	if (is_error) {
		log_info("clone", "output of the provision worker: %s", text);
		return;
	}
	line = json_loads(text, 0, NULL);
	type = json_text(line, "type");
	if (worker->done != NULL && say_line(worker, line, type)) {
		json_decref(line);
		return;
	}
	if (strcmp(type, "sign") == 0) {
		worker->admitting = true;
		admission_ask(clones->certificate, &worker->job, line, admitted,
		    worker->watch);
	} else if (strcmp(type, "progress") == 0) {
		log_info("clone", "%s: %s", worker->job.name,
		    json_text(line, "text"));
		/* Undoing must not overwrite why. */
		if (worker->job.step != JOB_STEP_UNDO)
			propose_step(clones, worker->job.id, 0, 0,
			    json_text(line, "text"), NULL, NULL);
	} else if (strcmp(type, "finding") == 0) {
		log_info("clone", "%s: %s: %s", worker->job.name,
		    json_text(line, "level"), json_text(line, "text"));
		remember_finding(worker, line);
	} else if (strcmp(type, "tunnel") == 0) {
		worker->carrying = true;
		if (worker->job.step == JOB_STEP_SSH)
			propose_step(clones, worker->job.id, JOB_STEP_JOIN, 0,
			    "agent started, waiting for it to connect", NULL,
			    NULL);
	} else if (strcmp(type, "done") == 0)
		worker->ended = true;
	else if (strcmp(type, "error") == 0)
		remember_error(worker, line);
	json_decref(line);
}

static void
provision_ended(struct clone_worker *worker)
{
	struct clones *clones = worker->clones;
	const struct job *job =
	    state_job(&clones->local->state, worker->job.id);

	if (job == NULL || job->status != JOB_RUNNING)
		return;
	/* Whoever carries the copy ends before it only if it broke. */
	if (worker->carrying) {
		propose_step(clones, worker->job.id, JOB_STEP_UNDO, 0,
		    worker->text, NULL, NULL);
		return;
	}
	if (!worker->failed) {
		propose_step(clones, worker->job.id, JOB_STEP_JOIN, 0,
		    "agent started, waiting for it to connect", NULL, NULL);
		return;
	}
	if (job->member_id != 0 || worker->changed)
		propose_step(clones, worker->job.id, JOB_STEP_UNDO, 0,
		    worker->text, NULL, NULL);
	else
		propose_end(clones, worker->job.id, worker->text);
}

/* Why the job failed stays first; what is left of it there comes behind. */
static void
add_remains(const struct clone_worker *worker, const struct job *job,
    char text[JOB_TEXT_MAX + 1])
{
	size_t line = strcspn(job->text, "\n");

	snprintf(text, JOB_TEXT_MAX + 1, "%.*s; could not undo the changes on "
	    "its host: %.*s%s", line < 380 ? (int)line : 380,
	    job->text, (int)strcspn(worker->text, "\n") < 250 ?
	    (int)strcspn(worker->text, "\n") : 250, worker->text,
	    "\n"
	    "Run the same command again; the new attempt removes the leftover "
	    "files first.");
}

static void
propose_removal(struct clones *clones, const struct job *job)
{
	struct command command = { .type = CMD_MEMBER_REMOVE,
		.time_us = clock_wall_us() };

	command.u.member_id = job->member_id;
	snprintf(command.why, sizeof(command.why),
	    "%s could not be added as a member", job->name);
	raftio_propose(clones->local->raftio, &command, NULL, NULL);
}

/*
 * The host is as it was, and the member goes.  One that cannot be reached may
 * be back soon: it is tried again for a while.
 */
static void
undo_ended(struct clone_worker *worker)
{
	struct clones *clones = worker->clones;
	const struct job *job =
	    state_job(&clones->local->state, worker->job.id);
	char text[JOB_TEXT_MAX + 1];

	if (worker->failed)
		log_warning("clone", "%s: could not undo all changes: %s",
		    worker->job.name, worker->text);
	if (job == NULL || job->status != JOB_RUNNING)
		return;
	worker->watch->undo_failed = worker->failed &&
	    monotime_diff_ms(clones->local->now,
		view_step_since(&clones->coordinator->view, job)) <
		UNDO_LIMIT_MS;
	if (worker->watch->undo_failed)
		return;
	snprintf(text, sizeof(text), "%s", job->text);
	if (worker->failed)
		add_remains(worker, job, text);
	if (job->member_id == 0) {
		propose_end(clones, worker->job.id, text);
		return;
	}
	if (worker->failed)
		propose_step(clones, worker->job.id, 0, 0, text, NULL, NULL);
	propose_removal(clones, job);
}

static void
check_ended(struct clone_worker *worker)
{
	char *hint = strchr(worker->text, '\n');

	if (hint != NULL)
		*hint++ = '\0';
	worker->done(worker->arg, !worker->failed, worker->text, hint,
	    worker->data);
}

static void
worker_done(void *arg, const struct child_result *result)
{
	struct clone_worker *worker = arg;
	struct clones *clones = worker->clones;

	if (!worker->ended) {
		worker->failed = true;
		/* Nobody knows how far it came. */
		worker->changed = worker->child != NULL;
		snprintf(worker->text, sizeof(worker->text),
		    "the provision worker exited: %.200s", result->error);
	}
	clones->local->now = monotime_now();
	if (worker->done != NULL)
		check_ended(worker);
	else if (raftio_is_leader(clones->local->raftio)) {
		if (worker->job.step == JOB_STEP_UNDO)
			undo_ended(worker);
		else
			provision_ended(worker);
	}
	end_worker(worker->watch);
}

/* ---- starting it ---- */

/* The keys of its failoverd.conf: what was asked for, and the cluster's. */
static json_t *
make_conf(const struct clones *clones, const struct job *job,
    const json_t *args)
{
	json_t *conf = json_deep_copy(json_object_get(args, "conf"));
	json_t *peers = json_array();
	uint32_t i;

	if (conf == NULL || !json_is_object(conf)) {
		json_decref(conf);
		conf = json_object();
	}
	json_object_set_new(conf, "cluster",
	    json_string(clones->local->conf.cluster));
	json_object_set_new(conf, "node", json_string(job->name));
	for (i = 0; i < clones->local->state.member_count; i++)
		if (strcmp(clones->local->state.members[i].name, job->name) !=
		    0 && json_array_size(peers) < CONF_PEERS_MAX)
			json_array_append_new(peers, json_string(
			    clones->local->state.members[i].address));
	json_object_set_new(conf, "peers", peers);
	return conf;
}

/* What its primary's data need, and what we know of the cluster. */
static json_t *
make_facts(const struct clones *clones, const struct job *job,
    const json_t *args, const json_t *known)
{
	json_t *facts = known != NULL ? json_deep_copy(known) : json_object();
	json_t *members = json_array();
	char identifier[32];
	uint32_t i;

	for (i = 0; i < clones->local->state.member_count; i++)
		json_array_append_new(members,
		    json_string(clones->local->state.members[i].name));
	json_object_set_new(facts, "members", members);
	json_object_set_new(facts, "http", json_string(clones->local->conf.http));
	json_object_set_new(facts, "servers",
	    tls_servers_json(&clones->local->state));
	json_object_set_new(facts, "tls",
	    replication_tls_json(&clones->local->state.settings.tls));
	snprintf(identifier, sizeof(identifier), "%llu",
	    (unsigned long long)clones->local->state.system_identifier);
	json_object_set_new(facts, "pg_major", json_integer(job->witness ? 0 :
	    (int)clones->local->state.pg_major));
	json_object_set_new(facts, "system_identifier",
	    json_string(identifier));
	json_object_set_new(facts, "external_ca", json_boolean(
	    certificate_is_external(clones->local->conf.state_dir)));
	json_object_set_new(facts, "replace",
	    json_boolean(json_flag(args, "replace")));
	json_object_set_new(facts, "adopt",
	    json_boolean(json_flag(args, "adopt")));
	json_object_set_new(facts, "observe", json_boolean(job_observes(job)));
	return facts;
}

json_t *
clone_worker_describe(const struct clones *clones, const struct job *job,
    const json_t *args, const json_t *known, char *errmsg)
{
	char ca[4 * PEM_MAX];

	if (file_read_text(PATH_JOIN(clones->local->conf.state_dir,
			       "tls/ca.crt"),
		ca, sizeof(ca), errmsg) != 0)
		return NULL;
	return json_pack("{s:s,s:o,s:o}", "ca", ca, "conf",
	    make_conf(clones, job, args), "facts",
	    make_facts(clones, job, args, known));
}

/* From where the copy comes that goes through SSH; NULL = it does not. */
static const struct member *
tunnel_source(const struct clones *clones, const struct job *job)
{
	const struct reign *reign = state_reign(&clones->local->state);
	const struct member *named;
	struct clone_options options;

	clone_options_read(job->args, &options);
	if (options.tunnel_port == 0 || reign == NULL)
		return NULL;
	named = state_member_named(&clones->local->state, options.source);
	return named != NULL ? named : state_member(&clones->local->state,
	    reign->primary_id);
}

static json_t *
make_tunnel(struct clone_worker *worker)
{
	const struct member *source = worker->job.step == JOB_STEP_UNDO ||
	    worker->done != NULL ? NULL : tunnel_source(worker->clones,
	    &worker->job);
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	struct clone_options options;

	if (source == NULL || conf_split_address(source->pg_address, "5432",
	    host, sizeof(host), port, sizeof(port), errmsg) != 0)
		return json_null();
	worker->source_id = source->id;
	clone_options_read(worker->job.args, &options);
	return json_pack("{s:i,s:s,s:s}", "port", options.tunnel_port,
	    "host", host, "host_port", port);
}

static const char *
operation(const struct clone_worker *worker)
{
	if (worker->done != NULL)
		return "check";
	switch (worker->job.step) {
	case JOB_STEP_UNDO:
		return "undo";
	case JOB_STEP_SSH:
		return "provision";
	default:
		return "tunnel";
	}
}

static json_t *
worker_request(struct clone_worker *worker, const json_t *known)
{
	const struct conf *conf = &worker->clones->local->conf;
	char own_hosts[CONF_PATH_MAX];
	char errmsg[ERRMSG_MAX], id[16];
	json_t *args = json_loads(worker->job.args, 0, NULL);
	json_t *line = args == NULL ? NULL : clone_worker_describe(
	    worker->clones, &worker->job, args, known, errmsg);

	snprintf(id, sizeof(id), "%u", worker->job.id);
	snprintf(own_hosts, sizeof(own_hosts), "%s/.ssh/known_hosts",
	    owner_home(""));
	if (line != NULL)
		json_object_update_new(line,
		    json_pack("{s:s,s:s,s:O?,s:O?,s:O?,s:s,s:[ss],s:O?,s:O?,s:"
			      "o}",
			"op", operation(worker), "job", id, "host",
			json_object_get(args, "host"), "port",
			json_object_get(args, "port"), "user",
			json_object_get(args, "user"), "ssh_key",
			PATH_JOIN(conf->state_dir, "secrets/ssh_key"),
			"known_hosts", conf->known_hosts, own_hosts,
			"accept_host_key",
			json_object_get(args, "accept_host_key"), "copy",
			json_object_get(args, "copy"), "tunnel",
			make_tunnel(worker)));
	json_decref(args);
	return line;
}

static void
worker_fails(struct clone_worker *worker, const char *why)
{
	struct child_result result = { .ok = false };

	snprintf(result.error, sizeof(result.error), "%s", why);
	worker_done(worker, &result);
}

static void
start_child(struct clone_worker *worker, const json_t *facts)
{
	struct clones *clones = worker->clones;
	const char *argv[] = { clones->program, "--worker", NULL };
	struct child_spec spec = { 0 };
	char errmsg[ERRMSG_MAX];
	json_t *request = worker_request(worker, facts);

	if (request == NULL) {
		worker_fails(worker, "could not build the request for the "
		    "provision worker");
		return;
	}
	spec.argv = argv;
	spec.interactive = true;
	/* Its steps have deadlines of their own; a copy has none. */
	spec.timeout_ms = worker->source_id != 0 ? 0 : WORKER_MS;
	spec.line = worker_line;
	spec.done = worker_done;
	spec.arg = worker;
	worker->child = child_start(clones->local->loop, &spec, errmsg);
	if (worker->child == NULL) {
		json_decref(request);
		worker_fails(worker, errmsg);
		return;
	}
	log_info("clone", "job %u: started the provision worker for %s",
	    worker->job.id,
	    worker->job.name);
	say_to_worker(worker, request);
}

/* The worker may have been ended while the primary was asked. */
static void
facts_known(void *arg, const json_t *facts)
{
	struct clone_watch *watch = arg;

	if (watch->worker == NULL || !watch->worker->asking)
		return;
	watch->worker->asking = false;
	watch->clones->local->now = monotime_now();
	start_child(watch->worker, facts);
}

/* NULL: out of memory.  It may be at its end when this returns. */
static struct clone_worker *
new_worker(struct clone_watch *watch, const struct job *job)
{
	struct clone_worker *worker = calloc(1, sizeof(*worker));

	if (worker == NULL)
		return NULL;
	worker->watch = watch;
	worker->clones = watch->clones;
	worker->job = *job;
	watch->worker = worker;
	return worker;
}

static void
begin(struct clone_worker *worker)
{
	/* Only a new host is compared with it. */
	if (worker->job.witness || job_observes(&worker->job) ||
	    worker->job.step != JOB_STEP_SSH) {
		start_child(worker, NULL);
		return;
	}
	worker->asking = true;
	clone_facts_ask(worker->clones->server, worker->clones->asker,
	    facts_known, worker->watch);
}

int
clone_worker_check(struct clones *clones, const struct job *job,
    clone_say_fn *say, clone_done_fn *done, void *arg)
{
	struct clone_worker *worker;

	if (clones->look.worker != NULL)
		return -1;
	clones->look.clones = clones;
	worker = new_worker(&clones->look, job);
	if (worker == NULL)
		return -1;
	worker->say = say;
	worker->done = done;
	worker->arg = arg;
	begin(worker);
	return 0;
}

/* Is the new agent done with removing its copy, or beyond asking? */
static bool
may_undo(struct clones *clones, const struct job *job)
{
	const struct hearing *hearing = view_of(&clones->coordinator->view,
	    job->member_id);

	/* One that is silent may be back in a moment, with half a copy. */
	if (job->member_id == 0 || hearing == NULL)
		return true;
	return (hearing->report.pg_state == PG_ABSENT &&
		   monotime_diff_ms(clones->local->now, hearing->at) <= 2000) ||
	    monotime_diff_ms(clones->local->now,
		view_step_since(&clones->coordinator->view, job)) >
	    UNDO_WAIT_MS;
}

/*
 * How far the copy is becomes part of the agreed state, so that everybody can
 * be asked, and a new coordinator; now and then it is an event as well.
 */
static void
note_progress(struct clone_watch *watch, const struct job *job)
{
	struct clones *clones = watch->clones;
	const struct hearing *hearing = view_of(&clones->coordinator->view,
	    job->member_id);
	const struct report *report;
	struct command command = { .type = CMD_JOB_STEP,
		.time_us = clock_wall_us() };
	int percent;

	if (hearing == NULL || job->step != JOB_STEP_COPY ||
	    monotime_diff_ms(clones->local->now, watch->progress_said) <
		PROGRESS_MS)
		return;
	report = &hearing->report;
	if (report->order_index != job->step_index ||
	    report->order_result != ORDER_RUNNING ||
	    report->message[0] == '\0' ||
	    report->progress_bytes == watch->progress_bytes)
		return;
	watch->progress_said = clones->local->now;
	watch->progress_bytes = report->progress_bytes;
	command.u.job_step.id = job->id;
	shorten_format(command.u.job_step.text, sizeof(command.u.job_step.text),
	    "%s: %s", job->name, report->message);
	percent = progress_percent(report->progress_bytes,
	    report->total_bytes);
	if (watch->progress_index != job->step_index ||
	    percent >= watch->progress_next) {
		watch->progress_index = job->step_index;
		watch->progress_next = (percent < 0 ? 0 : percent) /
		    PROGRESS_STEP * PROGRESS_STEP + PROGRESS_STEP;
		shorten_format(command.why, sizeof(command.why),
		    "job %u: %s: %s",
		    job->id, job->name, report->message);
	}
	raftio_propose(clones->local->raftio, &command, NULL, NULL);
}

/* Is its tunnel the way to the present source? */
static bool
carries_from(const struct clone_worker *worker, const struct job *job)
{
	const struct member *source = tunnel_source(worker->clones, job);

	return source != NULL && source->id == worker->source_id;
}

/* Called off while it is at work: undoing is for another one. */
static bool
is_outdated(const struct clone_worker *worker)
{
	const struct job *job = state_job(&worker->clones->local->state,
	    worker->job.id);

	if (worker->done != NULL)
		return false;
	if (job == NULL || job->status != JOB_RUNNING ||
	    (job->step == JOB_STEP_UNDO && worker->job.step != JOB_STEP_UNDO))
		return true;
	return worker->carrying && (job->step == JOB_STEP_STREAM ||
	    !carries_from(worker, job));
}

/* What the last worker proposed must have been applied first. */
static bool
is_too_soon(const struct clone_watch *watch)
{
	return !monotime_is_never(watch->worker_ended) &&
	    monotime_diff_ms(watch->clones->local->now, watch->worker_ended) <
	    (watch->undo_failed ? UNDO_AGAIN_MS : AGAIN_MS);
}

/*
 * A host that came with a token takes back by itself what was put there; here
 * only the member goes, and a job whose coordinator ended before there was
 * one.
 */
static void
follow_token(struct clone_watch *watch, const struct job *job)
{
	struct clones *clones = watch->clones;
	monotime_t since = view_step_since(&clones->coordinator->view, job);
	bool undo = job->step == JOB_STEP_UNDO;

	if (job->member_id == 0 && (undo || (!monotime_is_never(since) &&
	    monotime_diff_ms(clones->local->now, since) > TOKEN_JOB_MS)))
		propose_end(clones, job->id, undo ? job->text : "the "
		    "coordinator stopped before the node had joined\n"
		    "Run the same command on the joining host again.");
	else if (undo && job->member_id != 0 && may_undo(clones, job))
		propose_removal(clones, job);
	else
		return;
	watch->worker_ended = clones->local->now;
}

static void
follow(struct clone_watch *watch, const struct job *job)
{
	struct clones *clones = watch->clones;
	struct clone_worker *worker = NULL;

	if (watch->worker != NULL && is_outdated(watch->worker)) {
		log_info("clone", "job %u: stopping the provision worker",
		    job->id);
		end_worker(watch);
	}
	note_progress(watch, job);
	if (watch->worker != NULL || is_too_soon(watch))
		return;
	if (job_has_token(job)) {
		follow_token(watch, job);
		return;
	}
	if (job->step == JOB_STEP_SSH || ((job->step == JOB_STEP_JOIN ||
	    job->step == JOB_STEP_COPY) && tunnel_source(clones, job) !=
	    NULL) || (job->step == JOB_STEP_UNDO && may_undo(clones, job)))
		worker = new_worker(watch, job);
	if (worker != NULL)
		begin(worker);
}

/* NULL: all are taken, which the number of clones does not let happen. */
static struct clone_watch *
watch_of(struct clones *clones, uint32_t job_id)
{
	struct clone_watch *watch = NULL;
	int i;

	for (i = 0; i < CLONES_MAX; i++) {
		if (clones->watches[i].job_id == job_id)
			return &clones->watches[i];
		if (clones->watches[i].job_id == 0)
			watch = &clones->watches[i];
	}
	if (watch != NULL) {
		watch->clones = clones;
		watch->job_id = job_id;
	}
	return watch;
}

void
clone_worker_turn(struct clones *clones)
{
	const struct state *state = &clones->local->state;
	const struct job *job;
	struct clone_watch *watch;
	uint32_t i;

	for (i = 0; i < CLONES_MAX; i++) {
		watch = &clones->watches[i];
		job = state_job(state, watch->job_id);
		if (watch->job_id == 0 ||
		    (job != NULL && job->status == JOB_RUNNING))
			continue;
		end_worker(watch);
		memset(watch, 0, sizeof(*watch));
	}
	for (i = 0; i < state->job_count; i++) {
		job = &state->jobs[i];
		if (job->kind != JOB_CLONE || job->status != JOB_RUNNING)
			continue;
		watch = watch_of(clones, job->id);
		if (watch != NULL)
			follow(watch, job);
	}
}

void
clone_worker_retire(struct clones *clones)
{
	int i;

	/* A mere look is its asker's. */
	for (i = 0; i < CLONES_MAX; i++)
		end_worker(&clones->watches[i]);
}
