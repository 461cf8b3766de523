/*
 * caller_rule.h - tells a member from a copy of the member's machine.
 *
 * A copy has the member's key, member ID and state.  What it lacks is the
 * member's address, so the agent that answers at that address is the member.  An
 * agent that only calls is believed if it calls from the usual host, or if it
 * announces a new address and the old one has fallen silent.  Pure.
 */
#ifndef FAILOVERD_CALLER_RULE_H
#define FAILOVERD_CALLER_RULE_H

#include <stdint.h>

/* An agent's last frames may arrive this long after its successor's first call. */
#define CALLER_OVERLAP_MS 300
/* A link that is silent for this long is closed, and the address is tried. */
#define CALLER_PING_MS 2000
/* Within this time an agent at the member's address would have answered. */
#define CALLER_CHECK_MS 4000

/* The facts about an agent process that calls for a member and has no link yet. */
struct caller_facts {
	bool from_usual_host;
	/* it advertises another address than the replicated state has */
	bool has_new_address;
	bool was_copy;	    /* an earlier call got CALLER_COPY */
	int64_t calling_ms; /* since its first call */

	/* The remaining facts are about the agent that was admitted before. */
	bool is_linked;
	bool link_has_other_address; /* than the replicated state has */
	int64_t link_age_ms;
	int64_t silence_ms; /* since its last frame; INT64_MAX = none */
	uint32_t lease_ms;  /* the longest lease that it may hold */
};

enum caller_verdict {
	CALLER_ADMIT,
	CALLER_WAIT,	   /* refuse it for now */
	CALLER_CLOSE_LINK, /* the same, and close the existing link */
	CALLER_COPY	   /* refuse it for as long as it runs */
};

enum caller_verdict caller_judge(const struct caller_facts *facts);

#endif
