/*
 * scenario_generation.c - what keeps different lives of a cluster apart: a
 * survivor that goes on alone and the dead that return, programs of two
 * levels, stores that went back in time.
 *
 * What force-quorum promises is what is expected here.  Nothing that the
 * survivor has, or acknowledges afterwards, is ever lost.  Whoever was given
 * up and hears of it acknowledges nothing more, also after a restart; and who
 * starts while somebody who knows can be reached opens nothing.  A majority
 * of those who were given up, returning where nobody can tell them, may go on
 * among themselves, and what they acknowledge is lost: that they stay off is
 * the operator's word, and no program can make it true.
 */
#include "scenario.h"

#include <string.h>

/* ---- the survivor ---- */

static struct node *survivor, *dead[2];

static bool
is_alone(void)
{
	return sim.generation == 2 && sim.truth->member_count == 1 &&
	    primary() == survivor && is_serving();
}

static void
crash(void)
{
	node_crash_host(dead[0]);
	node_crash_host(dead[1]);
}

static void
boot(void)
{
	node_boot_host(dead[0]);
	node_boot_host(dead[1]);
}

static void
force(void)
{
	expect(consensus_force(survivor), "force-quorum is not refused");
	until(is_alone, 15000, "the survivor serves, alone");
}

/* dead[0] was primary, unless the survivor was. */
static void
disaster(bool primary_survives, int64_t outage_ms)
{
	uint32_t i, count = 0;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	survivor = primary_survives ? primary() : standby(0);
	for (i = 0; i < 3; i++)
		if (sim.nodes[i] != survivor && sim.nodes[i] == primary())
			dead[count++] = sim.nodes[i];
	for (i = 0; i < 3; i++)
		if (sim.nodes[i] != survivor && sim.nodes[i] != primary())
			dead[count++] = sim.nodes[i];
	crash();
	run_ms(outage_ms);
	expect(!is_serving(), "nothing is acknowledged without a majority");
}

static uint32_t
acknowledged_by(const struct node *node)
{
	uint32_t i, count = 0;

	for (i = 0; i < sim.commit_count; i++)
		count += sim.commits[i].acked_at != 0 &&
		    sim.commits[i].node == node->index;
	return count;
}

static bool
are_out(void)
{
	return dead[0]->superseded_by == 2 &&
	    dead[1]->superseded_by == 2 && dead[0]->pg.run == PG_OFF &&
	    dead[1]->pg.run == PG_OFF;
}

static void
stay_out(void)
{
	until(are_out, 5000, "they hear of it and stop");
	run_ms(5000);
	expect(are_out() && !consensus_is_leader(dead[0]) &&
	    !consensus_is_leader(dead[1]), "they take no part");
	expect(dead[0]->pgdisk.exists && dead[1]->pgdisk.exists,
	    "and keep their data");
}

/* ---- the dead return ---- */

/* At once, a majority of what they remember, while the survivor writes. */
static void
return_beside(bool primary_survives, int64_t outage_ms, uint32_t least,
    uint32_t most)
{
	uint32_t before;
	uint64_t epoch;

	disaster(primary_survives, outage_ms);
	epoch = epoch_now();
	force();
	expect(epoch_now() >= epoch + least && epoch_now() <= epoch + most,
	    "the epoch it should be");
	expect(state_reign(sim.truth)->lossy == !primary_survives,
	    "only who was no primary may lack something");
	before = acknowledged_by(dead[0]) + acknowledged_by(dead[1]);
	boot();
	stay_out();
	expect(acknowledged_by(dead[0]) + acknowledged_by(dead[1]) == before,
	    "they acknowledge nothing");
	expect(is_alone(), "the survivor goes on");
	end_well();
}

void
scenario_dead_return(void)
{
	return_beside(false, 3000, FORCED_STEP, FORCED_STEP);
}

/* Its lease is not over yet: it goes on in its own epoch. */
void
scenario_dead_return_to_primary(void)
{
	return_beside(true, 600, 0, 0);
}

/* It has been fenced: it starts again in place, or is its own successor. */
void
scenario_dead_return_to_fenced(void)
{
	return_beside(true, 3000, 0, FORCED_STEP);
}

/*
 * The survivor can be reached only when they have elected, and hold a lease:
 * that they waited for it is what keeps them from writing.
 */
