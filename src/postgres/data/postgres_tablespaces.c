/*
 * postgres_tablespaces.c - notes where the tablespaces and the WAL of the local
 * cluster are, for the day that its data directory has to be copied again.
 *
 * Must never change the data directory.
 */
#include "postgres/postgres.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/postgres_file.h"
#include "lib/fail.h"
#include "postgres/tablespaces.h"

/* A line for a link; whatever is no link is in the data directory. */
static int
add_link(const char *link, const char *name, char text[PLACES_SIZE],
    char *errmsg)
{
	char target[CONF_PATH_MAX];
	ssize_t n = readlink(link, target, sizeof(target));
	size_t len = strlen(text);

	if (n <= 0 || target[0] != '/')
		return 0;
	if (n >= (ssize_t)sizeof(target) || snprintf(text + len, PLACES_SIZE -
	    len, "%s %.*s\n", name, (int)n, target) >=
	    (int)(PLACES_SIZE - len))
		return fail(errmsg, "the tablespace paths are too long to be "
		    "recorded");
	return 0;
}

static int
read_links(const struct postgres *pg, char text[PLACES_SIZE], char *errmsg)
{
	char path[CONF_PATH_MAX], link[CONF_PATH_MAX];
	struct dirent *entry;
	int result;
	DIR *dir;

	if (postgres_path(path, pg->data_dir, PLACES_WAL, errmsg) != 0 ||
	    add_link(path, PLACES_WAL, text, errmsg) != 0 ||
	    postgres_path(path, pg->data_dir, "pg_tblspc", errmsg) != 0)
		return -1;
	dir = opendir(path);
	if (dir == NULL)
		return errno == ENOENT ? 0 : fail(errmsg, "could not open directory \"%.300s\": %s",
		    path, strerror(errno));
	result = 0;
	while (result == 0 && (entry = readdir(dir)) != NULL)
		if (strspn(entry->d_name, "0123456789") ==
		    strlen(entry->d_name))
			result = postgres_path(link, path, entry->d_name,
			    errmsg) != 0 ? -1 : add_link(link, entry->d_name,
			    text, errmsg);
	closedir(dir);
	return result;
}

int
postgres_note_places(const struct postgres *pg, char *errmsg)
{
	char path[CONF_PATH_MAX], file[CONF_PATH_MAX], text[PLACES_SIZE] = "";
	char *noted;
	int result;

	if (postgres_path(path, pg->data_dir, "PG_VERSION", errmsg) != 0 ||
	    postgres_path(file, pg->state_dir, "markers/" PLACES_FILE,
	    errmsg) != 0)
		return -1;
	if (access(path, F_OK) != 0)
		return 0;
	if (read_links(pg, text, errmsg) != 0)
		return -1;
	if (text[0] == '\0')
		return access(file, F_OK) != 0 ? 0 :
		    postgres_file_remove(file, errmsg);
	result = postgres_file_read(file, &noted, errmsg);
	if (result == 0 && strcmp(noted, text) == 0) {
		free(noted);
		return 0;
	}
	free(noted);
	if (result < 0 || postgres_path(path, pg->state_dir, "markers",
	    errmsg) != 0)
		return -1;
	if (mkdir(path, 0700) != 0 && errno != EEXIST)
		return fail(errmsg, "could not create directory \"%.300s\": "
		    "%s", path, strerror(errno));
	return postgres_file_write(file, text, 0600, NULL, errmsg);
}
