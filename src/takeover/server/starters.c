/*
 * starters.c - finds other services that would start a data directory at boot.
 *
 * Such a service is an enabled systemd unit or an init script that names the
 * directory.  Only files are read, so neither privileges nor a running systemd
 * are needed.
 */
#include <ctype.h>
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host/package_unit.h"
#include "host/postgres_file.h"
#include "takeover/look.h"

#define PLACE_MAX (2 * CONF_PATH_MAX)

/*
 * Returns true if the text contains data_dir as a whole path, not as a prefix.
 */
static bool
names_directory(const char *text, const char *data_dir)
{
	size_t len = strlen(data_dir);
	const char *at = text;

	while (len > 1 && data_dir[len - 1] == '/')
		len--;
	while ((at = strstr(at, data_dir)) != NULL) {
		if (!isalnum((unsigned char)at[len]) &&
		    strchr("_-.", at[len] == '\0' ? ' ' : at[len]) == NULL &&
		    (at[len] != '/' || !isgraph((unsigned char)at[len + 1]) ||
			strchr("\"'", at[len + 1]) != NULL))
			return true;
		at++;
	}
	return false;
}

static bool
file_names(const char *path, const char *data_dir)
{
	char *text, errmsg[ERRMSG_MAX];
	bool found;

	if (postgres_file_read(path, &text, errmsg) != 0)
		return false;
	found = names_directory(text, data_dir);
	free(text);
	return found;
}

/*
 * Finds a file in the directory whose name starts with prefix and whose
 * contents mention data_dir.
 */
static bool
directory_names(const char *directory, const char *prefix, const char *data_dir,
    char *name, size_t size)
{
	char path[PLACE_MAX + 300];
	const struct dirent *entry;
	DIR *dir = opendir(directory);
	bool found = false;

	while (dir != NULL && !found && (entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] == '.' ||
		    strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
			continue;
		snprintf(path, sizeof(path), "%s/%s", directory, entry->d_name);
		found = file_names(path, data_dir);
		if (found)
			snprintf(name, size, "%s", entry->d_name);
	}
	if (dir != NULL)
		closedir(dir);
	return found;
}

/* Returns true if the unit or one of its drop-in files mentions data_dir. */
static bool
unit_names(const char *root, const char *wants, const char *unit,
    const char *data_dir)
{
	const enum package_unit_state state = package_unit_judge(root, unit,
	    data_dir);
	char path[PLACE_MAX + 600], name[256];

	if (state != PACKAGE_UNIT_UNKNOWN)
		return state == PACKAGE_UNIT_UNCONTROLLED ||
		    state == PACKAGE_UNIT_STARTABLE;
	snprintf(path, sizeof(path), "%s/%s", wants, unit);
	if (file_names(path, data_dir))
		return true;
	snprintf(path, sizeof(path), "%s/etc/systemd/system/%s.d", root, unit);
	return directory_names(path, "", data_dir, name, sizeof(name));
}

static bool
wanted_unit(const char *root, const char *wants, const char *data_dir,
    char *name, size_t size)
{
	const struct dirent *entry;
	DIR *dir = opendir(wants);
	bool found = false;

	while (dir != NULL && !found && (entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] == '.' ||
		    strncmp(entry->d_name, "failoverd", 9) == 0)
			continue;
		found = unit_names(root, wants, entry->d_name, data_dir);
		if (found)
			snprintf(name, size, "%s", entry->d_name);
	}
	if (dir != NULL)
		closedir(dir);
	return found;
}

static bool
find_by_path(const char *root, const char *data_dir, char *name, size_t size)
{
	static const char *const scripts[] = { "rc3.d", "rc5.d", "rc.d/rc3.d",
		"runlevels/default" };
	char system[CONF_PATH_MAX], path[PLACE_MAX];
	const struct dirent *entry;
	bool found = false;
	size_t i, len;
	DIR *dir;

	snprintf(system, sizeof(system), "%.200s/etc/systemd/system", root);
	dir = opendir(system);
	while (dir != NULL && !found && (entry = readdir(dir)) != NULL) {
		len = strlen(entry->d_name);
		if ((len < 7 ||
			strcmp(entry->d_name + len - 6, ".wants") != 0) &&
		    (len < 10 ||
			strcmp(entry->d_name + len - 9, ".requires") != 0))
			continue;
		snprintf(path, sizeof(path), "%s/%s", system, entry->d_name);
		found = wanted_unit(root, path, data_dir, name, size);
	}
	if (dir != NULL)
		closedir(dir);
	for (i = 0; i < sizeof(scripts) / sizeof(scripts[0]) && !found; i++) {
		snprintf(path, sizeof(path), "%.200s/etc/%s", root, scripts[i]);
		found = directory_names(path, i < 3 ? "S" : "", data_dir, name,
		    size);
	}
	return found;
}

void
starter_find(const char *root, const char *data_dir, char *name, size_t size)
{
	char real[PATH_MAX];

	name[0] = '\0';
	if (!find_by_path(root, data_dir, name, size) &&
	    realpath(data_dir, real) != NULL && strcmp(real, data_dir) != 0)
		(void)find_by_path(root, real, name, size);
}
