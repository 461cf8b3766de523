/*
 * scenario_world.c - what the scripts are written in.
 */
#include "scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* With SIM_SPARSE set a sweep takes every fifth point: for sanitizers. */
#define SPARSE_STRIDE	5

void
expect(bool good, const char *what)
{
	if (!good)
		sim_fail("scenario", "expected: %s", what);
}

void
run_ms(int64_t ms)
{
	sim_run_until(sim.now + ms * MS);
}

void
until(bool (*is_so)(void), int64_t ms, const char *what)
{
	int64_t end = sim.now + ms * MS;

	while (!sim.failed && sim.now < end && !is_so())
		run_ms(1);
	expect(is_so(), what);
}

/* ---- who ---- */

struct node *
primary(void)
{
	return node_of(state_reign(sim.truth)->primary_id);
}

struct node *
coordinator(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (node_agent_runs(sim.nodes[i]) &&
		    consensus_may_decide(sim.nodes[i]))
			return sim.nodes[i];
	return NULL;
}

struct node *
standby(uint32_t number)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->has_data && sim.nodes[i] != primary() &&
		    number-- == 0)
			return sim.nodes[i];
	return NULL;
}

struct node *
spare_standby(void)
{
	return standby(0) == coordinator() ? standby(1) : standby(0);
}

struct node *
witness(uint32_t number)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (!sim.nodes[i]->has_data && number-- == 0)
			return sim.nodes[i];
	return NULL;
}

/* ---- what is so ---- */

bool has_coordinator(void) { return coordinator() != NULL; }
bool is_sealing(void) { return state_phase(sim.truth) == REIGN_SEALING; }
bool is_promoting(void) { return state_phase(sim.truth) == REIGN_PROMOTING; }
bool is_open(void) { return state_phase(sim.truth) == REIGN_OPEN; }
bool is_degraded(void) { return sim.truth->sync.k == 0; }
uint64_t epoch_now(void) { return state_reign(sim.truth)->epoch; }

bool
is_settled(void)
{
	return has_coordinator() && check_is_healthy() &&
	    sim.truth->sync_settled && sim.truth->cover_count == 1 &&
	    (sim.truth->member_count < 3 || coordinator() != primary());
}

bool
is_serving(void)
{
	return is_open() && primary()->pg.run == PG_OPEN &&
	    primary()->pg.epoch == epoch_now() && sim.last_ack != 0 &&
	    sim.now - sim.last_ack < 300 * MS;
}

/* ---- what is done ---- */

void
propose(struct command *c)
{
	struct node *leader = coordinator();

	expect(leader != NULL, "a coordinator");
	if (leader != NULL)
		consensus_propose(leader, c, NULL);
}

static void
order_job(uint8_t kind, uint8_t step, uint32_t target, bool accept_data_loss)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = kind;
	c.u.job.step = step;
	c.u.job.member_id = target;
	c.u.job.accept_data_loss = accept_data_loss;
	propose(&c);
}

void
order_failover(uint32_t target)
{
	order_job(JOB_FAILOVER, JOB_STEP_SEAL, target, false);
}

void
order_lossy_failover(void)
{
	order_job(JOB_FAILOVER, JOB_STEP_SEAL, 0, true);
}

void
order_switchover(uint32_t target)
{
	order_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, target, false);
}

void
order_list(uint8_t k, struct node *const *nodes, uint8_t count)
{
	struct command c;
	uint8_t i;

	memset(&c, 0, sizeof(c));
	c.type = CMD_SYNC_BEGIN;
	c.based_on = sim.truth->version;
	c.u.sync_begin.epoch = epoch_now();
	c.u.sync_begin.list.k = k;
	c.u.sync_begin.list.count = count;
	for (i = 0; i < count; i++) {
		c.u.sync_begin.list.names[i].member_id = nodes[i]->id;
		c.u.sync_begin.list.names[i].incarnation =
		    state_member(sim.truth, nodes[i]->id)->incarnation;
	}
	propose(&c);
}

void
set(const char *name, int64_t value)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_SETTING;
	snprintf(c.u.setting.name, sizeof(c.u.setting.name), "%s", name);
	c.u.setting.value = value;
	propose(&c);
}

void
set_line(const char *name, const char *line)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_SETTING;
	snprintf(c.u.setting.name, sizeof(c.u.setting.name), "%s", name);
	snprintf(c.u.setting.line, sizeof(c.u.setting.line), "%s", line);
	propose(&c);
}

void
tag(const struct node *node, uint8_t tag, int64_t value)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_TAG;
	c.u.tag.id = node->id;
	c.u.tag.tag = tag;
	c.u.tag.value = value;
	propose(&c);
}