void
scenario_dead_look_around(void)
{
	uint32_t before;

	disaster(false, 3000);
	force();
	before = acknowledged_by(dead[0]) + acknowledged_by(dead[1]);
	isolate(survivor, true);
	boot();
	run_ms(950);
	expect(dead[0]->superseded_by == 0 &&
	    (consensus_may_decide(dead[0]) || consensus_may_decide(dead[1])),
	    "they have a coordinator");
	isolate(survivor, false);
	stay_out();
	expect(acknowledged_by(dead[0]) + acknowledged_by(dead[1]) == before,
	    "they acknowledge nothing");
	end_well();
}

/* Having heard once, they have not forgotten when nobody can tell them. */
void
scenario_dead_remember(void)
{
	disaster(false, 3000);
	force();
	boot();
	stay_out();
	crash();
	isolate(survivor, true);
	boot();
	run_ms(15000);
	expect(dead[0]->pg.run == PG_OFF && dead[1]->pg.run == PG_OFF,
	    "nothing is started");
	stay_out();
	end_well();
}

static bool
dead_serve(void)
{
	return (dead[0]->pg.run == PG_OPEN || dead[1]->pg.run == PG_OPEN) &&
	    acknowledged_by(dead[0]) + acknowledged_by(dead[1]) > 0 &&
	    sim.commits[sim.commit_count - 1].generation == 1;
}

static bool
dead_promoted(void)
{
	return dead_serve() && (dead[0]->pg.epoch > 1 ||
	    dead[1]->pg.epoch > 1);
}

/*
 * Where they cannot hear of it, a majority of their own: two clusters, each
 * true to itself.  When they meet, the older ends at once, and all that the
 * survivor acknowledged is there.
 */
void
scenario_dead_return_apart(void)
{
	uint32_t before;

	disaster(false, 3000);
	force();
	isolate(survivor, true);
	boot();
	before = acknowledged_by(dead[0]);
	until(dead_serve, 30000, "they go on among themselves");
	expect(acknowledged_by(dead[0]) > before, "and acknowledge");
	run_ms(2000);
	/* Two timelines of one number would be two histories. */
	kill_postgres(dead[0]->pg.run == PG_OPEN ? dead[0] : dead[1]);
	until(dead_promoted, 15000, "in an epoch of their own");
	run_ms(1000);
	isolate(survivor, false);
	stay_out();
	before = acknowledged_by(dead[0]) + acknowledged_by(dead[1]);
	run_ms(5000);
	expect(acknowledged_by(dead[0]) + acknowledged_by(dead[1]) == before,
	    "from then on they acknowledge nothing");
	expect(is_alone(), "the survivor goes on");
	end_well();
}

static struct node *writer, *hearer;

static bool
one_is_out(void)
{
	return hearer->superseded_by == 2 && writer->pg.run != PG_OPEN;
}

/* One of them hears of it: the other has no majority, and no lease. */
void
scenario_one_hears(void)
{
	disaster(false, 3000);
	force();
	isolate(survivor, true);
	boot();
	until(dead_serve, 30000, "they go on among themselves");
	writer = dead[dead[0]->pg.run != PG_OPEN];
	hearer = dead[dead[0]->pg.run == PG_OPEN];
	sim.cut[survivor->index][hearer->index] =
	    sim.cut[hearer->index][survivor->index] = false;
	until(one_is_out, 8000, "the primary is fenced as well");
	run_ms(3000);
	expect(one_is_out() && writer->superseded_by == 0,
	    "which has heard nothing");
	net_heal();
	stay_out();
	end_well();
}

/* They were never dead: the word of the operator was wrong. */
void
scenario_survivor_was_cut_off(void)
{
	uint32_t i, count = 0;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	survivor = spare_standby();
	for (i = 0; i < 3; i++)
		if (sim.nodes[i] != survivor)
			dead[count++] = sim.nodes[i];
	isolate(survivor, true);
	run_ms(3000);
	force();
	run_ms(2000);
	isolate(survivor, false);
	stay_out();
	expect(is_alone(), "the survivor goes on");
	end_well();
}

/* ---- what the survivor's log holds ---- */

static const struct node *uninformed;

/* It gets every entry, and never learns that one is committed. */
static bool
hide_commits(struct net_message *m)
{
	struct raft_message *raft = raft_in(m);

	if (raft != NULL && m->to == uninformed->index &&
	    raft->commit > node_raft(uninformed)->commit) {
		raft->commit = node_raft(uninformed)->commit;
		raft_rewrite(m, raft);
	}
	return true;
}

static bool
another_is_primary(void)
{
	return is_serving() && primary() != survivor;
}

