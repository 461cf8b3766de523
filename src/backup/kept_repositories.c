/*
 * kept_repositories.c - saves the repositories' settings, keys and credentials
 * in the formats that --key-file and --credentials read.
 *
 * Each file name contains the mark of its secret, so a key is never overwritten
 * by another key.
 */
#include "backup/kept_repositories.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/backups.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "pgbackrest/repository_conf.h"

json_t *
kept_repositories_list(const struct state *state, bool with_marks)
{
	json_t *list = json_array(), *one;

	for (unsigned i = 0; repository_is_set(state, i); i++) {
		one = repository_spec_json(&state->repositories[i].spec);
		if (!with_marks)
			json_object_del(one, "mark");
		json_array_append_new(list, one);
	}
	return list;
}

static int
write_secret(const char *dir, json_t *repository, const char *kind,
    const char *text, char *errmsg)
{
	char name[64], path[CONF_PATH_MAX];

	if (text[0] == '\0')
		return 0;
	snprintf(name, sizeof(name), "%.8s.%s", json_text(repository, "mark"),
	    kind);
	if (path_store(path, dir, name, errmsg) != 0)
		return -1;
	snprintf(name, sizeof(name), "%s_file", kind);
	json_object_set_new(repository, name, control_text(path));
	return file_replace(path, text, 0600, errmsg);
}

static int
write_secrets(const struct conf *conf, const char *dir, json_t *repository,
    char *errmsg)
{
	char secret[REPOSITORY_SECRET_MAX], *rest = secret;
	char text[2][2 * REPOSITORY_SECRET_MAX] = { "", "" };
	const char *name, *value;
	int result;

	/* A node that never received the secret has nothing to save. */
	if (backups_read_secret(conf,
		strtoull(json_text(repository, "mark"), NULL, 16), secret,
		errmsg) != 0)
		return 0;
	for (unsigned i = 0; (name = repository_secret_name(i)) != NULL &&
	     (value = strsep(&rest, "\n")) != NULL;
	     i++)
		if (value[0] != '\0' && strcmp(name, REPOSITORY_KEY) == 0)
			snprintf(text[0], sizeof(text[0]), "%s\n", value);
		else if (value[0] != '\0')
			snprintf(text[1] + strlen(text[1]),
			    sizeof(text[1]) - strlen(text[1]), "%s=%s\n", name,
			    value);
	result = write_secret(dir, repository, "key", text[0], errmsg) != 0 ?
	    -1 :
	    write_secret(dir, repository, "credentials", text[1], errmsg);
	explicit_bzero(secret, sizeof(secret));
	explicit_bzero(text, sizeof(text));
	return result;
}

static int
write_list(const char *dir, const json_t *list, uint64_t system_identifier,
    char *errmsg)
{
	json_t *copy = json_deep_copy(list), *one;
	char path[CONF_PATH_MAX], *text;
	int result = fail(errmsg, "out of memory");
	size_t i;

	json_array_foreach(copy, i, one)
		json_object_del(one, "mark");
	text = json_line(json_pack("{s:o,s:I,s:o}", "repositories", copy,
	    "time_us", (json_int_t)clock_wall_us(), "system_identifier",
	    json_sprintf("%" PRIu64, system_identifier)));
	if (text != NULL && path_store(path, dir, KEPT_LIST, errmsg) == 0)
		result = file_write_text(path, text, errmsg);
	free(text);
	return result;
}

int
kept_repositories_write(const struct conf *conf, json_t *list,
    uint64_t system_identifier, char *errmsg)
{
	const char *dir = PATH_JOIN(conf->state_dir, KEPT_DIRECTORY);
	json_t *one;
	size_t i;

	if (json_array_size(list) == 0)
		return 0;
	if (directory_make(dir, 0700, errmsg) != 0 ||
	    write_list(dir, list, system_identifier, errmsg) != 0)
		return -1;
	json_array_foreach(list, i, one)
		if (write_secrets(conf, dir, one, errmsg) != 0)
			return -1;
	return file_sync_parent(dir, errmsg);
}
