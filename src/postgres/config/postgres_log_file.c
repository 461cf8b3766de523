/*
 * postgres_log_file.c - checks that the logging collector can open its file.
 *
 * PostgreSQL's SysLogger_Start() creates log_directory, but not its parents, and
 * opens the file for appending.  This check creates nothing.
 */
#include "postgres/postgres_log_file.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/path.h"
#include "postgres/postgres.h"

char *
postgres_next_value(const struct postgres *pg, const json_t *values,
    const char *name, const char *builtin, char *value, size_t size)
{
	if (json_object_get(values, name) != NULL)
		snprintf(value, size, "%s", json_text(values, name));
	else
		postgres_user_value(pg, name, builtin, value, size);
	return value;
}

/* Returns 0 if the file could be opened, or else an errno. */
static int
try_file(const char *path, bool parent_is_created)
{
	char *parent = dirname(PATH_FORMAT("%s", path));
	struct stat st;

	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
		return EISDIR;
	if (access(path, W_OK) == 0)
		return 0;
	if (errno != ENOENT)
		return errno;
	if (parent_is_created && lstat(parent, &st) != 0)
		parent = dirname(parent);
	return access(parent, W_OK) == 0 ? 0 : errno;
}

int
postgres_check_log_file(const struct postgres *pg, const json_t *values,
    char *errmsg)
{
	char value[CONF_PATH_MAX], name[CONF_PATH_MAX],
	    directory[PATH_BUFFER_SIZE] = "";
	int error;

	postgres_next_value(pg, values, "logging_collector", "off", value,
	    sizeof(value));
	if (postgres_boolean(value) != 1)
		return 0;
	postgres_next_value(pg, values, "log_filename",
	    "postgresql-%Y-%m-%d_%H%M%S.log", value, sizeof(value));
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
	clock_local_text(name, sizeof(name), value, time(NULL));
#pragma GCC diagnostic pop
	postgres_next_value(pg, values, "log_directory", "log", value,
	    sizeof(value));
	if (value[0] != '\0')
		path_from(directory, pg->data_dir, value);
	error = try_file(PATH_JOIN(directory, name), strchr(name, '/') == NULL);
	return error == 0 ?
	    0 :
	    fail(errmsg,
		"could not open log_filename in log_directory \"%s\": %s",
		value, strerror(error));
}

int
postgres_check_outputs(const struct postgres *pg, char *errmsg)
{
	char list[POSTGRES_VALUE_MAX], directory[CONF_PATH_MAX];
	const char *rest = pg->socket_dir;

	if ((errno = try_file(pg->log_file, false)) != 0)
		return file_fail(errmsg, "open log file", pg->log_file);
	if (rest[0] == '\0')
		rest = postgres_next_value(pg, NULL, "unix_socket_directories",
		    "", list, sizeof(list));
	while (postgres_next_item(&rest, directory, sizeof(directory)))
		if (directory[0] == '/' && access(directory, W_OK | X_OK) != 0)
			return file_fail(errmsg, "create a socket in",
			    directory);
	return postgres_check_log_file(pg, NULL, errmsg);
}
