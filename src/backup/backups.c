/*
 * backups.c - starts the work that the replicated state assigns to this node:
 * backup jobs, the restored copy, and copying WAL to the second repository.
 *
 * No progress is stored locally: after a restart, the agent finds its work in
 * the replicated state again.  The agent must never act on a state that may be
 * older than one it saw before the restart.
 */
#include "backups_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/backup_outcome.h"
#include "execute/lease_client.h"
#include "lib/allocate.h"
#include "lib/log.h"
#include "lib/marker.h"

#define CLEANUP_RETRY_MS 30000
#define FEED_EVERY_MS	 1000
#define FEED_AGAIN_MS	 5000

struct backups *
backups_new(struct server *server, const struct node_asker *asker,
    const char *program)
{
	struct backups *backups = allocate(sizeof(*backups));

	backups->local = server->local;
	backups->server = server;
	backups->asker = asker;
	backups->program = program;
	snprintf(backups->dir, sizeof(backups->dir), "%s/" REPOSITORY_DIRECTORY,
	    server->local->conf.run_dir);
	for (unsigned i = 0; i < REPOSITORIES_MAX; i++)
		backups->jobs[i] = (struct backup_runner){ .backups = backups,
			.number = i };
	backups->restore.backups = backups->cleanup.backups = backups;
	backups->feed.backups = backups;
	return backups;
}

/*
 * Returns "" for a string that was missing in the result, so that its key is
 * still sent.
 */
static const char *
or_empty(const char *text)
{
	return text[0] != '\0' ? text : "";
}

/* Returns the error of a reply, or else the text of its result. */
static const char *
reply_text(const struct backup_reply *reply)
{
	return reply->error != NULL ?
	    reply->error :
	    or_empty(backup_result_read(reply->data).text);
}

/* ---- backup jobs ---- */

static json_t *
job_ended(struct backup_runner *runner, const struct backup_reply *reply)
{
	const struct backup_job_run *run =
	    &runner->backups->local->state.repositories[runner->number].run;
	const struct backup_result result = backup_result_read(reply->data);
	int change = reply->error != NULL ? BACKUP_JOB_FAILED : BACKUP_JOB_DONE;

	if (result.needs_backup.value)
		change = BACKUP_JOB_BROKEN;
	runner->backups->markers_checked = false;
	return backup_report_json(&(struct backup_report){ .job_change = change,
	    .number = { true, runner->number },
	    .run = { true, (json_int_t)strtoul(runner->key, NULL, 10) },
	    .job_kind = { true,
		result.full.value ? BACKUP_JOB_FULL : run->backup_job },
	    .corrupt_nodes = result.corrupt_nodes,
	    .text = reply_text(reply) });
}

/* Returns an object with a key for each node on which the outcome found damage. */
static json_t *
corrupt_nodes_json(const struct state *state, const char *outcome)
{
	json_t *nodes = json_object();

	for (uint32_t i = 0; i < state->member_count; i++)
		if (outcome_finds_corrupt(state, outcome,
			state->members[i].name))
			json_object_set_new(nodes, state->members[i].name,
			    json_true());
	return nodes;
}

/* Returns the LSN before which a repository should have all WAL, or 0. */
static lsn_t
expected_wal(const struct state *state, unsigned number)
{
	const struct position fed = state->repositories[number].fed;

	if (number == 0)
		return archived_complete(state);
	return fed.epoch == state_reign(state)->epoch ? fed.lsn : (lsn_t){ 0 };
}

/*
 * Starts or stops this node's job on one repository.  A backup is stopped as
 * soon as the primary changes, because it would otherwise hang for a minute.
 */
static void
advance_job(struct backup_runner *runner)
{
	static const enum backup_verb verbs[BACKUP_JOB_COUNT] = { VERB_UNKNOWN,
		VERB_BACKUP, VERB_BACKUP, VERB_TEST, VERB_WALK };
	const struct local *local = runner->backups->local;
	const struct state *state = &local->state;
	const struct backup_job_run *run =
	    &state->repositories[runner->number].run;
	char key[RUNNER_KEY_MAX] = "", lsn[LSN_TEXT_MAX], label[64];
	const char *known = state->repositories[runner->number].walk.text;
	json_auto_t *known_nodes = NULL;

	if (run->backup_job != BACKUP_JOB_NONE &&
	    run->runner_id == local_self(local) &&
	    (run->backup_job == BACKUP_JOB_TEST ||
		(state_phase(state) == REIGN_OPEN &&
		    run->epoch == state_reign(state)->epoch)))
		snprintf(key, sizeof(key), "%" PRIu32, run->id);
	/* An interrupted restore test leaves its copy behind. */
	if (strcmp(key, runner->key) != 0)
		runner->backups->markers_checked = false;
	if (!runner_is_due(runner, key))
		return;
	if (run->backup_job != BACKUP_JOB_VERIFY)
		log_info("backup", "starting the %s",
		    backup_job_text(run->backup_job));
	known_nodes = corrupt_nodes_json(state, known);
	runner_start(runner,
	    &(struct backup_request){ .verb = verbs[run->backup_job],
		.number = runner->number,
		.full = run->backup_job == BACKUP_JOB_FULL,
		.source = state_name(run->source_id, state),
		.label = outcome_backup_label(state
						  ->repositories[runner->number]
						  .backup.text,
		    label),
		.to_lsn = lsn_format(expected_wal(state, runner->number), lsn),
		.replaces_lost =
		    outcome_doubts_backup(&state->repositories[runner->number]),
		.known_damage = known,
		.known_nodes = known_nodes },
	    job_ended);
}

