/*
 * machines.c - machines that replace members or join under new names.
 */
#include "machines.h"

#include <stdio.h>
#include <string.h>

#include "core/admit_rule.h"
#include "core/sites.h"
#include "scenario.h"

#define SPARE_HOSTS 3
#define ASK_MS	    500
#define LONG_MS	    (ADMIT_SILENCE_MS + 10000)

void
machines_force(const struct node *node)
{
	struct command command = { .type = CMD_SECTION };

	admit_force(sim.truth, node->name, INT64_MAX, &command.u.row);
	propose(&command);
	run_ms(500);
}

bool
machines_ask(const struct node *node, char site, bool with_data,
    int64_t limit_ms)
{
	struct applicant applicant = { .member.has_data = node->has_data,
		.member.site = { site },
		.is_empty = !with_data,
		.system_identifier = with_data ? sim.truth->system_identifier :
						 0 };
	struct member *new = &applicant.member;
	const uint64_t key = sim_random();
	struct admit_ruling ruling;
	struct decide_input in;
	bool has_proposed = false;

	memcpy(new->name, node->name, sizeof(node->name));
	memcpy(new->address, node->address, sizeof(node->address));
	memcpy(new->key_hash, &key, sizeof(key));
	if (node->has_data)
		snprintf(new->pg_address, sizeof(new->pg_address),
		    "10.0.0.%u:5432", node->index + 1);
	for (; limit_ms > 0 && !sim.failed; limit_ms -= ASK_MS) {
		if (coordinator() != NULL) {
			coordinator_input(&coordinator()->agent->coordinator,
			    &in);
			if (admit_judge(&in, &applicant, &ruling) <
			    ADMIT_WAIT) {
				propose(&ruling.command);
				has_proposed = true;
				/* An entry in the log is awaited. */
				limit_ms = limit_ms > LONG_MS ? limit_ms :
								LONG_MS;
			}
		}
		run_ms(ASK_MS);
		if (member_of_node(node) != NULL &&
		    state_key_is_known(member_of_node(node), new->key_hash))
			return true;
	}
	if (!has_proposed)
		return false;
	/* The entry may still be committed once the network has healed. */
	nemesis_rest(LONG_MS * MS);
	net_heal();
	run_ms(LONG_MS / 4);
	return member_of_node(node) != NULL &&
	    state_key_is_known(member_of_node(node), new->key_hash);
}

void
machines_terminate(struct node *node)
{
	node_crash_host(node);
	member_wipe(node, true, true);
	memset(node->wal_position, 0, sizeof(node->wal_position));
	memset(node->member_hosts, 0, sizeof(node->member_hosts));
	node->installed = false;
}

void
machines_boot(struct node *node, char site, const struct pg_disk *data)
{
	machines_terminate(node);
	if (data != NULL)
		node->pgdisk = *data;
	if (site != 0)
		node->site[0] = site;
	memcpy(node->key_hash, member_of_node(node)->key_hash, KEY_HASH_LEN);
	node->installed = true;
	node_boot_host(node);
}

static bool
is_terminated(const struct member *member)
{
	return !member_node(member->name)->installed;
}

bool
machines_votes_have_moved(void)
{
	for (uint32_t i = 0; i < sim.truth->member_count; i++)
		if (sim.truth->members[i].voter &&
		    is_terminated(&sim.truth->members[i]))
			return false;
	return true;
}

/* ---- at random ---- */

static struct pg_disk snapshot;
static bool removes_terminated;

static struct node *
some_member(void)
{
	const struct member *member;

	do
		member =
		    &sim.truth->members[sim_random() % sim.truth->member_count];
	while (is_terminated(member));
	return member_node(member->name);
}

static char
some_site(void)
{
	return some_member()->site[0];
}

static void
take_snapshot(void)
{
	const struct node *node = some_member();

	if (!node->pgdisk.exists || node->pgdisk.broken ||
	    node->rewind_marker || node->clone_marker || node->stage.exists)
		return;
	sim_say(node, "a snapshot of its data is taken");
	snapshot = node->pgdisk;
	if (node->pg.run != PG_OFF && node->pg.run != PG_BOOTING)
		snapshot.shut_down = false;
}

/* The loss of a majority is a case for force-quorum, which has its own runs. */
static bool
leaves_majority(const struct node *lost)
{
	for (uint32_t i = 0; i < sim.node_count; i++) {
		const struct raft_config *config =
		    &node_raft(sim.nodes[i])->config;
		uint32_t left = 0;

		if (!sim.nodes[i]->installed)
			continue;
		for (uint32_t j = 0; j < config->count; j++) {
			const struct member *member = state_member(sim.truth,
			    config->servers[j].id);

			left += config->servers[j].voter && member != NULL &&
			    !is_terminated(member) &&
			    member_node(member->name) != lost;
		}
		if (left < quorum_majority(raft_voters(config)))
			return false;
	}
	return true;
}

/* Leaves the primary with the only copy of some commits, if durability allows. */
static void
lose_last_copy(struct node *last)
{
	struct node *other = some_member();

	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != last)
			sim.nodes[i]->ports_cut = true;
	if (other != last)
		node_crash_host(other);
	run_ms(sim_between(0, 3 * sim.truth->settings.sync_leave_ms));
	node_crash_host(last);
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->ports_cut = false;
	if (other != last)
		node_boot_host(other);
}

