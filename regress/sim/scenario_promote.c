/*
 * scenario_promote.c - a promotion is tried once, on a timeline of its own.
 */
#include "scenario.h"

/* The candidate dies after its promotion, before anybody follows it. */
void
scenario_candidate_dies(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(primary());
	while (!sim.failed && state_phase(sim.truth) != REIGN_PROMOTING)
		run_ms(1);
	run_ms(5);
	node_crash_host(primary());
	run_ms(500);
	end_well();
	expect(epoch_now() >= 3 ||
	    primary()->pg.run == PG_OPEN, "an epoch after the burnt one");
}

/*
 * It has more to replay than promote_timeout allows for, and would begin at its
 * last restart point with every new try.
 */
void
scenario_long_replay(void)
{
	struct node *standbys[2];
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	standbys[0] = standby(0);
	standbys[1] = standby(1);
	for (i = 0; i < 2; i++)
		pg_set_replay(standbys[i], true, 0);
	run_ms(4000);
	for (i = 0; i < 2; i++) {
		standbys[i]->pg.replay_step = 240;
		pg_set_replay(standbys[i], true, 200 * MS);
	}
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	run_ms(sim.truth->settings.promote_timeout_ms);
	expect(is_promoting(), "it still replays");
	until(is_serving, 60000, "it opens");
	expect(epoch_now() == 2, "at the first try");
	end_well();
}

/*
 * A standby that nobody could ask has more than the one that was chosen, and
 * comes back while that one still replays.
 */
