/*
 * start_proofs.c - gathers the proofs that PostgreSQL and the agent would start
 * again with the files that they have now.
 *
 * Each proof has a worker of its own, so that a disk that hangs ages only the
 * evidence that depends on it.
 */
#include "start_proofs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/services.h"
#include "agent/shutdown.h"
#include "backup/backups.h"
#include "configuration/start_test.h"
#include "consensus/store.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "host/directories.h"
#include "lib/background.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/secret.h"
#include "membership/own_copies.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/recovery_files.h"

#define PROGRAM_MS  20000
#define RELOADS_MAX 5
#define OWN_HEAD    "# Written by failoverd"

/* A worker owns all of this but the series while the series is busy. */
static struct start_job {
	struct background series;
	struct services *services;
	enum proof_id id;
	monotime_t begun;
	struct postgres pg;
	struct conf conf;
	pid_t postmaster;
	uint32_t timeline;
	lsn_t wal_end;
	uint64_t store_generation;
	bool store_is_damaged;
	bool is_standby, needs_reload;
	unsigned writes;
	const char *mended; /* a file that was made again */
} jobs[3];

static struct start_test start_test;
static struct own_copies own_copies;
static struct fingerprint_result agent_test;

static void
note(void *arg, const char *error)
{
	struct start_job *job = arg;
	struct server *server = &job->services->agent.server;

	if (job->mended != NULL)
		backups_record_event(job->services->backups,
		    PATH_FORMAT("%s has made \"%s\" again, which was missing "
				"or damaged",
			job->conf.node, job->mended));
	if (error != NULL && job->series.error_is_new)
		log_warning("check", "the proof \"%s\" has failed: %s",
		    proof_rows[job->id].name, error);
	proof_note(&server->proofs, job->id,
	    error != NULL ? PROOF_FAILED : PROOF_HOLDS,
	    error != NULL ? error : "", job->begun);
	local_ask_turn(server->local, TURN_ROUTINE);
}

/* ---- PostgreSQL ---- */

static bool
begins_with(const char *path, const char *start, mode_t forbidden)
{
	char head[sizeof(OWN_HEAD)];
	struct stat st;

	return stat(path, &st) == 0 && (st.st_mode & forbidden) == 0 &&
	    file_read_head(path, head, strlen(start) + 1) > 0 &&
	    strcmp(head, start) == 0;
}

/* libpq ignores a password file that others can read. */
static bool
has_own_files(const struct postgres *pg, bool is_standby)
{
	return begins_with(pg->owned_file, OWN_HEAD, 0) &&
	    begins_with(pg->hba_file, OWN_HEAD, 0) &&
	    (!is_standby || begins_with(pg->passfile, "*:*:*:", 077));
}

static int
test_start(void *arg, char *errmsg)
{
	struct start_job *job = arg;

	job->needs_reload = !has_own_files(&job->pg, job->is_standby);
	if (recovery_files_check_strays(&job->pg, errmsg) != 0)
		return -1;
	return start_test_run(&start_test, &job->pg, job->postmaster, errmsg);
}

/*
 * A reload writes all files that the agent makes for PostgreSQL.  It writes no
 * password file for a standby that has no upstream, so the attempts are limited.
 */
static void
start_tested(void *arg, const char *error)
{
	static unsigned reloads;
	const struct start_job *job = arg;
	struct server *server = &job->services->agent.server;

	if (!job->needs_reload)
		reloads = 0;
	else if (reloads < RELOADS_MAX && !server->local->state.watch.on) {
		reloads++;
		log_warning("repair",
		    "a file for PostgreSQL in \"%s\" is missing or damaged; "
		    "writing it again",
		    job->conf.state_dir);
		execute_reload(server->execute);
	}
	note(arg, error);
}

static int
test_recovery(void *arg, char *errmsg)
{
	struct start_job *job = arg;

	if (postgres_is_running(&job->pg, NULL))
		job->mended = postgres_make_directories(&job->pg);
	return recovery_files_check(&job->pg, job->timeline, job->wal_end,
	    errmsg);
}

/* ---- the agent ---- */

/* Another name or directory would start an agent that is not this member. */
static int
compare_conf(const struct conf *running, char *errmsg)
{
	static const char *const fixed[] = { "cluster", "node", "state_dir",
		"postgresql.data_dir" };
	static struct conf conf;
	const char *key;
	size_t at = 0;

	if (services_load_conf(&conf, running->file, NULL, errmsg) != 0)
		return -1;
	while ((key = conf_next_change(running, &conf, &at)) != NULL)
		if (text_is_among(key, fixed, COUNT_OF(fixed)))
			return fail(errmsg, "key \"%s\" has changed in \"%s\"",
			    key, conf.file);
	return conf.has_postgresql ?
	    postgres_locate(&(struct postgres){ 0 }, &conf, errmsg) :
	    0;
}

