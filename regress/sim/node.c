/*
 * node.c - one host and its agent: clock, crash and freeze, and every turn
 * look, say, agree, decide, fence, act, as src/agent does it.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mutant.h"

#define TURN		(50 * MS)
#define MARGIN_MS	300

/* ---- clock ---- */

int64_t
node_local(const struct node *node)
{
	int64_t passed = sim.now - node->clock_at;

	return node->clock_local + passed + passed / 1000000 *
	    node->clock_ppm;
}

int64_t
node_until(const struct node *node, int64_t local)
{
	int64_t left = local - node_local(node);

	if (left <= 0)
		return 0;
	return left - left / 1000000 * node->clock_ppm + MS / 100;
}

bool
node_agent_runs(const struct node *node)
{
	return node->host_up && node->agent_up &&
	    node->host_frozen <= sim.now && node->agent_frozen <= sim.now;
}

struct node *
node_of(uint32_t member_id)
{
	return member_id < IDS_MAX && sim.owners[member_id] != 0 ?
	    sim.nodes[sim.owners[member_id] - 1] : NULL;
}

/* ---- look ---- */

enum pg_state
node_pg_state(const struct node *node)
{
	if (!node->has_data)
		return PG_ABSENT;
	if (!node->guarded) {
		if (!node->control_known)
			return PG_UNKNOWN;
		return node->control.exists ? PG_STOPPED : PG_ABSENT;
	}
	if (node->guard.run != GUARD_RUNS)
		return PG_STOPPING;
	if (!node->was_answering)
		return PG_STARTING;
	return hang_verdict(&node->hang, &node->state->settings) != HANG_NOT ?
	    PG_HUNG : PG_RUNNING;
}

static lsn_t
lsn_of(uint32_t record)
{
	return (lsn_t){ record != 0 ? wal_lsn(record) : 0 };
}

static void
sample_standby(struct node *node, struct sample *s)
{
	const struct pg *pg = &node->pg;
	uint32_t upstream = pg->receiver_from;
	struct walend_timelines timelines;

	s->role = PG_ROLE_STANDBY;
	s->receive = lsn_of(pg->received);
	s->replay = lsn_of(pg->replayed);
	s->paused = pg->paused;
	s->stuck = pg->stuck;
	s->parked = pg_is_parked(node);
	s->streaming = pg->receiver == RECEIVER_STREAMING;
	s->upstream_id = s->streaming ? upstream : 0;
	if (s->streaming && wal_get(pg->written)->timeline >
	    s->received_timeline)
		s->received_timeline = wal_get(pg->written)->timeline;
	/* An agent that has just begun saw no walreceiver. */
	timelines.received = s->received_timeline;
	timelines.checkpoint = node->pgdisk.timeline;
	timelines.min_recovery = node->pgdisk.min_recovery_timeline;
	timelines.files = wal_get(node->pgdisk.flushed)->timeline;
	s->timeline = walend_timeline(&timelines);
}

static void
sample_primary(struct node *node, struct sample *s)
{
	const struct pg *pg = &node->pg;
	uint32_t i;

	s->role = PG_ROLE_PRIMARY;
	s->timeline = wal_get(pg->inserted)->timeline;
	s->insert = lsn_of(pg->inserted);
	s->flush = lsn_of(node->pgdisk.flushed);
	s->streaming = s->paused = s->parked = false;
	s->upstream_id = 0;
	s->receive = s->replay = (lsn_t){ 0 };
	s->sender_count = 0;
	for (i = 0; i < NODES_MAX; i++) {
		const struct sender *sender = &pg->senders[i];
		struct walsender *w = &s->senders[s->sender_count];

		if (!sender->used)
			continue;
		memset(w, 0, sizeof(*w));
		w->member_id = sender->member_id;
		w->incarnation = sender->incarnation;
		w->streaming = sender->streaming;
		w->sent = lsn_of(sender->sent);
		w->write = w->flush = lsn_of(sender->flush);
		w->replay = lsn_of(sender->replay);
		w->sync_priority = sender->priority;
		s->sender_count++;
	}
}

