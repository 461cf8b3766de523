/*
 * unmanaged_postgres.c - what becomes of a PostgreSQL that this agent has under no guard.
 *
 * Must never have one killed that a guard answers for, nor one of a host that
 * is no member.
 */
#include "core/unmanaged_postgres.h"

#include "core/mutant.h"
#include "core/order.h"

bool
stray_is_ours(const struct stray_facts *f)
{
	return !f->guarded && !f->busy && f->order != ORDER_NOTHING &&
	    f->order != ORDER_CLONE && f->order != ORDER_LEAVE &&
	    f->order != ORDER_WATCH;
}

enum stray
stray_judge(const struct stray_facts *f)
{
	if (!f->at_work || !stray_is_ours(f))
		return STRAY_LEAVE;
	if (f->guard_answers)
		return STRAY_ATTACH;
	/* A guard that stands still is asked again; it fences. */
	return f->guard_absent && !RULE_OFF("stray-killed") ? STRAY_KILL :
	    STRAY_LEAVE;
}
