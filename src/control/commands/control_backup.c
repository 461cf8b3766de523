/*
 * control_backup.c - the control commands for repositories and backup jobs.
 *
 * Each command is a single step that can safely be repeated; failoverctl
 * combines the steps.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "backup/backups.h"
#include "checks/check_backups.h"
#include "checks/check_round.h"
#include "status/status.h"

static unsigned
number_arg(const struct request *r)
{
	return json_number_of(r->args, "number") != 0;
}

bool
request_lacks_repository(struct request *r)
{
	if (repository_is_set(&r->local->state, number_arg(r)))
		return false;
	request_refuse(r,
	    "Run failoverctl backup setup REPOSITORY; see failover-backup(7).",
	    "no backup repository is configured");
	return true;
}

void
control_backup_state(struct request *r)
{
	json_t *data = status_backups_json(&r->local->state);

	json_object_set_new(data, "has_copy",
	    json_boolean(backups_has_copy(r->parts->backups)));
	request_data(r, data);
}

void
control_backup_news(struct request *r)
{
	backups_propose_report(r->local, r->args);
	request_data(r, NULL);
}

/* ---- secrets ---- */

/*
 * Reads the stored repository secret whose ID is in the request object's "mark"
 * key, and merges the credentials in its "secrets" key into that secret.
 */
static int
merge_secret(const struct request *r, const json_t *object,
    char secret[REPOSITORY_SECRET_MAX], char *errmsg)
{
	const json_t *values = json_object_get(object, "secrets");
	int result = backups_read_secret(&r->local->conf,
	    strtoull(json_text(object, "mark"), NULL, 16), secret, errmsg);

	if (result == -ETIMEDOUT)
		return -1;
	/*
	 * If all nodes have lost the secret, the operator can supply it again.
	 */
	if (result != 0) {
		secret[0] = '\0';
		if (json_object_size(values) == 0)
			return -1;
	}
	return repository_secret_merge(secret, values, errmsg);
}

static void
secret_is_kept(void *arg, uint64_t mark, const char *error)
{
	struct request *r = arg;
	char text[20];

	if (request_release(r))
		return;
	snprintf(text, sizeof(text), "%016" PRIx64, mark);
	if (error != NULL)
		request_refuse(r, NULL, "%s", error);
	else
		request_data(r, json_pack("{s:s}", "mark", text));
}

/*
 * Only another member may fetch a repository secret; a client may only store
 * one.
 */
void
control_backup_secret(struct request *r)
{
	char secret[REPOSITORY_SECRET_MAX], errmsg[ERRMSG_MAX];
	const bool member = r->remote_node[0] != '\0' &&
	    state_member_named(&r->local->state, r->remote_node) != NULL;

	if (merge_secret(r, r->args, secret, errmsg) != 0)
		request_refuse(r, NULL, "%s", errmsg);
	else if (member)
		request_data(r, json_pack("{s:s}", "secret", secret));
	else {
		r->pending++;
		backups_keep_secret(r->parts->backups, secret, secret_is_kept,
		    r);
	}
	explicit_bzero(secret, sizeof(secret));
}

json_t *
request_repository(struct request *r, json_t *given)
{
	char secret[REPOSITORY_SECRET_MAX], errmsg[ERRMSG_MAX];
	struct repository_spec spec;
	json_t *repository;

	if (repository_spec_read(given, &spec, errmsg) != 0 ||
	    merge_secret(r, given, secret, errmsg) != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return NULL;
	}
	repository = repository_spec_json(&spec);
	json_object_set_new(repository, "secret", json_string(secret));
	explicit_bzero(secret, sizeof(secret));
	return repository;
}

/* ---- requests for failover-backup ---- */

static void
work_done(void *arg, const struct backup_reply *reply)
{
	const struct backup_reply nearest = { .nearest_us = reply->nearest_us };
	struct request *r = arg;

	if (request_release(r))
		return;
	if (reply->error == NULL)
		request_data(r, json_incref(reply->data));
	else
		request_result(r, EXIT_REFUSED, reply->error, reply->hint,
		    reply->nearest_us != 0 ? backup_reply_json(&nearest) :
					     NULL);
}

/*
 * Returns the repositories that a backup request needs, or NULL after answering
 * the request with an error.
 */
