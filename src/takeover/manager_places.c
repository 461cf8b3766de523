/*
 * manager_places.c - searches for the configuration of a manager when no
 * process reveals its path.
 *
 * Only a configuration that names this node's data directory is accepted.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "manager_config.h"

#define UNITS(name)                                                            \
	"{/etc,/usr/lib,/lib}/systemd/system/*" name "*.service{.d/*.conf,}"

struct config_search {
	const char *root, *data_dir;
	enum manager_kind kind;
	char *found;
};

const char *
manager_config_data_dir(enum manager_kind kind, const json_t *config)
{
	return kind == MANAGER_REPMGR ?
	    json_text(config, "data_directory") :
	    json_text(json_object_get(config, "postgresql"), "data_dir");
}

/* Returns whether test returns true for any path that matches the pattern. */
static bool
any_path(const struct config_search *search, const char *directory,
    const char *pattern,
    bool (*test)(const struct config_search *, const char *))
{
	struct walk walk = directory_search(directory, pattern);

	while (walk_next(&walk))
		walk.result = test(search, walk.path);
	return walk.result > 0;
}

static bool
try_config(const struct config_search *search, const char *path)
{
	char errmsg[ERRMSG_MAX];
	json_t *config = search->kind == MANAGER_REPMGR ?
	    repmgr_config_load(path, errmsg) :
	    patroni_config_load(path, NULL, errmsg);
	const char *named = manager_config_data_dir(search->kind, config);
	bool ours = named[0] == '/' && strlen(path) < CONF_PATH_MAX &&
	    file_is_same(named, search->data_dir);

	json_decref(config);
	if (ours)
		memcpy(search->found, path, strlen(path) + 1);
	return ours;
}

/*
 * Tries each absolute path in the command line and the variables of a systemd
 * unit as the manager's configuration.
 */
static bool
try_unit(const struct config_search *search, const char *unit)
{
	char errmsg[ERRMSG_MAX], *text, *rest, *line, *word;
	bool found = false;

	if (file_load(unit, &text, errmsg) != 0)
		return false;
	for (rest = text; !found && (line = strsep(&rest, "\n")) != NULL;) {
		line += strspn(line, " \t");
		if (line[0] == '#' || line[0] == ';' ||
		    strstr(line, "Directory=") != NULL)
			continue;
		while (!found && (word = strsep(&line, " \t\r=\"'")) != NULL)
			found = word[0] == '/' &&
			    try_config(search,
				PATH_FORMAT("%s%s", search->root, word));
	}
	free(text);
	return found;
}

/*
 * Returns whether a YAML file is one part of a Patroni configuration directory.
 * Debian's dcs.yml and the configuration of patronictl do not count.
 */
static bool
is_fragment(const struct config_search *search, const char *path)
{
	char errmsg[ERRMSG_MAX];
	json_auto_t *config = patroni_config_load(path, NULL, errmsg);

	return json_object_size(config) > 0 &&
	    manager_config_data_dir(search->kind, config)[0] == '\0' &&
	    strstr(path, "/dcs.yml") == NULL &&
	    strstr(path, "/patronictl.") == NULL;
}

static bool
try_patroni_directory(const struct config_search *search, const char *path)
{
	return (any_path(search, path, "*.{yml,yaml}", is_fragment) &&
		   try_config(search, path)) ||
	    any_path(search, path, "*.{yml,yaml}", try_config);
}

bool
manager_search_config(const char *root, enum manager_kind kind,
    const char *data_dir, char path[CONF_PATH_MAX])
{
	const struct config_search search = { root, data_dir, kind, path };

	path[0] = '\0';
	if (kind == MANAGER_REPMGR)
		return any_path(&search, root,
			   "{/etc/default/repmgrd," UNITS("repmgr") "}",
			   try_unit) ||
		    any_path(&search, root,
			"/etc/{,repmgr/,repmgr/*/,postgresql-common/,"
			"postgresql/*/*/}repmgr.conf",
			try_config);
	return kind == MANAGER_PATRONI &&
	    (any_path(&search, root, UNITS("patroni"), try_unit) ||
		any_path(&search, root, "/etc/patroni*.{yml,yaml}",
		    try_config) ||
		any_path(&search, root, "/etc/patroni*/{,*/}",
		    try_patroni_directory));
}
