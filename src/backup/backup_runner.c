/*
 * backup_runner.c - runs failover-backup for as long as the replicated state
 * asks for a piece of work, and resends the result until the state contains it.
 */
#include "backups_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/log.h"

#define RESEND_MS 1000

static void
send_report(struct backup_runner *runner)
{
	runner->sent_at = runner->backups->local->now;
	backups_send_report(runner->backups, json_incref(runner->report));
}

/*
 * Logs a line of progress.  The progress of a restore is also sent to the
 * coordinator, because failoverctl displays it.
 */
static void
progress(void *arg, const char *text)
{
	struct backup_runner *runner = arg;

	log_info("backup", "%s", text);
	if (runner == &runner->backups->restore)
		backups_send_report(runner->backups,
		    MESSAGE_JSON_OF(backup_report,
			.restore_change = RESTORE_PROGRESS,
			.timeline = { true,
			    (json_int_t)strtoul(runner->key, NULL, 10) },
			.text = text));
}

static void
done(void *arg, const struct backup_reply *reply)
{
	struct backup_runner *runner = arg;
	struct local *local = runner->backups->local;
	const json_t *warning;
	size_t i;

	local->now = local_clock(local);
	json_array_foreach(reply->warnings, i, warning)
		if (json_is_string(warning))
			(void)backups_announce(runner->backups,
			    json_string_value(warning));
	if (reply->error != NULL)
		log_warning("backup", "%s", reply->error);
	runner->process = NULL;
	runner->ended = true;
	json_decref(runner->report);
	runner->report = runner->on_result(runner, reply);
	if (runner->report != NULL)
		send_report(runner);
	local_ask_turn(local, TURN_STEP);
}

/*
 * Returns true if the replicated state already has the last result of copying
 * WAL to the second repository.  Other runners learn this from a change of
 * their key, but this runner keeps its key for a whole epoch.
 */
static bool
is_known(const struct backup_runner *runner)
{
	const struct backups *backups = runner->backups;
	const struct repository *second =
	    &backups->local->state.repositories[1];

	return runner == &backups->feed &&
	    position_compare(second->fed, backups->fed) == 0;
}

bool
runner_is_due(struct backup_runner *runner, const char *key)
{
	const monotime_t now = runner->backups->local->now;

	if (strcmp(runner->key, key) != 0) {
		backup_process_kill(runner->process);
		json_decref(runner->report);
		*runner = (struct backup_runner){ .backups = runner->backups,
			.number = runner->number };
		snprintf(runner->key, sizeof(runner->key), "%s", key);
	}
	if (runner->report != NULL && !is_known(runner) &&
	    monotime_diff_ms(now, runner->sent_at) >= RESEND_MS)
		send_report(runner);
	return key[0] != '\0' && runner->process == NULL && !runner->ended &&
	    !runner->backups->writing.busy &&
	    !monotime_before(now, runner->not_before);
}

void
runner_start(struct backup_runner *runner, struct backup_request *request,
    json_t *(*on_result)(struct backup_runner *, const struct backup_reply *))
{
	static const struct backup_process_callbacks callbacks = { progress,
		done };
	char errmsg[ERRMSG_MAX];

	runner->on_result = on_result;
	runner->verb = request->verb;
	/*
	 * If a secret is missing, no repositories are sent, and failover-backup
	 * reports the error if it needs them.
	 */
	request->repositories = backups_repositories(runner->backups->local,
	    errmsg);
	runner->process = backup_process_start(runner->backups, request,
	    &callbacks, runner, errmsg);
	json_decref(request->repositories);
	if (runner->process == NULL)
		done(runner, &(struct backup_reply){ .error = errmsg });
}

void
runner_repeat(struct backup_runner *runner, int64_t in_ms)
{
	runner->ended = false;
	runner->not_before = monotime_add_ms(runner->backups->local->now,
	    in_ms);
}
