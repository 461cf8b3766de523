/*
 * worker.c - brings an agent to a host: one job, told on stdout as it goes.
 *
 * Carries the steps of join_steps.c: to the host over SSH, to the coordinator
 * over stdin and stdout.  Must never decide who becomes a member or what is
 * taken back: the agent does.
 */
#include "worker.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "join_steps.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "lib/version.h"
#include "message.h"
#include "ssh.h"
#include "target.h"
#include "tunnel.h"

#define FIRST_MS	30000	/* for the agent's first line */
#define HELLO_MS	20000
#define SIGN_MS		120000	/* the agent commits the new member first */

#define STATUS_NOT_FOUND	127
#define STATUS_NOT_EXECUTABLE	126

static const char remote_command[] = "failover-provision --target";

struct worker {
	struct join_steps steps;	/* its job is the agent's first line */
	struct ssh_destination to;
	struct ssh *ssh;	/* NULL = no connection */
	bool undoing;		/* the job is to undo */
	struct line_buffer input;
};

static void
tell(json_t *message)
{
	/* The agent is gone: nobody wants the rest done. */
	if (message_write(STDOUT_FILENO, message) != 0)
		exit(1);
}

static void
progress(const char *text)
{
	tell(json_pack("{s:s, s:s}", "type", "progress", "text", text));
}

static void
warn(const char *text, const char *hint)
{
	tell(json_pack("{s:s, s:s, s:s, s:s}", "type", "finding", "level",
	    "warn", "text", text, "hint", hint));
}

static int
copy_key(const json_t *object, const char *key, char *to, size_t size,
    const char *fallback, struct problem *problem)
{
	const char *text = json_text_or(object, key, fallback);

	if (strlen(text) >= size)
		return problem_set(problem, "provisioning job field \"%s\" is "
		    "too long",
		    key);
	strcpy(to, text);
	return 0;
}

/* No option to any program, no bytes that a terminal or a line would mind. */
static bool
is_plain_host(const char *host)
{
	return host[0] != '\0' && host[0] != '-' && strspn(host,
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	    ".:_%-") == strlen(host);
}

static int
read_destination(struct worker *worker, struct problem *problem)
{
	const json_t *job = worker->steps.job;
	const json_t *conf = json_object_get(job, "conf");
	const json_t *files = json_object_get(job, "known_hosts"), *entry;
	struct ssh_destination *to = &worker->to;
	json_int_t port = json_number_of(job, "port");
	const char *node = json_text(conf, "node");
	size_t i;

	if (copy_key(job, "host", to->host, sizeof(to->host), "",
	    problem) != 0 ||
	    copy_key(job, "user", to->user, sizeof(to->user), "postgres",
	    problem) != 0 ||
	    copy_key(job, "ssh_key", to->key_file, sizeof(to->key_file), "",
	    problem) != 0 ||
	    copy_key(conf, "cluster", to->cluster, sizeof(to->cluster), "",
	    problem) != 0 ||
	    copy_key(job, "accept_host_key", to->accept_host_key,
	    sizeof(to->accept_host_key), "", problem) != 0)
		return -1;
	to->port = port == 0 ? 22 : (int)port;
	if (!is_plain_host(to->host) || port < 0 || port > 65535)
		return problem_set(problem, "invalid host \"%s\" or port %d",
		    to->host, (int)port);
	if (to->user[0] == '\0' || to->key_file[0] == '\0' ||
	    !conf_is_name(to->cluster) || !conf_is_name(node) ||
	    json_text(job, "job")[0] == '\0')
		return problem_set(problem, "the provisioning job is missing "
		    "one of the required fields (job, user, ssh_key, "
		    "conf.cluster, conf.node)");
	json_array_foreach(files, i, entry) {
		const char *file = json_string_value(entry);

		if (file == NULL || strlen(file) >= CONF_PATH_MAX ||
		    i >= SSH_KNOWN_HOSTS_MAX)
			return problem_set(problem, "provisioning job field "
			    "\"known_hosts\" is too long");
		strcpy(to->known_hosts[i], file);
		to->known_hosts_count = (unsigned)i + 1;
	}
	return 0;
}

