/*
 * control_init.c - the command `init`: creates the cluster, and answers when
 * its primary accepts writes.
 */
#include <stdio.h>

#include "../control_internal.h"
#include "backup/backups.h"
#include "checks/check_backups.h"
#include "core/sites.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "host/provision.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/settings_json.h"
#include "membership/bootstrap_backup.h"
#include "membership/bootstrap_restore.h"

#define INIT_DEADLINE_MS 60000

json_t *
control_authorized_keys(const struct local *local)
{
	char line[2048], errmsg[ERRMSG_MAX];

	if (provision_authorized_keys_line(PATH_JOIN(local->conf.state_dir,
					       "secrets/ssh_key.pub"),
		local->conf.cluster, line, sizeof(line), errmsg) != 0) {
		log_warning("init", "%s", errmsg);
		return json_null();
	}
	return json_string(line);
}

/*
 * Returns the result of the restore for the client, or NULL if init did not
 * restore a backup.
 */
static json_t *
restored_json(const struct request *r)
{
	struct bootstrap_restore *restore = r->membership->bootstrap.restore;

	if (restore == NULL ||
	    json_object_get(r->args, "from_repository") == NULL)
		return NULL;
	restore->reported = true;
	if (!request_flag_arg(r, "staging"))
		check_backups_note_restore(r->parts->checker);
	return restore->result;
}

static void
watch_init(struct request *r)
{
	json_t *notes = r->membership->bootstrap.notes;
	struct report report = { 0 };
	char text[ERRMSG_MAX];

	execute_fill_report(r->server->execute, &report);
	if (r->server->watched.on && guarded_state(r->server) == PG_RUNNING) {
		request_result(r, EXIT_DONE,
		    "the cluster is now monitored but not managed (observe "
		    "mode); PostgreSQL was not changed",
		    NULL,
		    json_pack("{s:o}", "authorized_keys",
			control_authorized_keys(r->local)));
		return;
	}
	if (execute_order(r->server->execute)->kind == ORDER_PRIMARY &&
	    report.order_result == ORDER_DONE) {
		snprintf(text, sizeof(text),
		    "the cluster is created and its primary accepts writes");
		if (!monotime_is_never(r->membership->bootstrap.adopt_stopped))
			text_append(text, sizeof(text),
			    "; service was interrupted for %.1f s",
			    (double)monotime_diff_ms(r->local->now,
				r->membership->bootstrap.adopt_stopped) /
				1000);
		if (request_text_arg(r, "from_backup")[0] != '\0')
			text_append(text, sizeof(text),
			    ". This cluster has the same system identifier as "
			    "the original database. If the original is still "
			    "in use, never let the two share a WAL archive or "
			    "replicate from each other");
		request_result(r, EXIT_DONE, text, NULL,
		    json_pack("{s:o,s:O*,s:O*}", "authorized_keys",
			control_authorized_keys(r->local), "restored",
			restored_json(r), "notes",
			json_array_size(notes) > 0 ? notes : NULL));
		return;
	}
	request_progress(r, report.message);
	if (request_has_waited(r, INIT_DEADLINE_MS)) {
		request_result(r, EXIT_BEGUN_FAILED,
		    report.message[0] != '\0' ?
			report.message :
			"PostgreSQL did not become primary in time",
		    "Check the PostgreSQL log and run failoverctl status.",
		    NULL);
	}
}

static void
cluster_created(void *arg, int exit_status, const char *text, const char *hint)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (exit_status != 0)
		request_result(r, exit_status, text, hint, NULL);
	else if (request_flag_arg(r, "dry_run"))
		request_planned(r, text, NULL);
	else
		request_wait(r, watch_init);
}

/* ---- reporting the progress of a restore ---- */

/*
 * Sends new progress lines of the restore to the client.
 */
static void
watch_restore(struct request *r)
{
	struct bootstrap_restore *restore = r->membership->bootstrap.restore;
	const int status = (int)json_number_of(restore->outcome, "exit");

	pthread_mutex_lock(&restore->lock);
	while (r->lines_sent < json_array_size(restore->lines))
		request_progress(r,
		    json_string_value(json_array_get(restore->lines,
			r->lines_sent++)));
	pthread_mutex_unlock(&restore->lock);
	if (restore->outcome == NULL)
		return;
	if (status == EXIT_DONE)
		request_wait(r, watch_init);
	else
		request_relay(r, restore->outcome);
}

static void
restore_ended(void *arg, int exit_status, const char *text, const char *hint)
{
	struct bootstrap_restore *restore = arg;

	if (exit_status != EXIT_DONE)
		log_error("init", "%s", text);
	restore->outcome = json_pack("{s:i,s:o,s:o}", "exit", exit_status,
	    "text", control_text(text), "hint", control_text(hint));
}

/*
 * Returns the arguments that must be equal for two requests to mean the same
 * restore.
 */
static json_t *
restore_args(const struct request *r)
{
	const json_t *given = json_object_get(r->args, "from_repository");

	return json_pack("[s,s,s,b,b]", json_text(given, "place"),
	    json_text(given, "stanza"), request_text_arg(r, "to_text"),
	    request_flag_arg(r, "dry_run"), request_flag_arg(r, "staging"));
}

/*
 * Attaches the request to a restore that is running or whose result no client
 * has seen yet, or refuses it if a different restore is running.  Returns true
 * if the request was handled either way.
 */
