/*
 * marker.c - reads and writes the files in STATE_DIR/markers.
 */
#include "lib/marker.h"

#include <errno.h>
#include <unistd.h>

#include "lib/directory.h"

int
marker_exists(const char *state_dir, const char *name, char *errmsg)
{
	return file_exists(MARKER_PATH(state_dir, name), errmsg);
}

int
marker_read(const char *state_dir, const char *name, char *text, size_t size,
    char *errmsg)
{
	if (file_read_text(MARKER_PATH(state_dir, name), text, size, errmsg) ==
	    0)
		return 0;
	return errno == ENOENT || errno == ENOTDIR ? FILE_MISSING : -1;
}

int
marker_write(const char *state_dir, const char *name, const char *text,
    char *errmsg)
{
	if (directory_make(PATH_JOIN(state_dir, MARKERS), 0700, errmsg) != 0)
		return -1;
	return file_write_text(MARKER_PATH(state_dir, name), text, errmsg);
}

/* Every start removes markers that do not exist, which must cost no sync. */
int
marker_remove(const char *state_dir, const char *name, char *errmsg)
{
	const char *path = MARKER_PATH(state_dir, name);

	file_remove_unfinished(path);
	if (unlink(path) == 0)
		return file_sync_parent(path, errmsg);
	if (errno == ENOENT || errno == ENOTDIR)
		return 0;
	return file_fail(errmsg, "remove file", path);
}
