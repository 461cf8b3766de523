/*
 * nemesis.c - what goes wrong, and the clients that go on regardless.
 */
#include "sim.h"

#include <string.h>

#include "snapshot.h"
#include "core/tags.h"

static int64_t delicate_until;	/* until then nothing goes wrong */

/* ---- clients ---- */

static void
client(struct sim_event *event)
{
	struct node *node = event->node;

	sim_plan(sim_between(5 * MS, 100 * MS), client, node, LAYER_WORLD);
	if (sim.clients_rest || !node->host_up || !pg_answers(node) ||
	    node->pg.gated)
		return;
	check_read(node);
	if (node->pg.run == PG_OPEN)
		(void)pg_commit(node, false);
}

void
clients_start(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->has_data)
			sim_plan(sim_between(0, 100 * MS), client,
			    sim.nodes[i], LAYER_WORLD);
}

/* ---- faults ---- */

static struct node *
anybody(void)
{
	return sim.nodes[sim_random() % sim.node_count];
}

/* Whoever leads the cluster's data, more often than the others. */
static struct node *
somebody(void)
{
	const struct reign *reign = state_reign(sim.truth);

	if (reign != NULL && sim_chance(400))
		return node_of(reign->primary_id);
	return anybody();
}

static void
boots(struct sim_event *event)
{
	if (!sim.operator_left)
		node_boot_host(event->node);
}

static void
agent_starts(struct sim_event *event)
{
	if (!sim.operator_left)
		node_start_agent(event->node);
}

static void
heals(struct sim_event *event)
{
	(void)event;
	sim_say(NULL, "network heals");
	net_heal();
}

static void
crash_host(void)
{
	struct node *node = somebody();

	node_crash_host(node);
	sim_plan(sim_between(SECOND / 2, 12 * SECOND), boots, node,
	    LAYER_WORLD);
}

static void
crash_all(void)
{
	uint32_t i;

	sim_say(NULL, "everything loses power");
	for (i = 0; i < sim.node_count; i++) {
		node_crash_host(sim.nodes[i]);
		sim_plan(sim_between(SECOND / 4, 5 * SECOND), boots,
		    sim.nodes[i], LAYER_WORLD);
	}
}

static void
kill_agent(void)
{
	struct node *node = somebody();

	node_kill_agent(node);
	sim_plan(sim_between(50 * MS, 6 * SECOND), agent_starts, node,
	    LAYER_WORLD);
}

static void
kill_postgres(void)
{
	struct node *node = somebody();

	if (node->pg.run == PG_OFF || node->guard.run != GUARD_RUNNING)
		return;
	sim_say(node, "PostgreSQL dies");
	pg_kill(node);
	guard_child_ended(node);
}

static void
partition(void)
{
	uint32_t i, j, sides = 0;

	sim_say(NULL, "network splits");
	/* A split also mends the links that were cut within each side. */
	sim.healed_at = sim.now;
	for (i = 0; i < sim.node_count; i++)
		sides |= (uint32_t)sim_chance(500) << i;
	for (i = 0; i < sim.node_count; i++)
		for (j = 0; j < sim.node_count; j++)
			sim.cut[i][j] = (sides >> i & 1) != (sides >> j & 1);
	sim_plan(sim_between(SECOND / 4, 10 * SECOND), heals, NULL,
	    LAYER_WORLD);
}

static void
isolate(void)
{
	struct node *node = somebody();
	bool in = sim_chance(700), out = !in || sim_chance(600);
	uint32_t i;

	sim_say(node, "is cut off%s", in && out ? "" : ", one way");
	for (i = 0; i < sim.node_count; i++) {
		if (i == node->index)
			continue;
		sim.cut[i][node->index] = in;
		sim.cut[node->index][i] = out;
	}
	sim_plan(sim_between(SECOND / 4, 10 * SECOND), heals, NULL,
	    LAYER_WORLD);
}

static void
cut_one_link(void)
{
	struct node *a = somebody(), *b = anybody();

	if (a == b)
		return;
	sim_say(a, "link to n%u is cut", b->id);
	sim.cut[a->index][b->index] = true;
	if (sim_chance(700))
		sim.cut[b->index][a->index] = true;
	sim_plan(sim_between(SECOND / 4, 8 * SECOND), heals, NULL,
	    LAYER_WORLD);
}

