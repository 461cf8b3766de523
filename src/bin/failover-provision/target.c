/*
 * target.c - puts a node's key, certificate and configuration on this host,
 * starts its agent, and takes all of it away again.
 *
 * Must never let the private key leave, never write what the marker does not
 * name, never put a file into a data directory, and never end a process that is not
 * failoverd with our configuration.
 */
#include "target.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "config.h"
#include "core/texts.h"
#include "host/launch.h"
#include "host/package_unit.h"
#include "job.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "marker.h"
#include "message.h"
#include "net/tls.h"
#include "postgres/tablespaces.h"
#include "default_cluster.h"

#define IDLE_MS		600000	/* without a request */
#define COPY_GONE_MS	15000

static int idle_ms = IDLE_MS;

/* Nobody reads our answers any more: then nothing more is done either. */
static bool
is_abandoned(void)
{
	struct pollfd pfd = { .fd = STDOUT_FILENO };

	return poll(&pfd, 1, 0) == 1 &&
	    (pfd.revents & (POLLERR | POLLHUP | POLLNVAL)) != 0;
}

/* Asks the agent to end and waits; 0 when none runs any more. */
static int
stop_agent(const char *run_dir, const char *conf_file,
    struct problem *problem)
{
	int pid = agent_find(run_dir);
	struct pollfd pfd = { .events = POLLIN };
	int rc;

	if (pid == 0)
		return 0;
	/* First a handle, then the look: the pid may change owners between. */
	pfd.fd = (int)syscall(SYS_pidfd_open, pid, 0);
	if (pfd.fd < 0)
		return errno == ESRCH ? 0 : problem_set(problem, "could not "
		    "watch process %d: %s", pid, strerror(errno));
	if (!agent_is_ours(pid, conf_file)) {
		close(pfd.fd);
		problem_set(problem, "process %d is listening on "
		    "\"%s/control.sock\", but it is not a failoverd that uses "
		    "\"%s\"; the process was left alone", pid,
		    run_dir, conf_file);
		return problem_hint(problem, "Run \"ps -fp %d\" on the host to "
		    "identify the process.", pid);
	}
	if (syscall(SYS_pidfd_send_signal, pfd.fd, SIGTERM, NULL, 0) != 0 &&
	    errno != ESRCH)
		rc = problem_set(problem, "could not stop the agent (pid "
		    "%d): %s", pid, strerror(errno));
	else if (poll(&pfd, 1, TARGET_STOP_MS) != 1)
		rc = problem_set(problem, "the agent (pid %d) did not exit "
		    "within %d s of SIGTERM", pid, TARGET_STOP_MS / 1000);
	else
		rc = 0;
	close(pfd.fd);
	if (rc != 0)
		problem_hint(problem, "Check the agent's log on the host, then "
		    "try again.");
	return rc;
}

/* A guard that still answers has a PostgreSQL: nothing may be removed. */
static bool
guard_answers(const char *run_dir)
{
	struct sockaddr_un sun = { .sun_family = AF_UNIX };
	bool answers;
	int fd;

	if ((size_t)snprintf(sun.sun_path, sizeof(sun.sun_path),
	    "%s/guard.sock", run_dir) >= sizeof(sun.sun_path))
		return false;
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	answers = connect(fd, (struct sockaddr *)&sun, sizeof(sun)) == 0;
	close(fd);
	return answers;
}

/*
 * A copy that has begun is the agent's to remove, which it does when it hears
 * that it is wanted no more: it may have been cut off until now.
 */
static void
await_copy(const struct marker *marker)
{
	const int64_t deadline = clock_now_ms() + COPY_GONE_MS;
	const char *path = MARKER_PATH(marker->state_dir, MARKER_CLONE);

	while (access(path, F_OK) == 0 && agent_find(marker->run_dir) != 0 &&
	    clock_now_ms() < deadline)
		clock_pause_ms(100);
}

/* The agent disabled them for a copy that is gone now. */
static int
give_back_units(const struct job *job, struct problem *problem)
{
	char unit[PACKAGE_UNIT_MAX], errmsg[ERRMSG_MAX];
	int result;

	if (directory_count(job->conf.data_dir, MATCH_VISIBLE) > 0)
		return 0;
	do
		result = package_unit_hand_back("", job->conf.data_dir, unit,
		    errmsg);
	while (result > 0);
	return result == 0 ? 0 : problem_set(problem, "%s", errmsg);
}