/*
 * The others had made one of them primary.  The survivor, primary before,
 * has that in its log and does not know that it was agreed.
 */
void
scenario_promotion_in_the_tail(void)
{
	uint64_t epoch;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	survivor = primary();
	dead[0] = standby(0);
	dead[1] = standby(1);
	uninformed = survivor;
	sim.script = hide_commits;
	order_failover(spare_standby()->id);
	until(another_is_primary, 15000, "another primary");
	epoch = epoch_now();
	expect(state_reign(survivor->state)->epoch < epoch &&
	    raft_last_index(node_raft(survivor)) > node_raft(survivor)->commit,
	    "the survivor has not heard that it was agreed");
	crash();
	sim.script = NULL;
	run_ms(1000);
	force();
	expect(epoch_now() > epoch && state_reign(sim.truth)->lossy,
	    "its own epoch stays over, and the loss is said");
	end_well();
}

static bool
is_sealed_alone(void)
{
	return state_phase(survivor->state) == REIGN_SEALING;
}

/* Its own epoch is being ended: it is not simply opened again. */
void
scenario_sealed_survivor(void)
{
	struct node *candidate;
	uint64_t epoch;

	sim.never_holds = true;
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	survivor = primary();
	dead[0] = standby(0);
	dead[1] = standby(1);
	candidate = spare_standby();
	epoch = epoch_now();
	order_failover(candidate->id);
	until(is_sealed_alone, 5000, "a seal");
	crash();
	run_ms(3000);
	force();
	expect(epoch_now() > epoch, "it is promoted, to a new epoch");
	end_well();
}

static bool
is_promoting_survivor(void)
{
	return state_phase(survivor->state) == REIGN_PROMOTING;
}

/* It was to become primary when the others died: it has not become it. */
void
scenario_promoted_survivor(void)
{
	uint32_t i, count = 0;
	uint64_t epoch;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	survivor = spare_standby();
	for (i = 0; i < 3; i++)
		if (sim.nodes[i] != survivor)
			dead[count++] = sim.nodes[i];
	epoch = epoch_now();
	order_failover(survivor->id);
	until(is_promoting_survivor, 8000, "a promotion");
	crash();
	run_ms(3000);
	force();
	expect(epoch_now() > epoch && wal_get(survivor->pgdisk.flushed)->
	    timeline == state_reign(sim.truth)->timeline,
	    "it is promoted, to the timeline of its epoch");
	end_well();
}

/* ---- levels ---- */

#define LEVEL_NEXT	(LEVEL_NEWEST + 1)

static bool is_level_next(void) { return sim.truth->level == LEVEL_NEXT; }
static struct node *old;
static bool is_halted(void) { return node_is_halted(old); }

static void
upgrade(struct node *node, uint32_t level)
{
	node_kill_agent(node);
	node->level = level;
	run_ms(20);
	node_start_agent(node);
}

static void
write_entries(uint32_t count)
{
	uint32_t i;

	for (i = 0; i < count; i++) {
		set("clone_timeout", 8000 + i);
		run_ms(100);
	}
}

/* A later release raises the level, and this one is left behind on one node. */
void
scenario_levels(void)
{
	world(3, DURABILITY_AUTO, FAILOVER_WAIT_SEAL);
	expect(sim.truth->level == LEVEL_NEWEST, "the coordinator's own level");
	old = spare_standby();
	for (uint32_t i = 0; i < 3; i++)
		if (sim.nodes[i] != old) {
			upgrade(sim.nodes[i], LEVEL_NEXT);
			run_ms(3000);
		}
	propose(&(struct command){ .type = CMD_SECTION,
	    .u.row = { .tag = SECTION_COUNT, .key = "k", .value = "v" } });
	write_entries(8);
	expect(old->state->sections.len > 0 && !node_is_halted(old),
	    "an unknown row reaches the others");
	propose(&(struct command){ .type = CMD_LEVEL, .u.level = LEVEL_NEXT });
	until(is_level_next, 5000, "the next level");
	until(is_halted, 5000, "it takes no part");
	write_entries(8);
	expect(coordinator() != NULL && is_serving(), "the others go on");
	expect(node_is_halted(old) && old->state->level == LEVEL_NEWEST,
	    "it stays out");
	upgrade(old, LEVEL_NEXT);
	end_well();
}

/* ---- stores that went back ---- */

static uint32_t old_id;

static bool
is_new_identity(void)
{
	const struct member *member = member_of_node(old);

	return member != NULL && member->id != old_id && old->joined &&
	    old->id == member->id && is_settled();
}

