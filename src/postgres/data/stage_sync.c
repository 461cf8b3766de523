/*
 * stage_sync.c - flushes the files that a stage's journal names.
 *
 * Flushing a whole file system also waits for whatever other programs have
 * written to it.  That is done only for so many files that flushing each of
 * them would take longer.
 */
#include "stage_sync.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"

/*
 * Up to this many files are flushed one by one with fsync().  For any further
 * files, one syncfs() of their file system is cheaper.
 */
#define SINGLY_MAX  2000
#define DEVICES_MAX 64

struct stage_syncer {
	char previous[PATH_BUFFER_SIZE]; /* the path that was flushed last */
	size_t count;
	dev_t devices[DEVICES_MAX]; /* the file systems that were flushed */
	size_t device_count;
};

/* A path may be missing because the journal removes it or its directory. */
static int
sync_path(struct stage_syncer *syncer, const char *path, char *errmsg)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return errno == ENOENT ? 0 : file_fail(errmsg, "fsync", path);
	if (++syncer->count <= SINGLY_MAX)
		return file_sync(path, false, errmsg);
	for (size_t i = 0; i < syncer->device_count; i++)
		if (syncer->devices[i] == st.st_dev)
			return 0;
	if (syncer->device_count < DEVICES_MAX)
		syncer->devices[syncer->device_count++] = st.st_dev;
	return file_sync(path, true, errmsg);
}

/*
 * Flushes a file, and those of its directories that the previous path was not
 * in.  The first `top` bytes of the path name the data directory.
 */
static int
sync_with_parents(struct stage_syncer *syncer, char *path, size_t top,
    char *errmsg)
{
	int rc = 0;

	if (strcmp(path, syncer->previous) == 0)
		return 0;
	for (char *slash = path + top; slash != NULL && rc == 0;
	     slash = strchr(slash + 1, '/')) {
		if (strncmp(path, syncer->previous,
			(size_t)(slash + 1 - path)) == 0)
			continue;
		*slash = '\0';
		rc = sync_path(syncer, path, errmsg);
		*slash = '/';
	}
	snprintf(syncer->previous, sizeof(syncer->previous), "%s", path);
	return rc == 0 ? sync_path(syncer, path, errmsg) : rc;
}

int
stage_sync(const char *data_dir, const char *tree, const char *journal,
    char *errmsg)
{
	struct stage_syncer syncer = { 0 };
	char line[PATH_BUFFER_SIZE], path[PATH_BUFFER_SIZE];
	FILE *in = fopen(journal, "re");
	int rc = 0;

	if (in == NULL)
		return file_fail(errmsg, "open file", journal);
	while (rc == 0 && fgets(line, sizeof(line), in) != NULL) {
		int at = 0;

		line[strcspn(line, "\n")] = '\0';
		(void)sscanf(line, "%*c %*[0-9] %*[0-9] %n", &at);
		if (at == 0)
			continue;
		path_format(path, "%s/%s%s%s", data_dir, tree,
		    tree[0] != '\0' ? "/" : "", line + at);
		rc = sync_with_parents(&syncer, path, strlen(data_dir), errmsg);
	}
	if (rc == 0 && (ferror(in) != 0 || fsync(fileno(in)) != 0))
		rc = file_fail(errmsg, "fsync", journal);
	fclose(in);
	return rc;
}
