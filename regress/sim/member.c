/*
 * member.c - who is linked with whom, as agent.c and join.c have it; the
 * worker of a clone, as clone_worker.c; and the operator who adds and removes.
 *
 * A link is modelled by its hello, said again every second: who is accepted,
 * refused, welcomed or renewed follows from it by the core's own rules.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mutant.h"
#include "quorum.h"
#include "member_identity.h"

#define HELLO		(1000 * MS)
#define LINK_DEAD	(2500 * MS)
#define CURRENT		(2000 * MS)
#define LOOK_AROUND	(2000 * MS)
#define UNDO_WAIT	(10 * SECOND)

/* ---- names and numbers ---- */

struct node *
member_node(const char *name)
{
	uint32_t number = 0;

	/* By hand: every message that comes in asks for it. */
	for (name++; *name >= '0' && *name <= '9'; name++)
		number = number * 10 + (uint32_t)(*name - '0');
	if (number < 1 || number > sim.node_count)
		return NULL;
	return sim.nodes[number - 1];
}

const struct member *
member_of_node(const struct node *node)
{
	uint32_t i;

	for (i = 0; i < sim.truth->member_count; i++)
		if (member_node(sim.truth->members[i].name) == node)
			return &sim.truth->members[i];
	return NULL;
}

static const struct member *
member_here(const struct node *at, uint32_t index)
{
	uint32_t i;

	for (i = 0; i < at->state->member_count; i++)
		if (member_node(at->state->members[i].name) ==
		    sim.nodes[index])
			return &at->state->members[i];
	return NULL;
}

/* A number names a host for ever, also when nobody is it any more. */
void
member_learn(const struct state *state)
{
	uint32_t i;

	if (state->next_member_id <= sim.ids_known)
		return;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->id < IDS_MAX && sim.owners[member->id] == 0)
			sim.owners[member->id] =
			    member_node(member->name)->index + 1;
	}
	sim.ids_known = state->next_member_id;
}

struct node *
member_coordinator(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (node_agent_runs(sim.nodes[i]) &&
		    consensus_may_decide(sim.nodes[i]))
			return sim.nodes[i];
	return NULL;
}

/* ---- links ---- */

void
member_follow_currency(struct node *node)
{
	if (node->io.raft->leader == RAFT_NOBODY ||
	    node->state->applied != raft_last_index(node->io.raft))
		node->current_since = 0;
	else if (node->current_since == 0)
		node->current_since = node->now.ns;
}

static bool
is_current(const struct node *node)
{
	return consensus_may_decide(node) || (node->current_since != 0 &&
	    node->now.ns - node->current_since > CURRENT);
}

/* Both are members, of one generation: whoever is none has none. */
static bool
is_of_this_cluster(const struct node *node, uint64_t generation)
{
	return generation == 0 || node->io.generation == 0 ||
	    generation == node->io.generation ||
	    RULE_OFF("generation-refused");
}

/* standing_judge(): has its store been further once? */
static bool
went_back(const struct node *node, uint32_t index, uint32_t its_id)
{
	const struct node *from = sim.nodes[index];
	const struct member *member = state_member(node->state, its_id);
	const struct link *link = &node->links[index];
	struct welcome_store store = { 0 };

	store.member_id = its_id;
	store.lost = from->lost;
	store.agent_start = from->start_ns;
	store.generation = from->io.disk.generation;
	store.noted = member != NULL ? member->store_generation : 0;
	if (link->store_id == its_id) {
		store.heard = link->store;
		store.heard_start = link->store_start;
	}
	return welcome_went_back(&store) != 0;
}

/* ... as far as this one knows, who may be behind. */
static bool
is_member(const struct node *node, uint32_t index, uint32_t its_id)
{
	const struct member *member;

	if (node->state->member_count == 0)
		return true;
	member = member_here(node, index);
	if (member == NULL)
		return !is_current(node);
	return its_id == 0 || its_id == member->id ||
	    its_id >= node->state->next_member_id;
}

static bool
is_accepted(const struct node *node, uint32_t index, uint32_t its_id)
{
	const struct node *from = sim.nodes[index];

	return is_of_this_cluster(node, from->io.generation) &&
	    is_member(node, index, its_id) &&
	    from->level >= node->state->level &&
	    !went_back(node, index, its_id);
}