static void
roll_back(void)
{
	node_kill_agent(old);
	store_model_roll_back(old);
	node_start_agent(old);
}

/* Between one that leads and one that would lead: no raft of the first. */
static const struct node *leader, *rival;

static bool
only_old_follows(struct net_message *m)
{
	const struct raft_message *raft = raft_in(m);

	/* Only the leader-to-be asks for votes. */
	return raft == NULL || (m->from != rival->index &&
	    m->to != rival->index && (m->from != old->index ||
	    raft->type != RAFT_MSG_VOTE));
}

static bool
leader_is_deaf(struct net_message *m)
{
	return raft_in(m) == NULL || (m->from != leader->index &&
	    m->to != leader->index);
}

static bool
leads(void)
{
	return coordinator() == leader;
}

/* One that led hears only the agents' other words, and would lead again. */
static void
divide(void)
{
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	rival = coordinator();
	old = NULL;
	for (i = 0; i < 3; i++) {
		if (sim.nodes[i] == rival)
			continue;
		if (old == NULL)
			old = sim.nodes[i];
		else
			leader = sim.nodes[i];
	}
	old_id = old->id;
	store_model_back_up(old);
	sim.script = only_old_follows;
	until(leads, 5000, "another coordinator, by the vote of the one");
	expect(node_raft(leader)->term == node_raft(old)->term &&
	    node_raft(old)->voted_for == leader->id, "which it has given");
}

/*
 * A vote and an acknowledgement are forgotten with the store.  Whoever got
 * them is still there, but leads nobody just now, and a third that knows of
 * neither asks for a vote in the same term.
 */
void
scenario_store_went_back(void)
{
	divide();
	write_entries(3);
	expect(old->state->applied == leader->state->applied &&
	    rival->state->applied < leader->state->applied,
	    "what was agreed is with these two");
	run_ms(200);
	roll_back();
	sim.script = leader_is_deaf;
	run_ms(3000);
	sim.script = NULL;
	until(is_new_identity, 15000, "it is another member");
	expect(sim.truth->settings.clone_timeout_ms == 8002,
	    "nothing that was agreed is lost");
	end_well();
}

static bool
is_last_agreed(void)
{
	return leader->state->settings.clone_timeout_ms == 9000;
}

/* The same with a disk that forgets no more than the very last write. */
static void
last_write_forgotten_at(uint32_t point)
{
	uint32_t i;

	divide();
	write_entries(3);
	run_ms(200 + point * 10);
	store_model_back_up(old);
	set("clone_timeout", 9000);
	/* To the moment: its next report would tell of the write. */
	for (i = 0; i < 2000 && !is_last_agreed(); i++)
		sim_run_until(sim.now + MS / 10);
	expect(is_last_agreed(), "one more entry is agreed on");
	roll_back();
	expect(local_reported_generation(&leader->agent->local, old->id) >
	    old->disk.generation, "the leader was told of that write");
	sim.script = leader_is_deaf;
	run_ms(3000);
	sim.script = NULL;
	until(is_new_identity, 15000, "it is another member");
	expect(sim.truth->settings.clone_timeout_ms == 9000,
	    "nothing that was agreed is lost");
	end_well();
}

/* Wherever that is between two beats, which tell of it as well. */
void
scenario_store_forgets_last_write(void)
{
	sweep(10, last_write_forgotten_at);
}

static bool
only_wal_reaches_it(struct net_message *m)
{
	return (m->to != old->index && m->from != old->index) ||
	    (m->kind >= NET_CONNECT && m->kind <= NET_REPLY);
}

static bool
has_sealed(void)
{
	return old->agent->server.seal.sealed_epoch == 2 && old->agent->server.seal.has_position;
}

/*
 * A standby forgets that it has sealed, and nobody reaches it but the old
 * primary's PostgreSQL: it must not go back to that one and acknowledge for it.
 */
void
scenario_seal_forgotten(void)
{
	struct node *before, *next;
	uint32_t i;

	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	before = primary();
	next = standby(0);
	old = standby(1);
	old_id = old->id;
	sim.clients_rest = true;	/* the one that was named has it all */
	sim.never_holds = true;
	run_ms(200);
	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != before && sim.nodes[i] != old)
			cut_link(before, sim.nodes[i]);
	store_model_back_up(old);
	order_failover(next->id);
	until(has_sealed, 800, "the standby has sealed");
	until(is_promoting, 200, "the other one is named");
	for (i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != before && sim.nodes[i] != old)
			cut_link(old, sim.nodes[i]);
	sim.script = only_wal_reaches_it;
	roll_back();
	sim.clients_rest = false;
	run_ms(3000);
	expect(before->pg.run != PG_OPEN, "the old primary is fenced");
	sim.script = NULL;
	net_heal();
	until(is_new_identity, 30000, "it is another member");
	end_well();
}