static void
bad_network(void)
{
	sim_say(NULL, "network turns bad");
	sim.loss_permille = (uint32_t)sim_between(0, 300);
	sim.dup_permille = (uint32_t)sim_between(0, 200);
	sim.slow_permille = (uint32_t)sim_between(0, 300);
	sim_plan(sim_between(SECOND, 8 * SECOND), heals, NULL, LAYER_WORLD);
}

static void
freeze_agent(void)
{
	struct node *node = somebody();

	if (node->agent_up)
		node_freeze_agent(node, sim_between(100 * MS, 7 * SECOND));
}

static void
freeze_host(void)
{
	struct node *node = somebody();
	bool sealed_only = sim.truth->settings.durability !=
	    DURABILITY_ASYNC && sim.truth->settings.failover_wait ==
	    FAILOVER_WAIT_SEAL;

	if (node->host_up && sealed_only && node->host_frozen <= sim.now) {
		const bool clock_stops = sim_chance(300);

		node_freeze_host(node, sim_between(100 * MS, 7 * SECOND),
		    clock_stops);
	}
}

static void
hang_postgres(void)
{
	struct node *node = somebody();

	if (node->pg.run == PG_OFF)
		return;
	sim_say(node, "PostgreSQL hangs");
	node->pg.hung_until = sim.now + sim_between(100 * MS, 8 * SECOND);
}

static void
slow_replay(void)
{
	struct node *node = anybody();
	const int64_t lag = sim_chance(500) ?
	    sim_between(50 * MS, 3 * SECOND) : 0;

	pg_set_replay(node, sim_chance(400), lag);
	sim_say(node, "replay %s, lag %lld ms", node->pg.paused ? "paused" :
	    "not paused", (long long)(node->pg.lag / MS));
}

static void
slow_disk(void)
{
	struct node *node = anybody();

	node->disk_slow = sim_chance(500) ? 0 :
	    sim_between(50 * MS, 700 * MS);
	sim_say(node, "every write takes %lld ms",
	    (long long)(node->disk_slow / MS));
}

static void
disk_empty_again(struct sim_event *event)
{
	event->node->disk_full = false;
}

/* No space left: nothing can be stored, so nothing voted or led. */
static void
full_disk(void)
{
	struct node *node = somebody();

	sim_say(node, "its disk is full");
	node->disk_full = true;
	sim_plan(sim_between(SECOND / 4, 8 * SECOND), disk_empty_again, node,
	    LAYER_WORLD);
}

/* The wall clock is nobody's proof of anything. */
static void
wall_clock_jumps(void)
{
	struct node *node = anybody();

	node->wall_us += sim_between(-3600, 3600) * 1000000;
	sim_say(node, "its wall clock jumps");
}

/* From now on it runs at another speed. */
static void
clock_drifts(void)
{
	struct node *node = anybody();

	node->clock_local = node_local(node);
	node->clock_at = sim.now;
	node->clock_ppm = (int32_t)sim_between(-20000, 20000);
}

/* Every host, one after the other, in an order of its own. */
static void
reboot_all(void)
{
	int64_t in = 0;
	uint32_t i, at, order[NODES_MAX];

	sim_say(NULL, "all hosts are rebooted");
	for (i = 0; i < sim.node_count; i++)
		order[i] = i;
	for (i = sim.node_count; i > 1; i--) {
		uint32_t kept = order[i - 1];

		at = (uint32_t)(sim_random() % i);
		order[i - 1] = order[at];
		order[at] = kept;
	}
	for (i = 0; i < sim.node_count; i++) {
		node_crash_host(sim.nodes[order[i]]);
		in += sim_between(10 * MS, 2 * SECOND);
		sim_plan(in, boots, sim.nodes[order[i]], LAYER_WORLD);
	}
}

static void
long_checkpoint(void)
{
	const int64_t takes = sim_between(200 * MS, 4 * SECOND);

	pg_checkpoint(somebody(), takes);
}

/* ---- the operator ---- */

static struct node *
coordinator(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		if (node_agent_runs(sim.nodes[i]) &&
		    consensus_is_leader(sim.nodes[i]))
			return sim.nodes[i];
	return NULL;
}

