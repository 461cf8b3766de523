/*
 * log_file.c - a thread that waits for the disk of the log, so that nobody else
 * has to.
 *
 * The lines are those that log.c keeps; whoever is slower than that is long
 * loses some, and says so.  Must never log itself.
 */
#include "log_file.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "lib/log.h"

#define STACK_BYTES	131072
#define EXIT_WAIT_S	2

static struct {
	pthread_mutex_t lock;
	pthread_cond_t wanted, written;
	uint64_t lines, done;	/* handed over; through with them */
	bool running;
	bool hangs;		/* somebody has waited in vain */
	uint64_t at;		/* of log_kept(); the thread's own */
	char text[8192];
} file = { .lock = PTHREAD_MUTEX_INITIALIZER,
	.wanted = PTHREAD_COND_INITIALIZER };

static unsigned long
count_lines(const char *text, size_t len)
{
	unsigned long count = 0;
	size_t i;

	for (i = 0; i < len; i++)
		count += text[i] == '\n';
	return count;
}

static void
write_out(const char *text, size_t len)
{
	ssize_t n;

	while (len > 0) {
		n = write(STDERR_FILENO, text, len);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0) {
			log_lost_lines(count_lines(text, len));
			return;
		}
		text += n;
		len -= (size_t)n;
	}
}

static void
write_kept(void)
{
	uint64_t before = file.at;
	size_t len;

	while ((len = log_kept(&file.at, file.text, sizeof(file.text))) > 0) {
		if (file.at - len != before)
			log_lost_lines(1);
		write_out(file.text, len);
		before = file.at;
	}
}

static void *
writer(void *arg)
{
	uint64_t lines;

	(void)arg;
	pthread_mutex_lock(&file.lock);
	for (;;) {
		while (file.lines == file.done)
			pthread_cond_wait(&file.wanted, &file.lock);
		lines = file.lines;
		pthread_mutex_unlock(&file.lock);
		write_kept();
		pthread_mutex_lock(&file.lock);
		file.done = lines;
		file.hangs = false;
		pthread_cond_broadcast(&file.written);
	}
	return NULL;
}

/* The thread stays with the parent, and the file is its. */
static void
forked(void)
{
	pthread_mutex_init(&file.lock, NULL);
	file.running = false;
}

void
log_flush(void)
{
	struct timespec until;

	if (!file.running)
		return;
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += EXIT_WAIT_S;
	pthread_mutex_lock(&file.lock);
	while (file.done < file.lines &&
	    pthread_cond_timedwait(&file.written, &file.lock, &until) == 0)
		continue;
	pthread_mutex_unlock(&file.lock);
}

int
log_file_start(void)
{
	pthread_attr_t attr;
	pthread_condattr_t clock;
	sigset_t all, before;
	pthread_t thread;
	int result;

	if (file.running)
		return 0;
	/* What was logged before has gone where it went. */
	while (log_kept(&file.at, file.text, sizeof(file.text)) > 0)
		;
	pthread_condattr_init(&clock);
	pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
	pthread_cond_init(&file.written, &clock);
	pthread_condattr_destroy(&clock);
	pthread_attr_init(&attr);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	/* Signals are for the loop. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	result = pthread_create(&thread, &attr, writer, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attr);
	if (result != 0)
		return -1;
	file.running = true;
	pthread_atfork(NULL, NULL, forked);
	(void)atexit(log_flush);
	return 0;
}

void
log_file_line(void)
{
	struct timespec until;
	uint64_t line;

	if (!file.running)
		return;
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += LOG_FILE_PATIENCE_MS * 1000000L;
	if (until.tv_nsec >= 1000000000L) {
		until.tv_nsec -= 1000000000L;
		until.tv_sec++;
	}
	pthread_mutex_lock(&file.lock);
	line = ++file.lines;
	pthread_cond_signal(&file.wanted);
	while (file.done < line && !file.hangs)
		file.hangs = pthread_cond_timedwait(&file.written, &file.lock,
		    &until) == ETIMEDOUT && file.done < line;
	pthread_mutex_unlock(&file.lock);
}
