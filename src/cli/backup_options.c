/*
 * backup_options.c - how a repository is reached: options, credentials, the key,
 * and the pgbackrest.conf of one that is adopted.
 *
 * Secrets come from files or from the terminal, never from the command line.
 */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "backup_cli.h"
#include "repository_conf.h"
#include "typed.h"

#define NAME_SIZE	96
#define BOM		"\xEF\xBB\xBF"

static int
refuse(struct answer *answer, const char *path, const char *why)
{
	answer_set(answer, EXIT_USAGE_ERROR, NULL, "\"%.300s\" %s", path, why);
	return -1;
}

json_t *
backup_part(json_t *spec, const char *name)
{
	if (json_object_get(spec, name) == NULL)
		json_object_set_new(spec, name, json_object());
	return json_object_get(spec, name);
}

static char *
trim(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t");
}

/* Those that say something, trimmed; NULL with the answer set. */
static json_t *
read_lines(const char *path, struct answer *answer)
{
	FILE *file = fopen(path, "re");
	json_t *lines = json_array();
	char text[REPOSITORY_SECRET_MAX * 4], *rest = text, *line;
	const size_t len = file != NULL ? fread(text, 1, sizeof(text) - 1, file) : 0;
	bool is_text;

	text[len] = '\0';
	is_text = strlen(text) == len && len < sizeof(text) - 1;
	rest += strncmp(text, BOM, strlen(BOM)) == 0 ? strlen(BOM) : 0;
	while (is_text && (line = strsep(&rest, "\r\n")) != NULL)
		if (*(line = trim(line)) != '\0')
			is_text = json_array_append_new(lines,
			    json_string(line)) == 0;
	if (file == NULL || ferror(file))
		answer_set(answer, EXIT_USAGE_ERROR, NULL, "could not read file "
		    "\"%.300s\": %s", path, strerror(errno));
	else if (!is_text)
		refuse(answer, path, "is too long, or no text in UTF-8");
	if (file == NULL || ferror(file) || !is_text) {
		json_decref(lines);
		lines = NULL;
	}
	if (file != NULL)
		(void)fclose(file);
	return lines;
}

/* "repo1-S3_Key = x" is "s3-key" and " x"; NULL: it sets nothing. */
static const char *
split(const char *line, char name[NAME_SIZE])
{
	static const char *const before[] = { "export ", "repo1-", "repo-" };
	const char *value = strchr(line, '=');
	size_t i, len = 0;

	if (value == NULL || strchr("#;", line[0]) != NULL)
		return NULL;
	for (i = 0; i < sizeof(before) / sizeof(before[0]); i++)
		if (strncmp(line, before[i], strlen(before[i])) == 0)
			line += strlen(before[i]);
	for (; line < value && len + 1 < NAME_SIZE; line++)
		if (!isspace((unsigned char)*line))
			name[len++] = (char)(*line == '_' ? '-' :
			    tolower((unsigned char)*line));
	name[len] = '\0';
	return value + 1 + strspn(value + 1, " \t");
}

/* ---- secrets ---- */

static const char *
secret_named(const char *name)
{
	static const char *const names[][2] = { { "aws-access-key-id", "s3-key" },
		{ "aws-secret-access-key", "s3-key-secret" },
		{ "aws-session-token", "s3-token" },
		{ "azure-storage-key", "azure-key" } };
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(name, names[i][0]) == 0)
			return names[i][1];
	return repository_is_secret(name) ? name : NULL;
}

/* Of several profiles the first counts. */
static int
read_credentials(const char *path, json_t *secrets, struct answer *answer)
{
	json_t *lines = read_lines(path, answer), *found = json_object(), *line;
	char name[NAME_SIZE], value[REPOSITORY_SECRET_MAX];
	const char *text;
	size_t i;

	json_array_foreach(lines, i, line) {
		text = split(json_string_value(line), name);
		if (text == NULL && json_object_size(found) > 0 &&
		    json_string_value(line)[0] == '[')
			break;
		if (text == NULL || secret_named(name) == NULL)
			continue;
		snprintf(value, sizeof(value), "%s", text);
		json_object_set_new(found, secret_named(name),
		    control_text(typed_bare(value)));
	}
	i = json_object_size(found);
	json_object_update_new(secrets, found);
	if (lines == NULL)
		return -1;
	json_decref(lines);
	return i > 0 ? 0 : refuse(answer, path, "has no credentials: lines such as "
	    "s3-key=... and s3-key-secret=..., or those of ~/.aws/credentials");
}

static int
read_key(const char *path, json_t *secrets, struct answer *answer)
{
	json_t *lines = read_lines(path, answer);
	const size_t count = json_array_size(lines);

	if (lines == NULL)
		return -1;
	json_object_set(secrets, REPOSITORY_KEY, json_array_get(lines, 0));
	json_decref(lines);
	return count == 1 ? 0 : refuse(answer, path, "is to have the key, on one "
	    "line, and nothing else");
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
	return given && json_object_set_new(secrets, name,
	    control_text(trim(line))) == 0;
}

