/*
 * backups_files.c - RUN_DIR/backup: what failover-backup and pgBackRest have to
 * know of this node and of the cluster.
 *
 * Written only when it changes, and without a wait for the disk.  Whoever is no
 * member in cluster.json is not let in.
 */
#include "backups_internal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fail.h"
#include "json_text.h"
#include "log.h"
#include "postgres_file.h"

#define AGAIN_MS	300

static json_t *
members_json(const struct state *state)
{
	char keys[2][2 * KEY_HASH_LEN + 1];
	const struct member *member;
	json_t *members = json_object();
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		member = &state->members[i];
		tls_hash_format(member->key_hash, keys[0]);
		tls_hash_format(member->next_key, keys[1]);
		json_object_set_new(members, member->name, json_pack(
		    "{s:o,s:s,s:s,s:b}", "address", control_text(member->address),
		    "key", keys[0], "next_key", keys[1], "data",
		    member->has_data && member->phase == MEMBER_READY));
	}
	return members;
}

static json_t *
settings_json(const struct settings *settings)
{
	json_t *object = json_object();
	char text[SETTING_TEXT_MAX];
	struct setting_info info;
	unsigned i;

	for (i = 0; settings_info(i, &info); i++)
		if (settings_value(settings, i) != info.def)
			json_object_set_new(object, info.name, json_string(
			    settings_format(info.name, settings_value(settings,
			    i), text)));
	return object;
}

static json_t *
ledger_json(const struct state *state)
{
	json_t *ledger = json_array();
	const struct reign *reign;
	char lsn[LSN_TEXT_MAX];
	uint32_t i;

	for (i = 0; i < state->reign_count; i++) {
		reign = &state->reigns[i];
		if (reign->opened)
			json_array_append_new(ledger, json_pack(
			    "{s:I,s:I,s:s,s:s,s:s,s:I}", "epoch",
			    (json_int_t)reign->epoch, "timeline",
			    (json_int_t)reign->timeline, "lsn",
			    lsn_format(reign->begin_lsn, lsn), "primary",
			    reign->name, "cause", record_cause(
			    reign->record.cause), "time_us",
			    (json_int_t)reign->record.begun_us));
	}
	return ledger;
}

static json_t *
cluster_json(const struct state *state)
{
	const struct reign *reign = state_reign(state);
	char identifier[24];

	snprintf(identifier, sizeof(identifier), "%" PRIu64,
	    state->system_identifier);
	return json_pack("{s:s,s:s,s:I,s:I,s:s,s:o,s:o,s:o}", "cluster",
	    state->cluster, "system_identifier", identifier, "major",
	    (json_int_t)state->pg_major, "segment_bytes",
	    (json_int_t)state->archived.segment_bytes, "primary",
	    state_phase(state) == REIGN_OPEN ? reign->name : "", "members",
	    members_json(state), "settings", settings_json(&state->settings),
	    "ledger", ledger_json(state));
}

static int
show(const struct backups *backups, const char *name, const char *text,
    char *errmsg)
{
	char path[CONF_PATH_MAX];

	return postgres_path(path, backups->dir, name, errmsg) != 0 ? -1 :
	    postgres_file_show(path, text, 0600, errmsg);
}

/* The configuration as it is in force: its file may be wrong by now. */
static int
make_directory(const struct backups *backups, char *errmsg)
{
	char path[CONF_PATH_MAX], fresh[CONF_PATH_MAX];

	if (mkdir(backups->dir, 0700) != 0 && errno != EEXIST)
		return fail(errmsg, "could not create directory \"%s\": %s",
		    backups->dir, strerror(errno));
	if (postgres_path(path, backups->dir, "node.conf", errmsg) != 0 ||
	    conf_write(&backups->local->conf, path, errmsg) != 0 ||
	    postgres_path(path, backups->dir, "ssh", errmsg) != 0 ||
	    postgres_path(fresh, backups->dir, "ssh.new", errmsg) != 0)
		return -1;
	(void)unlink(fresh);
	if (symlink(backups->program, fresh) != 0 || rename(fresh, path) != 0)
		return fail(errmsg, "could not make the link \"%s\": %s", path,
		    strerror(errno));
	return 0;
}

int
backups_prepare(struct backups *backups, const char *argv[2], char *errmsg)
{
	char *text;

	argv[0] = backups->program;
	argv[1] = backups->dir;
	if (!backups->prepared && make_directory(backups, errmsg) != 0)
		return -1;
	backups->prepared = true;
	text = json_line(cluster_json(&backups->local->state));
	if (text == NULL)
		return fail(errmsg, "out of memory");
	if ((backups->cluster == NULL || strcmp(text, backups->cluster) != 0) &&
	    show(backups, "cluster.json", text, errmsg) != 0) {
		free(text);
		return -1;
	}
	free(backups->cluster);
	backups->cluster = text;
	return 0;
}

/* ---- a file for each repository ---- */

static bool
is_alike(const struct repository_spec *a, const struct repository_spec *b)
{
	return strcmp(a->place, b->place) == 0 &&
	    strcmp(a->stanza, b->stanza) == 0 && a->secret == b->secret &&
	    strcmp(a->options, b->options) == 0 && a->keep_days == b->keep_days;
}

static int
write_conf(struct backups *backups, const struct repository_spec *spec,
    const char *name, char *errmsg)
{
	const struct conf *conf = &backups->local->conf;
	char secret[REPOSITORY_SECRET_MAX], *text;
	int result;

	if (spec->place[0] == '\0')
		return show(backups, name, "", errmsg);
	if (backups_read_secret(conf, spec->secret, secret, errmsg) != 0) {
		backups_fetch_secret(backups, spec->secret);
		return 1;
	}
	text = repository_conf_text(spec, secret, conf, false, errmsg);
	result = text != NULL ? show(backups, name, text, errmsg) : -1;
	explicit_bzero(secret, sizeof(secret));
	free(text);
	return result;
}

/* 1: a secret is being fetched. */
static int
follow(struct backups *backups, char *errmsg)
{
	const struct repository *all = backups->local->state.repositories;
	struct repository_spec *written;
	const char *argv[2];
	char name[32];
	unsigned i;
	int result = backups_prepare(backups, argv, errmsg);

	for (i = 0; i < REPOSITORIES_MAX && result == 0; i++) {
		written = &backups->written[i];
		if (is_alike(written, &all[i].spec))
			continue;
		snprintf(name, sizeof(name), "repository%u.conf", i + 1);
		result = write_conf(backups, &all[i].spec, name, errmsg);
		if (result != 0)
			break;
		if (written->secret != all[0].spec.secret &&
		    written->secret != all[1].spec.secret)
			backups_forget_secret(&backups->local->conf,
			    written->secret);
		*written = all[i].spec;
	}
	return result;
}

bool
backups_files_turn(struct backups *backups)
{
	const struct local *local = backups->local;
	const bool failed = !monotime_is_never(backups->files_again);
	char errmsg[ERRMSG_MAX];
	int result;

	if (!failed && backups->applied == local->state.applied)
		return true;
	if (failed && monotime_before(local->now, backups->files_again))
		return false;
	backups->applied = local->state.applied;
	result = follow(backups, errmsg);
	if (result < 0 && !failed)
		log_error("backup", "%s", errmsg);
	backups->files_again = result == 0 ? monotime_never() :
	    monotime_add_ms(local->now, AGAIN_MS);
	return result == 0;
}
