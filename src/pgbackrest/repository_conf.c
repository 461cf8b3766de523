/*
 * repository_conf.c - generates the pgBackRest configuration for one
 * repository, and converts the description of a repository to and from JSON.
 *
 * This code must never let a value contain a newline, and never accept an
 * option with which pgBackRest would push WAL files that bypass the archive
 * gate.
 */
#include "pgbackrest/repository_conf.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/text_buffer.h"

#define KEEP_DAYS_MAX 36500

/* The stored secrets are in this order, so add new names only at the end. */
static const char *const secret_names[] = { REPOSITORY_KEY, "s3-key",
	"s3-key-secret", "s3-token", "azure-key", "sftp-private-key-passphrase",
	"s3-sse-customer-key" };
/* Name prefixes of the allowed options that get "repo1-" in pgBackRest. */
static const char *const own_options[] = { "s3-", "azure-", "gcs-", "sftp-",
	"storage-", "retention-", "bundle", "block", "hardlink", "symlink",
	"host-port", "host-user" };
/* Allowed options that are not specific to a repository. */
static const char *const global_options[] = { "archive-timeout", "buffer-size",
	"cmd-ssh", "compress-level", "compress-level-network", "compress-type",
	"db-timeout", "io-timeout", "process-max", "protocol-timeout",
	"archive-copy", "exclude", "expire-auto", "manifest-save-threshold",
	"neutral-umask", "resume", "sck-keep-alive", "tcp-keep-alive-count",
	"tcp-keep-alive-idle", "tcp-keep-alive-interval" };
static const char *const list_options[] = { "exclude", "sftp-known-host",
	"storage-tag" };

static bool
has_control(const char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text < ' ')
			return true;
	return false;
}

/* ---- the secret ---- */

const char *
repository_secret_name(unsigned number)
{
	return number < COUNT_OF(secret_names) ? secret_names[number] : NULL;
}

bool
repository_is_secret(const char *option)
{
	return text_is_among(option, secret_names, COUNT_OF(secret_names));
}

/*
 * Returns the length of the line at *text, and advances *text to the next line.
 */
static int
next_line(const char **text)
{
	const size_t len = strcspn(*text, "\n");

	*text += len + ((*text)[len] == '\n');
	return (int)len;
}

int
repository_secret_merge(char secret[REPOSITORY_SECRET_MAX],
    const json_t *values, char *errmsg)
{
	char merged[REPOSITORY_SECRET_MAX];
	const char *old = secret, *line, *value;
	size_t i, len = 0;
	int line_len;

	for (i = 0; i < COUNT_OF(secret_names) && len < sizeof(merged); i++) {
		line = old;
		line_len = next_line(&old);
		value = json_string_value(json_object_get(values,
		    secret_names[i]));
		if (value != NULL && has_control(value))
			return fail(errmsg, "%s contains a control character",
			    secret_names[i]);
		len += (size_t)snprintf(merged + len, sizeof(merged) - len,
		    "%.*s\n", value != NULL ? (int)strlen(value) : line_len,
		    value != NULL ? value : line);
	}
	if (len >= sizeof(merged))
		return fail(errmsg,
		    "the key and the credentials are longer than %d bytes",
		    REPOSITORY_SECRET_MAX - 1);
	memcpy(secret, merged, len + 1);
	explicit_bzero(merged, sizeof(merged));
	return 0;
}

/* ---- JSON ---- */

bool
repository_is_option(const char *option)
{
	if (option[strspn(option, "abcdefghijklmnopqrstuvwxyz0123456789-")] !=
		'\0' ||
	    repository_is_secret(option))
		return false;
	if (text_starts_with_any(option, own_options, COUNT_OF(own_options)))
		return true;
	return strcmp(option, "type") == 0 ||
	    repository_is_global_option(option);
}

bool
repository_is_global_option(const char *option)
{
	return text_is_among(option, global_options, COUNT_OF(global_options));
}

bool
repository_is_list_option(const char *option)
{
	return text_is_among(option, list_options, COUNT_OF(list_options));
}