static void
order_job(void)
{
	struct node *leader = coordinator(), *target = anybody();
	struct command c;

	if (leader == NULL || !target->has_data || state_reign(sim.truth) ==
	    NULL || state_reign(sim.truth)->primary_id == target->id)
		return;
	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = sim_chance(800) ? JOB_SWITCHOVER : JOB_FAILOVER;
	c.u.job.step = c.u.job.kind == JOB_SWITCHOVER ? JOB_STEP_PREPARE :
	    JOB_STEP_SEAL;
	c.u.job.member_id = c.u.job.kind == JOB_SWITCHOVER ||
	    sim_chance(500) ? target->id : 0;
	sim_say(leader, "operator orders a %s to n%u",
	    c.u.job.kind == JOB_SWITCHOVER ? "switchover" : "failover",
	    target->id);
	consensus_propose(leader, &c, NULL);
}

static void
change_setting(void)
{
	struct node *leader = coordinator();
	struct command c;

	if (leader == NULL)
		return;
	memset(&c, 0, sizeof(c));
	c.type = CMD_SETTING;
	if (sim_chance(500) && sim.truth->settings.durability !=
	    DURABILITY_ASYNC) {
		memcpy(c.u.setting.name, "durability",
		    sizeof("durability"));
		c.u.setting.value = sim_chance(500) ? DURABILITY_PREFERRED :
		    DURABILITY_REQUIRED;
	} else {
		memcpy(c.u.setting.name, "sync_standbys",
		    sizeof("sync_standbys"));
		c.u.setting.value = sim_between(1, sim.node_count > 3 ? 2 :
		    1);
	}
	sim_say(leader, "operator sets %s = %lld", c.u.setting.name,
	    (long long)c.u.setting.value);
	consensus_propose(leader, &c, NULL);
}

/* NULL: everybody may lead. */
static const struct member *
who_may_not_lead(void)
{
	uint32_t i;

	for (i = 0; i < sim.truth->member_count; i++)
		if (sim.truth->members[i].no_failover)
			return &sim.truth->members[i];
	return NULL;
}

static void
tag(const struct member *member, uint8_t tag, int64_t value)
{
	struct node *leader = coordinator();
	char text[TAG_TEXT_MAX];
	struct command c;

	if (leader == NULL)
		return;
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_TAG;
	c.u.tag.id = member->id;
	c.u.tag.tag = tag;
	c.u.tag.value = value;
	sim_say(leader, "operator: %s of %s is %s", tag_name(tag),
	    member->name, tag_format(sim.truth, tag, value, text));
	consensus_propose(leader, &c, NULL);
}

/* Refused where it would be a circle. */
static void
tag_upstream(const struct member *member)
{
	const struct member *upstream = member_of_node(anybody());

	if (member->upstream_id != 0)
		tag(member, TAG_UPSTREAM, 0);
	else if (upstream != NULL)
		tag(member, TAG_UPSTREAM, upstream->id);
}

/* One of three or more may not lead; then it may again. */
static void
tag_somebody(void)
{
	const struct member *member = member_of_node(anybody());

	if (member != NULL && member->has_data && sim_chance(400))
		tag_upstream(member);
	else if (member != NULL && member->has_data && sim_chance(200))
		tag(member, TAG_NO_SYNC, !member->no_sync);
	else if (who_may_not_lead() != NULL)
		tag(who_may_not_lead(), TAG_NO_FAILOVER, 0);
	else if (member != NULL && member->has_data &&
	    state_data_members(sim.truth) > 2)
		tag(member, TAG_NO_FAILOVER, 1);
}

/* ---- planned work ---- */

static void
set_maintenance(const struct member *member, int64_t until_us)
{
	struct node *leader = coordinator();
	struct command c;

	if (leader == NULL)
		return;
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_MAINTENANCE;
	c.u.maintenance.id = member->id;
	c.u.maintenance.until_us = until_us;
	sim_say(leader, "operator: maintenance of %s %s", member->name,
	    until_us != 0 ? "begins" : "ends");
	consensus_propose(leader, &c, NULL);
}

static void
work_on_somebody(void)
{
	const struct member *member = member_of_node(anybody());

	if (member != NULL)
		set_maintenance(member, 1700000000000000 + sim.now / 1000 +
		    sim_between(1, 30) * 1000000);
}

