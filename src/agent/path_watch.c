/*
 * path_watch.c - gathers the evidence that paths.h judges.
 *
 * The kernel is not asked while all standbys confirm WAL.
 */
#include "agent/path_watch.h"

#include <stdlib.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "execute/member_address.h"
#include "lib/allocate.h"
#include "lib/log.h"

/*
 * The table of sockets is long on a large host, and a standby may be away for days.
 * So it is read on each heartbeat only at the beginning of a stall.
 */
#define EAGER_DETECTS 8
#define LAZY_MS	      5000

static int
read_sockets(struct task *task)
{
	struct socket_work *work = (struct socket_work *)task;

	tcp_table_find_stuck(work->port, work->peers, MEMBERS_MAX);
	return 0;
}

/* The streams of a primary that is being replaced end for other reasons. */
static bool
is_primary(const struct server *server)
{
	return server->armed && guarded_is_running(server) &&
	    state_phase(&server->local->state) == REIGN_OPEN;
}

static void
log_change(const struct local *local, const struct path_state *path,
    bool had_failed)
{
	if (had_failed != (path->probes_due > 0))
		log_info("look", "packets to %s %s",
		    state_name(path->member_id, &local->state),
		    had_failed ? "arrive again" : "do not arrive");
}

/* Packets that take so long that the server stays held are as good as lost. */
static bool
stays_held(const struct path_watch *watch)
{
	const struct local *local = watch->server->local;

	return monotime_diff_ms(local->now, watch->ran) >=
	    2 * local->state.settings.detect_ms &&
	    !RULE_OFF("held-is-stuck");
}

static void
sockets_read(struct task *task)
{
	struct socket_work *work = (struct socket_work *)task;
	struct path_watch *watch = work->watch;
	struct local *local = watch->server->local;

	watch->is_reading = false;
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		struct path_state *path = &watch->server->paths.paths[i];
		const bool had_failed = path->probes_due > 0;
		const bool was_stuck = path->is_stuck;

		paths_note_sockets(path, &local->state,
		    work->peers[i].is_stuck || stays_held(watch),
		    local_clock(local));
		log_change(local, path, had_failed);
		if (path->is_stuck != was_stuck)
			local_ask_turn(local, TURN_REPORT);
	}
	free(work);
}

static void
name_peer(const struct server *server, const struct member *member,
    struct tcp_peer *peer)
{
	const char *number = member_address_number(server, member);
	char host[ADDRESS_MAX_LEN + 1], port[16];

	if (member_address_host(member, host, port))
		shorten_copy(peer->address, sizeof(peer->address),
		    number[0] != '\0' ? number : host);
}

static bool
is_look_due(const struct path_watch *watch)
{
	const struct local *local = watch->server->local;

	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		const int64_t ms =
		    paths_stalled_ms(&watch->server->paths.paths[i],
			&local->state, local->now);

		if (ms > 0 &&
		    (ms < EAGER_DETECTS * local->state.settings.detect_ms ||
			monotime_diff_ms(local->now, watch->read) >= LAZY_MS))
			return true;
	}
	return false;
}

static void
look_at_sockets(struct path_watch *watch)
{
	const struct server *server = watch->server;
	struct local *local = server->local;
	struct socket_work *work = allocate(sizeof(*work));

	*work = (struct socket_work){ .watch = watch,
		.port = (unsigned)strtoul(server->pg.port, NULL, 10),
		.task = { .kind = TASK_READ_SOCKETS,
		    .run = read_sockets,
		    .done = sockets_read } };
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		const struct member *member = state_member(&local->state,
		    server->paths.paths[i].member_id);

		if (member != NULL)
			name_peer(server, member, &work->peers[i]);
	}
	watch->read = local->now;
	watch->is_reading = local->world->begin(local->world, &work->task) == 0;
	if (!watch->is_reading)
		free(work);
}

/* Probes the member's agent with large packets, or else its PostgreSQL. */
static bool
probe(struct path_watch *watch, uint32_t member_id, bool is_large,
    void (*done)(void *arg, int answer))
{
	const struct local *local = watch->server->local;
	const struct member *member = state_member(&local->state, member_id);
	struct world *world = local->world;
	char text[ADDRESS_MAX_LEN + 1];

	return member != NULL &&
	    (is_large ? world->probe_path : world->probe_port)(world,
		member_address_numeric(watch->server, member,
		    is_large ? member->address : member->pg_address, text),
		(uint32_t)local->state.settings.detect_ms, done, watch) == 0;
}

static void
path_answered(void *arg, int answer)
{
	struct path_watch *watch = arg;
	struct path_state *path = &watch->server->paths.paths[watch->probed];
	const bool had_failed = path->probes_due > 0;

	watch->is_probing = false;
	/* A node that takes no connection may be down, which is no fault of the path. */
	if (path->member_id != 0 &&
	    (answer == PORT_ANSWERS || answer == PORT_SILENT))
		paths_note_probe(path, answer == PORT_ANSWERS);
	log_change(watch->server->local, path, had_failed);
}

static void
probe_next_path(struct path_watch *watch)
{
	struct path_log *log = &watch->server->paths;
	const struct path_state *path = paths_next_probe(log,
	    watch->server->local->now);

	if (path == NULL)
		return;
	watch->probed = (uint32_t)(path - log->paths);
	watch->is_probing = probe(watch, path->member_id, true, path_answered);
}

static void
standby_answered(void *arg, int answer)
{
	struct path_watch *watch = arg;
	struct local *local = watch->server->local;

	watch->is_asking = false;
	if (answer != PORT_ANSWERS)
		return;
	view_note_path(&watch->coordinator->view, watch->standby_id,
	    local_clock(local));
	local_ask_turn(local, TURN_CHANGE);
}

static void
standby_agent_answered(void *arg, int answer)
{
	struct path_watch *watch = arg;

	watch->is_asking = answer == PORT_ANSWERS &&
	    probe(watch, watch->standby_id, false, standby_answered);
}

/* The coordinator finds out whether the primary's standbys can be reached at all. */
static void
probe_next_standby(struct path_watch *watch)
{
	const struct local *local = watch->server->local;
	const struct hearing *primary = view_of(&watch->coordinator->view,
	    state_reign(&local->state)->primary_id);
	const struct report_paths *paths;

	if (primary == NULL || primary->report.more.paths.count < 2)
		return;
	paths = &primary->report.more.paths;
	watch->asked = local->now;
	for (uint32_t i = 0; i < paths->count && !watch->is_asking; i++) {
		const struct failed_path *path =
		    &paths->failed[watch->turn++ % paths->count];

		watch->standby_id = path->member_id;
		watch->is_asking = path->stuck_ms > 0 &&
		    path->member_id != local_self(local) &&
		    probe(watch, path->member_id, true, standby_agent_answered);
	}
}

void
path_watch_turn(struct path_watch *watch, bool beat)
{
	struct server *server = watch->server;
	const struct local *local = server->local;

	if (state_reign(&local->state) == NULL)
		return;
	if (!watch->is_asking && raftio_is_leader(local->raftio) &&
	    monotime_diff_ms(local->now, watch->asked) >=
		local->state.settings.heartbeat_ms)
		probe_next_standby(watch);
	if (!beat)
		return;
	if (!guarded_is_held(server) || monotime_is_never(watch->ran))
		watch->ran = local->now;
	if (!is_primary(server))
		paths_note_no_primary(&server->paths, local->now);
	else if (!watch->is_reading && is_look_due(watch))
		look_at_sockets(watch);
	if (!watch->is_probing && state_phase(&local->state) == REIGN_OPEN)
		probe_next_path(watch);
}
