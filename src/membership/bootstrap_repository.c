/*
 * bootstrap_repository.c - has failover-backup restore the first node of a new
 * cluster, and applies the cluster settings found in the backup.
 *
 * A record in the state directory says that a restore has started, and later
 * that it is complete, so that the command can be repeated after any
 * interruption.  Only data that such a restore created, and an unused cluster,
 * may ever be removed.
 */
#include "bootstrap_repository.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/settings_json.h"
#include "lib/text_buffer.h"
#include "membership/bootstrap_restore.h"
#include "net/password.h"
#include "net/server_ca.h"
#include "pgbackrest/messages.h"
#include "postgres/private_server.h"

/*
 * The name starts with a dot so that bootstrap_forget() does not remove the
 * file.
 */
#define RECORD	".restoring"
#define STOP_MS 3600000

/* ---- running failover-backup ---- */

struct restore_output {
	const struct found_source *source;
	struct text_buffer answer;
};

static void
report(const struct found_source *source, const char *text)
{
	if (source->restore == NULL)
		return;
	log_info("init", "%s", text);
	pthread_mutex_lock(&source->restore->lock);
	json_array_append_new(source->restore->lines, control_text(text));
	pthread_mutex_unlock(&source->restore->lock);
}

static void
on_line(void *arg, const char *line, bool is_error)
{
	struct restore_output *output = arg;

	if (is_error)
		log_warning("init", "%s", line);
	else if (line[0] == BACKUP_PROGRESS_MARK)
		report(output->source, line + 1);
	else
		text_add(&output->answer, "%s", line);
}

/*
 * Runs failover-backup and returns the data of its reply, which the caller
 * releases.
 */
static json_t *
run(const struct found_source *source, enum backup_verb verb, bool dry_run,
    char *errmsg, char *hint)
{
	char *line;
	struct restore_output output = { .source = source };
	struct backup_request request = backup_request_read(source->order);
	struct backup_reply reply;
	json_t *result = NULL, *data;

	request.verb = verb;
	request.dry_run = dry_run;
	line = json_line(backup_request_json(&request));
	fail(errmsg, "out of memory");
	if (line != NULL)
		(void)child_run_lines(source->argv,
		    (const char *const *)environ, line, 0, on_line, &output,
		    errmsg);
	if (!output.answer.failed)
		result = json_loads(output.answer.text, 0, NULL);
	free(line);
	free(output.answer.text);
	reply = backup_reply_read(result);
	if (reply.error != NULL)
		fail(errmsg, "%s", reply.error);
	snprintf(hint, ERRMSG_MAX, "%s", reply.hint);
	data = json_incref(reply.data);
	json_decref(result);
	return data;
}

/* ---- the record: {"data_dir", "plan", "result"} ---- */

static json_t *
read_record(const struct postgres *pg)
{
	return json_load_file(PATH_JOIN(pg->state_dir, RECORD), 0, NULL);
}

static int
write_record(const struct postgres *pg, json_t *plan, json_t *result,
    char *errmsg)
{
	char path[CONF_PATH_MAX],
	    *text = json_line(json_pack("{s:o,s:O,s:O*}", "data_dir",
		control_text(pg->data_dir), "plan", plan, "result", result));
	int status = fail(errmsg, "out of memory");

	if (text != NULL &&
	    path_store(path, pg->state_dir, RECORD, errmsg) == 0)
		status = file_write_text(path, text, errmsg);
	free(text);
	return status;
}

bool
found_repository_was_begun(const struct conf *conf)
{
	return entry_exists(conf->state_dir, RECORD);
}

int
found_repository_end(const struct conf *conf, char *errmsg)
{
	return file_remove(PATH_JOIN(conf->state_dir, RECORD), errmsg);
}

/*
 * A half-recovered directory still belongs to the restore after a failed
 * attempt to start it, because Debian makes such an attempt after a reboot.
 */
bool
found_repository_owns_data(const struct postgres *pg)
{
	json_t *record = read_record(pg);
	const bool begun = file_is_same(json_text(record, "data_dir"),
	    pg->data_dir);

	json_decref(record);
	return begun &&
	    (!private_server_others_ran(pg,
		 PATH_JOIN(pg->state_dir, "scratch/")) ||
		RULE_OFF("restore-own-leftovers") ||
		(entry_exists(pg->data_dir, "recovery.signal") &&
		    !postgres_is_running(pg, NULL)));
}

