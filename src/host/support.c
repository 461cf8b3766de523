/*
 * support.c - what of one node goes into a support bundle, without secrets.
 *
 * Owns the list of files and what counts as a secret.  No file that holds
 * one is on the list, nor the log of PostgreSQL, which may show what users
 * have written.  Of files that can hold the user's own text, only what is
 * known to be harmless is taken.  Everything is then searched all the same.
 */
#include "host/support.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/harmless.h"
#include "lib/secret.h"
#include "lib/text_buffer.h"

#define SECRETS_MAX	1024
#define SECRET_FILE_MAX	65536

struct secrets {
	size_t count;
	char *words[SECRETS_MAX];
};

/* ---- learning them ---- */

static int
learn_word(struct secrets *secrets, const char *word, size_t len)
{
	size_t i;

	/* The frame around a key is none. */
	if (len < SECRET_MIN || strncmp(word, "-----", 5) == 0)
		return 0;
	for (i = 0; i < secrets->count; i++)
		if (strlen(secrets->words[i]) == len &&
		    memcmp(secrets->words[i], word, len) == 0)
			return 0;
	if (secrets->count == SECRETS_MAX ||
	    (secrets->words[secrets->count] = strndup(word, len)) == NULL)
		return -1;
	secrets->count++;
	return 0;
}

/* Each line is one; of a passfile (fields) what stands behind the last ":". */
static int
learn_file(struct secrets *secrets, const char *path, bool fields,
    char *errmsg)
{
	char *text, *line, *colon, *save = NULL;
	int result = 0;
	size_t len;

	text = child_read_log(path, 0, SECRET_FILE_MAX);
	if (text == NULL && errno == ENOENT)
		return 0;
	if (text == NULL)
		return fail(errmsg, "could not read \"%.300s\" to find the "
		    "secrets that must be omitted: %s", path, strerror(errno));
	len = strlen(text);
	for (line = strtok_r(text, "\n", &save); line != NULL && result == 0;
	    line = strtok_r(NULL, "\n", &save)) {
		colon = fields ? strrchr(line, ':') : NULL;
		if (colon != NULL)
			line = colon + 1;
		result = learn_word(secrets, line, strlen(line));
	}
	explicit_bzero(text, len);
	free(text);
	return result == 0 ? 0 : fail(errmsg, "there are too many secrets in "
	    "\"%.300s\" to omit them all from the output", path);
}

static int
learn_directory(struct secrets *secrets, const struct conf *conf,
    const char *below, char *errmsg)
{
	const char *path = PATH_JOIN(conf->state_dir, below);
	/* What is public stands everywhere. */
	struct walk walk = directory_walk(path, "!(.*|*.pub*|*.crt*)", NULL);

	if (walk.result != 0)
		fail(errmsg,
		    "could not read \"%.300s\" to find the secrets that must "
		    "be omitted: %s",
		    path, strerror(walk.error));
	while (walk_next(&walk))
		walk.result = learn_file(secrets, walk.path, false, errmsg);
	return walk.result;
}

void
secrets_learn_command(struct secrets *secrets, const char *command)
{
	char *words = harmless_unknown_words(command), *rest = words, *word;

	/* Files and JSON spell quotes and backslashes in ways of their own. */
	while ((word = strsep(&rest, " '\"\\")) != NULL)
		(void)learn_word(secrets, word, strlen(word));
	free(words);
}

/* The agent may be down, and unable to name the cluster's commands. */
static void
learn_commands(struct secrets *secrets, const struct conf *conf)
{
	char *text = child_read_log(PATH_JOIN(conf->state_dir, "owned.conf"), 0,
	    SECRET_FILE_MAX);

	CONFIG_EACH_LINE(line, text)
		if (strstr(line.name, "_command") != NULL)
			secrets_learn_command(secrets, line.value);
	free(text);
}

struct secrets *
secrets_learn(const struct conf *conf, char *errmsg)
{
	struct secrets *secrets = allocate(sizeof(*secrets));
	char join_secret[SECRET_TEXT_MAX], ignored[ERRMSG_MAX];

	if (conf_join_secret(conf, join_secret, ignored) == 0)
		(void)learn_word(secrets, join_secret, strlen(join_secret));
	learn_commands(secrets, conf);
	if (learn_directory(secrets, conf, "secrets", errmsg) == 0 &&
	    learn_directory(secrets, conf, "tls", errmsg) == 0 &&
	    (conf->passfile[0] == '\0' || learn_file(secrets, conf->passfile,
	    true, errmsg) == 0))
		return secrets;
	secrets_free(secrets);
	return NULL;
}

void
secrets_free(struct secrets *secrets)
{
	size_t i;

	if (secrets == NULL)
		return;
	for (i = 0; i < secrets->count; i++) {
		explicit_bzero(secrets->words[i], strlen(secrets->words[i]));
		free(secrets->words[i]);
	}
	free(secrets);
}

/* ---- taking them out ---- */