static bool
joins_restore(struct request *r)
{
	struct bootstrap_restore *restore = r->membership->bootstrap.restore;
	json_auto_t *args = restore_args(r);
	bool same;

	if (restore == NULL || restore->reported ||
	    json_number_of(restore->outcome, "exit") != EXIT_DONE)
		return false;
	same = json_equal(args, restore->args);
	if (same)
		request_wait(r, watch_restore);
	else if (restore->outcome == NULL)
		request_refuse(r,
		    "To follow the restore, run the same \"failoverctl init\" "
		    "command again. To stop the restore, restart failoverd on "
		    "this node.",
		    "another \"failoverctl init\" is restoring a backup on "
		    "this node");
	return same || restore->outcome == NULL;
}

static void
begin_restore(struct request *r, const struct settings *settings,
    struct found_source *source)
{
	static struct bootstrap_restore restore = {
		.lock = PTHREAD_MUTEX_INITIALIZER
	};

	json_decref(restore.lines);
	json_decref(restore.args);
	json_decref(restore.result);
	json_decref(restore.outcome);
	restore.lines = json_array();
	restore.args = restore_args(r);
	restore.result = restore.outcome = NULL;
	r->membership->bootstrap.restore = source->restore = &restore;
	request_wait(r, watch_restore);
	found_cluster(&r->membership->bootstrap, settings, false, source,
	    request_flag_arg(r, "external_ca"), false, restore_ended, &restore);
}

/* ---- the init request ---- */

static int
read_settings(struct request *r, struct settings *settings, char *errmsg)
{
	settings_init(settings);
	if (settings_take_json(settings, json_object_get(r->args, "settings"),
		errmsg) != 0)
		return -1;
	if (settings->sync_site == SYNC_SITE_REMOTE)
		return fail(errmsg,
		    "sync_site cannot be remote until another site has a "
		    "standby; set it later with failoverctl config set");
	return settings_check(settings, errmsg);
}

/*
 * Reads from the request which repository to restore from, if any.  Returns
 * false if the request was refused or will be run again later.
 */
static bool
read_source(struct request *r, struct found_source *source)
{
	json_t *given = json_object_get(r->args, "from_repository");
	char errmsg[ERRMSG_MAX];
	json_t *repository;

	if (given == NULL)
		return true;
	if (!backups_files_follow(r->parts->backups)) {
		request_wait(r, request_run);
		return false;
	}
	if (backups_prepare(r->parts->backups, source->argv, errmsg) != 0)
		return request_refuse(r, NULL, "%s", errmsg);
	repository = request_repository(r, given);
	if (repository == NULL)
		return false;
	repository = json_pack("[o]", repository);
	source->order = backup_request_json(&(struct backup_request){
	    .stdin_closes = true,
	    .staging = request_flag_arg(r, "staging"),
	    .repositories = repository,
	    .target = json_object_get(r->args, "to"),
	    .settings = json_object_get(r->args, "settings") });
	json_decref(repository);
	return true;
}

void
control_init(struct request *r)
{
	const char *until = request_text_arg(r, "from_backup");
	const json_t *given = json_object_get(r->args, "settings");
	struct found_source source = { .until = until,
		.sslmode_given = json_object_get(given, SETTING_SSLMODE) !=
		    NULL,
		.durability_given = json_object_get(given, "durability") !=
			NULL ||
		    json_object_get(given, "sync_standbys") != NULL,
		.observe = request_flag_arg(r, "observe") };
	struct settings settings;
	char errmsg[ERRMSG_MAX];

	if (joins_restore(r))
		return;
	if (local_self(r->local) != 0) {
		request_refuse(r,
		    json_object_get(r->args, "from_repository") == NULL ?
			NULL :
			request_flag_arg(r, "staging") ?
			"That cluster is no staging copy, so it is not "
			"replaced. Use another host." :
			entry_exists(r->local->conf.data_dir, STAGING_FILE) ?
			"To refresh this staging copy, add --staging." :
			"Run failoverctl status. If that cluster has lost all "
			"its data, run failoverctl detach --cluster-lost "
			"first.",
		    "this node is already a member of cluster \"%s\"",
		    r->local->conf.cluster);
		return;
	}
	if (read_settings(r, &settings, errmsg) != 0 ||
	    site_parse(request_text_arg(r, "site"), source.site, errmsg) != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	if (until[0] != '\0' &&
	    found_backup_check(until, &settings, errmsg) != 0) {
		request_refuse(r,
		    "Add --set clone_command=... and --set "
		    "restore_command=...; see failover-backup(7).",
		    "%s", errmsg);
		return;
	}
	if (request_flag_arg(r, "external_ca") &&
	    r->local->conf.has_join_secret) {
		request_refuse(r,
		    "Remove join_secret_file, or omit --external-ca.",
		    "a join secret cannot be used with an external CA");
		return;
	}
	if (!read_source(r, &source))
		return;
	if (source.order != NULL && !request_flag_arg(r, "dry_run"))
		begin_restore(r, &settings, &source);
	else {
		r->pending++;
		found_cluster(&r->membership->bootstrap, &settings,
		    request_flag_arg(r, "adopt"), &source,
		    request_flag_arg(r, "external_ca"),
		    request_flag_arg(r, "dry_run"), cluster_created, r);
	}
	json_decref(source.order);
}
