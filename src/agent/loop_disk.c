/*
 * loop_disk.c - limits how long the main loop waits for a file read, and
 * reports file writes from the loop.
 */
#include "agent/loop_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "guard/procfs.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"

#define PATIENCE_MIN_MS 250
#define PATIENCE_MAX_MS 1000
#define PAUSE_NS	10000000L
#define SECOND_NS	1000000000L
/* size limit of a test read; larger than any file that the main loop reads */
#define READ_BYTES 16384

/*
 * A test read of a file by a worker.  It is allocated on the heap because the
 * worker may still be blocked after the loop has stopped waiting.
 */
struct trial {
	char path[PATH_BUFFER_SIZE], directory[PATH_BUFFER_SIZE];
	sem_t over;
	atomic_int thread; /* the worker's thread ID; 0 until it has started */
	int64_t took_ms;
};

static uv_loop_t *watched_loop;
static struct trial *stuck[WORKERS_TRIALS];
/*
 * How long the loop waits for a test read.  The limit grows if the disk is slow
 * but still responds.
 */
static int64_t patience_ms = PATIENCE_MIN_MS;

static int
trial_run(void *job, char *errmsg)
{
	struct trial *trial = job;
	const monotime_t begun = monotime_now();
	char bytes[READ_BYTES];
	int fd;

	(void)errmsg;
	trial->thread = gettid();
	fd = open(trial->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd >= 0) {
		if (read(fd, bytes, sizeof(bytes)) > 0)
			explicit_bzero(bytes, sizeof(bytes));
		close(fd);
	}
	trial->took_ms = monotime_diff_ms(monotime_now(), begun);
	sem_post(&trial->over);
	return 0;
}

static void
trial_done(void *job, const char *error)
{
	struct trial *trial = job;
	unsigned i;

	(void)error;
	for (i = 0; i < WORKERS_TRIALS; i++)
		if (stuck[i] == trial)
			stuck[i] = NULL;
	patience_ms = PATIENCE_MIN_MS + 2 * trial->took_ms;
	if (trial->took_ms > PATIENCE_MAX_MS)
		patience_ms = PATIENCE_MIN_MS;
	sem_destroy(&trial->over);
	free(trial);
}

/*
 * Returns true if the worker is only waiting for a CPU, in which case its delay
 * says nothing about the disk.
 */
static bool
is_runnable(const struct trial *trial)
{
	int fd = trial->thread != 0 ? procfs_open(trial->thread) : -1;
	bool runnable = fd < 0 || procfs_state(fd) == 'R';

	if (fd >= 0)
		close(fd);
	return runnable;
}

static bool
ends_in_time(struct trial *trial)
{
	const monotime_t begun = monotime_now();
	struct timespec until;
	int64_t waited_ms;

	do {
		clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec += (until.tv_nsec + PAUSE_NS) / SECOND_NS;
		until.tv_nsec = (until.tv_nsec + PAUSE_NS) % SECOND_NS;
		if (sem_clockwait(&trial->over, CLOCK_MONOTONIC, &until) == 0)
			return true;
		waited_ms = monotime_diff_ms(monotime_now(), begun);
	} while (waited_ms < PATIENCE_MAX_MS &&
	    (waited_ms < patience_ms || is_runnable(trial)));
	return sem_trywait(&trial->over) == 0;
}

/*
 * Returns the entry of stuck[] in which to record a test read if it hangs.
 * Returns NULL if a read in the same directory is already stuck or all entries
 * are taken, so that no test should be started.
 */
static struct trial **
stuck_slot_for(const char *directory)
{
	struct trial **slot = NULL;
	unsigned i;

	for (i = 0; i < WORKERS_TRIALS; i++)
		if (stuck[i] == NULL)
			slot = &stuck[i];
		else if (strcmp(stuck[i]->directory, directory) == 0)
			return NULL;
	return slot;
}

static int
before_read(const char *path, char *errmsg)
{
	struct trial *trial = allocate(sizeof(*trial)), **slot;

	path_format(trial->path, "%s", path);
	file_directory_of(path, trial->directory, sizeof(trial->directory));
	sem_init(&trial->over, 0, 0);
	slot = stuck_slot_for(trial->directory);
	if (slot == NULL)
		free(trial);
	else if (!background_try(watched_loop, NULL, WORKERS_TRIAL, trial_run,
		     trial_done, trial, 0)) {
		/* Without a thread, risk blocking rather than fail the read. */
		free(trial);
		return 0;
	} else if (ends_in_time(trial))
		return 0;
	else
		*slot = trial;
	errno = ETIMEDOUT;
	return fail(errmsg,
	    "could not read file \"%s\": its disk is not responding", path);
}

static void
before_write(const char *path)
{
	const int saved_errno = errno;

	log_error("store",
	    "assertion failed: the main loop writes \"%s\" and could block on "
	    "the disk; please report this as a bug",
	    path);
	errno = saved_errno;
}

void
loop_disk_watch(uv_loop_t *loop)
{
	static const struct file_watcher watcher = { before_read,
		before_write };

	watched_loop = loop;
	(void)file_watch(&watcher);
}
