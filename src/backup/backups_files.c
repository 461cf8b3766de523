/*
 * backups_files.c - maintains the files in RUN_DIR/backup, which describe this
 * node and the cluster to failover-backup and pgBackRest.
 *
 * A worker rewrites the files when they change, without fsync.  failover-backup
 * accepts connections only from the members listed in cluster.json.
 */
#include "backups_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/kept_repositories.h"
#include "core/texts.h"
#include "execute/member_address.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/fingerprint.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "net/server_ca.h"

#define CHECK_EVERY_MS 5000
#define AGAIN_MS       300

static json_t *
members_json(const struct server *server)
{
	const struct state *state = &server->local->state;
	char text[ADDRESS_MAX_LEN + 1];
	char keys[2][2 * KEY_HASH_LEN + 1];
	const struct member *member;
	json_t *members = json_object();
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		member = &state->members[i];
		text_hex(keys[0], member->key_hash, KEY_HASH_LEN);
		text_hex(keys[1], member->next_key, KEY_HASH_LEN);
		json_object_set_new(members, member->name,
		    json_pack("{s:o,s:o,s:s,s:s,s:b,s:b}", "known_address",
			control_text(member_address_numeric(server, member,
			    member->address, text)),
			"address", control_text(member->address), "key",
			keys[0], "next_key", keys[1], "kept", member->kept,
			"data",
			member->has_data && member->phase == MEMBER_READY));
	}
	return members;
}

static json_t *
settings_json(const struct settings *settings)
{
	json_t *object = json_object();
	char text[SETTING_TEXT_MAX];

	/* A restored cluster has its own archive, and at first only one site. */
	SETTING_EACH(row)
		if (!setting_is_default(row, settings) && !row->is_command &&
		    strcmp(row->name, SETTING_SYNC_SITE) != 0)
			json_object_set_new(object, row->name,
			    json_string(setting_text(row, settings, text)));
	return object;
}

static json_t *
epoch_history_json(const struct state *state)
{
	json_t *ledger = json_array();
	const struct reign *reign;
	char lsn[LSN_TEXT_MAX];
	uint32_t i;

	for (i = 0; i < state->reign_count; i++) {
		reign = &state->reigns[i];
		if (reign->opened)
			json_array_append_new(ledger,
			    json_pack("{s:I,s:I,s:s,s:s,s:s,s:I}", "epoch",
				(json_int_t)reign->epoch, "timeline",
				(json_int_t)reign->timeline, "lsn",
				lsn_format(reign->begin_lsn, lsn), "primary",
				reign->name, "cause",
				record_cause(reign->record.cause), "time_us",
				(json_int_t)reign->record.begun_us));
	}
	return ledger;
}

/* An upgrade begins on timeline 1, so the last epoch need not have the newest. */
static uint32_t
newest_timeline(const struct state *state)
{
	uint32_t newest = 0;

	for (uint32_t i = 0; i < state->reign_count; i++)
		if (state->reigns[i].timeline > newest)
			newest = state->reigns[i].timeline;
	return newest;
}

static json_t *
cluster_json(const struct server *server)
{
	const struct state *state = &server->local->state;
	const struct reign *reign = state_reign(state);
	char identifier[24], previous[24];

	snprintf(identifier, sizeof(identifier), "%" PRIu64,
	    state->system_identifier);
	snprintf(previous, sizeof(previous), "%" PRIu64,
	    state->upgrade.previous.system_identifier);
	return json_pack("{s:s,s:s,s:s,s:I,s:I,s:s,s:o,s:o,s:o,s:o,s:I}",
	    "cluster", state->cluster, "system_identifier", identifier,
	    "previous_identifier", previous, "major",
	    (json_int_t)state->pg_major, "segment_bytes",
	    (json_int_t)state->archived.segment_bytes, "primary",
	    state_phase(state) == REIGN_OPEN ? reign->name : "", "members",
	    members_json(server), "settings", settings_json(&state->settings),
	    "ledger", epoch_history_json(state), "repositories",
	    kept_repositories_list(state, false), "newest_timeline",
	    (json_int_t)newest_timeline(state));
}

