/*
 * forming_steps.c - the parts of forming that block.
 *
 * Only data that the attempt itself has made may be removed.
 */
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "configuration/configuration_file.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "core/typed.h"
#include "forming_internal.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/path.h"
#include "lib/stop_point.h"
#include "membership/bootstrap_restore.h"
#include "membership/node_defaults.h"
#include "pgbackrest/messages.h"
#include "postgres/first_data.h"
#include "postgres/private_server.h"
#include "postgres/since_initdb.h"
#include "takeover/adopt.h"

#define STOP_MS	      10000
#define STOP_PAUSE_MS 100

static int
locate(struct forming_work *w)
{
	return w->conf.has_postgresql ?
	    postgres_locate(&w->pg, &w->conf, w->errmsg) :
	    0;
}

int
forming_look(struct forming_work *w)
{
	char version[32], why[ERRMSG_MAX];

	w->secret[0] = '\0';
	if (conf_join_secret(&w->conf, w->secret, w->errmsg) != 0) {
		w->secret[0] = '\0';
		return -1;
	}
	if (!w->inspects)
		return 0;
	if ((w->own_entry != NULL &&
		node_defaults_fill(&w->conf, w->own_entry, 0, w->errmsg) !=
		    0) ||
	    locate(w) != 0)
		return -1;
	if (!w->conf.has_postgresql)
		return 0;
	w->data[0] = '\0';
	if (!postgres_is_empty(w->conf.data_dir) &&
	    !is_unused_since_initdb(w->conf.data_dir, w->pg.bin_dir,
		w->pg.superuser, why))
		shorten_format(w->data, sizeof(w->data),
		    "\"%s\" is not empty: %s", w->conf.data_dir, why);
	w->major = postgres_program_version(w->pg.bin_dir, version, w->errmsg);
	return w->major != 0 ? 0 : -1;
}

/* ---- the configuration and the repository ---- */

/* Runs failoverctl against this agent, for the key that asks for it. */
static int
run_command(struct forming_work *w, const char *key, const char *const *words)
{
	struct arguments args = { 0 };
	char output[CHILD_LINE_MAX] = "", why[ERRMSG_MAX];
	json_t *answer;

	ARGUMENTS_ADD(&args, w->failoverctl, "-S",
	    PATH_JOIN(w->conf.run_dir, "control.sock"), "--yes", "--format",
	    "json");
	arguments_add(&args, words);
	if (child_run(args.argv, (const char *const *)environ, NULL, 0, output,
		sizeof(output), why) == 0)
		return 0;
	answer = json_loads(output, 0, NULL);
	fail(w->errmsg, "could not use %s: %s", key,
	    json_text_or(answer, "text", why));
	shorten_copy(w->hint, sizeof(w->hint), json_text(answer, "hint"));
	text_join(w->hint, sizeof(w->hint), " ",
	    "The agent of %s tries again by itself.", w->conf.node);
	json_decref(answer);
	return -1;
}

static int
set_up_backups(struct forming_work *w, const char *place, bool dry_run)
{
	const struct conf *conf = &w->conf;
	char options[sizeof(conf->backup_options)], *rest = options, *option;
	struct arguments args = { 0 };

	if (place[0] == '\0')
		return 0;
	ARGUMENTS_ADD(&args, "backup", "setup", place);
	if (conf->backup_credentials_file[0] != '\0')
		ARGUMENTS_ADD(&args, "--credentials",
		    conf->backup_credentials_file);
	if (conf->backup_key_file[0] != '\0')
		ARGUMENTS_ADD(&args, "--key-file", conf->backup_key_file);
	memcpy(options, conf->backup_options, sizeof(options));
	while ((option = strsep(&rest, ",")) != NULL)
		if (*(option = typed_bare(option)) != '\0')
			ARGUMENTS_ADD(&args, "--option", option);
	if (dry_run)
		ARGUMENTS_ADD(&args, "--dry-run");
	return run_command(w, "backup_repository", args.argv);
}

