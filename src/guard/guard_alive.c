/*
 * guard_alive.c - shows for how long the server has lived.
 *
 * After a power cut, the agent takes any later change to the server's files for
 * somebody else's; see postgres/file_record.h.  A thread of its own does this,
 * because the guard's loop must never wait for a disk.
 */
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "guardrun.h"

#define EVERY_NS 250000000
/* The guard's memory is locked, so the usual 8 MB could be refused. */
#define STACK_BYTES ((size_t)128 * 1024)

static const char *path;
static pthread_t thread;
static sem_t ended;

/*
 * Writes the Unix time in nanoseconds, and whether the server has ended.  Waiting
 * for a busy disk would delay the next sign.
 */
static void
write_sign(int fd, bool has_ended)
{
	struct timespec now;
	char text[48];

	clock_gettime(CLOCK_REALTIME, &now);
	(void)!pwrite(fd, text,
	    (size_t)snprintf(text, sizeof(text), "%lld%09ld %d\n",
		(long long)now.tv_sec, now.tv_nsec, has_ended),
	    0);
	(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

static void *
keep_alive(void *)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
	    0600);
	struct timespec next;

	if (fd < 0)
		return NULL;
	write_sign(fd, false);
	(void)fsync(fd);
	do {
		write_sign(fd, false);
		clock_gettime(CLOCK_MONOTONIC, &next);
		next.tv_sec += (next.tv_nsec + EVERY_NS) / 1000000000;
		next.tv_nsec = (next.tv_nsec + EVERY_NS) % 1000000000;
	} while (sem_clockwait(&ended, CLOCK_MONOTONIC, &next) != 0);
	write_sign(fd, true);
	(void)fdatasync(fd);
	close(fd);
	return NULL;
}

void
guard_alive_begin(const char *file)
{
	pthread_attr_t attributes;

	path = file;
	if (path == NULL)
		return;
	sem_init(&ended, 0, 0);
	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_BYTES);
	if (pthread_create(&thread, &attributes, keep_alive, NULL) != 0)
		path = NULL;
	pthread_attr_destroy(&attributes);
}

void
guard_alive_end(void)
{
	if (path != NULL)
		sem_post(&ended);
}

void
guard_alive_await(void)
{
	if (path != NULL)
		pthread_join(thread, NULL);
}
