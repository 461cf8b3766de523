/*
 * agent.c - what the agent does every turn.
 *
 * Look, say, agree, decide, fence, act: agent_turn() is the whole of it.
 * Owns the wiring between the modules; decides nothing itself.
 */
#include "agent/agent.h"

#include <string.h>

#include "execute/execute.h"
#include "execute/hooks.h"
#include "lib/fail.h"
#include "membership/generations.h"

#define TURN_MS		50	/* between turns, unless is_calm() */
#define LIVELY_MS	1000	/* something is, so long after news */
#define EVENT_NEWS_US	10000000	/* an event this old is still news */
#define REFUSED_BEATS	5
#define REST_BEATS	3	/* between two looks at a server at rest */

/* ---- the turn ---- */

/* No news, and the primary is heard or, here, has its lease renewed. */
static bool
is_calm(const struct agent *agent)
{
	const struct local *local = &agent->local;
	monotime_t heard = agent->lease.holder.epoch != 0 ?
	    agent->lease.holder.majority_heard : agent->lease.primary_heard;

	return !monotime_before(local->now, agent->lively_until) &&
	    !monotime_is_never(heard) &&
	    monotime_diff_ms(local->now, heard) * 2 <
	    local->state.settings.heartbeat_ms * 3;
}

/* Neither this node nor the cluster has anything to do. */
static bool
is_idle(const struct agent *agent)
{
	return is_calm(agent) && execute_is_at_rest(agent->server.execute) &&
	    state_phase(&agent->local.state) >= REIGN_OPEN &&
	    state_running_job(&agent->local.state, 0) == NULL;
}

/* Of a server at rest, in a cluster at rest, nothing new is to be expected. */
static void
look(struct agent *agent)
{
	const struct settings *settings = &agent->local.state.settings;
	pid_t postmaster = server_postmaster(&agent->server);

	/* Every session that is refused is a line in somebody else's log. */
	if (agent->server.watched.on && agent->server.looked.probe ==
	    PROBE_REFUSED && ++agent->refused_beats % REFUSED_BEATS != 0)
		return;
	if (!is_idle(agent) ||
	    !probe_rests(agent->server.probe, postmaster, agent->local.now,
		settings->heartbeat_ms * REST_BEATS -
		    settings->heartbeat_ms / 2))
		server_look(&agent->server);
	pulse_beat(&agent->server);
}

/* Returns true when this node has just given up a history that the cluster lost. */
static bool
leave_history(struct agent *agent, bool is_stopped)
{
	if (!agent->local.history_lost ||
	    !wal_memory_save_doubt(&agent->server) || !is_stopped)
		return false;
	standing_discard(&agent->standing);
	return true;
}

static void
follow_sites(struct agent *agent, bool beat)
{
	const struct server *server = &agent->server;
	struct lease_client *lease = &agent->lease;
	const monotime_t now = agent->local.now;
	const bool is_stopped = !server->guarded && !server->armed &&
	    execute_busy(server->execute) == NULL;

	if (leave_history(agent, is_stopped) ||
	    generations_turn(&agent->standing, is_stopped)) {
		lease_voter_init(&lease->voter, now);
		lease->voter.promise = raftio_kept_promise(agent->local.raftio);
		lease_holder_begin(&lease->holder, 0, agent->local.start_ns,
		    now);
		execute_forget_epochs(server->execute);
	}
	site_contact_turn(&agent->site_contact, beat, server->guarded &&
	    server->armed && lease_holder_is_valid(&lease->holder, now) ?
	    monotime_add_ms(lease->holder.deadline,
	    -agent->local.state.settings.lease_ms) : monotime_never());
}

static void
agent_turn(struct agent *agent)
{
	struct local *local = &agent->local;
	bool beat;

	local->now = local_clock(local);
	beat = !monotime_before(local->now, agent->next_beat);
	/* Before anybody hears which leases are clear here. */
	lease_voter_votes(&agent->lease.voter,
	    raft_is_voter(&raftio_raft(local->raftio)->config,
		local_self(local)),
	    local->now);
	follow_sites(agent, beat);
	if (beat) {
		agent->beaten = local->now;
		agent->next_beat = monotime_add_ms(local->now,
		    local->state.settings.heartbeat_ms);
		if (agent->server.probe != NULL)
			look(agent);
		guarded_beat(&agent->server);
		if (state_reign(&local->state) != NULL)
			peer_reachability_beat(&agent->reachability);
		primary_watch_beat(&agent->primary);
		fence_renew(&agent->lease);
		links_beat(&agent->links);
	}
	path_watch_turn(&agent->paths, beat);
	standing_turn(&agent->standing);
	if (local->generations.awaited == 0)
		wal_announce_turn(&agent->server);
	agent->services->look(agent->services, beat);
	if (primary_watch_turn(&agent->primary))
		agent->say_at_once = true;
	/* say */
	if (beat || agent->say_at_once) {
		agent->say_at_once = false;
		say_send(agent);
	}
	/* agree: raftio has its own timer; decide */
	coordinate(agent);
	/* fence */
	fence_check(&agent->lease);
	/* act */
	execute_turn(agent->server.execute);
	hooks_turn(agent->server.hooks);
	agent->services->act(agent->services);
	agent->turned = local_clock(local);
}

bool
agent_is_turning(const struct agent *agent, monotime_t now)
{
	return monotime_diff_ms(now, agent->turned) < STUCK_MS;
}

/*
 * In calm times the coordinator's heartbeat is everybody's beat: what there is
 * to say leaves with it, or with the answer to it, and wakes nobody twice.  A
 * beat is never later for it than by that part of a heartbeat in which the own
 * timer still waits for it.
 */
