/*
 * pgbackrest_adopt.c - converts a pgBackRest configuration into the description
 * of one repository.
 *
 * failoverd runs all pgBackRest commands with the same options, namely those
 * that applied to "pgbackrest backup".  Every configuration line must appear in
 * the report, but no secret may appear there.
 */
#include "pgbackrest/pgbackrest_adopt.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/text_lines.h"
#include "pgbackrest/repository_conf.h"
#include "pgbackrest_replaced.h"

#define KEPT	   "kept"
#define TRANSLATED "translated"
#define NOT_KEPT   "not kept"

struct repo_adoption {
	const struct pgbackrest_conf *conf;
	const char *stanza;
	unsigned repo;
	/* command whose retention options are adopted: "backup" or "expire" */
	const char *retention_command;
	json_t *options, *secrets, *warnings;
};

static const struct object_store {
	const char *type, *prefix, *location_option;
} stores[] = {
	{ "azure", "azure-", "azure-container" },
	{ "gcs", "gcs-", "gcs-bucket" },
	{ "s3", "s3-", "s3-bucket" },
	{ "sftp", "sftp-", "sftp-host" },
};

static bool
equals(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* ---- the values in effect ---- */

/*
 * Finds the option that applies to backups.  Repository options fall back to
 * the archive-push sections, because a database host may configure its
 * repository only for that command.
 */
static const struct pgbackrest_option *
find(const struct repo_adoption *a, unsigned repo, const char *name)
{
	const bool retention = text_starts(name, "retention-");
	const struct pgbackrest_option *found = pgbackrest_conf_find(a->conf,
	    a->stanza, retention ? a->retention_command : "backup", repo, name);

	if (found != NULL || repo == 0 || retention)
		return found;
	return pgbackrest_conf_find(a->conf, a->stanza, "archive-push", repo,
	    name);
}

static const char *
value_of(const struct repo_adoption *a, unsigned repo, const char *name)
{
	const struct pgbackrest_option *found = find(a, repo, name);

	return found != NULL ? found->value : "";
}

static const struct object_store *
store_of(const struct repo_adoption *a, unsigned repo)
{
	for (size_t i = 0; i < COUNT_OF(stores); i++)
		if (equals(value_of(a, repo, "type"), stores[i].type))
			return &stores[i];
	return NULL;
}

static json_t *
location_of(const struct repo_adoption *a, unsigned repo)
{
	const struct object_store *store = store_of(a, repo);
	const char *path = value_of(a, repo, "path");
	const char *host = value_of(a, repo, "host");

	if (path[0] == '\0')
		path = "/var/lib/pgbackrest";
	if (store != NULL)
		return json_sprintf("%s://%s%s", store->type,
		    value_of(a, repo, store->location_option), path);
	return json_sprintf("%s%s%s", host, host[0] != '\0' ? ":" : "", path);
}

static bool
is_encrypted(const struct repo_adoption *a)
{
	return equals(value_of(a, a->repo, "cipher-type"), "aes-256-cbc");
}

static bool
is_for_stanza(const struct repo_adoption *a, const struct pgbackrest_option *o)
{
	return equals(o->stanza, "global") || equals(o->stanza, a->stanza);
}

/* ---- choosing the stanza, repository and retention ---- */

static int
choose_stanza(struct repo_adoption *a, char *errmsg)
{
	json_t *stanzas = a->conf->stanzas;
	char names[ERRMSG_MAX / 2];

	json_join(stanzas, ", ", names, sizeof(names));
	if (a->stanza[0] != '\0')
		return 0;
	if (json_object_size(stanzas) == 0)
		return fail(errmsg,
		    "the configuration has no stanza section; specify the "
		    "stanza with --stanza");
	if (json_object_size(stanzas) > 1)
		return fail(errmsg,
		    "the configuration has several stanzas (%s); choose one "
		    "with --stanza",
		    names);
	a->stanza = json_object_iter_key(json_object_iter(stanzas));
	return 0;
}

/*
 * Compares two repository locations.  Returns 2 if they are the same, 1 if they
 * are the same directory under different host names, and otherwise 0.
 */
static int
compare_locations(const char *one, const char *other)
{
	char errmsg[ERRMSG_MAX];
	struct repository_location a, b;

	if (repository_parse_location(one, &a, errmsg) != 0 ||
	    repository_parse_location(other, &b, errmsg) != 0 ||
	    !equals(a.type, b.type) || !equals(a.path, b.path))
		return 0;
	return strcasecmp(a.host, b.host) == 0 ? 2 : a.kind != LOCATION_STORE;
}

/*
 * Chooses the repository to adopt.  Prefers the requested location, then a
 * repository that the cluster does not have yet, then the lowest number.
 * Returns the locations of the other repositories.
 */
static json_t *
choose_repo(struct repo_adoption *a, const struct pgbackrest_choice *choice)
{
	json_t *others = json_object();
	char name[16];
	int best = -1;

	for (size_t i = 0; i < a->conf->count; i++) {
		const struct pgbackrest_option *o = &a->conf->options[i];
		int score;

		if (o->repo == 0 || !is_for_stanza(a, o))
			continue;
		snprintf(name, sizeof(name), "repo%u", o->repo);
		json_object_set_new(others, name, location_of(a, o->repo));
		score = 3 *
			compare_locations(json_text(others, name),
			    choice->place) +
		    2 -
		    compare_locations(json_text(others, name), choice->taken);
		if (score > best || (score == best && o->repo < a->repo)) {
			best = score;
			a->repo = o->repo;
		}
	}
	snprintf(name, sizeof(name), "repo%u", a->repo);
	json_object_del(others, name);
	return others;
}

/*
 * All retention options come from one command.  A mixture could combine the
 * count of one section with retention-full-type=time of another.
 */
static void
choose_retention(struct repo_adoption *a)
{
	if ((find(a, a->repo, "retention-full") == NULL ||
		equals(value_of(a, 0, "expire-auto"), "n")) &&
	    pgbackrest_conf_find(a->conf, a->stanza, "expire", a->repo,
		"retention-full") != NULL)
		a->retention_command = "expire";
}

/* ---- adopting one option ---- */

static bool set_outcome(json_t *entry, const char *outcome, const char *format,
    ...) __attribute__((format(printf, 3, 4)));

/*
 * Records the outcome for an option.  Always returns true, for the convenience
 * of callers that return whether they have handled the option.
 */
static bool
set_outcome(json_t *entry, const char *outcome, const char *format, ...)
{
	char note[ERRMSG_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(note, sizeof(note), format, args);
	va_end(args);
	json_object_set_new(entry, "outcome", json_string(outcome));
	json_object_set_new(entry, "note", control_text(note));
	return true;
}

static bool
is_adoptable(const struct pgbackrest_option *o)
{
	if (o->repo == 0)
		return repository_is_global_option(o->name) ||
		    equals(o->name, "compress");
	return equals(o->name, "path") || equals(o->name, "host") ||
	    equals(o->name, "cipher-type") || repository_is_secret(o->name) ||
	    (repository_is_option(o->name) &&
		!repository_is_global_option(o->name));
}

/*
 * Returns whether the value of an option must be hidden.  An unknown name may
 * be a misspelled secret, and a recovery-option such as primary_conninfo may
 * contain a password.
 */
static bool
may_be_secret(const struct pgbackrest_option *o)
{
	static const char *const words[] = { "key", "pass", "secret", "token",
		"recovery-option", "cmd" };

	for (size_t i = 0; i < COUNT_OF(words); i++)
		if (strstr(o->name, words[i]) != NULL)
			return true;
	return !is_adoptable(o) && pgbackrest_replaced(o) == NULL;
}

static json_t *
describe(const struct pgbackrest_option *o)
{
	return json_pack("{s:o,s:I,s:o,s:s,s:s*}", "file",
	    control_text(o->file), "line", (json_int_t)o->line, "section",
	    json_sprintf("%s%s%s", o->stanza, o->command[0] != '\0' ? ":" : "",
		o->command),
	    "option", o->written, "value", may_be_secret(o) ? NULL : o->value);
}

/*
 * If the option has no effect on the adopted repository, records it as not kept
 * and returns true.
 */
static bool
leave_out(const struct repo_adoption *a, const struct pgbackrest_option *o,
    json_t *entry)
{
	const struct pgbackrest_option *used;

	if (!is_for_stanza(a, o))
		return set_outcome(entry, NOT_KEPT,
		    "the option is for another "
		    "stanza");
	if (o->repo != 0 && o->repo != a->repo)
		return set_outcome(entry, NOT_KEPT,
		    "only repo%u is adopted, "
		    "and this option belongs to another repository",
		    a->repo);
	if (pgbackrest_replaced(o) != NULL)
		return set_outcome(entry, NOT_KEPT, "%s",
		    pgbackrest_replaced(o));
	if (!is_adoptable(o))
		return set_outcome(entry, NOT_KEPT,
		    "this option is unknown and has no effect; check its "
		    "spelling");
	for (size_t i = 0; i < COUNT_OF(stores); i++)
		if (text_starts(o->name, stores[i].prefix) &&
		    store_of(a, a->repo) != &stores[i])
			return set_outcome(entry, NOT_KEPT,
			    "the option has no effect without repo%u-type=%s",
			    a->repo, stores[i].type);
	if (equals(o->name, REPOSITORY_KEY) && !is_encrypted(a))
		return set_outcome(entry, NOT_KEPT,
		    "the repository is not encrypted without "
		    "repo%u-cipher-type=aes-256-cbc",
		    a->repo);
	used = find(a, o->repo, o->name);
	if (used == NULL)
		return set_outcome(entry, NOT_KEPT,
		    "the default applies, because failoverd uses one set of "
		    "options for all pgBackRest commands");
	if (equals(used->stanza, o->stanza) &&
	    equals(used->command, o->command))
		return false;
	return set_outcome(entry, NOT_KEPT,
	    "the value in [%s%s%s] applies to all commands", used->stanza,
	    used->command[0] != '\0' ? ":" : "", used->command);
}

/*
 * Checks an option for errors that pgBackRest could not detect later.  Returns
 * a description of the error, or NULL.
 */
static const char *
option_error(const struct repo_adoption *a, const struct pgbackrest_option *o)
{
	const struct object_store *store = store_of(a, a->repo);
	const char *value = o->value;

	if (value[0] == '\0')
		return "has no value";
	if (!repository_is_list_option(o->name) &&
	    !equals(value, value_of(a, o->repo, o->name)))
		return "is set twice in its section, with different values";
	if (equals(o->name, "path") && value[0] != '/')
		return "must begin with \"/\"";
	if (equals(o->name, "type") && store == NULL &&
	    !equals(value, "posix") && !equals(value, "cifs"))
		return "must be posix, cifs, s3, azure, gcs or sftp";
	if (equals(o->name, "type") && store != NULL &&
	    find(a, a->repo, store->location_option) == NULL)
		return "requires a bucket, container or host, but none is set";
	if (equals(o->name, "cipher-type") && !is_encrypted(a) &&
	    !equals(value, "none"))
		return "must be none or aes-256-cbc";
	if (equals(o->name, "compress") && !equals(value, "y") &&
	    !equals(value, "n"))
		return "must be y or n";
	return NULL;
}

/*
 * If failoverd expresses the option in another way, records the outcome and
 * returns true.
 */
static bool
translate(struct repo_adoption *a, const struct pgbackrest_option *o,
    json_t *entry)
{
	const struct object_store *store = store_of(a, a->repo);
	const char *compression = equals(o->value, "n") ? "none" : "gz";

	if (equals(o->name, "host") && store != NULL)
		return set_outcome(entry, NOT_KEPT,
		    "every data node connects directly to the object store");
	if (equals(o->name, "path") || equals(o->name, "host") ||
	    (equals(o->name, "type") && !equals(o->value, "cifs")) ||
	    (store != NULL && equals(o->name, store->location_option))) {
		json_object_set_new(entry, "kept_as", json_string("place"));
		return set_outcome(entry, KEPT, "%s", "");
	}
	if (equals(o->name, "cipher-type"))
		return set_outcome(entry, KEPT, "%s", "");
	if (!equals(o->name, "compress"))
		return false;
	if (find(a, 0, "compress-type") != NULL)
		return set_outcome(entry, NOT_KEPT,
		    "compress-type takes precedence");
	json_object_set_new(a->options, "compress-type",
	    json_string(compression));
	json_object_set_new(entry, "kept_as", json_string("compress-type"));
	return set_outcome(entry, TRANSLATED,
	    "the option becomes "
	    "compress-type=%s",
	    compression);
}

static bool
is_only_for_backup(const char *name)
{
	static const char *const prefixes[] = { "archive-copy", "block",
		"bundle", "exclude", "expire-auto", "hardlink", "manifest-",
		"resume", "retention-" };

	return text_starts_with_any(name, prefixes, COUNT_OF(prefixes));
}

static void
keep(struct repo_adoption *a, const struct pgbackrest_option *o, json_t *entry)
{
	repository_add_option(repository_is_secret(o->name) ? a->secrets :
							      a->options,
	    o->name, o->value);
	json_object_set_new(entry, "kept_as", json_string(o->name));
	if (equals(o->command, "expire"))
		set_outcome(entry, TRANSLATED,
		    "the option now applies to the expiry of old backups that "
		    "follows each backup");
	else if (o->command[0] != '\0' && !is_only_for_backup(o->name))
		set_outcome(entry, TRANSLATED,
		    "the option now applies to all commands of pgBackRest");
	else if (strstr(o->written, o->name) == NULL)
		set_outcome(entry, TRANSLATED, "the option is now called %s",
		    o->name);
	else
		set_outcome(entry, KEPT, "%s", "");
}

static int
adopt_option(struct repo_adoption *a, const struct pgbackrest_option *o,
    json_t *entry, char *errmsg)
{
	static const char literal[] =
	    "; pgBackRest treats quotes and a comment on the same line as part "
	    "of the value";
	const bool decorated = o->value[0] == '"' || o->value[0] == '\'' ||
	    o->value[text_lines_comment_offset(o->value)] != '\0';

	if (leave_out(a, o, entry))
		return 0;
	if (option_error(a, o) != NULL)
		return fail(errmsg, "line %zu of \"%s\": %s %s%s", o->line,
		    o->file, o->written, option_error(a, o),
		    decorated ? literal : "");
	if (decorated)
		json_array_append_new(a->warnings,
		    json_sprintf("check the value of %s%s", o->written,
			literal));
	if (!translate(a, o, entry))
		keep(a, o, entry);
	return 0;
}

/* ---- adopting all options ---- */

/*
 * Sets pgBackRest's default explicitly wherever failoverd's default would
 * change the meaning of the adopted options.
 */
static void
keep_defaults(struct repo_adoption *a)
{
	json_auto_t *defaults = json_object();

	if (find(a, 0, "compress-level") != NULL)
		repository_add_option(defaults, "compress-type", "gz");
	if (json_object_get(a->options, "s3-endpoint") != NULL)
		repository_add_option(defaults, "s3-uri-style", "host");
	json_object_update_missing(a->options, defaults);
}

json_t *
pgbackrest_adopt(const struct pgbackrest_conf *conf,
    const struct pgbackrest_choice *choice, json_t *spec, char *errmsg)
{
	struct repo_adoption a = { .conf = conf,
		.stanza = choice->stanza,
		.repo = 1,
		.retention_command = "backup" };
	json_t *entries, *others, *report;

	if (choose_stanza(&a, errmsg) != 0)
		return NULL;
	others = choose_repo(&a, choice);
	choose_retention(&a);
	entries = json_array();
	a.warnings = json_copy(conf->warnings);
	a.options = json_object();
	a.secrets = json_object();
	json_object_set_new(spec, "options", a.options);
	json_object_set_new(spec, "secrets", a.secrets);
	report = json_pack("{s:i,s:b,s:o,s:o,s:o}", "repo", (int)a.repo,
	    "encrypted", is_encrypted(&a), "other_repos", others, "warnings",
	    a.warnings, "options", entries);
	for (size_t i = 0; i < conf->count; i++) {
		json_array_append_new(entries, describe(&conf->options[i]));
		if (adopt_option(&a, &conf->options[i],
			json_array_get(entries, i), errmsg) != 0) {
			json_decref(report);
			return NULL;
		}
	}
	keep_defaults(&a);
	if (find(&a, a.repo, "host") != NULL)
		json_array_append_new(a.warnings,
		    json_sprintf("the pgBackRest configuration on %s was not "
				 "read; that configuration may set the "
				 "repository's path, key and retention",
			value_of(&a, a.repo, "host")));
	json_object_set_new(spec, "place", location_of(&a, a.repo));
	json_object_set_new(spec, "stanza", control_text(a.stanza));
	return report;
}

static const json_t *
kept_value(const json_t *spec, const char *name)
{
	const char *group = repository_is_secret(name) ? "secrets" : "options";

	return json_object_get(json_object_get(spec, group), name);
}

void
pgbackrest_adopt_override(json_t *report, const json_t *adopted,
    const json_t *final)
{
	const char *place = json_text(final, "place");
	const int alike = compare_locations(json_text(adopted, "place"), place);
	const json_int_t days = json_number_of(final, "keep_days");
	json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(report, "options"), i, entry) {
		const char *name = json_text(entry, "kept_as");

		if (equals(name, "place") && alike != 2)
			set_outcome(entry, alike == 1 ? TRANSLATED : NOT_KEPT,
			    "the repository is %s", place);
		else if (days != 0 && text_starts(name, "retention-full"))
			set_outcome(entry, NOT_KEPT,
			    "--keep %lldd overrides this option", days);
		else if (kept_value(adopted, name) != NULL &&
		    !json_equal(kept_value(adopted, name),
			kept_value(final, name)))
			set_outcome(entry, NOT_KEPT,
			    "the command line overrides this option");
		if (equals(json_text(entry, "outcome"), NOT_KEPT))
			json_object_del(entry, "kept_as");
	}
}
