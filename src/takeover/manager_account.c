/*
 * manager_account.c - groups the configuration keys of another manager by what
 * happens to them in an adoption.
 *
 * This code must never skip a key: a key that matches no rule is listed as not
 * kept.
 */
#include "takeover/manager_account.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "manager_config.h"
#include "manager_keys.h"
#include "takeover/patroni.h"

#define KEY_SIZE	    160
#define KEYS_PER_LINE_BYTES 240
/*
 * The list of keys must fit into one frame.  Keys beyond this limit are only
 * counted.
 */
#define KEYS_MAX_BYTES 40000

static const char *const fate_names[] = {
#define X(name, text) text,
	FATE_LIST(X)
#undef X
};

struct account {
	const struct manager_account_input *input;
	const struct key_rule *rules;
	/*
	 * for each outcome (enum fate), the keys grouped by note: {note: {key:
	 * true}}
	 */
	json_t *notes[FATE_COUNT];
	size_t bytes, unlisted;
};

void
manager_key_decide(struct manager_key *key, enum fate fate, const char *format,
    ...)
{
	key->fate = fate;
	SHORTEN_ARGUMENTS(key->note, sizeof(key->note), format);
}

void
manager_key_judge_tag(struct manager_key *key)
{
	json_t *tags = manager_member_tags(key->input->description), *tag;
	const char *name;

	json_object_foreach(tags, name, tag)
		if (strcmp(json_text(tag, "from"), key->name) == 0)
			manager_key_decide(key, FATE_TRANSLATED, "tag %s=%s",
			    name, json_text(tag, "value"));
	json_decref(tags);
}

void
manager_key_judge_programs(struct manager_key *key)
{
	const char *theirs = json_text(key->section, key->name);
	const char *ours = key->input->conf->bin_dir;

	/*
	 * failoverd finds PostgreSQL's programs in the standard package
	 * directories by itself.
	 */
	if (theirs[0] == '\0' ||
	    (ours[0] != '\0' ?
		    file_is_same(theirs, ours) :
		    fnmatch("/usr/?(lib/postgresql/*/|pgsql-*/)bin?(/)", theirs,
			FNM_EXTMATCH) == 0))
		return;
	manager_key_decide(key, FATE_NOT_KEPT,
	    "failoverd may run different PostgreSQL binaries unless "
	    "postgresql.bin_dir in failoverd.conf is \"%s\"",
	    theirs);
}

/* ---- building the list of keys ---- */

static void
record(struct account *account, const char *path, enum fate fate,
    const char *note)
{
	json_t *notes = account->notes[fate];

	if (json_object_get(notes, note) == NULL)
		json_object_set_new_nocheck(notes, note, json_object());
	json_object_set_nocheck(json_object_get(notes, note), path,
	    json_true());
}

static void
judge_key(struct manager_key *key, const struct key_rule *rule,
    enum key_place place)
{
	if (rule->pattern == NULL)
		manager_key_decide(key, FATE_NOT_KEPT, "unknown to failoverd");
	else if ((rule->place & place) == 0)
		manager_key_decide(key, FATE_NOT_KEPT,
		    "set in the %s, where Patroni itself ignores this key",
		    place == IN_FILE ? "local file" : "dynamic configuration");
	else {
		manager_key_decide(key, rule->fate, "%s", rule->note);
		if (rule->judge != NULL)
			rule->judge(key);
	}
}

static void
add_section(struct account *account, const char *prefix, json_t *section,
    enum key_place place)
{
	struct manager_key key = { .input = account->input,
		.section = section };
	const struct key_rule *rule;
	char path[KEY_SIZE];
	json_t *value;
	bool cut;

	json_object_foreach(section, key.name, value) {
		/*
		 * A null value unsets a key, except that a slot can be defined
		 * by its name alone.
		 */
		if (json_is_null(value) && strstr(prefix, "slots") == NULL)
			continue;
		cut = snprintf(path, sizeof(path), "%s%s%s", prefix,
			  prefix[0] != '\0' ? "." : "", key.name) >= KEY_SIZE;
		if (cut)
			memcpy(path + KEY_SIZE - 4, "...", 4);
		for (rule = account->rules; rule->pattern != NULL &&
		     fnmatch(rule->pattern, path, FNM_EXTMATCH) != 0;
		     rule++)
			;
		if (rule->pattern == NULL && json_is_object(value) && !cut) {
			add_section(account, path, value, place);
			continue;
		}
		key.value = value;
		judge_key(&key, rule, place);
		account->bytes += strlen(path) + 3;
		if (account->bytes > KEYS_MAX_BYTES)
			account->unlisted++;
		else
			record(account, path, key.fate, key.note);
	}
}

