/*
 * member.c - what a coordinator does to a new host over SSH; the operator who
 * adds and removes members; stores that are lost.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "model_upgrade.h"
#include "snapshot.h"

#include "core/quorum.h"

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

	/* Two sides that were both forced count their numbers apart. */
	if (state->next_member_id <= sim.ids_known && sim.generation <= 2)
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

bool
member_is_remembered(const struct node *node)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++) {
		struct local *local = &sim.nodes[i]->agent->local;

		if (i != node->index && member_of_node(sim.nodes[i]) != NULL &&
		    (links_find(local, node->name) == NULL ||
		    local_reported_generation(local, node->id) !=
		    node->disk.generation))
			return false;
	}
	return true;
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
	consensus_propose(node, &c, NULL);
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
	consensus_propose(node, &c, NULL);
}

static bool
is_reached(const struct node *node, const struct node *host)
{
	const struct store_identity *there = &host->disk.identity;

	/* Nobody clears a host that belongs to the other side of force-quorum. */
	if (sim.options.has_operator && there->member_id != 0 &&
	    there->superseded_by == 0 &&
	    (there->generation != node->disk.identity.generation ||
	    there->forced_by != node->disk.identity.forced_by))
		return false;
	return host->host_up && host->host_frozen <= sim.now &&
	    !net_is_cut(node, host) && !net_is_cut(host, node);
}

static void
fill_member(struct command *c, const struct node *host)
{
	uint64_t key = sim_random();

	memset(c, 0, sizeof(*c));
	c->type = CMD_MEMBER_ADD;
	c->u.member.has_data = host->has_data;
	memcpy(c->u.member.name, host->name, sizeof(host->name));
	memcpy(c->u.member.site, host->site, sizeof(host->site));
	memcpy(c->u.member.address, host->address, sizeof(host->address));
	memcpy(c->u.member.key_hash, &key, sizeof(key));
	if (host->has_data)
		snprintf(c->u.member.pg_address,
		    sizeof(c->u.member.pg_address), "10.0.0.%u:5432",
		    host->index + 1);
	snprintf(c->why, sizeof(c->why), "%s is to be a member",
	    c->u.member.name);
}

/* What was there of an earlier membership goes; its data are not touched. */
static void
install(struct node *host, const struct state *state,
    const struct member *member)
{
	node_kill_agent(host);
	store_model_wipe(host, false);
	memcpy(host->key_hash, member->key_hash, KEY_HASH_LEN);
	if (sim.options.has_operator)
		*model_upgrade(host) = (struct model_upgrade){
		    .has_new_programs = state->pg_major == MODEL_NEW_MAJOR };
	host->installed = true;
	node_start_agent(host);
}

static void
uninstall(struct node *host)
{
	node_kill_agent(host);
	store_model_wipe(host, false);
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
		node->workers[i].ended = node_local(node);
}

static void
provisioned(struct sim_event *event)
{
	struct node *node = event->node, *host = sim.nodes[event->b];
	const struct job *job = state_job(node->state, (uint32_t)event->a);
	const struct member *member;

	worker_ends(node, (uint32_t)event->a);
	if (job == NULL || job->status != JOB_RUNNING ||
	    !consensus_is_leader(node))
		return;
	member = state_member(node->state, job->member_id);
	if (!is_reached(node, host) || member == NULL) {
		if (job->member_id != 0)
			step(node, job, JOB_STEP_UNDO, 0, "the worker failed");
		else
			end_job(node, job, "the host cannot be reached");
		return;
	}
	if (!host->installed || host->disk.identity.member_id != job->member_id)
		install(host, node->state, member);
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
		consensus_propose(node, &c, NULL);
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
	consensus_propose(node, &c, NULL);
}

static bool
may_undo(const struct node *node, const struct job *job)
{
	const struct hearing *hearing = view_of(node->view, job->member_id);

	if (job->member_id == 0 || hearing == NULL ||
	    monotime_diff_ms(node->agent->local.now, hearing->at) > 2000)
		return true;
	return hearing->report.pg_state == PG_ABSENT ||
	    node_local(node) - view_step_since(node->view, job).ns > UNDO_WAIT;
}

static void
work(struct node *node, const struct job *job)
{
	int i = worker_of(node, job->id);
	struct node *host;
	struct sim_event *event;

	if (i < 0 || (node->workers[i].job == job->id &&
	    (node->workers[i].ended == 0 ||
	    node_local(node) - node->workers[i].ended < SECOND)))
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
	return member_order_clone_at(member_coordinator(), host);
}

bool
member_order_clone_at(struct node *leader, struct node *host)
{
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
	/* What an earlier member left there is set aside. */
	snprintf(c.u.job.args, sizeof(c.u.job.args), "{\"replace\":true}");
	c.u.job.witness = !host->has_data;
	sim_say(leader, "operator: %s n%u", host->has_data ?
	    "clone-standby" : "add-witness", host->index + 1);
	consensus_propose(leader, &c, NULL);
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
	config = &node_raft(leader)->config;
	for (i = 0; i < config->count; i++) {
		if (!config->servers[i].voter)
			continue;
		voters++;
		left += state_member(leader->state,
		    config->servers[i].id) != NULL &&
		    node_of(config->servers[i].id)->disk.identity.member_id ==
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
	consensus_propose(leader, &c, NULL);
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
	consensus_propose(leader, &c, NULL);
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
	if (voters < 3 || member_of_node(node) == NULL || snapshot_is_felt() ||
	    node->disk.identity.member_id != member_of_node(node)->id)
		return false;
	for (i = 0; i < sim.node_count; i++) {
		const struct node *other = sim.nodes[i];
		const struct member *member = member_of_node(other);

		if (member == NULL)
			continue;
		if (other->disk.identity.member_id != member->id)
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
		    &node_raft(sim.nodes[i])->config;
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
	store_model_wipe(node, !unnoticed);
	sim.counts.renewals++;
}
