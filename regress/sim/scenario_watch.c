/*
 * scenario_watch.c - a cluster managed by another tool is observed, adopted and
 * handed back.
 */
#include "scenario.h"

#include <string.h>

#include "core/handover.h"
#include "model_handover.h"

static struct node *subject;
static uint64_t lives[NODES_MAX];

static const struct member *
member(const struct node *node)
{
	return state_member(sim.truth, node->id);
}

static bool
is_at_rest(void)
{
	return state_handed_over(sim.truth) == NULL && pg_answers(subject);
}

static bool
is_moving(void)
{
	return member(subject)->handover != HANDOVER_NONE;
}
static bool
is_watched(void)
{
	return member(subject)->phase == MEMBER_WATCHED;
}
static bool
is_theirs(void)
{
	return is_watched() && is_at_rest();
}
static bool
is_ours(void)
{
	return !is_watched() && is_at_rest();
}
static bool
is_missed(void)
{
	return state_open_outage(sim.truth) != NULL;
}
static bool
is_seen(void)
{
	return !is_missed() && primary() == subject;
}
static bool
has_moved_on(void)
{
	return primary() != subject && is_serving();
}

/*
 * Orders an adoption or a hand-back as an operator.  Returns false if refused.
 */
static bool
order(struct node *node, bool take)
{
	struct decide_input input;
	struct hindrance hindrance;
	struct command c;

	subject = node;
	if (coordinator() == NULL)
		return false;
	coordinator_input(&coordinator()->agent->coordinator, &input);
	if (!(take ? handover_may_take(&input,
			 state_member(input.state, node->id), false, &c,
			 &hindrance) :
		     handover_may_give(&input,
			 state_member(input.state, node->id), false, &c,
			 &hindrance)))
		return false;
	propose(&c);
	return true;
}

/* Repeats the order until it is committed, as failoverctl does. */
static void
insist(struct node *node, bool take)
{
	int tries;

	subject = node;
	for (tries = 0;
	     tries < 400 && !sim.failed && !is_moving() && is_watched() == take;
	     tries++) {
		(void)order(node, take);
		run_ms(25);
	}
}

static void
hand_over(struct node *node, bool take)
{
	insist(node, take);
	until(take ? is_ours : is_theirs, 30000,
	    take ? "it is adopted" : "it is given back");
}

static void
note_lives(void)
{
	uint32_t i;

	for (i = 0; i < sim.node_count; i++)
		lives[i] = sim.nodes[i]->pg.life;
}

static void
expect_untouched(const struct node *node)
{
	expect(node->pg.life == lives[node->index] && node->pg.plain,
	    "its server is the one that it was");
}

static void
allow_watching(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	run_ms(200);
}

static void
watched_world(void)
{
	allow_watching();
	hand_over(standby(0), false);
	hand_over(standby(1), false);
	hand_over(primary(), false);
	run_ms(7000);
	note_lives();
}

static void
adopt_all(void)
{
	hand_over(primary(), true);
	hand_over(standby(0), true);
	hand_over(standby(1), true);
}

/* Ends a scenario with a failover, which must lose no acknowledged commit. */
static void
end_with_failover(void)
{
	until(is_settled, 30000, "a cluster like any other");
	run_ms(3000);
	subject = primary();
	node_crash_host(subject);
	until(has_moved_on, 15000, "a failover of ours");
	end_well();
}

/* The agents are restarted, and replay orders that are long obsolete. */
void
scenario_watch_agents_die(void)
{
	uint32_t i;

	watched_world();
	for (i = 0; i < sim.node_count; i++) {
		node_kill_agent(sim.nodes[i]);
		run_ms(4000);
		node_start_agent(sim.nodes[i]);
		run_ms(3000);
	}
	for (i = 0; i < sim.node_count; i++)
		expect_untouched(sim.nodes[i]);
	expect(sim.truth->watch.count == 0, "an agent is not its server");
	adopt_all();
	end_with_failover();
}

