/*
 * refusal.c - handles a primary that does not apply a new
 * synchronous_standby_names.
 *
 * The workaround disconnects every client, so it is used only when a commit is
 * stuck, and at most once in AGAIN_MS.
 */
#include "core/refusal.h"

#include "core/mutant.h"

#define PATIENCE_MS 500 /* time allowed for a reload */
#define ASK_MS	    200
/*
 * A commit that waits this long is stuck; a connected standby would answer
 * sooner.
 */
#define STUCK_MS 1000
#define AGAIN_MS 10000

bool
refusal_is_due(struct refusal *refusal, uint64_t version, monotime_t now)
{
	if (refusal->version != version) {
		refusal->version = version;
		/*
		 * A server that rejected the last synchronous_standby_names
		 * will reject the new value too.
		 */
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
		!RULE_OFF("refusal-stuck")) ||
	    (!monotime_is_never(refusal->tried) &&
		monotime_diff_ms(now, refusal->tried) < AGAIN_MS) ||
	    RULE_OFF("refusal-round"))
		return REFUSAL_WAIT;
	refusal->tried = now;
	return REFUSAL_WORK_AROUND;
}
