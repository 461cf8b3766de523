/*
 * scenario_sync.c - the synchronous list changes: what may be acknowledged by
 * whom meanwhile, and what the cover says of it.
 */
#include "scenario.h"

/* `ANY 2 (a,b)` to `ANY 2 (b,c)`: {a,c} may acknowledge meanwhile. */
static void
set_changes_at(uint32_t point)
{
	struct node *out;

	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	set("sync_standbys", 2);
	run_ms(2000);
	out = spare_standby();
	isolate(out, true);
	run_ms(440 + point * 40);
	isolate(out, false);
	node_crash_host(primary());
	run_ms(3000);
	end_well();
}

void
scenario_set_changes(void)
{
	sweep(18, set_changes_at);
}

/* Leaving the empty list under a checkpoint that is deaf to reloads. */
void
scenario_deaf_checkpointer(void)
{
	struct node *a, *b;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	a = standby(0);
	b = standby(1);
	a->pg.hung_until = b->pg.hung_until = sim.now + 4 * SECOND;
	run_ms(3900);
	expect(is_degraded(), "async since");
	pg_checkpoint(primary(), 4 * SECOND);
	run_ms(5000);
	node_crash_host(primary());
	run_ms(3000);
	end_well();
}

/*
 * The same for a standby that is promoted: what waits is what waited before,
 * so its own list must never have been empty.
 */
void
scenario_deaf_standby(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	pg_checkpoint(standby(0), 4 * SECOND);
	pg_checkpoint(standby(1), 4 * SECOND);
	node_crash_host(primary());
	run_ms(3000);
	expect(epoch_now() == 2 && is_open(), "a failover");
	end_well();
}

/* k rises: no priority shows it. */
void
scenario_k_rises(void)
{
	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	run_ms(200);
	sim.options.quiet = false;	/* walsenders reload late */
	set("sync_standbys", 2);
	run_ms(2000);
	end_well();
}

/* A standby whose agent is silent could not be sealed: it leaves the set. */
void
scenario_silent_standby(void)
{
	struct node *silent;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	silent = spare_standby();
	node_kill_agent(silent);
	run_ms(2000);
	expect(sim.truth->sync.count == 1 && sim.truth->sync_settled,
	    "the silent one has left the set");
	end_well();
}

static bool
is_one_left(void)
{
	return sim.truth->sync.count == 1 && sim.truth->sync_settled;
}

/*
 * Cut off from the primary alone: both ends of the stream still believe in
 * it, but nothing is flushed any more.
 */
void
scenario_standby_without_wal(void)
{
	struct node *lonely;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	lonely = spare_standby();
	cut_link(primary(), lonely);
	until(is_one_left, 2000, "it leaves the set");
	expect(lonely->pg.receiver == RECEIVER_STREAMING,
	    "although its walreceiver believes that it streams");
	end_well();
}

static bool
is_list_back(void)
{
	return sim.truth->sync.k > 0 &&
	    primary()->agent->server.execute->in_force.sync.confirmed == sim.truth->sync_version;
}

static bool is_list_settled(void) { return sim.truth->sync_settled; }

/*
 * The primary took a list into force, the cover rests on it, and a restart
 * finds the entry in its log but does not know it to be committed.  After
 * a crash the restart gate keeps clients out as well; when only the agent begins
 * anew, nothing else does.
 */
static void
restart_with_an_old_list(uint32_t point)
{
	struct node *old, *list[2];
	uint32_t i;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	standby(0)->pg.hung_until = sim.now + 3 * SECOND;
	standby(1)->pg.hung_until = sim.now + 3 * SECOND;
	run_ms(2900);
	expect(is_degraded(), "async since");
	set("sync_join", 600000);
	run_ms(1000);
	list[0] = standby(0);
	list[1] = standby(1);
	order_list(1, list, 2);
	until(is_list_back, 5000, "a list again");
	for (i = 0; i < sim.node_count; i++)
		sim.cut[i][old->index] = i != old->index;
	until(is_list_settled, 1000, "the list is confirmed");
	if (point == 0)
		node_crash_host(old);
	else
		node_kill_agent(old);
	net_heal();
	deafen(old);
	if (point == 0)
		node_boot_host(old);
	else
		node_start_agent(old);
	run_ms(3500);	/* until its earlier run's leases are over */
	sim.script = NULL;
	run_ms(3000);
	end_well();
}

