/*
 * repmgr_config.c - reads repmgr.conf.
 *
 * Since repmgr 5 the file has the syntax of postgresql.conf, including the
 * include directives.  Unlike in postgresql.conf, setting names are
 * case-sensitive.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "manager_config.h"

static void
add_setting(void *config, const char *file, const struct config_line *line)
{
	char name[sizeof(line->name)] = "", *value = NULL;

	(void)file;
	memcpy(name, line->word, strlen(line->name));
	if (name[0] != '\0' && line->include == INCLUDE_NONE)
		value = config_line_value(line);
	if (value != NULL)
		json_object_set_new(config, name, control_text(value));
	free(value);
}

/*
 * Returns whether a value that failoverd uses is in double quotes.  Other
 * values are not checked, because a command may legitimately start with a
 * double quote.
 */
static bool
has_double_quotes(const json_t *config)
{
	return json_text(config, "data_directory")[0] == '"' ||
	    json_text(config, "priority")[0] == '"' ||
	    json_text(config, "failover")[0] == '"';
}

json_t *
repmgr_config_load(const char *path, char *errmsg)
{
	json_t *config;
	struct config_walk walk = { .line = add_setting };

	if (access(path, R_OK) != 0) {
		file_fail(errmsg, "open file", path);
		return NULL;
	}
	walk.arg = config = json_object();
	postgres_walk(&walk, path);
	if (json_object_size(config) == 0)
		fail(errmsg,
		    "\"%s\" has no settings, or is not UTF-8 text with LF or "
		    "CRLF line ends",
		    path);
	else if (has_double_quotes(config))
		fail(errmsg,
		    "\"%s\" has a value in double quotes, but repmgr accepts "
		    "only single quotes",
		    path);
	else
		return config;
	json_decref(config);
	return NULL;
}