int
forming_resume_backups(struct forming_work *w)
{
	return entry_exists(w->conf.data_dir, NO_BACKUPS_FILE) &&
		!entry_exists(w->conf.data_dir, STAGING_FILE) ?
	    set_up_backups(w, w->conf.backup_repository, false) :
	    0;
}

static int
check_configuration(struct forming_work *w)
{
	const char *path = w->conf.initial_config, *error;
	SCOPED_FREE char *text = NULL;
	json_auto_t *file = NULL;
	char why[ERRMSG_MAX];

	if (path[0] == '\0')
		return 0;
	if ((text = configuration_file_read(path, why)) == NULL)
		return fail(w->errmsg, "could not use initial_config: %s", why);
	file = configuration_file_parse(path, text);
	error = json_string_value(json_array_get(json_object_get(file,
						     "errors"),
	    0));
	if (error != NULL)
		return fail(w->errmsg, "could not use initial_config: %s",
		    error);
	return 0;
}

/* Without certificates, only its own host can read a peer's directory. */
static int
check_repository(struct forming_work *w)
{
	struct repository_location place;

	if (w->conf.backup_repository[0] == '\0')
		return 0;
	if (repository_parse_location(w->conf.backup_repository, &place,
		w->errmsg) != 0)
		return -1;
	if (place.kind != LOCATION_HOST)
		return w->conf.has_postgresql ?
		    set_up_backups(w, w->conf.backup_repository, true) :
		    0;
	if (typed_is(place.host, w->conf.node))
		return set_up_backups(w, place.path, true);
	for (unsigned i = 0; i < w->conf.peer_count; i++)
		if (typed_is(place.host, w->peers[i].node))
			return 0;
	return fail(w->errmsg,
	    "could not use backup_repository: no peer has the node name \"%s\"",
	    place.host);
}

static int
check_before_promise(struct forming_work *w)
{
	if (node_check(&w->conf, 0, w->errmsg) != 0 ||
	    (w->wanted.is_creator &&
		(check_configuration(w) != 0 ||
		    first_data_check(&w->pg, w->errmsg) != 0)) ||
	    check_repository(w) != 0)
		return -1;
	return conf_store_defaults(&w->conf, w->errmsg);
}

/* Each of these commands can be repeated after an interruption. */
static int
finish(struct forming_work *w)
{
	const char *const apply[] = { "config", "apply", w->conf.initial_config,
		NULL };
	const char *const restart[] = { "restart", "--rolling", "--pending",
		NULL };
	const bool applies = w->conf.initial_config[0] != '\0';

	STOP_POINT(w->conf.state_dir, "forming-stored");
	if ((applies && run_command(w, "initial_config", apply) != 0) ||
	    set_up_backups(w, w->conf.backup_repository, false) != 0)
		return -1;
	return applies ? run_command(w, "initial_config", restart) : 0;
}

/* ---- the data of an attempt ---- */

int
forming_note_data(void *arg, uint64_t system_identifier, char *errmsg)
{
	struct forming_work *w = arg;

	w->wanted.makes_data = true;
	w->wanted.system_identifier = system_identifier;
	return forming_record_store(w, &w->wanted) == 0 ?
	    0 :
	    fail(errmsg, "%s", w->errmsg);
}

/* The upper half of a system identifier is the time of initdb. */
static bool
has_own_data(const struct forming_work *w)
{
	const char *state_dir = w->conf.state_dir;
	struct postgres_control control;
	char why[ERRMSG_MAX];
	struct stat st;

	if (postgres_read_control(&w->pg, &control, why) != 0) {
		log_warning("init", "%s", why);
		return false;
	}
	return forming_made_data(&w->stored,
	    &(struct forming_data){
		.system_identifier = control.system_identifier,
		.is_copy = marker_exists(state_dir, MARKER_CLONE, why) == 1,
		.is_new = stat(MARKER_PATH(state_dir, MARKER_FORMING), &st) ==
			0 &&
		    (time_t)(control.system_identifier >> 32) >= st.st_mtime &&
		    !control.backup_label &&
		    !entry_exists(w->pg.data_dir, "postmaster.opts") });
}