bool
member_is_linked(struct node *node, const struct net_message *m)
{
	if (sim.options.plain)
		return true;
	/* It ended when the one of them went on alone. */
	if (!is_of_this_cluster(node, m->generation))
		return false;
	/* The link it was welcomed on is gone. */
	if (node->links[m->from].id != m->from_id)
		node->links[m->from].up = false;
	return is_accepted(node, m->from, m->from_id) &&
	    is_accepted(sim.nodes[m->from], node->index, node->id);
}

static void
greet(struct node *node, struct node *to)
{
	net_send(node, to, NET_HELLO, NULL, 0, node->id, node->lost,
	    node->start_ns, 0);
}

static void
say_hello(struct node *node)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++) {
		struct node *to = sim.nodes[i];

		/* A newcomer has its configured peers, a member its own. */
		if (to == node || (node->state->member_count > 0 &&
		    member_here(node, i) == NULL))
			continue;
		greet(node, to);
	}
}

static void
hello(struct sim_event *event)
{
	sim_plan(HELLO, hello, event->node, LAYER_AGENT);
	say_hello(event->node);
}

void
member_start(struct node *node)
{
	if (!sim.options.plain)
		sim_plan(sim_between(MS, 20 * MS), hello, node, LAYER_AGENT);
}

bool
member_has_looked_around(const struct node *node)
{
	uint32_t i, linked = 1;

	if (sim.options.plain || RULE_OFF("looked-around"))
		return true;
	for (i = 0; i < sim.node_count; i++)
		linked += node->links[i].up &&
		    member_here(node, i) != NULL;
	return linked >= node->state->member_count ||
	    node_local(node) - (int64_t)node->start_ns > LOOK_AROUND;
}

/* ---- how far the stores are ---- */

static void
hear_store(struct node *node, const struct net_message *m, uint64_t start,
    uint64_t store)
{
	struct link *link = &node->links[m->from];

	if (m->from_id == 0)
		return;
	if (link->store_id != m->from_id)
		link->store = 0;
	link->store_id = m->from_id;
	link->store_start = start;
	if (store > link->store)
		link->store = store;
}

static void
tell_store(struct node *node, bool voters_only)
{
	const struct member *member;
	uint32_t i;

	for (i = 0; i < sim.node_count; i++) {
		member = member_here(node, i);
		if (i != node->index && node->links[i].up && (!voters_only ||
		    (member != NULL && member->voter)))
			net_send(node, sim.nodes[i], NET_STORE, NULL, 0,
			    node->io.disk.generation, node->start_ns, 0, 0);
	}
}

void
member_tell_store(struct node *node)
{
	if (sim.options.plain || node->store_told == node->io.disk.generation)
		return;
	node->store_told = node->io.disk.generation;
	tell_store(node, false);
}

void
member_speak(struct node *node)
{
	if (sim.options.plain || node->id == 0 || RULE_OFF("store-sworn") ||
	    node->store_sworn == node->io.disk.generation)
		return;
	node->store_sworn = node->io.disk.generation;
	tell_store(node, true);
}

bool
member_is_remembered(const struct node *node)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++) {
		const struct link *link = &sim.nodes[i]->links[node->index];

		if (i != node->index &&
		    member_of_node(sim.nodes[i]) != NULL &&
		    (!link->up || link->store_id != node->id ||
		    link->store != node->io.disk.generation))
			return false;
	}
	return true;
}

/* As one whose store is damaged, but found out while it runs. */
bool
member_gives_up(struct node *node)
{
	if (!node->went_back)
		return false;
	sim_say(node, "learns that its store has gone back in time");
	sim.counts.went_back++;
	node_kill_agent(node);
	node->io.disk.id = 0;
	node->store_lost = true;
	node_start_agent(node);
	return true;
}

/* Greeted by another life of this very cluster; true: that is so. */
static bool
is_other_life(struct node *node, const struct net_message *m)
{
	if (is_of_this_cluster(node, m->generation))
		return false;
	/* Only a member that we know has a word in this. */
	if (member_here(node, m->from) != NULL)
		consensus_supersede(node, m->generation);
	return true;
}