void
scenario_restart_with_an_old_list(void)
{
	sweep(2, restart_with_an_old_list);
}

static bool
is_list_of_two(void)
{
	return sim.truth->sync.count == 2 && sim.truth->sync_settled;
}

static bool
is_two_of_three(void)
{
	return sim.truth->sync.k == 2 && sim.truth->sync.count == 3 &&
	    sim.truth->sync_settled;
}

/* Four data nodes and three witnesses; nobody joins the set by itself. */
static void
world_of_seven(struct node **a, struct node **b, struct node **c)
{
	world_with(7, 3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	*a = standby(0);
	*b = standby(1);
	*c = standby(2);
	coordinate_from_witness();
}

/*
 * `ANY 2 (a,b)` to `ANY 2 (b,c)`: while a's walsender still has the old list
 * and c's the new one, {a,c} acknowledge.  b alone must not be enough.
 */
void
scenario_acknowledged_by_the_ends(void)
{
	struct node *old, *a, *b, *c, *list[2];

	world_of_seven(&a, &b, &c);
	old = primary();
	set("sync_standbys", 2);
	set("sync_join", 600000);
	until(is_two_of_three, 5000, "any 2 of 3");
	list[0] = a;
	list[1] = b;
	order_list(2, list, 2);
	until(is_list_of_two, 3000, "any 2 of a, b");
	old->pg.senders[a->index].reload_takes = 10 * SECOND;
	hang_postgres(b, 450);
	list[0] = b;
	list[1] = c;
	order_list(2, list, 2);
	run_ms(400);
	expect(acknowledged_without(b) > 0, "a and c acknowledge");
	node_crash_host(old);
	node_crash_host(a);
	node_crash_host(c);
	run_ms(4000);
	expect(epoch_now() == 1, "b alone does not follow");
	end_well();
}

/* k rises, and one walsender goes on with the smaller one. */
void
scenario_k_rises_unseen(void)
{
	struct node *old, *a, *b, *c;

	world_of_seven(&a, &b, &c);
	old = primary();
	old->pg.senders[a->index].reload_takes = 10 * SECOND;
	set("sync_standbys", 2);
	run_ms(300);
	hang_postgres(b, 450);
	hang_postgres(c, 450);
	run_ms(400);
	expect(acknowledged_without(b) > 0 && acknowledged_without(c) > 0,
	    "a acknowledges alone");
	node_crash_host(old);
	node_crash_host(a);
	run_ms(4000);
	expect(epoch_now() == 1, "b and c do not follow without a");
	end_well();
}

static bool
is_dummy_alone(void)
{
	return sim.truth->sync.count == 0 && sim.truth->sync.k > 0 &&
	    sim.truth->sync_settled;
}

/* A list of nobody: what was acknowledged before it stays where it was. */
void
scenario_dummy_narrows_nothing(void)
{
	struct node *old, *a, *b;

	world_with(5, 2, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	old = primary();
	a = standby(0);
	b = standby(1);
	coordinate_from_witness();
	hang_postgres(b, 3000);
	run_ms(50);
	node_kill_agent(a);
	node_kill_agent(b);
	run_ms(300);
	hang_postgres(a, 3000);
	until(is_dummy_alone, 3000, "the dummy alone");
	expect(acknowledged_without(b) > 0, "a has acknowledged alone");
	node_crash_host(old);
	node_crash_host(a);
	run_ms(2000);
	node_start_agent(b);
	run_ms(5000);
	expect(epoch_now() == 1, "b alone does not follow");
	end_well();
}

/* Two standbys; a leaves, its walsender goes on with the list it knows. */
void
scenario_walsender_keeps_old_list(void)
{
	struct node *old, *a, *b;

	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	a = standby(0);
	b = standby(1);
	coordinate_from_witness();
	old->pg.senders[a->index].reload_takes = 10 * SECOND;
	node_kill_agent(a);
	run_ms(900);
	expect(sim.truth->sync.count == 1, "a is out of the list");
	hang_postgres(b, 450);
	run_ms(400);
	expect(acknowledged_without(b) > 0, "and has acknowledged alone");
	node_crash_host(old);
	node_crash_host(a);
	run_ms(4000);
	expect(epoch_now() == 1, "b alone does not follow");
	end_well();
}

/* The new list has not got what the old one acknowledged. */
void
scenario_new_list_lags(void)
{
	struct node *old, *a, *b;

	world_with(5, 2, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	a = standby(0);
	b = standby(1);
	coordinate_from_witness();
	set("sync_leave", 600000);
	set("sync_join", 600000);
	run_ms(50);
	order_list(1, &a, 1);
	run_ms(300);
	expect(sim.truth->sync.count == 1 && sim.truth->sync_settled,
	    "a alone acknowledges");
	hang_postgres(b, 2500);
	run_ms(300);
	order_list(1, &b, 1);
	run_ms(300);
	expect(acknowledged_without(b) > 0, "what b does not have yet");
	node_crash_host(old);
	node_crash_host(a);
	run_ms(5000);
	expect(epoch_now() == 1, "b alone does not follow");
	end_well();
}

/* ---- ALTER SYSTEM SET synchronous_standby_names = '' ---- */

static void
alter_list(struct node *node)
{
	struct ssn empty = { .kind = SSN_EMPTY };

	pg_alter_list(node, &empty);
	pg_reload(node);
}

/* Not for want of standbys: the list that is wanted has names. */
static bool
is_alone(void)
{
	return sim.truth->covers[0].k == 0 && sim.truth->sync.k > 0;
}

static bool is_covered_again(void)
{
	return sim.truth->covers[0].k == 1 && sim.truth->sync_settled &&
	    !primary()->agent->server.execute->in_force.sync.lost;
}

/* Taken back by itself, and the standbys are counted on again. */
void
scenario_altered_list(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	alter_list(primary());
	until(is_alone, 2000, "nobody but the primary is counted on");
	expect(!is_degraded(), "the list that is wanted is the same");
	until(is_covered_again, 3000, "the list is ours again");
	expect(!primary()->pgdisk.altered.has_list,
	    "the line is out of postgresql.auto.conf");
	node_crash_host(primary());
	until(is_serving, 4000, "a failover as ever");
	end_well();
}

/* It dies while nobody knows who has what was acknowledged. */
void
scenario_altered_list_primary_dies(void)
{
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	set("sync_leave", 600000);
	hang_postgres(standby(0), 3000);
	hang_postgres(standby(1), 3000);
	alter_list(old);
	until(is_alone, 2000, "nobody but the primary is counted on");
	node_crash_host(old);
	run_ms(6000);
	expect(epoch_now() == 1, "nobody else is promoted");
	end_well();
}

/* An agent that has just begun finds it. */
void
scenario_altered_list_found(void)
{
	struct node *old;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	old = primary();
	set("sync_leave", 600000);
	node_kill_agent(old);
	alter_list(old);
	hang_postgres(standby(0), 600);
	hang_postgres(standby(1), 600);
	run_ms(100);
	node_start_agent(old);
	until(is_alone, 800, "nobody but the primary is counted on");
	until(is_covered_again, 5000, "the list is ours again");
	expect(epoch_now() == 1, "by the same primary");
	end_well();
}

/* While a list is being changed, too. */
static void
altered_while_changing_at(uint32_t point)
{
	world(5, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	set("sync_standbys", 2);
	run_ms(point * 10);
	alter_list(primary());
	run_ms(8000);
	expect(!primary()->pgdisk.altered.has_list && sim.truth->sync.k == 2 &&
	    sim.truth->covers[0].k == 2 && sim.truth->sync_settled,
	    "k = 2 in the end");
	end_well();
}

void
scenario_altered_while_changing(void)
{
	sweep(12, altered_while_changing_at);
}