/* ---- in the worker thread ---- */

/* One update of the files.  A file whose text is NULL is left unchanged. */
struct files_update {
	struct backups *backups;
	struct conf conf;
	bool makes_directory;
	char *cluster, *repositories[REPOSITORIES_MAX];
	struct repository_spec specs[REPOSITORIES_MAX];
	struct section_row server_ca;
};

static int
show(const struct backups *backups, const char *name, const char *text,
    char *errmsg)
{
	if (text == NULL)
		return 0;
	return file_replace_unsynced(PATH_JOIN(backups->dir, name), text, 0600,
	    errmsg);
}

static int
link_program(const struct backups *backups, const char *name, char *errmsg)
{
	const char *path = PATH_JOIN(backups->dir, name);
	const char *fresh = PATH_FORMAT("%s.new", path);

	(void)unlink(fresh);
	if (symlink(backups->program, fresh) != 0 || rename(fresh, path) != 0)
		return file_fail(errmsg, "create symbolic link", path);
	return 0;
}

/*
 * Creates RUN_DIR/backup with a copy of the configuration in effect, because
 * failoverd.conf may have been edited since the agent read it.
 */
static int
make_directory(const struct backups *backups, const struct conf *conf,
    char *errmsg)
{
	char path[CONF_PATH_MAX];

	/* Another cluster may have taken a stanza over while this agent was down. */
	if (directory_make(backups->dir, 0700, errmsg) != 0 ||
	    directory_clear(backups->dir, OWNER_CHECK_LINK ".*", errmsg) != 0)
		return -1;
	if (path_store(path, backups->dir, "node.conf", errmsg) != 0 ||
	    conf_write(conf, path, errmsg) != 0 ||
	    link_program(backups, "ssh", errmsg) != 0)
		return -1;
	return link_program(backups, OWNER_CHECK_LINK, errmsg);
}

/*
 * The server CA reaches a backup through the data directory, which every
 * repository and replication client gets.  So it needs an encryption of its own.
 */
static int
show_server_ca(const struct files_update *u, unsigned number, char *errmsg)
{
	char secret[REPOSITORY_SECRET_MAX], pem[PEM_MAX] = "";

	if (backups_read_secret(&u->conf, u->specs[number].secret, secret,
		errmsg) == 0)
		(void)server_ca_recode(u->server_ca.value, secret, true, pem);
	explicit_bzero(secret, sizeof(secret));
	return show(u->backups, PATH_FORMAT(SERVER_CA_SAVED, number + 1), pem,
	    errmsg);
}

static uint64_t
fingerprint(const struct backups *backups)
{
	static const char *const names[] = { "node.conf", "cluster.json", "ssh",
		OWNER_CHECK_LINK, "repository1.conf", "repository2.conf" };
	uint64_t sum = 0;

	for (size_t i = 0; i < COUNT_OF(names); i++)
		sum += fingerprint_file(PATH_JOIN(backups->dir, names[i]));
	return sum;
}

static int
check_run(void *job, char *errmsg)
{
	const struct backups *backups = job;

	return fingerprint(backups) == backups->fingerprint ?
	    0 :
	    fail(errmsg, "files in \"%s\" have changed", backups->dir);
}

static int
update_run(void *job, char *errmsg)
{
	const struct files_update *u = job;
	const bool was_whole = u->makes_directory ||
	    fingerprint(u->backups) == u->backups->fingerprint;

	if ((u->makes_directory &&
		make_directory(u->backups, &u->conf, errmsg) != 0) ||
	    show(u->backups, "cluster.json", u->cluster, errmsg) != 0)
		return -1;
	for (unsigned i = 0; i < REPOSITORIES_MAX; i++)
		if (show(u->backups, PATH_FORMAT("repository%u.conf", i + 1),
			u->repositories[i], errmsg) != 0 ||
		    (u->server_ca.value[0] != '\0' &&
			show_server_ca(u, i, errmsg) != 0))
			return -1;
	u->backups->fingerprint = was_whole ? fingerprint(u->backups) : 0;
	return 0;
}