void
scenario_late_with_more(void)
{
	struct node *old, *chosen, *late;

	world_with(5, 2, DURABILITY_ASYNC, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	run_ms(500);
	old = primary();
	chosen = standby(0);
	late = standby(1);
	pg_set_replay(chosen, true, 0);
	run_ms(300);
	chosen->pg.replay_step = 240;
	pg_set_replay(chosen, true, 200 * MS);
	cut_link(old, chosen);
	run_ms(200);
	isolate(late, true);
	node_crash_host(old);
	until(is_promoting, 20000, "a promotion");
	expect(primary() == chosen && !wal_contains(chosen->pg.written,
	    late->pgdisk.flushed), "of one that has less");
	isolate(late, false);
	run_ms(500);
	end_well();
}

/* Promoted, then restarted: tried once, and a timeline of its own. */
void
scenario_burnt_timeline(void)
{
	struct node *candidate;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(primary());
	while (!sim.failed && state_phase(sim.truth) != REIGN_PROMOTING)
		run_ms(1);
	candidate = primary();
	while (!sim.failed && candidate->pg.run != PG_OPEN)
		sim_run_until(sim.now + MS / 10);
	node_kill_agent(candidate);
	kill_postgres(candidate);
	run_ms(100);
	node_start_agent(candidate);
	run_ms(3000);
	end_well();
	expect(epoch_now() >= 3, "the promotion is burnt");
}

/* A history file that nobody knows of: another timeline is chosen. */
void
scenario_unknown_history(void)
{
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	for (i = 0; i < sim.node_count; i++)
		pg_add_history(&sim.nodes[i]->pgdisk, 2, 1, 1);
	order_failover(0);
	run_ms(3000);
	end_well();
	expect(epoch_now() >= 3,
	    "a promotion to an unexpected timeline is burnt");
}

/* The same, and it comes when the others have been looked for already. */
void
scenario_history_appears(void)
{
	struct node *candidate;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	candidate = primary();
	while (!sim.failed && candidate->agent->server.promote.step != PROMOTE_CALL)
		sim_run_until(sim.now + MS / 10);
	pg_add_history(&candidate->pgdisk, candidate->agent->server.promote.expected,
	    1, 1);
	run_ms(3000);
	end_well();
	expect(epoch_now() >= 3, "what opened on it is ended");
}

void
scenario_history_archived(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	standby(0)->archived_timeline = 5;
	run_ms(2000);
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	expect(state_reign(sim.truth)->timeline == 6,
	    "it takes a timeline that the archive does not have");
	end_well();
}

/*
 * The standbys of the next primary stand ready for its first commits: those
 * are kept as well when nobody has said yet that its epoch is open.
 */
void
scenario_joined_ahead(void)
{
	struct node *old, *candidate;

	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	old = primary();
	node_crash_host(old);
	until(is_promoting, 5000, "a promotion");
	candidate = primary();
	run_ms(10);
	node_crash_host(coordinator());
	run_ms(300);
	expect(is_promoting() && acknowledged_without(old) > 0,
	    "it acknowledges before its epoch is known to be open");
	node_crash_host(candidate);
	end_well();
	expect(epoch_now() >= 3, "another one goes on from there");
}

/*
 * The candidate dies when it has just opened; the others hold what it
 * held at its seal, and need neither it nor the old primary.
 */
static void
candidate_dies_at(uint32_t point)
{
	struct node *candidate;

	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	candidate = primary();
	if (point > 0)
		while (!sim.failed && candidate->pg.run != PG_OPEN)
			sim_run_until(sim.now + MS / 10);
	node_crash_host(candidate);
	run_ms(8000);
	expect(epoch_now() == 3 && is_serving() && primary() != candidate,
	    "the next epoch, against the cover of the first");
	end_well();
}

void
scenario_candidate_dies_open(void)
{
	sweep(2, candidate_dies_at);
}

static struct node *named;

static bool
is_named_again(void)
{
	return is_promoting() && epoch_now() == 4;
}

/*
 * Its promotion, after which commits were to wait for nobody, comes to nothing;
 * the next one is with a standby, and its checkpointer is deaf to that list.
 */
void
scenario_burnt_for_nobody(void)
{
	struct node *old;
	int64_t end;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	/* Of two equal ones the first is promoted. */
	order_switchover(standby(0)->id);
	run_ms(3000);
	until(is_settled, 20000, "the second one is primary");
	coordinate_from_witness();
	old = primary();
	node_crash_host(old);
	until(is_promoting, 5000, "a promotion");
	named = primary();
	end = sim.now + SECOND;
	while (!sim.failed && sim.now < end &&
	    named->agent->server.promote.step != PROMOTE_LIST)
		sim_run_until(sim.now + MS / 10);
	hang_postgres(named, 3500);
	node_boot_host(old);
	until(is_named_again, 12000, "a second promotion");
	expect(primary() == named, "of the same one");
	pg_checkpoint(named, 4 * SECOND);
	until(is_serving, 5000, "it leads");
	run_ms(2000);
	end_well();
}

/*
 * It opened, and lost power before anybody heard of it; its log does not say
 * yet that the promotion was agreed.  What it acknowledged alone it has on a
 * timeline that is in the ledger, and must not open another in that epoch.
 */
void
scenario_promoted_again(void)
{
	struct node *candidate;

	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	candidate = primary();
	while (!sim.failed && candidate->pg.run != PG_OPEN)
		sim_run_until(sim.now + MS / 10);
	node_crash_host(candidate);
	deafen(candidate);
	node_boot_host(candidate);
	run_ms(700);
	sim.script = NULL;
	until(is_serving, 6000, "the next epoch");
	expect(epoch_now() == 3 && primary() == candidate,
	    "its promotion is burnt, its WAL is not");
	end_well();
}

/*
 * The new primary dies before its only standby holds the switch: the cover of
 * the first epoch still stands, and b is not enough for it.
 */
void
scenario_follower_behind(void)
{
	struct node *a, *b;

	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	a = standby(0);
	b = standby(1);
	coordinate_from_witness();
	cut_link(primary(), b);
	run_ms(300);
	expect(acknowledged_without(b) > 0, "a has acknowledged alone");
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	expect(primary() == a, "of the one that has it");
	cut_link(a, b);
	until(is_open, 2000, "it is open");
	run_ms(200);
	node_crash_host(a);
	run_ms(5000);
	expect(epoch_now() == 2, "b does not follow");
	end_well();
}

static struct node *candidate;

static bool
has_reserved(void)
{
	return is_promoting() && pg_has_history(&candidate->pgdisk, 2);
}

/*
 * A promotion reserves the timelines of those that burnt before it.  When it
 * burns as well, they must not keep PostgreSQL from starting: it is the only
 * one that has the data.
 */
void
scenario_burnt_twice(void)
{
	world_with(3, 1, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from_witness();
	candidate = standby(0);
	node_crash_host(primary());
	until(is_promoting, 5000, "a promotion");
	kill_postgres(candidate);
	until(has_reserved, 15000, "another, for timeline 3");
	kill_postgres(candidate);
	until(is_serving, 15000, "a third, which succeeds");
	expect(primary() == candidate && epoch_now() == 4, "of the same node");
	end_well();
}

static bool
has_next_history(void)
{
	return is_promoting() && pg_has_history(&primary()->pgdisk, 2);
}

/* The new primary is lost when the standbys have its history file, but no WAL. */
void
scenario_history_without_wal(void)
{
	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(primary());
	until(has_next_history, 5000, "a promotion");
	candidate = primary();
	node_crash_host(candidate);
	for (unsigned i = 0; i < 5; i++)
		pg_add_history(&sim.nodes[i]->pgdisk, 2, 1,
		    pg_begin_of(&candidate->pgdisk, 2));
	until(is_serving, 15000, "another primary");
	expect(primary() != candidate, "among the standbys");
	end_well();
}

static void
fill_disk(struct node *node)
{
	node->pgdisk.full = true;
	if (node->pg.run == PG_OPEN)
		kill_postgres(node);
}

/*
 * Without room for WAL nobody is promoted, and no epoch burnt; as soon as one
 * has room again, it is.
 */
void
scenario_no_room_for_wal(void)
{
	struct node *old, *full, *other;
	uint64_t epoch;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	full = standby(0);
	other = standby(1);
	fill_disk(full);
	run_ms(500);
	fill_disk(old);
	until(is_serving, 5000, "a failover");
	expect(primary() == other && epoch_now() == 2,
	    "to the one that has room");
	run_ms(5000);
	fill_disk(other);
	run_ms(8000);
	epoch = epoch_now();
	expect(epoch == 2 && is_sealing(), "nobody has: all wait");
	full->pgdisk.full = false;
	until(is_serving, 5000, "one has room again");
	expect(primary() == full && epoch_now() == 3, "and is promoted");
	old->pgdisk.full = other->pgdisk.full = false;
	end_well();
}

/* A primary whose tables cannot grow is left only for a standby with room. */
void
scenario_no_room_for_data(void)
{
	struct node *old, *tight, *roomy;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	tight = standby(0);
	roomy = standby(1);
	old->pgdisk.data_used_mb = 1000;
	tight->pgdisk.data_used_mb = roomy->pgdisk.data_used_mb = 990;
	run_ms(20000);
	expect(epoch_now() == 1 && is_serving(), "the primary stays");
	roomy->pgdisk.data_used_mb = 0;
	run_ms(3000);
	expect(is_serving() && primary() == roomy && epoch_now() == 2,
	    "the standby that has got room takes over");
	old->pgdisk.data_used_mb = tight->pgdisk.data_used_mb = 0;
	end_well();
}