static void
probe_answered(struct sim_event *event)
{
	struct node *node = event->node;
	struct sample *s = &node->sample;

	node->probing = false;
	if (!node->guarded || node->guard.run != GUARD_RUNS ||
	    event->a != node->guard.life)
		return;
	if (!pg_answers(node)) {
		node->pg_silent = true;
		s->layer = PROBE_CONNECT_TIMEOUT;
		return;
	}
	node->pg_silent = false;
	s->layer = PROBE_OK;
	s->known = true;
	s->taken = node_local(node);
	if (node->pg.run == PG_RECOVERY)
		sample_standby(node, s);
	else
		sample_primary(node, s);
	if (s->role == PG_ROLE_PRIMARY)
		act_look(node);
	run_seal_look(&node->seal, false, s->parked);
	if (!node->was_answering) {
		node->was_answering = true;
		node_say(node);
	}
	node_wake(node);
}

/* A PostgreSQL that does not answer takes no new connection either. */
static void
look_for_hang(struct node *node)
{
	struct hang_facts facts = { 0 };

	facts.silent = node->pg_silent;
	facts.door = node->pg_silent ? PORT_SILENT : PORT_ANSWERS;
	node->hang.soon_ms = pace_hang_ms(&node->pace, &node->state->settings,
	    node->now);
	hang_turn(&node->hang, &facts, &node->state->settings,
	    (monotime_t){ node_local(node) });
}

static void
look(struct node *node)
{
	look_for_hang(node);
	if (!node->guarded || node->guard.run != GUARD_RUNS || node->probing)
		return;
	node->probing = true;
	sim_plan(sim_delay(MS, 50 * MS), probe_answered, node,
	    LAYER_AGENT)->a = node->guard.life;
}

static void
control_read(struct sim_event *event)
{
	struct node *node = event->node;

	if (node->guarded)
		return;
	node->control = node->pgdisk;
	if (!node->control_known) {
		node->control_known = true;
		node_say(node);
	}
}

void
node_read_control(struct node *node)
{
	sim_plan(sim_delay(MS, 50 * MS), control_read, node, LAYER_AGENT);
}

/* How the primary looks from here. */
static void
port_silent(struct sim_event *event)
{
	struct node *node = event->node;

	if (!node->port_asking || node->port_life != event->a)
		return;
	node->port_asking = false;
	node->primary_port = PORT_SILENT;
	node_say(node);
}

static void
look_at_primary(struct node *node)
{
	const struct reign *reign = state_reign(node->state);
	int64_t detect = pace_detect_ms(&node->pace, &node->state->settings,
	    node->now) * MS, left;

	if (reign == NULL)
		return;
	if (reign->epoch != node->primary_heard_epoch) {
		node->primary_heard_epoch = reign->epoch;
		node->primary_heard = node->now.ns;
		node->primary_port = PORT_NOT_TRIED;
	}
	if (node->now.ns - node->primary_heard < detect / 2 ||
	    (!raft_is_voter(&node_raft(node)->config, node->id) &&
	    (!node->has_data || node->sample.streaming))) {
		node->primary_port = PORT_NOT_TRIED;
		return;
	}
	if (node->port_asking || reign->primary_id == node->id ||
	    state_member(node->state, reign->primary_id) == NULL)
		return;
	node->port_asking = true;
	node->port_life = sim_random();
	net_send(node, node_of(reign->primary_id), NET_PORT_ASK, NULL, 0, 0,
	    node->port_life, 0, 0);
	left = detect - (node->now.ns - node->primary_heard);
	sim_plan(left > detect / 4 ? left : detect / 2, port_silent, node,
	    LAYER_AGENT)->a = node->port_life;
}