static void
end_all_work(void)
{
	uint32_t i;

	for (i = 0; i < sim.truth->member_count; i++)
		if (sim.truth->members[i].maintenance_us != 0)
			set_maintenance(&sim.truth->members[i], 0);
}

static void
restart_all(void)
{
	struct node *leader = coordinator();
	struct command c;
	uint32_t i;

	if (leader == NULL)
		return;
	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = JOB_RESTART;
	c.u.job.step = JOB_STEP_NEXT;
	c.u.job.primary = (uint8_t)sim_between(RESTART_NONE,
	    RESTART_IN_PLACE_FIRST);
	c.u.job.alone = sim_chance(300);
	for (i = 0; i < sim.truth->member_count; i++)
		if (sim.truth->members[i].has_data)
			c.u.job.left[c.u.job.left_count++] =
			    sim.truth->members[i].id;
	sim_say(leader, "operator orders a restart");
	consensus_propose(leader, &c, NULL);
}

/* ---- members come and go, and lose what they knew ---- */

/* A host that is no member; NULL: all are. */
static struct node *
outsider(void)
{
	uint32_t i, first = (uint32_t)(sim_random() % sim.node_count);

	for (i = 0; i < sim.node_count; i++) {
		struct node *node = sim.nodes[(first + i) % sim.node_count];

		if (member_of_node(node) == NULL && node->host_up)
			return node;
	}
	return NULL;
}

/* What a removed member left running is the operator's to end first. */
static void
stop_what_is_left(struct node *host)
{
	if (host->has_data && host->guard.run == GUARD_RUNNING)
		guard_stop(host);
}

static void
add_member(void)
{
	struct node *host = outsider();

	if (host == NULL)
		return;
	stop_what_is_left(host);
	if (member_order_clone(host))
		sim.counts.joins++;
}

static void
remove_member(void)
{
	/* The operator of operator.h types the real command instead. */
	if (!sim.options.has_operator)
		(void)member_order_remove(anybody());
}

static void
cancel_clone(void)
{
	(void)member_cancel_clone();
}

static void
wipe(void)
{
	struct node *node = somebody();
	bool data_too = sim_chance(400);

	if (!member_may_wipe(node, data_too))
		return;
	member_wipe(node, data_too, sim_chance(300));
	sim_plan(sim_between(50 * MS, 5 * SECOND), boots, node, LAYER_WORLD);
	sim_plan(sim_between(50 * MS, 6 * SECOND), agent_starts, node,
	    LAYER_WORLD);
}

/* ---- stores that go back in time ---- */

#define LEARNS	(2 * SECOND)

/*
 * What is promised: it shows while all that heard of the later store run and
 * can be reached.  So nothing else goes wrong while it comes back.
 */
static bool
is_seen_by_all(const struct node *node)
{
	uint32_t i, j;

	if (sim.loss_permille > 0 || sim.slow_permille > 0 ||
	    !member_is_remembered(node) || !member_may_wipe(node, false))
		return false;
	for (i = 0; i < sim.node_count; i++) {
		if (!node_agent_runs(sim.nodes[i]))
			return false;
		for (j = 0; j < sim.node_count; j++)
			if (sim.cut[i][j])
				return false;
	}
	return true;
}

static void
goes_back(struct sim_event *event)
{
	struct node *node = event->node;

	if (sim.calm ||
	    node->backup.identity.member_id != node->disk.identity.member_id)
		return;
	if (!is_seen_by_all(node)) {
		sim_plan(SECOND / 4, goes_back, node, LAYER_WORLD);
		return;
	}
	if (sim_chance(300))
		node_crash_host(node);
	node_kill_agent(node);
	store_model_roll_back(node);
	node_boot_host(node);
	node_start_agent(node);
	delicate_until = sim.now + LEARNS;
}

static void
roll_back(void)
{
	struct node *node = somebody();

	/*
	 * Whoever voted alone in it asks nobody, and leads before anybody
	 * can tell him: that nothing notices.
	 */
	if (!node->joined || node->writing != NULL ||
	    raft_voters(&node_raft(node)->config) < 3)
		return;
	store_model_back_up(node);
	sim_say(node, "its store is backed up");
	sim_plan(sim_between(SECOND / 2, 10 * SECOND), goes_back, node,
	    LAYER_WORLD);
}

