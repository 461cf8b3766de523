/*
 * cluster.c - the world's beginning: a cluster that stands, agreed upon by
 * real commands, every host up and every PostgreSQL stopped cleanly.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/sites.h"

static void
apply(struct state *state, uint8_t type, const uint8_t *data, size_t len)
{
	static struct raft_entry entry;
	char why[TEXT_MAX_LEN + 1];
	bool unknown;

	memset(&entry, 0, sizeof(entry));
	entry.term = 1;
	entry.type = type;
	entry.len = (uint16_t)len;
	memcpy(entry.data, data, len);
	if (!state_apply(state, &entry, state->applied + 1, why, &unknown))
		sim_fail("cluster", "founding: %s", why);
}

static void
apply_command(struct state *state, struct command *command)
{
	uint8_t data[ENTRY_DATA_MAX];
	struct buf buf;

	command->time_us = 1700000000000000;
	command->based_on = state->version;
	buf_init(&buf, data, sizeof(data));
	command_encode(command, &buf);
	apply(state, RAFT_ENTRY_COMMAND, data, buf.len);
}

static void
apply_config(struct state *state, struct raft_config *config,
    uint32_t members, uint32_t voters)
{
	uint8_t data[RAFT_CONFIG_IMAGE_MAX];
	struct buf buf;
	uint32_t i;

	memset(config, 0, sizeof(*config));
	config->index = state->applied + 1;
	config->count = members;
	for (i = 0; i < members; i++) {
		config->servers[i].id = i + 1;
		config->servers[i].voter = i < voters;
	}
	buf_init(&buf, data, sizeof(data));
	raft_config_encode(config, &buf);
	apply(state, RAFT_ENTRY_CONFIG, data, buf.len);
}

static void
choose_settings(struct settings *s)
{
	int durability;

	settings_init(s);
	if (sim.options.quick || sim_chance(700)) {
		s->heartbeat_ms = 50;
		s->election_ms = 300;
		s->lease_ms = 2000;
		s->detect_ms = 500;
		s->hang_ms = 2000;
		s->promote_timeout_ms = 5000;
		s->sync_leave_ms = 500;
		s->sync_join_ms = 500;
	}
	s->clone_timeout_ms = 8000;
	if (sim.options.archives)
		strcpy(s->archive_command, "push %p");
	durability = sim.options.durability >= 0 ? sim.options.durability :
	    !sim_chance(650) ? (sim_chance(700) ? DURABILITY_REQUIRED :
	    DURABILITY_ASYNC) : sim.options.seed % 3 == 0 ?
	    DURABILITY_PREFERRED : DURABILITY_AUTO;
	if (durability != DURABILITY_AUTO) {
		s->durability = durability;
		s->durability_is_given = true;
		s->sync_standbys_is_given = sim.options.durability >= 0 &&
		    sim.options.nodes >= 5;
	}
	s->failover_wait = sim.options.failover_wait >= 0 ?
	    sim.options.failover_wait : sim_chance(300);
}

static void
name_member(struct member *member, uint32_t id)
{
	const struct node *node = sim.nodes[id - 1];

	memcpy(member->name, node->name, sizeof(node->name));
	memcpy(member->address, node->address, sizeof(node->address));
	memcpy(member->key_hash, node->key_hash, KEY_HASH_LEN);
	memcpy(member->site, node->site, sizeof(node->site));
	member->has_data = node->has_data;
	if (member->has_data)
		snprintf(member->pg_address, sizeof(member->pg_address),
		    "10.0.0.%u:5432", id);
}

static void
add_members(struct state *state)
{
	struct command c;
	uint32_t id;

	for (id = 2; id <= sim.options.nodes; id++) {
		memset(&c, 0, sizeof(c));
		c.type = CMD_MEMBER_ADD;
		name_member(&c.u.member, id);
		apply_command(state, &c);
		memset(&c, 0, sizeof(c));
		c.type = CMD_MEMBER_PHASE;
		c.u.phase.id = id;
		c.u.phase.phase = MEMBER_READY;
		apply_command(state, &c);
	}
}

static void
commit_remotely(struct state *state)
{
	struct command c = { .type = CMD_SETTING,
	    .u.setting = { .name = SETTING_SYNC_SITE, .line = "remote" } };

	if (sim.options.remote && state->settings.durability != DURABILITY_ASYNC)
		apply_command(state, &c);
}

static void
set_first_list(struct state *state)
{
	struct command c;
	struct sync_list *list = &c.u.sync_begin.list;
	uint32_t i;

	memset(&c, 0, sizeof(c));
	c.type = CMD_SYNC_BEGIN;
	c.u.sync_begin.epoch = 1;
	for (i = 1; i < sim.options.nodes; i++)
		if (sim.nodes[i]->has_data &&
		    sites_prefer_to_list(state, state_member(state, i + 1))) {
			list->names[list->count].member_id = i + 1;
			list->names[list->count++].incarnation =
			    state_member(state, i + 1)->incarnation;
		}
	list->k = durability_standbys_awaited(state, list->count);
	if (list->count < list->k || state->settings.durability ==
	    DURABILITY_ASYNC)
		return;
	apply_command(state, &c);
	memset(&c, 0, sizeof(c));
	c.type = CMD_SYNC_DONE;
	c.u.sync_done.epoch = 1;
	c.u.sync_done.version = state->sync_version;
	apply_command(state, &c);
}

struct node *
cluster_new_node(uint32_t index, bool has_data)
{
	struct node *node = calloc(1, sizeof(*node));

	if (node == NULL)
		abort();
	node->index = index;
	node->has_data = has_data;
	node->site[0] = sim.options.layout[index];
	node->level = LEVEL_NEWEST;
	snprintf(node->name, sizeof(node->name), "n%u", (uint8_t)(index + 1));
	snprintf(node->address, sizeof(node->address), "10.0.0.%u:8632",
	    (uint8_t)(index + 1));
	memcpy(node->advertise, node->address, sizeof(node->advertise));
	node->key_hash[0] = (uint8_t)(index + 1);
	node->agent = calloc(1, sizeof(*node->agent));
	if (node->agent == NULL)
		abort();
	node->state = &node->agent->local.state;
	node->view = &node->agent->coordinator.view;
	node->clock_ppm = (int32_t)sim_between(-20000, 20000);
	node->wall_us = sim_between(-2000000, 2000000);
	node->pgdisk.exists = has_data;
	/* During an upgrade both kinds are there. */
	node->rewinds_in_place = !sim.options.quiet &&
	    !sim.options.has_operator &&
	    (sim.options.seed + node->index) % 5 == 0;
	node->pgdisk.flushed = node->pgdisk.min_recovery = 1;
	node->pgdisk.timeline = node->pgdisk.min_recovery_timeline = 1;
	node->pgdisk.shut_down = true;
	node->pgdisk.shutdown_lsn = wal_lsn(1);
	return node;
}

