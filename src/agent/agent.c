/*
 * agent.c - what the agent does every turn.
 *
 * Look, say, agree, decide, fence, act: agent_turn() is the whole of it.
 * Owns the wiring between the modules; decides nothing itself.
 */
#include "agent.h"

#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "certificate.h"
#include "control_server.h"
#include "execute.h"
#include "fail.h"
#include "hooks.h"
#include "log.h"
#include "report_hear.h"
#include "secrets.h"
#include "step.h"
#include "tls.h"

#define TURN_MS		50	/* between turns while something is going on */
#define LIVELY_MS	1000	/* something is, so long after news */
#define STUCK_MS	10000	/* no turn has ended for so long */
#define EVENT_NEWS_US	10000000	/* an event this old is still news */
#define REST_BEATS	3	/* between two looks at a server at rest */

/* ---- the turn ---- */

/* No news, and the primary is heard or, here, has its lease renewed. */
static bool
is_calm(const struct agent *agent)
{
	monotime_t heard = agent->lease.holder.epoch != 0 ?
	    agent->lease.holder.majority_heard : agent->lease.primary_heard;

	return !monotime_before(agent->local.now, agent->lively_until) &&
	    !monotime_is_never(heard) &&
	    monotime_diff_ms(agent->local.now, heard) * 2 <
	    agent->local.state.settings.heartbeat_ms * 3;
}

/* Neither this node nor the cluster has anything to do. */
static bool
is_idle(const struct agent *agent)
{
	return is_calm(agent) && execute_is_at_rest(agent->server.execute) &&
	    state_phase(&agent->local.state) == REIGN_OPEN &&
	    state_running_job(&agent->local.state, 0) == NULL;
}

/* Of a server at rest, in a cluster at rest, nothing new is to be expected. */
static void
look(struct agent *agent)
{
	const struct settings *settings = &agent->local.state.settings;
	pid_t postmaster = guarded_is_running(&agent->server) ?
	    (pid_t)agent->server.status.postmaster_pid : 0;

	if (!is_idle(agent) ||
	    !probe_rests(agent->server.probe, postmaster, agent->local.now,
		settings->heartbeat_ms * REST_BEATS -
		    settings->heartbeat_ms / 2))
		server_look(&agent->server);
	pulse_beat(&agent->server);
}

