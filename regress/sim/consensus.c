/*
 * consensus.c - the real agent's consensus and links on a simulated node: how
 * they begin and end, and what checkers and scripts see and ask of them.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- what is seen ---- */

const struct raft *
node_raft(const struct node *node)
{
	static struct raft nobody;
	const struct raftio *raftio = node->agent->local.raftio;

	return raftio != NULL ? raftio_raft(raftio) : &nobody;
}

uint64_t
node_generation(const struct node *node)
{
	const struct raftio *raftio = node->agent->local.raftio;

	return raftio != NULL ? raftio_identity(raftio)->generation : 0;
}

bool
node_is_halted(const struct node *node)
{
	const struct raftio *raftio = node->agent->local.raftio;

	return raftio != NULL && raftio_halted(raftio) != NULL;
}

bool
consensus_is_leader(const struct node *node)
{
	return node->agent_up && raftio_is_leader(node->agent->local.raftio);
}

bool
consensus_may_decide(const struct node *node)
{
	return node->agent_up && raftio_may_decide(node->agent->local.raftio);
}

void
consensus_observe(struct node *node)
{
	const struct local *local = &node->agent->local;
	uint64_t superseded_by;

	if (!node->agent_up)
		return;
	superseded_by = raftio_superseded_by(local->raftio);
	if (node->joined && local->lost_state)
		sim.counts.went_back++;
	node->id = local_self(local);
	node->joined = node->id != 0;
	if (superseded_by != node->superseded_by)
		node->superseded_at = sim.now;
	node->superseded_by = superseded_by;
	if (node_is_halted(node) && superseded_by == 0 &&
	    node->level >= sim.truth->level)
		sim_fail("state", "n%u cannot read what others wrote: %.200s",
		    node->id, raftio_halted(local->raftio));
}

/* ---- what raftio tells: to the checkers, then to the node ---- */

static void
on_send(void *arg, uint32_t member_id, const void *frame, size_t len)
{
	struct agent *agent = arg;

	standing_speak(&agent->standing);
	(void)local_send(&agent->local, member_id, FRAME_RAFT, frame, len);
}

static struct node *
node_running(struct agent *agent)
{
	return world_node(agent->local.world);
}

static void
on_applied(void *arg, const struct raft_entry *entry, uint64_t index,
    bool effect, const char *why)
{
	struct node *node = node_running(arg);

	member_learn(node->state);
	check_applied(node, entry, index);
	links_set_targets(&node->agent->links);
	node_applied(node, entry, index, effect, why);
}

static void
on_restored(void *arg)
{
	struct node *node = node_running(arg);

	member_learn(node->state);
	links_set_targets(&node->agent->links);
	node_restored(node);
}

static void
on_role(void *arg)
{
	struct node *node = node_running(arg);

	if (node_raft(node)->role == RAFT_LEADER) {
		check_leader(node);
		sim.counts.elections++;
	}
	node_role(node);
}

/* raftio has said so itself. */
static void
on_disk_failed(void *arg, const char *errmsg)
{
	(void)arg;
	(void)errmsg;
}

static void
on_promise_kept(void *arg, uint64_t promise)
{
	node_promise_kept(node_running(arg), promise);
}

/* ---- what the links tell ---- */

static void
ask_turn(void *arg, enum turn_cause cause)
{
	if (cause == TURN_REPORT)
		node_say(node_running(arg));
	else
		node_wake(node_running(arg));
}

static void
on_frame(void *arg, const char *name, uint8_t type, const uint8_t *data,
    size_t len)
{
	struct agent *agent = arg;
	const struct agent_link *link = links_find(&agent->local, name);
	const struct member *member = state_member_named(&agent->local.state,
	    name);

	agent->local.now = local_clock(&agent->local);
	if (type == FRAME_RAFT)
		raftio_receive(agent->local.raftio, link->member_id != 0 ?
		    link->member_id : member != NULL ? member->id : 0, data,
		    len);
	else if (type == FRAME_STORE)
		standing_frame(&agent->local, link, data, len);
	else if (type == FRAME_WELCOME)
		welcome_frame(&agent->links, name, data, len);
	else
		node_frame(node_running(agent), member, type, data, len);
}