/* All were stopped: only what was noted in the state tells. */
void
scenario_store_went_back_unseen(void)
{
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = spare_standby();
	old_id = old->id;
	store_model_back_up(old);
	while (!sim.failed && old->disk.generation <
	    old->backup.generation + 1200) {
		if (coordinator() != NULL)
			set("clone_timeout", 8000 +
			    (int64_t)(old->disk.generation % 100));
		run_ms(3);
	}
	expect(state_member(sim.truth, old_id)->store_generation >
	    old->backup.generation, "it was noted how far the store is");
	for (i = 0; i < 3; i++)
		node_crash_host(sim.nodes[i]);
	run_ms(500);
	store_model_roll_back(old);
	for (i = 0; i < 3; i++)
		node_boot_host(sim.nodes[i]);
	until(is_new_identity, 30000, "it is another member");
	end_well();
}

void
scenario_primary_store_went_back(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	old_id = old->id;
	store_model_back_up(old);
	write_entries(5);
	roll_back();
	until(is_new_identity, 60000, "it is another member");
	end_well();
}

static bool
no_welcome(struct net_message *m)
{
	return m->kind != NET_FRAME || m->b != FRAME_WELCOME;
}

static bool
is_renewed(void)
{
	return member_of_node(old)->id != old_id;
}

/* Its agent ends between the loss of one identity and the news of the next. */
void
scenario_given_up_and_restarted(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = spare_standby();
	old_id = old->id;
	store_model_back_up(old);
	write_entries(5);
	sim.script = no_welcome;
	roll_back();
	until(is_renewed, 15000, "a new identity is agreed");
	node_kill_agent(old);
	sim.script = NULL;
	expect(old->disk.identity.member_id != old_id,
	    "its disk no longer holds the old identity");
	node_start_agent(old);
	until(is_new_identity, 15000, "it is that member");
	end_well();
}

static bool
only_votes_reach_it(struct net_message *m)
{
	const struct raft_message *raft = raft_in(m);

	return raft == NULL || m->to != old->index ||
	    raft->type == RAFT_MSG_VOTE;
}

/* With a vote the store learns as well that all it holds is committed. */
static void
back_up_with_vote(void)
{
	struct node *next = coordinator() == witness(0) ? witness(1) :
	    witness(0);

	sim.script = only_votes_reach_it;
	coordinate_from(next);
	sim.script = NULL;
	store_model_back_up(old);
	expect(node_raft(old)->voted_for == next->id && old->state->applied ==
	    raft_last_index(node_raft(old)), "a vote is all that is new");
}

static bool is_list_settled(void) { return sim.truth->sync_settled; }

static void
settle_list(struct node *only)
{
	order_list(1, &only, 1);
	run_ms(20);
	until(is_list_settled, 2000, "the list is in force");
}

/*
 * Its PostgreSQL runs on under a list that the store does not know of any
 * more, and nobody can tell it: the older one must not come into force,
 * because the cover does not count on it.
 */
void
scenario_list_of_an_old_store(void)
{
	struct node *a, *b;

	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	a = standby(0);
	b = standby(1);
	coordinate_from_witness();
	set("sync_leave", 600000);
	set("sync_join", 600000);
	run_ms(50);
	settle_list(a);
	run_ms(200);
	back_up_with_vote();
	settle_list(b);
	/* The others have heard how far the store is. */
	run_ms(250);
	expect(member_is_remembered(old), "and know how far its store is");
	sim.script = only_wal_reaches_it;
	roll_back();
	run_ms(300);
	hang_postgres(b, 600);
	run_ms(500);
	expect(old->pg.run == PG_OPEN && old->agent->server.execute->order.kind ==
	    ORDER_PRIMARY, "it is primary still");
	expect(acknowledged_without(b) == 0,
	    "nothing is acknowledged that b does not have");
	node_crash_host(old);
	node_crash_host(a);
	sim.script = NULL;
	run_ms(5000);
	expect(epoch_now() > 1 && primary() == b, "b follows");
	end_well();
}
