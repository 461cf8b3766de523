/*
 * watchdog.c - the watchdog device that resets the host.
 *
 * Owns how the device is opened, fed and disarmed, and the rule by which it
 * may be fed.  Must never feed on a lease that has run out, and never disarm
 * by itself: its callers do when no process of the cluster is left.
 */
#include "guard/watchdog.h"

#include <sys/ioctl.h>

#include <linux/watchdog.h>

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define GRACE_OF_LEASE	5	/* voters wait a fifth of the lease more */

uint32_t
watchdog_timeout_ms(uint32_t lease_ms)
{
	uint32_t seconds = lease_ms / 2000;

	return (seconds > 0 ? seconds : 1) * 1000;
}

/* What must be left of the lease for the device to be fed. */
static int64_t
needed_ms(const struct guard_page_agent *half, uint32_t timeout_ms)
{
	int64_t needed = (int64_t)timeout_ms -
	    half->lease_ms / GRACE_OF_LEASE;

	return needed > half->margin_ms ? needed : half->margin_ms;
}

bool
watchdog_may_feed(const struct guard_page_agent *half, uint32_t timeout_ms,
    int64_t now_ns)
{
	return half->armed && half->deadline_ns - now_ns >
	    needed_ms(half, timeout_ms) * 1000000;
}

/* 0 when it knows of no timeouts: a file, a pipe, a terminal. */
static uint32_t
set_timeout(int fd, uint32_t wanted_ms)
{
	int seconds = (int)(wanted_ms / 1000);

	if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) == 0 && seconds > 0)
		return (uint32_t)seconds * 1000;
	if (ioctl(fd, WDIOC_GETTIMEOUT, &seconds) == 0 && seconds > 0)
		return (uint32_t)seconds * 1000;
	return 0;
}

int
watchdog_open(struct watchdog *watchdog, const char *path, uint32_t lease_ms)
{
	struct guard_page_agent fresh = { .lease_ms = lease_ms };
	uint32_t wanted_ms = watchdog_timeout_ms(lease_ms), got_ms;

	/* Waits for nobody who would have to read. */
	watchdog->fd = open(path, O_WRONLY | O_CLOEXEC | O_NONBLOCK |
	    O_NOCTTY);
	if (watchdog->fd == -1)
		return -1;
	got_ms = set_timeout(watchdog->fd, wanted_ms);
	watchdog->timeout_ms = got_ms != 0 ? got_ms : wanted_ms;
	watchdog->fed_ns = 0;
	/* A renewed lease must have room for it, with two beats to spare. */
	if (needed_ms(&fresh, watchdog->timeout_ms) >
	    (int64_t)lease_ms * 3 / 4) {
		watchdog_disarm(watchdog);
		errno = ERANGE;
		return -1;
	}
	return 0;
}

void
watchdog_feed(struct watchdog *watchdog, int64_t now_ns)
{
	ssize_t n;

	if (watchdog->fd == -1)
		return;
	n = write(watchdog->fd, "\n", 1);
	(void)n;
	watchdog->fed_ns = now_ns;
}

void
watchdog_disarm(struct watchdog *watchdog)
{
	ssize_t n;

	if (watchdog->fd == -1)
		return;
	n = write(watchdog->fd, "V", 1);
	(void)n;
	close(watchdog->fd);
	watchdog->fd = -1;
}

int
watchdog_disarm_path(const char *path)
{
	struct watchdog watchdog;

	watchdog.fd = open(path, O_WRONLY | O_CLOEXEC | O_NONBLOCK |
	    O_NOCTTY);
	if (watchdog.fd == -1)
		return -1;
	watchdog_disarm(&watchdog);
	return 0;
}