static void
add_file(struct account *account)
{
	const json_t *description = account->input->description;
	json_t *config = json_object_get(description, "config");
	const char *problem = json_text(description, "problem");
	const bool patroni = account->input->kind == MANAGER_PATRONI;
	char note[2 * ERRMSG_MAX];

	add_section(account, "", config, IN_FILE);
	if (config != NULL) {
		if (problem[0] != '\0')
			record(account, "recent changes to the configuration",
			    FATE_NOT_KEPT, problem);
		return;
	}
	snprintf(note, sizeof(note),
	    "these settings are unknown: %s; if this node must never be "
	    "promoted, run failoverctl set NODE no_failover=on",
	    problem[0] != '\0' ? problem :
				 "the configuration file was read by an older "
				 "version of failoverd");
	record(account,
	    patroni ? "Patroni's tags, REST port, watchdog, callbacks and "
		      "other local keys" :
		      "the priority and the other settings of repmgr.conf",
	    FATE_NOT_KEPT, note);
}

static void
add_patroni(struct account *account)
{
	const struct manager_account_input *input = account->input;
	const json_t *config = json_object_get(input->description, "config");
	json_t *dynamic = patroni_dynamic(input->conf->data_dir);

	account->rules = patroni_key_rules;
	add_file(account);
	add_section(account, "", dynamic, IN_DYNAMIC);
	if (dynamic == NULL)
		record(account, "Patroni's dynamic configuration",
		    FATE_NOT_KEPT,
		    "unknown, because failoverd could not "
		    "read " PATRONI_DYNAMIC);
	json_decref(dynamic);
	if (config == NULL)
		return;
	if (!json_flag(input->description, "live"))
		record(account, "any PATRONI_* variables", FATE_NOT_KEPT,
		    "these variables are unknown, because Patroni was not seen "
		    "running");
	if (json_object_size(json_object_get(config, "watchdog")) == 0 &&
	    input->conf->watchdog[0] == '\0' &&
	    access(PATRONI_WATCHDOG, W_OK) == 0)
		record(account, "the watchdog that Patroni uses by default",
		    FATE_NOT_KEPT,
		    "set watchdog = \"" PATRONI_WATCHDOG
		    "\" in failoverd.conf");
}

static void
add_auto_failover(struct account *account)
{
	const struct conf *conf = account->input->conf;
	char path[CONF_PATH_MAX];

	record(account,
	    "candidate-priority, replication-quorum and number-sync-standbys",
	    FATE_NOT_KEPT,
	    "these settings are stored in the pg_auto_failover monitor; use "
	    "the tags priority, no_failover and no_sync, and the setting "
	    "sync_standbys instead");
	if (manager_autoctl_file(conf->data_dir, conf->state_dir, path))
		record(account, path, FATE_NOT_KEPT,
		    "the file is renamed so that pg_autoctl cannot start");
	else
		record(account, "pg_autoctl.cfg", FATE_NOT_KEPT,
		    "the file was not found; rename it yourself, or pg_autoctl "
		    "will stop this server the next time pg_autoctl starts");
}

static void
append_entries(json_t *entries, unsigned fate, json_t *notes)
{
	const char *note, *path;
	json_t *paths, *keys, *unused;

	json_object_foreach(notes, note, paths) {
		keys = json_array();
		json_object_foreach(paths, path, unused)
			json_array_append_new(keys, control_text(path));
		json_array_append_new(entries,
		    json_pack("{s:s,s:o,s:o}", "fate", fate_names[fate], "keys",
			keys, "note", control_text(note)));
	}
}