static void
revert_data(void)
{
	snapshot_strike(somebody());
}

static void
upgrade_agent(void)
{
	struct node *node = somebody();

	sim_say(node, "its program is upgraded");
	node_kill_agent(node);
	sim_plan(sim_between(50 * MS, SECOND), agent_starts, node,
	    LAYER_WORLD);
}

/*
 * What was acknowledged by the primary alone was on a node that has lost its
 * agent's state: by itself nobody may follow it.
 */
/* Does a held cover count on somebody who is not there any more? */
static bool
counts_on_the_lost(const struct state *state)
{
	uint32_t i, j;

	for (i = 0; i < state->cover_count; i++) {
		const struct reign *reign = state_reign_of(state,
		    state->covers[i].epoch);

		/* Nobody had to acknowledge: it may hold them alone. */
		if (state->covers[i].k == 0 && reign != NULL &&
		    state_member(state, reign->primary_id) == NULL)
			return true;
		for (j = 0; j < state->covers[i].count; j++) {
			const struct member *member = state_member(state,
			    state->covers[i].names[j].member_id);

			if (member == NULL || member->incarnation !=
			    state->covers[i].names[j].incarnation)
				return true;
		}
	}
	return false;
}

static bool
is_headless(void)
{
	const struct state *state = sim.truth;

	/* The primary went back, and nobody else is sure to have its commits. */
	if (state_cover(state) != NULL &&
	    (state_cover(state)->k == 0 || counts_on_the_lost(state)) &&
	    node_of(state_cover(state)->primary_id)->was_reverted &&
	    snapshot_is_felt())
		return true;
	/* Asynchronous: nobody may know how far the primary was. */
	if (state_phase(state) != REIGN_OPEN && (counts_on_the_lost(state) ||
	    state->settings.durability == DURABILITY_ASYNC))
		return true;
	return state_member(state, state_reign(state)->primary_id) == NULL &&
	    (state->cover_count == 0 ||
	    state->covers[state->cover_count - 1].k == 0 ||
	    state->settings.durability == DURABILITY_ASYNC ||
	    counts_on_the_lost(state));
}

/*
 * In the calm: whoever can do nothing by itself any more is removed, cleaned
 * and cloned again.
 */
static void
mend(struct sim_event *event)
{
	const struct state *state = sim.truth;
	struct node *stray = NULL;
	uint32_t i;

	(void)event;
	if (sim.operator_left)
		return;
	sim_plan(2 * SECOND, mend, NULL, LAYER_WORLD);
	if (who_may_not_lead() != NULL && sim.now - sim.calm_since >
	    15 * SECOND)
		tag(who_may_not_lead(), TAG_NO_FAILOVER, 0);
	if (sim.now - sim.calm_since > 15 * SECOND)
		end_all_work();
	if (is_headless() && sim.now - sim.calm_since > 30 * SECOND) {
		(void)member_order_failover();
		return;
	}
	if (state_running_job(state, 0) != NULL)
		return;
	for (i = 0; i < sim.node_count; i++) {
		struct node *node = sim.nodes[i];
		const struct member *member = member_of_node(node);

		if (member != NULL && node->has_data &&
		    member->id != state_reign(state)->primary_id &&
		    (check_is_stranded(node) ||
		    member->phase != MEMBER_READY)) {
			if (!member->leaving)
				node->to_mend = member_order_remove(node);
			return;
		}
		if (member == NULL && node->to_mend)
			stray = node;
	}
	if (stray == NULL)
		return;
	if (stray->guard.run == GUARD_RUNNING)
		stop_what_is_left(stray);
	else if (member_order_clone(stray))
		stray->to_mend = false;
}

static const struct {
	void (*strike)(void);
	uint32_t weight;
	bool lively;		/* not in a plain run */
} faults[] = {
	{ crash_host, 12, false }, { crash_all, 2, false },
	{ kill_agent, 12, false }, { kill_postgres, 12, false },
	{ partition, 8, false }, { isolate, 14, false },
	{ cut_one_link, 8, false }, { bad_network, 6, false },
	{ freeze_agent, 10, false }, { freeze_host, 6, false },
	{ hang_postgres, 5, false }, { slow_replay, 8, false },
	{ long_checkpoint, 6, false }, { slow_disk, 5, false },
	{ order_job, 8, false }, { change_setting, 4, false },
	{ full_disk, 5, true }, { wall_clock_jumps, 2, true },
	{ clock_drifts, 2, true }, { reboot_all, 2, true },
	{ add_member, 14, true }, { remove_member, 7, true },
	{ cancel_clone, 3, true }, { wipe, 7, true },
	{ roll_back, 8, true }, { upgrade_agent, 8, true },
	{ tag_somebody, 5, true }, { work_on_somebody, 5, true },
	{ restart_all, 6, true }, { revert_data, 12, true },
};

