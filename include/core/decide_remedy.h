/*
 * decide_remedy.h - what the coordinator does next about a server that does not do
 * its job; see remedy.h.
 */
#ifndef FAILOVERD_DECIDE_REMEDY_H
#define FAILOVERD_DECIDE_REMEDY_H

#include "core/decide.h"
#include "core/remedy.h"

enum remedy_hold {
	HOLD_NONE,
	HOLD_EARLY, /* There is no trouble, or it is too young. */
	HOLD_TURN,  /* Something else comes first. */
	HOLD_EXCUSE,
	HOLD_WRITES, /* Commits that now succeed would wait. */
	HOLD_ASK,    /* reclone = ask */
	HOLD_TOP     /* No remedy is left. */
};

/* Finds the member's next remedy, and what holds it back. */
enum remedy_hold remedy_next(const struct decide_input *input,
    const struct member *member, enum remedy *next);
/*
 * Returns true if the primary fails its clients like the one that it has replaced,
 * which no longer does.  Another change of the primary would then not help either.
 */
bool remedy_fault_follows_primary(const struct decide_input *input);

#endif
