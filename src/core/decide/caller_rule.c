/*
 * caller_rule.c - decides whether a calling agent may take a member's place.
 *
 * Two agents must never act as one member at the same time: each would vote, seal
 * and hold the lease without knowing of the other.
 */
#include "core/caller_rule.h"

#include "core/lease.h"
#include "core/mutant.h"

static enum caller_verdict
judge_beside_link(const struct caller_facts *f)
{
	if (f->link_has_other_address && !f->has_new_address)
		return CALLER_CLOSE_LINK;
	if (f->silence_ms <= f->calling_ms - CALLER_OVERLAP_MS)
		return CALLER_COPY;
	return f->calling_ms >= CALLER_PING_MS &&
		f->link_age_ms >= CALLER_PING_MS ?
	    CALLER_CLOSE_LINK :
	    CALLER_WAIT;
}

enum caller_verdict
caller_judge(const struct caller_facts *f)
{
	if (f->was_copy)
		return CALLER_COPY;
	if (f->is_linked)
		return RULE_OFF("caller-beside-link") ? CALLER_ADMIT :
							judge_beside_link(f);
	if (f->from_usual_host || RULE_OFF("caller-elsewhere"))
		return CALLER_ADMIT;
	/* The agent at the old address may only be cut off, and hold the lease. */
	return f->has_new_address && f->calling_ms >= CALLER_CHECK_MS &&
		(f->silence_ms >= lease_voter_wait_ms(f->lease_ms) ||
		    RULE_OFF("caller-after-lease")) ?
	    CALLER_ADMIT :
	    CALLER_WAIT;
}