/* As sight.c; what it would hear in time is known at once. */
static uint8_t
knock(const struct node *node, const struct node *to)
{
	if (to == NULL || to->port_shut || to->port_cut || node->ports_cut ||
	    net_is_cut(node, to) || net_is_cut(to, node) ||
	    to->pg.hung_until > sim.now)
		return PORT_SILENT;
	return to->pg.run == PG_OFF || to->pg.portless ? PORT_REFUSED :
	    PORT_ANSWERS;
}

static bool
is_calm(const struct node *node)
{
	if (state_phase(node->state) != REIGN_OPEN)
		return false;
	if (!raft_is_voter(&node_raft(node)->config, node->id))
		return node_raft(node)->leader != RAFT_NOBODY;
	return node->primary_port == PORT_ANSWERS || node->now.ns -
	    node->primary_heard < node->state->settings.detect_ms * MS / 2;
}

static void
look_at_others(struct node *node)
{
	uint32_t id;

	if (consensus_is_leader(node))
		(void)reach_suspect(&node->reach, node->state, node->view,
		    node->now);
	if (node->now.ns - node->sighted < reach_pause_ms(&node->reach) * MS)
		return;
	node->sighted = node->now.ns;
	id = reach_next(&node->reach, node->state, node->id);
	if (id != 0)
		(void)reach_note(&node->reach, id, knock(node, node_of(id)),
		    is_calm(node), node->now);
}

/* ---- fence ---- */

static uint64_t
wanted_epoch(const struct node *node)
{
	struct order order;

	if (node->superseded_by != 0 && !RULE_OFF("superseded-stops"))
		return 0;
	state_order(node->state, node->id, &order);
	if (order.kind != ORDER_PRIMARY && order.kind != ORDER_PROMOTE &&
	    order.kind != ORDER_STOP)
		return 0;
	if (node->released_epoch == order.epoch &&
	    order.index <= node->released_index)
		return 0;
	if (node->disk.identity.promise > order.epoch)
		return 0;
	return order.epoch;
}

static void	take_lease(struct node *node, const struct lease_message *m);

static void
send_lease(struct node *node, uint32_t member_id,
    const struct lease_message *m)
{
	uint8_t memory[256];
	struct buf buf;

	if (member_id == node->id) {
		take_lease(node, m);
		return;
	}
	buf_init(&buf, memory, sizeof(memory));
	wire_put_lease(&buf, m);
	(void)local_send(&node->agent->local, member_id, FRAME_LEASE, buf.data,
	    buf.len);
}

static void
send_to_voters(struct node *node, const struct lease_message *m)
{
	uint32_t ids[VOTERS_MAX], count = node->holder.voter_count, i;

	for (i = 0; i < count; i++)
		ids[i] = node->holder.voters[i].id;
	for (i = 0; i < count; i++)
		send_lease(node, ids[i], m);
}

static void
fill_lease(const struct node *node, uint8_t type, struct lease_message *m)
{
	memset(m, 0, sizeof(*m));
	m->type = type;
	m->holder_id = node->id;
	m->epoch = node->holder.epoch;
	m->config_index = node->holder.config_index;
	m->holder_start_ns = node->start_ns;
	m->lease_ms = (uint32_t)node->state->settings.lease_ms;
	if (type == LEASE_REQUEST)
		m->lsn = node->sample.flush;
	m->stamp_ns = node_local(node);	/* read before it is sent */
	if (RULE_OFF("lease-stamp-at-send"))
		m->stamp_ns += node->state->settings.lease_ms * MS / 2;
}

void
node_renew(struct node *node)
{
	const struct raft_config *config = &node_raft(node)->config;
	uint32_t ids[VOTERS_MAX], count = 0, i;
	struct lease_message request;
	uint64_t epoch = wanted_epoch(node);

	for (i = 0; i < config->count && count < VOTERS_MAX; i++)
		if (config->servers[i].voter)
			ids[count++] = config->servers[i].id;
	lease_holder_set_voters(&node->holder, config->index, ids, count);
	if (node->holder.epoch != epoch)
		lease_holder_begin(&node->holder, epoch, node->start_ns,
		    (monotime_t){ node_local(node) });
	/* A kill that a stuck disk holds up must not hold the lease as well. */
	if (epoch == 0 || (node->guarded && node->guard.run == GUARD_KILLS &&
	    !RULE_OFF("killed-asks-not")))
		return;
	fill_lease(node, LEASE_REQUEST, &request);
	node->renewed = node->now.ns;
	send_to_voters(node, &request);
}