static void
agent_turn(struct agent *agent)
{
	bool beat;

	agent->local.now = local_clock(&agent->local);
	beat = !monotime_before(agent->local.now, agent->next_beat);
	/* Before anybody hears which leases are clear here. */
	lease_voter_votes(&agent->lease.voter,
	    raft_is_voter(&raftio_raft(agent->local.raftio)->config,
		local_self(&agent->local)),
	    agent->local.now);
	if (beat) {
		agent->beaten = agent->local.now;
		agent->next_beat = monotime_add_ms(agent->local.now,
		    agent->local.state.settings.heartbeat_ms);
		if (agent->server.probe != NULL)
			look(agent);
		guarded_beat(&agent->server);
		if (state_reign(&agent->local.state) != NULL)
			sight_beat(&agent->sights);
		primary_watch_beat(&agent->primary);
		fence_renew(&agent->lease);
		links_beat(&agent->links);
	}
	standing_turn(&agent->standing);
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
	agent->turned = local_clock(&agent->local);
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

static void
follow_heartbeat(struct agent *agent)
{
	agent->local.now = local_clock(&agent->local);
	agent->following = is_calm(agent);
	if (!agent->following)
		return;
	if (monotime_diff_ms(agent->local.now, agent->beaten) <
	    patience_ms(agent)) {
		agent->next_beat = monotime_add_ms(agent->local.now,
		    agent->local.state.settings.heartbeat_ms);
		return;
	}
	agent->next_beat = agent->local.now;
	local_ask_turn(&agent->local, TURN_STEP);
}

/* Then the next one: with the beat, when nothing else is to be watched. */
static void
turn(struct agent *agent)
{
	int64_t wait_ms = TURN_MS;

	agent_turn(agent);
	if (agent->local.stopping)
		return;
	if (is_calm(agent))
		wait_ms = monotime_diff_ms(agent->next_beat, agent->local.now) +
		    1 + (agent->following ? patience_ms(agent) : 0);
	agent->local.world->set_alarm(agent->local.world, &agent->beat,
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

	if (cause == TURN_ROUTINE)
		agent->local.now = local_clock(&agent->local);
	if (cause == TURN_ROUTINE && is_idle(agent)) {
		/* As a turn that has nothing to do, but comes in time. */
		late_turn(&agent->coordinator.late,
		    &agent->local.state.settings, agent->local.now);
		return;
	}
	if (cause >= TURN_REPORT)
		agent->say_at_once = true;
	if (cause >= TURN_NEWS)
		agent->lively_until =
		    monotime_add_ms(local_clock(&agent->local), LIVELY_MS);
	if (agent->waking || agent->local.stopping)
		return;
	agent->waking = true;
	agent->local.world->set_alarm(agent->local.world, &agent->wake,
	    ALARM_WHEN_IDLE);
}

/* ---- links ---- */

/* What it says of itself counts: our state may be behind.  0 = nobody. */
static uint32_t
sender_of(const struct agent *agent, const struct agent_link *link,
    const char *node)
{
	const struct member *member =
	    state_member_named(&agent->local.state, node);

	if (link != NULL && link->member_id != 0)
		return link->member_id;
	return member != NULL ? member->id : 0;
}

/* Nobody speaks for another: one voter could make a majority. */
static void
on_lease(struct agent *agent, uint32_t from, const uint8_t *data, size_t len)
{
	struct lease_message message;
	struct reader reader;
	bool is_answer;

	reader_init(&reader, data, len);
	if (wire_get_lease(&reader, &message) != 0)
		return;
	is_answer = message.type == LEASE_GRANT || message.type == LEASE_DENY;
	if (from == (is_answer ? message.voter_id : message.holder_id))
		fence_message(&agent->lease, &message);
}

static void
on_report(struct agent *agent, const char *from, const uint8_t *data,
    size_t len)
{
	const struct member *member = state_member_named(&agent->local.state,
	    from);
	struct report report;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_report(&reader, &report) != 0) {
		log_warning("say", "report of %s is damaged", from);
		return;
	}
	if (member == NULL || member->id != report.member_id)
		return;
	standing_heard(&agent->local, report.member_id, report.agent_start_ns,
	    report.store_generation);
	report_hear_frame(&agent->coordinator, &report);
}

static void
on_frame(void *arg, const char *node, uint8_t type, const uint8_t *data,
    size_t len)
{
	struct agent *agent = arg;
	const struct agent_link *link = links_find(&agent->local, node);

	agent->local.now = local_clock(&agent->local);
	/* Until it is a member it has one thing to say: see control_join(). */
	if (link == NULL &&
	    guests_find(&agent->membership.guests, node) != NULL &&
	    type != FRAME_CONTROL)
		return;
	switch (type) {
	case FRAME_RAFT:
		raftio_receive(agent->local.raftio,
		    sender_of(agent, link, node), data, len);
		if (link != NULL && link->member_id ==
		    local_coordinator(&agent->local))
			follow_heartbeat(agent);
		break;
	case FRAME_REPORT:
		on_report(agent, node, data, len);
		break;
	case FRAME_MORE:
		report_hear_more(&agent->coordinator, node, data, len);
		break;
	case FRAME_LEASE:
		on_lease(agent, sender_of(agent, link, node), data, len);
		break;
	case FRAME_STORE:
		standing_frame(&agent->local, link, data, len);
		break;
	case FRAME_WELCOME:
		welcome_frame(&agent->links, node, data, len);
		break;
	default:
		agent->services->frame(agent->services, node, type, data, len);
		break;
	}
}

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

/* ---- what raftio tells ---- */

static void
raft_send(void *arg, uint32_t member_id, const void *frame, size_t len)
{
	struct agent *agent = arg;

	standing_speak(&agent->standing);
	(void)local_send(&agent->local, member_id, FRAME_RAFT, frame, len);
	if (raftio_is_leader(agent->local.raftio))
		follow_heartbeat(agent);
}

static void
raft_applied(void *arg, const struct raft_entry *entry, uint64_t index,
    bool effect, const char *why)
{
	struct agent *agent = arg;
	const struct state *state = &agent->local.state;

	if (entry->type == RAFT_ENTRY_COMMAND) {
		if (!effect)
			log_info("agree", "entry %llu had no effect: %s",
			    (unsigned long long)index, why);
		else if (state->event_count > 0) {
			const struct event *event = &state->events[
			    (state->event_first + state->event_count - 1) %
			    EVENTS_MAX];

			/* What a restart applies again is no news. */
			if (event->id != agent->last_event_said &&
			    event->time_us >= agent->local.start_us) {
				log_info("event", "%s", event->text);
				hooks_say(agent->server.hooks, event);
			}
			agent->last_event_said = event->id;
		}
	}
	fence_applied(&agent->lease);
	agent->services->applied(agent->services);
	links_set_targets(&agent->links);
	local_ask_turn(&agent->local, TURN_REPORT);
}

static void
raft_restored(void *arg)
{
	struct agent *agent = arg;

	log_info("agree", "state of entry %llu taken over",
	    (unsigned long long)agent->local.state.applied);
	links_set_targets(&agent->links);
	local_ask_turn(&agent->local, TURN_REPORT);
}

static void
raft_role(void *arg)
{
	struct agent *agent = arg;
	const struct raft *raft = raftio_raft(agent->local.raftio);
	const char *name = local_member_name(&agent->local, raft->leader);

	if (raft->term != agent->coordinator.view_term ||
	    monotime_is_never(agent->coordinator.leader_since) ==
	    (raft->role == RAFT_LEADER)) {
		log_info("agree", "term %llu, coordinator %s",
		    (unsigned long long)raft->term,
		    raft->leader == local_self(&agent->local) &&
		    raft->leader != 0 ? "is this node" :
		    name != NULL ? name : "unknown");
		coordinate_reset(agent);
	}
	local_ask_turn(&agent->local, TURN_REPORT);
}

static void
raft_disk_failed(void *arg, const char *errmsg)
{
	(void)arg;
	log_error("store", "%s", errmsg);
}

static void
raft_promise_kept(void *arg, uint64_t promise)
{
	struct agent *agent = arg;

	agent->lease.voter.promise = promise;
	log_info("seal", "promised: nothing more for epochs before %llu",
	    (unsigned long long)promise);
	local_ask_turn(&agent->local, TURN_REPORT);
}

/* ---- start and stop ---- */

static const struct raftio_callbacks raft_callbacks = {
	raft_send, raft_applied, raft_restored, raft_role,
	raft_disk_failed, raft_promise_kept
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
	agent->links = (struct links){ .local = local, .frame = on_frame,
	    .arg = agent };
	agent->standing = (struct standing){ .local = local,
	    .links = &agent->links, .callbacks = &standing_callbacks,
	    .arg = agent };
	agent->welcomer = (struct welcomer){ .local = local,
	    .coordinator = &agent->coordinator, .arg = agent };
	agent->primary.local = local;
	agent->primary.lease = &agent->lease;
	agent->sights.local = local;
	agent->sights.coordinator = &agent->coordinator;
	agent->sights.log = &agent->server.reach;
	agent->sights.primary = &agent->primary;
}

int
agent_open(struct agent *agent, char *errmsg)
{
	if (local_open_store(&agent->local, &raft_callbacks, agent,
	    errmsg) != 0)
		return -1;
	agent->lease.voter.promise = raftio_kept_promise(agent->local.raftio);
	agent->server.execute = execute_new(&agent->server);
	return agent->server.execute != NULL ? 0 :
	    fail(errmsg, "out of memory");
}

void
agent_start(struct agent *agent)
{
	if (agent->local.conf.has_postgresql) {
		guarded_recall_kill_time(&agent->server);
		guarded_find(&agent->server);
	}
	agent->local.world->set_alarm(agent->local.world, &agent->beat, 0);
}
