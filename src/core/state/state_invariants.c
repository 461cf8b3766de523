/*
 * state_invariants.c - checks the replicated state after each entry.
 */
#include "state_invariants.h"

#include <assert.h>

#include "core/texts.h"

/* A cover counts a member's WAL by its incarnation, and people go by its name. */
static bool
members_differ(const struct state *state)
{
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->incarnation >= state->next_incarnation ||
		    state_member_named(state, member->name) != member)
			return false;
		for (uint32_t j = 0; j < i; j++)
			if (state->members[j].incarnation ==
			    member->incarnation)
				return false;
	}
	return true;
}

static bool
jobs_differ(const struct state *state)
{
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].id >= state->next_job_id ||
		    state_job(state, state->jobs[i].id) != &state->jobs[i])
			return false;
	return true;
}

/* A seal beyond the next epoch would let no failover begin. */
static bool
seal_is_in_reach(const struct state *state)
{
	return state->seal <= state_next_epoch(state);
}

/* Without a cover, any node could be promoted. */
static bool
newest_epoch_is_covered(const struct state *state)
{
	return state->reign_count == 0 || state_cover(state) != NULL;
}

static bool
covers_follow_epochs(const struct state *state)
{
	for (uint32_t i = 0; i < state->cover_count; i++)
		if (state_reign_of(state, state->covers[i].epoch) == NULL ||
		    (i > 0 &&
			state->covers[i].epoch <= state->covers[i - 1].epoch))
			return false;
	return true;
}

/* The primary must never be told to accept acknowledgments that no cover counts. */
static bool
cover_counts_standbys(const struct state *state)
{
	const struct cover *cover = state_cover(state);

	return cover == NULL || cover->k == 0 || state->seal > cover->epoch ||
	    cover_allows(cover, &state->sync);
}

#define INVARIANT_LIST(X)                                                      \
	X(state_is_sound)                                                      \
	X(members_differ)                                                      \
	X(jobs_differ)                                                         \
	X(seal_is_in_reach)                                                    \
	X(newest_epoch_is_covered)                                             \
	X(covers_follow_epochs)                                                \
	X(cover_counts_standbys)

const char *
state_broken_invariant(const struct state *state)
{
#define X(holds)                                                               \
	if (!holds(state))                                                     \
		return #holds;
	INVARIANT_LIST(X)
#undef X
	return NULL;
}

struct state_counters
state_counters_of(const struct state *state)
{
	const struct reign *reign = state_reign(state);

	return (struct state_counters){ state_broken_invariant(state) == NULL,
		{ state->level, state->generation, state->version, state->seal,
		    state->sync_version, state->next_member_id,
		    state->next_incarnation, state->next_job_id,
		    reign != NULL ? reign->epoch : 0 } };
}

void
state_assert_invariants(const struct state *state,
    const struct state_counters *before)
{
	const struct state_counters after = state_counters_of(state);

	if (!before->is_consistent)
		return;
	for (size_t i = 0; i < COUNT_OF(after.values); i++)
		assert(after.values[i] >= before->values[i]);
		/* The failed assertion names the invariant. */
#define X(holds) assert(after.is_consistent || holds(state));
	INVARIANT_LIST(X)
#undef X
}
