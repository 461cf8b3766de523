/*
 * pgbackrest_conf.c - reads an existing pgBackRest configuration.
 *
 * As in pgBackRest, names are case-sensitive, and a value is everything after
 * the "=", including quotes and "#".  No message quotes a line, because the
 * line may contain a secret.
 */
#include "pgbackrest/pgbackrest_conf.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/text_lines.h"

#define FILE_NAME	"pgbackrest.conf"
#define USUAL_DIRECTORY "/etc/pgbackrest"
#define OLD_FILE	"/etc/" FILE_NAME
#define INCLUDE_PATH	"PGBACKREST_CONFIG_INCLUDE_PATH"
#define REPOS_MAX	256

/* Deprecated option names without a "repo" prefix.  They all refer to repo1. */
static const char *const unprefixed[][2] = {
	{ "backup-cmd", "host-cmd" },
	{ "backup-config", "host-config" },
	{ "backup-host", "host" },
	{ "backup-ssh-port", "host-port" },
	{ "backup-user", "host-user" },
	{ "hardlink", "hardlink" },
	{ "retention-archive", "retention-archive" },
	{ "retention-archive-type", "retention-archive-type" },
	{ "retention-diff", "retention-diff" },
	{ "retention-full", "retention-full" },
};

static const char *const renamed[][2] = {
	{ "azure-ca-file", "storage-ca-file" },
	{ "azure-ca-path", "storage-ca-path" },
	{ "azure-host", "storage-host" },
	{ "azure-port", "storage-port" },
	{ "azure-verify-tls", "storage-verify-tls" },
	{ "s3-ca-file", "storage-ca-file" },
	{ "s3-ca-path", "storage-ca-path" },
	{ "s3-host", "storage-host" },
	{ "s3-port", "storage-port" },
	{ "s3-verify-ssl", "storage-verify-tls" },
	{ "s3-verify-tls", "storage-verify-tls" },
};

void
pgbackrest_conf_init(struct pgbackrest_conf *conf)
{
	*conf = (struct pgbackrest_conf){ .stanzas = json_object(),
		.warnings = json_array(),
		.strings = json_array() };
}

void
pgbackrest_conf_free(struct pgbackrest_conf *conf)
{
	free(conf->options);
	json_decref(conf->stanzas);
	json_decref(conf->warnings);
	json_decref(conf->strings);
}

/* Returns a copy of text that stays valid until conf is freed. */
static const char *
keep(struct pgbackrest_conf *conf, const char *text)
{
	json_t *copy = json_string_nocheck(text);

	return json_array_append_new(conf->strings, copy) == 0 ?
	    json_string_value(copy) :
	    "";
}

/* ---- parsing one file ---- */

const char *
pgbackrest_conf_current_name(const char *name)
{
	for (size_t i = 0; i < COUNT_OF(renamed); i++)
		if (strcmp(name, renamed[i][0]) == 0)
			return renamed[i][1];
	return name;
}

static void
resolve_name(struct pgbackrest_option *option)
{
	const char *rest = option->written;
	unsigned long repo = 1;

	option->name = option->written;
	option->repo = 0;
	for (size_t i = 0; i < COUNT_OF(unprefixed); i++)
		if (strcmp(option->written, unprefixed[i][0]) == 0) {
			option->name = unprefixed[i][1];
			option->repo = 1;
		}
	if (!text_starts(rest, "repo"))
		return;
	rest += strlen("repo");
	if (isdigit((unsigned char)*rest))
		repo = strtoul(rest, NULL, 10);
	rest += strspn(rest, "0123456789");
	if (*rest == '-' && repo >= 1 && repo <= REPOS_MAX) {
		option->name = pgbackrest_conf_current_name(rest + 1);
		option->repo = (unsigned)repo;
	}
}

/*
 * parse_section() and parse_option() return an error message, or NULL if the
 * line is valid.
 */
static const char *
parse_section(struct pgbackrest_conf *conf, struct pgbackrest_option *option,
    char *line)
{
	char *rest = line + 1, *name = strsep(&rest, "]");

	if (rest == NULL || !text_lines_is_comment(text_lines_trim(rest)))
		return "a section name must end with \"]\"";
	option->stanza = keep(conf, strsep(&name, ":"));
	option->command = name != NULL ? keep(conf, name) : "";
	if (option->stanza[0] == '\0')
		return "the section has no name";
	if (strcmp(option->stanza, "global") != 0)
		json_object_set_new(conf->stanzas, option->stanza, json_true());
	return NULL;
}

static const char *
parse_option(struct pgbackrest_conf *conf, struct pgbackrest_option *option,
    char *line)
{
	const char *name = text_lines_trim(strsep(&line, "="));

	if (line == NULL || name[0] == '\0')
		return "expected NAME=VALUE, [SECTION] or a comment";
	for (const char *c = name; *c != '\0'; c++)
		if (!isalnum((unsigned char)*c) && strchr("-_.", *c) == NULL)
			return "the option name contains a space, or an "
			       "invisible or special character";
	if (option->stanza == NULL)
		return "the option is not in a section such as [global]";
	option->written = keep(conf, name);
	option->value = keep(conf, text_lines_trim(line));
	resolve_name(option);
	conf->options[conf->count++] = *option;
	return NULL;
}