static void
take_hello(struct node *node, const struct net_message *m)
{
	struct link *link = &node->links[m->from];
	struct node *from = sim.nodes[m->from];

	if (!node->joined)
		return;
	if (is_other_life(node, m) ||
	    !is_accepted(node, m->from, (uint32_t)m->a)) {
		net_send(node, from, NET_REFUSED, NULL, 0, m->c,
		    went_back(node, m->from, (uint32_t)m->a),
		    !is_member(node, m->from, (uint32_t)m->a), 0);
		link->up = false;
		return;
	}
	/* A link is up when both want it. */
	if (!is_accepted(from, node->index, node->id))
		return;
	if (!link->up || link->agent_start != m->c || link->id != m->a ||
	    link->lost != (m->b != 0)) {
		memset(link, 0, offsetof(struct link, store_id));
		link->up = true;
		link->agent_start = m->c;
		link->id = (uint32_t)m->a;
		link->lost = m->b != 0;
		link->up_since = node->now.ns;
		memset(node->refused_by, 0, sizeof(node->refused_by));
		node->removed = false;
		/* Both greet on one connection. */
		greet(node, from);
	}
	hear_store(node, m, m->c, from->io.disk.generation);
	link->heard = node->now.ns;
}

/* "Not a member", or not that one, from a majority of its voters. */
static void
take_refusal(struct node *node, const struct net_message *m)
{
	const struct state *state = node->state;
	uint32_t i, voters = 0, refusing = 0;

	if (!node->joined || is_other_life(node, m) ||
	    m->a != node->start_ns)
		return;
	if (m->b != 0 && member_here(node, m->from) != NULL) {
		node->went_back = true;
		node_wake(node);
	}
	if (m->c == 0 || node->removed)
		return;
	node->refused_by[m->from] = true;
	for (i = 0; i < state->member_count; i++) {
		if (!state->members[i].voter ||
		    state->members[i].id == node->id)
			continue;
		voters++;
		refusing += node->refused_by[
		    member_node(state->members[i].name)->index];
	}
	if (voters == 0 || refusing < quorum_majority(voters))
		return;
	node->removed = true;
	sim_say(node, "is told that it was removed");
	node_wake(node);
}

static void
take_welcome(struct node *node, const struct net_message *m)
{
	uint32_t i;

	if (node->id != 0)
		return;
	sim_say(node, "is welcomed as member %u", (unsigned)m->a);
	node->lost = false;
	node->store_lost = false;
	consensus_join(node, (uint32_t)m->a, m->generation);
	/* Its links are closed, which the others see where they can. */
	for (i = 0; i < sim.node_count; i++)
		if (!net_is_cut(node, sim.nodes[i]))
			sim.nodes[i]->links[node->index].up = false;
	say_hello(node);
	node_wake(node);
}

void
member_message(struct node *node, const struct net_message *m)
{
	if (m->kind == NET_HELLO)
		take_hello(node, m);
	else if (m->kind == NET_REFUSED)
		take_refusal(node, m);
	else if (m->kind == NET_STORE) {
		if (node->joined && member_is_linked(node, m))
			hear_store(node, m, m->b, m->a);
	} else
		take_welcome(node, m);
}

/* ---- the coordinator: welcomes ---- */

static void
welcome(struct node *node, uint32_t index)
{
	struct link *link = &node->links[index];
	const struct member *member = member_here(node, index);
	struct welcome_facts facts = { 0 };
	struct command c;

	if (member == NULL || !link->up ||
	    node->now.ns - link->heard > LINK_DEAD)
		return;
	facts.member = member;
	facts.link_id = link->id;
	facts.lost = link->lost;
	facts.agent_start = link->agent_start;
	if (link->store_id == member->id)
		facts.heard_start = link->store_start;
	facts.heard = view_of(node->view, member->id) != NULL;
	facts.age_ms = (node->now.ns - link->up_since) / MS;
	switch (welcome_next(&facts)) {
	case WELCOME_RENEW:
		if (link->renewed != 0 &&
		    node->now.ns - link->renewed < WELCOME_EVERY_MS * MS)
			break;
		link->renewed = node->now.ns;
		memset(&c, 0, sizeof(c));
		c.type = CMD_MEMBER_RENEW;
		c.u.renew.member_id = member->id;
		c.u.renew.agent_start = link->agent_start;
		snprintf(c.why, sizeof(c.why), "%s has lost the state of its "
		    "agent and becomes a new member", member->name);
		consensus_propose(node, &c, false);
		break;
	case WELCOME_SEND:
		if (link->welcomed != 0 &&
		    node->now.ns - link->welcomed < WELCOME_EVERY_MS * MS)
			break;
		link->welcomed = node->now.ns;
		net_send(node, sim.nodes[index], NET_WELCOME, NULL, 0,
		    member->id, 0, 0, 0);
		break;
	default:
		break;
	}
}

/* ---- the coordinator: the worker that brings an agent to a host ---- */

