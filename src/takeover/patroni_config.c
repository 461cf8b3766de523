/*
 * patroni_config.c - reads Patroni's local configuration: either a file or
 * directory, which the PATRONI_* variables override, or the variable
 * PATRONI_CONFIGURATION.
 *
 * The order of precedence follows patroni/config.py in versions 3 and 4.
 */
#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "manager_config.h"
#include "yaml_json.h"

#define PREFIX	       "PATRONI_"
#define WHOLE_VARIABLE PREFIX "CONFIGURATION"

/*
 * Merges a later configuration into config.  Mappings are merged recursively, a
 * null removes its key, and any other value replaces the old value.
 */
static void
overlay(json_t *config, json_t *later)
{
	const char *key;
	json_t *value;

	json_object_foreach(later, key, value) {
		json_t *present = json_object_get(config, key);

		if (json_is_null(value))
			json_object_del(config, key);
		else if (json_is_object(value) && json_is_object(present))
			overlay(present, value);
		else
			json_object_set(config, key, value);
	}
}

static int
add_text(json_t *config, const char *name, const char *bytes, size_t len,
    char *errmsg)
{
	char cause[ERRMSG_MAX];
	json_auto_t *document = yaml_to_json(bytes, len, cause);

	if (document == NULL)
		return fail(errmsg, "could not parse \"%s\": %s", name, cause);
	if (!json_is_object(document) && !json_is_null(document))
		return fail(errmsg, "\"%s\" is not a YAML mapping", name);
	overlay(config, document);
	return 0;
}

static int
add_file(json_t *config, const char *path, char *errmsg)
{
	SCOPED_FREE char *bytes = NULL;
	size_t size;

	if (file_load_bytes(path, &bytes, &size, errmsg) != 0)
		return -1;
	return add_text(config, path, bytes, size, errmsg);
}

static int
add_path(json_t *config, const char *path, char *errmsg)
{
	struct walk walk;
	struct stat st;

	if (stat(path, &st) != 0 || S_ISREG(st.st_mode))
		return add_file(config, path, errmsg);
	walk = directory_walk(path, "*.y?(a)ml", errmsg);
	while (walk_next(&walk))
		if (stat(walk.path, &st) == 0 && S_ISREG(st.st_mode))
			walk.result = add_file(config, walk.path, errmsg);
	return walk.result;
}

/* ---- the environment ---- */

static bool
matches(const char *pattern, const char *name)
{
	return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

/*
 * Adds a PATRONI_* variable to config as the corresponding key.  A variable
 * without a corresponding key is added under its own name.
 */
static void
add_variable(json_t *config, const char *variable, json_t *value)
{
	char name[128], *key;
	json_t *parent = config;

	snprintf(name, sizeof(name), "%s", variable + strlen(PREFIX));
	for (key = name; *key != '\0'; key++)
		*key = (char)tolower((unsigned char)*key);
	key = strchrnul(name, '_');
	if (matches("@(replication|superuser|rewind)_*", name))
		parent = json_child(json_child(config, "postgresql"),
		    "authentication");
	else if (!matches("@(restapi|ctl|log|raft|etcd|etcd3|consul|zookeeper|"
			  "exhibitor|kubernetes|citus)_*",
		     name) &&
	    !matches("postgresql_@(listen|*_address|*_dir|pgpass)", name)) {
		json_object_set(config,
		    matches("@(name|namespace|scope)", name) ? name : variable,
		    value);
		return;
	}
	*key++ = '\0';
	parent = json_child(parent, name);
	if (matches("@(restapi|ctl)", name) &&
	    matches("@(username|password)", key))
		parent = json_child(parent, "authentication");
	json_object_set(parent, key, value);
}

static void
add_variables(json_t *config, json_t *environment)
{
	const char *name;
	json_t *value;

	json_object_foreach(environment, name, value)
		if (matches(PREFIX "*", name) &&
		    json_string_length(value) > 0 &&
		    strcmp(name, WHOLE_VARIABLE) != 0)
			add_variable(config, name, value);
}

json_t *
patroni_config_load(const char *path, json_t *environment, char *errmsg)
{
	const char *whole = json_text(environment, WHOLE_VARIABLE);
	json_t *config = json_object();

	if ((path[0] != '\0' ? add_path(config, path, errmsg) :
			       add_text(config, WHOLE_VARIABLE, whole,
				   strlen(whole), errmsg)) != 0) {
		json_decref(config);
		return NULL;
	}
	/*
	 * If PATRONI_CONFIGURATION is used, the other variables have no effect.
	 */
	if (path[0] != '\0' || json_object_size(config) == 0)
		add_variables(config, environment);
	return config;
}