/* What came instead of the target's first line, in words. */
static int
no_hello(struct worker *worker, const char *line, struct problem *problem)
{
	const struct ssh_destination *to = &worker->to;
	char said[512];
	int status;

	if (line != NULL) {
		char copy[101];

		snprintf(copy, sizeof(copy), "%.100s", line);
		text_clean(copy);
		problem_set(problem, "host \"%s\" did not start "
		    "failover-provision for the cluster's SSH key; it answered "
		    "\"%s\"", to->host, copy);
		return problem_hint(problem, "The key's line in "
		    "~%s/.ssh/authorized_keys must begin with "
		    "restrict,...,command=\"...failover-provision --target\". "
		    "Also, the user's shell startup files must not print "
		    "anything.", to->user);
	}
	status = ssh_exit_status(worker->ssh, said, sizeof(said));
	if (status == STATUS_NOT_FOUND || status == STATUS_NOT_EXECUTABLE) {
		problem_set(problem, "could not run failover-provision on host "
		    "\"%s\" (exit status %d%s%s)", to->host, status,
		    said[0] == '\0' ? "" : ": ", said);
		return problem_hint(problem, "Install the failoverd package on "
		    "the host, and check that command=\"...\" in "
		    "~%s/.ssh/authorized_keys has the correct path.", to->user);
	}
	problem_set(problem, "after the SSH login to host \"%s\", the command "
	    "set for the cluster's SSH key exited immediately (exit status "
	    "%d%s%s)",
	    to->host,
	    status, said[0] == '\0' ? "" : ": ", said);
	return problem_hint(problem, "Check the key's line in "
	    "~%s/.ssh/authorized_keys on the host.", to->user);
}

static int
read_hello(struct worker *worker, struct problem *problem)
{
	struct problem ignored;
	json_auto_t *hello = NULL;
	char *line;
	int rc;

	rc = ssh_read_line(worker->ssh, HELLO_MS, &line, problem);
	if (rc < 0)
		return -1;
	if (rc == 0)
		return no_hello(worker, NULL, problem);
	hello = message_parse(line, &ignored);
	/* The parser has not changed the line. */
	if (strcmp(json_text(hello, "type"), "hello") != 0 ||
	    strcmp(json_text(hello, "program"), "failover-provision") != 0)
		return no_hello(worker, line, problem);
	if (json_number_of(hello, "protocol") != TARGET_PROTOCOL ||
	    version_is_too_old(json_text(hello, "version"))) {
		problem_set(problem, "host \"%s\" has failoverd %.32s, "
		    "but this node has " FAILOVERD_VERSION,
		    worker->to.host, json_text_or(hello, "version", "?"));
		return problem_hint(problem, "Install the same version of "
		    "failoverd on both hosts.");
	}
	if (!json_flag(hello, "forced"))
		warn("the cluster's SSH key is not limited to "
		    "failover-provision on that host: the key can run "
		    "any command there", "Add command=\"...\" to the key's "
		    "line in authorized_keys.");
	return 0;
}

static void
close_target(struct worker *worker)
{
	ssh_close(worker->ssh);
	worker->ssh = NULL;
}

static int
open_target(struct worker *worker, struct problem *problem)
{
	worker->ssh = ssh_open(&worker->to, problem);
	if (worker->ssh == NULL)
		return -1;
	if (ssh_exec(worker->ssh, remote_command, HELLO_MS, problem) != 0 ||
	    read_hello(worker, problem) != 0) {
		close_target(worker);
		return -1;
	}
	return 0;
}

/* An "error" of the target as our problem. */
static void
take_error(struct worker *worker, const json_t *answer,
    struct problem *problem)
{
	problem_set(problem, "%s: %s",
	    json_text_or(json_object_get(worker->steps.job, "conf"), "node",
		worker->to.host),
	    json_text_or(answer, "text",
		"failover-provision failed without an "
		"error message"));
	problem_hint(problem, "%s", json_text(answer, "hint"));
}