static int
remove_own_data(struct forming_work *w)
{
	const char *suffix = PATH_FORMAT("unformed-%.8s", w->stored.attempt);
	const int64_t until_ms = clock_now_ms() + STOP_MS;
	const struct postgres *pg = &w->pg;
	char changes[2048], why[ERRMSG_MAX];
	bool has_run;

	(void)postgres_end_copiers(pg, why);
	(void)postgres_stop_alone(pg, STOP_MS, why);
	while (postgres_check_stopped(pg, why) != 0 &&
	    clock_now_ms() < until_ms)
		clock_pause_ms(STOP_PAUSE_MS);
	if (postgres_give_back(pg, changes, sizeof(changes), why) != 0)
		log_debug("init", "%s", why);
	has_run = private_server_others_ran(pg, "/" FIRST_HBA_FILE);
	if (has_run && postgres_may_set_aside(pg, suffix, why) &&
	    postgres_set_aside(pg, suffix, why) == 0)
		log_info("init",
		    "moved the data of the incomplete cluster to \"%s.%s\", "
		    "which can be removed",
		    pg->data_dir, suffix);
	else if (!forming_may_delete(has_run,
		     has_tables_since_initdb(pg->data_dir)))
		log_warning("init",
		    "the incomplete cluster in \"%s\" has tables, and could "
		    "not be set aside: %s; adopt it, or empty that directory",
		    pg->data_dir, why);
	else
		return postgres_remove_data(pg, w->errmsg);
	return 0;
}

int
forming_discard(struct forming_work *w)
{
	const char *version = PATH_JOIN(w->conf.data_dir, "PG_VERSION");
	char said[ERRMSG_MAX];
	struct stat st;

	/* A power cut empties the files that initdb has not synced yet. */
	if (w->stored.makes_data && stat(version, &st) == 0 && st.st_size == 0)
		(void)unlink(version);
	if (w->conf.has_postgresql && !postgres_is_empty(w->conf.data_dir)) {
		if (locate(w) != 0)
			return -1;
		if (!has_own_data(w))
			(void)adopt_undo(&w->pg, said);
		else if (remove_own_data(w) != 0)
			return -1;
	}
	if (bootstrap_abandon(&w->conf, w->errmsg) != 0)
		return -1;
	bootstrap_forget(&w->conf);
	if (forming_record_store(w, &(struct forming_record){ 0 }) != 0)
		return -1;
	return locate(w);
}

static int
join(struct forming_work *w)
{
	if (node_defaults_fill(&w->conf, NULL, w->cluster_major, w->errmsg) !=
		0 ||
	    node_check(&w->conf, w->cluster_major, w->errmsg) != 0 ||
	    conf_store_defaults(&w->conf, w->errmsg) != 0 ||
	    forming_record_store(w, &w->wanted) != 0)
		return -1;
	STOP_POINT(w->conf.state_dir, "forming-join");
	if (joining_run(&w->conf, w->agent_start, w->provision, w->member,
		w->secret, w->errmsg, w->hint) != 0)
		return -1;
	if (locate(w) != 0)
		log_error("join", "%s", w->errmsg);
	return 0;
}

int
forming_take_step(struct forming_work *w)
{
	if (w->step == FORMING_JOIN)
		return join(w);
	if (w->step == FORMING_DISCARD)
		return forming_discard(w);
	if ((w->step == FORMING_PROMISE && check_before_promise(w) != 0) ||
	    (w->step == FORMING_FINISH && finish(w) != 0))
		return -1;
	/* A join that has failed leaves its key. */
	if (w->step == FORMING_CREATE &&
	    (directory_clear(w->conf.state_dir,
		 "tls/{node.key,node.csr,ca.crt}", w->errmsg) != 0 ||
		marker_remove(w->conf.state_dir, MARKER_PROVISION, w->errmsg) !=
		    0))
		return -1;
	return forming_record_store(w, &w->wanted);
}
