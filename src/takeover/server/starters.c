/*
 * starters.c - finds other services that would start a data directory at boot.
 *
 * Such a service is an enabled systemd unit or an init script that names the
 * directory.  Only files are read, so neither privileges nor a running systemd
 * are needed.
 */
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host/package_unit.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "takeover/look.h"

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
	SCOPED_FREE char *text = NULL;

	return file_load(path, &text, NULL) == 0 &&
	    names_directory(text, data_dir);
}

/* Finds a file that matches the pattern and mentions data_dir. */
static bool
directory_names(const char *directory, const char *pattern,
    const char *data_dir, char *name, size_t size)
{
	struct walk walk = directory_search(directory, pattern);

	while (walk_next(&walk))
		walk.result = file_names(walk.path, data_dir);
	if (walk.result > 0)
		snprintf(name, size, "%s", walk.name);
	return walk.result > 0;
}

/* Returns true if the unit or one of its drop-in files mentions data_dir. */
static bool
unit_names(const char *root, const char *path, const char *unit,
    const char *data_dir)
{
	const enum package_unit_state state = package_unit_judge(root, unit,
	    data_dir);
	char name[256];

	if (state != PACKAGE_UNIT_UNKNOWN)
		return state == PACKAGE_UNIT_UNCONTROLLED ||
		    state == PACKAGE_UNIT_STARTABLE;
	return file_names(path, data_dir) ||
	    directory_names(PATH_FORMAT("%s/etc/systemd/system/%s.d", root,
				unit),
		"/*", data_dir, name, sizeof(name));
}

static bool
find_by_path(const char *root, const char *data_dir, char *name, size_t size)
{
	struct walk walk = directory_search(root,
	    "/etc/systemd/system/*.{wants,requires}/*");

	while (walk_next(&walk))
		walk.result = strncmp(walk.name, "failoverd", 9) != 0 &&
		    unit_names(root, walk.path, walk.name, data_dir);
	if (walk.result <= 0)
		return directory_names(root,
		    "/etc/{rc[35].d/S,rc.d/rc3.d/S,runlevels/default/}*",
		    data_dir, name, size);
	snprintf(name, size, "%s", walk.name);
	return true;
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
