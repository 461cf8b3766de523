/*
 * reserve.c - owns STATE_DIR/reserve.
 *
 * A file must never be overwritten while somebody can still read it under its
 * former name, or while a power cut could give that name back to it.
 */
#include "lib/reserve.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"

#define SPARES	    32
#define SMALL_BYTES ((size_t)16 * 1024)
/* So many of the spare files have twice the room of the longest file written. */
#define LARGE_SPARES 12
#define LARGE_BYTES  ((size_t)128 * 1024)
/* An unused reserve is checked this often. */
#define CHECK_MS 300000

static char directory[PATH_MAX - 16];
static size_t prefix_len; /* of the state directory and its slash */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_bool drawn;
static atomic_size_t large_bytes = LARGE_BYTES;

void
reserve_open(const char *state_dir)
{
	snprintf(directory, sizeof(directory), "%s/" RESERVE_NAME, state_dir);
	prefix_len = strlen(state_dir) + 1;
}

bool
reserve_serves(const char *path, size_t len)
{
	size_t bytes = large_bytes;

	if (prefix_len == 0 || strncmp(path, directory, prefix_len) != 0)
		return false;
	while (bytes < 2 * len)
		large_bytes = bytes *= 2;
	return true;
}

bool
reserve_is_drawn(void)
{
	return drawn;
}

static const char *
spare_path(int number, char *path)
{
	snprintf(path, PATH_MAX, "%s/%d", directory, number);
	return path;
}

static size_t
room_of(const struct stat *st)
{
	return (size_t)st->st_blocks * 512;
}

/* ---- while there is room ---- */

/* The blocks lie beyond the end of the file, so that any length fits exactly. */
static bool
renew(const char *spare, size_t bytes)
{
	const char *next = PATH_JOIN(directory, "next");
	struct stat st;
	bool made;
	int fd;

	if (lstat(spare, &st) == 0 && st.st_size == 0 && st.st_nlink == 1 &&
	    room_of(&st) >= bytes)
		return true;
	(void)mkdir(directory, 0700);
	fd = open(next, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	made = fd >= 0 &&
	    fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)bytes) == 0 &&
	    fstat(fd, &st) == 0 && room_of(&st) >= bytes &&
	    rename(next, spare) == 0;
	file_close(fd);
	if (!made)
		(void)unlink(next);
	return made;
}

void
reserve_refill(void)
{
	static int64_t due_ms;
	static size_t tried_bytes;
	const size_t large = large_bytes;
	char spare[PATH_MAX];
	uint64_t room;
	int i = 0;

	if (prefix_len == 0 ||
	    (!drawn && large == tried_bytes && clock_now_ms() < due_ms) ||
	    file_free_space(PATH_PARENT(directory), &room, NULL, NULL) != 0 ||
	    room < large * 2 * LARGE_SPARES)
		return;
	pthread_mutex_lock(&lock);
	due_ms = clock_now_ms() + CHECK_MS;
	tried_bytes = large;
	while (i < SPARES &&
	    renew(spare_path(i, spare), i < LARGE_SPARES ? large : SMALL_BYTES))
		i++;
	if (i == SPARES)
		drawn = false;
	pthread_mutex_unlock(&lock);
}

/* ---- while there is none ---- */

/*
 * The kernel refuses a lease on a file that is open elsewhere.  It signals the
 * holder if somebody opens the file, and SIGURG is ignored by default.
 */
static int
open_unshared(const char *spare)
{
	const int fd = open(spare, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fcntl(fd, F_SETSIG, SIGURG) == 0 &&
	    fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
	    fcntl(fd, F_SETLEASE, F_UNLCK) == 0)
		return fd;
	file_close(fd);
	return -1;
}

/*
 * Shortening a file frees the blocks beyond its new end, so that costs most.
 * Otherwise the smallest file is best, and of those the most used one.
 */
static uint64_t
cost_of(const struct stat *st, size_t len)
{
	const uint64_t unused = room_of(st) - len;

	if ((size_t)st->st_size <= len)
		return unused + (len - (size_t)st->st_size);
	return unused < (uint64_t)st->st_blksize ? unused : unused + UINT32_MAX;
}

static int
open_cheapest(size_t len, char *spare)
{
	uint64_t least = UINT64_MAX;
	char path[PATH_MAX];
	struct stat st;
	int best = -1, fd;

	for (int i = 0; i < SPARES; i++) {
		if (lstat(spare_path(i, path), &st) != 0 ||
		    !S_ISREG(st.st_mode) || st.st_nlink != 1 ||
		    room_of(&st) < len || cost_of(&st, len) >= least ||
		    (fd = open_unshared(path)) < 0)
			continue;
		file_close(best);
		best = fd;
		least = cost_of(&st, len);
		spare_path(i, spare);
	}
	return best;
}

static int
shorten(int fd, size_t len)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return -1;
	if ((size_t)st.st_size <= len)
		return 0;
	if (ftruncate(fd, (off_t)len) != 0)
		return -1;
	(void)fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)room_of(&st));
	return 0;
}

/* The sync makes the rename durable by which the file became a spare one. */
int
reserve_begin(size_t len, char *spare)
{
	int fd;

	pthread_mutex_lock(&lock);
	fd = open_cheapest(len, spare);
	if (fd >= 0 && file_sync_directory(directory, NULL) == 0 &&
	    shorten(fd, len) == 0) {
		drawn = true;
		return fd;
	}
	file_close(fd);
	pthread_mutex_unlock(&lock);
	return -1;
}

static bool
is_regular(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode);
}

int
reserve_end(const char *spare, const char *path)
{
	int result = -1;

	if (path != NULL && is_regular(path))
		result = renameat2(AT_FDCWD, spare, AT_FDCWD, path,
		    RENAME_EXCHANGE);
	if (path != NULL && result != 0)
		result = rename(spare, path);
	pthread_mutex_unlock(&lock);
	return result;
}

int
reserve_unlink(const char *path)
{
	char spare[PATH_MAX];
	int result = -1;

	if (!drawn || !reserve_serves(path, 0) || !is_regular(path))
		return unlinkat(AT_FDCWD, path, 0);
	pthread_mutex_lock(&lock);
	for (int i = 0; i < SPARES && result != 0; i++)
		result = renameat2(AT_FDCWD, path, AT_FDCWD,
		    spare_path(i, spare), RENAME_NOREPLACE);
	pthread_mutex_unlock(&lock);
	return result == 0 ? 0 : unlink(path);
}