/* ---- in the main loop ---- */

static void
update_free(struct files_update *u)
{
	unsigned i;

	for (i = 0; i < REPOSITORIES_MAX; i++) {
		if (u->repositories[i] != NULL)
			explicit_bzero(u->repositories[i],
			    strlen(u->repositories[i]));
		free(u->repositories[i]);
	}
	free(u->cluster);
}

/*
 * Schedules another attempt.  errmsg is NULL if a secret is still being
 * fetched, which is not an error.
 */
static void
try_later(struct backups *backups, const char *errmsg)
{
	if (errmsg != NULL && strcmp(errmsg, backups->files_error) != 0) {
		log_error("backup", "%s", errmsg);
		snprintf(backups->files_error, sizeof(backups->files_error),
		    "%s", errmsg);
	}
	backups->files_again = monotime_add_ms(backups->local->now, AGAIN_MS);
}

static void
note_written(struct backups *backups, unsigned number,
    const struct repository_spec *spec)
{
	const struct repository *all = backups->local->state.repositories;
	struct repository_spec *written = &backups->written[number];

	if (written->secret != 0 && written->secret != all[0].spec.secret &&
	    written->secret != all[1].spec.secret)
		backups_forget_secret(backups, written->secret);
	*written = *spec;
}

static void
update_done(void *job, const char *error)
{
	struct files_update *u = job;
	struct backups *backups = u->backups;
	unsigned i;

	local_ask_turn(backups->local, TURN_STEP);
	if (error != NULL) {
		try_later(backups, error);
		update_free(u);
		return;
	}
	backups->prepared = true;
	backups->server_ca_hash = fnv_add_text(FNV_BEGIN, u->server_ca.value);
	backups->files_error[0] = '\0';
	if (u->cluster != NULL) {
		free(backups->cluster);
		backups->cluster = u->cluster;
		u->cluster = NULL;
	}
	for (i = 0; i < REPOSITORIES_MAX; i++)
		if (u->repositories[i] != NULL)
			note_written(backups, i, &u->specs[i]);
	update_free(u);
}

static bool
is_alike(const struct repository_spec *a, const struct repository_spec *b)
{
	return strcmp(a->place, b->place) == 0 &&
	    strcmp(a->stanza, b->stanza) == 0 && a->secret == b->secret &&
	    strcmp(a->options, b->options) == 0 && a->keep_days == b->keep_days;
}

/*
 * Returns the pgBackRest configuration of a repository, or NULL after
 * scheduling another attempt.
 */
static char *
repository_text(struct backups *backups, const struct repository_spec *spec)
{
	const struct conf *conf = &backups->local->conf;
	char secret[REPOSITORY_SECRET_MAX], errmsg[ERRMSG_MAX];
	char *text;

	if (spec->place[0] == '\0')
		text = allocate_text("");
	else if (backups_read_secret(conf, spec->secret, secret, errmsg) == 0)
		text = repository_conf_text(spec, secret, conf, false, errmsg);
	else {
		backups_fetch_secret(backups, spec->secret);
		try_later(backups, NULL);
		return NULL;
	}
	explicit_bzero(secret, sizeof(secret));
	if (text == NULL)
		try_later(backups, errmsg);
	return text;
}