int
pgbackrest_conf_parse(struct pgbackrest_conf *conf, const char *file,
    const json_t *lines, char *errmsg)
{
	struct pgbackrest_option option = { .file = keep(conf, file) };
	struct pgbackrest_option *grown = reallocarray(conf->options,
	    conf->count + json_array_size(lines) + 1, sizeof(*grown));
	const char *error = NULL;

	if (grown == NULL)
		return fail(errmsg, "out of memory");
	conf->options = grown;
	while (error == NULL && option.line < json_array_size(lines)) {
		SCOPED_FREE char *line =
		    allocate_text(json_string_value(json_array_get(lines,
			option.line++)));

		if (line[0] == '[')
			error = parse_section(conf, &option, line);
		else if (!text_lines_is_comment(line))
			error = parse_option(conf, &option, line);
	}
	return error == NULL ?
	    0 :
	    fail(errmsg, "line %zu of \"%s\": %s", option.line, file, error);
}

/* ---- finding and reading the files ---- */

static int
read_file(struct pgbackrest_conf *conf, const char *path, char *errmsg)
{
	json_auto_t *lines = text_lines_read(path, errmsg);

	return lines != NULL ?
	    pgbackrest_conf_parse(conf, path, lines, errmsg) :
	    -1;
}

/*
 * Reads the *.conf files in a directory.  Like pgBackRest, skips dangling
 * symbolic links, such as an editor's lock file.
 */
static int
read_directory(struct pgbackrest_conf *conf, const char *directory,
    char *errmsg)
{
	struct walk walk = directory_walk_existing(directory, "?*.conf",
	    errmsg);

	while (walk_next(&walk))
		if (access(walk.path, F_OK) == 0 || errno != ENOENT)
			walk.result = read_file(conf, walk.path, errmsg);
	return walk.result;
}

/*
 * Returns the conf.d directory that belongs to a configuration file, or NULL.
 */
static const char *
include_directory(struct pgbackrest_conf *conf, const char *file)
{
	char parent[PATH_MAX] = USUAL_DIRECTORY;
	const char *directory = getenv(INCLUDE_PATH);
	const bool usual = file_is_same(file, OLD_FILE) ||
	    file_is_same(file, USUAL_DIRECTORY "/" FILE_NAME);

	if (directory != NULL && directory[0] != '\0')
		return directory;
	if (!usual)
		file_directory_of(file, parent, sizeof(parent));
	directory = keep(conf, PATH_JOIN(parent, "conf.d"));
	if (access(directory, F_OK) != 0 && errno == ENOENT)
		return NULL;
	/* A conf.d next to postgresql.conf may belong to PostgreSQL instead. */
	if (usual ||
	    (strcmp(basename(file), FILE_NAME) == 0 &&
		access(PATH_JOIN(parent, "postgresql.conf"), F_OK) != 0))
		return directory;
	json_array_append_new(conf->warnings,
	    json_sprintf("\"%s\" was not read; if pgBackRest uses that "
			 "directory, specify it in " INCLUDE_PATH,
		directory));
	return NULL;
}

static void
warn_of_other_sources(struct pgbackrest_conf *conf, const char *file)
{
	const char *const usual = USUAL_DIRECTORY "/" FILE_NAME;

	if (file_is_same(file, OLD_FILE) && access(usual, F_OK) == 0 &&
	    !file_is_same(file, usual))
		json_array_append_new(conf->warnings,
		    json_sprintf("%s was not read, though pgBackRest prefers "
				 "it to " OLD_FILE,
			usual));
	for (char **entry = environ; *entry != NULL; entry++)
		if (strstr(*entry, "PGBACKREST_") == *entry &&
		    strstr(*entry, INCLUDE_PATH "=") != *entry)
			json_array_append_new(conf->warnings,
			    json_sprintf("the environment variable %.*s is not "
					 "adopted",
				(int)strcspn(*entry, "="), *entry));
}

int
pgbackrest_conf_read(struct pgbackrest_conf *conf, const char *path,
    char *errmsg)
{
	struct stat st;
	const bool is_directory = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
	const char *file = is_directory ? PATH_JOIN(path, FILE_NAME) : path;
	const char *directory = include_directory(conf, file);
	const bool only_includes = is_directory && directory != NULL &&
	    access(file, F_OK) != 0 && errno == ENOENT;

	if (only_includes && file_is_same(path, USUAL_DIRECTORY) &&
	    access(OLD_FILE, F_OK) == 0 &&
	    read_file(conf, OLD_FILE, errmsg) != 0)
		return -1;
	if (!only_includes && read_file(conf, file, errmsg) != 0)
		return -1;
	warn_of_other_sources(conf, file);
	return directory != NULL ? read_directory(conf, directory, errmsg) : 0;
}

/* ---- precedence ---- */

const struct pgbackrest_option *
pgbackrest_conf_find(const struct pgbackrest_conf *conf, const char *stanza,
    const char *command, unsigned repo, const char *name)
{
	const char *const sections[][2] = { { stanza, command }, { stanza, "" },
		{ "global", command }, { "global", "" } };

	for (size_t s = 0; s < COUNT_OF(sections); s++)
		for (size_t i = 0; i < conf->count; i++) {
			const struct pgbackrest_option *o = &conf->options[i];

			if (o->repo == repo && strcmp(o->name, name) == 0 &&
			    strcmp(o->stanza, sections[s][0]) == 0 &&
			    strcmp(o->command, sections[s][1]) == 0)
				return o;
		}
	return NULL;
}