static int
undo_marker(struct job *job, json_t *left, struct problem *problem)
{
	struct marker *marker = &job->marker;
	char unused[CONF_PATH_MAX];
	const bool ran = unused_directory(marker, unused);

	await_copy(marker);
	/* Before the agent: a service manager starts it while that exists. */
	if (marker_remove_conf(marker, problem) != 0)
		return -1;
	if (marker_was_started(marker) && stop_agent(marker->run_dir,
	    marker->conf_file, problem) != 0)
		return -1;
	if (guard_answers(marker->run_dir)) {
		problem_set(problem, "the PostgreSQL server that this clone "
		    "job started is still running under its guard process on "
		    "this host");
		return problem_hint(problem, "Stop it with \"pg_ctl stop\" on "
		    "the host, then try again.");
	}
	if (give_back_units(job, problem) != 0)
		return -1;
	unused_put_back(marker);
	if (marker_remove_all(marker, left, problem) != 0)
		return -1;
	unused_put_config_back(unused);
	if (ran)
		unused_start(job, unused);
	return 0;
}

static json_t *
error_message(const struct problem *problem)
{
	json_t *message = json_pack("{s:s, s:o}", "type", "error", "text",
	    control_text(problem->text));

	if (message != NULL && problem->hint[0] != '\0')
		json_object_set_new(message, "hint",
		    json_string(problem->hint));
	return message;
}

static json_t *
refuse_by_finding(const struct findings *findings, struct problem *problem)
{
	problem_set(problem, "%s", findings->first);
	problem_hint(problem, "%s", findings->hint);
	return NULL;
}

/* Read-only.  touched = undo would find something. */
static json_t *
do_check(struct job *job, struct findings *findings, struct problem *problem)
{
	json_auto_t *tls = NULL;

	if (job->owner.job[0] != '\0') {
		job_check(job, findings);
		tls = check_replication_tls(job, findings);
	}
	/* The agent has room for one cause in its status. */
	if (job->by_agent && findings->failed > 0)
		return refuse_by_finding(findings, problem);
	return json_pack("{s:s*, s:O*, s:s, s:i, s:b, s:b, s:s, s:s, s:s, s:s, s:b}",
	    "warnings", job->by_agent ? findings->text : NULL,
	    "tls", tls, "type",
	    "checked", "fails", (int)findings->failed, "resumed",
	    job->resumed, "touched", job->resumed, "advertise",
	    job->conf.advertise, "pg_advertise", job->conf.pg_advertise,
	    "data_dir", job->conf.data_dir, "run_dir", job->conf.run_dir,
	    "observes", job->observe);
}

/*
 * The key is made once; a job that continues sends the same request again,
 * so that the key the cluster has pinned stays the right one.
 */