static bool
is_staging(const struct found_source *source)
{
	return backup_request_read(source->order).staging;
}

bool
found_repository_refreshes(const struct found_source *source,
    const struct postgres *pg)
{
	return is_staging(source) &&
	    (entry_exists(pg->data_dir, STAGING_FILE) ||
		RULE_OFF("staging-only-copy"));
}

/* ---- the restore ---- */

int
found_repository_look(const struct found_source *source,
    const struct postgres *pg, char *text, char *errmsg, char *hint)
{
	json_t *plan;

	MESSAGE_SET(backup_request, source->order, is_retry,
	    found_repository_owns_data(pg) ||
		found_repository_refreshes(source, pg));
	plan = run(source, VERB_FOUND, true, errmsg, hint);
	if (plan == NULL)
		return -1;
	snprintf(text, ERRMSG_MAX,
	    "would restore backup %.100s and recover it\n",
	    restore_plan_read(plan).label);
	errmsg[0] = '\0';
	MESSAGE_SET(backup_request, source->order, plan, plan);
	json_decref(plan);
	return 0;
}

/*
 * Take the major version from the restore plan.  The version is needed to find
 * the tablespaces, and PG_VERSION may not have been restored yet.
 */
static int
remove_restored(const struct postgres *pg, const json_t *plan, char *errmsg)
{
	struct postgres restored = *pg;

	restored.major = (unsigned)restore_plan_read(plan).major;
	if (!postgres_is_empty(pg->data_dir) &&
	    (postgres_stop_alone(&restored, STOP_MS, errmsg) != 0 ||
		postgres_remove_data(&restored, errmsg) != 0))
		return -1;
	return file_remove(PATH_JOIN(pg->state_dir, RECORD), errmsg);
}

int
found_repository_clear(const struct postgres *pg, char *errmsg)
{
	json_t *plan = restore_plan_json(&(struct restore_plan){
	    .major = pg->major });
	const bool cleared = postgres_stop_alone(pg, STOP_MS, errmsg) == 0 &&
	    write_record(pg, plan, NULL, errmsg) == 0 &&
	    file_remove(PATH_JOIN(pg->data_dir, "postmaster.opts"), errmsg) ==
		0 &&
	    remove_restored(pg, plan, errmsg) == 0;

	json_decref(plan);
	return cleared ? 0 : -1;
}

/*
 * Sets *result if an earlier attempt completed the same restore plan.
 * Otherwise removes the data that the earlier attempt has left.
 */
static int
take_earlier_attempt(const struct found_source *source,
    const struct postgres *pg, json_t **result, char *errmsg)
{
	json_auto_t *record = read_record(pg);
	json_t *plan = json_object_get(record, "plan");

	if (json_object_get(record, "result") == NULL ||
	    !json_equal(plan, backup_request_read(source->order).plan)) {
		report(source,
		    "removing the data left by an earlier restore attempt");
		return remove_restored(pg, plan, errmsg);
	}
	report(source,
	    "continuing with the data that an earlier attempt already "
	    "restored");
	if (postgres_stop_alone(pg, STOP_MS, errmsg) != 0)
		return -1;
	*result = json_incref(json_object_get(record, "result"));
	return 0;
}

static json_t *
restore(const struct found_source *source, const struct postgres *pg,
    char *errmsg, char *hint)
{
	json_t *plan = backup_request_read(source->order).plan, *result = NULL;
	char second[ERRMSG_MAX];

	if (!postgres_is_empty(pg->data_dir) &&
	    found_repository_owns_data(pg) &&
	    (take_earlier_attempt(source, pg, &result, errmsg) != 0 ||
		result != NULL))
		return result;
	if (!postgres_is_empty(pg->data_dir)) {
		fail(errmsg, "data directory \"%s\" is not empty",
		    pg->data_dir);
		return NULL;
	}
	if (write_record(pg, plan, NULL, errmsg) != 0)
		return NULL;
	result = run(source, VERB_FOUND, false, errmsg, hint);
	if (result != NULL && write_record(pg, plan, result, errmsg) == 0)
		return result;
	json_decref(result);
	if (remove_restored(pg, plan, second) != 0)
		report(source, second);
	return NULL;
}

