/*
 * upgrade_programs.c - finds the programs of a version other than the node's.
 */
#include "upgrade/upgrade_programs.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "host/layout.h"
#include "lib/file.h"

/* A number is a version if it is a whole component, or follows such a word. */
static bool
is_version_at(const char *path, const char *at, size_t len)
{
	static const char *const words[] = { "pg", "pgsql", "pgdata",
		"postgres", "postgresql" };
	const char *begin = at;
	size_t word_len;

	if (isalnum((unsigned char)at[len]) ||
	    (at[len] == '.' && isdigit((unsigned char)at[len + 1])))
		return false;
	while (begin > path && begin[-1] != '/')
		begin--;
	word_len = (size_t)(at - begin);
	if (word_len == 0)
		return at[len] == '/' || at[len] == '\0';
	if (at[-1] == '-' || at[-1] == '_')
		word_len--;
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strlen(words[i]) == word_len &&
		    strncmp(begin, words[i], word_len) == 0)
			return true;
	return false;
}

bool
upgrade_renumber_path(const char *path, unsigned from, unsigned to,
    char result[CONF_PATH_MAX])
{
	char number[16];
	const size_t len = (size_t)snprintf(number, sizeof(number), "%u", from);
	size_t used = 0;
	const char *at = path;

	while (*at != '\0' && used + sizeof(number) < CONF_PATH_MAX)
		if (strncmp(at, number, len) == 0 &&
		    is_version_at(path, at, len)) {
			used += (size_t)sprintf(result + used, "%u", to);
			at += len;
		} else
			result[used++] = *at++;
	result[used] = '\0';
	if (*at != '\0')
		snprintf(result, CONF_PATH_MAX, "%s", path);
	return strcmp(result, path) != 0;
}

static int
record_path(const struct postgres *pg, unsigned major, char path[CONF_PATH_MAX],
    char *errmsg)
{
	char name[32];

	snprintf(name, sizeof(name), "programs.%u", major);
	return path_store(path, pg->state_dir, name, errmsg);
}

int
upgrade_remember_programs(const struct postgres *pg, unsigned major,
    const char *bin_dir, char *errmsg)
{
	char path[CONF_PATH_MAX];

	return record_path(pg, major, path, errmsg) != 0 ?
	    -1 :
	    file_write_text(path, bin_dir, errmsg);
}

bool
upgrade_find_programs(const struct postgres *pg, unsigned major,
    char bin_dir[CONF_PATH_MAX])
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	if (record_path(pg, major, path, errmsg) == 0 &&
	    file_read_text(path, bin_dir, CONF_PATH_MAX, errmsg) == 0 &&
	    layout_has_server(bin_dir))
		return true;
	if (upgrade_renumber_path(pg->bin_dir, pg->major, major, bin_dir) &&
	    layout_has_server(bin_dir))
		return true;
	return layout_find_programs("", major, bin_dir);
}
