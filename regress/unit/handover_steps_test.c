/*
 * handover_steps_test.c - the next step of a node that is observed, being
 * adopted or being handed back.
 */
#include <stdlib.h>

#include "core/handover_steps.h"
#include "core/state_member.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

enum {
	WATCHED = 1,
	MOVING = 2,
	APPLIED = 4,
	GUARDED = 8,
	LEASE = 16,
	FAILED = 32,
	AT_REST = 64,
	ALL = 127
};

static enum hand_step
step_of(unsigned kind, unsigned handover, unsigned is)
{
	const struct hand_facts facts = { .order = { .kind = (uint8_t)kind,
					      .handover = (uint8_t)handover },
		.watched = is & WATCHED,
		.moving = is & MOVING,
		.log_applied = is & APPLIED,
		.guarded = is & GUARDED,
		.may_write = is & LEASE,
		.failed = is & FAILED,
		.at_rest = is & AT_REST };
	const char *why;

	return hand_next(&facts, &why);
}

static const struct {
	unsigned kind, handover, is;
	enum hand_step step;
	const char *name;
} cases[] = {
	{ ORDER_FOLLOW, HANDOVER_NONE, GUARDED, HAND_PASS, "one of ours" },
	{ ORDER_WATCH, HANDOVER_NONE, WATCHED | APPLIED, HAND_OBSERVE,
	    "one of theirs" },
	{ ORDER_LEAVE, HANDOVER_NONE, WATCHED | APPLIED, HAND_OBSERVE,
	    "... is not stopped when it is removed" },
	{ ORDER_PRIMARY, HANDOVER_TAKE, WATCHED | APPLIED, HAND_WAIT,
	    "a primary is not stopped without a lease" },
	{ ORDER_PRIMARY, HANDOVER_TAKE, WATCHED | APPLIED | LEASE, HAND_TAKE,
	    "... but with one" },
	{ ORDER_FOLLOW, HANDOVER_TAKE, WATCHED | MOVING | APPLIED, HAND_TAKE,
	    "an adoption goes on after a crash" },
	{ ORDER_FOLLOW, HANDOVER_TAKE, MOVING | APPLIED, HAND_PASS,
	    "with our files it starts like any" },
	{ ORDER_FOLLOW, HANDOVER_NONE, MOVING | APPLIED | GUARDED | AT_REST,
	    HAND_KEEP, "and is kept when that is agreed" },
	{ ORDER_PRIMARY, HANDOVER_TAKE, MOVING | APPLIED | FAILED, HAND_GIVE,
	    "one that fails goes back by itself" },
	{ ORDER_WATCH, HANDOVER_GIVE, APPLIED | GUARDED, HAND_STOP,
	    "the way back" },
	{ ORDER_WATCH, HANDOVER_GIVE, APPLIED, HAND_GIVE, "... and its end" },
	{ ORDER_WATCH, HANDOVER_GIVE, GUARDED, HAND_WAIT,
	    "... not by an order that may be over" },
};

/*
 * Returns true if any order changes the server while the facts in `must` hold
 * and those in `must_not` do not.
 */
static bool
touches(unsigned must, unsigned must_not, int only_kind)
{
	enum hand_step step;
	unsigned kind, handover, is;

	for (kind = 0; kind <= ORDER_WATCH; kind++)
		for (handover = 0; handover <= HANDOVER_GIVE; handover++)
			for (is = 0; is <= ALL; is++) {
				step = step_of(kind, handover,
				    (is | must) & ~must_not);
				if ((only_kind < 0 ||
					kind == (unsigned)only_kind) &&
				    step != HAND_OBSERVE && step != HAND_WAIT)
					return true;
			}
	return false;
}

int
main(void)
{
	size_t i;

#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		is_int(step_of(cases[i].kind, cases[i].handover, cases[i].is),
		    cases[i].step, cases[i].name);
	ok(!touches(WATCHED, APPLIED, -1),
	    "no old order touches a watched server");
	ok(!touches(WATCHED, MOVING, ORDER_WATCH),
	    "nor does the order to watch");
	return done_testing();
}
