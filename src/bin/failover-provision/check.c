/*
 * check.c - is this host fit for the new node?  Every finding, not the first.
 *
 * Must never change anything on the host.
 */
#include "job.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"

#include "config.h"
#include "core/typed.h"
#include "guard/procfs.h"
#include "host/launch.h"
#include "host/service.h"
#include "lib/agent_call.h"
#include "lib/directory.h"
#include "membership/node_defaults.h"
#include "net/tls.h"
#include "postgres/control_file.h"
#include "takeover/manager_account.h"
#include "default_cluster.h"

int
agent_find(const char *run_dir)
{
	const int pid = agent_pid(run_dir);

	return pid > 0 ? pid : 0;
}

/* argv of a process; an interpreter may stand before the program's name. */
bool
agent_is_ours(int pid, const char *conf_file)
{
	char text[8192];
	const char *words[64];
	size_t count = 0, named = 0;
	ssize_t n;

	n = file_read_proc(pid, "cmdline", text, sizeof(text));
	if (n <= 0 || !procfs_runs_as(pid, geteuid()))
		return false;
	for (char *p = text; p < text + n && count < 64; p += strlen(p) + 1)
		words[count++] = p;
	while (named < count && named < 3 &&
	    strcmp(basename(words[named]), "failoverd") != 0)
		named++;
	if (named == count || named == 3)
		return false;
	for (size_t i = named + 1; i + 1 < count; i++) {
		if (strcmp(words[i], "-c") == 0)
			return strcmp(words[i + 1], conf_file) == 0;
	}
	/* A unit file that names none: then it is the default one. */
	return strcmp(conf_default_path(NULL), conf_file) == 0;
}

static void
check_user(struct findings *findings)
{
	if (geteuid() == 0)
		finding_fail(findings, "Add the authorized_keys line to the "
		    "postgres account instead of root's.", "failover-provision "
		    "is running as root, but PostgreSQL cannot run as root");
}

static void
check_host(const struct job *job, struct findings *findings)
{
	if (job->conf.has_postgresql && job->pg_major <= 0)
		finding_fail(findings, NULL, "the provisioning request does "
		    "not specify the cluster's PostgreSQL version");
	node_check_host(&job->conf, (unsigned)job->pg_major, findings);
	if (job->keeps_conf)
		return;
	node_check_directory("the directory of failoverd.conf",
	    PATH_PARENT(job->conf.file), findings);
	if (job->inherits_http)
		finding_note(findings, "the key \"http\" will be \"%s\", to "
		    "match the coordinator", job->conf.http);
}

/* An earlier job's marker: ours to continue, to take over, or a stranger's. */
static void
check_marker(const struct job *job, int agent, struct findings *findings)
{
	const struct marker_owner *owner = &job->marker.owner;

	if (job->marker.content == NULL || job->resumed)
		return;
	if (strcmp(owner->ca, job->owner.ca) != 0)
		finding_fail(findings, "Check that this is the right host. If "
		    "the other cluster is lost, run \"failoverctl detach "
		    "--cluster-lost\" on this host. That cluster's backups are "
		    "kept.",
		    "\"%s\" belongs to node \"%s\" of another cluster, "
		    "\"%s\"", job->conf.state_dir, owner->node,
		    owner->cluster);
	else if (job_is_of_member(job, agent))
		finding_fail(findings, "Remove that member with \"failoverctl "
		    "remove\", then stop its agent on the host.",
		    "this host is already node \"%s\" of cluster \"%s\" (job "
		    "%s), and its agent %s",
		    owner->node, owner->cluster, owner->job,
		    agent != 0 ? "is running" : "is down");
	else
		/* The cluster has no member of that name, or it would not come
		 * with another job for one. */
		finding_warn(findings, NULL, "the files that job %s left here "
		    "for node \"%s\"%s will be removed first, before the new "
		    "node is set up", owner->job,
		    owner->node, agent != 0 ? ", and its running agent," : "");
}