static int64_t
patience_ms(const struct agent *agent)
{
	return agent->local.state.settings.heartbeat_ms / 8;
}

void
agent_follow_heartbeat(struct agent *agent)
{
	struct local *local = &agent->local;

	local->now = local_clock(local);
	agent->following = is_calm(agent);
	if (!agent->following)
		return;
	if (monotime_diff_ms(local->now, agent->beaten) <
	    patience_ms(agent)) {
		agent->next_beat = monotime_add_ms(local->now,
		    local->state.settings.heartbeat_ms);
		return;
	}
	agent->next_beat = local->now;
	local_ask_turn(local, TURN_STEP);
}

/* Then the next one: with the beat, when nothing else is to be watched. */
static void
turn(struct agent *agent)
{
	struct local *local = &agent->local;
	int64_t wait_ms = TURN_MS;

	agent_turn(agent);
	if (local->stopping)
		return;
	if (is_calm(agent))
		wait_ms = monotime_diff_ms(agent->next_beat, local->now) +
		    1 + (agent->following ? patience_ms(agent) : 0);
	local->world->set_alarm(local->world, &agent->beat,
	    wait_ms < 1 ? 1 : wait_ms);
}

static void
on_beat(void *arg)
{
	struct agent *agent = arg;

	agent->following = false;
	turn(agent);
}

static void
on_wake(void *arg)
{
	struct agent *agent = arg;

	agent->waking = false;
	turn(agent);
}

static void
ask_turn(void *arg, enum turn_cause cause)
{
	struct agent *agent = arg;
	struct local *local = &agent->local;

	if (cause == TURN_ROUTINE)
		local->now = local_clock(local);
	if (cause == TURN_ROUTINE && is_idle(agent)) {
		/* As a turn that has nothing to do, but comes in time. */
		late_turn(&agent->coordinator.late,
		    &local->state.settings, local->now);
		return;
	}
	if (cause >= TURN_REPORT)
		agent->say_at_once = true;
	if (cause >= TURN_CHANGE)
		agent->lively_until =
		    monotime_add_ms(local_clock(local), LIVELY_MS);
	if (agent->waking || local->stopping)
		return;
	agent->waking = true;
	local->world->set_alarm(local->world, &agent->wake,
	    ALARM_WHEN_IDLE);
}

/* ---- the parts, put together ---- */

static lsn_t
own_wal(void *arg)
{
	const struct agent *agent = arg;
	struct report report;

	memset(&report, 0, sizeof(report));
	if (agent->server.probe != NULL)
		probe_fill_report(agent->server.probe, agent->local.now,
		    &report);
	return report.pg_role == PG_ROLE_PRIMARY ? report.flush_lsn :
	    lsn_max(report.receive_lsn, report.replay_lsn);
}

static void
forget_state(void *arg)
{
	struct agent *agent = arg;

	agent->coordinator.current_at = monotime_never();
	execute_forget(agent->server.execute);
}

static const struct standing_callbacks standing_callbacks = {
	own_wal, forget_state
};

void
agent_init(struct agent *agent, const struct conf *conf, struct world *world,
    struct agent_services *services)
{
	struct local *local = &agent->local;

	local->world = world;
	local->conf = *conf;
	local->ask_turn = ask_turn;
	local->ask_arg = agent;
	local->now = agent->turned = local_clock(local);
	local->start_ns = (uint64_t)local->now.ns;
	local->start_us = local_wall_us(local) - EVENT_NEWS_US;
	state_init(&local->state);
	agent->services = services;
	agent->beat = (struct alarm){ .ring = on_beat, .arg = agent };
	agent->wake = (struct alarm){ .ring = on_wake, .arg = agent };
	agent->coordinator.local = local;
	agent->server.local = local;
	agent->server.lease = &agent->lease;
	disks_init(&agent->server.disks, local, &agent->server.pg);
	agent->lease.local = local;
	agent->lease.server = &agent->server;
	agent->lease.primary_heard = local->now;
	lease_voter_init(&agent->lease.voter, local->now);
	agent->links = (struct links){ .local = local, .frame = agent_frame,
	    .arg = agent };
	agent->standing = (struct standing){ .local = local,
	    .links = &agent->links, .callbacks = &standing_callbacks,
	    .arg = agent };
	agent->welcomer = (struct welcomer){ .local = local,
	    .coordinator = &agent->coordinator, .arg = agent };
	agent->site_contact.local = local;
	agent->primary.local = local;
	agent->primary.lease = &agent->lease;
	agent->reachability.local = local;
	agent->reachability.coordinator = &agent->coordinator;
	agent->reachability.log = &agent->server.reach;
	agent->reachability.primary = &agent->primary;
	agent->paths.server = &agent->server;
	agent->paths.coordinator = &agent->coordinator;
}

int
agent_open(struct agent *agent, char *errmsg)
{
	if (local_open_store(&agent->local, &agent_raft_callbacks, agent,
	    errmsg) != 0)
		return -1;
	member_hosts_load(&agent->links.callers.hosts, &agent->local);
	agent->lease.voter.promise = raftio_kept_promise(agent->local.raftio);
	agent->server.execute = execute_new(&agent->server);
	return agent->server.execute != NULL ? 0 :
	    fail(errmsg, "out of memory");
}

void
agent_start(struct agent *agent)
{
	struct local *local = &agent->local;

	wal_memory_load(&agent->server);
	if (local->conf.has_postgresql) {
		guarded_recall_kill_time(&agent->server);
		guarded_find(&agent->server);
	}
	local->world->set_alarm(local->world, &agent->beat, 0);
}