static void
take_request(struct node *node, const struct lease_message *request)
{
	const struct reign *reign = state_reign(node->state);
	struct lease_message reply;

	lease_voter_request(&node->voter, request, node->id,
	    node_raft(node)->config.index,
	    reign != NULL ? reign->primary_id : 0,
	    /* Whoever takes no part in the log has no vote here either. */
	    reign != NULL &&
		    (!node_is_halted(node) || RULE_OFF("halted-silent")) ?
		reign->epoch :
		0,
	    (uint32_t)node->state->lease_longest_ms,
	    (monotime_t){ node_local(node) }, &reply);
	if (reign != NULL && request->epoch == reign->epoch &&
	    request->holder_id == reign->primary_id) {
		pace_hear(&node->pace, request->holder_start_ns +
		    request->epoch + request->config_index, node->now);
		node->primary_heard = node->now.ns;
	}
	send_lease(node, request->holder_id, &reply);
}

static void
take_lease(struct node *node, const struct lease_message *m)
{
	bool was_valid;

	switch (m->type) {
	case LEASE_REQUEST:
		take_request(node, m);
		break;
	case LEASE_GRANT:
		was_valid = lease_holder_is_valid(&node->holder, node->now);
		lease_holder_grant(&node->holder, m,
		    (uint32_t)node->state->settings.lease_ms);
		if (!was_valid && lease_holder_is_valid(&node->holder,
		    node->now))
			node_say(node);
		node_fence_check(node);
		break;
	case LEASE_RELEASE:
		lease_voter_release(&node->voter, m, node->now);
		break;
	default:
		break;
	}
}

bool
node_may_write(const struct node *node, uint64_t epoch)
{
	return node->holder.epoch == epoch &&
	    (node->armed || local_has_looked_around(&node->agent->local)) &&
	    lease_holder_is_valid(
		&node->holder, (monotime_t){ node_local(node) });
}

void
node_fence_check(struct node *node)
{
	int64_t deadline = node->guard.deadline, left;

	if (!node->guarded)
		return;
	if (node->holder.epoch == node->armed_epoch &&
	    node->holder.deadline.ns > deadline)
		deadline = node->holder.deadline.ns;
	if (node->armed != node->guard.armed || node->armed_epoch !=
	    node->guard.epoch || deadline != node->guard.deadline)
		guard_page(node, node->armed, node->armed_epoch, deadline);
	if (!node->armed || node->guard.run != GUARD_RUNS ||
	    node->holder.epoch != node->armed_epoch ||
	    monotime_is_never(node->holder.deadline))
		return;
	left = node->holder.deadline.ns - node_local(node);
	/* Half of what was granted: the setting may be another by now. */
	if (left < (node->holder.deadline.ns -
	    node->holder.majority_heard.ns) / 2) {
		sim_say(node, "half of the lease is gone: stops");
		guard_stop(node);
	}
}

void
node_release(struct node *node, uint64_t epoch)
{
	struct lease_message release;
	struct order order;

	state_order(node->state, node->id, &order);
	node->released_epoch = epoch;
	node->released_index = order.index;
	node->armed = false;
	sim_say(node, "releases epoch %llu", (unsigned long long)epoch);
	if (node->holder.epoch == epoch) {
		fill_lease(node, LEASE_RELEASE, &release);
		send_to_voters(node, &release);
		lease_holder_begin(&node->holder, 0, node->start_ns,
		    (monotime_t){ node_local(node) });
	}
	node_say(node);
}