static void
step(struct node *node, const struct job *job, uint8_t next,
    uint32_t member_id, const char *text)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_STEP;
	c.u.job_step.id = job->id;
	c.u.job_step.step = next;
	c.u.job_step.member_id = member_id;
	snprintf(c.u.job_step.text, sizeof(c.u.job_step.text), "%s", text);
	consensus_propose(node, &c, false);
}

static void
end_job(struct node *node, const struct job *job, const char *text)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_END;
	c.u.job_step.id = job->id;
	c.u.job_step.status = JOB_FAILED;
	snprintf(c.u.job_step.text, sizeof(c.u.job_step.text), "%s", text);
	consensus_propose(node, &c, false);
}

static bool
is_reached(const struct node *node, const struct node *host)
{
	return host->host_up && host->host_frozen <= sim.now &&
	    !net_is_cut(node, host) && !net_is_cut(host, node);
}

static void
fill_member(struct command *c, const struct node *host)
{
	memset(c, 0, sizeof(*c));
	c->type = CMD_MEMBER_ADD;
	c->u.member.has_data = host->has_data;
	snprintf(c->u.member.name, sizeof(c->u.member.name), "n%u",
	    host->index + 1);
	snprintf(c->u.member.address, sizeof(c->u.member.address),
	    "10.0.0.%u:8632", host->index + 1);
	if (host->has_data)
		snprintf(c->u.member.pg_address,
		    sizeof(c->u.member.pg_address), "10.0.0.%u:5432",
		    host->index + 1);
	snprintf(c->why, sizeof(c->why), "%s is to be a member",
	    c->u.member.name);
}

/* What was there of an earlier membership goes; its data are not touched. */
static void
install(struct node *host)
{
	node_kill_agent(host);
	/* The program is the coordinator's. */
	if (host->level < sim.truth->level)
		host->level = sim.truth->level;
	host->io.disk.id = 0;
	host->io.disk.promise = host->io.disk.generation = 0;
	host->store_lost = false;
	host->installed = true;
	node_start_agent(host);
}

static void
uninstall(struct node *host)
{
	node_kill_agent(host);
	host->io.disk.id = 0;
	host->io.disk.promise = host->io.disk.generation = 0;
	host->installed = false;
}

/* Its worker's number in this node; a free one for a new job; or -1. */
static int
worker_of(const struct node *node, uint32_t job_id)
{
	const struct job *job;
	int i, unused = -1;

	for (i = 0; i < CLONES_MAX; i++) {
		if (node->workers[i].job == job_id)
			return i;
		job = state_job(node->state, node->workers[i].job);
		if (job == NULL || job->status != JOB_RUNNING)
			unused = i;
	}
	return unused;
}

static void
worker_ends(struct node *node, uint32_t job_id)
{
	int i = worker_of(node, job_id);

	if (i >= 0 && node->workers[i].job == job_id)
		node->workers[i].ended = node->now.ns;
}

static void
provisioned(struct sim_event *event)
{
	struct node *node = event->node, *host = sim.nodes[event->b];
	const struct job *job = state_job(node->state, (uint32_t)event->a);

	node->now.ns = node_local(node);
	worker_ends(node, (uint32_t)event->a);
	if (job == NULL || job->status != JOB_RUNNING ||
	    !consensus_is_leader(node))
		return;
	if (!is_reached(node, host) || job->member_id == 0) {
		if (job->member_id != 0)
			step(node, job, JOB_STEP_UNDO, 0, "the worker failed");
		else
			end_job(node, job, "the host cannot be reached");
		return;
	}
	if (!host->installed || host->io.disk.id != job->member_id)
		install(host);
	step(node, job, JOB_STEP_JOIN, 0, "agent started");
}

/* The entry of the new member has been proposed and, with luck, applied. */
static void
signed_for(struct sim_event *event)
{
	struct node *node = event->node, *host = sim.nodes[event->b];
	const struct job *job = state_job(node->state, (uint32_t)event->a);

	event = sim_plan(sim_delay(100 * MS, SECOND), provisioned, node,
	    LAYER_AGENT);
	event->a = job != NULL ? job->id : 0;
	event->b = host->index;
}