static lsn_t
own_wal(void *arg)
{
	const struct sample *sample = &node_running(arg)->sample;

	return sample->role == PG_ROLE_PRIMARY ? sample->flush :
	    lsn_max(sample->receive, sample->replay);
}

static void
forget_state(void *arg)
{
	consensus_observe(node_running(arg));
	act_forget(node_running(arg));
}

/* ---- life ---- */

/* Every other host stands in its failoverd.conf. */
static void
configure(const struct node *node, struct conf *conf)
{
	uint32_t i;

	memset(conf, 0, sizeof(*conf));
	snprintf(conf->cluster, sizeof(conf->cluster), "c");
	snprintf(conf->node, sizeof(conf->node), "%s", node->name);
	snprintf(conf->advertise, sizeof(conf->advertise), "%s", node->address);
	snprintf(conf->state_dir, sizeof(conf->state_dir), "state");
	conf->has_postgresql = node->has_data;
	for (i = 0; i < sim.node_count; i++)
		if (i != node->index)
			snprintf(conf->peers[conf->peer_count++],
			    sizeof(conf->peers[0]), "%s",
			    sim.nodes[i]->address);
}

void
consensus_start(struct node *node)
{
	static const struct raftio_callbacks raft = {
		on_send, on_applied, on_restored, on_role, on_disk_failed,
		on_promise_kept
	};
	static const struct standing_callbacks standing = {
		own_wal, forget_state
	};
	struct agent *agent = node->agent;
	char errmsg[ERRMSG_MAX];
	struct conf conf;

	configure(node, &conf);
	agent_world_init(node);
	memset(agent, 0, sizeof(*agent));
	agent_init(agent, &conf, &node->world, NULL);
	agent->local.ask_turn = ask_turn;
	agent->links.frame = on_frame;
	agent->standing.callbacks = &standing;
	if (local_open_store(&agent->local, &raft, agent, errmsg) != 0) {
		sim_fail("store", "%s cannot read what it stored: %.200s",
		    node->name, errmsg);
		node->agent_up = false;
		return;
	}
	consensus_observe(node);
	node->superseded_at = sim.now;
	peers_model_start(node);
}

void
consensus_stop(struct node *node)
{
	store_model_cut_short(node);
	peers_model_stop(node);
	node->joined = false;
}

void
consensus_free(struct node *node)
{
	node->agent_up = false;
	node->writing = NULL;
	raftio_free(node->agent->local.raftio);
	node->agent->local.raftio = NULL;
}

/* ---- what is asked ---- */

void
consensus_propose(struct node *node, const struct command *command,
    raftio_done_fn *done)
{
	uint8_t data[ENTRY_DATA_MAX];
	struct buf buf;

	buf_init(&buf, data, sizeof(data));
	command_encode_at(command, node->state->level, &buf);
	if (buf.failed)
		sim_fail("state", "a %s does not fit in an entry",
		    command_name(command->type));
	raftio_propose(node->agent->local.raftio, command, done, node);
}

void
consensus_change(struct node *node, uint8_t change, uint32_t id)
{
	raftio_change(node->agent->local.raftio, change, id);
}

void
consensus_transfer(struct node *node, uint32_t id)
{
	raftio_transfer(node->agent->local.raftio, id);
}

bool
consensus_force(struct node *node)
{
	struct command c = { .type = CMD_GENERATION };
	char errmsg[ERRMSG_MAX];

	c.u.generation.generation = node_generation(node) + 1;
	c.u.generation.survivor_id = node->id;
	snprintf(c.why, sizeof(c.why), "force-quorum");
	if (!node->agent_up ||
	    raftio_force(node->agent->local.raftio, &c, errmsg) != 0)
		return false;
	sim_say(node, "operator: force-quorum");
	check_forced(node);
	links_drop_all(&node->agent->local, "this node goes on alone");
	return true;
}