/* Where the CA is kept elsewhere, the certificate has to be here before. */
static void
check_brought(const struct job *job, struct findings *findings)
{
	char path[CONF_PATH_MAX], text[PEM_MAX], errmsg[ERRMSG_MAX];
	char ca[CONF_PATH_MAX], hint[CONF_PATH_MAX + 256];
	uint8_t key_hash[KEY_HASH_LEN];

	job_tls_path(job, "node.crt", path);
	job_tls_path(job, "ca.crt", ca);
	snprintf(hint, sizeof(hint), "On this host run \"failover-provision "
	    "--make-request %s %s\" and follow its instructions.",
	    job->conf.node,
	    job->conf.state_dir);
	if (file_read_head(path, text, sizeof(text)) < 0) {
		finding_fail(findings, hint, "this cluster uses an external "
		    "CA, and there is no certificate in \"%s\"", path);
		return;
	}
	if (!file_has_text(ca, job->ca))
		finding_fail(findings, "Copy tls/ca.crt from a member to that "
		    "path.",
		    "\"%s\" is not the cluster's CA certificate", ca);
	else if (tls_judge_certificate(ca, job->conf.node, text, key_hash,
	    errmsg) != 0)
		finding_fail(findings, hint, "\"%s\": %s", path, errmsg);
	else
		finding_pass(findings, "the certificate in \"%s\" is valid for "
		    "this node", path);
}

/* Certificates and state that no marker explains: another life's. */
static void
check_old_state(const struct job *job, struct findings *findings)
{
	static const char *const names[] = { "ca.crt", "node.crt",
	    "node.key" };
	/* What the operator has brought is no earlier node's. */
	size_t count = job->external_ca ? 0 : sizeof(names) /
	    sizeof(names[0]);
	char path[CONF_PATH_MAX];

	if (job->external_ca)
		check_brought(job, findings);
	if (job->marker.content != NULL)
		return;
	for (size_t i = 0; i < count; i++) {
		job_tls_path(job, names[i], path);
		if (access(path, F_OK) != 0)
			continue;
		job_tls_path(job, "ca.crt", path);
		finding_fail(findings, "If this host's previous cluster is "
		    "lost but the agent is still running, run \"failoverctl "
		    "detach --cluster-lost\" on this host. Otherwise, if the "
		    "old node is no longer needed, move the state directory "
		    "away.",
		    file_has_text(path, job->ca) ?
		    "\"%s/tls\" contains the key of an earlier node of this "
		    "cluster that ran on this host"
		    : "\"%s/tls\" contains certificates of another "
		    "cluster", job->conf.state_dir);
		return;
	}
	if (access(PATH_JOIN(job->conf.state_dir, "incarnation"), F_OK) == 0)
		finding_fail(findings, "If the earlier node is no longer "
		    "needed, move the state directory away.",
		    "\"%s\" contains the state of an earlier node that ran on "
		    "this host", job->conf.state_dir);
}

static void
check_own_programs(const struct job *job, struct findings *findings)
{
	static const char *const names[] = { "failoverd", "failover-guard" };
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	const size_t count = job->conf.has_postgresql ? 2 : 1;

	for (size_t i = 0; i < count; i++) {
		if (launch_find_program(names[i], path, sizeof(path),
		    errmsg) != 0)
			finding_fail(findings, "As root install the failoverd "
			    "package.", "%s", errmsg);
	}
}

static bool
is_postgres(const char *pid)
{
	char name[64];

	file_read_proc(atoi(pid), "comm", name, sizeof(name));
	return strncmp(name, "postgres", 8) == 0 ||
	    strncmp(name, "postmaster", 10) == 0;
}

/* A server process of ours that works in this directory, as all of them do. */
static int
user_of_directory(const char *path)
{
	struct walk walk = directory_walk("/proc", MATCH_NUMBER, NULL);

	walk.order = WALK_NUMERIC;
	while (walk_next(&walk))
		if (is_postgres(walk.name) &&
		    file_is_same(PATH_JOIN(walk.path, "cwd"), path))
			walk.result = atoi(walk.name);
	return walk.result > 0 ? walk.result : 0;
}

/* postmaster.pid whose process lives, whoever's it is. */
int
check_postmaster(const char *data_dir)
{
	char text[32] = "";
	int pid;

	pid = user_of_directory(data_dir);
	if (pid != 0)
		return pid;
	file_read_head(PATH_JOIN(data_dir, "postmaster.pid"), text,
	    sizeof(text));
	pid = atoi(text);
	return pid > 1 && (kill(pid, 0) == 0 || errno == EPERM) ? pid : 0;
}

/*
 * Of another database system: the unused first cluster of a package, or
 * somebody's data.  One that was not even stopped is more likely the latter.
 */
