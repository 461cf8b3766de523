/*
 * room.c - checks that the disks have room for a stage before it is filled.
 *
 * Everything that is fetched lies in the stage first, on the data directory's
 * file system.  Installing it needs further room where a file grows in place,
 * and where a file moves to the file system of a tablespace or of pg_wal.
 */
#include "copy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"

#define MB ((uint64_t)1024 * 1024)
/*
 * Disk space that must stay free beyond the fetched files, for the list of
 * staged changes and for starting PostgreSQL afterwards.
 */
#define RESERVE_BYTES (4 * MB)
/* A file system allocates whole blocks, which are rarely larger than this. */
#define BLOCK_BYTES 4096

struct disk_need {
	dev_t device;
	char path[PATH_BUFFER_SIZE];
	uint64_t bytes;
};

struct disk_needs {
	const struct copy *copy;
	struct disk_need *disks; /* the data directory's comes first */
	size_t count;
};

/* Finds a directory's disk.  A missing directory counts for the first disk. */
static struct disk_need *
disk_of(struct disk_needs *needs, const char *relative)
{
	struct disk_need *disk = &needs->disks[needs->count];
	struct stat st = { 0 };

	path_format(disk->path, "%s/%s", needs->copy->data_dir, relative);
	if (stat(disk->path, &st) != 0 && needs->count > 0)
		return needs->disks;
	for (size_t i = 0; i < needs->count; i++)
		if (needs->disks[i].device == st.st_dev)
			return &needs->disks[i];
	disk->device = st.st_dev;
	needs->count++;
	return disk;
}

static void
add_files(struct disk_needs *needs)
{
	struct disk_need *const stage = needs->disks, *disk = stage;
	const char *tablespace = NULL;

	for (size_t i = 0; i < needs->copy->count; i++) {
		const struct entry *entry = &needs->copy->entries[i];
		const uint64_t bytes = content_bytes(entry);

		/* The entries of a tablespace follow its link. */
		if (entry->location != NULL) {
			tablespace = entry->path;
			disk = disk_of(needs, tablespace);
		} else if (tablespace != NULL &&
		    !text_starts(entry->path, tablespace))
			disk = stage;
		if (bytes == 0)
			continue;
		stage->bytes += bytes + BLOCK_BYTES;
		if (entry->size > entry->size_here &&
		    (disk != stage || (entry->is_here && !entry->is_whole)))
			disk->bytes += entry->size - entry->size_here;
	}
}

static int
check_disk(const struct disk_need *disk, char *errmsg)
{
	const uint64_t needed = disk->bytes + RESERVE_BYTES;
	uint64_t available;

	if (disk->bytes == 0)
		return 0;
	if (file_free_space(disk->path, &available, NULL, errmsg) != 0)
		return -1;
	if (available >= needed)
		return 0;
	fail(errmsg,
	    "%s: %llu MB more must be free in \"%s\" (%llu MB are "
	    "needed)",
	    strerror(ENOSPC),
	    (unsigned long long)((needed - available + MB - 1) / MB),
	    disk->path, (unsigned long long)((needed + MB - 1) / MB));
	return ROOM_SHORT;
}

int
room_check(const struct copy *copy, bool with_files, uint64_t wal_bytes,
    char *errmsg)
{
	struct disk_needs needs = { .copy = copy };
	struct disk_need *wal;
	size_t most = 2;
	int rc = 0;

	for (size_t i = 0; i < copy->count; i++)
		most += copy->entries[i].location != NULL;
	needs.disks = allocate(most * sizeof(*needs.disks));
	disk_of(&needs, "")->bytes = wal_bytes;
	wal = disk_of(&needs, "pg_wal");
	wal->bytes = wal_bytes;
	if (with_files)
		add_files(&needs);
	for (size_t i = 0; i < needs.count && rc == 0; i++)
		rc = check_disk(&needs.disks[i], errmsg);
	free(needs.disks);
	return rc;
}