void
isolate(struct node *node, bool cut)
{
	uint32_t i;

	sim.healed_at = sim.now;
	for (i = 0; i < sim.node_count; i++)
		if (i != node->index)
			sim.cut[i][node->index] =
			    sim.cut[node->index][i] = cut;
}

void
cut_link(const struct node *a, const struct node *b)
{
	sim.cut[a->index][b->index] = sim.cut[b->index][a->index] = true;
}

void
kill_postgres(struct node *node)
{
	if (node->pg.run == PG_OFF || node->guard.run != GUARD_RUNNING)
		return;
	pg_kill(node);
	guard_child_ended(node);
}

void
hang_postgres(struct node *node, int64_t ms)
{
	node->pg.hung_until = sim.now + ms * MS;
}

void
propose_settings(struct node *node, uint32_t count)
{
	struct command c;

	memset(&c, 0, sizeof(c));
	c.type = CMD_SETTING;
	memcpy(c.u.setting.name, "sync_leave", sizeof("sync_leave"));
	while (count-- > 0) {
		c.u.setting.value = 5000 + count;
		consensus_propose(node, &c, NULL);
	}
}

/* ---- messages ---- */

struct raft_message *
raft_in(const struct net_message *m)
{
	static struct raft_entry entries[RAFT_BATCH_MAX];
	static struct raft_config config;
	static struct raft_message message;
	struct reader reader;

	reader_init(&reader, m->data, m->len);
	return m->kind == NET_FRAME && m->b == FRAME_RAFT &&
	    wire_get_raft(&reader, &message, entries, &config) == 0 ?
	    &message : NULL;
}

void
raft_rewrite(struct net_message *m, const struct raft_message *raft)
{
	static uint8_t memory[FRAME_MAX];
	struct buf buf;

	buf_init(&buf, memory, m->len);
	wire_put_raft(&buf, raft);
	expect(!buf.failed, "a message that a script changes does not grow");
	memcpy(m->data, buf.data, buf.len);
	m->len = buf.len;
}

const struct lease_message *
lease_in(const struct net_message *m)
{
	static struct lease_message message;
	struct reader reader;

	reader_init(&reader, m->data, m->len);
	return m->kind == NET_FRAME && m->b == FRAME_LEASE &&
	    wire_get_lease(&reader, &message) == 0 ? &message : NULL;
}

void
send_as(struct node *from, const struct node *to, uint8_t type,
    const struct buf *buf)
{
	expect(peers_model_send(&from->world, to->name, type, buf->data,
	    buf->len) == 0, "a link between them");
}

static const struct node *deaf;

static bool
is_deaf(struct net_message *m)
{
	return raft_in(m) == NULL || m->to != deaf->index;
}

void
deafen(const struct node *node)
{
	deaf = node;
	sim.script = is_deaf;
}

uint32_t
acknowledged_without(const struct node *node)
{
	uint32_t i, count = 0;

	for (i = 0; i < sim.commit_count; i++)
		count += sim.commits[i].acked_at != 0 &&
		    !wal_contains(node->pgdisk.flushed, sim.commits[i].wal);
	return count;
}

void
coordinate_from(const struct node *node)
{
	if (coordinator() != NULL && coordinator() != node) {
		consensus_transfer(coordinator(), node->id);
		run_ms(500);
	}
	expect(coordinator() == node, "that one is coordinator");
}

void
coordinate_from_witness(void)
{
	if (coordinator() == NULL || coordinator()->has_data)
		coordinate_from(witness(0));
}

/* ---- beginning and end ---- */

void
world_with(uint32_t nodes, uint32_t witnesses, int durability,
    int failover_wait)
{
	sim.options.nodes = nodes;
	sim.options.witnesses = witnesses;
	sim.options.durability = durability;
	sim.options.failover_wait = failover_wait;
	cluster_found();
	clients_start();
	sim.calm = true;
	until(is_settled, 30000, "a settled cluster at the beginning");
}

void
world(uint32_t nodes, int durability, int failover_wait)
{
	world_with(nodes, 0, durability, failover_wait);
}

void
end_well(void)
{
	sim.script = NULL;
	net_heal();
	nemesis_end();
	until(check_is_healthy, 60000, "a whole cluster at the end");
	if (!sim.failed)
		check_end();
}

void
sweep(uint32_t points, void (*one)(uint32_t point))
{
	struct sim_options options = sim.options;
	uint32_t stride = getenv("SIM_SPARSE") != NULL ? SPARSE_STRIDE : 1;
	size_t len;
	uint32_t i;

	for (i = 0; i < points; i += stride) {
		if (i > 0)
			sim_reset(&options);
		sim_say(NULL, "point %u", i);
		one(i);
		if (!sim.failed)
			continue;
		len = strlen(sim.failure);
		snprintf(sim.failure + len, sizeof(sim.failure) - len,
		    " (point %u)", i);
		return;
	}
}
