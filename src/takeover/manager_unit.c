/*
 * manager_unit.c - finds the systemd unit of another manager.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "lib/directory.h"
#include "manager_config.h"

#define SERVICE ".service"

/*
 * Only names that suggest a manager are accepted, because a manually started
 * process is in the unit of a login session or of sshd.
 */
void
manager_unit_of(pid_t pid, char unit[MANAGER_UNIT_MAX + 1])
{
	const char *pattern = "*@(patroni|auto|repmgr|stolon|keeper)*" SERVICE;
	char text[4096], *line, *rest = text;

	(void)file_read_proc(pid, "cgroup", text, sizeof(text));
	while ((line = strsep(&rest, "\n")) != NULL) {
		const char *name = basename(line);
		const int len = (int)strlen(name) - (int)strlen(SERVICE);

		if (fnmatch(pattern, name, FNM_EXTMATCH) == 0 &&
		    len <= MANAGER_UNIT_MAX)
			snprintf(unit, MANAGER_UNIT_MAX + 1, "%.*s", len, name);
	}
}

static bool
any_exists(const char *pattern)
{
	struct walk walk = directory_search("", pattern);

	while (walk_next(&walk))
		walk.result = 1;
	return walk.result > 0;
}

static bool
is_enabled(const char *unit)
{
	const char *file = PATH_FORMAT("/etc/systemd/system/%s" SERVICE, unit);
	char target[16];

	/* A masked unit is a link to /dev/null. */
	(void)file_read_link(file, target, sizeof(target));
	if (unit[0] == '\0' || strcmp(target, "/dev/null") == 0)
		return false;
	return any_exists(PATH_FORMAT("/etc/systemd/system/*.wants/%s" SERVICE,
		   unit)) ||
	    any_exists(PATH_FORMAT("/etc/rc[2-5].d/S[0-9][0-9]%s", unit));
}

/* Debian runs /etc/patroni/NAME.yml as patroni@NAME, and its default as patroni. */
static void
guess_patroni_unit(const char *config, char unit[MANAGER_UNIT_MAX + 1])
{
	const char *name = basename(config), *suffix = strstr(name, ".y");
	const bool is_default = suffix == NULL ||
	    fnmatch("@(config|patroni).*", name, FNM_EXTMATCH) == 0;

	/* A name that was cut could be that of another unit. */
	if (suffix != NULL &&
	    snprintf(unit, MANAGER_UNIT_MAX + 1, "patroni@%.*s",
		(int)(suffix - name), name) > MANAGER_UNIT_MAX)
		unit[0] = '\0';
	if (is_default && !is_enabled(unit))
		snprintf(unit, MANAGER_UNIT_MAX + 1, "patroni");
}

void
manager_complete_unit(const char *data_dir, struct manager *manager)
{
	const enum manager_kind kind = manager->is.kind;
	char *unit = manager->is.unit;
	bool has_new_config = false;

	if (!manager->is.runs && manager->config[0] == '\0')
		has_new_config = manager_search_config("", kind, data_dir,
		    manager->config);
	if (unit[0] == '\0' && kind == MANAGER_PATRONI && has_new_config)
		guess_patroni_unit(manager->config, unit);
	if (unit[0] == '\0' && kind == MANAGER_AUTO_FAILOVER &&
	    is_enabled("pgautofailover"))
		snprintf(unit, MANAGER_UNIT_MAX + 1, "pgautofailover");
	manager->is.enabled = is_enabled(unit);
}
