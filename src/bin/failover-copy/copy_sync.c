/*
 * copy_sync.c - flushes the files that a copy relies on.
 *
 * A killed server leaves writes that only the kernel has.  A file that was
 * found equal to the source's could therefore differ after a power failure.
 */
#include "copy.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* For more files than this, flushing their file systems is quicker. */
#define SINGLY_MAX 500

static int
sync_one(const struct copy *copy, const char *relative, int (*flush)(int fd),
    char *errmsg)
{
	char path[2 * CONF_PATH_MAX];
	int fd, rc = 0;

	tree_path(copy->data_dir, relative, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || flush(fd) != 0)
		rc = copy_file_error("fsync", path, errmsg);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* Replay repeats the unflushed changes of a trusted file. */
static bool
needs_sync(const struct entry *entry)
{
	return entry->is_directory ||
	    (entry->is_here && !entry->is_trusted && !entry->is_whole);
}

int
copy_sync(struct copy *copy, char *errmsg)
{
	size_t count = 0;
	bool singly;
	int rc;

	copy_begin_phase(copy, REJOINING_SYNCING, 0);
	for (size_t i = 0; i < copy->count; i++)
		count += needs_sync(&copy->entries[i]);
	singly = copy->stage != NULL && count <= SINGLY_MAX;
	rc = sync_one(copy, "", singly ? fsync : syncfs, errmsg);
	for (size_t i = 0; i < copy->count && rc == 0; i++) {
		const struct entry *entry = &copy->entries[i];

		if (singly && needs_sync(entry))
			rc = sync_one(copy, entry->path, fsync, errmsg);
		else if (entry->location != NULL ||
		    strcmp(entry->path, PLACES_WAL) == 0)
			rc = sync_one(copy, entry->path, syncfs, errmsg);
	}
	return rc;
}