void
repository_add_option(json_t *options, const char *name, const char *value)
{
	json_t *old = json_object_get(options, name);

	if (old == NULL || !repository_is_list_option(name))
		json_object_set_new(options, name, control_text(value));
	else if (json_is_array(old))
		json_array_append_new(old, control_text(value));
	else
		json_object_set_new(options, name,
		    json_pack("[O,o]", old, control_text(value)));
}

/*
 * Returns the value of an option at the given index, or NULL after the last
 * value.
 */
static const json_t *
value_at(const char *name, const json_t *values, size_t number)
{
	if (json_is_array(values) && repository_is_list_option(name))
		return json_array_get(values, number);
	return number == 0 ? values : NULL;
}

static json_t *
options_json(const char *options)
{
	char line[OPTIONS_MAX_LEN + 1], *value;
	json_t *object = json_object();
	const char *at;

	while (*options != '\0') {
		at = options;
		snprintf(line, sizeof(line), "%.*s", next_line(&options), at);
		value = strchr(line, '=');
		if (value == NULL)
			continue;
		*value++ = '\0';
		repository_add_option(object, line, value);
	}
	return object;
}

json_t *
repository_spec_json(const struct repository_spec *spec)
{
	char times[3][SCHEDULE_TEXT_MAX], mark[20];

	snprintf(mark, sizeof(mark), "%016" PRIx64, spec->secret);
	return json_pack("{s:o,s:o,s:o,s:s,s:I,s:s,s:s,s:s,s:o,s:o}", "place",
	    control_text(spec->place), "stanza", control_text(spec->stanza),
	    "options", options_json(spec->options), "mark", mark, "keep_days",
	    (json_int_t)spec->keep_days, "full",
	    schedule_format(spec->full, times[0]), "incremental",
	    schedule_format(spec->incremental, times[1]), "test",
	    schedule_format(spec->test, times[2]), "query",
	    control_text(spec->query), "database",
	    control_text(spec->database));
}

static int
read_text(const json_t *object, const char *key, char *text, size_t size,
    char *errmsg)
{
	if ((size_t)snprintf(text, size, "%s", json_text(object, key)) < size)
		return 0;
	return fail(errmsg, "the %s is longer than %zu bytes", key, size - 1);
}

static int
read_schedule(const json_t *object, const char *key, struct schedule *schedule,
    char *errmsg)
{
	const char *text = json_text(object, key);

	if (text[0] == '\0' || schedule_parse(text, schedule) == 0)
		return 0;
	return fail(errmsg,
	    "--%s takes a time such as \"02:00\", \"sun 02:00\" or \"mon,thu "
	    "23:30\", or \"off\", not \"%.100s\"",
	    key, text);
}

static int
append_option(char text[OPTIONS_MAX_LEN + 1], const char *name,
    const json_t *values, char *errmsg)
{
	const json_t *value;

	for (size_t i = 0; (value = value_at(name, values, i)) != NULL; i++) {
		if (json_string_length(value) == 0 ||
		    has_control(json_string_value(value)))
			return fail(errmsg,
			    "option %s requires a non-empty value on a single "
			    "line",
			    name);
		if (!text_append(text, OPTIONS_MAX_LEN + 1, "%s=%s\n", name,
			json_string_value(value)))
			return fail(errmsg,
			    "the options are longer than %d bytes in total; "
			    "remove some with --option NAME=",
			    OPTIONS_MAX_LEN);
	}
	return 0;
}

static int
check_type(const char *type, const struct repository_location *place,
    char *errmsg)
{
	if (type[0] == '\0' || strcmp(type, place->type) == 0 ||
	    (place->kind != LOCATION_STORE &&
		(strcmp(type, "cifs") == 0 || strcmp(type, "posix") == 0)))
		return 0;
	return fail(errmsg,
	    "option \"type\" can only be cifs or posix, and applies only to a "
	    "directory; specify an object store as a URL such as "
	    "s3://bucket/path");
}