/* The length of the secret that begins here, the longest of them; or 0. */
static size_t
secret_at(const struct secrets *secrets, const char *at, size_t left)
{
	size_t i, len, best = 0;

	for (i = 0; i < secrets->count; i++) {
		len = strlen(secrets->words[i]);
		if (len <= left && len > best && at[0] == secrets->words[i][0]
		    && memcmp(at, secrets->words[i], len) == 0)
			best = len;
	}
	return best;
}

/* Behind "password=" or "passwd=", in whatever else a user has configured. */
static size_t
password_at(const char *text, size_t at, size_t len)
{
	static const char *const names[] = { "password=", "passwd=" };
	size_t i, size, end;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		size = strlen(names[i]);
		if (at < size || strncasecmp(text + at - size, names[i],
		    size) != 0)
			continue;
		for (end = at; end < len && strchr(" \t\n\"';,", text[end]) ==
		    NULL; end++)
			;
		return end - at;
	}
	return 0;
}

char *
secrets_hide(const struct secrets *secrets, const char *text, size_t len,
    size_t *out_len, unsigned *found)
{
	char *out = NULL;
	size_t at = 0, secret;
	FILE *memory = open_memstream(&out, out_len);

	*found = 0;
	if (memory == NULL)
		return NULL;
	while (at < len) {
		secret = secret_at(secrets, text + at, len - at);
		if (secret == 0)
			secret = password_at(text, at, len);
		if (secret == 0) {
			fputc(text[at++], memory);
			continue;
		}
		fputs(HARMLESS_HIDDEN, memory);
		at += secret;
		++*found;
	}
	if (fclose(memory) != 0) {
		free(out);
		return NULL;
	}
	return out;
}

/* ---- the files ---- */

/* The file itself is left out, because a comment may hold anything. */
static char *
print_conf(const struct conf *conf)
{
	struct conf copy = *conf;
	char shown[HARMLESS_SIZE];

	shorten_copy(copy.backup_repository, sizeof(copy.backup_repository),
	    harmless_command(conf->backup_repository, shown));
	shorten_copy(copy.backup_options, sizeof(copy.backup_options),
	    harmless_command(conf->backup_options, shown));
	return conf_describe(&copy);
}

static char *
print_settings(const char *text)
{
	struct text_buffer out = { 0 };
	char shown[HARMLESS_SIZE];

	CONFIG_EACH_LINE(line, text)
		if (line.name[0] != '\0')
			postgres_put_setting(&out, line.name,
			    harmless_setting(line.name, line.value, shown));
	return text_finish(&out, NULL);
}

/* What a network file system mounts may be a URL with a password. */
static char *
print_mounts(const char *text)
{
	struct text_buffer out = { 0 };

	while (*text != '\0') {
		const int source = (int)strcspn(text, " \n");
		const int rest = (int)strcspn(text + source, "\n");
		const bool is_device = text_starts(text, "/dev/");

		text_add(&out, "%.*s%.*s\n", is_device ? source : 1,
		    is_device ? text : "-", rest, text + source);
		text += source + rest + (text[source + rest] != '\0');
	}
	return text_finish(&out, NULL);
}

static const struct {
	const char *name;
	const char *path;	/* "" = the configuration; no "/": below
				 * state_dir */
	char *(*print)(const char *text);	/* NULL = as it is */
} files[] = {
	{ "failoverd.conf", "", NULL },
	{ "owned.conf", "owned.conf", print_settings },
	{ "failoverd.log", "failoverd.log", NULL },	/* without systemd */
	{ "kill_time", "kill_time", NULL },
	{ "wal_position", "wal_position", NULL },
	{ "os-release.txt", "/etc/os-release", NULL },
	{ "kernel.txt", "/proc/version", NULL },
	{ "loadavg.txt", "/proc/loadavg", NULL },
	{ "meminfo.txt", "/proc/meminfo", NULL },
	{ "mounts.txt", "/proc/self/mounts", print_mounts },
};
#define FILE_COUNT (sizeof(files) / sizeof(files[0]))

const char *
support_file(unsigned number)
{
	return number < FILE_COUNT ? files[number].name : NULL;
}

char *
support_read(const struct conf *conf, const char *name, size_t max,
    size_t *len)
{
	char *text;
	size_t i;

	*len = 0;
	for (i = 0; i < FILE_COUNT; i++)
		if (strcmp(files[i].name, name) == 0)
			break;
	if (i == FILE_COUNT) {
		errno = EINVAL;
		return NULL;
	}
	if (files[i].path[0] == '\0')
		text = print_conf(conf);
	else
		text = child_read_log(files[i].path[0] == '/' ? files[i].path :
		    PATH_JOIN(conf->state_dir, files[i].path), 0, max);
	if (text != NULL && files[i].print != NULL) {
		char *whole = text;

		text = files[i].print(whole);
		free(whole);
	}
	if (text != NULL)
		*len = strlen(text);
	return text;
}