static int
make_request(struct job *job, char csr[PEM_MAX], struct problem *problem)
{
	char key_path[CONF_PATH_MAX], csr_path[CONF_PATH_MAX];
	char errmsg[ERRMSG_MAX];
	struct stat st;

	job_tls_path(job, "node.key", key_path);
	job_tls_path(job, "node.csr", csr_path);
	/* Signed already, which stands in the place of a request. */
	if (job->external_ca) {
		job_tls_path(job, "node.crt", csr_path);
		return file_read_head(csr_path, csr, PEM_MAX) > 0 ?
		    0 :
		    problem_set(problem, "could not read file \"%s\"",
			csr_path);
	}
	/* A symbolic link is not the request that this job wrote. */
	if (marker_has(&job->marker, key_path) && access(key_path, R_OK) == 0 &&
	    lstat(csr_path, &st) == 0 && S_ISREG(st.st_mode) &&
	    file_read_head(csr_path, csr, PEM_MAX) > 0)
		return 0;
	if (marker_make_directory(&job->marker,
		PATH_JOIN(job->conf.state_dir, "tls"), 0700, problem) != 0)
		return -1;
	/* A key without its request was never signed: nobody knows it. */
	if (marker_has(&job->marker, key_path))
		unlink(key_path);
	if (marker_note_file(&job->marker, key_path, problem) != 0)
		return -1;
	if (tls_make_request(job->conf.node, key_path, csr, errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	return marker_write_file(&job->marker, csr_path, csr, problem);
}

static json_t *
do_request(struct job *job, struct problem *problem)
{
	char csr[PEM_MAX];
	json_t *left;
	int rc;

	if (marker_lock(&job->marker, problem) != 0)
		return NULL;
	/* What it had to wait for may have been the undoing of this job. */
	if (!job->by_person && is_abandoned()) {
		problem_set(problem, "the provisioning request was abandoned "
		    "because the client disconnected");
		return NULL;
	}
	job->resumed = marker_is_of(&job->marker, &job->owner);
	/* What an older job of the same cluster left: its agent is gone, or is
	 * one that was to be this node and has become none. */
	if (job->marker.content != NULL && !job->resumed) {
		if (strcmp(job->marker.owner.ca, job->owner.ca) != 0 ||
		    job_is_of_member(job, agent_find(job->marker.run_dir))) {
			problem_set(problem, "marker file \"%s\" belongs to "
			    "another job that started to set up this host",
			    job->marker.path);
			return NULL;
		}
		left = json_array();
		rc = undo_marker(job, left, problem);
		json_decref(left);
		marker_free(&job->marker);
		if (rc != 0 || marker_load(&job->marker,
		    job->conf.state_dir, problem) != 0)
			return NULL;
	}
	if (marker_begin(&job->marker, &job->conf, &job->owner,
	    problem) != 0)
		return NULL;
	if (!marker_is_of(&job->marker, &job->owner)) {
		problem_set(problem, "another clone job (job %s) has started "
		    "on this host in the meantime", job->marker.owner.job);
		return NULL;
	}
	if (make_request(job, csr, problem) != 0)
		return NULL;
	return json_pack("{s:s, s:s}", "type", "request", "csr", csr);
}

static int
own_marker(struct job *job, struct problem *problem)
{
	if (marker_lock(&job->marker, problem) != 0)
		return -1;
	if (marker_is_of(&job->marker, &job->owner))
		return 0;
	return problem_set(problem, "clone job %s has not started on this "
	    "host, or was undone in the meantime", job->owner.job);
}

/* The certificate must fit the key and come from the CA, before it counts. */
static int
install_tls(struct job *job, const char *cert, struct problem *problem)
{
	char ca_path[CONF_PATH_MAX], cert_path[CONF_PATH_MAX];
	char key_path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	SSL_CTX *context;

	job_tls_path(job, "ca.crt", ca_path);
	job_tls_path(job, "node.crt", cert_path);
	job_tls_path(job, "node.key", key_path);
	/* What the operator has brought is his, and stays. */
	if (!job->external_ca && (marker_write_file(&job->marker, ca_path,
	    job->ca, problem) != 0 || marker_write_file(&job->marker,
	    cert_path, cert, problem) != 0))
		return -1;
	context = tls_context(ca_path, cert_path, key_path, job->conf.node,
	    errmsg);
	if (context == NULL)
		return problem_set(problem, "the certificate for node \"%s\" "
		    "cannot be used: %s", job->conf.node, errmsg);
	SSL_CTX_free(context);
	return 0;
}

/*
 * The directories the copy goes into, empty: what the agent copies it removes
 * itself when it comes to nothing, and these go with the rest of the job.
 */
static int
make_places(struct job *job, struct problem *problem)
{
	const char *wal_dir = job->copy.wal_dir;
	char path[CONF_PATH_MAX], places[PLACES_SIZE] = "";
	const json_t *entry;
	size_t i;

	/* What is adopted has its places. */
	if (!job->conf.has_postgresql || job->adopt || job->with_data)
		return 0;
	if (marker_make_directory(&job->marker, job->conf.data_dir, 0700,
	    problem) != 0 || (wal_dir[0] == '/' && marker_make_directory(
	    &job->marker, wal_dir, 0700, problem) != 0))
		return -1;
	if (wal_dir[0] == '/')
		snprintf(places, sizeof(places), PLACES_WAL " %.*s\n",
		    CONF_PATH_MAX, wal_dir);
	json_array_foreach(json_object_get(job->facts, "tablespaces"), i,
	    entry) {
		if (job_tablespace(job, entry, path) != 0)
			continue;
		if (marker_make_directory(&job->marker, path, 0700,
		    problem) != 0)
			return -1;
		if (!text_append(places, sizeof(places), "%s %s\n",
			json_text_or(entry, "oid", "0"), path))
			return problem_set(problem, "the source has too many "
			    "tablespaces");
	}
	if (places[0] == '\0')
		return 0;
	return marker_write_file(&job->marker,
	    MARKER_PATH(job->conf.state_dir, MARKER_TABLESPACES), places,
	    problem);
}

/* Last of all, because on a systemd host the file starts the agent. */
static int
install_conf(struct job *job, struct problem *problem)
{
	const char *dir = PATH_PARENT(job->conf.file);
	char errmsg[ERRMSG_MAX];

	if (job->keeps_conf)
		return 0;
	if (marker_make_directory(&job->marker, dir, 0700, problem) != 0 ||
	    marker_note_file(&job->marker, job->conf.file, problem) != 0)
		return -1;
	if (conf_write(&job->conf, job->conf.file, errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	return 0;
}

static json_t *
do_install(struct job *job, const char *cert, struct problem *problem)
{
	char said[2 * CONF_PATH_MAX + 128];

	if (own_marker(job, problem) != 0)
		return NULL;
	if (cert[0] == '\0' || job->ca[0] == '\0') {
		problem_set(problem, "the provisioning request does not "
		    "contain a certificate");
		return NULL;
	}
	/* An agent that has a certificate takes the rest for done. */
	if ((!job->by_agent && install_tls(job, cert, problem) != 0) ||
	    /* As systemd makes it: control_group has to reach the socket. */
	    marker_make_directory(&job->marker, job->conf.run_dir, 0755,
	    problem) != 0 || unused_set_aside(job, said, sizeof(said),
	    problem) != 0 || make_places(job, problem) != 0 ||
	    config_install(job, problem) != 0 ||
	    install_conf(job, problem) != 0 ||
	    (job->by_agent && install_tls(job, cert, problem) != 0))
		return NULL;
	return json_pack("{s:s, s:s}", "type", "installed", "text", said);
}

static json_t *
do_start(struct job *job, struct problem *problem)
{
	const bool managed = launch_is_service_managed(job->conf.file);
	char errmsg[ERRMSG_MAX], unit[UNIT_NAME_MAX];
	int pid, rc;

	if (own_marker(job, problem) != 0)
		return NULL;
	pid = agent_find(job->conf.run_dir);
	if (pid == 0) {
		if (marker_note_start(&job->marker, problem) != 0)
			return NULL;
		rc = managed ? launch_wait_socket(&job->conf, TARGET_START_MS,
		    errmsg) : launch_agent(&job->conf, TARGET_START_MS,
		    errmsg);
		if (rc != 0) {
			problem_set(problem, "the agent did not start: %s",
			    errmsg);
			launch_unit(job->conf.file, unit);
			problem_hint(problem, managed ? "As root on the host, "
			    "run \"systemctl enable --now %s.path\". If the "
			    "agent started and then exited, see the agent's "
			    "log for the reason."
			    : "Try starting the agent on the host with "
			    "\"failoverd -c %s\".",
			    managed ? unit :
			    job->conf.file);
			return NULL;
		}
		pid = agent_find(job->conf.run_dir);
	}
	if (pid != 0 && agent_is_ours(pid, job->conf.file))
		return json_pack("{s:s, s:i}", "type", "started", "pid", pid);
	problem_set(problem, "process %d is listening on \"%s/control.sock\", "
	    "but it is not a failoverd that uses \"%s\"",
	    pid, job->conf.run_dir,
	    job->conf.file);
	return NULL;
}

static json_t *
do_undo(struct job *job, struct problem *problem)
{
	json_auto_t *left = json_array();
	const char *text = "removed everything that this job put on the host";

	if (marker_lock(&job->marker, problem) != 0)
		return NULL;
	if (job->marker.content == NULL)
		text = "nothing to undo: no job has put anything on the host";
	else if (!marker_is_of(&job->marker, &job->owner)) {
		problem_set(problem, "the files on this host belong to job %s "
		    "(node \"%s\" of cluster \"%s\"), not to job %s",
		    job->marker.owner.job, job->marker.owner.node,
		    job->marker.owner.cluster, job->owner.job);
		return NULL;
	} else if (undo_marker(job, left, problem) != 0)
		return NULL;
	if (json_array_size(left) > 0)
		text = "removed what this job put on the host; directories "
		    "that contain other files were kept";
	return json_pack("{s:s, s:s, s:O}", "type", "undone", "text", text,
	    "left", left);
}

static json_t *
serve(struct job *job, const json_t *request, struct findings *findings,
    struct problem *problem)
{
	const char *op = json_text(request, "op");

	if (strcmp(op, "check") == 0)
		return do_check(job, findings, problem);
	/* A configuration that is wrong stops no undo. */
	if (strcmp(op, "undo") == 0)
		return do_undo(job, problem);
	/* No request has to follow: the connection carries a copy. */
	if (strcmp(op, "hold") == 0) {
		idle_ms = INT_MAX;
		return json_pack("{s:s}", "type", "held");
	}
	if (findings->failed > 0)
		return refuse_by_finding(findings, problem);
	if (strcmp(op, "request") == 0)
		return do_request(job, problem);
	if (strcmp(op, "install") == 0)
		return do_install(job, json_text(request, "cert"), problem);
	return do_start(job, problem);
}

static void
tell_person(const struct finding *finding)
{
	fputs(finding->line, stderr);
}

static void
tell_worker(const struct finding *finding)
{
	json_t *message = json_pack("{s:s, s:s, s:s, s:b}", "type", "finding",
	    "level", finding->level, "text", finding->text,
	    "not_kept", finding->is_not_kept);

	/* Without a hint, there is no string, and nothing is set. */
	json_object_set_new(message, "hint", json_string(finding->hint));
	message_write(STDOUT_FILENO, message);
}

json_t *
target_serve(const json_t *request, bool plain, struct problem *problem)
{
	static const char *const operations[] = { "check", "request", "install",
	    "start", "undo", "hold" };
	const char *op = json_text(request, "op");
	SCOPED_FREE struct job *job = allocate(sizeof(*job));
	struct findings findings = { 0 };
	json_t *answer;

	if (!text_is_among(op, operations, COUNT_OF(operations))) {
		problem_set(problem, "unknown provisioning request \"%.40s\"",
		    op);
		problem_hint(problem, "Install the same version of failoverd "
		    "on both hosts.");
		return NULL;
	}
	if (strcmp(op, "check") == 0)
		findings.tell = plain ? tell_person : tell_worker;
	job_load(job, request, &findings);
	job->by_person = plain;
	answer = serve(job, request, &findings, problem);
	marker_free(&job->marker);
	return answer;
}

int
target_run(void)
{
	static struct line_buffer buffer;
	struct problem problem = { .text = "" };
	json_t *request, *answer;
	char *line;
	int rc;

	signal(SIGPIPE, SIG_IGN);
	umask(077);
	if (message_write(STDOUT_FILENO, json_pack("{s:s, s:s, s:i, s:s, "
	    "s:b}", "type", "hello", "program", "failover-provision",
	    "protocol", TARGET_PROTOCOL, "version", FAILOVERD_VERSION,
	    "forced", getenv("SSH_ORIGINAL_COMMAND") != NULL)) != 0)
		return 1;
	for (;;) {
		rc = message_read_line(STDIN_FILENO, &buffer, idle_ms, &line,
		    &problem);
		if (rc == 0 || is_abandoned())
			return 0;
		request = rc < 0 ? NULL : message_parse(line, &problem);
		answer = request == NULL ? NULL : target_serve(request, false,
		    &problem);
		json_decref(request);
		if (message_write(STDOUT_FILENO, answer != NULL ? answer :
		    error_message(&problem)) != 0 || rc < 0)
			return 1;
	}
}