static const char *
secret_of(const struct found_source *source)
{
	const json_t *all = backup_request_read(source->order).repositories;

	return json_text(json_array_get(all, 0), "secret");
}

/*
 * Stores the backup's encryption key and credentials in a file named after
 * their fingerprint, where `backup setup` will find them.
 */
static int
keep_secret(const struct found_source *source, const struct postgres *pg,
    char *errmsg)
{
	const char *secret = secret_of(source);
	const char *path = PATH_FORMAT("%s/secrets/repository-%016" PRIx64,
	    pg->state_dir, secrets_mark(secret));

	return secrets_mark(secret) == 0 ?
	    0 :
	    file_write_text(path, secret, errmsg);
}

static int
record_missing_backups(const struct postgres *pg, char *errmsg)
{
	return file_write_text(PATH_JOIN(pg->data_dir, NO_BACKUPS_FILE),
	    "This cluster was restored, and its backups have not been set up "
	    "again.\n",
	    errmsg);
}

/* A setting that this version rejects must not prevent the restore. */
static void
take_settings(json_t *result, json_t *given, struct settings *settings)
{
	const struct restore_summary summary = restore_summary_read(result);
	json_t *notes = summary.notes, *value;
	struct settings merged = *settings;
	char errmsg[ERRMSG_MAX];
	const char *name;

	json_object_foreach(summary.settings, name, value)
		if (json_object_get(given, name) == NULL &&
		    json_is_string(value) &&
		    settings_set_text(&merged, name, json_string_value(value),
			errmsg) != 0)
			json_array_append_new(notes,
			    json_sprintf("A cluster setting could not be "
					 "restored from the backup: %s.",
				errmsg));
	/* A profile that was given takes precedence over the backup too. */
	if (settings_take_json(&merged, given, errmsg) == 0 &&
	    settings_check(&merged, errmsg) == 0)
		*settings = merged;
	else
		json_array_append_new(notes,
		    json_sprintf("The cluster settings could not be restored "
				 "from the backup: %s.",
			errmsg));
	MESSAGE_SET(restore_summary, result, settings, NULL);
}

static bool
take_server_ca(const struct found_source *source, const struct postgres *pg,
    struct section_row *row)
{
	char saved[PEM_MAX], pem[PEM_MAX], errmsg[ERRMSG_MAX];

	*row = (struct section_row){ SECTION_SECRETS, .key = SERVER_CA_ROW };
	for (unsigned i = 1; i <= REPOSITORIES_MAX; i++) {
		const char *path = PATH_FORMAT("%s/" SAVED_DIRECTORY
					       "/" SERVER_CA_SAVED,
		    pg->data_dir, i);

		if (file_read_text(path, saved, sizeof(saved), errmsg) == 0 &&
		    server_ca_recode(saved, secret_of(source), false, pem))
			return text_append(row->value, sizeof(row->value), "%s",
			    pem);
	}
	return false;
}

int
found_repository(const struct found_source *source, const struct postgres *pg,
    struct settings *settings, struct section_row *server_ca, char *errmsg,
    char *hint)
{
	json_t *result = restore(source, pg, errmsg, hint), *started;

	source->restore->result = result;
	if (result == NULL)
		return -1;
	take_settings(result, backup_request_read(source->order).settings,
	    settings);
	if (!is_staging(source) && !take_server_ca(source, pg, server_ca) &&
	    settings->server_certificates != SWITCH_OFF)
		json_array_append_new(restore_summary_read(result).notes,
		    json_string("The server CA is NOT restored; only encrypted "
				"backups have it. Give applications the output "
				"of \"failoverctl server-ca\"."));
	started = run(source, VERB_TRY_START, false, errmsg, hint);
	if (started == NULL)
		return -1;
	json_decref(started);
	/* A staging copy keeps no key or credentials of the original. */
	if (is_staging(source))
		return 0;
	if (record_missing_backups(pg, errmsg) != 0)
		return -1;
	return keep_secret(source, pg, errmsg);
}