static void
check_foreign(const struct job *job, uint64_t identifier, bool in_production,
    struct findings *findings)
{
	if (in_production)
		finding_fail(findings, "If the data is no longer needed, move "
		    "the directory away manually.",
		    "the data directory \"%s\" belongs to the "
		    "primary of another database system (identifier %" PRIu64
		    ", this cluster's is %" PRIu64 ") and was not shut down "
		    "cleanly",
		    job->conf.data_dir, identifier, job->system_identifier);
	else
		finding_warn(findings, "The directory will be set aside, not "
		    "removed.",
		    "the data in \"%s\" belongs to another database system "
		    "(identifier %" PRIu64 ", this cluster's is %" PRIu64 ")",
		    job->conf.data_dir, identifier, job->system_identifier);
}

/*
 * The identifier and the state are right even in the file of another version.
 * Both are empty if it cannot be read.
 */
static struct postgres_control
read_control(const struct job *job)
{
	char dir[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct postgres_control control = { 0 };

	if (job_find_bin_dir(job, dir) == 0)
		control_file_ask(job->conf.data_dir, dir, &control, errmsg);
	return control;
}

static void
check_control(const struct job *job, struct findings *findings)
{
	const struct postgres_control control = read_control(job);
	const bool crashed = strcmp(control.state, "in production") == 0;

	if (control.system_identifier != 0 && job->system_identifier != 0 &&
	    control.system_identifier != job->system_identifier)
		check_foreign(job, control.system_identifier, crashed,
		    findings);
	else if (crashed)
		finding_warn(findings, "Inspect the data before it is "
		    "replaced.",
		    "the control file of \"%s\" says \"in production\": its "
		    "server was a primary and crashed",
		    job->conf.data_dir);
}

static void
check_replaced(const struct job *job, struct findings *findings)
{
	const char *data_dir = job->conf.data_dir;
	int pid;

	if (access(PATH_JOIN(data_dir, "PG_VERSION"), F_OK) != 0) {
		finding_fail(findings, "Move the files away, or specify "
		    "another directory with --conf postgresql.data_dir=DIR.",
		    "\"%s\" is not empty and is not a PostgreSQL data "
		    "directory", data_dir);
		return;
	}
	pid = check_postmaster(data_dir);
	if (pid != 0) {
		finding_fail(findings, "Stop that server first; on Debian, "
		    "\"pg_lsclusters\" lists the servers.",
		    "a running server (pid %d) "
		    "is using the data directory \"%s\"", pid, data_dir);
		return;
	}
	finding_warn(findings, NULL, "the data directory \"%s\" will be "
	    "replaced", data_dir);
	check_control(job, findings);
}

/* The fourth line of postmaster.pid; 0 = it is not running. */
static int
running_port(const char *data_dir)
{
	char text[2 * CONF_PATH_MAX];
	int port = 0;

	if (check_postmaster(data_dir) != 0 &&
	    file_read_head(PATH_JOIN(data_dir, "postmaster.pid"), text,
		sizeof(text)) > 0)
		(void)sscanf(text, "%*d %*[^\n] %*d %d", &port);
	return port;
}

static void
check_adopted_port(const struct job *job, struct findings *findings)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	char hint[ADDRESS_MAX_LEN + 80];
	int running = running_port(job->conf.data_dir);

	if (running == 0 || conf_split_address(job->conf.pg_advertise, "5432",
	    host, sizeof(host), port, sizeof(port), errmsg) != 0 ||
	    atoi(port) == running)
		return;
	snprintf(hint, sizeof(hint), "Add --pg-advertise %s:%d.", host,
	    running);
	finding_fail(findings, hint, "the standby listens on port %d, but its "
	    "advertised port is %s", running, port);
}

static void
check_manager(const struct job *job, struct findings *findings)
{
	struct manager manager = { 0 };

	if (job->observe)
		return;
	manager_find(job->conf.data_dir, &manager);
	manager_judge_now(job->conf.data_dir, &manager, findings);
	manager_judge_kind(job->conf.data_dir, &manager, findings);
	manager_account_report(&manager, &job->conf, NULL, findings);
}

