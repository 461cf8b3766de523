/*
 * forming_rule_test.c - empty peers form one cluster, and never a second.
 *
 *	forming_rule_test [SEEDS [FIRST]]
 *
 * Scripted scenarios come first, then random starts, crashes, pauses, cuts, lost
 * disks, and machines that are rebuilt while the former one still runs.
 */
#include "forming_world.h"
#include "tap.h"

#define SEEDS	 2000
#define N(entry) (world.listed[entry])

#ifdef MUTANTS
const char *mutant;
#endif

static void
run_until(const struct world_machine *m, enum forming_stage stage)
{
	for (unsigned i = 0; i < 10000 && m->facts.record.stage != stage; i++)
		move(&world.machines[i % world.machine_count]);
	require(m->facts.record.stage == stage, "a stage was not reached");
}

/* Begins a world in which all have joined, but the votes are not settled. */
static void
begin_unsettled(void)
{
	world_begin(3);
	world.holds_votes = true;
	run_on();
	world.holds_votes = false;
}

static void
refuses(enum forming_reason reason, const char *name)
{
	ok(!run_on() && world.created == 0 && world.attempts == 0 &&
		N(0)->verdict.reason == reason,
	    "nothing is created %s", name);
	world_begin(3);
}

static void
test_obstacles(void)
{
	world_begin(3);
	N(2)->is_up = false;
	refuses(FORMING_silent, "while a peer is silent");
	N(2)->facts.list = 1;
	refuses(FORMING_other_list, "if the lists differ");
	N(2)->facts.cluster[0] = 'x';
	refuses(FORMING_other_name, "if the names of the cluster differ");
	N(2)->facts.node[1] = '1';
	refuses(FORMING_same_name, "if two peers have one name");
	N(2)->facts.major = 16;
	refuses(FORMING_other_major, "if the versions differ");
	N(2)->data = USERS_DATA;
	refuses(FORMING_data, "beside a database");
	N(2)->facts.create = CREATE_NO;
	refuses(FORMING_forbidden, "if a peer forbids it");
	N(2) = N(1);
	refuses(FORMING_twice, "if two entries are one agent");
	N(2)->is_cut[2] = true;
	refuses(FORMING_unlisted, "before each peer knows its entry");
	N(0)->facts.major = N(1)->facts.major = N(2)->facts.major = 0;
	refuses(FORMING_no_creator, "by witnesses");
	world_begin(2);
	refuses(FORMING_too_few, "by two agents");
}

static void
test_forming(void)
{
	world_begin(3);
	N(0)->facts.major = 0;
	ok(run_on() && world.created == 1, "two nodes and a witness form");
	world_begin(1);
	N(0)->facts.create = CREATE_YES;
	ok(run_on(), "one agent is enough with create = yes");
	world_begin(2);
	N(0)->facts.create = CREATE_NO;
	N(1)->facts.create = CREATE_YES;
	run_until(N(1), FORMING_CREATING);
	ok(run_on(), "yes on one peer chooses the creator");

	world_begin(3);
	run_until(N(0), FORMING_PROMISED);
	N(2)->is_paused = true;
	ok(!run_on() && world.created == 0, "every peer must promise");
	become_member(N(1), ++world.attempts);
	world.clusters[world.attempts].is_open = true;
	N(2)->is_paused = false;
	ok(run_on() && world.created == 0, "after init, the others join");

	begin_unsettled();
	is_int(N(0)->facts.record.stage, FORMING_STARTED,
	    "a cluster is not formed before it has settled");
	N(0)->is_up = false;
	ok(!run_on() && N(1)->facts.record.stage == FORMING_STARTED,
	    "a silent creator is not taken for lost");
	start(N(0));
	N(2)->is_paused = true;
	ok(!run_on() && !admits(N(0)), "clients wait for the last peer");
	N(2)->is_paused = false;
	ok(run_on() && world.created == 1, "a restart costs no attempt");
	lose_disk(0);
	lose_disk(1);
	ok(!run_on() && world.created == 1, "two rebuilt machines wait");
	N(2)->is_up = false;
	ok(!run_on() && world.created == 1, "also if the third is silent");
}