void
node_none_left(struct node *node)
{
	uint64_t epoch = node->armed ? node->armed_epoch : 0;
	bool stopped = node->guard.why == WHY_STOPPED;

	node->died = !stopped && node->guard.why != WHY_ORDERED;
	node->ended_at = (monotime_t){ node_local(node) };
	if (node->guard.why == WHY_EXITED && !node->armed)
		relapse_ended(&node->act.relapse, node->ended_at);
	node->guarded = node->was_answering = node->control_known = false;
	run_seal_forget(&node->seal);
	run_promote_forget(&node->promote);
	memset(&node->sample, 0, sizeof(node->sample));
	node->pg_silent = false;
	memset(&node->hang, 0, sizeof(node->hang));
	act_forget(node);
	if (epoch != 0 && !(stopped &&
	    (node->act.order.kind == ORDER_STOP || node->act.restarting)))
		node_release(node, epoch);
	node_read_control(node);
	node_say(node);
}

/* ---- say ---- */

static void
fill_sample(const struct node *node, struct report *r)
{
	const struct sample *s = &node->sample;

	r->probe = s->layer;
	r->sample_age_ms = s->known ?
	    (uint32_t)((node_local(node) - s->taken) / MS) : UINT32_MAX;
	r->pg_role = s->role;
	r->timeline = s->timeline;
	r->insert_lsn = s->insert;
	r->flush_lsn = s->flush;
	r->receive_lsn = s->receive;
	r->replay_lsn = s->replay;
	r->replay_paused = !s->paused ? REPLAY_GOES_ON : s->stuck ?
	    REPLAY_NEEDS_RESTART : REPLAY_PAUSED;
	r->receiver_streaming = s->streaming;
	r->upstream_id = s->upstream_id;
	r->walsender_count = s->sender_count;
	memcpy(r->walsenders, s->senders,
	    s->sender_count * sizeof(s->senders[0]));
}

static void
fill_node(const struct node *node, struct report *r)
{
	r->space[SPACE_WAL].total_bytes = 1000;
	r->space[SPACE_WAL].free_bytes = node->pgdisk.full ? 9 : 500;
	r->wal_needed = 10;
	r->guard_present = node->guarded;
	r->pg_state = (uint8_t)node_pg_state(node);
	r->postmaster_died = node->died;
	r->died_epoch = node->released_epoch;
	r->ended_ms = record_elapsed_ms(node->now, node->ended_at);
	r->ended_hung = node->ended_hung;
	r->released = node->released_epoch != 0;
	if (!node->guarded && node->control_known) {
		r->stopped_clean = node->control.shut_down;
		r->shutdown_lsn = (lsn_t){ node->control.shutdown_lsn };
		if (r->timeline == 0)
			r->timeline = node->control.timeline;
	}
	r->sealed_epoch = node->seal.sealed_epoch;
	r->has_position = node->seal.has_position;
	r->position = node->seal.position;
	r->opened_epoch = node->promote.opened_epoch;
	r->opened_timeline = node->promote.opened_timeline;
	r->opened_lsn = node->promote.opened_lsn;
}

static void
make_report(struct node *node, struct report *r)
{
	const struct member *self = state_member(node->state, node->id);
	const struct reign *reign = state_reign(node->state);
	monotime_t now = { node_local(node) };

	memset(r, 0, sizeof(*r));
	if (node->has_data)
		fill_sample(node, r);
	r->member_id = node->id;
	r->incarnation = self != NULL ? self->incarnation : 0;
	r->agent_start_ns = node->start_ns;
	r->store_generation = node->disk.generation;
	r->level = node->level;
	r->applied_index = node->state->applied;
	r->promise = raftio_kept_promise(node->agent->local.raftio);
	if (node->has_data)
		fill_node(node, r);
	else
		r->pg_state = PG_ABSENT;
	if (lease_holder_is_valid(&node->holder, now)) {
		r->lease_epoch = node->holder.epoch;
		r->lease_left_ms = (uint32_t)monotime_diff_ms(
		    node->holder.deadline, now);
	}
	r->primary_silence_ms = (uint32_t)((node->now.ns -
	    node->primary_heard) / MS);
	r->primary_port = node->primary_port;
	r->primary_heard = node->voter.heard_position;
	lease_voter_votes(&node->voter, raft_is_voter(&node_raft(node)->config,
	    node->id), now);
	r->clear = reign != NULL && !local_is_behind(&node->agent->local) &&
	    lease_voter_is_clear(&node->voter, reign->epoch,
	    (uint32_t)node->state->lease_longest_ms, now);
	act_fill_report(node, r);
	r->more.clients = node->bars_clients ? CLIENTS_REFUSED :
	    CLIENTS_LET_IN;
	reach_tell(&node->reach, node->now, &r->more);
}

