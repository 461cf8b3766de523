/*
 * backup_options.c - reads the options, credentials and encryption key that
 * give access to a repository.
 *
 * Secrets come from files or from the terminal, never from the command line.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "backup_cli.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/secret_file.h"
#include "lib/text_lines.h"
#include "pgbackrest/credentials_file.h"
#include "pgbackrest/pgbackrest_conf.h"
#include "pgbackrest/repository_conf.h"

#define NAME_SIZE 96

static int
refuse(struct answer *answer, const char *path, const char *why)
{
	answer_set(answer, EXIT_USAGE_ERROR, NULL, "\"%s\" %s", path, why);
	return -1;
}

/*
 * Splits "repo1-S3_Key = x" into the name "s3-key" and the returned value "x".
 * Returns NULL if the line is not an assignment.
 */
static const char *
split(const char *line, char name[NAME_SIZE])
{
	static const char *const before[] = { "export ", "repo1-", "repo-" };
	const char *value = strchr(line, '=');
	size_t i, len = 0;

	if (value == NULL || strchr("#;", line[0]) != NULL)
		return NULL;
	for (i = 0; i < sizeof(before) / sizeof(before[0]); i++)
		if (text_starts(line, before[i]))
			line += strlen(before[i]);
	for (; line < value && len + 1 < NAME_SIZE; line++)
		if (!isspace((unsigned char)*line))
			name[len++] = (char)(*line == '_' ?
				'-' :
				tolower((unsigned char)*line));
	name[len] = '\0';
	return value + 1 + strspn(value + 1, " \t");
}

/* ---- secrets ---- */

static bool
is_s3(const json_t *spec)
{
	return text_starts(json_text(spec, "place"), "s3://");
}

static bool
has_stored_secret(const json_t *spec)
{
	return strtoull(json_text(spec, "mark"), NULL, 16) != 0;
}

static const char *
wanted_profile(void)
{
	const char *name = getenv("AWS_PROFILE");

	if (name == NULL || name[0] == '\0')
		name = getenv("AWS_DEFAULT_PROFILE");
	return name != NULL && name[0] != '\0' ? name : NULL;
}

/*
 * Another provider's keys must not be sent to Amazon, so a new repository uses
 * the endpoint in the credentials file, and the region along with it.  A region
 * without an endpoint is ignored: it is only the account's default, and the
 * bucket may be elsewhere.
 */
static void
use_s3_settings(const json_t *found, json_t *spec)
{
	static const char *const names[][2] = { { "endpoint", "s3-endpoint" },
		{ "region", "s3-region" } };
	json_t *options = json_child(spec, "options");
	const bool use = json_text(found, "endpoint")[0] != '\0' &&
	    json_object_get(options, "s3-endpoint") == NULL &&
	    !has_stored_secret(spec);
	char quoted[ERRMSG_MAX];

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		const char *name = names[i][0], *value = json_text(found, name);

		if (value[0] == '\0' ||
		    json_object_get(options, names[i][1]) != NULL)
			continue;
		if (use) {
			repository_add_option(options, names[i][1], value);
			cli_note("using the %s %s from the credentials file",
			    name, value);
		} else
			cli_note(
			    "warning: the %s in the credentials file is not "
			    "used; if it applies to the bucket, add --option "
			    "%s=%s",
			    name, name,
			    typed_quote(value, quoted, sizeof(quoted)));
	}
}

static void
use_credentials(const json_t *found, const char *path, json_t *spec)
{
	json_t *given = json_object_get(found, "secrets");
	json_t *secrets = json_child(spec, "secrets");
	const json_t *key = json_object_get(given, REPOSITORY_KEY);

	if (json_object_get(found, "profile") != NULL)
		cli_note("using profile [%s] of \"%s\"",
		    json_text(found, "profile"), path);
	if (json_object_get(found, "role") != NULL)
		cli_note(
		    "warning: role_arn in the credentials file is ignored, so "
		    "the access key itself must have access to the bucket");
	if (json_text(given, "s3-token")[0] != '\0')
		cli_note(
		    "warning: the credentials have a session token; backups "
		    "and WAL archiving will fail when it expires");
	if (key != NULL &&
	    !json_equal(key, json_object_get(secrets, REPOSITORY_KEY)))
		cli_note("using the " REPOSITORY_KEY
			 " from \"%s\" as the "
			 "encryption key",
		    path);
	/* A session token is valid only with the keys that it came with. */
	if (json_object_get(given, "s3-key") != NULL)
		json_object_set_new(secrets, "s3-token", json_string(""));
	json_object_update(secrets, given);
	if (is_s3(spec))
		use_s3_settings(found, spec);
}