/* Whether its WAL leads to the primary's, its agent finds out. */
static void
check_adopted(const struct job *job, struct findings *findings)
{
	const char *data_dir = job->conf.data_dir;
	uint64_t identifier = read_control(job).system_identifier;

	if (identifier == 0)
		finding_fail(findings, "Omit --adopt to copy the data instead.",
		    "\"%s\" is not a PostgreSQL %d data directory: there is "
		    "nothing to adopt", data_dir, job->pg_major);
	else if (job->system_identifier != 0 &&
	    identifier != job->system_identifier)
		finding_fail(findings, "Only a standby of the cluster's "
		    "primary can be adopted.", "\"%s\" belongs to another "
		    "database system (identifier %" PRIu64 ", this cluster's "
		    "is %" PRIu64 ")", data_dir, identifier,
		    job->system_identifier);
	else if (!job->observe &&
	    access(PATH_JOIN(data_dir, "standby.signal"), F_OK) != 0)
		finding_fail(findings, "Use --replace instead of --adopt to "
		    "set the directory aside and copy the data.",
		    "\"%s\" is not a "
		    "standby: it has no standby.signal", data_dir);
	else {
		finding_pass(findings, "\"%s\" is a standby of this cluster's "
		    "database system", data_dir);
		check_adopted_port(job, findings);
		check_manager(job, findings);
	}
}

static void
check_parent(const char *data_dir, struct findings *findings)
{
	char quoted[CONF_PATH_MAX];
	const char *parent = PATH_PARENT(data_dir);
	const char *dir = PATH_EXISTING(parent);
	char hint[CONF_PATH_MAX + 128];

	/* node_check_host() has judged a directory that is still missing. */
	if (strcmp(parent, "/") == 0 || access(data_dir, F_OK) != 0)
		return;
	snprintf(hint, sizeof(hint), "As root run \"install -d -o postgres -g "
	    "postgres %s\".", typed_quote(parent, quoted, sizeof(quoted)));
	if (access(dir, W_OK | X_OK) != 0)
		finding_fail(findings, hint, "this user cannot write to "
		    "\"%s\", where the data directory \"%s\" would be created",
		    dir,
		    data_dir);
}

/*
 * What is in the way: the package's own cluster is not, as long as nobody has
 * used it.
 */
static void
check_occupied(struct job *job, struct findings *findings)
{
	const char *data_dir = job->conf.data_dir;
	char why[ERRMSG_MAX];

	job->unused = unused_check(job, data_dir, why);
	if (job->unused)
		finding_warn(findings, NULL, "the unused cluster in \"%s\" "
		    "will be set aside", data_dir);
	else if (job->replace)
		check_replaced(job, findings);
	else
		finding_fail(findings, "Add --replace to set the existing data "
		    "aside, or specify another directory with --data-dir DIR.",
		    "the data "
		    "directory \"%s\" is not empty: %s", data_dir, why);
}

static void
check_data_dir(struct job *job, struct findings *findings)
{
	const char *data_dir = job->conf.data_dir;
	struct stat st;
	int count = 0;

	if (data_dir[0] == '\0')
		return;		/* conf_check() has said it */
	if (job->adopt) {
		check_adopted(job, findings);
		return;
	}
	check_parent(data_dir, findings);
	if (stat(data_dir, &st) != 0) {
		if (errno != ENOENT)
			finding_fail(findings, NULL, "could not access data "
			    "directory \"%s\": %s", data_dir,
			    strerror(errno));
		else
			finding_pass(findings, "the data directory \"%s\" will "
			    "be created", data_dir);
		return;
	}
	count = directory_count(data_dir, MATCH_VISIBLE);
	if (!S_ISDIR(st.st_mode) || count < 0)
		finding_fail(findings, NULL, "could not read data directory "
		    "\"%s\": %s", data_dir, strerror(
		    S_ISDIR(st.st_mode) ? errno : ENOTDIR));
	else if (st.st_uid != geteuid())
		finding_fail(findings, "As root change the owner of the "
		    "directory with \"chown\".", "the "
		    "data directory \"%s\" belongs to another user",
		    data_dir);
	else if (count == 0)
		finding_pass(findings, "the data directory \"%s\" is empty",
		    data_dir);
	else if (job->with_data && user_of_directory(data_dir) != 0)
		finding_fail(findings, "Stop that server; this machine then "
		    "joins by itself.", "PostgreSQL is running in \"%s\", and "
		    "is not part of the cluster", data_dir);
	else if (!job->resumed && !job->with_data)
		check_occupied(job, findings);
}

