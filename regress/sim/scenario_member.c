/*
 * scenario_member.c - members that come and go, and stores that are lost.
 */
#include "model.h"
#include "scenario.h"

#include <string.h>

/* ---- tools ---- */

static uint32_t
voters(void)
{
	uint32_t i, count = 0;

	for (i = 0; i < sim.truth->member_count; i++)
		count += sim.truth->members[i].voter;
	return count;
}

static bool
is_whole(void)
{
	return member_coordinator() != NULL && check_is_healthy() &&
	    sim.truth->sync_settled && sim.truth->cover_count == 1;
}

static bool has_one_voter(void) { return voters() == 1; }
static bool has_three_voters(void) { return voters() == 3; }
static bool has_five_voters(void) { return voters() == 5; }

/* With hosts that are no members yet. */
static void
begin(uint32_t nodes, uint32_t hosts)
{
	sim.options.hosts = hosts;
	world(nodes, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
}

/* A standby that is not the coordinator. */
static struct node *
spare(void)
{
	uint32_t i;

	for (i = sim.node_count; i > 0; i--)
		if (member_of_node(sim.nodes[i - 1]) != NULL &&
		    !member_of_node(sim.nodes[i - 1])->leaving &&
		    sim.nodes[i - 1] != primary() &&
		    sim.nodes[i - 1] != member_coordinator())
			return sim.nodes[i - 1];
	return NULL;
}

static struct node *awaited;

static bool
is_member(void)
{
	const struct member *member = member_of_node(awaited);

	return member != NULL && member->phase == MEMBER_READY &&
	    state_running_job(sim.truth, 0) == NULL && is_whole();
}

static bool
is_no_member(void)
{
	return member_of_node(awaited) == NULL &&
	    state_running_job(sim.truth, 0) == NULL;
}

static void
add(struct node *host)
{
	awaited = host;
	expect(member_order_clone(host), "the clone is begun");
	until(is_member, 30000, "the clone is a member");
}

static void
drop(struct node *host)
{
	awaited = host;
	expect(host != NULL, "a standby that can be spared");
	if (sim.failed)
		return;
	expect(member_order_remove(host), "the removal is begun");
	until(is_no_member, 30000, "the member is gone");
}

/* ---- growing and shrinking ---- */

void
scenario_growing(void)
{
	begin(1, 5);
	expect(voters() == 1, "one voter of one");
	add(sim.nodes[1]);
	run_ms(6000);
	expect(voters() == 1, "the second member learns");
	add(sim.nodes[2]);
	until(has_three_voters, 10000, "three voters of three");
	add(sim.nodes[3]);
	add(sim.nodes[4]);
	until(has_five_voters, 10000, "five voters of five");
	drop(spare());
	drop(spare());
	until(has_three_voters, 10000, "three voters again");
	drop(spare());
	until(has_one_voter, 15000, "and one of two");
	end_well();
}

static bool
are_two(void)
{
	return raft_voters(&node_raft(primary())->config) > 1;
}

/*
 * The third voter joins right after the second, not a lease later, so that
 * nobody's death stops the other of two.  The primary is cut off with a lease
 * of its own vote alone, at every moment of that: the two new ones, a majority
 * now, know nothing of that lease and call nothing clear.
 */
static void
third_voter_at(uint32_t point)
{
	struct node *old;
	bool are_three;

	sim.options.hosts = 3;
	world(1, DURABILITY_ASYNC, FAILOVER_WAIT_LEASE);
	old = primary();
	add(sim.nodes[1]);
	add(sim.nodes[2]);
	while (!sim.failed && !are_two())
		run_ms(1);
	run_ms(point * 25);
	are_three = raft_voters(&node_raft(old)->committed_config) == 3;
	expect(point < 19 || are_three, "the third comes right after");
	isolate(old, true);
	run_ms(1000);
	/* Nobody may by himself: what they have heard of it is little. */
	if (coordinator() != NULL && coordinator() != old)
		order_lossy_failover();
	run_ms(8000);
	expect(old->pg.run != PG_OPEN, "the old primary is fenced");
	expect(!are_three || (epoch_now() > 1 && is_open()),
	    "two of three go on");
	end_well();
}

void
scenario_third_voter(void)
{
	sweep(20, third_voter_at);
}

/* One order after the other, without waiting: a majority must stay. */
void
scenario_shrinking_at_once(void)
{
	uint32_t i;

	begin(5, 5);
	for (i = 0; i < 3; i++) {
		expect(member_order_remove(spare()), "a removal");
		run_ms(100);
	}
	until(has_one_voter, 30000, "one voter of two");
	run_ms(3000);
	expect(sim.truth->member_count == 2, "two members are left");
	end_well();
}

/* Of the other two one is down: without its vote nobody could lead. */
void
scenario_removal_needs_others(void)
{
	struct node *down;

	begin(3, 3);
	down = spare();
	node_kill_agent(down);
	run_ms(500);
	awaited = member_coordinator();
	expect(member_order_remove(awaited), "the coordinator is to leave");
	run_ms(8000);
	expect(member_coordinator() != NULL, "there is a coordinator");
	node_start_agent(down);
	until(is_no_member, 30000, "then it leaves");
	end_well();
}

/* The primary has died a moment before, when nobody can know of it yet. */
void
scenario_removal_after_a_death(void)
{
	struct node *down;

	begin(3, 3);
	down = primary();
	awaited = spare();
	node_crash_host(down);
	expect(member_order_remove(awaited), "another one is to leave");
	run_ms(8000);
	expect(member_coordinator() != NULL, "there is a coordinator");
	node_boot_host(down);
	end_well();
}

/* Counted on by the cover of an epoch that is being ended. */
void
scenario_removal_under_seal(void)
{
	struct command c;

	begin(3, 3);
	memset(&c, 0, sizeof(c));
	c.type = CMD_JOB_START;
	c.u.job.kind = JOB_FAILOVER;
	c.u.job.step = JOB_STEP_SEAL;
	consensus_propose(member_coordinator(), &c, NULL);
	until(is_sealing, 2000, "a seal");
	awaited = spare();
	expect(member_order_remove(awaited), "a removal under the seal");
	run_ms(3000);
	expect(state_phase(sim.truth) == REIGN_OPEN,
	    "it hinders no failover");
	/* Unless it is primary itself by now. */
	if (primary() != awaited)
		until(is_no_member, 20000, "the member is gone");
	end_well();
}

/* Removed while it is away, it comes back and is told so. */
void
scenario_removed_returns(void)
{
	struct peer_target target = { 0 };
	struct node *gone;

	begin(3, 3);
	gone = spare();
	node_crash_host(gone);
	run_ms(3000);
	drop(gone);
	node_boot_host(gone);
	run_ms(6000);
	expect(gone->agent->local.removed && gone->pg.run == PG_OFF &&
	    gone->pgdisk.exists, "it stops, and keeps its data");
	memcpy(target.address, gone->address, sizeof(gone->address));
	for (int ms = 0; ms < 1000; ms++) {
		/* The agent sets its own targets again now and then. */
		if (ms % 100 == 0)
			peers_model_set_targets(&primary()->world, &target, 1);
		run_ms(1);
		expect(gone->agent->local.removed, "a call does not undo that");
	}
	add(gone);
	until(has_three_voters, 10000, "three voters again");
	end_well();
}

/* The source ends while the copy is made. */
static void
lose_source_of(struct node *host)
{
	awaited = host;
	expect(member_order_clone(host), "the clone is begun");
	while (!sim.failed && !host->clone_marker)
		run_ms(1);
	pg_kill(primary());
	guard_child_ended(primary());
}

void
scenario_clone_changes_source(void)
{
	begin(3, 4);
	lose_source_of(sim.nodes[3]);
	until(is_member, 30000, "it is copied from the next primary");
	expect(epoch_now() > 1, "after a failover");
	end_well();
}

/* No copy from the next one comes to its end either: nothing of it is left. */
void
scenario_clone_breaks_off(void)
{
	struct node *host;

	begin(3, 4);
	host = sim.nodes[3];
	model_host(host)->copies_break = true;
	lose_source_of(host);
	run_ms(5000);
	until(is_no_member, 40000, "the clone is taken back");
	expect(!host->pgdisk.exists && !host->clone_marker &&
	    !host->installed, "and nothing of it is left");
	until(is_whole, 20000, "a whole cluster");
	model_host(host)->copies_break = false;
	add(host);
	end_well();
}

/* What it has copied is of use to it whoever is primary. */
static void
primary_dies_after_copy(uint32_t point)
{
	struct node *host;
	int64_t copied_at;

	begin(3, 4);
	host = awaited = sim.nodes[3];
	expect(member_order_clone(host), "the clone is begun");
	while (!sim.failed && (!host->clone_marker || host->pgdisk.broken))
		run_ms(1);
	copied_at = host->rewound_at;
	run_ms(point * 40);
	pg_kill(primary());
	guard_child_ended(primary());
	until(is_member, 30000, "it becomes a member all the same");
	expect(host->rewound_at == copied_at, "with the copy that it had");
	end_well();
}

void
scenario_clone_outlives_primary(void)
{
	sweep(12, primary_dies_after_copy);
}

/*
 * One of two at a time, in the middle of its copy, when the coordinator has
 * just found that it streams: what is removed never becomes a member.
 */
void
scenario_clone_called_off(void)
{
	struct node *host, *other;
	struct command c;

	begin(3, 5);
	host = awaited = sim.nodes[3];
	other = sim.nodes[4];
	expect(member_order_clone(host), "a clone is begun");
	run_ms(200);
	expect(member_order_clone(other), "and another one beside it");
	while (!sim.failed && !host->clone_marker)
		run_ms(1);
	expect(member_of_node(host) != NULL && member_cancel_clone(),
	    "the first is called off");
	if (sim.failed)
		return;
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_PHASE;
	c.u.phase.id = member_of_node(host)->id;
	c.u.phase.phase = MEMBER_READY;
	consensus_propose(member_coordinator(), &c, NULL);
	until(is_no_member, 60000, "it is taken back");
	expect(!host->pgdisk.exists && !host->clone_marker &&
	    !host->installed, "and nothing of it is left");
	awaited = other;
	until(is_member, 30000, "the other one is a member");
	end_well();
}

/* ---- stores that are lost ---- */

static bool
is_renewed(void)
{
	return member_of_node(awaited)->id > 3 && is_whole() &&
	    has_three_voters();
}

static void
lose(struct node *node, bool unnoticed)
{
	awaited = node;
	member_wipe(node, false, unnoticed);
	run_ms(500);
	node_start_agent(node);
	run_ms(100);
	expect(!node->joined, "it takes no part under its old number");
	until(is_renewed, 40000, "it is another member");
	end_well();
}

void
scenario_store_lost(void)
{
	begin(3, 3);
	lose(spare(), false);
}

/* Nothing on the disk says that it was a member once. */
void
scenario_store_lost_unnoticed(void)
{
	struct node *old, *lost;

	begin(3, 3);
	old = member_coordinator();
	lost = spare();
	/* A coordinator that has never heard of it before. */
	node_kill_agent(lost);
	node_crash_host(old);
	node_boot_host(old);
	run_ms(4000);
	lose(lost, true);
}

void
scenario_primary_loses_store(void)
{
	begin(3, 3);
	lose(primary(), false);
}

static bool
is_member_now(void)
{
	return member_of_node(awaited) != NULL &&
	    member_of_node(awaited)->phase == MEMBER_READY && is_whole();
}

/*
 * In the middle of its copy, and nothing says that it had a number: under a
 * new one the clone goes on from where it stood.
 */
static void
newcomer_forgets_at(uint32_t point)
{
	struct node *host;
	uint32_t id;

	begin(3, 4);
	host = awaited = sim.nodes[3];
	expect(member_order_clone(host), "the clone is begun");
	while (!sim.failed && !host->clone_marker)
		run_ms(1);
	run_ms(point * 250);
	id = host->id;
	member_wipe(host, false, true);
	run_ms(100);
	/* A coordinator that has not heard of it. */
	if (point % 2 == 1)
		consensus_transfer(member_coordinator(), spare()->id);
	run_ms(300);
	node_start_agent(host);
	until(is_member_now, 40000, "it becomes a member all the same");
	expect(host->id > id, "under another number");
	expect(sim.counts.went_back == 0, "nothing has gone back in time");
	end_well();
}

void
scenario_newcomer_forgets(void)
{
	sweep(8, newcomer_forgets_at);
}

/*
 * Its host comes back with the store of when it was being copied, and hears
 * nobody for a while: what it has is counted on, and not copied over.
 */
static void
newcomer_goes_back_at(uint32_t point)
{
	struct node *host;
	int64_t copied_at;

	begin(3, 4);
	host = awaited = sim.nodes[3];
	expect(member_order_clone(host), "the clone is begun");
	while (!sim.failed && !host->clone_marker)
		run_ms(1);
	propose_settings(member_coordinator(), RAFT_LOG_COMPACT);
	run_ms(50);
	store_model_back_up(host);
	until(is_member_now, 40000, "it is a member");
	copied_at = host->rewound_at;
	node_crash_host(host);
	store_model_roll_back(host);
	isolate(host, true);
	node_boot_host(host);
	run_ms(500 + point * 500);
	isolate(host, false);
	run_ms(3000);
	expect(host->rewound_at == copied_at, "it keeps what it has");
	end_well();
}

void
scenario_newcomer_goes_back(void)
{
	sweep(4, newcomer_goes_back_at);
}

static bool
is_sealed_alone(void)
{
	return state_phase(sim.truth) == REIGN_SEALING;
}

static bool
is_open_again(void)
{
	return is_serving() && epoch_now() > 1;
}

/*
 * The only node with the data forgets who it is while nobody is primary: as
 * somebody else it proves nothing, and the operator's word is needed.
 */
static void
only_copy_forgets_at(uint32_t point)
{
	struct node *only;

	world_with(3, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	only = primary();
	kill_postgres(only);
	until(is_sealed_alone, 3000, "a seal");
	run_ms(point * 25);
	member_wipe(only, false, point % 2 == 1);
	run_ms(200);
	node_start_agent(only);
	run_ms(5000);
	if (!is_open_again()) {
		order_lossy_failover();
		until(is_open_again, 20000, "promoted by the operator");
	}
	expect(acknowledged_without(primary()) == 0, "nothing is lost");
	end_well();
}

void
scenario_only_copy_forgets(void)
{
	sweep(8, only_copy_forgets_at);
}