static int
test_programs(void *arg, char *errmsg)
{
	const struct start_job *job = arg;
	const struct conf *conf = &job->conf;
	const char *const guard[] = { job->services->agent.server.guard_program,
		NULL };
	const char *const agent[] = { leave_program(job->services->leave), "-n",
		"-c", conf->file, NULL };
	const char *const *env = (const char *const *)
	    secret_whole_environment();
	char *error = agent_test.error;

	if (directories_check(conf, geteuid(), false, errmsg) != 0 ||
	    directory_make(PATH_JOIN(conf->state_dir, MARKERS), 0700, errmsg) !=
		0 ||
	    recovery_files_check_access(conf->state_dir, "@(lock|" MARKERS ")",
		errmsg) != 0 ||
	    recovery_files_check_access(conf->state_dir, MARKERS "/*", errmsg))
		return -1;
	/* Without arguments, the guard only prints its usage. */
	if (fingerprint_is_due(&agent_test,
		fnv_add_text(fingerprint_file(conf->file), conf->data_dir) +
		    fingerprint_file(agent[0]) + fingerprint_file(guard[0])) &&
	    compare_conf(conf, error) == 0 &&
	    child_run(agent, env, NULL, PROGRAM_MS, NULL, 0, error) == 0 &&
	    (!conf->has_postgresql ||
		child_run(guard, NULL, NULL, PROGRAM_MS, NULL, 0, error) >= 0))
		error[0] = '\0';
	return error[0] != '\0' ? fail(errmsg, "%s", error) : 0;
}

static int
test_state(void *arg, char *errmsg)
{
	struct start_job *job = arg;

	if (own_copies_check(&own_copies, &job->conf, job->writes, &job->mended,
		errmsg) != 0)
		return -1;
	job->store_is_damaged = store_check(job->conf.state_dir,
				    job->store_generation, errmsg) != 0;
	return job->store_is_damaged ? -1 : 0;
}

static void
state_tested(void *arg, const char *error)
{
	struct start_job *job = arg;
	struct local *local = &job->services->agent.local;

	/* A write removes the file before it. */
	if (job->store_is_damaged &&
	    raftio_store_again(local->raftio, job->store_generation))
		job->mended = "state.N";
	else if (job->store_is_damaged)
		error = NULL;
	if (error != NULL)
		note(job, error);
	else
		background_start(local->loop, &job->series, WORKERS_INSPECT,
		    test_programs, note, job, 0);
}

/* ---- when to test ---- */

static struct start_job *
begin(struct start_job *job, struct services *services, enum proof_id id)
{
	struct server *server = &services->agent.server;
	const struct local *local = server->local;

	if (job->series.busy || !proof_begin(&server->proofs, id, local->now))
		return NULL;
	*job = (struct start_job){ .series = job->series,
		.services = services,
		.id = id,
		.begun = local->now,
		.pg = server->pg,
		.conf = local->conf,
		.postmaster = server_postmaster(server) };
	return job;
}

void
start_proofs_turn(struct services *services)
{
	const struct membership *files = &services->membership;
	struct server *server = &services->agent.server;
	struct local *local = server->local;
	const struct repository *repositories = local->state.repositories;
	const unsigned writes = files->secrets.writes +
	    files->certificate.uses +
	    (unsigned)(repositories[0].spec.secret +
		3 * repositories[1].spec.secret);
	struct start_job *job;

	if (local->leaving || local->stopping || local->removed ||
	    local_self(local) == 0)
		return;
	if ((job = begin(&jobs[0], services, PROOF_START)) != NULL) {
		const struct reign *reign = state_reign(&local->state);

		job->is_standby = state_phase(&local->state) == REIGN_OPEN &&
		    reign->primary_id != local_self(local);
		background_start(local->loop, &job->series, WORKERS_INSPECT,
		    test_start, start_tested, job, 0);
	}
	if ((job = begin(&jobs[1], services, PROOF_RECOVERY)) != NULL) {
		struct report report = { 0 };

		probe_fill_report(server->probe, local->now, &report);
		job->timeline = report.timeline;
		job->wal_end = report.pg_role == PG_ROLE_PRIMARY ?
		    report.flush_lsn :
		    report.replay_lsn;
		background_start(local->loop, &job->series, WORKERS_INSPECT,
		    test_recovery, note, job, 0);
	}
	if (files->secrets.updates > 0 || files->certificate.jobs > 0)
		return;
	/* The copies are void after the agent's own change. */
	if (writes != jobs[2].writes && !jobs[2].series.busy)
		proof_hurry(&server->proofs, PROOF_AGENT, local->now);
	if ((job = begin(&jobs[2], services, PROOF_AGENT)) != NULL) {
		job->writes = writes;
		for (unsigned i = 0; i < REPOSITORIES_MAX; i++)
			snprintf(own_copies.repositories[i],
			    sizeof(own_copies.repositories[i]),
			    REPOSITORY_SECRET_FILE,
			    repositories[i].spec.secret);
		job->store_generation = raftio_store_generation(local->raftio);
		background_start(local->loop, &job->series, WORKERS_STATE,
		    test_state, state_tested, job, 0);
	}
}