/* ---- the restored copy ---- */

static json_t *
restore_ended(struct backup_runner *runner, const struct backup_reply *reply)
{
	const struct state *state = &runner->backups->local->state;
	const struct backup_result result = backup_result_read(reply->data);
	const struct job *job = state_running_job(state, JOB_RESTORE);
	const enum backup_verb verb = runner->verb;
	int change = RESTORE_FAIL;

	runner->backups->markers_checked = false;
	if (verb == VERB_CLOSE) {
		/*
		 * A failure to stop the copy's server is not reported.  The
		 * switchover job is then abandoned, and that server is started
		 * again.
		 */
		if (reply->error != NULL || job == NULL)
			return NULL;
		change = RESTORE_CLOSE;
	} else if (reply->error == NULL && verb == VERB_OPEN)
		return NULL;
	else if (reply->error == NULL)
		change = RESTORE_MADE;
	return backup_report_json(&(struct backup_report){
	    .restore_change = change,
	    .timeline = { true, (json_int_t)strtoul(runner->key, NULL, 10) },
	    .closed_for = { true, job != NULL ? job->id : 0 },
	    .parent = { true, result.parent.value },
	    .fork = or_empty(result.fork),
	    .text = reply_text(reply) });
}

static bool
is_restoring_here(const struct backups *backups)
{
	const struct restore *restore = &backups->local->state.restore;

	return restore->step != RESTORE_NONE &&
	    restore->member_id == local_self(backups->local);
}

static bool
is_testing(const struct backups *backups)
{
	for (unsigned i = 0; i < REPOSITORIES_MAX; i++) {
		const struct backup_job_run *run =
		    &backups->local->state.repositories[i].run;

		if (run->backup_job == BACKUP_JOB_TEST &&
		    run->runner_id == local_self(backups->local))
			return true;
	}
	return false;
}

/*
 * A restore may need the disk space of a restore test on this node, so it waits
 * until the coordinator has interrupted the test and its copy is removed.
 */
static bool
waits_for_test(const struct backups *backups)
{
	return backups->local->state.restore.step == RESTORE_MAKING &&
	    (is_testing(backups) || backups->cleanup.process != NULL);
}

static void
advance_restore(struct backups *backups)
{
	const struct restore *restore = &backups->local->state.restore;
	const struct job *job = state_running_job(&backups->local->state,
	    JOB_RESTORE);
	struct backup_request request = { .timeline = restore->timeline,
		.verb = job != NULL ? VERB_CLOSE : VERB_OPEN };
	char key[RUNNER_KEY_MAX] = "";

	if (restore->step == RESTORE_MAKING)
		request.verb = VERB_MAKE;
	if (is_restoring_here(backups) && restore->step != RESTORE_TAKEN)
		snprintf(key, sizeof(key), "%" PRIu32 " %d %" PRIu32,
		    restore->timeline, (int)request.verb,
		    job != NULL ? job->id : 0);
	/* Even a cancelled restore may have left files behind. */
	if (strcmp(key, backups->restore.key) != 0)
		backups->markers_checked = false;
	if (!runner_is_due(&backups->restore, key) || waits_for_test(backups))
		return;
	request.plan = json_loads(restore->plan, 0, NULL);
	runner_start(&backups->restore, &request, restore_ended);
	json_decref(request.plan);
}

/* ---- removing leftover copies ---- */

/* Returns 1 if the marker file exists, 0 if not, or -1 on a disk error. */
static int
has_marker(const struct conf *conf, const char *name)
{
	char errmsg[ERRMSG_MAX];

	return marker_exists(conf->state_dir, name, errmsg);
}

static json_t *
cleanup_ended(struct backup_runner *runner, const struct backup_reply *reply)
{
	runner->backups->markers_checked = false;
	runner_repeat(runner, reply->error != NULL ? CLEANUP_RETRY_MS : 0);
	return NULL;
}

