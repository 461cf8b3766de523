/*
 * scenario_remedy.c - servers that do not do their job for an unknown cause get
 * one remedy after the other, and no more than they need.
 */
#include "scenario.h"

#include <string.h>

#include "core/login_check.h"
#include "core/remedy.h"

/* The simulated clone_timeout is 8 s, and all remedies take less than twice that. */
#define ALL_MS INT64_C(30000)

static struct node *patient;
static uint64_t life;
static uint32_t incarnation;

static uint32_t
ordered(enum remedy remedy)
{
	char words[64];
	uint32_t count = 0;

	snprintf(words, sizeof(words), ", and is to be %s",
	    remedy_rows[remedy].words);
	for (uint32_t i = 0; i < EVENTS_MAX; i++)
		count += strstr(sim.truth->events[i].text, words) != NULL;
	return count;
}

static void
choose(struct node *node)
{
	run_ms(3000);
	patient = node;
	life = node->pg.life;
	incarnation = member_of_node(node)->incarnation;
}

static bool
is_cloned(void)
{
	return member_of_node(patient)->incarnation != incarnation;
}

static bool
is_restarted(void)
{
	return patient->pg.life != life;
}

static void
expect_commits(void)
{
	const uint64_t acks = sim.counts.acks;

	run_ms(1000);
	expect(sim.counts.acks > acks, "commits are acknowledged");
}

/* The fault lies one level deeper at each point; at the last, nothing helps. */
static void
in_order_at(uint32_t point)
{
	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	choose(spare_standby());
	patient->pg.receiver_stands = point == 0;
	patient->pg.replay_stands = point == 1;
	patient->pgdisk.replay_stands = point == 2;
	patient->replay_stands = point == 3;
	if (point > 0)
		until(is_restarted, ALL_MS, "a restart");
	/* Neither a new agent nor a new coordinator begins anew. */
	run_ms(1500);
	node_kill_agent(patient);
	node_start_agent(patient);
	run_ms(1500);
	coordinate_from(patient);
	run_ms(3 * ALL_MS);
	expect(ordered(REMEDY_RECONNECT) == 1, "it is reconnected once");
	expect(ordered(REMEDY_RESTART) == (point >= 1) &&
		is_restarted() == (point >= 1),
	    "restarted once if that has not helped");
	expect(ordered(REMEDY_CLONE) == (point >= 2) &&
		is_cloned() == (point >= 2),
	    "and cloned once if that has not either");
	expect(epoch_now() == 1, "the primary stays");
	patient->replay_stands = false;
	pg_set_replay(patient, false, 0);
	end_well();
}

void
scenario_remedies_in_order(void)
{
	sweep(4, in_order_at);
}

/* No standby replays, and none comes back.  They all acknowledge at first. */
void
scenario_remedy_takes_turns(void)
{
	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	run_ms(3000);
	standby(0)->replay_stands = standby(1)->replay_stands = true;
	for (int ms = 0; ms < ALL_MS; ms += 1000)
		expect_commits();
	for (uint32_t i = 0; i < 2; i++) {
		standby(i)->replay_stands = false;
		pg_set_replay(standby(i), false, 0);
	}
	end_well();
}

/* The only standby does not replay, but it acknowledges. */
void
scenario_remedy_keeps_writes(void)
{
	world_with(3, 1, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	choose(standby(0));
	patient->pg.replay_stands = true;
	run_ms(ALL_MS);
	expect(!is_restarted() && !is_cloned(), "it keeps running");
	expect_commits();
	kill_postgres(patient);
	end_well();
}

/* Replay is paused, the link cut, failover paused, or the primary unhealthy. */
static void
not_its_fault_at(uint32_t point)
{
	struct command pause = { .type = CMD_PAUSE };

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	coordinate_from(standby(1));
	choose(standby(0));
	if (point == 0)
		pg_set_replay(patient, true, 0);
	else if (point == 1)
		cut_link(patient, primary());
	else if (point == 3) {
		primary()->refuses_logins = true;
		standby(0)->refuses_logins = standby(1)->refuses_logins = true;
		run_ms(2 * (int64_t)LOGIN_LASTING_MS);
		patient->pg.replay_stands = true;
	} else {
		pause.u.paused_until_us = INT64_MAX;
		propose(&pause);
		patient->pg.replay_stands = true;
	}
	run_ms(ALL_MS);
	expect(!is_restarted() && !is_cloned(), "it is left alone");
	pg_set_replay(patient, false, 0);
	pause.u.paused_until_us = 0;
	propose(&pause);
	net_heal();
	primary()->refuses_logins = false;
	standby(0)->refuses_logins = standby(1)->refuses_logins = false;
	run_ms(ALL_MS);
	expect(is_restarted() == (point >= 2) && !is_cloned(),
	    "and afterwards gets only what it needs");
	end_well();
}

void
scenario_remedy_not_its_fault(void)
{
	sweep(4, not_its_fault_at);
}

static void
shutdown_at(uint32_t point)
{
	world(point == 0 ? 1 : 3,
	    point == 1 ? DURABILITY_ASYNC : DURABILITY_PREFERRED,
	    FAILOVER_WAIT_SEAL);
	for (int round = 0; round < 3; round++) {
		choose(primary());
		patient->pg.shuts_down = true;
		until(is_restarted, 5000, "the shutdown is completed");
		run_ms(3000);
		expect(primary() == patient && epoch_now() == 1,
		    "the primary is back");
		expect_commits();
	}
	end_well();
}

void
scenario_remedy_for_shutdown(void)
{
	sweep(3, shutdown_at);
}

/* The fault is in the primary's host, or in every host. */
static void
commits_at(uint32_t point)
{
	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	choose(primary());
	patient->commits_fail = true;
	standby(0)->commits_fail = standby(1)->commits_fail = point == 1;
	run_ms(2 * ALL_MS);
	expect(epoch_now() == 2, "the primary is replaced once");
	if (point == 0)
		expect_commits();
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->commits_fail = false;
	end_well();
}

void
scenario_remedy_for_commits(void)
{
	sweep(2, commits_at);
}
