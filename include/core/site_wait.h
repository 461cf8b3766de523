/*
 * site_wait.h - a site does not resume alone.  Pure.
 *
 * While a site is off, an operator may run force-quorum in another one.  If the
 * site has the majority, and gets its power back before its link, it would start
 * a second primary.  So an agent that has just started, or has had no coordinator
 * for two leases, starts and promotes no primary until it has heard from another
 * site, or from a member that need not wait.
 */
#ifndef FAILOVERD_SITE_WAIT_H
#define FAILOVERD_SITE_WAIT_H

#include "core/monotime.h"
#include "core/state.h"

/* The value of site_wait_age_ms() for an agent that has to wait. */
#define SITE_WAITING UINT32_MAX

/* Volatile; all zero when the agent starts. */
struct site_wait {
	/* Until this time, the site is not known to have been given up. */
	monotime_t confirmed;
};

/* Returns true if another site has a node that could be forced. */
bool site_wait_applies(const struct state *state, uint32_t self_id);
bool site_wait_holds(const struct site_wait *wait, const struct state *state,
    uint32_t self_id, monotime_t now);
/* Returns the age of the last confirmation, or SITE_WAITING. */
uint32_t site_wait_age_ms(const struct site_wait *wait,
    const struct state *state, monotime_t now);

/* Ends the wait, for example because this node runs the primary. */
void site_wait_confirm(struct site_wait *wait, monotime_t at);
/* A coordinator was heard.  That puts off a wait, but does not end one. */
void site_wait_hear_coordinator(struct site_wait *wait,
    const struct state *state, monotime_t now);

/* The answer of another member to a question of this agent. */
struct site_answer {
	uint32_t member_id;
	monotime_t asked_at;
	uint32_t age_ms; /* that member's site_wait_age_ms() */
};
void site_wait_take_answer(struct site_wait *wait, const struct state *state,
    uint32_t self_id, const struct site_answer *answer);

/*
 * Returns how long a site must have been silent before force-quorum may give it
 * up.  By then the site either still runs with a majority, or waits.
 */
int64_t site_wait_silence_ms(const struct state *state);

#endif