/* The old machine returns unless the new one is admitted. */
static void
replace_one(void)
{
	struct node *node = sim_chance(500) ? primary() : some_member();
	const char site = (char)(sim_chance(600) ? some_site() : 0);
	bool with_data;

	if (node == NULL || !leaves_majority(node))
		return;
	with_data = node->has_data && snapshot.exists && sim_chance(600);
	nemesis_rest(sim_between(LONG_MS / 2, LONG_MS) * MS);
	if (node == primary() && sim_chance(600))
		lose_last_copy(node);
	node_crash_host(node);
	sim_say(node, "%s asks for its name, in site \"%.1s\"",
	    with_data ? "a snapshot" : "an empty machine", &site);
	if (!machines_ask(node, site, with_data, LONG_MS)) {
		node_boot_host(node);
		return;
	}
	sim.counts.admitted++;
	machines_boot(node, site, with_data ? &snapshot : NULL);
	if (site != 0 && member_of_node(node)->site[0] != site)
		sim_fail("machines", "%s counts for the wrong site",
		    node->name);
}

static bool
is_expendable(const struct node *node)
{
	if (durability_in_force(sim.truth) == DURABILITY_REQUIRED &&
	    sim.truth->sync.count <= sim.truth->sync.k)
		return false;
	/* On the way from one voter to three, the second one is needed. */
	if (is_open() && sim.truth->member_count >= 3 &&
	    raft_voters(&node_raft(primary())->config) == 1)
		return false;
	return is_open() && sim.truth->cover_count == 1 && primary() != node &&
	    primary()->pg.run == PG_OPEN && node->has_data &&
	    state_running_job(sim.truth, 0) == NULL && leaves_majority(node);
}

/* As in an autoscaling group, an old machine goes when a new one has come. */
static void
add_one(struct node *node)
{
	const bool with_data = node->has_data && snapshot.exists &&
	    sim_chance(200);
	struct node *old = some_member();
	const char site = (sim_chance(700) ? old : some_member())->site[0];

	sim_say(node, "asks under a new name, in site \"%.1s\"", &site);
	if (!machines_ask(node, site, with_data, 5000))
		return;
	sim.counts.admitted++;
	machines_boot(node, site, with_data ? &snapshot : NULL);
	run_ms(sim_between(2000, 15000));
	if (!is_expendable(old) || !sim_chance(800))
		return;
	sim_say(old, "is terminated");
	machines_terminate(old);
	if (sim_chance(500))
		nemesis_rest(LONG_MS * MS);
	run_ms(sim_between(0, LONG_MS));
}

static struct node *
spare_host(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (member_of_node(sim.nodes[i]) == NULL)
			return sim.nodes[i];
	return NULL;
}

/*
 * Follows the advice for a terminated member, for data that came without state,
 * and for a machine that has returned in the middle of its replacement.
 */
static void
operator_looks(struct sim_event *event)
{
	(void)event;
	if (sim.operator_left)
		return;
	sim_plan(2 * SECOND, operator_looks, NULL, LAYER_WORLD);
	/* With async, too few voters may remember the primary's position. */
	if (!is_open() && sim.truth->settings.durability == DURABILITY_ASYNC &&
	    sim.now - sim.calm_since > 30 * SECOND)
		(void)member_order_failover();
	for (uint32_t i = 0; i < sim.truth->member_count && has_coordinator();
	     i++) {
		const struct member *member = &sim.truth->members[i];
		struct node *node = member_node(member->name);

		if (is_terminated(member)) {
			if (removes_terminated)
				(void)member_order_remove(node);
		} else if (member->site[0] != node->site[0])
			propose(&(struct command){ .type = CMD_MEMBER_SITE,
			    .u.site = { member->id, { node->site[0] } } });
		else if (member->reclone == 0 && node != primary() &&
		    primary() != NULL && primary()->pg.run == PG_OPEN &&
		    member->unverified) {
			node->reclone_typed = true;
			propose(&(struct command){ .type = CMD_MEMBER_RECLONE,
			    .based_on = sim.truth->version,
			    .u.reclone.id = member->id });
		}
	}
}

/* Without sites, a terminated voter may stay only while it costs nothing. */
static bool
has_best_majority(void)
{
	uint32_t living = 0, voters = 0, living_voters = 0;

	for (uint32_t i = 0; i < sim.truth->member_count; i++) {
		const struct member *member = &sim.truth->members[i];

		living += !is_terminated(member);
		voters += member->voter;
		living_voters += member->voter && !is_terminated(member);
	}
	living = living < VOTERS_MAX ? living : VOTERS_MAX;
	return living < 3 || sites_in_effect(sim.truth) ||
	    living_voters >= quorum_majority(voters) + (living - 1) / 2;
}

static bool
has_true_sites(void)
{
	for (uint32_t i = 0; i < sim.truth->member_count; i++) {
		const struct member *member = &sim.truth->members[i];

		if (!is_terminated(member) &&
		    member->site[0] != member_node(member->name)->site[0])
			return false;
	}
	return true;
}

void
machines_come_and_go(void)
{
	snapshot.exists = removes_terminated = false;
	sim.options.plain = true;
	sim.options.hosts = sim.options.nodes + SPARE_HOSTS;
	cluster_found();
	clients_start();
	until(has_coordinator, 60000, "a cluster");
	run_ms(500);
	nemesis_start();
	for (int64_t i = sim_between(1, 4); i > 0 && !sim.failed; i--) {
		if (!snapshot.exists || sim_chance(300))
			take_snapshot();
		run_ms(sim_between(1000, 10000));
		if (spare_host() != NULL && sim_chance(500))
			add_one(spare_host());
		else
			replace_one();
	}
	nemesis_end();
	sim_plan(5 * SECOND, operator_looks, NULL, LAYER_WORLD);
	until(has_best_majority, 180000, "votes that have moved to the living");
	until(has_true_sites, 180000, "the sites that the files name");
	removes_terminated = true;
}
