/*
 * manager_auto_failover.c - finds pg_autoctl.cfg and renames it so that
 * pg_autoctl cannot start.
 *
 * pg_autoctl keeps the file below XDG_CONFIG_HOME, or else below $HOME/.config,
 * in a directory that is named after the data directory.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/owner.h"
#include "manager_config.h"

#define ASIDE ".before-failoverd"

static bool
exists_or_is_aside(const char *path)
{
	return access(path, F_OK) == 0 ||
	    access(PATH_FORMAT("%s" ASIDE, path), F_OK) == 0;
}

static bool
find_below(const char *base, const char *below, const char *data_dir,
    char path[CONF_PATH_MAX])
{
	char *real = realpath(data_dir, NULL);
	const char *const spellings[] = { real, data_dir };
	bool found = false;
	size_t i;

	for (i = real == NULL; i < 2 && !found; i++)
		found = snprintf(path, CONF_PATH_MAX,
			    "%s%s/pg_autoctl%s/"
			    "pg_autoctl.cfg",
			    base, below, spellings[i]) < CONF_PATH_MAX &&
		    exists_or_is_aside(path);
	free(real);
	if (!found)
		path[0] = '\0';
	return found;
}

bool
manager_autoctl_file_of(pid_t pid, const char *data_dir,
    char path[CONF_PATH_MAX])
{
	char base[PATH_BUFFER_SIZE];

	if (manager_environment(pid, "XDG_CONFIG_HOME", base, sizeof(base)))
		return find_below(base, "", data_dir, path);
	return manager_environment(pid, "HOME", base, sizeof(base)) &&
	    find_below(base, "/.config", data_dir, path);
}

bool
manager_autoctl_file(const char *data_dir, const char *state_dir,
    char path[CONF_PATH_MAX])
{
	const char *home = owner_home(NULL);
	json_t *observed;

	observed = json_load_file(PATH_JOIN(state_dir, MANAGER_STATE_FILE), 0,
	    NULL);
	snprintf(path, CONF_PATH_MAX, "%s", json_text(observed, "config"));
	json_decref(observed);
	if (strstr(path, "/pg_autoctl.cfg") != NULL && exists_or_is_aside(path))
		return true;
	return (home != NULL && find_below(home, "/.config", data_dir, path)) ||
	    manager_autoctl_file_of(getpid(), data_dir, path);
}

int
manager_lock_out(const char *data_dir, const char *state_dir, bool out,
    char *errmsg)
{
	char own[CONF_PATH_MAX], aside[PATH_BUFFER_SIZE];

	if (manager_by_traces(data_dir) != MANAGER_AUTO_FAILOVER ||
	    !manager_autoctl_file(data_dir, state_dir, own))
		return 0;
	path_format(aside, "%s" ASIDE, own);
	if (rename(out ? own : aside, out ? aside : own) == 0 ||
	    errno == ENOENT)
		return 0;
	return file_fail(errmsg, "rename file", out ? own : aside);
}
