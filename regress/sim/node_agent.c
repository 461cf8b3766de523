/*
 * node_agent.c - the agent of a simulated node: how it begins and ends, and what
 * checkers and scripts see and ask of it.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "membership/site_force.h"
#include "model_upgrade.h"
#include "net/password.h"
#include "operator.h"

/* ---- what is seen ---- */

const struct raft *
node_raft(const struct node *node)
{
	static struct raft nobody;
	const struct raftio *raftio = node->agent->local.raftio;

	return raftio != NULL ? raftio_raft(raftio) : &nobody;
}

uint64_t
node_stored_generation(const struct node *node)
{
	const struct raftio *raftio = node->agent->local.raftio;

	return raftio != NULL ? raftio_identity(raftio)->generation : 0;
}

uint64_t
node_generation(const struct node *node)
{
	const uint64_t number = node_stored_generation(node);
	uint32_t forced_by;
	uint64_t i;

	if (number == 0)
		return number;
	forced_by = raftio_identity(node->agent->local.raftio)->forced_by;
	for (i = sim.generation; i > 1; i--)
		if (sim.forced[i].number == number &&
		    (forced_by == 0 || forced_by == sim.forced[i].forced_by))
			return i;
	return number;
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

	if (!node->agent_up || node->original != NULL)
		return;
	member_learn(node->state);
	if (consensus_is_leader(node) &&
	    node_raft(node)->term != node->led_term) {
		node->led_term = node_raft(node)->term;
		check_leader(node);
		sim.counts.elections++;
	}
	superseded_by = raftio_superseded_by(local->raftio);
	if (node->joined && local->lost_state && node_generation(node) == 0)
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

/* ---- its services: the checkers, and the few that have a model ---- */

static struct node *
node_served(struct agent_services *services)
{
	return (struct node *)((char *)services -
	    offsetof(struct node, services));
}

/* As disks.c would find them. */
static void
look_at_disks(struct agent_services *services, bool beat)
{
	struct node *node = node_served(services);
	struct disks *disks = &node->agent->server.disks;

	if (!beat || !node->has_data)
		return;
	disks->space[SPACE_WAL].total_bytes = 1000;
	disks->space[SPACE_WAL].free_bytes = node->pgdisk.full ? 9 : 500;
	disks->wal_needed = 10;
	disks->space[SPACE_DATA] = (struct space){
		.free_bytes = (1000 - node->pgdisk.data_used_mb) << 20,
		.total_bytes = 1000 << 20,
		.level = node->pgdisk.data_used_mb > 970 ? SPACE_OUT :
		    SPACE_ENOUGH };
}

/* A node uses a key as soon as it learns that the key was agreed upon. */
static void
take_new_key(struct node *node, struct report *report)
{
	static const uint8_t none[KEY_HASH_LEN];
	const struct member *self = state_member(node->state, node->id);

	if (!sim.options.has_operator || self == NULL ||
	    memcmp(self->next_key, none, sizeof(none)) == 0 ||
	    local_is_behind(&node->agent->local))
		return;
	memcpy(node->key_hash, self->next_key, KEY_HASH_LEN);
	report->new_key = true;
}

/* A program of before says nothing of its copy. */
static void
fill_report(struct agent_services *services, struct report *report)
{
	take_new_key(node_served(services), report);
	if (model_host(node_served(services))->manager_runs)
		report->more.manager = (struct report_manager){ .kind = MANAGER_PATRONI,
		    .runs = true };
	report->more.proofs.shuts_down = node_served(services)->pg.shuts_down;
	node_served(services)->agent->server.cannot_store =
	    node_served(services)->commits_fail;
	if (node_served(services)->commits_fail)
		report->more.proofs.each[PROOF_COMMIT].state = PROOF_FAILED;
	report->more.window = node_served(services)->window;
	report->more.slots.kept = node_served(services)->has_logical_slot;
	report->more.slots.lacking = node_served(services)->lacks_logical_slot;
	report->more.commits.some_do_not_wait =
	    node_served(services)->has_subscription;
	if (node_served(services)->has_corrupt_pages)
		report->more.integrity.pages = PAGES_CORRUPT;
	model_report_pages(node_served(services), report);
	report->more.checksums.state = node_served(services)->checksums;
	report->more.timelines.archived =
	    node_served(services)->archived_timeline;
	report->more.tls = node_served(services)->tls;
	report->more.tls.is_unknown |= report->more.tls.mode != SSLMODE_PREFER &&
	    report->pg_state != PG_RUNNING;
	report->more.sorting.is_unchecked =
	    node_served(services)->checks_collations;
	report->more.integrity.sorts_otherwise =
	    node_served(services)->sorts_otherwise &&
	    !report->more.sorting.is_unchecked;
	/* A scan of the first epoch is complete, but never shows a rebuild. */
	report->more.integrity.index_epoch = !report->more.sorting.is_unchecked;
	if (node_served(services)->configured_differently)
		report->more.differences.epoch = 1;
	if (!node_served(services)->rewinds_in_place)
		return;
	report->more.copy = COPY_UNKNOWN;
	memset(&report->more.copy_end, 0, sizeof(report->more.copy_end));
}

static void
decides(struct agent_services *services)
{
	if (node_served(services)->original != NULL)
		return;
	check_decides(node_served(services));
	member_turn(node_served(services));
}

static void
applied(struct agent_services *services, const struct raft_entry *entry,
    uint64_t index)
{
	struct node *node = node_served(services);

	if (node->original != NULL || node_raft(node)->self == node->lost_id)
		return;
	member_learn(node->state);
	check_applied(node, entry, index);
}

static void
other_frame(struct agent_services *services, const char *name, uint8_t type,
    const uint8_t *data, size_t len)
{
	if (type == FRAME_CONTROL || type == FRAME_CONTROL_REPLY) {
		model_control_frame(node_served(services), name, type, data,
		    len);
		return;
	}
	sim_fail("peers", "%s gets %zu bytes of type %u from %s, which no "
	    "simulated agent sends", node_served(services)->name, len, type,
	    name);
}

static void
answer_requests(struct agent_services *services)
{
	model_control_turn(node_served(services));
}

static void
nothing_to_do(struct agent_services *services)
{
	(void)services;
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
	snprintf(conf->advertise, sizeof(conf->advertise), "%s",
	    node->advertise);
	snprintf(conf->state_dir, sizeof(conf->state_dir), "state");
	conf->has_postgresql = node->has_data;
	for (i = 0; i < sim.node_count; i++)
		if (strcmp(sim.nodes[i]->name, node->name) != 0)
			snprintf(conf->peers[conf->peer_count++],
			    sizeof(conf->peers[0]), "%s",
			    sim.nodes[i]->address);
}

void
consensus_start(struct node *node)
{
	struct agent *agent = node->agent;
	char errmsg[ERRMSG_MAX];
	struct conf conf;

	configure(node, &conf);
	agent_world_init(node);
	/* An agent that has never run is still zeroed. */
	if (agent->local.world != NULL)
		memset(agent, 0, sizeof(*agent));
	node->services = (struct agent_services){
		.look = look_at_disks, .act = answer_requests,
		.fill_report = fill_report, .coordinate = decides,
		.retire = nothing_to_do, .frame = other_frame,
		.applied = applied
	};
	agent_init(agent, &conf, &node->world, &node->services);
	model_control_start(node);
	strcpy(node->agent->server.archive_program, "failoverd-archive");
	snprintf(agent->server.pg.data_dir, sizeof(agent->server.pg.data_dir),
	    "data");
	memcpy(agent->local.conf.bin_dir, MODEL_BIN_DIR, sizeof(MODEL_BIN_DIR));
	agent->server.pg.major = model_upgrade_major(node);
	agent->local.password_mark = secrets_mark(MODEL_PASSWORD);
	if (agent_open(agent, errmsg) != 0) {
		sim_fail("store", "%s cannot read what it stored: %.200s",
		    node->name, errmsg);
		node->agent_up = false;
		return;
	}
	consensus_observe(node);
	node->superseded_at = sim.now;
	peers_model_start(node);
	if (node->has_data)
		agent->server.probe = model_probe_new();
	agent_start(agent);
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
	model_control_free(node);
	execute_free(node->agent->server.execute);
	free(node->agent->server.probe);
	node->agent->local.raftio = NULL;
	node->agent->server.execute = NULL;
	node->agent->server.probe = NULL;
}

/* ---- what is asked ---- */

void
consensus_propose(struct node *node, const struct command *command,
    raftio_done_fn *done)
{
	uint8_t data[ENTRY_DATA_MAX];
	struct buf buf;

	buf_init(&buf, data, sizeof(data));
	command_encode(command, &buf);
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

	c.u.generation.generation = node_stored_generation(node) + 1;
	c.u.generation.survivor_id = node->id;
	snprintf(c.why, sizeof(c.why), "force-quorum");
	if (!node->agent_up ||
	    site_force_run(&node->agent->local, &c, errmsg) != 0)
		return false;
	sim_say(node, "operator: force-quorum");
	check_forced(node);
	links_drop_all(&node->agent->local, "this node goes on alone");
	return true;
}