static void
test_giving_up(void)
{
	struct world_machine *old;

	begin_unsettled();
	old = N(0);
	memset(old->is_cut, true, sizeof(old->is_cut));
	rebuild(0);
	ok(run_on() && world.created == 2 && !admits(old),
	    "a creator that is cut off and rebuilt never admits clients");

	begin_unsettled();
	take_round(N(0));
	for (unsigned i = 0; i < world.count; i++)
		move(N(1));
	lose_disk(0);
	take_round(N(2));
	ok(run_on() && world.created == 1,
	    "the last answer of a lost creator still forms the cluster");

	world_begin(3);
	run_until(N(1), FORMING_STARTED);
	become_member(N(1), ++world.attempts);
	world.clusters[world.attempts].is_open = true;
	start(N(1));
	ok(run_on() && cluster_of(N(0)) == 2,
	    "a node that has joined another cluster by hand keeps it");

	begin_unsettled();
	N(1)->data = USERS_DATA;
	lose_disk(0);
	ok(!run_on() && N(1)->data == USERS_DATA && !N(1)->facts.has_state,
	    "data that the attempt did not make are left alone");
	ok(!forming_made_data(&(struct forming_record){ .makes_data = true },
	       &(struct forming_data){ .system_identifier = 7 }),
	    "so is an older database in the place of an interrupted initdb");
	ok(!forming_made_data(&(struct forming_record){ .system_identifier =
							    7 },
	       &(struct forming_data){ 0 }),
	    "and so are files that are no copy");

	begin_unsettled();
	N(0)->has_tables = true;
	lose_disk(1);
	ok(!run_on() && N(0)->data == 1 && N(2)->verdict.reason == FORMING_data,
	    "tables that were loaded early are kept, and the peers wait");
	ok(forming_may_delete(false, true),
	    "those of a first script that failed are deleted");
}

static void
test_one_loss(void)
{
	unsigned failed = 0;

	for (unsigned moment = 0; moment < 250; moment++)
		for (unsigned entry = 0; entry < 3; entry++) {
			world_begin(3);
			for (unsigned i = 0; i < moment; i++)
				move(N(i % 3));
			lose_disk(entry);
			failed += !run_on();
		}
	is_int(failed, 0, "the cluster forms whenever one disk is lost");
}

static unsigned
count_admitting(void)
{
	unsigned count = 0;

	for (unsigned i = 0; i < world.count; i++)
		count += admits(N(i));
	return count;
}

/* The first machines of the list die as soon as one of them admits clients. */
static void
test_loss_at_opening(unsigned count)
{
	world_begin(count);
	for (unsigned i = 0; i < 10000 && count_admitting() == 0; i++)
		move(N(i % count));
	ok(admits(N(0)), "the first of %u nodes opens the cluster", count);
	for (unsigned i = 0; i < count / 2; i++)
		N(i)->is_up = false;
	(void)run_on();
	ok(world.failure == NULL && count_admitting() > count - count / 2,
	    "... and the surviving majority admits clients too");
}

static void
test_opening(void)
{
	test_loss_at_opening(3);
	test_loss_at_opening(5);

	world_begin(3);
	for (unsigned i = 0; i < 10000 && !N(0)->facts.record.is_finished; i++)
		move(N(i % 3));
	N(1)->is_paused = N(2)->is_paused = true;
	ok(!run_on() && !admits(N(0)),
	    "no node opens the cluster before a majority knows that it may");
}

/* ---- random faults ---- */

static uint64_t random_state;

static unsigned
below(unsigned limit)
{
	random_state = random_state * UINT64_C(6364136223846793005) +
	    UINT64_C(1442695040888963407);
	if (limit == 0)
		abort();
	return (unsigned)(random_state >> 33) % limit;
}

