/*
 * server_log.c - copies PostgreSQL's log to the standard error of a container.
 *
 * PostgreSQL still writes to its file: the agent looks there for the reason of a
 * failure, and a reader that stalls must hold up nothing but this thread.
 */
#include "server_log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "host/service.h"
#include "lib/file.h"
#include "lib/log.h"

#define IDLE_US	     100000
#define BUSY_US	     1000
#define LAST_LINES_S 2
#define KEPT_BYTES   ((off_t)16 * 1024 * 1024)
/* The agent drops its own lines if the pipe is full, so most of it stays free. */
#define QUEUED_MAX 16384

static struct {
	char path[PATH_BUFFER_SIZE];
	off_t copied, freed;
	atomic_bool ending;
	bool is_started;
	pthread_t thread;
} follower;

/* A pipe takes PIPE_BUF bytes at once, so the agent's lines fall in between. */
static bool
copy_lines(int fd)
{
	char text[PIPE_BUF];
	ssize_t len = pread(fd, text, sizeof(text), follower.copied);
	const char *end = len > 0 ? memrchr(text, '\n', (size_t)len) : NULL;
	int queued;

	if (end == NULL && len < PIPE_BUF)
		return false;
	while (ioctl(STDERR_FILENO, FIONREAD, &queued) == 0 &&
	    queued > QUEUED_MAX)
		(void)usleep(BUSY_US);
	len = write(STDERR_FILENO, text,
	    end != NULL ? (size_t)(end + 1 - text) : sizeof(text));
	if (len > 0)
		follower.copied += len;
	return len > 0;
}

/*
 * Nothing rotates the file in a container.  A hole frees the old lines, whereas
 * truncation can lose one that is just being written.
 */
static void
free_old_lines(int fd)
{
	if (follower.copied - follower.freed < 2 * KEPT_BYTES)
		return;
	follower.freed = follower.copied - KEPT_BYTES;
	if (fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
		follower.freed) == 0 ||
	    errno != EOPNOTSUPP)
		return;
	while (copy_lines(fd))
		continue;
	if (ftruncate(fd, 0) == 0)
		follower.copied = follower.freed = 0;
}

static void *
follow(void *arg)
{
	for (bool ending = false; !ending;) {
		int fd;

		(void)usleep(IDLE_US);
		ending = follower.ending;
		if ((fd = open(follower.path, O_RDWR | O_CLOEXEC)) < 0)
			continue;
		if (lseek(fd, 0, SEEK_END) < follower.copied)
			follower.copied = follower.freed = 0;
		while (copy_lines(fd))
			free_old_lines(fd);
		file_close(fd);
	}
	return arg;
}

void
server_log_finish(void)
{
	const struct timespec deadline = { .tv_sec = time(NULL) +
		    LAST_LINES_S };

	if (!follower.is_started)
		return;
	follower.ending = true;
	(void)pthread_timedjoin_np(follower.thread, NULL, &deadline);
}

void
server_log_follow(const struct conf *conf)
{
	sigset_t all, before;
	struct stat st;
	int error;

	if (!service_is_container() || !conf->has_postgresql ||
	    conf->log_file[0] != '\0' || fstat(STDERR_FILENO, &st) != 0 ||
	    S_ISREG(st.st_mode))
		return;
	path_format(follower.path, "%s/postgresql.log", conf->state_dir);
	if (stat(follower.path, &st) == 0)
		follower.copied = st.st_size;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&follower.thread, NULL, follow, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	follower.is_started = error == 0;
	if (error == 0)
		(void)atexit(server_log_finish);
	else
		log_warning("start", "could not follow \"%s\": %s",
		    follower.path, strerror(error));
}
