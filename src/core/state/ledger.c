/*
 * ledger.c - which epochs are remembered.
 *
 * Folds the ledger, deterministically, as part of state_apply().  Must never
 * forget an epoch that a held cover names.
 */
#include "ledger.h"

#include <assert.h>
#include <string.h>

#include "core/mutant.h"

/* COVERS_MAX covers name two each, every member leads one at last. */
_Static_assert(LEDGER_MAX > 3 + 2 * COVERS_MAX + MEMBERS_MAX,
    "the epoch history must always have an entry that can be merged");

static bool
cover_names(const struct state *state, uint64_t epoch)
{
	uint32_t i;

	for (i = 0; i < state->cover_count; i++)
		if (state->covers[i].epoch == epoch ||
		    state->covers[i].next_epoch == epoch)
			return true;
	return false;
}

/* A member was primary in reign `number` and in none since, as it is now. */
static bool
is_last_led(const struct state *state, uint32_t number)
{
	const struct reign *reign = &state->reigns[number];
	const struct member *member = state_member(state, reign->primary_id);
	uint32_t i;

	if (member == NULL ||
	    member->incarnation != reign->primary_incarnation)
		return false;
	for (i = number + 1; i < state->reign_count; i++)
		if (state->reigns[i].primary_id == reign->primary_id)
			return false;
	return true;
}

static bool
is_needed(const struct state *state, uint32_t number)
{
	const struct reign *newest = state_reign(state);
	const struct reign *reign = &state->reigns[number];

	return reign == newest || reign->epoch == newest->parent ||
	    reign == state_last_opened(state) ||
	    (cover_names(state, reign->epoch) &&
	    !RULE_OFF("ledger-of-covers")) || is_last_led(state, number);
}

/*
 * A node on the timeline of gone's parent has left the chain where gone
 * began, whichever epoch followed gone.
 */
static void
adopt_children(struct state *state, const struct reign *gone)
{
	struct reign *child;
	uint32_t i;

	if (gone->begin_lsn.value == 0)
		return;
	for (i = 0; i < state->reign_count; i++) {
		child = &state->reigns[i];
		if (child->parent != gone->epoch)
			continue;
		child->parent = gone->parent;
		if (child->begin_lsn.value > gone->begin_lsn.value) {
			child->begin_lsn = gone->begin_lsn;
			child->begin_moved = true;
		}
	}
}

void
ledger_fold(struct state *state)
{
	struct reign gone;
	uint32_t i;

	if (state->reign_count < LEDGER_MAX)
		return;
	for (i = 0; i < state->reign_count && is_needed(state, i); i++)
		;
	assert(i < state->reign_count);
	gone = state->reigns[i];
	memmove(&state->reigns[i], &state->reigns[i + 1],
	    (state->reign_count - 1 - i) * sizeof(state->reigns[0]));
	state->reign_count--;
	adopt_children(state, &gone);
}