static int
need_credentials(struct cli *cli, json_t *spec, struct answer *answer)
{
	json_t *secrets = backup_part(spec, "secrets");

	if (strncmp(json_text(spec, "place"), "s3://", strlen("s3://")) != 0 ||
	    json_object_get(secrets, "s3-key") != NULL ||
	    json_object_get(backup_part(spec, "options"), "s3-key-type") != NULL ||
	    strtoull(json_text(spec, "mark"), NULL, 16) != 0 ||
	    (isatty(STDIN_FILENO) == 1 && !cli->json &&
	    ask_secret("Access key: ", "s3-key", secrets) &&
	    ask_secret("Secret key: ", "s3-key-secret", secrets)))
		return 0;
	answer_set(answer, EXIT_USAGE_ERROR, "Give --credentials FILE, or --option "
	    "s3-key-type=auto for the role of the hosts.", "the store needs "
	    "credentials");
	return -1;
}

/* ---- options ---- */

/* "endpoint" and "region" are those of the store; "NAME=" takes one back. */
static void
read_option(const char *text, json_t *spec)
{
	const char *place = json_text(spec, "place");
	char name[NAME_SIZE], whole[2 * NAME_SIZE];
	const char *value = split(text, name);

	if (value == NULL)
		return;
	snprintf(whole, sizeof(whole), "%s", name);
	if (strcmp(name, "endpoint") == 0 || strcmp(name, "region") == 0)
		snprintf(whole, sizeof(whole), "%.*s-%s", (int)strcspn(place, ":/"),
		    place, name);
	if (value[0] == '\0')
		json_object_del(backup_part(spec, "options"), whole);
	else
		json_object_set_new(backup_part(spec, "options"), whole,
		    control_text(value));
}

int
backup_read_access(struct cli *cli, json_t *spec, struct answer *answer)
{
	const char *key_file = cli_value(cli, "--key-file");
	json_t *secrets = backup_part(spec, "secrets");
	unsigned i;

	if (cli_has(cli, "--stanza"))
		json_object_set_new(spec, "stanza",
		    control_text(cli_value(cli, "--stanza")));
	for (i = 0; cli_value_at(cli, "--option", i) != NULL; i++)
		read_option(cli_value_at(cli, "--option", i), spec);
	/* With --encrypt a new key goes there. */
	if (key_file != NULL && (!cli_has(cli, "--encrypt") ||
	    access(key_file, F_OK) == 0) && read_key(key_file, secrets, answer) != 0)
		return -1;
	if (cli_has(cli, "--credentials") &&
	    read_credentials(cli_value(cli, "--credentials"), secrets,
	    answer) != 0)
		return -1;
	return need_credentials(cli, spec, answer);
}

/* ---- a pgbackrest.conf ---- */

/* {SECTION: {NAME: VALUE}} */
static json_t *
read_sections(const json_t *lines)
{
	json_t *sections = json_object(), *section = NULL, *line;
	const char *text, *value;
	char name[NAME_SIZE];
	size_t i;

	json_array_foreach(lines, i, line) {
		text = json_string_value(line);
		if (text[0] == '[') {
			snprintf(name, sizeof(name), "%.*s", (int)strcspn(text + 1,
			    "]"), text + 1);
			section = backup_part(sections, name);
		} else if ((value = split(text, name)) != NULL)
			json_object_set_new(section, name, json_string(value));
	}
	return sections;
}

static const char *
only_stanza(json_t *sections)
{
	const char *name, *found = "";
	json_t *section;

	json_object_foreach(sections, name, section) {
		if (strcmp(name, "global") == 0 || strchr(name, ':') != NULL)
			continue;
		if (found[0] != '\0')
			return "";
		found = name;
	}
	return found;
}

/* Takes the options that say it out of all. */
static json_t *
place_of(json_t *all)
{
	static const char *const stores[][2] = { { "s3", "s3-bucket" },
		{ "gcs", "gcs-bucket" }, { "azure", "azure-container" },
		{ "sftp", "sftp-host" } };
	const char *path = json_text(all, "path"), *host = json_text(all, "host");
	json_t *place;
	size_t i;

	if (path[0] == '\0')
		path = "/var/lib/pgbackrest";
	for (i = 0; i < sizeof(stores) / sizeof(stores[0]); i++)
		if (strcmp(json_text(all, "type"), stores[i][0]) == 0) {
			place = json_sprintf("%s://%s%s", stores[i][0],
			    json_text(all, stores[i][1]), path);
			json_object_del(all, stores[i][1]);
			return place;
		}
	return json_sprintf("%s%s%s", host, host[0] != '\0' ? ":" : "", path);
}

int
backup_read_adopted(const char *path, json_t *spec, struct answer *answer)
{
	json_t *lines = read_lines(path, answer), *sections, *all, *value;
	const char *name;

	if (lines == NULL)
		return -1;
	sections = read_sections(lines);
	json_decref(lines);
	if (json_object_get(spec, "stanza") == NULL)
		json_object_set_new(spec, "stanza",
		    control_text(only_stanza(sections)));
	all = backup_part(sections, "global");
	json_object_update(all, json_object_get(sections, json_text(spec,
	    "stanza")));
	json_object_set_new(spec, "place", place_of(all));
	json_object_foreach(all, name, value)
		if (repository_is_secret(name) || repository_is_option(name))
			json_object_set(backup_part(spec, repository_is_secret(name) ?
			    "secrets" : "options"), name, value);
	json_decref(sections);
	return json_text(spec, "stanza")[0] != '\0' ? 0 : refuse(answer, path,
	    "has several stanzas, or none: name one with --stanza");
}
