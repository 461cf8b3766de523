/*
 * forming_world.h - simulated machines that follow core/forming_rule.h.
 *
 * Each answer, each decision and each half of a step is one move, so that a fault
 * can come between any two.  The replicated log and PostgreSQL are not simulated:
 * a cluster is the set of machines that have joined it.
 */
#ifndef FAILOVERD_FORMING_WORLD_H
#define FAILOVERD_FORMING_WORLD_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/forming_rule.h"

#define ENTRIES	   5
#define MACHINES   24
#define ATTEMPTS   1024
#define USERS_DATA UINT64_MAX

struct world_machine {
	struct forming_facts facts, answers[ENTRIES];
	struct forming_verdict verdict;
	unsigned entry, moves, round, through;
	uint64_t data; /* the system identifier on its disk, or 0 */
	unsigned
	    listed_since; /* the first attempt since its entry leads to it */
	bool has_tables, is_up, is_paused, heard_settled, is_cut[ENTRIES];
};

struct world_cluster {
	struct world_machine *members[ENTRIES];
	bool is_open;
};

static struct {
	unsigned count, machine_count, attempts, created;
	struct world_machine machines[MACHINES], *listed[ENTRIES];
	struct world_cluster clusters[ATTEMPTS];
	uint64_t agents;
	bool holds_votes; /* no cluster settles */
	const char *failure;
} world;

static void
require(bool good, const char *failure)
{
	if (!good && world.failure == NULL)
		world.failure = failure;
}

static unsigned
number_of(const char *attempt)
{
	return (unsigned)strtoul(attempt, NULL, 10);
}

static unsigned
cluster_of(const struct world_machine *m)
{
	return m != NULL ? number_of(m->facts.cluster_id) : 0;
}

static bool
is_witness_of(const struct world_machine *m, unsigned attempt)
{
	return world.listed[m->entry] == m && m->listed_since <= attempt;
}

/* Returns true if all have joined, and a majority still has its state. */
static bool
has_settled(unsigned id)
{
	unsigned alive = 0;

	for (unsigned i = 0; i < world.count; i++) {
		const struct world_machine *m = world.clusters[id].members[i];

		if (m == NULL)
			return false;
		alive += cluster_of(m) == id && m->is_up;
	}
	return 2 * alive > world.count && !world.holds_votes;
}

static void
discard(struct world_machine *m)
{
	const unsigned id = number_of(m->facts.record.attempt);
	const struct forming_data data = { .system_identifier = m->data,
		.is_new = m->data == id };

	require(!world.clusters[id].is_open || !is_witness_of(m, id) ||
		!m->facts.has_state,
	    "a node gave up a cluster that is in use");
	if (forming_made_data(&m->facts.record, &data) &&
	    forming_may_delete(m->facts.has_state, m->has_tables)) {
		require(m->data != USERS_DATA, "the user's data were removed");
		m->data = 0;
	}
	m->facts.record = (struct forming_record){ 0 };
	m->facts.has_state = false;
	m->facts.cluster_id[0] = '\0';
}

/* Starts the agent, also after a crash. */
static void
start(struct world_machine *m)
{
	if (m->facts.record.stage == FORMING_CREATING ||
	    m->facts.record.stage == FORMING_DISCARDING)
		discard(m);
	m->facts.agent = ++world.agents;
	m->facts.is_listed = m->heard_settled = m->is_paused = false;
	m->is_up = true;
	m->moves = 0;
}

static void
list(struct world_machine *m)
{
	if (world.listed[m->entry] != m)
		m->listed_since = world.attempts + 1;
	world.listed[m->entry] = m;
}

/* The former machine goes on running, but nobody calls it any more. */
static struct world_machine *
rebuild(unsigned entry)
{
	struct world_machine *m = &world.machines[world.machine_count++];

	m->entry = entry;
	m->facts.major = world.listed[entry] != NULL ?
	    world.listed[entry]->facts.major :
	    17;
	snprintf(m->facts.node, sizeof(m->facts.node), "n%u", entry);
	list(m);
	start(m);
	return m;
}

static void
lose_disk(unsigned entry)
{
	struct world_machine *old = world.listed[entry];

	rebuild(entry);
	*old = (struct world_machine){ .entry = ENTRIES };
}

static void
world_begin(unsigned count)
{
	memset(&world, 0, sizeof(world));
	world.count = count;
	for (unsigned i = 0; i < count; i++)
		rebuild(i);
}

static void
become_member(struct world_machine *m, unsigned id)
{
	require(m->data == 0 || m->data == id, "data were overwritten");
	world.clusters[id].members[m->entry] = m;
	m->data = m->facts.major != 0 ? id : 0;
	m->facts.has_state = true;
	snprintf(m->facts.cluster_id, ATTEMPT_SIZE, "%u", id);
}