static int
read_options(json_t *options, char text[OPTIONS_MAX_LEN + 1], char *errmsg)
{
	const char *name;
	json_t *value;

	json_object_foreach(options, name, value) {
		if (repository_is_secret(name))
			return fail(errmsg,
			    "%s is a secret; pass it in a file with "
			    "--credentials or --key-file",
			    name);
		if (!repository_is_option(name))
			return fail(errmsg,
			    "\"%.100s\" is not a supported option; "
			    "failover-backup(7) lists the supported ones",
			    name);
		if (append_option(text, name, value, errmsg) != 0)
			return -1;
	}
	return 0;
}

int
repository_spec_read(const json_t *object, struct repository_spec *spec,
    char *errmsg)
{
	const json_int_t days = json_number_of(object, "keep_days");
	struct repository_location place;

	memset(spec, 0, sizeof(*spec));
	if (repository_parse_location(json_text(object, "place"), &place,
		errmsg) != 0)
		return -1;
	snprintf(spec->place, sizeof(spec->place), "%s",
	    json_text(object, "place"));
	if (read_text(object, "stanza", spec->stanza, sizeof(spec->stanza),
		errmsg) != 0 ||
	    read_text(object, "query", spec->query, sizeof(spec->query),
		errmsg) != 0 ||
	    read_text(object, "database", spec->database,
		sizeof(spec->database), errmsg) != 0 ||
	    read_schedule(object, "full", &spec->full, errmsg) != 0 ||
	    read_schedule(object, "incremental", &spec->incremental, errmsg) !=
		0 ||
	    read_schedule(object, "test", &spec->test, errmsg) != 0 ||
	    read_options(json_object_get(object, "options"), spec->options,
		errmsg) != 0 ||
	    check_type(json_text(json_object_get(object, "options"), "type"),
		&place, errmsg) != 0)
		return -1;
	if (spec->stanza[0] != '\0' && !repository_is_stanza(spec->stanza))
		return fail(errmsg,
		    "invalid stanza name \"%s\": use letters, digits, \"-\", "
		    "\"_\" and \".\"",
		    spec->stanza);
	if (days < 0 || days > KEEP_DAYS_MAX)
		return fail(errmsg,
		    "the backup retention must be between 1 and %d days",
		    KEEP_DAYS_MAX);
	spec->keep_days = (uint32_t)days;
	spec->secret = strtoull(json_text(object, "mark"), NULL, 16);
	return 0;
}

/* ---- the configuration ---- */

static void
by_default(json_t *options, const char *name, const char *value)
{
	if (json_object_get(options, name) == NULL)
		json_object_set_new(options, name, json_string(value));
}

static void
add_s3(json_t *options)
{
	const char *endpoint = json_text(options, "s3-endpoint");
	char amazon[128];

	by_default(options, "s3-region", "us-east-1");
	/* Few S3 providers besides Amazon have a DNS name for each bucket. */
	if (endpoint[0] != '\0' && strstr(endpoint, "amazonaws.com") == NULL)
		by_default(options, "s3-uri-style", "path");
	snprintf(amazon, sizeof(amazon), "s3.%.60s.amazonaws.com",
	    json_text(options, "s3-region"));
	by_default(options, "s3-endpoint", amazon);
}

/* Splits "user@host" into a host option and a user option. */
static void
add_host(json_t *options, const char *host_name, const char *user_name,
    const char *text)
{
	const char *at = strchr(text, '@');

	by_default(options, host_name, at != NULL ? at + 1 : text);
	if (at != NULL)
		json_object_set_new(options, user_name,
		    json_stringn(text, (size_t)(at - text)));
	by_default(options, user_name, "postgres");
}