static void
heal(struct world_machine *m)
{
	memset(m->is_cut, 0, sizeof(m->is_cut));
	m->is_paused = false;
	if (!m->is_up && m->entry < ENTRIES)
		start(m);
}

/* Returns 1 if an entry of the list now leads to another disk. */
static unsigned
cause_fault(bool may_lose)
{
	struct world_machine *m = &world.machines[below(world.machine_count)];
	const unsigned kind = below(may_lose ? 12 : 8);

	if (m->entry == ENTRIES)
		return 0;
	if (kind < 2)
		m->is_up = false;
	else if (kind < 4)
		m->is_paused = true;
	else if (kind < 7)
		m->is_cut[below(world.count)] = true;
	else if (kind == 7 && m->data == 0 && m->facts.major != 0 &&
	    below(8) == 0)
		m->data = USERS_DATA;
	else if (kind == 8)
		rebuild(m->entry);
	else if (kind == 9)
		list(m);
	else if (kind > 9)
		lose_disk(m->entry);
	return kind > 7;
}

/* Returns true if the peers are right to wait for the operator. */
static bool
needs_operator(unsigned losses)
{
	for (unsigned i = 0; i < world.count; i++) {
		const unsigned id = cluster_of(N(i));

		if (N(i)->data == USERS_DATA)
			return true;
		if (losses < 2 || id == 0 ||
		    (!admits(N(i)) &&
			N(i)->facts.record.stage != FORMING_FORMED))
			continue;
		if (!has_settled(id))
			return true;
		/* A machine has come back after all its peers were rebuilt. */
		for (unsigned k = 0; k < world.count; k++)
			if (cluster_of(N(k)) != id && cluster_of(N(k)) != 0 &&
			    (admits(N(k)) ||
				N(k)->facts.record.stage == FORMING_FORMED))
				return true;
	}
	return false;
}

static bool
run_seed(uint64_t seed)
{
	unsigned losses = 0, most_losses, calm, moves;

	random_state = seed;
	(void)below(2);
	world_begin(3 + below(3));
	most_losses = below(2) ? below(3) : below(MACHINES - ENTRIES);
	calm = 10 + below(150);
	moves = below(4000);
	for (unsigned i = 0; i < world.count; i++)
		N(i)->is_up = below(2);
	if (below(3) == 0)
		N(below(world.count))->facts.major = 0;
	for (unsigned i = 0; i < moves; i++) {
		if (below(calm) == 0)
			losses += cause_fault(losses < most_losses);
		if (below(20) == 0)
			heal(&world.machines[below(world.machine_count)]);
		move(&world.machines[below(world.machine_count)]);
	}
	for (unsigned i = 0; i < world.machine_count; i++)
		heal(&world.machines[i]);
	require(run_on() || needs_operator(losses),
	    "the cluster does not form");
	return world.failure == NULL;
}

static void
test_seeds(unsigned count, unsigned first)
{
	unsigned failed = 0, formed = 0, again = 0;

	for (unsigned seed = first; seed < first + count; seed++) {
		if (!run_seed(seed) && failed++ < 10)
			printf("# seed %u: %s\n", seed, world.failure);
		formed += is_formed();
		again += world.created > 1;
	}
	ok(failed == 0, "%u seeds: %u failed", count, failed);
	/* A seed also passes if it needs an operator, so most must not. */
	if (count >= 1000) {
		ok(formed > count / 4 * 3, "%u formed by themselves", formed);
		ok(again > count / 200, "%u had to begin again", again);
	}
}

int
main(int argc, char **argv)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_obstacles();
	test_forming();
	test_giving_up();
	test_one_loss();
	test_opening();
	test_seeds(argc > 1 ? number_of(argv[1]) : SEEDS,
	    argc > 2 ? number_of(argv[2]) : 1);
	return done_testing();
}
