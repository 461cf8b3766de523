/*
 * stop_point.c - holds a program at a place that a test has named.
 *
 * A test uses a file rather than the environment, because the agent starts many
 * programs with an environment of their own.
 */
#include "lib/stop_point.h"

#if FAILOVERD_STOP_POINTS

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LOOK_AGAIN_MS 10

void
stop_point_wait(const char *directory, const char *name)
{
	const char *slash = strrchr(directory, '/');
	const int saved_errno = errno;
	char path[PATH_MAX];
	int fd;

	if (slash == NULL)
		return;
	snprintf(path, sizeof(path), "%.*s/stop-%s", (int)(slash - directory),
	    directory, name);
	fd = open(path, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
	if (fd >= 0) {
		dprintf(fd, "%d\n", (int)getpid());
		close(fd);
		while (access(path, F_OK) == 0)
			poll(NULL, 0, LOOK_AGAIN_MS);
	}
	errno = saved_errno;
}

#endif
