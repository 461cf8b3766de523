/*
 * check_raft.c - consensus: one leader a term, matching logs, equal states,
 * nothing committed ever lost, one coordinator that may decide.
 */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

#define TERMS_MAX	8192
#define ENTRIES_MAX	65536
#define SLOTS		(1u << 15)
#define LIVES		GENERATIONS_MAX

struct committed {
	uint64_t term, hash, state;
};

struct life {			/* of a generation */
	uint32_t leaders[TERMS_MAX];	/* by term */
	struct committed *committed;	/* by index */
	uint64_t committed_count;
};

static struct {
	struct life lives[LIVES];
	uint64_t begun;			/* generations seen in this run */
	/* what stands at (index, term) in anybody's log */
	struct { uint64_t run, index, term, hash; } *slots;
	/* by node and term: who voted, by member number, and for whom */
	struct { uint16_t voter, vote; } votes[NODES_MAX][TERMS_MAX];
	uint64_t newest_term;
	uint64_t run;
} seen;

static void
begin_life(struct life *life)
{
	if (life->committed == NULL) {
		life->committed = calloc(ENTRIES_MAX,
		    sizeof(*life->committed));
		if (life->committed == NULL)
			abort();
	}
	memset(life->leaders, 0, sizeof(life->leaders));
	memset(life->committed, 0, (life->committed_count + 1) *
	    sizeof(*life->committed));
	life->committed_count = 0;
}

static struct life *
life_of(const struct node *node)
{
	uint64_t generation = node_generation(node);

	if (generation > LIVES) {
		sim_fail("raft", "more than %d generations", LIVES);
		generation = LIVES;
	}
	while (seen.begun < generation)
		begin_life(&seen.lives[seen.begun++]);
	return &seen.lives[generation > 0 ? generation - 1 : 0];
}

void
check_reset(void)
{
	uint32_t i;

	if (seen.slots == NULL &&
	    (seen.slots = calloc(SLOTS, sizeof(*seen.slots))) == NULL)
		abort();
	seen.begun = 0;
	for (i = 0; i < NODES_MAX; i++)
		memset(seen.votes[i], 0, (seen.newest_term + 1) *
		    sizeof(seen.votes[i][0]));
	seen.newest_term = 0;
	seen.run++;
	check_data_reset();
	check_member_reset();
}

void
check_history_lost(const struct state *earlier, struct node *remaining)
{
	free(sim.commits);
	sim.commit_count = 0;
	check_reset();
	*sim.truth = *earlier;
	if (remaining != NULL)
		remaining->lost_id = remaining->id;
}

void
check_leader(const struct node *node)
{
	uint64_t term = node_raft(node)->term;
	uint32_t *leaders = life_of(node)->leaders;

	if (term >= TERMS_MAX)
		return;
	if (leaders[term] != 0 && leaders[term] != node->id)
		sim_fail("raft", "n%u and n%u both lead term %llu",
		    leaders[term], node->id, (unsigned long long)term);
	leaders[term] = node->id;
}

/* One vote a term, whatever happened to the disk that it was stored on. */
static void
check_vote(const struct node *node)
{
	const struct raft *raft = node_raft(node);
	uint16_t *voter, *vote;

	if (raft->voted_for == RAFT_NOBODY || raft->term >= TERMS_MAX ||
	    node_generation(node) != 1)
		return;
	if (raft->term > seen.newest_term)
		seen.newest_term = raft->term;
	voter = &seen.votes[node->index][raft->term].voter;
	vote = &seen.votes[node->index][raft->term].vote;
	if (*voter == raft->self && *vote != raft->voted_for)
		sim_fail("raft", "n%u votes for member %u in term %llu, in "
		    "which it voted for %u", node->index + 1,
		    raft->voted_for, (unsigned long long)raft->term, *vote);
	*voter = (uint16_t)raft->self;
	*vote = (uint16_t)raft->voted_for;
}

static uint64_t
hash_entry(const struct raft_entry *entry)
{
	return sim_hash(entry->data, entry->len) * 31 + entry->type;
}