static void
send_report(struct node *node)
{
	struct node *to = node_of(node_raft(node)->leader);
	struct report report;

	if (to == NULL)
		return;
	make_report(node, &report);
	standing_speak(&node->agent->standing);
	if (to == node)
		state_hear(node->view, &report, node->now);
	else
		(void)local_send(&node->agent->local, node_raft(node)->leader,
		    FRAME_REPORT, &report, sizeof(report));
}

/* ---- decide ---- */

static void
reset_coordinator(struct node *node)
{
	monotime_t now = { node_local(node) };

	node->view_term = node_raft(node)->term;
	view_reset(node->view, now);
	node->proposal_pending = false;
	node->leader_since = node_raft(node)->role == RAFT_LEADER ? now :
	    monotime_never();
	node->phase_since = now;
	node->phase_index = 0;
}

static uint64_t
phase_index(const struct state *state)
{
	uint64_t index = state->seal_index;

	if (state->promote_index > index)
		index = state->promote_index;
	return state->opened_index > index ? state->opened_index : index;
}

static void
see_phase(struct node *node)
{
	uint64_t index = phase_index(node->state);

	if (index == node->seen_index)
		return;
	node->phase_seen = node->seen_index == 0 ? monotime_never() :
	    node->now;
	node->seen_index = index;
}

static void
follow_times(struct node *node)
{
	const struct state *state = node->state;
	uint64_t phase = phase_index(state);

	if (phase != node->phase_index) {
		node->phase_index = phase;
		node->phase_since = node->now;
	}
	view_see_steps(node->view, state, node->now);
}

static void
proposal_over(void *arg, bool effect, const char *why)
{
	struct node *node = arg;

	(void)effect;
	(void)why;
	node->proposal_pending = false;
	node_wake(node);
}

static void
act_on(struct node *node, const struct decision *d)
{
	switch (d->action) {
	case DECIDE_PROPOSE:
		node->proposal_pending = true;
		consensus_propose(node, &d->command, proposal_over);
		return;
	case DECIDE_TRANSFER:
		consensus_transfer(node, d->member_id);
		return;
	case DECIDE_ADD_LEARNER:
		consensus_change(node, RAFT_ADD_LEARNER, d->member_id);
		return;
	case DECIDE_PROMOTE_VOTER:
		consensus_change(node, RAFT_PROMOTE_VOTER, d->member_id);
		return;
	case DECIDE_DEMOTE_VOTER:
		consensus_change(node, RAFT_DEMOTE_VOTER, d->member_id);
		return;
	case DECIDE_REMOVE_SERVER:
		consensus_change(node, RAFT_REMOVE, d->member_id);
		return;
	default:
		return;
	}
}

static void
say_trace(const struct node *node, const struct trace *trace)
{
	const char *line = trace->text;

	while (sim.options.verbose && *line != '\0') {
		size_t len = strcspn(line, "\n");

		sim_say(node, "decides: %.*s", (int)len, line);
		line += len + (line[len] == '\n');
	}
}