static bool
admits(const struct world_machine *m)
{
	return m->facts.has_state && m->facts.record.stage == FORMING_NONE;
}

static void
open_cluster(unsigned id)
{
	world.clusters[id].is_open = true;
	for (unsigned i = 0; i < world.count; i++) {
		const struct world_machine *m = world.listed[i];

		if (!is_witness_of(m, id))
			continue;
		require(cluster_of(m) == id, "a second cluster admits clients");
		require(m->facts.record.stage == FORMING_FORMED,
		    "clients were admitted before every peer had stored it");
	}
}

static void
join(struct world_machine *m)
{
	const struct world_machine *member = world.listed[m->through];
	const unsigned id = cluster_of(member);

	if (id != 0 && member->is_up && !m->is_cut[m->through] &&
	    m->data == 0 &&
	    (world.clusters[id].members[m->entry] == NULL ||
		(has_settled(id) && world.listed[m->entry] == m)))
		become_member(m, id);
}

/* Returns true when the last part is done, or the creation has failed. */
static bool
create(struct world_machine *m, unsigned part)
{
	struct forming_record *record = &m->facts.record;
	const unsigned id = number_of(record->attempt);

	if (part == 1 && m->data != 0)
		return true;
	if (part == 1) {
		record->makes_data = true;
		m->data = id;
		world.created++;
	} else if (part == 2) {
		record->system_identifier = id;
		become_member(m, id);
	} else
		record->stage = FORMING_STARTED;
	return part == 3;
}

static bool
take_step(struct world_machine *m, unsigned part)
{
	if (part == 0) {
		if (m->facts.has_state &&
		    m->verdict.record.stage == FORMING_NONE &&
		    !world.clusters[cluster_of(m)].is_open)
			open_cluster(cluster_of(m));
		m->facts.record = m->verdict.record;
		return m->verdict.step < FORMING_CREATE;
	}
	if (m->verdict.step == FORMING_CREATE)
		return create(m, part);
	if (m->verdict.step == FORMING_JOIN)
		join(m);
	else
		start(m);
	return true;
}

static struct forming_facts
facts_of(struct world_machine *m)
{
	m->facts.has_data = m->data != 0 && !m->facts.has_state &&
	    m->facts.record.stage != FORMING_CREATING;
	return m->facts;
}

static void
ask(struct world_machine *m, unsigned entry)
{
	struct world_machine *peer = world.listed[entry];

	memset(&m->answers[entry], 0, sizeof(m->answers[entry]));
	if (!peer->is_up || m->is_cut[entry])
		return;
	m->facts.is_listed |= peer == m;
	m->answers[entry] = facts_of(peer);
	m->heard_settled |= cluster_of(peer) == cluster_of(m) &&
	    has_settled(cluster_of(m));
}

static void
decide_step(struct world_machine *m)
{
	struct forming_input in = { .self = facts_of(m),
		.peers = m->answers,
		.count = world.count,
		.round = m->round++,
		.is_settled = m->heard_settled };

	snprintf(in.new_attempt, ATTEMPT_SIZE, "%u", world.attempts + 1);
	m->verdict = forming_decide(&in);
	m->heard_settled = false;
	if (m->verdict.step == FORMING_JOIN)
		m->through = (unsigned)(m->verdict.peer - m->answers);
	m->verdict.peer = NULL;
	world.attempts += number_of(m->verdict.record.attempt) > world.attempts;
	require(world.attempts < ATTEMPTS - 2, "attempts never end");
}

static void
move(struct world_machine *m)
{
	const unsigned at = m->moves;

	if (!m->is_up || m->is_paused || world.failure != NULL)
		return;
	m->moves++;
	if (at < world.count)
		ask(m, (at + m->round) % world.count);
	else if (at == world.count)
		decide_step(m);
	else if (take_step(m, at - world.count - 1))
		m->moves = 0;
}

static void
take_round(struct world_machine *m)
{
	do
		move(m);
	while (m->moves != 0 && m->is_up && !m->is_paused &&
	    world.failure == NULL);
}

static bool
is_formed(void)
{
	for (unsigned i = 0; i < world.count; i++)
		if (!admits(world.listed[i]) ||
		    cluster_of(world.listed[i]) != cluster_of(world.listed[0]))
			return false;
	return world.failure == NULL;
}

/* Returns true if all listed machines end up in one open cluster. */
static bool
run_on(void)
{
	for (unsigned round = 0; round < 60 && !is_formed(); round++)
		for (unsigned i = 0; i < world.machine_count; i++)
			take_round(&world.machines[i]);
	return is_formed();
}

#endif
