/*
 * state_invariants.h - what no entry of the replicated log may break, at any format
 * level.
 */
#ifndef FAILOVERD_STATE_INVARIANTS_H
#define FAILOVERD_STATE_INVARIANTS_H

#include "core/state.h"

/*
 * Only builds for tests check, because all agents apply the same entry and would
 * stop together.  A mutant must be noticed by its scenario instead.
 */
#if FAILOVERD_STOP_POINTS && !defined(MUTANTS)
#define CHECKS_INVARIANTS true
#else
#define CHECKS_INVARIANTS false
#endif

/* The numbers of the state that never fall. */
struct state_counters {
	bool is_consistent; /* the state that they are from has no flaw */
	uint64_t values[9];
};

/* Returns the name of the first invariant that the state breaks, or NULL. */
const char *state_broken_invariant(const struct state *state);
struct state_counters state_counters_of(const struct state *state);
/*
 * Aborts if an entry has broken a consistent state.  Nothing is promised for a
 * state that a test has made up.
 */
void state_assert_invariants(const struct state *state,
    const struct state_counters *before);

/* The part of the invariants that the decoder demands of a stored state. */
bool state_is_sound(const struct state *state);

#endif