static void
check_match(const struct node *node, uint64_t index,
    const struct raft_entry *entry)
{
	uint64_t hash = hash_entry(entry);
	/* Two lives of a cluster count their terms apart. */
	uint64_t life = seen.run * LIVES + node_generation(node) - 1;
	uint64_t slot = (index * 0x9e3779b97f4a7c15u + entry->term) *
	    0xbf58476d1ce4e5b9u >> 49;
	uint32_t tries;

	for (tries = 0; tries < 64; tries++, slot = (slot + 1) % SLOTS) {
		if (seen.slots[slot].run / LIVES != life / LIVES) {
			seen.slots[slot].run = life;
			seen.slots[slot].index = index;
			seen.slots[slot].term = entry->term;
			seen.slots[slot].hash = hash;
			return;
		}
		if (seen.slots[slot].run != life ||
		    seen.slots[slot].index != index ||
		    seen.slots[slot].term != entry->term)
			continue;
		if (seen.slots[slot].hash != hash)
			sim_fail("raft", "n%u has another entry %llu of "
			    "term %llu than others", node->id,
			    (unsigned long long)index,
			    (unsigned long long)entry->term);
		return;
	}
}

void
check_entries(struct node *node)
{
	const struct raft *raft = node_raft(node);
	uint64_t index, last = raft_last_index(raft);

	if (node->original != NULL || raft->self == node->lost_id)
		return;
	check_vote(node);
	index = raft->snapshot_index + 1;
	if (last > index + 20)
		index = last - 20;
	for (; index <= last; index++)
		check_match(node, index, raft_entry_at(raft, index));
}

static uint64_t
hash_state(const struct state *state)
{
	static uint8_t memory[SNAPSHOT_MAX];
	struct buf buf;
	uint64_t hash = 7, word;
	size_t i;

	buf_init(&buf, memory, sizeof(memory));
	state_encode(state, &buf);
	if (buf.failed)
		sim_fail("state", "a state does not fit in a snapshot");
	for (i = 0; i + 8 <= buf.len; i += 8) {
		memcpy(&word, memory + i, 8);
		hash = (hash ^ word) * 0x9e3779b97f4a7c15u;
		hash ^= hash >> 29;
	}
	return hash;
}

void
check_applied(struct node *node, const struct raft_entry *entry,
    uint64_t index)
{
	struct life *life = life_of(node);
	struct committed *c;
	bool first;

	if (index >= ENTRIES_MAX)
		return;
	c = &life->committed[index];
	first = c->term == 0;
	if (first) {
		c->term = entry->term;
		c->hash = hash_entry(entry);
		if (index > life->committed_count)
			life->committed_count = index;
	} else if (c->term != entry->term || c->hash != hash_entry(entry)) {
		sim_fail("raft", "n%u applies another entry %llu (term %llu) "
		    "than was applied before (term %llu)", node->id,
		    (unsigned long long)index,
		    (unsigned long long)entry->term,
		    (unsigned long long)c->term);
		return;
	}
	/* The state is large: every eighth is compared. */
	if (index % 8 == 0) {
		uint64_t hash = hash_state(node->state);

		if (c->state == 0)
			c->state = hash;
		else if (c->state != hash)
			sim_fail("state", "the state of n%u at entry %llu "
			    "differs", node->id, (unsigned long long)index);
	}
	if (first && entry->type == RAFT_ENTRY_CONFIG)
		check_config(node, entry, index);
	if (index > check_truth_of(node)->applied)
		check_truth(node);
}

void
check_decides(const struct node *node)
{
	uint32_t i;

	if (sim.clocks_lie)
		return;
	for (i = 0; i < sim.node_count; i++) {
		const struct node *other = sim.nodes[i];

		if (other != node && other->agent_up &&
		    node_generation(other) == node_generation(node) &&
		    consensus_may_decide(other))
			sim_fail("raft", "n%u decides in term %llu while n%u "
			    "may in term %llu", node->id,
			    (unsigned long long)node_raft(node)->term,
			    other->id,
			    (unsigned long long)node_raft(other)->term);
	}
}
