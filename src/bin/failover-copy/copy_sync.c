/*
 * copy_sync.c - flushes the files that a copy relies on.
 *
 * A killed server leaves writes that only the kernel has.  A file that was
 * found equal to the source's could therefore differ after a power failure.
 */
#include "copy.h"

#include <string.h>

#include "lib/file.h"

/* For more files than this, flushing their file systems is quicker. */
#define SINGLY_MAX 500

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
	rc = file_sync(copy->data_dir, !singly, errmsg);
	for (size_t i = 0; i < copy->count && rc == 0; i++) {
		const struct entry *entry = &copy->entries[i];

		if (singly && needs_sync(entry))
			rc = file_sync(PATH_JOIN(copy->data_dir, entry->path),
			    false, errmsg);
		else if (entry->location != NULL ||
		    strcmp(entry->path, PLACES_WAL) == 0)
			rc = file_sync(PATH_JOIN(copy->data_dir, entry->path),
			    true, errmsg);
	}
	return rc;
}
