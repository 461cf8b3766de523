/*
 * notify_test.c - what a service manager hears, on a socket of the test.
 */
#include "../../src/lib/notify.c"

#include "tap.h"

#define WATCHDOG_US	"90000"
#define PATIENCE_MS	10000

static uv_loop_t loop;
static uv_timer_t beat;
static int manager = -1;

static void
on_beat(uv_timer_t *timer)
{
	(void)timer;
}

/* A name without a file, as systemd's may be. */
static void
listen_as(const char *name)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	if (manager >= 0)
		close(manager);
	manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	memcpy(address.sun_path + 1, name + 1, strlen(name) - 1);
	ok(bind(manager, (struct sockaddr *)&address, (socklen_t)(offsetof(
	    struct sockaddr_un, sun_path) + strlen(name))) == 0,
	    "a service manager at %s", name);
	setenv("NOTIFY_SOCKET", name, 1);
}

static const char *
heard(void)
{
	static char text[64];
	ssize_t len = recv(manager, text, sizeof(text) - 1, MSG_DONTWAIT);

	text[len > 0 ? len : 0] = '\0';
	return text;
}

/* How often the loop was said to turn, until it was so often or time is up. */
static unsigned
heard_alive(unsigned enough, uint64_t ms)
{
	uint64_t end = uv_hrtime() + ms * 1000000;
	unsigned count = 0;

	while (count < enough && uv_hrtime() < end) {
		uv_run(&loop, UV_RUN_ONCE);
		while (strcmp(heard(), "WATCHDOG=1") == 0)
			count++;
	}
	return count;
}

int
main(void)
{
	char name[64], pid[32];
	uint64_t begun;

	unsetenv("NOTIFY_SOCKET");
	unsetenv("WATCHDOG_USEC");
	unsetenv("WATCHDOG_PID");
	uv_loop_init(&loop);
	uv_timer_init(&loop, &beat);
	uv_timer_start(&beat, on_beat, 5, 5);
	notify_ready();
	snprintf(name, sizeof(name), "@notify_test.%d", (int)getpid());
	listen_as(name);
	is_text(heard(), "", "without its name it hears nothing");
	notify_ready();
	is_text(heard(), "READY=1", "the agent answers");

	notify_alive(&loop);
	is_int(heard_alive(1, 100), 0, "no watchdog, no word");
	setenv("WATCHDOG_USEC", WATCHDOG_US, 1);
	setenv("WATCHDOG_PID", "1", 1);
	notify_alive(&loop);
	is_int(heard_alive(1, 100), 0, "one for somebody else");
	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	setenv("WATCHDOG_PID", pid, 1);
	begun = uv_hrtime();
	uv_update_time(&loop);
	notify_alive(&loop);
	is_int(heard_alive(4, PATIENCE_MS), 4, "one for this process");
	ok(uv_hrtime() - begun >= 85000000, "three times in its limit");
	ok(uv_loop_alive(&loop) != 0 && uv_timer_stop(&beat) == 0 &&
	    uv_loop_alive(&loop) == 0, "which keeps no loop from ending");
	close(manager);
	return done_testing();
}