static json_t *
repositories_for(struct request *r, const struct backup_request *work)
{
	const enum backup_verb verb = work->verb;
	char errmsg[ERRMSG_MAX];
	json_t *list;

	if (verb != VERB_UNUSED && state_reign(&r->local->state) == NULL) {
		request_not_member(r);
		return NULL;
	}
	if (verb == VERB_FORMER)
		return json_array();
	/* "backup setup" creates the repository before it sends backup-set. */
	if ((verb == VERB_LOOK || verb == VERB_CREATE) &&
	    request_refuses_mixed_versions(r))
		return NULL;
	if (verb == VERB_LOOK || verb == VERB_CREATE || verb == VERB_UNUSED ||
	    (verb == VERB_FOUND && work->dry_run)) {
		list = request_repository(r, work->spec);
		return list != NULL ? json_pack("[o]", list) : NULL;
	}
	if (verb != VERB_LIST && verb != VERB_PLAN && verb != VERB_FIND) {
		request_answer(r, EXIT_USAGE_ERROR, NULL,
		    "unrecognized type of backup request");
		return NULL;
	}
	if (request_lacks_repository(r))
		return NULL;
	list = backups_repositories(r->local, errmsg);
	if (list == NULL)
		request_refuse(r, NULL, "%s", errmsg);
	return list;
}

void
control_backup_work(struct request *r)
{
	static const struct backup_process_callbacks callbacks = {
		request_progress_of, work_done
	};
	struct backup_request work = backup_request_read(r->args);
	char errmsg[ERRMSG_MAX];

	if (!backups_files_follow(r->parts->backups)) {
		request_wait(r, request_run);
		return;
	}
	work.repositories = repositories_for(r, &work);
	if (work.repositories == NULL)
		return;
	work.spec = NULL;
	/*
	 * If no data node is connected, tell the backup process on a witness
	 * not to try them, because each lost host would cost a connection
	 * timeout.
	 */
	work.no_data_node = (struct optional_flag){ true,
		status_linked_data_node(r->local) == NULL };
	if (backup_process_start(r->parts->backups, &work, &callbacks, r,
		errmsg) == NULL)
		request_refuse(r, NULL, "%s", errmsg);
	else
		r->pending++;
	json_decref(work.repositories);
}

/* ---- changes of the replicated state ---- */

static void
agreed(struct request *r)
{
	request_data(r,
	    json_pack("{s:I,s:I}", "applied",
		(json_int_t)r->local->state.applied, "last_run",
		(json_int_t)r->local->state.last_run_id));
}

void
request_agree(struct request *r, const struct command *command)
{
	request_propose(r, command, agreed);
}

static void
declined(void *arg, json_t *nodes)
{
	struct request *r = arg;

	(void)nodes;
	if (!request_release(r))
		request_done(r, NULL,
		    "backups stay off, and status no longer warns about that");
}

/*
 * Answers only when the members have been told, because another one may be the
 * coordinator a moment later.
 */
static void
decline(struct request *r)
{
	check_backups_decline(r->parts->checker);
	r->pending++;
	check_round(r->parts->checker, true, declined, r);
}

void
control_backup_set(struct request *r)
{
	const struct state *state = &r->local->state;
	const json_t *given = json_object_get(r->args, "spec");
	const unsigned number = number_arg(r);
	char errmsg[ERRMSG_MAX];
	struct command command;
	struct repository_spec *spec = &command.u.repository.spec;

	request_new_command(&command, CMD_REPOSITORY);
	command.u.repository.number = (uint8_t)number;
	if (given == NULL && check_backups_are_missing(r->parts->checker)) {
		decline(r);
		return;
	}
	if (given == NULL && request_lacks_repository(r))
		return;
	if (given != NULL && repository_spec_read(given, spec, errmsg) != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	snprintf(command.why, sizeof(command.why), "backups %s to %.200s",
	    given != NULL ? "go" : "no longer go",
	    given != NULL ? spec->place :
			    state->repositories[number].spec.place);
	request_agree(r, &command);
}

void
control_backup(struct request *r)
{
	const char *what = request_text_arg(r, "what");
	struct command command;
	struct backup_job_update *update = &command.u.backup_job;

	if (request_lacks_repository(r))
		return;
	request_new_command(&command, CMD_BACKUP_JOB);
	update->number = (uint8_t)number_arg(r);
	update->change = BACKUP_JOB_WANT;
	update->run.backup_job = BACKUP_JOB_INCREMENTAL;
	if (strcmp(what, "full") == 0)
		update->run.backup_job = BACKUP_JOB_FULL;
	else if (strcmp(what, "test") == 0)
		update->run.backup_job = BACKUP_JOB_TEST;
	if (update->run.backup_job == BACKUP_JOB_TEST &&
	    r->local->state.repositories[update->number].backup.good_us == 0)
		request_refuse(r, NULL, "there is no backup to test yet");
	else
		request_agree(r, &command);
}