static void
add_place(json_t *options, const struct repository_location *place,
    const char *node)
{
	char name[32];

	by_default(options, "path", place->path);
	if (place->kind == LOCATION_HOST && strcmp(place->host, node) != 0)
		add_host(options, "host", "host-user", place->host);
	else {
		json_object_del(options, "host-user");
		json_object_del(options, "host-port");
	}
	if (place->kind != LOCATION_STORE)
		return;
	by_default(options, "type", place->type);
	snprintf(name, sizeof(name), "%s-%s", place->type,
	    strcmp(place->type, "azure") == 0 ? "container" : "bucket");
	if (strcmp(place->type, "sftp") == 0)
		add_host(options, "sftp-host", "sftp-host-user", place->host);
	else
		by_default(options, name, place->host);
	if (strcmp(place->type, "s3") == 0)
		add_s3(options);
}

json_t *
repository_defaults(const json_t *options)
{
	json_t *defaults = json_object();

	if (json_object_get(options, "compress-type") == NULL)
		by_default(defaults, "compress-type", "zst");
	if (json_object_get(options, "process-max") == NULL)
		by_default(defaults, "process-max", "2");
	if (json_object_get(options, "hardlink") == NULL &&
	    json_object_get(options, "bundle") == NULL)
		by_default(defaults, "bundle", "y");
	return defaults;
}

static void
add_rest(json_t *options, const struct repository_spec *spec,
    const char *secret)
{
	const char *line;
	char days[16];
	size_t i;
	int len;

	for (i = 0; i < COUNT_OF(secret_names); i++) {
		line = secret;
		len = next_line(&secret);
		if (len > 0)
			json_object_set_new(options, secret_names[i],
			    json_stringn(line, (size_t)len));
	}
	if (json_object_get(options, REPOSITORY_KEY) != NULL)
		by_default(options, "cipher-type", "aes-256-cbc");
	json_object_update_new(options, repository_defaults(options));
	if (spec->keep_days == 0)
		return;
	snprintf(days, sizeof(days), "%" PRIu32, spec->keep_days);
	json_object_set_new(options, "retention-full", json_string(days));
	json_object_set_new(options, "retention-full-type",
	    json_string("time"));
}

/*
 * Hashes a repository location for the lock path.  Two repositories share a
 * stanza name, but each needs its own lock.
 */
static uint32_t
hash_of(const char *text)
{
	uint32_t hash = 0;

	for (; *text != '\0'; text++)
		hash = hash * 31U + (unsigned char)*text;
	return hash;
}

static void
put_conf(struct text_buffer *out, json_t *options,
    const struct repository_spec *spec, const struct conf *conf)
{
	const char *name;
	json_t *value;

	text_add(out,
	    "# Written by failoverd; edits are lost.\n"
	    "[global]\n"
	    "lock-path=%s/" REPOSITORY_DIRECTORY "/lock-%08" PRIx32
	    "\n"
	    "log-level-console=off\n"
	    "log-level-file=off\n"
	    "log-level-stderr=warn\n"
	    "log-timestamp=n\n"
	    "archive-mode-check=n\n",
	    conf->run_dir, hash_of(spec->place));
	json_object_foreach(options, name, value)
		for (size_t i = 0; value_at(name, value, i) != NULL; i++)
			text_add(out, "%s%s=%s\n",
			    repository_is_global_option(name) ? "" : "repo1-",
			    name, json_string_value(value_at(name, value, i)));
	if (conf->has_postgresql && spec->stanza[0] != '\0')
		text_add(out, "\n[%s]\npg1-path=%s\n", spec->stanza,
		    conf->data_dir);
}

char *
repository_conf_text(const struct repository_spec *spec, const char *secret,
    const struct conf *conf, bool by_ssh, char *errmsg)
{
	struct repository_location place;
	json_auto_t *options = NULL;
	struct text_buffer out = { 0 };

	if (repository_parse_location(spec->place, &place, errmsg) != 0)
		return NULL;
	options = options_json(spec->options);
	add_place(options, &place, by_ssh ? "" : conf->node);
	add_rest(options, spec, secret);
	if (!by_ssh)
		json_object_set_new(options, "cmd-ssh",
		    json_string(PATH_JOIN(conf->run_dir,
			REPOSITORY_DIRECTORY "/ssh")));
	put_conf(&out, options, spec, conf);
	return text_finish(&out, errmsg);
}