static void
lead(struct node *node)
{
	struct decide_input input;
	struct decision decision;
	struct report own;

	if (!monotime_is_never(node->late.turn))
		pace_note(&node->pace, monotime_diff_ms(node->now,
		    node->late.turn), node->now);
	late_turn(&node->late, &node->state->settings, node->now);
	see_phase(node);
	if (!consensus_is_leader(node))
		return;
	follow_times(node);
	member_turn(node);
	if ((!consensus_may_decide(node) && !RULE_OFF("may-decide")) ||
	    node->proposal_pending)
		return;
	view_keep_members(node->view, node->state);
	make_report(node, &own);
	state_hear(node->view, &own, node->now);
	node->view->detect_ms = pace_detect_ms(&node->pace,
	    &node->state->settings, node->now);
	memset(&input, 0, sizeof(input));
	input.state = node->state;
	input.view = node->view;
	input.config = &node_raft(node)->config;
	input.self = node->id;
	input.now = node->now;
	input.leader_since = node->leader_since;
	input.leader_index = node_raft(node)->term_start_index;
	input.phase_since = node->phase_since;
	input.phase_seen = node->phase_seen;
	input.config_since = node_raft(node)->config_since;
	input.late = late_is_holding(&node->late, node->now);
	input.often_late = late_is_often(&node->late);
	input.time_us = local_wall_us(&node->agent->local);
	trace_reset(&node->trace);
	decide(&input, &decision, &node->trace);
	if (decision.action == DECIDE_NOTHING)
		return;
	check_decides(node);
	if (decision.action != DECIDE_PROPOSE) {
		if (node->now.ns - node->changed <
		    node->state->settings.election_ms * MS)
			return;
		node->changed = node->now.ns;
	}
	say_trace(node, &node->trace);
	act_on(node, &decision);
}

/* ---- the turn ---- */

static void
turn(struct node *node)
{
	bool beat;

	node->now.ns = node_local(node);
	node->agent->local.now = node->now;
	if (!node->joined) {
		links_beat(&node->agent->links);
		return;
	}
	beat = node->now.ns >= node->next_beat;
	if (beat) {
		node->next_beat = node->now.ns +
		    node->state->settings.heartbeat_ms * MS;
		look(node);
		look_at_primary(node);
		look_at_others(node);
		node_renew(node);
		links_beat(&node->agent->links);
	}
	standing_turn(&node->agent->standing);
	if (!node->joined)
		return;
	if (beat || node->say_at_once) {
		node->say_at_once = false;
		send_report(node);
	}
	lead(node);
	node_fence_check(node);
	act_turn(node);
}

static void
on_beat(struct sim_event *event)
{
	struct node *node = event->node;

	sim_plan(TURN, on_beat, node, LAYER_AGENT);
	turn(node);
}

static void
on_wake(struct sim_event *event)
{
	event->node->turn_planned = false;
	turn(event->node);
}

void
node_wake(struct node *node)
{
	if (node->turn_planned || !node->agent_up)
		return;
	node->turn_planned = true;
	sim_plan(MS / 50, on_wake, node, LAYER_AGENT);
}

void
node_say(struct node *node)
{
	node->say_at_once = true;
	node_wake(node);
}

/* ---- what comes in ---- */

void
node_frame(struct node *node, const struct member *from, uint8_t type,
    const uint8_t *data, size_t len)
{
	const struct report *report = (const void *)data;
	struct lease_message lease;
	struct reader reader;

	node->now.ns = node_local(node);
	if (!node->joined)
		return;
	reader_init(&reader, data, len);
	if (type == FRAME_LEASE && wire_get_lease(&reader, &lease) == 0)
		take_lease(node, &lease);
	if (type != FRAME_REPORT || from == NULL ||
	    from->id != report->member_id)
		return;
	standing_heard(&node->agent->local, from->id, report->agent_start_ns,
	    report->store_generation);
	if (!consensus_is_leader(node))
		return;
	state_hear(node->view, report, node->now);
	node_wake(node);
}