void
scenario_watch_their_failover(void)
{
	const struct outage *outage = &sim.truth->watch.outages[0];
	struct node *old;

	watched_world();
	old = primary();
	subject = standby(1);
	node_crash_host(old);
	until(is_missed, 5000, "the primary is missed");
	run_ms(20000);
	expect_untouched(standby(0));
	expect(subject->pg.run == PG_RECOVERY, "nobody is promoted by us");
	pg_promote(subject, epoch_now());
	until(is_seen, 3000, "their choice is seen");
	expect(sim.truth->watch.count == 1 && outage->gone_ms > 20000 &&
		outage->gone_ms < 26000 && outage->would[0] != '\0',
	    "one line");
	expect(!order(subject, true),
	    "nothing is adopted while a node is unheard");
	node_boot_host(old);
	model_start_plain(old);
	run_ms(5000);
	expect(old->pg.run == PG_OPEN && primary() == subject,
	    "the old one is back, read-write, and not taken for the primary");
	expect(!order(subject, true),
	    "nor beside a second one that is read-write");
}

void
scenario_take_beside_manager(void)
{
	watched_world();
	model_host(standby(1))->manager_runs = true;
	run_ms(1500);
	expect(!order(primary(), true), "not while a manager runs anywhere");
	model_host(standby(1))->manager_runs = false;
	run_ms(1500);
	node_kill_agent(standby(1));
	run_ms(3000);
	expect(!order(primary(), true),
	    "nor while one may, where nobody can look");
	node_start_agent(standby(1));
	run_ms(3000);
	expect(!order(standby(0), true), "no standby before its primary");
	adopt_all();
	end_well();
}

static bool
knows_order(void)
{
	return state_handed_over(subject->state) != NULL;
}

/* Adoption must not stop the primary without a majority to start it again. */
void
scenario_take_without_majority(void)
{
	watched_world();
	expect(order(primary(), true), "it is ordered");
	until(knows_order, 1000, "it has the order");
	isolate(subject, true);
	run_ms(5000);
	expect_untouched(subject);
	isolate(subject, false);
	until(is_ours, 20000, "it is adopted when it is back");
	adopt_all();
	end_well();
}

/* The old manager promotes another node while the primary is being adopted. */
void
scenario_take_meets_rival(void)
{
	struct node *rival;

	watched_world();
	rival = standby(0);
	coordinate_from(rival);
	expect(order(primary(), true), "it is ordered");
	isolate(subject, true);
	until(is_moving, 1000, "and agreed");
	pg_promote(rival, epoch_now());
	run_ms(3000);
	isolate(subject, false);
	run_ms(10000);
	expect(is_watched() &&
		strstr(sim.truth->watch.outcome, "is read-write") != NULL,
	    "the adoption is taken back");
}

static void
strike(uint32_t point)
{
	struct node *victim = point % 3 == 0 && coordinator() != NULL ?
	    coordinator() :
	    subject;

	run_ms((int64_t)point * 17);
	if (point % 3 == 2 && victim != primary())
		node_crash_host(victim);
	else
		node_kill_agent(victim);
	run_ms(300);
	node_boot_host(victim);
	node_start_agent(victim);
	/* A systemd unit or an administrator would start this server. */
	if (victim->pg.run == PG_OFF && model_host(victim)->given &&
	    !model_host(victim)->moving_marker)
		model_start_plain(victim);
}

static void
taken_at(uint32_t point)
{
	watched_world();
	if (point % 2 == 1)
		hand_over(primary(), true);
	insist(point % 2 == 1 ? standby(0) : primary(), true);
	strike(point);
	until(is_at_rest, 30000, "a server runs there");
	adopt_all();
	end_with_failover();
}

void
scenario_take_interrupted(void)
{
	sweep(36, taken_at);
}

static bool
is_counted_on(const struct node *node)
{
	return cover_has(state_cover(sim.truth), node->id,
	    member(node)->incarnation);
}

static void
given_at(uint32_t point)
{
	allow_watching();
	expect(!order(primary(), false), "the primary does not go first");
	node_freeze_agent(primary(), 200 * MS);
	insist(standby(0), false);
	until(is_watched, 10000, "a standby goes");
	expect(!is_counted_on(subject), "when no commit rests on it");
	if (point % 2 == 0) {
		until(is_theirs, 10000, "it is given back");
		hand_over(standby(1), false);
		insist(primary(), false);
	}
	strike(point);
	until(is_theirs, 30000, "it is given back");
	run_ms(7000);
	adopt_all();
	end_with_failover();
}

void
scenario_give_interrupted(void)
{
	sweep(24, given_at);
}