/* What the other host says reaches a terminal in the end. */
static void
clean_texts(json_t *answer)
{
	static const char *const keys[] = { "text", "hint" };

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		const char *text = json_text_or(answer, keys[i], NULL);

		if (text != NULL)
			json_object_set_new(answer, keys[i],
			    json_message(text));
	}
}

/*
 * Findings on the way are passed on.  The connection is closed when it was that
 * which failed.
 */
static json_t *
ask_host(void *arg, json_t *job, const char *wanted, int timeout_ms,
    struct problem *problem)
{
	struct worker *worker = arg;
	json_t *request = json_copy(job), *answer;
	const char *type;
	char *text, *line;
	int rc;

	/* Of no use there: where our key stands. */
	json_object_del(request, "ssh_key");
	json_object_del(request, "known_hosts");
	text = json_line(request);
	rc = text == NULL ? problem_set(problem, "out of memory") :
	    ssh_write(worker->ssh, text, strlen(text), timeout_ms, problem);
	free(text);
	while (rc == 0) {
		if (ssh_read_line(worker->ssh, timeout_ms, &line,
		    problem) != 1) {
			if (problem->text[0] == '\0')
				problem_set(problem, "failover-provision on "
				    "host \"%s\" exited unexpectedly",
				    worker->to.host);
			break;
		}
		answer = message_parse(line, problem);
		if (answer == NULL)
			break;
		clean_texts(answer);
		type = json_text(answer, "type");
		if (strcmp(type, wanted) == 0)
			return answer;
		if (strcmp(type, "finding") == 0) {
			tell(answer);
			continue;
		}
		if (strcmp(type, "error") == 0)
			take_error(worker, answer, problem);
		else
			problem_set(problem, "host \"%s\" sent an unexpected "
			    "response", worker->to.host);
		json_decref(answer);
		return NULL;
	}
	close_target(worker);
	return NULL;
}

/*
 * What was put on the host stays until the agent orders "undo".  The next
 * coordinator may be at work there by now, for the same job.
 */
static int
give_up(struct worker *worker, struct problem *problem)
{
	json_t *message;

	close_target(worker);
	message = json_pack("{s:s, s:o, s:b}", "type", "error", "text",
	    control_text(problem->text), "changed", worker->undoing ||
	    worker->steps.resumed || worker->steps.touched);
	json_object_set_new(message, "refused_key", worker->to.refused_key);
	if (problem->hint[0] != '\0')
		json_object_set_new(message, "hint",
		    json_string(problem->hint));
	else if (worker->undoing)
		json_object_set_new(message, "hint", json_string(
		    "The job's files remain on the host. To remove them, run "
		    "\"failoverctl jobs --cancel ID\" again."));
	tell(message);
	return 1;
}

static json_t *
ask_admission(void *arg, json_t *request, struct problem *problem)
{
	struct worker *worker = arg;
	json_t *answer;
	char *line;
	int rc;

	json_object_set_new(request, "type", json_string("sign"));
	tell(json_incref(request));
	rc = message_read_line(STDIN_FILENO, &worker->input, SIGN_MS, &line,
	    problem);
	if (rc == 0)
		problem_set(problem, "the agent exited before it signed the "
		    "certificate of the new node");
	answer = rc == 1 ? message_parse(line, problem) : NULL;
	if (answer == NULL || json_text(answer, "cert")[0] != '\0')
		return answer;
	problem_set(problem, "%s",
	    json_text_or(answer, "text",
		"the agent did not sign the certificate of the new node"));
	problem_hint(problem, "%s", json_text(answer, "hint"));
	json_decref(answer);
	return NULL;
}

static int
finish(struct worker *worker, const char *text)
{
	close_target(worker);
	tell(json_pack("{s:s, s:s}", "type", "done", "text", text));
	return 0;
}

/* The request's {"tunnel":{"port","host","host_port"}}. */
static bool
wants_tunnel(const struct worker *worker, struct way *way)
{
	const json_t *wanted = json_object_get(worker->steps.job, "tunnel");

	memset(way, 0, sizeof(*way));
	way->port = (int)json_number_of(wanted, "port");
	snprintf(way->host, sizeof(way->host), "%s", json_text(wanted, "host"));
	snprintf(way->host_port, sizeof(way->host_port), "%.15s",
	    json_text(wanted, "host_port"));
	return way->port > 0;
}

