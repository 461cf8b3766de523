/*
 * hang_probe.c - the looks that tell a hung PostgreSQL from a busy one.
 *
 * Owns the second of them: a new connection on the server's socket, tried
 * when /proc shows the postmaster stopped or stuck, now and then in any case,
 * and again until it is answered.  The others are probe.c's; the judgement is
 * hang_detect.c's.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lease_client.h"
#include "log.h"
#include "procfs.h"

#define CANNOT_RUN	"TtDZX"		/* states in /proc/PID/stat */

/*
 * The ways a new connection comes in, one after the other as long as they are
 * refused: a socket file can be gone while the server is as well as ever.
 */
enum { DOOR_OWN, DOOR_USERS, DOOR_ADVERTISED, DOOR_LOOPBACK, DOOR_WAYS };

struct door_look {
	struct server *server;
	unsigned way;
};

static bool	knock(struct door_look *look);

static void
door_answered(void *arg, int answer)
{
	struct door_look *look = arg;
	struct server *server = look->server;
	struct pulse *pulse = &server->pulse;

	if (answer == PORT_REFUSED && pulse->asked_pid ==
	    server->status.postmaster_pid && knock(look))
		return;
	free(look);
	pulse->asking = false;
	if (pulse->asked_pid != server->status.postmaster_pid)
		return;
	if (answer != PORT_ANSWERS && pulse->door != answer)
		log_warning("look", "PostgreSQL does not take a new "
		    "connection: %s", port_answer_name((unsigned)answer));
	pulse->door = (uint8_t)answer;
}

/*
 * By TCP only a primary: its clients may all come that way, but a standby that
 * lets us in no more can be started again at no cost.
 */
static bool
find_door(const struct server *server, unsigned way, char *address, size_t size)
{
	const struct postgres *pg = &server->pg;

	if (way <= DOOR_USERS)
		return probe_socket_path(server->probe, way == DOOR_OWN,
		    address, size) == 0;
	if (!server->armed)
		return false;
	if (way == DOOR_ADVERTISED)
		return (size_t)snprintf(address, size, strchr(pg->host,
		    ':') != NULL ? "[%s]:%s" : "%s:%s", pg->host,
		    pg->port) < size;
	return (size_t)snprintf(address, size, "127.0.0.1:%s", pg->port) <
	    size;
}

/* At the next way that there is. */
static bool
knock(struct door_look *look)
{
	struct server *server = look->server;
	char address[CONF_PATH_MAX + 32];

	for (; look->way < DOOR_WAYS; look->way++)
		if (find_door(server, look->way, address, sizeof(address)) &&
		    probe_port(server->local->loop, address,
			(uint32_t)server->local->state.settings.detect_ms,
			door_answered, look) == 0) {
			look->way++;
			return true;
		}
	return false;
}

/* Every beat, so the file stays open. */
static bool
cannot_run(struct pulse *pulse, pid_t postmaster)
{
	char state;

	if (pulse->stat_pid != postmaster) {
		if (pulse->stat_pid != 0)
			close(pulse->stat_fd);
		pulse->stat_fd = procfs_open(postmaster);
		pulse->stat_pid = pulse->stat_fd == -1 ? 0 : postmaster;
	}
	state = pulse->stat_pid != 0 ? procfs_state(pulse->stat_fd) : 0;
	return state != 0 && strchr(CANNOT_RUN, state) != NULL;
}

/* The server makes a process for each look: while nothing is wrong, seldom. */
#define DOOR_MS		30000

static bool
is_door_due(struct server *server, pid_t postmaster)
{
	struct pulse *pulse = &server->pulse;
	const struct settings *settings = &server->local->state.settings;
	int64_t since_ms = monotime_diff_ms(server->local->now, pulse->asked);

	if (since_ms >= DOOR_MS)
		return true;
	if (since_ms < settings->heartbeat_ms)
		return false;
	if (pulse->door == PORT_SILENT || pulse->door == PORT_REFUSED ||
	    !monotime_is_never(probe_silent_since(server->probe)))
		return true;
	return cannot_run(pulse, postmaster);
}

static void
ask_door(struct server *server, pid_t postmaster)
{
	struct pulse *pulse = &server->pulse;
	char path[CONF_PATH_MAX + 32];
	struct door_look *look;

	if (pulse->asking || !is_door_due(server, postmaster) ||
	    probe_socket_path(server->probe, false, path, sizeof(path)) != 0)
		return;
	look = calloc(1, sizeof(*look));
	if (look == NULL)
		return;
	look->server = server;
	pulse->asked = server->local->now;
	pulse->asked_pid = postmaster;
	pulse->asking = knock(look);
	if (!pulse->asking)
		free(look);
}

/* Asked only where it matters: it costs two files. */
static uint64_t
activity_of(const struct pulse *pulse, pid_t postmaster)
{
	uint64_t cpu_ticks, switches;

	if ((pulse->door != PORT_SILENT && pulse->door != PORT_REFUSED) ||
	    postgres_read_activity(postmaster, &cpu_ticks, &switches) != 0)
		return 0;
	return cpu_ticks + switches;
}

void
pulse_beat(struct server *server)
{
	struct pulse *pulse = &server->pulse;
	pid_t postmaster = (pid_t)server->status.postmaster_pid;
	const struct settings *settings = &server->local->state.settings;
	enum hang_why before = hang_verdict(&pulse->hang, settings), why;
	monotime_t silent = probe_silent_since(server->probe);
	struct hang_facts facts = { 0 };

	if (!guarded_is_running(server) || !server->was_answering)
		return;
	if (postmaster != pulse->postmaster) {
		memset(&pulse->hang, 0, sizeof(pulse->hang));
		pulse->postmaster = postmaster;
		pulse->door = PORT_NOT_TRIED;
		/* It has just answered a session. */
		pulse->asked = server->local->now;
		before = HANG_NOT;
	}
	ask_door(server, postmaster);
	facts.silent = !monotime_is_never(silent);
	facts.silent_ms = monotime_diff_ms(server->local->now, silent);
	facts.door = pulse->door;
	facts.activity = activity_of(pulse, postmaster);
	facts.wal_waits = probe_wal_waits(server->probe, &facts.flush);
	pulse->hang.soon_ms = pace_hang_ms(&server->lease->pace, settings,
	    server->local->now);
	hang_turn(&pulse->hang, &facts, settings, server->local->now);
	why = hang_verdict(&pulse->hang, settings);
	if (why != before)
		log_warning("look", why == HANG_NOT ? "PostgreSQL does not "
		    "hang any more: %s" : "PostgreSQL hangs: %s",
		    hang_text(why));
}

bool
pulse_is_hung(const struct server *server, int64_t *elapsed_ms)
{
	*elapsed_ms = 0;
	if (server->pulse.postmaster != (pid_t)server->status.postmaster_pid)
		return false;
	*elapsed_ms = hang_elapsed_ms(&server->pulse.hang,
	    &server->local->state.settings);
	return *elapsed_ms > 0;
}
