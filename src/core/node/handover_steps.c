/*
 * handover_steps.c - the step table of a node that is observed, being adopted
 * or being handed back.
 *
 * The first matching row applies.  An observed server must never be touched on
 * an order that may be obsolete, and a primary must never be stopped unless it
 * can be restarted at once.
 */
#include "core/handover_steps.h"

#include <stddef.h>

#include "core/mutant.h"
#include "core/state_member.h"

typedef const struct hand_facts F;

static bool
always(F *f)
{
	(void)f;
	return true;
}
static bool
to_watch(F *f)
{
	return f->order.kind == ORDER_WATCH;
}
static bool
taking(F *f)
{
	return f->order.handover == HANDOVER_TAKE;
}

/* Returns true if the cluster manages this server or is about to. */
static bool
to_manage(F *f)
{
	return f->order.kind == ORDER_PRIMARY ||
	    f->order.kind == ORDER_FOLLOW || f->order.kind == ORDER_SEAL;
}

static bool
managed(F *f)
{
	return !f->watched && !f->moving && !to_watch(f);
}

static bool
observed_unapplied(F *f)
{
	return f->watched && !f->log_applied && !RULE_OFF("watched-applied");
}

static bool
observed(F *f)
{
	return f->watched && !f->moving && (!to_manage(f) || f->failed);
}

static bool
unapplied(F *f)
{
	return !f->log_applied && to_watch(f);
}

static bool
to_give(F *f)
{
	return f->log_applied &&
	    (to_watch(f) || (f->failed && (taking(f) || f->watched)) ||
		(f->watched && !to_manage(f) && !taking(f)));
}

static bool
to_give_runs(F *f)
{
	return to_give(f) && f->guarded;
}

static bool
to_take_later(F *f)
{
	return f->watched &&
	    (!to_manage(f) ||
		(f->order.kind == ORDER_PRIMARY && !f->may_write &&
		    !RULE_OFF("taken-with-lease")));
}

static bool
to_take(F *f)
{
	return f->watched;
}

static bool
taken(F *f)
{
	return !taking(f) && f->log_applied && f->guarded && f->at_rest;
}

static const struct {
	bool (*holds)(F *f);
	enum hand_step step;
	const char *why;
} rows[] = {
	{ managed, HAND_PASS, "" },
	{ observed_unapplied, HAND_WAIT, "" },
	{ observed, HAND_OBSERVE, "" },
	{ unapplied, HAND_WAIT,
	    "the agent is still replaying its consensus log" },
	{ to_give_runs, HAND_STOP, "stopping PostgreSQL to hand it back" },
	{ to_give, HAND_GIVE, "" },
	{ to_take_later, HAND_WAIT,
	    "the adoption is waiting for a majority of "
	    "the voters" },
	{ to_take, HAND_TAKE, "" },
	{ taken, HAND_KEEP, "" },
	{ always, HAND_PASS, "" },
};

enum hand_step
hand_next(const struct hand_facts *facts, const char **why)
{
	size_t i = 0;

	while (!rows[i].holds(facts))
		i++;
	*why = rows[i].why;
	return rows[i].step;
}