void
node_message(struct node *node, const struct net_message *m)
{
	node->now.ns = node_local(node);
	if (!node->joined || !node->port_asking || node->port_life != m->b)
		return;
	node->port_asking = false;
	node->primary_port = (uint8_t)m->a;
	node_say(node);
}

void
node_applied(struct node *node, const struct raft_entry *entry,
    uint64_t index, bool effect, const char *why)
{
	if (entry->type == RAFT_ENTRY_COMMAND && !effect)
		sim_say(node, "entry %llu had no effect: %s",
		    (unsigned long long)index, why);
	node_say(node);
}

void
node_restored(struct node *node)
{
	node_say(node);
}

void
node_role(struct node *node)
{
	const struct raft *raft = node_raft(node);

	if (raft->term != node->view_term ||
	    monotime_is_never(node->leader_since) ==
	    (raft->role == RAFT_LEADER))
		reset_coordinator(node);
	node_say(node);
}

void
node_promise_kept(struct node *node, uint64_t promise)
{
	node->voter.promise = promise;
	sim_say(node, "promised epoch %llu", (unsigned long long)promise);
	node_say(node);
}

/* ---- life and death ---- */

/* What a process that has just begun knows: nothing. */
static void
forget(struct node *node)
{
	struct view *view = node->view;

	memset((char *)node + offsetof(struct node, guarded), 0,
	    sizeof(*node) - offsetof(struct node, guarded));
	node->view = view;
	node->turn_planned = node->say_at_once = false;
	node->next_beat = 0;
}

/* A guard that lives already is attached to. */
static void
find_guard(struct node *node)
{
	if (!node->has_data)
		return;
	if (node->guard.run == GUARD_NONE ||
	    node->guard.run == GUARD_IS_GONE) {
		node_read_control(node);
		return;
	}
	node->guarded = true;
	node->armed = node->guard.armed;
	node->armed_epoch = node->guard.epoch;
}

void
node_start_agent(struct node *node)
{
	if (!node->host_up || node->agent_up || !node->installed)
		return;
	sim_say(node, "agent starts");
	consensus_free(node);
	node->agent_up = true;
	node->agent_life++;
	node->agent_frozen = 0;
	forget(node);
	node->now.ns = node_local(node);
	node->start_ns = (uint64_t)node->now.ns;
	node->started_at = sim.now;
	node->primary_heard = node->now.ns;
	lease_voter_init(&node->voter, node->now);
	node->voter.promise = node->disk.identity.promise;
	consensus_start(node);
	find_guard(node);
	sim_plan(MS, on_beat, node, LAYER_AGENT);
}

void
node_kill_agent(struct node *node)
{
	if (!node->agent_up)
		return;
	sim_say(node, "agent dies");
	node->agent_up = false;
	node->agent_life++;
	consensus_stop(node);
}

void
node_crash_host(struct node *node)
{
	if (!node->host_up)
		return;
	sim_say(node, "host crashes");
	node->host_up = false;
	node_kill_agent(node);
	node->host_life++;
	node->host_frozen = 0;
	pg_power_cut(node);
	node->guard.run = GUARD_NONE;
	node->guard.life++;
}

void
node_boot_host(struct node *node)
{
	if (node->host_up)
		return;
	node->host_up = true;
	node->host_life++;
	node->clock_at = sim.now;
	node->clock_local = sim_between(SECOND, 100 * SECOND);
	sim_say(node, "host boots");
	node_start_agent(node);
}

void
node_freeze_agent(struct node *node, int64_t duration)
{
	sim_say(node, "agent freezes for %.3f s", (double)duration / 1e9);
	node->agent_frozen = sim.now + duration;
}

void
node_freeze_host(struct node *node, int64_t duration, bool clock_too)
{
	sim_say(node, "host freezes for %.3f s%s", (double)duration / 1e9,
	    clock_too ? ", its clock as well" : "");
	if (clock_too) {
		node->clock_local = node_local(node) - duration;
		node->clock_at = sim.now;
		sim.clocks_lie = true;
	}
	node->host_frozen = sim.now + duration;
}
