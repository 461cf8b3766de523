/*
 * path.c - builds paths and takes them apart.
 */
#include "lib/path.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/fail.h"

char *
path_format(char path[PATH_BUFFER_SIZE], const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(path, PATH_BUFFER_SIZE, format, ap);
	va_end(ap);
	return path;
}

char *
path_from(char path[PATH_BUFFER_SIZE], const char *directory, const char *name)
{
	return name[0] == '/' ? path_format(path, "%s", name) :
				path_format(path, "%s/%s", directory, name);
}

char *
path_parent(char *path)
{
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	while (len > 0 && path[len - 1] != '/')
		len--;
	if (len == 0)
		return memcpy(path, ".", 2);
	path[len > 1 ? len - 1 : 1] = '\0';
	return path;
}

char *
path_existing(char *path)
{
	while (path[0] == '/' && path[1] != '\0' && access(path, F_OK) != 0)
		path_parent(path);
	return path;
}

int
path_store(char *path, const char *directory, const char *name, char *errmsg)
{
	if (snprintf(path, CONF_PATH_MAX, "%s/%s", directory, name) <
	    CONF_PATH_MAX)
		return 0;
	return fail(errmsg, "path \"%s/%s\" is longer than %d bytes", directory,
	    name, CONF_PATH_MAX - 1);
}

bool
path_is_below(const char *path, const char *directory)
{
	const size_t len = strlen(directory);

	return strncmp(path, directory, len) == 0 && path[len] == '/';
}

/* Callers store the directory, and a name that was cut could be another one. */
bool
path_find_program(const char *name, char path[PATH_BUFFER_SIZE])
{
	const char *at = getenv("PATH");

	if (at == NULL)
		at = "/usr/local/bin:/usr/bin:/bin";
	while (*at != '\0') {
		const size_t len = strcspn(at, ":");

		path_format(path, "%.*s/%s", (int)len, at, name);
		if (*at == '/' && len < CONF_PATH_MAX &&
		    access(path, X_OK) == 0)
			return true;
		at += len + (at[len] == ':');
	}
	return false;
}