/* Can this host listen there?  0, or an errno; EAI_* as -1. */
static int
try_bind(const char *host, const char *port)
{
	struct addrinfo hints = {
		.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_PASSIVE
	};
	struct addrinfo *list = NULL;
	int error = 0, on = 1;

	if (getaddrinfo(host, port, &hints, &list) != 0)
		return -1;
	for (struct addrinfo *ai = list; ai != NULL; ai = ai->ai_next) {
		int fd = socket(ai->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

		if (fd < 0)
			continue;
		/* What lingers is no matter; a listener still is one. */
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
		if (bind(fd, ai->ai_addr, ai->ai_addrlen) != 0 &&
		    (error == 0 || errno == EADDRINUSE))
			error = errno;
		close(fd);
	}
	freeaddrinfo(list);
	return error;
}

static void
check_port(const struct job *job, const char *key, const char *host,
    const char *port, struct findings *findings)
{
	int error = try_bind(host, port);
	char hint[160];

	snprintf(hint, sizeof(hint), "Run \"ss -ltnp\" on the host to see what "
	    "is using the port, or specify another port with %s %s%s.",
	    job->by_agent ? "the key" : "--conf", key,
	    job->by_agent ? "" : "=ADDRESS:PORT");
	if (error == 0)
		finding_pass(findings, "port %s is free on address \"%s\"",
		    port,
		    host == NULL ? "*" : host);
	else if (error == EADDRINUSE)
		finding_fail(findings, hint, "port %s (%s) is in use on this "
		    "host", port, key);
	else if (error == EADDRNOTAVAIL || error == -1)
		finding_fail(findings, NULL, "\"%s\" (%s) is not an address of "
		    "this host", host == NULL ? "*" : host, key);
	else
		finding_fail(findings, NULL, "could not listen on port %s "
		    "(%s): %s", port, key, strerror(error));
}

static void
check_ports(const struct job *job, struct findings *findings)
{
	const struct conf *conf = &job->conf;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	char list[sizeof(conf->listen_addresses)], *save = NULL, *entry;

	if (!job->by_agent &&
	    conf_split_address(conf->listen, "7432", host, sizeof(host), port,
	    sizeof(port), errmsg) == 0)
		check_port(job, "listen", host, port, findings);
	/* That of a standby to be adopted is its own, and one that makes room
	 * for the copy holds it no longer. */
	if (!conf->has_postgresql || ((job->adopt || job->unused) &&
	    running_port(conf->data_dir) != 0) ||
	    conf_split_address(conf->pg_advertise, "5432", host, sizeof(host),
	    port, sizeof(port), errmsg) != 0)
		return;
	snprintf(list, sizeof(list), "%s", conf->listen_addresses);
	entry = strtok_r(list, ", ", &save);
	if (entry == NULL)
		check_port(job, "postgresql.advertise", NULL, port, findings);
	for (; entry != NULL; entry = strtok_r(NULL, ", ", &save))
		check_port(job, "postgresql.advertise",
		    strcmp(entry, "*") == 0 ? NULL : entry, port, findings);
}

static void
check_agent(const struct job *job, int agent, struct findings *findings)
{
	if (agent == 0 || (job->marker.content != NULL && !job->resumed))
		return;		/* check_marker() has said it */
	if (job->resumed && agent_is_ours(agent, job->conf.file))
		finding_pass(findings, "the agent that this clone job started "
		    "is already running (pid %d)", agent);
	else
		finding_fail(findings, service_has_systemd() ? "Stop that "
		    "agent first, with \"systemctl stop failoverd\"." :
		    "Stop that agent first.", "an agent (pid %d) "
		    "is already running with run_dir \"%s\"", agent,
		    job->conf.run_dir);
}

void
job_check(struct job *job, struct findings *findings)
{
	int agent = job->by_agent ? 0 : agent_find(job->conf.run_dir);

	if (job->resumed)
		finding_pass(findings, "job %s resumes where it was "
		    "interrupted",
		    job->owner.job);
	check_user(findings);
	check_marker(job, agent, findings);
	check_old_state(job, findings);
	check_host(job, findings);
	check_own_programs(job, findings);
	check_agent(job, agent, findings);
	if (job->conf.has_postgresql) {
		check_data_dir(job, findings);
		config_check(job, findings);
		/* It has been running with the same data. */
		if (!job->adopt && !job->with_data)
			check_source(job, findings);
	}
	check_clock(job, findings);
	/* A running agent of this job holds them itself. */
	if (agent == 0)
		check_ports(job, findings);
}