/* What every store holds: the state as a snapshot, an empty log behind it. */
static void
store(struct node *node, const struct state *state,
    const struct raft_config *config)
{
	static struct raft founded;
	static uint8_t image[RAFT_IMAGE_MAX];
	struct store_save_task write = { .generation = 1, .body = image };
	struct raft *raft = &founded;
	struct buf buf;

	raft_init(raft, node->index + 1);
	raft->term = 1;
	raft->snapshot_index = raft->commit = state->applied;
	raft->snapshot_term = 1;
	raft->snapshot_config = raft->config = *config;
	raft->committed_config = *config;
	buf_init(&buf, raft->snapshot, sizeof(raft->snapshot));
	state_encode(state, &buf);
	raft->snapshot_len = buf.len;
	buf_init(&buf, image, sizeof(image));
	raft_encode(raft, &buf);
	write.len = buf.len;
	memcpy(write.identity.cluster_id, state->cluster_id,
	    sizeof(state->cluster_id));
	memcpy(write.identity.cluster, state->cluster, sizeof(state->cluster));
	memcpy(write.identity.node, node->name, sizeof(node->name));
	write.identity.generation = state->generation;
	write.identity.member_id = raft->self;
	store_model_save(node, &write);
}

void
cluster_found(void)
{
	uint32_t count = sim.options.nodes, i, voters;
	struct state *state = sim.truth;
	struct raft_config config;
	struct settings settings;
	struct command c;

	for (i = 0; i < count; i++)
		sim.nodes[sim.node_count++] = cluster_new_node(i,
		    i < count - sim.options.witnesses);
	voters = count - (count % 2 == 0 ? 1 : 0);
	if (voters > VOTERS_MAX)
		voters = VOTERS_MAX;
	state_init(state);
	apply_config(state, &config, 1, 1);
	memset(&c, 0, sizeof(c));
	c.type = CMD_BOOTSTRAP;
	memset(c.u.bootstrap.cluster_id, 7, 16);
	snprintf(c.u.bootstrap.cluster, sizeof(c.u.bootstrap.cluster), "c");
	c.u.bootstrap.system_identifier = 42;
	c.u.bootstrap.pg_major = 15;
	c.u.bootstrap.timeline = 1;
	name_member(&c.u.bootstrap.first, 1);
	choose_settings(&settings);
	command_set_settings(&c, &settings, NULL);
	apply_command(state, &c);
	add_members(state);
	apply_config(state, &config, count, voters);
	commit_remotely(state);
	set_first_list(state);
	member_learn(state);
	sim.generation = state->generation;
	for (i = 0; i < count; i++) {
		sim.nodes[i]->installed = true;
		store(sim.nodes[i], state, &config);
	}
	/* Hosts that may become members later. */
	for (; i < sim.options.hosts && i < NODES_MAX; i++) {
		sim.nodes[sim.node_count++] = cluster_new_node(i,
		    sim.options.quiet || !sim_chance(200));
		pg_no_data(&sim.nodes[i]->pgdisk);
	}
	for (i = 0; i < sim.node_count; i++)
		node_boot_host(sim.nodes[i]);
}