/* Stores the new texts of the files in u.  Returns false if no file changes. */
static bool
find_changes(struct backups *backups, struct files_update *u)
{
	const struct state *state = &backups->local->state;
	bool changed = !backups->prepared;
	unsigned i;

	u->makes_directory = !backups->prepared;
	u->cluster = json_line(cluster_json(backups->server));
	if (u->cluster == NULL)
		try_later(backups, "out of memory");
	else if (backups->cluster == NULL ||
	    strcmp(u->cluster, backups->cluster) != 0)
		changed = true;
	/*
	 * An outdated state must not bring back a repository or remove a
	 * secret.
	 */
	if (local_is_behind(backups->local))
		return changed;
	if (section_find(&state->sections, SECTION_SECRETS, SERVER_CA_ROW,
		&u->server_ca))
		changed |= backups->server_ca_hash !=
		    fnv_add_text(FNV_BEGIN, u->server_ca.value);
	for (i = 0; i < REPOSITORIES_MAX; i++) {
		u->specs[i] = state->repositories[i].spec;
		if (is_alike(&backups->written[i], &u->specs[i]))
			continue;
		u->repositories[i] = repository_text(backups, &u->specs[i]);
		if (u->repositories[i] == NULL)
			break;
		changed = true;
	}
	return changed;
}

static bool
has_all_repositories(const struct backups *backups)
{
	unsigned i;

	for (i = 0; i < REPOSITORIES_MAX; i++)
		if (!is_alike(&backups->written[i],
			&backups->local->state.repositories[i].spec))
			return false;
	return true;
}

static bool
is_due(const struct backups *backups)
{
	if (!monotime_is_never(backups->files_again))
		return !monotime_before(backups->local->now,
		    backups->files_again);
	return !backups->prepared ||
	    backups->applied != backups->local->state.applied ||
	    backups->origins_version != backups->server->origins.version ||
	    (!has_all_repositories(backups) &&
		!local_is_behind(backups->local));
}

static void
follow_paths(struct backups *backups)
{
	const struct conf *conf = &backups->local->conf;

	if (backups->writing.busy ||
	    (strcmp(backups->data_dir, conf->data_dir) == 0 &&
		strcmp(backups->bin_dir, conf->bin_dir) == 0 &&
		strcmp(backups->node, conf->node) == 0))
		return;
	memcpy(backups->node, conf->node, sizeof(backups->node));
	memcpy(backups->data_dir, conf->data_dir, sizeof(backups->data_dir));
	memcpy(backups->bin_dir, conf->bin_dir, sizeof(backups->bin_dir));
	memset(backups->written, 0, sizeof(backups->written));
	backups->prepared = false;
}

static void
check_done(void *job, const char *error)
{
	struct backups *backups = job;

	if (error == NULL || backups->writing.busy)
		return;
	log_info("backup", "%s; writing them again", error);
	memset(backups->written, 0, sizeof(backups->written));
	backups->prepared = false;
}

static void
begin_update(struct backups *backups)
{
	struct files_update u = { .backups = backups,
		.conf = backups->local->conf };

	backups->applied = backups->local->state.applied;
	backups->origins_version = backups->server->origins.version;
	backups->files_again = monotime_never();
	if (find_changes(backups, &u))
		background_start(backups->local->loop, &backups->writing,
		    WORKERS_RUN, update_run, update_done, &u, sizeof(u));
	else
		update_free(&u);
}

bool
backups_files_follow(struct backups *backups)
{
	follow_paths(backups);
	if (!backups->writing.busy && is_due(backups))
		begin_update(backups);
	if (!backups->writing.busy && backups->prepared &&
	    background_is_due(&backups->checking, backups->local->now,
		CHECK_EVERY_MS))
		(void)background_try(backups->local->loop, &backups->checking,
		    WORKERS_RUN, check_run, check_done, backups, 0);
	return !backups->writing.busy;
}

bool
backups_files_are_complete(const struct backups *backups)
{
	return monotime_is_never(backups->files_again);
}

int
backups_prepare(struct backups *backups, const char *argv[2], char *errmsg)
{
	argv[0] = backups->program;
	argv[1] = backups->dir;
	if (backups->prepared)
		return 0;
	if (backups->files_error[0] != '\0')
		return fail(errmsg, "%s", backups->files_error);
	return fail(errmsg,
	    "the files in \"%s\" have not been written yet, so "
	    "pgBackRest cannot run",
	    backups->dir);
}