json_t *
manager_account(const struct manager_account_input *input)
{
	struct account account = { .input = input, .rules = repmgr_key_rules };
	json_t *entries = json_array();
	char more[64];
	unsigned fate;

	for (fate = 0; fate < FATE_COUNT; fate++)
		account.notes[fate] = json_object();
	if (input->kind == MANAGER_PATRONI)
		add_patroni(&account);
	else if (input->kind == MANAGER_REPMGR)
		add_file(&account);
	else if (input->kind == MANAGER_AUTO_FAILOVER)
		add_auto_failover(&account);
	snprintf(more, sizeof(more), "%zu more keys", account.unlisted);
	if (account.unlisted > 0)
		record(&account, more, FATE_NOT_KEPT, "too many to list");
	for (fate = 0; fate < FATE_COUNT; fate++) {
		append_entries(entries, fate, account.notes[fate]);
		json_decref(account.notes[fate]);
	}
	return entries;
}

/* ---- formatting as text ---- */

/* Returns the length of a key's section prefix, such as "a.b."  in "a.b.c". */
static size_t
section_length(const char *key)
{
	const char *dot = strrchr(key, '.');

	return dot != NULL ? (size_t)(dot - key) + 1 : 0;
}

static const char *
key_at(const json_t *keys, size_t i)
{
	const char *key = json_string_value(json_array_get(keys, i));

	return key != NULL ? key : "";
}

static bool
share_section(const char *a, const char *b)
{
	return section_length(a) > 0 &&
	    section_length(a) == section_length(b) &&
	    strncmp(a, b, section_length(a)) == 0;
}

/*
 * Joins as many keys as fit on a line, starting at index i, and returns the
 * index of the next key.  Four or more keys of one section are written as
 * "section.{a, b, c, d}".
 */
static size_t
join_keys(const json_t *keys, size_t i, char text[ERRMSG_MAX])
{
	bool in_braces = false;
	size_t len = 0;

	for (; i < json_array_size(keys) && len < KEYS_PER_LINE_BYTES; i++) {
		const char *key = key_at(keys, i);
		const size_t section = section_length(key);
		const bool opens = !in_braces &&
		    share_section(key, key_at(keys, i + 1)) &&
		    share_section(key, key_at(keys, i + 3));

		len += (size_t)snprintf(text + len, ERRMSG_MAX - len,
		    "%s%.*s%s%s", len > 0 ? ", " : "",
		    in_braces ? 0 : (int)section, key, opens ? "{" : "",
		    key + section);
		in_braces = in_braces || opens;
		if (in_braces && len + 1 < ERRMSG_MAX &&
		    (len + 1 >= KEYS_PER_LINE_BYTES ||
			!share_section(key, key_at(keys, i + 1)))) {
			memcpy(text + len++, "}", 2);
			in_braces = false;
		}
	}
	return i;
}

json_t *
manager_account_lines(const json_t *entry)
{
	const json_t *keys = json_object_get(entry, "keys");
	char joined[ERRMSG_MAX], line[4 * ERRMSG_MAX];
	json_t *lines = json_array();
	size_t i = 0;

	while (i < json_array_size(keys)) {
		i = join_keys(keys, i, joined);
		snprintf(line, sizeof(line), "%s: %s (%s)",
		    json_text(entry, "fate"), joined,
		    json_array_size(lines) > 0 ? "likewise" :
						 json_text(entry, "note"));
		json_array_append_new(lines, json_message(line));
	}
	return lines;
}

void
manager_account_report(const struct manager *manager, const struct conf *conf,
    const struct settings *settings, struct findings *findings)
{
	json_auto_t *description = manager_describe(conf->data_dir, manager);
	json_auto_t *entries = manager_account(&(struct manager_account_input){
	    manager->is.kind, description, conf, settings });
	json_t *entry, *line;
	size_t i, j;

	if (json_text(description, "source")[0] != '\0')
		finding_note(findings,
		    "the configuration of %s was read from %s",
		    manager_name(manager->is.kind),
		    json_text(description, "source"));
	json_array_foreach(entries, i, entry) {
		const bool is_lost = strcmp(json_text(entry, "fate"),
					 fate_names[FATE_NOT_KEPT]) == 0;
		struct finding finding = { .level = is_lost ? "warn" : "note",
			.is_not_kept = is_lost };
		json_auto_t *lines = manager_account_lines(entry);

		json_array_foreach(lines, j, line) {
			finding.text = json_string_value(line);
			finding_put(findings, finding);
		}
	}
}