static json_t *
read_lines(const char *path, struct answer *answer)
{
	char errmsg[ERRMSG_MAX];
	json_t *lines = text_lines_read(path, errmsg);

	if (lines == NULL)
		answer_set(answer, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	else if (secret_file_check(path, geteuid(), SECRET_FILE_GIVEN, errmsg,
		     NULL) != 0)
		cli_note("warning: %s", errmsg);
	return lines;
}

static int
read_credentials(const char *path, json_t *spec, struct answer *answer)
{
	json_auto_t *lines = read_lines(path, answer);
	json_auto_t *found = NULL;
	char errmsg[ERRMSG_MAX];

	if (lines == NULL)
		return -1;
	found = credentials_file_parse(lines, wanted_profile(), errmsg);
	if (found == NULL) {
		answer_set(answer, EXIT_USAGE_ERROR, NULL,
		    "could not use credentials file \"%s\": %s", path, errmsg);
		return -1;
	}
	use_credentials(found, path, spec);
	return 0;
}

/*
 * Reads a key file.  Existing repositories are encrypted with the whole line,
 * so no part of the line may be stripped.
 */
static int
read_key(const char *path, json_t *secrets, struct answer *answer)
{
	json_t *lines = read_lines(path, answer), *line;
	const char *key;
	size_t i, count = 0;

	if (lines == NULL)
		return -1;
	json_array_foreach(lines, i, line)
		if (json_string_length(line) > 0 && count++ == 0)
			json_object_set(secrets, REPOSITORY_KEY, line);
	json_decref(lines);
	if (count != 1)
		return refuse(answer, path,
		    count == 0 ? "does not contain a key" :
				 "has several lines; it must contain only the "
				 "key, on one line, without comments");
	key = json_text(secrets, REPOSITORY_KEY);
	if (strchr("\"'#", key[0]) != NULL || !isascii(key[0]) ||
	    !isascii(key[strlen(key) - 1]) ||
	    strcasestr(key, "cipher") != NULL ||
	    key[text_lines_comment_offset(key)] != '\0')
		cli_note(
		    "warning: the whole line in \"%s\" is used as the key, "
		    "including any option name, quotes, comment or invisible "
		    "character",
		    path);
	return 0;
}

static bool
ask_secret(const char *question, const char *name, json_t *secrets)
{
	struct termios before, quiet;
	const bool hides = tcgetattr(STDIN_FILENO, &before) == 0;
	char line[1024] = "";
	bool given;

	quiet = before;
	quiet.c_lflag = (quiet.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
	if (hides)
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
	given = cli_ask(question, line, sizeof(line)) == 0 && line[0] != '\0';
	if (hides)
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
	return given &&
	    json_object_set_new(secrets, name,
		control_text(text_lines_trim(line))) == 0;
}

static int
need_credentials(struct cli *cli, json_t *spec, struct answer *answer)
{
	json_t *secrets = json_child(spec, "secrets");
	const bool has_id = json_object_get(secrets, "s3-key") != NULL;
	const bool has_type = json_object_get(json_child(spec, "options"),
				  "s3-key-type") != NULL;

	if (!is_s3(spec) || has_stored_secret(spec))
		return 0;
	if (has_id != (json_object_get(secrets, "s3-key-secret") != NULL) &&
	    !has_type) {
		answer_set(answer, EXIT_USAGE_ERROR, NULL,
		    "the credentials are missing %s",
		    has_id ? "aws_secret_access_key (s3-key-secret)" :
			     "aws_access_key_id (s3-key)");
		return -1;
	}
	if (has_id || has_type ||
	    (isatty(STDIN_FILENO) == 1 && !cli->json &&
		ask_secret("Access key: ", "s3-key", secrets) &&
		ask_secret("Secret key: ", "s3-key-secret", secrets)))
		return 0;
	answer_set(answer, EXIT_USAGE_ERROR,
	    "Use --credentials FILE, or --option s3-key-type=auto to use the "
	    "hosts' IAM role.",
	    "the object store needs credentials");
	return -1;
}

/* ---- options ---- */

/*
 * Reads one --option.  "endpoint" and "region" get the prefix of the object
 * store, such as "s3-".
 */
static void
read_option(const char *text, const char *place, json_t *given)
{
	char name[NAME_SIZE], whole[2 * NAME_SIZE];
	const char *value = split(text, name);

	if (value == NULL)
		return;
	snprintf(whole, sizeof(whole), "%s",
	    pgbackrest_conf_current_name(name));
	if (strstr(place, "://") != NULL &&
	    (strcmp(name, "endpoint") == 0 || strcmp(name, "region") == 0))
		snprintf(whole, sizeof(whole), "%.*s-%s",
		    (int)strcspn(place, ":/"), place, name);
	if (value[0] == '\0' ||
	    (json_is_string(json_object_get(given, whole)) &&
		json_text(given, whole)[0] == '\0'))
		json_object_del(given, whole);
	repository_add_option(given, whole, value);
}

/* Warns of options that pgBackRest would silently ignore. */
static void
warn_if_ignored(const char *name, const json_t *spec)
{
	static const char *const stores[] = { "s3-", "azure-", "gcs-",
		"sftp-" };
	json_t *options = json_object_get(spec, "options");
	const char *bundle = json_text(options, "bundle");
	const bool bundles = bundle[0] != '\0' ?
	    bundle[0] == 'y' :
	    json_object_get(options, "hardlink") == NULL;
	char errmsg[ERRMSG_MAX];
	struct repository_location place;

	if (json_object_get(options, name) == NULL ||
	    repository_parse_location(json_text(spec, "place"), &place,
		errmsg) != 0)
		return;
	for (size_t i = 0; i < sizeof(stores) / sizeof(stores[0]); i++)
		if (strstr(name, stores[i]) == name &&
		    strncmp(place.type, name, strlen(stores[i]) - 1) != 0)
			cli_note("warning: option %s has no effect on %s", name,
			    json_text(spec, "place"));
	if (strcmp(json_text(options, name), "n") != 0 &&
	    (bundles ? strcmp(name, "hardlink") == 0 :
		       strstr(name, "block") == name ||
			strstr(name, "bundle-") == name))
		cli_note("warning: option %s has no effect %s bundle=y", name,
		    bundles ? "with" : "without");
}

/*
 * Applies all --option values.  "NAME=" removes an option, even if it is stored
 * under a deprecated name.
 */
static int
read_options(const struct cli *cli, json_t *spec, struct answer *answer)
{
	json_t *options = json_child(spec, "options");
	json_auto_t *given = json_object();
	bool overridden = false;
	const char *name;
	json_t *value;
	void *next;

	for (unsigned i = 0; cli_value_at(cli, "--option", i) != NULL; i++)
		read_option(cli_value_at(cli, "--option", i),
		    json_text(spec, "place"), given);
	json_object_foreach_safe(options, next, name, value)
		if (json_object_get(given,
			pgbackrest_conf_current_name(name)) != NULL)
			json_object_del(options, name);
	json_object_foreach(given, name, value)
		if (json_is_array(value) || json_string_length(value) > 0) {
			json_object_set(options, name, value);
			overridden |= strstr(name, "retention-full") == name &&
			    json_number_of(spec, "keep_days") != 0;
		}
	json_object_foreach(given, name, value)
		warn_if_ignored(name, spec);
	if (overridden)
		answer_set(answer, EXIT_USAGE_ERROR, NULL,
		    "set the retention of full backups with --keep, such as "
		    "--keep 30d, not with --option");
	return overridden ? -1 : 0;
}

int
backup_read_access(struct cli *cli, json_t *spec, struct answer *answer)
{
	const char *key_file = cli_value(cli, "--key-file");
	json_t *secrets = json_child(spec, "secrets");

	if (cli_has(cli, "--stanza"))
		json_object_set_new(spec, "stanza",
		    control_text(cli_value(cli, "--stanza")));
	if (read_options(cli, spec, answer) != 0)
		return -1;
	/*
	 * With --encrypt, a key file that does not exist will receive a new
	 * key.
	 */
	if (key_file != NULL &&
	    (!cli_has(cli, "--encrypt") || access(key_file, F_OK) == 0) &&
	    read_key(key_file, secrets, answer) != 0)
		return -1;
	if (cli_has(cli, "--credentials") &&
	    read_credentials(cli_value(cli, "--credentials"), spec, answer) !=
		0)
		return -1;
	return need_credentials(cli, spec, answer);
}
