/*
 * slow_link.c - a cable with a delay, between two tap devices.
 *
 * Usage: slow_link MICROSECONDS TAP TAP
 *
 * Each frame arrives that much later, in both directions.  SIGUSR1 makes the
 * cable lose one frame in a hundred, and SIGUSR2 ends that.  The program ends with
 * its parent.  It needs no netem, which many kernels lack.
 */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define FRAME_BYTES  1600
#define QUEUE_FRAMES 8192
#define MILLION	     1000000

struct delayed_frame {
	int64_t due_us;
	size_t len;
	uint8_t data[FRAME_BYTES];
};

struct direction {
	int from, to;
	unsigned first, count;
	struct delayed_frame frames[QUEUE_FRAMES];
};

static volatile sig_atomic_t is_lossy;

static void
set_lossy(int signal_number)
{
	is_lossy = signal_number == SIGUSR1;
}

static bool
loses_frame(void)
{
	static uint32_t state = 1;

	state = state * 1664525U + 1013904223U;
	return is_lossy && (state >> 16U) % 100 == 0;
}

static int64_t
monotonic_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * MILLION + now.tv_nsec / 1000;
}

static int
open_tap(const char *name)
{
	struct ifreq request = { .ifr_flags = IFF_TAP | IFF_NO_PI };
	const int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);

	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0) {
		perror(name);
		exit(1);
	}
	return fd;
}

static void
receive_frames(struct direction *d, int64_t delay_us)
{
	while (d->count < QUEUE_FRAMES) {
		struct delayed_frame *frame =
		    &d->frames[(d->first + d->count) % QUEUE_FRAMES];
		const ssize_t len = read(d->from, frame->data, FRAME_BYTES);

		if (len <= 0)
			return;
		frame->len = (size_t)len;
		frame->due_us = monotonic_us() + delay_us;
		d->count += !loses_frame();
	}
}

/* Sends the frames that are due.  Returns the time until the next one is. */
static int64_t
send_frames(struct direction *d)
{
	for (; d->count > 0; d->count--) {
		const struct delayed_frame *frame = &d->frames[d->first];
		const int64_t left_us = frame->due_us - monotonic_us();

		if (left_us > 0)
			return left_us;
		/* A device that is down loses the frame, as a cable would. */
		(void)!write(d->to, frame->data, frame->len);
		d->first = (d->first + 1) % QUEUE_FRAMES;
	}
	return MILLION - 1;
}

int
main(int argc, char **argv)
{
	static struct direction directions[2];
	int64_t delay_us;

	if (argc != 4) {
		fputs("usage: slow_link MICROSECONDS TAP TAP\n", stderr);
		return 64;
	}
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	signal(SIGUSR1, set_lossy);
	signal(SIGUSR2, set_lossy);
	delay_us = strtol(argv[1], NULL, 10);
	directions[0].from = directions[1].to = open_tap(argv[2]);
	directions[1].from = directions[0].to = open_tap(argv[3]);
	for (;;) {
		struct timespec wait = { 0, (MILLION - 1) * 1000L };
		struct pollfd fds[2];

		for (unsigned i = 0; i < 2; i++) {
			struct direction *d = &directions[i];
			int64_t left_ns;

			receive_frames(d, delay_us);
			left_ns = send_frames(d) * 1000;
			if (left_ns < wait.tv_nsec)
				wait.tv_nsec = left_ns;
			fds[i] = (struct pollfd){ d->from,
				d->count < QUEUE_FRAMES ? POLLIN : 0, 0 };
		}
		ppoll(fds, 2, &wait, NULL);
	}
}
