/*
 * guard_rules.c - the guard's state machine.
 *
 * Decides what happens on every event.  Once the state is "killing" no event
 * leads anywhere but to "gone": a deadline that moves, a stop or a kill that
 * arrives later changes nothing.
 */
#include "core/mutant.h"
#include "guardrules.h"

#include <stddef.h>

#define S(name) GUARD_##name
#define E(name) GUARD_EV_##name
#define A(name) GUARD_DO_##name
#define R(name) GUARD_REASON_##name

static const struct guard_rule rules[] = {
/* state, event, action, next, reason, why */
{ S(STARTING), E(EXECUTED), A(ANNOUNCE), S(RUNNING), R(NONE),
    "PostgreSQL has been started" },
{ S(STARTING), E(STOP), A(INTERRUPT), S(STOPPING), R(NONE),
    "a fast shutdown was requested" },
{ S(STARTING), E(KILL), A(KILL), S(KILLING), R(ORDERED),
    "killing PostgreSQL was requested" },
{ S(STARTING), E(DEADLINE), A(FENCE), S(KILLING), R(DEADLINE),
    "the lease expired" },
{ S(STARTING), E(SIGNAL_GONE), A(KILL), S(KILLING), R(STANDBY_SIGNAL),
    "standby.signal was removed although this node has no lease to be the "
    "primary" },
{ S(STARTING), E(EXITED), A(CLEAR), S(KILLING), R(EXITED),
    "the postmaster exited on its own" },

{ S(RUNNING), E(STOP), A(INTERRUPT), S(STOPPING), R(NONE),
    "a fast shutdown was requested" },
{ S(RUNNING), E(KILL), A(KILL), S(KILLING), R(ORDERED),
    "killing PostgreSQL was requested" },
{ S(RUNNING), E(DEADLINE), A(FENCE), S(KILLING), R(DEADLINE),
    "the lease expired" },
{ S(RUNNING), E(SIGNAL_GONE), A(KILL), S(KILLING), R(STANDBY_SIGNAL),
    "standby.signal was removed although this node has no lease to be the "
    "primary" },
{ S(RUNNING), E(EXITED), A(CLEAR), S(KILLING), R(EXITED),
    "the postmaster exited on its own" },

{ S(STOPPING), E(EXECUTED), A(NOTHING), S(STOPPING), R(NONE),
    "a fast shutdown is under way" },
{ S(STOPPING), E(STOP), A(NOTHING), S(STOPPING), R(NONE),
    "a fast shutdown is under way" },
{ S(STOPPING), E(KILL), A(KILL), S(KILLING), R(ORDERED),
    "killing PostgreSQL was requested during the shutdown" },
{ S(STOPPING), E(DEADLINE), A(FENCE), S(KILLING), R(DEADLINE),
    "the lease expired during the shutdown" },
{ S(STOPPING), E(SIGNAL_GONE), A(KILL), S(KILLING), R(STANDBY_SIGNAL),
    "standby.signal was removed although this node has no lease to be the "
    "primary" },
{ S(STOPPING), E(EXITED), A(CLEAR), S(KILLING), R(STOPPED),
    "the requested fast shutdown is complete" },

{ S(KILLING), E(EXECUTED), A(NOTHING), S(KILLING), R(NONE),
    "PostgreSQL is already being killed" },
{ S(KILLING), E(STOP), A(NOTHING), S(KILLING), R(NONE),
    "PostgreSQL is already being killed" },
{ S(KILLING), E(KILL), A(NOTHING), S(KILLING), R(NONE),
    "PostgreSQL is already being killed" },
{ S(KILLING), E(DEADLINE), A(NOTHING), S(KILLING), R(NONE),
    "PostgreSQL is already being killed" },
{ S(KILLING), E(SIGNAL_GONE), A(NOTHING), S(KILLING), R(NONE),
    "PostgreSQL is already being killed" },
{ S(KILLING), E(EXITED), A(ANNOUNCE), S(KILLING), R(NONE),
    "the postmaster was killed" },
{ S(KILLING), E(NONE_LEFT), A(END), S(GONE), R(NONE),
    "no PostgreSQL process is left" },

{ S(GONE), E(STOP), A(NOTHING), S(GONE), R(NONE),
    "no PostgreSQL process is left" },
{ S(GONE), E(KILL), A(NOTHING), S(GONE), R(NONE),
    "no PostgreSQL process is left" },
};

const struct guard_rule *
guard_rule_find(unsigned state, unsigned event)
{
	size_t i;

	if (event == GUARD_EV_DEADLINE && RULE_OFF("guard-deadline"))
		return NULL;
	if (state == GUARD_KILLING && event == GUARD_EV_STOP &&
	    RULE_OFF("guard-finishes"))
		state = GUARD_RUNNING;
	for (i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
		if ((unsigned)rules[i].state == state &&
		    (unsigned)rules[i].event == event)
			return &rules[i];
	}
	return NULL;
}
