/*
 * clone_worker.c - runs failover-provision for one operation on a new host, and
 * exchanges the lines of provision.h with it.
 */
#include "clone/clones.h"

#include <string.h>

#include "clone/admission.h"
#include "clone/clone_facts.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/owner.h"
#include "postgres/postgres_tls.h"

#define WORKER_MS 300000

/* ---- the request ---- */

json_t *
clone_describe(const struct local *local, const struct job *job,
    const json_t *known, char *errmsg)
{
	const struct state *state = &local->state;
	json_auto_t *args = json_loads(job->args, 0, NULL);
	const struct clone_job asked = clone_job_read(args);
	json_auto_t *peers = json_array();
	json_auto_t *members = json_array();
	json_t *conf, *facts;
	char ca[4 * PEM_MAX];

	if (file_read_text(PATH_JOIN(local->conf.state_dir, "tls/ca.crt"), ca,
		sizeof(ca), errmsg) != 0)
		return NULL;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		json_array_append_new(members, json_string(member->name));
		if (strcmp(member->name, job->name) != 0 &&
		    json_array_size(peers) < CONF_PEERS_MAX)
			json_array_append_new(peers,
			    json_string(member->address));
	}
	conf = json_pack("{s:s,s:s,s:O}", "cluster", local->conf.cluster,
	    "node", job->name, "peers", peers);
	json_object_update_missing(conf, asked.conf);
	facts = json_pack("{s:O,s:s,s:o,s:o,s:i,s:o,s:b,s:b,s:b,s:b}",
	    "members", members, "http", local->conf.http, "servers",
	    tls_servers_json(state), "tls",
	    replication_tls_json(&state->settings.tls), "pg_major",
	    job->witness ? 0 : (int)state->pg_major, "system_identifier",
	    json_sprintf("%llu", (unsigned long long)state->system_identifier),
	    "external_ca", certificate_is_external(local->conf.state_dir),
	    "replace", asked.replace, "adopt", asked.adopt, "observe",
	    asked.observe);
	json_object_update_missing_new(facts, json_deep_copy(known));
	return json_pack("{s:s,s:o,s:o}", "ca", ca, "conf", conf, "facts",
	    facts);
}

static json_t *
describe_tunnel(const struct clone_worker *worker, const json_t *args)
{
	const struct member *source =
	    state_member(&worker->clones->server->local->state,
		worker->source_id);
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];

	if (source == NULL ||
	    conf_split_address(source->pg_address, "5432", host, sizeof(host),
		port, sizeof(port), errmsg) != 0)
		return NULL;
	return json_pack("{s:I,s:s,s:s}", "port",
	    clone_copy_read(clone_job_read(args).copy).tunnel_port, "host",
	    host, "host_port", port);
}

/* The request is the job itself, with the description of the cluster. */
static json_t *
make_request(const struct clone_worker *worker, const json_t *known,
    char *errmsg)
{
	static const char *const operations[] = { [CLONE_CHECK] = "check",
		[CLONE_PROVISION] = "provision",
		[CLONE_TUNNEL] = "tunnel",
		[CLONE_UNDO] = "undo" };
	const struct local *local = worker->clones->server->local;
	json_auto_t *args = json_loads(worker->job.args, 0, NULL);
	json_t *request = clone_describe(local, &worker->job, known, errmsg);

	json_object_update_missing(request, args);
	json_object_update_new(request,
	    json_pack("{s:s,s:o,s:s,s:[ss],s:o*}", "op",
		operations[worker->operation], "job",
		json_sprintf("%u", worker->job.id), "ssh_key",
		PATH_JOIN(local->conf.state_dir, "secrets/ssh_key"),
		"known_hosts", local->conf.known_hosts,
		PATH_JOIN(owner_home(""), ".ssh/known_hosts"), "tunnel",
		describe_tunnel(worker, args)));
	return request;
}

static void
send_line(struct clone_worker *worker, json_t *line)
{
	SCOPED_FREE char *text = json_line(line);

	if (text == NULL || child_write(worker->child, text) != 0)
		log_warning("clone",
		    "could not send a message to the provision worker");
}

/* ---- the worker's lines ---- */

/*
 * While the outcome is unknown, the host must keep its key.  So the worker is stopped
 * without an answer, and the next one asks for the same key.
 */
static void
admitted(void *arg, enum admission_result result, const char *text)
{
	struct clone_worker *worker = arg;

	if (worker->phase != WORKER_AWAITS_ADMISSION)
		return;
	worker->phase = WORKER_RUNS;
	if (result == ADMISSION_GRANTED)
		send_line(worker,
		    json_pack("{s:s,s:s}", "type", "certificate", "cert",
			text));
	else if (result == ADMISSION_REFUSED)
		send_line(worker,
		    json_pack("{s:s,s:s}", "type", "refused", "text", text));
	else {
		log_info("clone",
		    "clone job %u: %s could not be added as a member yet: %s",
		    worker->job.id, worker->job.name, text);
		clone_worker_stop(worker);
	}
}