static void
advance_cleanup(struct backups *backups)
{
	const char *marker = "";

	/* The marker of a restore or test that is still running is ignored. */
	if (!backups->markers_checked) {
		int copy = is_restoring_here(backups) ?
		    0 :
		    has_marker(&backups->local->conf, MARKER_RESTORE_COPY);
		int test = is_testing(backups) ?
		    0 :
		    has_marker(&backups->local->conf, MARKER_RESTORE_TEST);

		backups->has_copy = copy == 1;
		backups->has_test = test == 1;
		backups->markers_checked = copy >= 0 && test >= 0 &&
		    !is_testing(backups) && !is_restoring_here(backups);
	}
	if (backups->has_copy && !is_restoring_here(backups))
		marker = MARKER_RESTORE_COPY;
	else if (backups->has_test && !is_testing(backups))
		marker = MARKER_RESTORE_TEST;
	if (runner_is_due(&backups->cleanup, marker))
		runner_start(&backups->cleanup,
		    &(struct backup_request){
			.verb = VERB_DISCARD, .marker = marker },
		    cleanup_ended);
}

bool
backups_has_copy(const struct backups *backups)
{
	return has_marker(&backups->local->conf, MARKER_RESTORE_COPY) == 1;
}

/* ---- copying WAL to the second repository ---- */

static json_t *
feed_ended(struct backup_runner *runner, const struct backup_reply *reply)
{
	struct backups *backups = runner->backups;
	const struct backup_result result = backup_result_read(reply->data);
	char text[LSN_TEXT_MAX];
	lsn_t lsn;

	if (lsn_parse(result.lsn, &lsn) == 0)
		backups->fed.lsn = lsn;
	runner_repeat(runner,
	    reply_text(reply)[0] != '\0' ? FEED_AGAIN_MS : FEED_EVERY_MS);
	return backup_report_json(&(struct backup_report){
	    .job_change = BACKUP_JOB_FED,
	    .number = { true, 1 },
	    .epoch = { true, (json_int_t)backups->fed.epoch },
	    .lsn = lsn_format(backups->fed.lsn, text),
	    .text = reply_text(reply) });
}

/*
 * Like the archiver, this copies WAL only while the node holds the lease.  WAL
 * written without the lease may not belong to the cluster's history.
 */
static void
advance_feed(struct backups *backups)
{
	const struct state *state = &backups->local->state;
	const struct repository *second = &state->repositories[1];
	char key[RUNNER_KEY_MAX] = "", text[2][LSN_TEXT_MAX];
	struct report report;
	lsn_t end;

	if (repository_is_set(state, 1) && state_phase(state) == REIGN_OPEN &&
	    lsn_is_known(state->archived.from) &&
	    fence_is_fresh(backups->server->lease))
		snprintf(key, sizeof(key), "%" PRIu64 " %" PRId64,
		    state_reign(state)->epoch, second->set_us);
	if (key[0] != '\0' && strcmp(key, backups->feed.key) != 0)
		backups->fed = (struct position){ state_reign(state)->epoch,
			repository_to_feed(state, second->fed) };
	if (!runner_is_due(&backups->feed, key))
		return;
	memset(&report, 0, sizeof(report));
	probe_fill_report(backups->server->probe, backups->local->now, &report);
	end = wal_segment_begin(report.flush_lsn,
	    state->archived.segment_bytes);
	if (end.value > backups->fed.lsn.value)
		runner_start(&backups->feed,
		    &(struct backup_request){ .verb = VERB_FEED,
			.from_lsn = lsn_format(backups->fed.lsn, text[0]),
			.to_lsn = lsn_format(end, text[1]) },
		    feed_ended);
}

void
backups_turn(struct backups *backups)
{
	const struct local *local = backups->local;
	unsigned i;

	if (local_self(local) == 0)
		return;
	/* Another node may connect before any repository is configured. */
	(void)backups_files_follow(backups);
	if (local_is_behind(local))
		return;
	if (backups->server->backup_event[0] != '\0')
		(void)backups_record_event(backups,
		    backups->server->backup_event);
	backups->server->backup_event[0] = '\0';
	/*
	 * Backup jobs wait until the repositories' secrets have been fetched.
	 */
	if (backups_files_are_complete(backups))
		for (i = 0; i < REPOSITORIES_MAX; i++)
			advance_job(&backups->jobs[i]);
	backups_proof_turn(backups);
	if (!local->conf.has_postgresql)
		return;
	/*
	 * Leftover copies are checked before a restore, which must wait for
	 * their removal, and again afterwards, because a cancelled restore
	 * leaves one.
	 */
	if (local->state.restore.step == RESTORE_MAKING)
		advance_cleanup(backups);
	advance_restore(backups);
	advance_cleanup(backups);
	advance_feed(backups);
}