static void
signs(struct sim_event *event)
{
	struct node *node = event->node, *host = sim.nodes[event->b];
	const struct job *job = state_job(node->state, (uint32_t)event->a);
	struct sim_event *next;
	struct command c;

	if (job != NULL && job->status == JOB_RUNNING &&
	    is_reached(node, host) && consensus_is_leader(node) &&
	    member_here(node, host->index) == NULL) {
		fill_member(&c, host);
		consensus_propose(node, &c, false);
	}
	next = sim_plan(sim_delay(100 * MS, SECOND), signed_for, node,
	    LAYER_AGENT);
	next->a = event->a;
	next->b = event->b;
}

static void
undone(struct sim_event *event)
{
	struct node *node = event->node, *host = sim.nodes[event->b];
	const struct job *job = state_job(node->state, (uint32_t)event->a);
	struct command c;

	node->now.ns = node_local(node);
	worker_ends(node, (uint32_t)event->a);
	if (job == NULL || job->status != JOB_RUNNING ||
	    !consensus_is_leader(node))
		return;
	if (is_reached(node, host))
		uninstall(host);
	if (job->member_id == 0) {
		end_job(node, job, job->text);
		return;
	}
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_REMOVE;
	c.u.member_id = job->member_id;
	snprintf(c.why, sizeof(c.why), "%s was not made a member",
	    job->name);
	consensus_propose(node, &c, false);
}

static bool
may_undo(const struct node *node, const struct job *job)
{
	const struct hearing *hearing = view_of(node->view, job->member_id);

	if (job->member_id == 0 || hearing == NULL ||
	    monotime_diff_ms(node->now, hearing->at) > 2000)
		return true;
	return hearing->report.pg_state == PG_ABSENT ||
	    node->now.ns - view_step_since(node->view, job).ns > UNDO_WAIT;
}

static void
work(struct node *node, const struct job *job)
{
	int i = worker_of(node, job->id);
	struct node *host;
	struct sim_event *event;

	if (i < 0 || (node->workers[i].job == job->id &&
	    (node->workers[i].ended == 0 ||
	    node->now.ns - node->workers[i].ended < SECOND)))
		return;
	host = member_node(job->name);
	if (host == NULL || (job->step != JOB_STEP_SSH &&
	    (job->step != JOB_STEP_UNDO || !may_undo(node, job))))
		return;
	node->workers[i].job = job->id;
	node->workers[i].ended = 0;
	event = sim_plan(sim_delay(100 * MS, 2 * SECOND),
	    job->step == JOB_STEP_UNDO ? undone : signs, node, LAYER_AGENT);
	event->a = job->id;
	event->b = host->index;
}

void
member_turn(struct node *node)
{
	uint32_t i;

	if (sim.options.plain)
		return;
	for (i = 0; i < sim.node_count; i++)
		if (i != node->index)
			welcome(node, i);
	for (i = 0; i < node->state->job_count; i++)
		if (node->state->jobs[i].kind == JOB_CLONE &&
		    node->state->jobs[i].status == JOB_RUNNING &&
		    consensus_may_decide(node))
			work(node, &node->state->jobs[i]);
}

/* ---- the operator ---- */

/* As state_apply() has it: beside others, but not for the same host. */
static bool
may_clone(const struct state *state, const char *name)
{
	int64_t count = 0;
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		if (state->jobs[i].status != JOB_RUNNING)
			continue;
		if (state->jobs[i].kind != JOB_CLONE ||
		    strcmp(state->jobs[i].name, name) == 0)
			return false;
		count++;
	}
	return count < state->settings.clones;
}

bool
member_order_clone(struct node *host)
{
	struct node *leader = member_coordinator();
	char name[NAME_MAX_LEN + 1];
	struct command c;

	snprintf(name, sizeof(name), "n%u", host->index + 1);
	if (leader == NULL || member_here(leader, host->index) != NULL ||
	    !may_clone(leader->state, name))
		return false;
	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = JOB_CLONE;
	c.u.job.step = JOB_STEP_SSH;
	memcpy(c.u.job.name, name, sizeof(name));
	c.u.job.witness = !host->has_data;
	sim_say(leader, "operator: %s n%u", host->has_data ?
	    "clone-standby" : "add-witness", host->index + 1);
	consensus_propose(leader, &c, false);
	return true;
}

