/*
 * refusal.c - a synchronous list that the primary does not take.
 *
 * The way round costs every client its session, so it is gone only for a
 * commit that has waited in vain, and not again and again.
 */
#include "core/refusal.h"

#include "core/mutant.h"

#define PATIENCE_MS	500	/* a reload takes a moment */
#define ASK_MS		200
#define STUCK_MS	1000	/* no standby that is there takes so long */
#define AGAIN_MS	10000

bool
refusal_is_due(struct refusal *refusal, uint64_t version, monotime_t now)
{
	if (refusal->version != version) {
		refusal->version = version;
		/* Known to refuse: that goes for this list as well. */
		if (!refusal->refused)
			refusal->since = now;
	}
	if (monotime_diff_ms(now, refusal->since) < PATIENCE_MS ||
	    monotime_diff_ms(now, refusal->asked) < ASK_MS)
		return false;
	refusal->asked = now;
	return true;
}

enum refusal_verdict
refusal_judge(struct refusal *refusal, const struct refusal_answer *answer,
    monotime_t now)
{
	refusal->refused = answer->refused;
	if (!answer->refused) {
		refusal->waiter = 0;
		refusal->since = now;
		return answer->shown ? REFUSAL_WAIT : REFUSAL_OVER;
	}
	if (answer->waiter != refusal->waiter) {
		refusal->waiter = answer->waiter;
		refusal->waits = now;
	}
	if (refusal->waiter == 0 || !answer->enough ||
	    (monotime_diff_ms(now, refusal->waits) < STUCK_MS &&
	    !RULE_OFF("refusal-stuck")) || (!monotime_is_never(refusal->tried) &&
	    monotime_diff_ms(now, refusal->tried) < AGAIN_MS) ||
	    RULE_OFF("refusal-round"))
		return REFUSAL_WAIT;
	refusal->tried = now;
	return REFUSAL_GO_ROUND;
}
