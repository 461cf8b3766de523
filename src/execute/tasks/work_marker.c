/*
 * work_marker.c - reading and writing the files in STATE_DIR/markers.
 */
#include "work_marker.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"

void
marker_path(const struct postgres *pg, const char *name,
    char path[MARKER_PATH_MAX])
{
	snprintf(path, MARKER_PATH_MAX, "%s/markers/%s", pg->state_dir, name);
}

int
marker_exists(const struct postgres *pg, const char *name, char *errmsg)
{
	char path[MARKER_PATH_MAX];

	marker_path(pg, name, path);
	return file_exists(path, errmsg);
}

int
marker_read(const struct postgres *pg, const char *name, char *text,
    size_t size, char *errmsg)
{
	char path[MARKER_PATH_MAX];

	marker_path(pg, name, path);
	return file_read_text(path, text, size, errmsg);
}

int
marker_write(const struct postgres *pg, const char *name, const char *text,
    char *errmsg)
{
	char path[MARKER_PATH_MAX];

	snprintf(path, sizeof(path), "%s/markers", pg->state_dir);
	if (mkdir(path, 0700) == 0) {
		if (file_sync_parent(path, errmsg) != 0)
			return -1;
	} else if (errno != EEXIST)
		return fail(errmsg, "could not create directory \"%s\": %s",
		    path, strerror(errno));
	marker_path(pg, name, path);
	return file_write_text(path, text, errmsg);
}

int
marker_remove(const struct postgres *pg, const char *name, char *errmsg)
{
	char path[MARKER_PATH_MAX];

	marker_path(pg, name, path);
	file_remove_unfinished(path);
	if (unlink(path) == 0 || errno == ENOENT || errno == ENOTDIR)
		return 0;
	return fail(errmsg, "could not remove file \"%s\": %s", path,
	    strerror(errno));
}