/* A careful one: a majority of those that vote must have their state. */
bool
member_order_remove(struct node *host)
{
	struct node *leader = member_coordinator();
	const struct member *member;
	const struct raft_config *config;
	uint32_t i, voters = 0, left = 0;
	struct command c;

	if (leader == NULL || (member = member_here(leader, host->index)) ==
	    NULL || leader->state->member_count < 2 ||
	    state_reign(leader->state)->primary_id == member->id)
		return false;
	config = &leader->io.raft->config;
	for (i = 0; i < config->count; i++) {
		if (!config->servers[i].voter)
			continue;
		voters++;
		left += state_member(leader->state,
		    config->servers[i].id) != NULL &&
		    node_of(config->servers[i].id)->io.disk.id ==
		    config->servers[i].id;
	}
	if (left < quorum_majority(voters))
		return false;
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_REMOVE;
	c.u.member_id = member->id;
	snprintf(c.why, sizeof(c.why), "n%u removed by the operator",
	    host->index + 1);
	sim_say(leader, "operator: remove n%u", host->index + 1);
	sim.counts.removals++;
	consensus_propose(leader, &c, false);
	return true;
}

/* Only when the old primary is nobody any more; loss is accepted. */
bool
member_order_failover(void)
{
	struct node *leader = member_coordinator();
	const struct job *job;
	struct command c;

	if (leader == NULL)
		return false;
	job = state_running_job(leader->state, JOB_FAILOVER);
	if (job != NULL && job->accept_data_loss &&
	    job->step_index > leader->state->promote_index)
		return false;
	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = JOB_FAILOVER;
	c.u.job.step = JOB_STEP_SEAL;
	c.u.job.accept_data_loss = true;
	sim_say(leader, "operator: failover --accept-data-loss");
	consensus_propose(leader, &c, false);
	return true;
}

bool
member_cancel_clone(void)
{
	struct node *leader = member_coordinator();
	const struct job *job;

	if (leader == NULL)
		return false;
	job = state_running_job(leader->state, JOB_CLONE);
	if (job == NULL || job->step == JOB_STEP_UNDO || job->member_id == 0)
		return false;
	sim_say(leader, "operator calls the clone off");
	step(leader, job, JOB_STEP_UNDO, 0, "called off");
	return true;
}

/* ---- stores that are lost ---- */

/*
 * Would a majority of the voters, and what was acknowledged, still be there?
 * More than one loss at a time is a disaster, and `force-quorum` its cure.
 */
bool
member_may_wipe(const struct node *node, bool data_too)
{
	const struct state *state = sim.truth;
	bool others_data = !node->has_data;	/* somebody has them */
	uint32_t i, voters = 0;

	for (i = 0; i < state->member_count; i++) {
		voters += state->members[i].voter;
		if (state->members[i].leaving)
			return false;
	}
	if (voters < 3 || member_of_node(node) == NULL ||
	    node->io.disk.id != member_of_node(node)->id)
		return false;
	for (i = 0; i < sim.node_count; i++) {
		const struct node *other = sim.nodes[i];
		const struct member *member = member_of_node(other);

		if (member == NULL)
			continue;
		if (other->io.disk.id != member->id)
			return false;
		if (!member->has_data || other == node)
			continue;
		if (other->pgdisk.exists && !other->pgdisk.broken &&
		    !other->clone_marker && member->phase == MEMBER_READY)
			others_data = true;
		else if (data_too)
			return false;
	}
	if (data_too && !others_data)
		return false;
	/* Removed ones may still be counted by the consensus. */
	for (i = 0; i < sim.node_count; i++) {
		const struct raft_config *config =
		    &sim.nodes[i]->io.raft->config;
		uint32_t j;

		/* Nor may a change of them be under way. */
		if (config->index > state->applied)
			return false;
		for (j = 0; j < config->count; j++)
			if (config->servers[j].voter && state_member(state,
			    config->servers[j].id) == NULL)
				return false;
	}
	return !data_too || (state->sync.k > 0 && state->sync.count >=
	    state->sync.k && state->sync_settled && state->cover_count == 1 &&
	    state_phase(state) == REIGN_OPEN);
}

/* unnoticed: so thoroughly that nothing says it was a member once. */
void
member_wipe(struct node *node, bool data_too, bool unnoticed)
{
	sim_say(node, "loses its store%s%s", data_too ? " and its data" : "",
	    unnoticed ? ", without a trace" : "");
	if (data_too) {
		node_crash_host(node);
		pg_no_data(&node->pgdisk);
		node->rewound_at = sim.now;
		node->rewind_marker = node->clone_marker = false;
		node->stage.exists = false;
	}
	node_kill_agent(node);
	node->io.disk.id = 0;
	node->io.disk.promise = node->io.disk.generation = 0;
	node->store_lost = !unnoticed;
	sim.counts.renewals++;
}