/* Holds the way to the source open until the agent wants it no more. */
static int
carry(struct worker *worker, const struct way *way, struct problem *problem)
{
	struct tunnel *tunnel = tunnel_open(&worker->to,
	    ssh_host_line(worker->ssh), way, problem);

	if (tunnel == NULL)
		return -1;
	/* It has a connection of its own. */
	close_target(worker);
	tell(json_pack("{s:s}", "type", "tunnel"));
	return tunnel_run(tunnel, STDIN_FILENO, problem);
}

/* The agent is there; an earlier coordinator's tunnel may not have gone. */
static int
run_tunnel(struct worker *worker, struct problem *problem)
{
	struct way way;

	if (!wants_tunnel(worker, &way))
		problem_set(problem, "the clone job does not specify an SSH "
		    "tunnel");
	else if (open_target(worker, problem) == 0 &&
	    carry(worker, &way, problem) == 0)
		return finish(worker, "the SSH tunnel was closed");
	return give_up(worker, problem);
}

static int
run_job(struct worker *worker, const char *op, struct problem *problem)
{
	struct way way;
	char text[512];
	json_t *answer;
	int rc;

	if (strcmp(op, "tunnel") == 0)
		return run_tunnel(worker, problem);
	snprintf(text, sizeof(text), "%s: connecting", worker->to.host);
	progress(text);
	if (open_target(worker, problem) != 0)
		return give_up(worker, problem);
	if (ssh_warning(worker->ssh)[0] != '\0')
		warn(ssh_warning(worker->ssh), "Check the entries for this "
		    "host in the known_hosts file.");
	answer = worker->undoing ? join_undo(&worker->steps, problem) :
	    join_check(&worker->steps, problem);
	if (strcmp(op, "check") == 0)
		worker->steps.resumed = false;
	if (json_object_get(answer, "tls") != NULL)
		tell(json_pack("{s:s, s:O}", "type", "tls", "tls",
		    json_object_get(answer, "tls")));
	rc = answer == NULL ? -1 : 0;
	if (rc == 0 && strcmp(op, "provision") == 0)
		rc = join_install(&worker->steps, answer, problem);
	if (rc == 0 && strcmp(op, "provision") == 0 &&
	    wants_tunnel(worker, &way))
		rc = carry(worker, &way, problem);
	snprintf(text, sizeof(text), "%s: %s", worker->to.host,
	    worker->undoing		 ? json_text(answer, "text") :
		strcmp(op, "check") == 0 ? "ready for the new node" :
					   "the agent is running");
	json_decref(answer);
	return rc == 0 ? finish(worker, text) : give_up(worker, problem);
}

int
worker_run(void)
{
	SCOPED_FREE struct worker *worker = allocate(sizeof(*worker));
	struct problem problem = { .text = "" };
	char op[48] = "";
	char *line;
	int rc;

	signal(SIGPIPE, SIG_IGN);
	worker->steps = (struct join_steps){ .ask_host = ask_host,
		.ask_admission = ask_admission, .progress = progress,
		.arg = worker };
	rc = message_read_line(STDIN_FILENO, &worker->input, FIRST_MS, &line,
	    &problem);
	if (rc == 0)
		problem_set(&problem, "the provision worker did not receive a "
		    "job description");
	if (rc == 1)
		worker->steps.job = message_parse(line, &problem);
	if (worker->steps.job != NULL) {
		snprintf(op, sizeof(op), "%s",
		    json_text(worker->steps.job, "op"));
		if (strcmp(op, "provision") != 0 && strcmp(op, "undo") != 0 &&
		    strcmp(op, "check") != 0 && strcmp(op, "tunnel") != 0)
			problem_set(&problem, "unknown type of provisioning "
			    "job \"%.40s\"", op);
		else
			read_destination(worker, &problem);
		worker->undoing = strcmp(op, "undo") == 0;
	}
	rc = problem.text[0] != '\0' ? give_up(worker, &problem) :
	    run_job(worker, op, &problem);
	json_decref(worker->steps.job);
	return rc;
}