static void
strike(struct sim_event *event)
{
	uint32_t i, total = 0, at;

	(void)event;
	if (sim.calm)
		return;
	if (sim.now < delicate_until) {
		sim_plan(delicate_until - sim.now, strike, NULL, LAYER_WORLD);
		return;
	}
	for (i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
		if (!faults[i].lively || !sim.options.plain)
			total += faults[i].weight;
	at = (uint32_t)(sim_random() % total);
	for (i = 0; at >= faults[i].weight; i++)
		at -= faults[i].weight;
	faults[i].strike();
	sim_plan(sim_between(20 * MS, 4 * SECOND), strike, NULL,
	    LAYER_WORLD);
}

/*
 * Clients do not get to one or the other, in some worlds.  Chances of its own:
 * the other faults of a seed stay what they are.
 */
static void
bar_clients(struct sim_event *event)
{
	uint64_t chance = sim_hash(&event->a, sizeof(event->a));
	struct node *node = sim.nodes[chance % sim.node_count];

	if (sim.calm)
		return;
	node->port_shut = (chance >> 8 & 3) == 0;
	node->bars_clients = (chance >> 10 & 3) == 0;
	sim_say(node, "its port is %s, clients are %s", node->port_shut ?
	    "shut" : "open", node->bars_clients ? "refused" : "let in");
	sim_plan(SECOND + (int64_t)(chance >> 16 & 0xfff) * MS, bar_clients,
	    NULL, LAYER_WORLD)->a = chance;
}

/* The same for hosts that lose some or all of their large packets. */
static void
lose_large_packets(struct sim_event *event)
{
	static const uint32_t permille[] = { 0, 0, 700, 1000 };
	uint64_t chance = sim_hash(&event->a, sizeof(event->a));
	struct node *node = sim.nodes[chance % sim.node_count];

	if (sim.calm)
		return;
	node->large_loss_permille = permille[chance >> 8 & 3];
	sim_say(node, "it loses %u of 1000 large packets",
	    node->large_loss_permille);
	sim_plan(SECOND + (int64_t)(chance >> 16 & 0xfff) * MS,
	    lose_large_packets, NULL, LAYER_WORLD)->a = chance;
}

void
nemesis_start(void)
{
	uint64_t chance = sim_hash(&sim.options.seed,
	    sizeof(sim.options.seed));

	if (!sim.options.plain && chance % 4 == 0)
		sim_plan(SECOND, bar_clients, NULL, LAYER_WORLD)->a = chance;
	if (!sim.options.plain && chance % 4 == 1)
		sim_plan(SECOND, lose_large_packets, NULL, LAYER_WORLD)->a =
		    chance;
	delicate_until = 0;
	sim_plan(sim_between(2 * SECOND, 6 * SECOND), strike, NULL,
	    LAYER_WORLD);
}

void
nemesis_rest(int64_t duration)
{
	delicate_until = sim.now + duration;
}

void
nemesis_end(void)
{
	uint32_t i;

	sim_say(NULL, "calm");
	sim.calm = true;
	sim.calm_since = sim.now;
	net_heal();
	for (i = 0; i < sim.node_count; i++) {
		node_boot_host(sim.nodes[i]);
		node_start_agent(sim.nodes[i]);
		sim.nodes[i]->disk_slow = 0;
		sim.nodes[i]->large_loss_permille = 0;
		sim.nodes[i]->disk_full = false;
		sim.nodes[i]->port_shut = sim.nodes[i]->bars_clients = false;
		pg_set_replay(sim.nodes[i], false, 0);
	}
	if (!sim.options.plain && !sim.options.quiet && !sim.options.has_operator)
		sim_plan(2 * SECOND, mend, NULL, LAYER_WORLD);
}