/* The result names all that is wrong with a host, unless the operator has seen it. */
static void
take_finding(struct clone_worker *worker, const json_t *line)
{
	if (json_flag(line, "not_kept"))
		json_array_append(json_object_get(worker->adoption, "not_kept"),
		    json_object_get(line, "text"));
	if (strcmp(json_text(line, "level"), "fail") == 0 &&
	    (worker->operation != CLONE_CHECK || worker->tell == NULL))
		text_join(worker->failed_checks, sizeof(worker->failed_checks),
		    ";", " %s. %s", json_text(line, "text"),
		    json_text(line, "hint"));
}

static void
take_error(struct clone_worker *worker, const json_t *line)
{
	worker->phase = WORKER_HAS_RESULT;
	worker->has_failed = true;
	worker->has_changed_host = json_flag(line, "changed");
	shorten_format(worker->text, sizeof(worker->text), "%s%s%s",
	    json_text(line, "text"),
	    worker->failed_checks[0] != '\0' ? ":" : "", worker->failed_checks);
	if (worker->failed_checks[0] == '\0')
		shorten_copy(worker->hint, sizeof(worker->hint),
		    json_text(line, "hint"));
	json_object_set(worker->clones->refused_keys, worker->job.name,
	    json_object_get(line, "refused_key"));
}

static void
take_line(void *arg, const char *text, bool is_error)
{
	struct clone_worker *worker = arg;
	json_auto_t *line = is_error ? NULL : json_loads(text, 0, NULL);
	const char *type = json_text(line, "type");

	if (strcmp(type, "finding") == 0)
		take_finding(worker, line);
	if (is_error)
		log_info("clone", "output of the provision worker: %s", text);
	else if (strcmp(type, "tls") == 0)
		json_object_set(worker->adoption, "tls",
		    json_object_get(line, "tls"));
	else if (strcmp(type, "sign") == 0 &&
	    worker->operation == CLONE_PROVISION) {
		worker->phase = WORKER_AWAITS_ADMISSION;
		admission_ask(&worker->clones->membership->certificate,
		    &worker->job, line, admitted, worker);
	} else if (strcmp(type, "done") == 0)
		worker->phase = WORKER_HAS_RESULT;
	else if (strcmp(type, "error") == 0)
		take_error(worker, line);
	else if (worker->tell != NULL && line != NULL)
		worker->tell(worker, line);
}

/* ---- the process ---- */

/* error counts only if the worker has not told its result. */
static void
end(struct clone_worker *worker, const char *error)
{
	if (worker->phase != WORKER_HAS_RESULT) {
		worker->has_failed = true;
		worker->has_changed_host = worker->child != NULL;
		shorten_format(worker->text, sizeof(worker->text),
		    "the provision worker exited: %s", error);
	}
	worker->clones->server->local->now = monotime_now();
	worker->ended(worker);
	clone_worker_stop(worker);
}

static void
exited(void *arg, const struct child_result *result)
{
	end(arg, result->error);
}

static void
start_child(void *arg, const json_t *known)
{
	struct clone_worker *worker = arg;
	const struct clones *clones = worker->clones;
	const char *argv[] = { NULL, "--worker", NULL };
	/* Each step has its own deadline, and a copy through the tunnel has none. */
	const struct child_spec spec = { .argv = argv,
		.interactive = true,
		.timeout_ms = worker->source_id != 0 ? 0 : WORKER_MS,
		.line = take_line,
		.done = exited,
		.arg = worker };
	char errmsg[ERRMSG_MAX];
	json_auto_t *request = NULL;

	/* While the primary was asked, the worker may have been stopped and zeroed. */
	if (worker->phase != WORKER_AWAITS_FACTS)
		return;
	worker->phase = WORKER_RUNS;
	argv[0] = clones->membership->provision_program;
	if ((request = make_request(worker, known, errmsg)) != NULL)
		worker->child = child_start(clones->server->local->loop, &spec,
		    errmsg);
	if (worker->child == NULL) {
		end(worker, errmsg);
		return;
	}
	log_info("clone", "job %u: started the provision worker for %s",
	    worker->job.id, worker->job.name);
	send_line(worker, json_incref(request));
}

void
clone_worker_start(struct clone_worker *worker)
{
	struct clones *clones = worker->clones;
	json_auto_t *args = json_loads(worker->job.args, 0, NULL);

	if (clones->refused_keys == NULL)
		clones->refused_keys = json_object();
	json_object_del(clones->refused_keys, worker->job.name);
	worker->adoption = json_pack("{s:[]}", "not_kept");
	worker->phase = WORKER_AWAITS_FACTS;
	/* Only a host that is about to run the database is compared with the primary. */
	if (worker->operation > CLONE_PROVISION || worker->job.witness ||
	    clone_job_read(args).observe)
		start_child(worker, NULL);
	else
		clone_facts_ask(clones->server, &clones->membership->asker,
		    start_child, worker);
}

void
clone_worker_stop(struct clone_worker *worker)
{
	child_free(worker->child);
	json_decref(worker->adoption);
	worker->child = NULL;
	worker->adoption = NULL;
	worker->phase = WORKER_IDLE;
}
