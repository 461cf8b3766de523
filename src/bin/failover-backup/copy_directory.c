/*
 * copy_directory.c - chooses and checks the directory of a restored copy.
 *
 * The directory must be empty, and must not be inside the node's data directory
 * or one of its tablespaces.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "copy.h"
#include "core/mutant.h"
#include "lib/directory.h"
#include "lib/marker.h"
#include "postgres/tablespaces.h"

#define MB (INT64_C(1024) * 1024)
/* Space for WAL, needed in addition to the data size plus a tenth. */
#define SPARE_BYTES (128 * MB)
#define ELSEWHERE                                                              \
	"Choose an empty directory with --data-dir DIR, or "                   \
	"another node with --node."

int
copy_choose_directory(struct backup_run *run, const char *given,
    const char *suffix, char dir[CONF_PATH_MAX])
{
	if (given[0] == '\0' &&
	    access(PATH_PARENT(run->conf.data_dir), W_OK) != 0)
		return path_store(dir, run->conf.state_dir, suffix + 1,
		    run->errmsg);
	if (snprintf(dir, CONF_PATH_MAX, "%s%s",
		given[0] != '\0' ? given : run->conf.data_dir,
		given[0] != '\0' ? "" : suffix) >= CONF_PATH_MAX / 2)
		return fail(run->errmsg,
		    "the path for the restored copy is "
		    "too long");
	return dir[0] == '/' ?
	    0 :
	    fail(run->errmsg, "\"%s\" is not an absolute path", dir);
}

/* Returns true if path is the directory or is inside it.  Both must exist. */
static bool
is_inside(const char *path, const char *directory)
{
	char real[2][PATH_BUFFER_SIZE];

	return realpath(path, real[0]) != NULL &&
	    realpath(directory, real[1]) != NULL &&
	    (strcmp(real[0], real[1]) == 0 || path_is_below(real[0], real[1]));
}

/* Returns true if the path is inside a matching entry, following links. */
static bool
is_inside_any(const char *path, const char *directory, const char *pattern)
{
	struct walk walk = directory_walk(directory, pattern, NULL);

	while (walk_next(&walk))
		walk.result = is_inside(path, walk.path);
	return walk.result > 0;
}

static bool
is_in_use(const struct backup_run *run, const char *path)
{
	return is_inside(path, run->conf.data_dir) ||
	    is_inside_any(path, run->conf.data_dir, "*") ||
	    is_inside_any(path, run->conf.data_dir, MATCH_TABLESPACES);
}

/*
 * Returns the space that a restore test uses on the file system of dir.  That
 * space counts as free, because a restore interrupts the test.
 */
static int64_t
bytes_of_test(struct backup_run *run, const char *dir)
{
	struct stat ours, tests;
	struct restored test;

	if (restored_find(&run->pg, MARKER_RESTORE_TEST, &test, run->errmsg) ==
		1 &&
	    stat(PATH_EXISTING(dir), &ours) == 0 &&
	    stat(test.dir, &tests) == 0 && ours.st_dev == tests.st_dev)
		return (int64_t)entry_measure(test.dir).allocated_bytes;
	return 0;
}

int
copy_check_space(struct backup_run *run, const char *dir, int64_t bytes)
{
	const int64_t room = free_bytes(dir);
	const int64_t wal_bytes = 4 *
	    json_number_of(run->cluster, "segment_bytes");
	const int64_t needed = bytes + bytes / 10 +
	    (wal_bytes > SPARE_BYTES ? wal_bytes : SPARE_BYTES);

	if (room < 0 || room >= needed ||
	    bytes_of_test(run, dir) + free_bytes(dir) >= needed)
		return 0;
	return run_fail_hint(run,
	    "Free some disk space, or choose another location.",
	    "%s has %" PRId64
	    " MB free for \"%s\", but the restore needs %" PRId64 " MB",
	    run->conf.node, room / MB, dir, needed / MB);
}

int
copy_check_directory(struct backup_run *run, const char *dir, int64_t bytes)
{
	const char *there = PATH_EXISTING(dir);

	if (is_in_use(run, there) && !RULE_OFF("backup-not-in-use"))
		return run_fail_hint(run, ELSEWHERE,
		    "\"%s\" is in use by the database of %s", dir,
		    run->conf.node);
	if (directory_count(dir, MATCH_CONTENTS) != 0 &&
	    !RULE_OFF("backup-into-empty"))
		return run_fail_hint(run, ELSEWHERE,
		    "\"%s\" on %s is not an empty directory", dir,
		    run->conf.node);
	if (access(there, W_OK | X_OK) != 0)
		return run_fail_hint(run, ELSEWHERE,
		    "%s cannot write to \"%s\": %s", run->conf.node, there,
		    strerror(errno));
	return copy_check_space(run, dir, bytes);
}
